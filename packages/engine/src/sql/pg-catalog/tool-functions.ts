import { statementContext } from "#sql/execute/statement-context.ts";
import { rowCountFunctions, usageFunctions } from "#sql/execute/usage/usage-functions.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { SqlArray, type SqlRecord } from "#sql/types/datum.ts";
import {
  int4,
  int8,
  oid,
  record,
  scalar,
  setReturning,
  text,
  typeOf,
  voidType,
  type ArgType,
} from "#sql/types/define.ts";
import { extensions } from "#sql/types/extensions.ts";
import type { EvalContext, SqlFunction } from "#sql/types/function.ts";
import { formatType } from "#sql/types/type.ts";
import { byExecutor } from "#sql/types/waiting-function.ts";
import { extensionVersions } from "./extension-rows.ts";
import { typeFacts } from "./information-schema-rows.ts";
import { describeObject } from "./object-description.ts";

const stable = { volatility: "stable" } as const;

/** The functions behind columns of information_schema.columns. */
const typeFactColumns: Readonly<Record<string, string>> = {
  _pg_char_max_length: "character_maximum_length",
  _pg_char_octet_length: "character_octet_length",
  _pg_numeric_precision: "numeric_precision",
  _pg_numeric_precision_radix: "numeric_precision_radix",
  _pg_numeric_scale: "numeric_scale",
  _pg_datetime_precision: "datetime_precision",
};

/** Takes a row of pg_attribute and that of its type, and gives a field of the one or, for a domain, of the other. */
function trueTypeFunction(
  name: string,
  result: ArgType<number>,
  { own, ofDomain }: { readonly own: string; readonly ofDomain: string },
): SqlFunction {
  return scalar(
    name,
    [record, record],
    result,
    (attribute, type, { catalog }) => {
      const field = ({ typeOid, fields }: SqlRecord, wanted: string) =>
        fields[catalog.attributes(typeOid ?? 0)?.findIndex((one) => one.name === wanted) ?? -1];
      const value = field(type, "typtype") === "d" ? field(type, ofDomain) : field(attribute, own);
      return typeof value === "number" ? value : null;
    },
    stable,
  );
}

function intervalType(type: number, typmod: number, context: EvalContext): string | null {
  const fields = typeFacts(statementContext(context).snapshot, type, typmod)["interval_type"];
  return typeof fields === "string" ? fields : null;
}

/** What database browsers and monitoring call beside the catalogs. */
export const toolFunctions: readonly SqlFunction[] = [
  // Tools that look for rows which are no older than their last look find all of them, and so miss no change.
  scalar("age", [typeOf(oids.xid)], int4, () => 0, stable),
  scalar("mxid_age", [typeOf(oids.xid)], int4, () => 0, stable),
  scalar("pg_trigger_depth", [], int4, () => 0, stable),
  // Each statement reads the counts anew.
  scalar("pg_stat_clear_snapshot", [], voidType, () => "", { volatility: "volatile" }),
  ...usageFunctions.map(([name]) => byExecutor(name, [oid], int8)),
  ...[
    ...rowCountFunctions.map(([name]) => byExecutor(name, [oid], int8)),
    scalar("_pg_interval_type", [oid, int4], text, intervalType, stable),
  ].map((fn) => ({ ...fn, sinceClusterVersion: 10 })),
  {
    // No session keeps counts to itself.
    ...scalar("pg_stat_force_next_flush", [], voidType, () => "", { volatility: "volatile" }),
    sinceClusterVersion: 11,
  },
  scalar(
    "pg_describe_object",
    [oid, oid, int4],
    text,
    (classOid, id, part, context) => describeObject({ classOid, oid: id, part }, context) ?? null,
    stable,
  ),
  trueTypeFunction("_pg_truetypid", oid, { own: "atttypid", ofDomain: "typbasetype" }),
  trueTypeFunction("_pg_truetypmod", int4, { own: "atttypmod", ofDomain: "typtypmod" }),
  scalar("oidvectortypes", [typeOf(oids.oidvector)], text, (list) =>
    list instanceof SqlArray ? list.items.map((one) => formatType(Number(one))).join(", ") : null,
  ),
  setReturning(
    "pg_available_extensions",
    [],
    record,
    () => extensions.map(({ name, version, comment }) => [name, version, comment]),
    {
      ...stable,
      columns: [
        { name: "name", typeOid: oids.name },
        { name: "default_version", typeOid: oids.text },
        { name: "comment", typeOid: oids.text },
      ],
    },
  ),
  setReturning(
    "pg_available_extension_versions",
    [],
    record,
    () => extensionVersions.map((row) => Object.values(row)),
    {
      ...stable,
      columns: [
        { name: "name", typeOid: oids.name },
        { name: "version", typeOid: oids.text },
        { name: "superuser", typeOid: oids.bool },
        { name: "trusted", typeOid: oids.bool },
        { name: "relocatable", typeOid: oids.bool },
        { name: "schema", typeOid: oids.name },
        { name: "requires", typeOid: oids.nameArray },
        { name: "comment", typeOid: oids.text },
      ],
    },
  ),
  ...Object.entries(typeFactColumns).map(([name, column]) =>
    scalar(
      name,
      [oid, int4],
      int4,
      (type, typmod, context) => {
        const fact = typeFacts(statementContext(context).snapshot, type, typmod)[column];
        return typeof fact === "number" ? fact : null;
      },
      stable,
    ),
  ),
];
