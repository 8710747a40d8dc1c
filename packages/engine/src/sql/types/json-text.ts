import { SqlError } from "#base/errors.ts";
import { sortSteps } from "#base/sort-steps.ts";
import { sortedBy } from "#base/sorted-by.ts";
import { stepLength, type Steps } from "#base/steps.ts";
import { checkJoinedLength } from "./characters.ts";
import type { JsonObject, JsonValue } from "./datum.ts";
import { limitingZeros } from "./implied-zeros.ts";
import { Numeric, formatNumeric, numericZero, parseNumeric, partsOfNumeric } from "./numeric.ts";
import { compareText, utf8Length } from "./text-order.ts";

/** Order of keys in a jsonb object: by length in bytes, then bytewise. */
export function compareJsonKeys(left: string, right: string): number {
  return utf8Length(left) - utf8Length(right) || compareText(left, right);
}

/** An object from entries in any order; the last of equal keys wins. */
export function jsonObject(entries: Iterable<readonly [string, JsonValue]>): JsonObject {
  const object = new Map<string, JsonValue>();
  for (const entry of sortedBy(entries, byKey)) object.set(entry[0], entry[1]);
  return inKeyOrder(object);
}

function byKey(left: readonly [string, unknown], right: readonly [string, unknown]): number {
  return compareJsonKeys(left[0], right[0]);
}

/** The members that a test lets through. */
export function filterJsonObject(
  object: JsonObject,
  keeps: (key: string, item: JsonValue) => boolean,
): JsonObject {
  return inKeyOrder(new Map([...object].filter(([key, item]) => keeps(key, item))));
}

/** For whoever has made sure of the order, which the type cannot. */
export function inKeyOrder(map: ReadonlyMap<string, JsonValue>): JsonObject {
  return map as JsonObject;
}

/** The same for very many entries. */
export function* jsonObjectSteps(
  entries: Iterable<readonly [string, JsonValue]>,
): Steps<JsonObject> {
  const keyed: { readonly key: string; readonly length: number; readonly item: JsonValue }[] = [];
  for (const [key, item] of entries) {
    if (keyed.push({ key, length: utf8Length(key), item }) % stepLength === 0) yield;
  }
  const sorted = yield* sortSteps(
    keyed,
    (left, right) => left.length - right.length || compareText(left.key, right.key),
  );
  const object = new Map<string, JsonValue>();
  for (const [at, { key, item }] of sorted.entries()) {
    object.set(key, item);
    if (at % stepLength === 0) yield;
  }
  return inKeyOrder(object);
}

/** Readers and writers of documents recurse; this many levels fit into the stack with room to spare. */
const nestingMax = 2000;

const zeroOrHalfCharacter = /[\0\p{Surrogate}]/u;

/** Read in one go: a millisecond or less. */
const stepCharacters = 16_384;

/** A reader of JSON text with PostgreSQL's complaints. */
class JsonReader {
  readonly #text: string;
  /** False: it only checks the text, and gives arrays and objects without their parts. */
  readonly #keepsParts: boolean;
  readonly #parseNumber = limitingZeros(parseNumeric);
  #at = 0;
  #depth = 0;
  #pauseAt = stepCharacters;

  constructor(text: string, purpose: "read" | "check" = "read") {
    this.#text = text;
    this.#keepsParts = purpose === "read";
  }

  readDocument(): JsonValue {
    const value = this.#readValue();
    this.#skipSpace();
    if (this.#at < this.#text.length) throw this.#unexpected("Expected end of input");
    return value;
  }

  #skipSpace(): void {
    for (; this.#at < this.#text.length; this.#at++) {
      const code = this.#text.charCodeAt(this.#at);
      if (code !== 32 && code !== 9 && code !== 10 && code !== 13) return;
    }
  }

