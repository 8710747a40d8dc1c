import { assert } from "#base/assert.ts";
import { SqlError, notSupported } from "#base/errors.ts";
import { ownEntry } from "#base/own-entry.ts";
import type { Node, VariableSetStmt, VariableShowStmt } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { Interval } from "#sql/types/datum.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { formatText, parseText } from "#sql/types/text-format.ts";
import { fixedTimeZone } from "#sql/types/time-zone.ts";
import type { Environment } from "./environment.ts";
import type {
  ResetStatement,
  SetStatement,
  SetTransactionStatement,
  ShowStatement,
} from "./session-statements.ts";
import { transactionModes } from "./transaction.ts";
import { bindTypeName } from "./type-name.ts";
import { constantText } from "./constant-text.ts";

/** SET, SET LOCAL, SET TRANSACTION, RESET. */
export function bindSet(
  environment: Environment,
  node: VariableSetStmt,
): SetStatement | ResetStatement | SetTransactionStatement {
  const name = (node.name ?? "").toLowerCase();
  const isLocal = node.is_local === true;
  switch (node.kind) {
    case "VAR_SET_MULTI":
      if (name === "transaction snapshot") return importSnapshot(node.args ?? []);
      return {
        kind: "setTransaction",
        scope: name === "session characteristics" ? "session" : "transaction",
        modes: transactionModes(node.args ?? []),
      };
    case "VAR_SET_DEFAULT":
      return { kind: "set", name, value: undefined, isLocal };
    case "VAR_RESET":
      return { kind: "reset", name };
    case "VAR_RESET_ALL":
      return { kind: "reset", name: undefined };
    case "VAR_SET_CURRENT":
      throw notSupported("SET … FROM CURRENT");
    default:
      return {
        kind: "set",
        name,
        value: settingValue(environment, name, node.args ?? []),
        isLocal,
      };
  }
}

/** The transaction reads at the time of the one that pg_export_snapshot named. */
function importSnapshot([node]: readonly Node[]): SetTransactionStatement {
  const text = node !== undefined && "A_Const" in node ? constantText(node) : "";
  if (!/^\d+\.\d+$/.test(text)) {
    throw new SqlError("invalid_parameter_value", `invalid snapshot identifier: "${text}"`);
  }
  const modes = { ...transactionModes([]), systemTime: { kind: "exact", text } } as const;
  return { kind: "setTransaction", scope: "transaction", modes };
}

/** Settings whose value is a list of names: each is quoted as a name where needed. */
const listSettings = new Set(["search_path", "datestyle", "temp_tablespaces"]);

function settingValue(environment: Environment, name: string, args: readonly Node[]): string {
  if (args.length > 1 && !listSettings.has(name)) {
    throw new SqlError("invalid_parameter_value", `SET ${name} takes only one argument`);
  }
  return args
    .map((arg) => {
      const text = argumentText(environment, arg);
      return name === "search_path" ? quoteIdentifier(text) : text;
    })
    .join(", ");
}

function argumentText(environment: Environment, arg: Node): string {
  if ("A_Const" in arg) return constantText(arg);
  if ("TypeCast" in arg) {
    const { arg: inner, typeName } = arg.TypeCast;
    if (inner !== undefined && "A_Const" in inner && typeName !== undefined) {
      const { type, typmod } = bindTypeName(environment, typeName);
      const text = constantText(inner);
      return type.oid === oids.interval ? zoneOfInterval(environment, text, typmod) : text;
    }
  }
  throw notSupported("a SET value of this kind");
}

/** SET TIME ZONE INTERVAL '+01:00' HOUR TO MINUTE: a zone that far east, in the words of POSIX. */
function zoneOfInterval(environment: Environment, text: string, typmod: number): string {
  const offset = parseText(oids.interval, typmod, text, environment.catalog.evalContext);
  assert(offset instanceof Interval, "an interval was read");
  const unit = offset.months !== 0 ? "months" : offset.days !== 0 ? "days" : undefined;
  if (unit !== undefined) {
    const shown = formatText(oids.interval, offset, environment.catalog.evalContext);
    throw new SqlError(
      "invalid_parameter_value",
      `invalid value for parameter "TimeZone": "INTERVAL '${shown}'"`,
      { detail: `Cannot specify ${unit} in time zone interval.` },
    );
  }
  return fixedTimeZone(Number(offset.micros / 1_000_000n)).name;
}

/** Settings that are not shown in lower case. */
const displayNames: Readonly<Record<string, string>> = {
  datestyle: "DateStyle",
  intervalstyle: "IntervalStyle",
  timezone: "TimeZone",
};

export function bindShow(node: VariableShowStmt): ShowStatement {
  const name = (node.name ?? "").toLowerCase();
  return { kind: "show", name, displayName: ownEntry(displayNames, name) ?? name };
}
