import { compareBytes, keyString } from "#base/bytes.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatBytea, parseBytea } from "#sql/types/scalar-text.ts";
import { defineType } from "#sql/types/sql-type.ts";

export const bytea = defineType<Uint8Array>({
  oid: oids.bytea,
  arrayOid: oids.byteaArray,
  name: "bytea",
  length: -1,
  byValue: false,
  category: "U",
  alignment: "i",
  storage: "x",
  ioPrefix: "bytea",
  text: {
    parse: parseBytea,
    formatter:
      ({ format }) =>
      (datum) =>
        formatBytea(datum, format.byteaOutput),
    dependsOn: "settings",
  },
  binary: { read: (reader) => Uint8Array.from(reader.rest()), write: (datum) => datum },
  order: { compare: compareBytes, operators: "compare", hasExtremes: false },
  hash: { key: keyString },
  key: {
    write: (writer, datum) => {
      writer.bytes(datum);
    },
    read: (reader) => reader.bytes(),
  },
  value: {
    write: (writer, datum) => {
      writer.bytes(datum);
    },
    read: (reader) => Uint8Array.from(reader.bytes()),
  },
  column: "bytes",
});