  #readValue(): JsonValue {
    this.#skipSpace();
    const char = this.#text[this.#at];
    switch (char) {
      case "{":
        return this.#readObject();
      case "[":
        return this.#readArray();
      case '"':
        return this.#readString();
      case undefined:
      case "}":
      case "]":
      case ",":
      case ":":
        throw this.#unexpected("Expected JSON value");
      default:
        return this.#readScalar();
    }
  }

  #readObject(): JsonValue {
    const entries: [string, JsonValue][] = [];
    if (this.#opens("}")) {
      let isFirst = true;
      do {
        const key = this.#readKey(isFirst);
        isFirst = false;
        const value = this.#readValue();
        if (this.#keepsParts) entries.push([key, value]);
      } while (this.#goesOn("}"));
    }
    return jsonObject(entries);
  }

  #readArray(): JsonValue {
    const items: JsonValue[] = [];
    if (this.#opens("]")) {
      do {
        const item = this.#readValue();
        if (this.#keepsParts) items.push(item);
      } while (this.#goesOn("]"));
    }
    return items;
  }

  /** As readDocument, for documents of megabytes. */
  *documentSteps(): Steps<JsonValue> {
    const value = yield* this.#valueSteps();
    this.#skipSpace();
    if (this.#at < this.#text.length) throw this.#unexpected("Expected end of input");
    return value;
  }

  *#valueSteps(): Steps<JsonValue> {
    if (this.#at >= this.#pauseAt) {
      this.#pauseAt = this.#at + stepCharacters;
      yield;
    }
    this.#skipSpace();
    const char = this.#text[this.#at];
    if (char === "[") {
      const items: JsonValue[] = [];
      if (this.#opens("]")) {
        do {
          const item = yield* this.#valueSteps();
          if (this.#keepsParts) items.push(item);
        } while (this.#goesOn("]"));
      }
      return items;
    }
    if (char !== "{") return this.#readValue();
    const entries: [string, JsonValue][] = [];
    if (this.#opens("}")) {
      let isFirst = true;
      do {
        const key = this.#readKey(isFirst);
        isFirst = false;
        const value = yield* this.#valueSteps();
        if (this.#keepsParts) entries.push([key, value]);
      } while (this.#goesOn("}"));
    }
    return entries.length < stepLength ? jsonObject(entries) : yield* jsonObjectSteps(entries);
  }

  /** Enters an object or an array; false: it is empty, and over. */
  #opens(closing: string): boolean {
    this.#depth++;
    if (this.#depth > nestingMax) {
      throw new SqlError("statement_too_complex", "stack depth limit exceeded");
    }
    this.#at++;
    this.#skipSpace();
    if (this.#text[this.#at] !== closing) return true;
    this.#at++;
    this.#depth--;
    return false;
  }

  #readKey(isFirst: boolean): string {
    this.#skipSpace();
    if (this.#text[this.#at] !== '"') {
      throw this.#unexpected(isFirst ? 'Expected string or "}"' : "Expected string");
    }
    const key = this.#readString();
    this.#skipSpace();
    if (this.#text[this.#at] !== ":") throw this.#unexpected('Expected ":"');
    this.#at++;
    return key;
  }

  /** Goes behind the comma after an item; false: it was the last one. */
  #goesOn(closing: string): boolean {
    this.#skipSpace();
    const next = this.#text[this.#at];
    if (next !== "," && next !== closing) throw this.#unexpected(`Expected "," or "${closing}"`);
    this.#at++;
    if (next === ",") return true;
    this.#depth--;
    return false;
  }

  #readString(): string {
    const start = ++this.#at;
    for (;;) {
      const code = this.#text.charCodeAt(this.#at);
      if (code === 34) {
        const plain = this.#text.slice(start, this.#at);
        this.#at++;
        return plain;
      }
      if (code === 92 || code < 32 || Number.isNaN(code)) break;
      this.#at++;
    }
    return this.#readUsualEscapes(start) ?? this.#readDoubtfulString(start);
  }

  /** JSON.parse is many times as quick. Undefined where it refuses the string, or takes what PostgreSQL may not. */
  #readUsualEscapes(start: number): string | undefined {
    const text = this.#text;
    let end = this.#at;
    for (; end < text.length && text.charCodeAt(end) !== 34; end++) {
      if (text.charCodeAt(end) === 92) end++;
    }
    let value: string;
    try {
      value = JSON.parse(text.slice(start - 1, end + 1)) as string;
    } catch {
      return undefined;
    }
    if (this.#keepsParts && zeroOrHalfCharacter.test(value)) return undefined;
    this.#at = end + 1;
    return value;
  }

  /** Looks for what is wrong with the string, to say so in PostgreSQL's words. */
  #readDoubtfulString(start: number): string {
    const text = this.#text;
    for (;;) {
      const code = text.charCodeAt(this.#at);
      if (Number.isNaN(code)) throw this.#unterminated(start);
      if (code < 32) {
        const hex = code.toString(16).padStart(2, "0");
        throw this.#fail(`Character with value 0x${hex} must be escaped.`);
      }
      this.#at++;
      if (code === 34) return JSON.parse(text.slice(start - 1, this.#at)) as string;
      if (code === 92) this.#checkEscape(start);
    }
  }

  #checkEscape(start: number): void {
    const escape = this.#text[this.#at++];
    switch (escape) {
      case '"':
      case "\\":
      case "/":
      case "b":
      case "f":
      case "n":
      case "r":
      case "t":
        return;
      case "u":
        return this.#checkUnicodeEscape(start);
      case undefined:
        throw this.#unterminated(start);
      default: {
        const [whole = ""] = this.#text.slice(this.#at - 1, this.#at + 1);
        throw this.#fail(`Escape sequence "\\${whole}" is invalid.`, whole.length - 1);
      }
    }
  }

  /** `start`: of the string. */
  #readHex4(start: number): number {
    const digits = this.#text.slice(this.#at, this.#at + 4);
    if (!/^[0-9a-fA-F]{4}$/.test(digits)) {
      const goodCount = digits.search(/[^0-9a-fA-F]/);
      if (goodCount === -1) throw this.#unterminated(start);
      throw this.#fail('"\\u" must be followed by four hexadecimal digits.', goodCount + 1);
    }
    this.#at += 4;
    return Number.parseInt(digits, 16);
  }

  #checkUnicodeEscape(start: number): void {
    const first = this.#readHex4(start);
    // In a document that is only checked, a zero or half a character is as good as any other.
    if (!this.#keepsParts) return;
    if (first === 0) {
      throw new SqlError("untranslatable_character", "unsupported Unicode escape sequence", {
        detail: "\\u0000 cannot be converted to text.",
        where: this.#where(),
      });
    }
    if (first >= 0xdc00 && first <= 0xdfff) {
      throw this.#fail("Unicode low surrogate must follow a high surrogate.");
    }
    if (first < 0xd800 || first > 0xdbff) return;
    if (!this.#text.startsWith("\\u", this.#at)) {
      throw this.#fail("Unicode low surrogate must follow a high surrogate.", 1);
    }
    this.#at += 2;
    const second = this.#readHex4(start);
    if (second >= 0xd800 && second <= 0xdbff) {
      throw this.#fail("Unicode high surrogate must not follow a high surrogate.");
    }
    if (second < 0xdc00 || second > 0xdfff) {
      throw this.#fail("Unicode low surrogate must follow a high surrogate.");
    }
  }

  #readScalar(): JsonValue {
    const word = this.#word();
    switch (word) {
      case "true":
        this.#at += 4;
        return true;
      case "false":
        this.#at += 5;
        return false;
      case "null":
        this.#at += 4;
        return null;
      default: {
        if (!/^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/.test(word)) {
          throw this.#fail(`Token "${word}" is invalid.`, word.length);
        }
        this.#at += word.length;
        const number = this.#keepsParts ? this.#parseNumber(word) : numericZero;
        if (number === undefined) throw this.#fail(`Token "${word}" is invalid.`);
        return number;
      }
    }
  }

  /** The run of characters that PostgreSQL would name as one token. */
  #word(): string {
    wordPattern.lastIndex = this.#at;
    return wordPattern.exec(this.#text)?.[0] ?? "";
  }

  #unexpected(expectation: string): SqlError {
    this.#skipSpace();
    if (this.#at >= this.#text.length) return this.#fail("The input string ended unexpectedly.");
    const char = this.#text[this.#at] ?? "";
    if (char === '"') {
      const start = this.#at;
      this.#readString();
      return this.#fail(`${expectation}, but found "${this.#text.slice(start, this.#at)}".`);
    }
    const word = this.#word();
    const known = /^(?:[{}[\],:]|true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
    return known.test(word)
      ? this.#fail(`${expectation}, but found "${word}".`, word.length)
      : this.#fail(`Token "${word}" is invalid.`, word.length);
  }

  #unterminated(start: number): SqlError {
    const rest = this.#text.slice(start - 1);
    return this.#fail(`Token "${rest}" is invalid.`, rest.length);
  }

  #fail(detail: string, tokenLength = 0): SqlError {
    return new SqlError("invalid_text_representation", "invalid input syntax for type json", {
      detail,
      where: this.#where(tokenLength),
    });
  }

  #where(tokenLength = 0): string {
    const end = Math.min(this.#at + tokenLength, this.#text.length);
    const before = this.#text.slice(0, this.#at);
    let line = 1;
    for (let at = before.indexOf("\n"); at !== -1; at = before.indexOf("\n", at + 1)) line++;
    const lineStart = before.lastIndexOf("\n") + 1;
    let start = Math.max(lineStart, end - excerptBytes);
    const isInCharacter = () => /[\udc00-\udfff]/.test(this.#text[start] ?? "");
    while (Buffer.byteLength(this.#text.slice(start, end)) >= excerptBytes || isInCharacter())
      start++;
    // Dots would be no shorter.
    if (start - lineStart <= 3) start = lineStart;
    const hasMore = /[^\r\n]/.test(this.#text[end] ?? "");
    return `JSON data, line ${line}: ${start > lineStart ? "..." : ""}${this.#text.slice(start, end)}${hasMore ? "..." : ""}`;
  }
}

/** What begins as a number, with the letters that stick to it; a word; or any other character. */
const wordPattern =
  /(?=[-\d])-?(?:0|[1-9]\d*)?(?:\.\d*)?(?:[eE][+-]?\d*)?[\w\u0080-\uffff]*|[\w\u0080-\uffff]+|[^]/y;

/** An error shows fewer bytes than this of its line. */
const excerptBytes = 50;

/** Only whether it is a document: its numbers may be of any size. */
export function checkJson(text: string): void {
  new JsonReader(text, "check").readDocument();
}

export function* checkJsonInSteps(text: string): Steps<void> {
  yield* new JsonReader(text, "check").documentSteps();
}

export function parseJson(text: string): JsonValue {
  return new JsonReader(text).readDocument();
}

/** The same for a text of megabytes. */
export function parseJsonInSteps(text: string): Steps<JsonValue> {
  return new JsonReader(text).documentSteps();
}

// eslint-disable-next-line no-control-regex -- control characters are what must be escaped
const needsEscape = /["\\\u0000-\u001f]/;

export function quoteJsonString(text: string): string {
  if (!needsEscape.test(text)) return `"${text}"`;
  return JSON.stringify(text);
}

/** jsonb's text form: one space after colons and commas. */
export function formatJson(value: JsonValue): string {
  if (value === null) return "null";
  if (typeof value === "string") return quoteJsonString(value);
  if (typeof value === "boolean") return value ? "true" : "false";
  if (value instanceof Numeric) return formatNumeric(value);
  if (isJsonArray(value)) return `[${value.map(formatJson).join(", ")}]`;
  let text = "{";
  for (const [key, item] of value) {
    text += `${text.length === 1 ? "" : ", "}${quoteJsonString(key)}: ${formatJson(item)}`;
  }
  return `${text}}`;
}

export function isJsonArray(value: JsonValue): value is readonly JsonValue[] {
  return Array.isArray(value);
}

export function isJsonObject(value: JsonValue): value is JsonObject {
  return value instanceof Map;
}

/** It has so many parts that it is worked on in steps. */
export function isLarge(value: JsonValue, partsMax = stepLength): boolean {
  return countParts(value, 0, partsMax) > partsMax;
}

/** What a string of a document counts for, beside its place there. */
export function partsOfString(length: number): number {
  return length >> 8;
}

/** A long string or number counts as several. Stops counting soon after it is clear that there are many. */
export function countParts(value: JsonValue, before: number, partsMax: number): number {
  if (typeof value === "string") return before + partsOfString(value.length);
  if (value instanceof Numeric) return before + partsOfNumeric(value);
  const isArray = isJsonArray(value);
  if (!isArray && !isJsonObject(value)) return before;
  let count = before + (isArray ? value.length : value.size);
  for (const item of value.values()) {
    if (count > partsMax) break;
    count = countParts(item, count, partsMax);
  }
  return count;
}

/** jsonb_pretty's layout. */
export function prettyJson(document: JsonValue): string {
  const pieces: string[] = [];
  let length = 0;
  const write = (piece: string): void => {
    // Each line of a deep document begins with kilobytes of blanks.
    checkJoinedLength((length += piece.length));
    pieces.push(piece);
  };
  const show = (value: JsonValue, indent: string): void => {
    if (!isJsonArray(value) && !isJsonObject(value)) return write(formatJson(value));
    const inner = `${indent}    `;
    let comma = "";
    write(isJsonArray(value) ? "[" : "{");
    for (const [key, item] of value.entries()) {
      write(`${comma}\n${inner}${typeof key === "string" ? `${quoteJsonString(key)}: ` : ""}`);
      show(item, inner);
      comma = ",";
    }
    write(`\n${indent}${isJsonArray(value) ? "]" : "}"}`);
  };
  show(document, "");
  return pieces.join("");
}
