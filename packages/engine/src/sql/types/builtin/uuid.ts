import { oids } from "#sql/types/builtin-types.ts";
import { parseUuid } from "#sql/types/scalar-text.ts";
import { defineType, type StoredPrinter } from "#sql/types/sql-type.ts";
import { startOf } from "#sql/types/stored-text.ts";
import { bytesOfUuid, putUuid, uuidOfBytes } from "#sql/types/uuid-bytes.ts";
import { textHash, textOrder } from "./string-forms.ts";

/** For writers, which copy it. */
const lent = new Uint8Array(16);

const printStored: StoredPrinter = (stored, place, out, at) =>
  putUuid(stored, startOf(place), out, at);

export const uuid = defineType<string>({
  oid: oids.uuid,
  arrayOid: oids.uuidArray,
  name: "uuid",
  length: 16,
  byValue: false,
  category: "U",
  alignment: "c",
  storage: "p",
  text: {
    parse: parseUuid,
    formatter: () => String,
    dependsOn: "nothing",
    stored: { printer: () => printStored },
  },
  binary: { read: (reader) => uuidOfBytes(reader.bytes(16)), write: (datum) => bytesOfUuid(datum) },
  order: textOrder,
  hash: textHash,
  key: {
    write: (writer, datum) => {
      writer.uuid(bytesOfUuid(datum, lent));
    },
    read: (reader) => uuidOfBytes(reader.uuid()),
  },
  value: {
    write: (writer, datum) => {
      writer.raw(bytesOfUuid(datum, lent));
    },
    read: (reader) => {
      reader.skip(16);
      return uuidOfBytes(reader.source, reader.offset - 16);
    },
  },
  column: "nested",
});
