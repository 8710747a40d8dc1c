import { oids } from "#sql/types/builtin-types.ts";
import { truncateIdentifier } from "#sql/types/object-names.ts";
import { defineType } from "#sql/types/sql-type.ts";
import { decodeText } from "#sql/types/utf8.ts";
import { asWritten, textBinary, textCodec, textHash, textKey, textOrder } from "./string-forms.ts";

/** Names of objects: 63 bytes. A subscript gives single bytes. */
export const name = defineType<string>({
  oid: oids.name,
  arrayOid: oids.nameArray,
  name: "name",
  length: 64,
  byValue: false,
  category: "S",
  elementOid: oids.char,
  alignment: "c",
  storage: "p",
  ioPrefix: "name",
  text: { ...asWritten, parse: truncateIdentifier },
  binary: { ...textBinary, read: (reader) => truncateIdentifier(decodeText(reader.rest())) },
  order: textOrder,
  hash: textHash,
  key: textKey,
  value: textCodec,
  column: "text",
});
