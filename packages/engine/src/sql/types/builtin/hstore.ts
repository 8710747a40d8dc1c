import { SqlError } from "#base/errors.ts";
import { allSteps, stepLength, type Steps } from "#base/steps.ts";
import type { BinaryReader } from "#sql/types/binary-reader.ts";
import { cast } from "#sql/types/cast-table.ts";
import { Jsonb } from "#sql/types/datum.ts";
import type { Datum, SqlArray } from "#sql/types/datum.ts";
import { json, jsonb, textArray, type ArgType } from "#sql/types/define.ts";
import { formatPairs, parsePairs, type Pair } from "#sql/types/hstore-text.ts";
import { formatJson, jsonObject, jsonObjectSteps } from "#sql/types/json-text.ts";
import { spendPatienceOnMembers } from "#sql/types/patience.ts";
import { defineType } from "#sql/types/sql-type.ts";
import { valueInSteps } from "#sql/types/stored-jsonb.ts";
import { decodeText } from "#sql/types/utf8.ts";
import { jsonb as jsonbType } from "./jsonb.ts";
import { int32Bytes } from "./number-forms.ts";

/*
 * A datum is a jsonb object whose values are all texts or null. Both types keep their keys in the same order, so rows, keys,
 * GIN terms and the conversion to JSON are those of jsonb.
 */

export const hstore: ArgType<Jsonb> = { oid: 15_002 };

export function pairsOf({ value }: Jsonb): ReadonlyMap<string, string | null> {
  return value as ReadonlyMap<string, string | null>;
}

/** Of equal keys, the first counts. */
export function hstoreOf(pairs: readonly Pair[]): Jsonb {
  return new Jsonb(jsonObject(pairs.toReversed()));
}

export function pairOf(key: Datum, value: Datum = null): Pair {
  if (key === null) {
    throw new SqlError("null_value_not_allowed", "null value not allowed for hstore key");
  }
  return [String(key), value === null ? null : String(value)];
}

/** Keys and values in turn, or in two columns. */
export function hstoreOfArray({ items, dimensions }: SqlArray): Jsonb {
  const refuse = (message: string): SqlError => new SqlError("array_subscript_error", message);
  if (dimensions.length > 2) throw refuse("wrong number of array subscripts");
  if ((dimensions[1]?.length ?? 2) !== 2) throw refuse("array must have two columns");
  if (items.length % 2 === 1) throw refuse("array must have even number of elements");
  spendPatienceOnMembers(items.length);
  return hstoreOf(items.flatMap((key, at) => (at % 2 === 0 ? [pairOf(key, items[at + 1])] : [])));
}

function readPairs(reader: BinaryReader): Jsonb {
  const readWord = (): string | null => {
    const length = reader.int32();
    return length < 0 ? null : decodeText(reader.bytes(length));
  };
  const pairs: Pair[] = [];
  for (let left = reader.uint32(); left > 0; left--) pairs.push(pairOf(readWord(), readWord()));
  return hstoreOf(pairs);
}

function* writePairs(datum: Jsonb): Steps<Uint8Array> {
  yield* valueInSteps(datum);
  const pairs = pairsOf(datum);
  const parts: Uint8Array[] = [int32Bytes(pairs.size)];
  let words: (string | null)[] = [];
  for (const pair of pairs) {
    if (words.push(...pair) < stepLength) continue;
    parts.push(bytesOfWords(words));
    words = [];
    yield;
  }
  return Buffer.concat([...parts, bytesOfWords(words)]);
}

function bytesOfWords(words: readonly (string | null)[]): Uint8Array {
  const bytes = Buffer.alloc(
    words.reduce((sum, word) => sum + 4 + Buffer.byteLength(word ?? ""), 0),
  );
  let at = 0;
  for (const word of words) {
    const length = bytes.write(word ?? "", at + 4);
    at = bytes.writeInt32BE(word === null ? -1 : length, at) + length;
  }
  return bytes;
}

export const hstoreType = defineType<Datum>({
  ...jsonbType,
  extension: "hstore",
  sinceClusterVersion: 9,
  oid: hstore.oid,
  arrayOid: 15_003,
  name: "hstore",
  displayName: "hstore",
  ioPrefix: "hstore_",
  text: {
    parse: (text) => hstoreOf(allSteps(parsePairs(text))),
    *parseInSteps(text) {
      const pairs = yield* parsePairs(text);
      return new Jsonb(yield* jsonObjectSteps(pairs.toReversed()));
    },
    formatter: () => (datum) => allSteps(formatPairs(pairsOf(datum as Jsonb))),
    *formatInSteps(datum: Jsonb) {
      yield* valueInSteps(datum);
      return yield* formatPairs(pairsOf(datum));
    },
    dependsOn: "nothing",
    mayBeLarge: true,
  },
  binary: {
    read: readPairs,
    write: (datum: Jsonb) => allSteps(writePairs(datum)),
    writeInSteps: writePairs,
    texts: "pairs",
  },
  casts: [
    cast(textArray, hstore, "explicit", hstoreOfArray),
    cast(hstore, jsonb, "explicit", (datum) => datum),
    cast(hstore, json, "explicit", ({ value }) => formatJson(value)),
  ],
});
