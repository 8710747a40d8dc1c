import { oids } from "#sql/types/builtin-types.ts";
import { characterCount } from "#sql/types/characters.ts";
import { defineType } from "#sql/types/sql-type.ts";
import { comparePaddedText, trimTrailingSpaces } from "#sql/types/text-order.ts";
import { lengthModifier } from "./length-modifier.ts";
import { asWritten, textBinary, textCodec } from "./string-forms.ts";

/** `repeat` makes a tree of strings, which takes three times as long to store as a part of this flat one. */
const spaces = Buffer.alloc(1_024, " ").toString("latin1");

function padText(text: string, length: number): string {
  const missing = length - characterCount(text);
  if (missing <= 0) return text;
  return text + (missing > spaces.length ? " ".repeat(missing) : spaces.slice(0, missing));
}

/** char(n): padded with spaces, which do not count. */
export const bpchar = defineType<string>({
  oid: oids.bpchar,
  arrayOid: oids.bpcharArray,
  name: "bpchar",
  displayName: "character",
  aliases: ["char", "nchar"],
  length: -1,
  byValue: false,
  category: "S",
  alignment: "i",
  storage: "x",
  ioPrefix: "bpchar",
  text: asWritten,
  binary: textBinary,
  order: { compare: comparePaddedText, operators: "compare", hasExtremes: true },
  hash: { key: trimTrailingSpaces },
  key: {
    write: (writer, datum) => {
      writer.text(trimTrailingSpaces(datum));
    },
    readEqual: (reader) => reader.text(),
  },
  value: textCodec,
  column: "text",
  modifier: lengthModifier("char", "character", padText),
});
