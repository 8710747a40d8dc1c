import { ByteWriter } from "#base/byte-writer.ts";
import { oids } from "./builtin-types.ts";
import type { Datum } from "./datum.ts";
import type { ScalarFunction } from "./function.ts";
import { hashBytes } from "./hash-bytes.ts";
import { getType } from "./type.ts";

/** Lower numbers mean no transaction in PostgreSQL, and clients take 0 for a row that they have not read. */
const firstNormalXid = 3;

export interface VersionedColumn {
  /** Stays when other columns are dropped. */
  readonly id: number;
  readonly typeOid: number;
}

/**
 * xmin, as a function of all columns of a row. Reads do not tell which transaction has written a row, and clients only
 * compare the number with one that they have read before. So it is a checksum of the values as they are stored.
 *
 * - It is the same on every node and under all settings, and is known before the commit, for RETURNING.
 * - Nulls do not count, so a new column without a default changes no row's number.
 * - A row of nulls is one that an outer join lacks, and has none.
 */
export function rowVersionFunction(columns: readonly VersionedColumn[]): ScalarFunction {
  // A few columns of the catalog have types that nothing stores.
  const codecs = columns.map(({ typeOid }) => getType(typeOid).value);
  const evaluate = (args: readonly Datum[]): Datum => {
    const writer = new ByteWriter(256);
    for (const [at, datum] of args.entries()) {
      if (datum === null) continue;
      writer.varint(Math.abs(columns[at]?.id ?? 0));
      codecs[at]?.write(writer, datum);
    }
    if (writer.length === 0) return null;
    return Math.max(firstNormalXid, Number(BigInt.asUintN(32, hashBytes(writer.view()))));
  };
  return {
    kind: "scalar",
    name: "xmin",
    argTypes: columns.map(({ typeOid }) => typeOid),
    variadic: false,
    defaults: [],
    returnType: oids.xid,
    strict: false,
    volatility: "immutable",
    evaluate,
    unary: undefined,
    binary: undefined,
    specialise: undefined,
  };
}
