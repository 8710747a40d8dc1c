import { SqlError, notSupported } from "#base/errors.ts";
import { ownEntry } from "#base/own-entry.ts";
import type { DefElem, Node } from "#sql/parse/ast.ts";
import { wordOf } from "./hash-key.ts";

/*
 * WITH (fillfactor = 70, …) says how PostgreSQL is to lay out and to vacuum pages. There are none here, so the
 * parameters are checked as PostgreSQL does, and then forgotten.
 */

type Parameter =
  | { readonly type: "boolean" }
  | {
      readonly type: "integer" | "floating point";
      readonly minimum: number;
      readonly maximum: number;
    }
  | { readonly type: "enum"; readonly values: readonly string[] };

const int4Max = 2_147_483_647;
const boolean: Parameter = { type: "boolean" };
const integer = (minimum: number, maximum: number): Parameter => ({
  type: "integer",
  minimum,
  maximum,
});
const percent: Parameter = { type: "floating point", minimum: 0, maximum: 100 };

/** Of tables, and with the prefix `toast.` of what they keep elsewhere. */
const vacuumParameters: Readonly<Record<string, Parameter>> = {
  autovacuum_enabled: boolean,
  autovacuum_vacuum_threshold: integer(0, int4Max),
  autovacuum_vacuum_insert_threshold: integer(-1, int4Max),
  autovacuum_vacuum_cost_limit: integer(1, 10_000),
  autovacuum_vacuum_cost_delay: percent,
  autovacuum_vacuum_scale_factor: percent,
  autovacuum_vacuum_insert_scale_factor: percent,
  autovacuum_freeze_min_age: integer(0, 1_000_000_000),
  autovacuum_freeze_max_age: integer(100_000, 2_000_000_000),
  autovacuum_freeze_table_age: integer(0, 2_000_000_000),
  autovacuum_multixact_freeze_min_age: integer(0, 1_000_000_000),
  autovacuum_multixact_freeze_max_age: integer(10_000, 2_000_000_000),
  autovacuum_multixact_freeze_table_age: integer(0, 2_000_000_000),
  log_autovacuum_min_duration: integer(-1, int4Max),
  vacuum_index_cleanup: { type: "enum", values: ["on", "off", "auto"] },
  vacuum_truncate: boolean,
};

const parameters = {
  table: {
    ...vacuumParameters,
    fillfactor: integer(10, 100),
    toast_tuple_target: integer(128, 8160),
    parallel_workers: integer(0, 1024),
    autovacuum_analyze_threshold: integer(0, int4Max),
    autovacuum_analyze_scale_factor: percent,
    user_catalog_table: boolean,
  },
  btree: { fillfactor: integer(10, 100), deduplicate_items: boolean },
  hash: { fillfactor: integer(10, 100) },
  brin: { pages_per_range: integer(1, 131_072), autosummarize: boolean },
  gin: { fastupdate: boolean, gin_pending_list_limit: integer(64, int4Max) },
} satisfies Readonly<Record<string, Readonly<Record<string, Parameter>>>>;

function invalid(message: string, detail?: string): SqlError {
  return new SqlError("invalid_parameter_value", message, { detail });
}

export function checkStorageParameters(
  kind: keyof typeof parameters,
  options: readonly Node[] = [],
): void {
  const seen = new Set<string>();
  for (const option of options) {
    if (!("DefElem" in option)) throw notSupported("a storage parameter of this kind");
    const { defname = "", defnamespace } = option.DefElem;
    const name = defnamespace === undefined ? defname : `${defnamespace}.${defname}`;
    if (seen.has(name)) throw invalid(`parameter "${defname}" specified more than once`);
    seen.add(name);
    checkParameter(kind, option.DefElem);
  }
}

function checkParameter(
  kind: keyof typeof parameters,
  { defname: name = "", defnamespace, arg }: DefElem,
): void {
  const text = arg === undefined ? "true" : wordOf(arg);
  if (kind === "table" && name === "oids" && defnamespace === undefined) {
    if (!isFalse(text)) throw notSupported("a table WITH OIDS");
    return;
  }
  if (defnamespace !== undefined && (defnamespace !== "toast" || kind !== "table")) {
    throw invalid(`unrecognized parameter namespace "${defnamespace}"`);
  }
  const known: Readonly<Record<string, Parameter>> =
    defnamespace === undefined ? parameters[kind] : vacuumParameters;
  const parameter = ownEntry(known, name);
  if (parameter === undefined) throw invalid(`unrecognized parameter "${name}"`);
  const wrong = (detail?: string): SqlError =>
    invalid(`invalid value for ${parameter.type} option "${name}": ${text}`, detail);
  switch (parameter.type) {
    case "boolean":
      if (!isTrue(text) && !isFalse(text)) throw wrong();
      return;
    case "enum":
      if (parameter.values.includes(text) || isTrue(text) || isFalse(text)) return;
      throw wrong('Valid values are "on", "off", and "auto".');
    default: {
      const { type, minimum, maximum } = parameter;
      const value = Number(text);
      if (text.trim() === "" || Number.isNaN(value)) throw wrong();
      const kept = type === "integer" ? Math.round(value) : value;
      if (kept >= minimum && kept <= maximum) return;
      const shown = (bound: number) => (type === "integer" ? String(bound) : bound.toFixed(6));
      throw invalid(
        `value ${text} out of bounds for option "${name}"`,
        `Valid values are between "${shown(minimum)}" and "${shown(maximum)}".`,
      );
    }
  }
}

const isTrue = (word: string): boolean => /^(?:t|tr|tru|true|y|ye|yes|on|1)$/.test(word);
const isFalse = (word: string): boolean => /^(?:f|fa|fal|fals|false|n|no|of|off|0)$/.test(word);
