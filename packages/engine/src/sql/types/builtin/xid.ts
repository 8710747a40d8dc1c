import { oids } from "#sql/types/builtin-types.ts";
import { parseUnsigned64 } from "#sql/types/scalar-text.ts";
import { defineType } from "#sql/types/sql-type.ts";
import type { SqlType } from "#sql/types/sql-type.ts";
import { integerCodec, numberHash, numberOrder, oidBinary } from "./number-forms.ts";

/** Numbers that wrap around, so that they have no order. */
function wrappingId(name: string, oid: number, arrayOid: number): SqlType {
  return defineType<number>({
    oid,
    arrayOid,
    name,
    length: 4,
    byValue: true,
    category: "U",
    alignment: "i",
    storage: "p",
    ioPrefix: name,
    text: {
      parse: (text) => Number(BigInt.asUintN(32, parseUnsigned64(text, name))),
      formatter: () => String,
      dependsOn: "nothing",
    },
    binary: oidBinary,
    // Only so that they can be grouped: there are no operators for it.
    order: { ...numberOrder, operators: "none", hasExtremes: false },
    hash: numberHash,
    key: undefined,
    value: integerCodec,
    column: "nested",
  });
}

export const xid = wrappingId("xid", oids.xid, oids.xidArray);
export const cid = wrappingId("cid", oids.cid, oids.cidArray);
