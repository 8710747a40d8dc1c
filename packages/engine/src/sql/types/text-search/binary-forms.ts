import { ByteWriter } from "#base/byte-writer.ts";
import { SqlError } from "#base/errors.ts";
import type { BinaryReader } from "#sql/types/binary-reader.ts";
import { decodeText } from "#sql/types/utf8.ts";
import { lexemesOf, positionMax, weightLetters } from "./lexemes.ts";
import type { Lexemes, Occurrence, Occurrences } from "./lexemes.ts";
import { partsMax, type TextQuery } from "./query.ts";

/*
 *   tsvector  words (4) ‖ for each: word ‖ 0 ‖ occurrences (2) ‖ for each: weight (2 bits) and position (14)
 *   tsquery   items (4) ‖ an operator, its right operand, its left one
 *             word:      1 ‖ a bit for each weight ‖ is a prefix ‖ word ‖ 0
 *             operator:  2 ‖ its number ‖ distance (2), for a phrase
 */

const itemKinds = { word: 1, operator: 2 } as const;
/** Numbered from 1. */
const operators = ["!", "&", "|", "<->"] as const;
const positions = positionMax + 1;

export function lexemesBytes(lexemes: Lexemes): Uint8Array {
  const writer = new ByteWriter().u32(lexemes.size);
  for (const [word, occurrences] of lexemes) {
    writer.text(word).u8(0).u16(occurrences.length);
    for (const { position, weight } of occurrences) writer.u16(weight * positions + position);
  }
  return writer.view();
}

export function readLexemes(reader: BinaryReader): Lexemes {
  const entries: (readonly [string, Occurrences])[] = [];
  for (let words = reader.uint32(); words > 0; words--) {
    const word = readWord(reader, "tsvector");
    const occurrences: Occurrence[] = [];
    for (let count = reader.uint16(); count > 0; count--) {
      const both = reader.uint16();
      occurrences.push({ position: both % positions, weight: Math.floor(both / positions) });
    }
    entries.push([word, occurrences]);
  }
  return lexemesOf(entries);
}

export function queryBytes(query: TextQuery | undefined): Uint8Array {
  const writer = new ByteWriter().u32(0);
  const ahead = query === undefined ? [] : [query];
  let count = 0;
  for (let item = ahead.pop(); item !== undefined; item = ahead.pop(), count++) {
    if (item.kind === "word") {
      let mask = 0;
      for (const letter of item.weights) mask |= 1 << weightLetters.indexOf(letter);
      writer.u8(itemKinds.word).u8(mask).boolean(item.isPrefix).text(item.word).u8(0);
      continue;
    }
    writer.u8(itemKinds.operator).u8(operators.indexOf(item.kind) + 1);
    if (item.kind === "<->") writer.u16(item.distance);
    ahead.push(...(item.kind === "!" ? [item.of] : [item.left, item.right]));
  }
  return writer.setU32(0, count).view();
}

export function readQuery(reader: BinaryReader): TextQuery | undefined {
  let left = reader.uint32();
  if (left > 2 * partsMax) {
    throw new SqlError("statement_too_complex", `a tsquery may have ${partsMax} parts`);
  }
  const read = (): TextQuery => {
    if (left-- === 0) throw invalid("tsquery", "an operand is missing");
    const itemKind = reader.uint8();
    if (itemKind === itemKinds.word) {
      const [mask, isPrefix] = [reader.uint8(), reader.uint8() !== 0];
      const letters = weightLetters.split("").filter((_, weight) => (mask & (1 << weight)) !== 0);
      const weights = letters.toReversed().join("");
      return { kind: "word", word: readWord(reader, "tsquery"), isPrefix, weights };
    }
    const kind = itemKind === itemKinds.operator ? operators[reader.uint8() - 1] : undefined;
    if (kind === undefined) throw invalid("tsquery", "an item is of no known kind");
    if (kind === "!") return { kind, of: read() };
    const distance = kind === "<->" ? reader.uint16() : 1;
    const right = read();
    return { kind, left: read(), right, distance };
  };
  const query = left === 0 ? undefined : read();
  if (left > 0) throw invalid("tsquery", "there are items behind its end");
  return query;
}

function readWord(reader: BinaryReader, type: string): string {
  const bytes = reader.terminated();
  if (bytes.length === 0) throw invalid(type, "a word is empty");
  return decodeText(bytes);
}

function invalid(type: string, problem: string): SqlError {
  return new SqlError("invalid_binary_representation", `invalid ${type}: ${problem}`);
}
