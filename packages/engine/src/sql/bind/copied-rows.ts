import type { ColumnConversion, ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { numericTypmod } from "#sql/types/typmod-packing.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import type { Call, Expression, TypeRef } from "./expression.ts";
import { callsVolatile, someExpression } from "./expression-walk.ts";
import { isMutable } from "./index-expression.ts";
import { storedText } from "./table-definition.ts";
import type { ColumnDefinition } from "./table-elements.ts";

const integers: readonly number[] = [oids.int2, oids.int4, oids.int8];

const timesAndTexts: readonly number[] = [
  oids.date,
  oids.time,
  oids.timestamp,
  oids.timestamptz,
  oids.interval,
  oids.text,
  oids.varchar,
  oids.bpchar,
];

/** Stable functions that depend on no more than `ConversionSettings`. */
const timeFunctions: ReadonlySet<string> = new Set(
  `now transaction_timestamp statement_timestamp current_date current_time current_timestamp localtime localtimestamp
  to_timestamp to_date to_char date_trunc date_part extract timezone age make_timestamptz`.split(
    /\s+/,
  ),
);

/** Volatile functions that depend on no more than random numbers. */
const randomFunctions: ReadonlySet<string> = new Set([
  "random",
  "gen_random_uuid",
  "gen_random_bytes",
  "uuid_generate_v4",
]);

/** Whether each node can compute the call as the statement would, given the successor. */
function isRepeatable({ fn, syntax, args, result }: Call): boolean {
  if (syntax === "domain") return true;
  if (syntax === "function") return timeFunctions.has(fn.name) || randomFunctions.has(fn.name);
  return [...args, { result }].every(({ result: { type } }) => {
    const oid = type.elementOid === 0 ? type.oid : type.elementOid;
    return timesAndTexts.includes(oid) || userTypeOf(oid)?.kind === "enum";
  });
}

/** Undefined: the value depends on more than the row, the successor and the types that it names. */
function conversionTo(
  columnId: number,
  sql: string,
  value: Expression,
): Omit<ColumnConversion, "columnIds"> | undefined {
  const typeOids = new Set<number>();
  someExpression(value, ({ result: { type, domain = 0 } }) => {
    for (const oid of [type.oid, domain]) if (userTypeOf(oid) !== undefined) typeOids.add(oid);
    return false;
  });
  if (isMutable(value, isRepeatable)) return undefined;
  return {
    columnId,
    sql,
    ...(callsVolatile(value) && { isRandom: true }),
    ...(typeOids.size > 0 && { typeOids: [...typeOids] }),
  };
}

/** The default of a new column, so that it follows from the row. */
export function defaultConversion(
  columnId: number,
  { defaultSql, defaultValue }: ColumnDefinition,
): ColumnConversion | undefined {
  if (defaultSql === undefined || defaultValue === undefined) return undefined;
  const conversion = conversionTo(columnId, defaultSql, defaultValue);
  return conversion && { ...conversion, columnIds: [] };
}

/** What ALTER COLUMN … TYPE computes, as text for writers on all nodes. Undefined: only the statement can compute it. */
export function storedConversion(
  table: TableDescriptor,
  column: ColumnDescriptor,
  type: TypeRef,
  { source, value }: { readonly source: Expression; readonly value: Expression },
): ColumnConversion | undefined {
  const conversion = conversionTo(column.id, storedText(source, value), value);
  if (conversion === undefined) return undefined;
  const slots = new Set<number>();
  someExpression(value, (one) => {
    if (one.kind === "column") slots.add(one.slot);
    return false;
  });
  const casts = castsOf(column, value);
  const isWider = integers.indexOf(type.type.oid) > integers.indexOf(column.type.oid);
  const keepsValues =
    isWider &&
    type.domain === undefined &&
    integers.includes(column.type.oid) &&
    casts?.every((cast) => cast.type.oid === type.type.oid && cast.domain === undefined) === true;
  const isExact = ({ type: { oid }, typmod }: TypeRef): boolean =>
    (oid === column.type.oid && (typmod < 0 || typmod === column.type.typmod)) ||
    // A comparison with NaN is false.
    scaleOf({ oid, typmod }) >= scaleOf(column.type);
  const staysEqual = !keepsValues && casts !== undefined && [...casts, type].every(isExact);
  return {
    ...conversion,
    columnIds: table.columns.filter((_, slot) => slots.has(slot)).map(({ id }) => id),
    ...(keepsValues && { keepsValues }),
    ...(staysEqual && { staysEqual }),
  };
}

/** The types that the column's value goes through. Undefined: the expression is more than casts of the column. */
function castsOf(column: ColumnDescriptor, value: Expression): readonly TypeRef[] | undefined {
  if (value.kind === "column") return value.name === column.name ? [] : undefined;
  if (value.kind !== "call" || !["cast", "relabel", "domain"].includes(value.syntax))
    return undefined;
  const before = value.args[0] && castsOf(column, value.args[0]);
  return before && [...before, value.result];
}

/** The digits behind the point that the type keeps exactly; NaN for what is no exact number. */
function scaleOf({ oid, typmod }: ColumnDescriptor["type"]): number {
  if (integers.includes(oid)) return 0;
  return oid === oids.numeric ? (numericTypmod(typmod)?.scale ?? Infinity) : NaN;
}
