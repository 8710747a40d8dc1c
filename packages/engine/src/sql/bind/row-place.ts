import { createHash } from "node:crypto";
import { assert } from "#base/assert.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { bindCast } from "#sql/types/cast.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { keyColumnEncoder } from "#sql/types/key-codec.ts";
import { relabelFunction } from "./coerce.ts";
import type { Expression } from "./expression.ts";
import type { ScopeRelation } from "./scope.ts";
import { typeRef } from "./type-ref.ts";

const integers: ReadonlySet<number> = new Set([oids.int2, oids.int4, oids.int8]);

/**
 * ctid. Rows have no place of their own that would last, but a key, and where that is one integer, or the hidden number of
 * a table without a primary key, it is the place as well. So conditions on ctid find rows by their keys. Of any other
 * key, the place is a hash of 64 bits.
 */
export function rowPlace(
  { columns }: ScopeRelation,
  table: TableDescriptor,
  position: number | undefined,
): Expression {
  const args = table.primaryIndex.columnIds.map((keyId) => {
    const column = columns[table.columns.findIndex(({ id }) => id === keyId)];
    assert(column !== undefined, "a table has the columns of its key");
    return column.expression;
  });
  const [key] = args;
  if (key === undefined || args.length > 1 || !integers.has(key.result.type.oid)) {
    const fn = keyHash(args.map(({ result }) => result.type.oid));
    return { kind: "call", fn, args, syntax: "function", result: typeRef(oids.tid), position };
  }
  return {
    kind: "call",
    fn: relabelFunction(oids.int8, oids.tid),
    args: [widened(key)],
    syntax: "relabel",
    result: typeRef(oids.tid),
    position,
  };
}

/** Two rows with one place would both be deleted, so this is a hash that no pattern in the keys makes weaker. It is strict, so the row that an outer join lacks has no place. */
function keyHash(argTypes: readonly number[]): ScalarFunction {
  const encoders = argTypes.map((typeOid) => keyColumnEncoder(typeOid));
  const evaluate = (args: readonly Datum[]): Datum => {
    const writer = new KeyWriter();
    for (const [at, datum] of args.entries()) encoders[at]?.(writer, datum);
    return createHash("sha256").update(writer.finish()).digest().readBigInt64BE();
  };
  return {
    kind: "scalar",
    name: "ctid",
    argTypes,
    variadic: false,
    defaults: [],
    returnType: oids.tid,
    strict: true,
    volatility: "immutable",
    evaluate,
    unary: undefined,
    binary: undefined,
    specialise: undefined,
  };
}

function widened(key: Expression): Expression {
  const cast = bindCast(key.result.type.oid, { oid: oids.int8, typmod: -1 }, "implicit");
  if (cast === undefined || cast === "same") return key;
  return { kind: "call", fn: cast, args: [key], syntax: "cast", result: typeRef(oids.int8) };
}
