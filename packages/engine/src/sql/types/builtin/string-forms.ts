import type {
  BinaryForm,
  KeyForm,
  StoredPrinter,
  TextForm,
  TypeHash,
  TypeOrder,
  ValueCodec,
} from "#sql/types/sql-type.ts";
import { lengthOf, startOf } from "#sql/types/stored-text.ts";
import { compareText } from "#sql/types/text-order.ts";
import { decodeText } from "#sql/types/utf8.ts";

/* What types share whose values are strings: text and its relatives, and what is kept as it is written. */

/** A loop copies so many bytes in less time than it takes to make a view of them. */
const loopBytesMax = 64;

const copyText: StoredPrinter = (stored, place, out, at) => {
  const start = startOf(place);
  const length = lengthOf(place);
  if (length > loopBytesMax) out.set(stored.subarray(start, start + length), at);
  else for (let done = 0; done < length; done++) out[at + done] = stored[start + done] ?? 0;
  return at + length;
};

export const asWritten: TextForm<string> = {
  parse: (text) => text,
  formatter: () => String,
  dependsOn: "nothing",
  stored: { printer: () => copyText },
};

export const textBinary: BinaryForm<string> = {
  read: (reader) => decodeText(reader.rest()),
  write: (datum) => Buffer.from(datum, "utf8"),
  texts: "whole",
};

/** By UTF-8 bytes: collation "C". */
export const textOrder: TypeOrder<string> = {
  compare: compareText,
  operators: "compare",
  hasExtremes: false,
};

export const textHash: TypeHash<string> = { key: (datum) => datum };

export const textKey: KeyForm<string> = {
  write: (writer, datum) => {
    writer.text(datum);
  },
  read: (reader) => reader.text(),
};

export const textCodec: ValueCodec<string> = {
  write: (writer, datum) => {
    writer.string(datum);
  },
  read: (reader) => reader.string(),
};
