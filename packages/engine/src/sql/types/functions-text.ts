import { SqlError } from "#base/errors.ts";
import { stepLength, type Steps } from "#base/steps.ts";
import { arrayOf, splitText } from "./array-text.ts";
import { inetType } from "./builtin/inet.ts";
import { oids } from "./builtin-types.ts";
import {
  chained,
  characterCount,
  checkJoinedLength,
  checkTextLength,
  replaceParts,
  reverseCharacters,
  sliceCharacters,
  translateCharacters,
  trimCharacters,
} from "./characters.ts";
import { SqlArray, type Datum } from "./datum.ts";
import {
  anyarray,
  anyelement,
  anynonarray,
  bool,
  bpchar,
  bytea,
  charType,
  int4,
  int8,
  name,
  nullablePolymorphic,
  nullableScalar,
  polymorphic,
  scalar,
  text,
  textArray,
  variadicAny,
} from "./define.ts";
import { writingInSteps } from "./large-text.ts";
import { partsOf } from "./nested-steps.ts";
import { findPart } from "./find-part.ts";
import type { EvalContext, ScalarFunction } from "./function.ts";
import { formatMessage } from "./format-function.ts";
import { quoteIdentifier, quoteLiteral } from "./object-names.ts";
import { formatText } from "./text-format.ts";
import { trimTrailingSpaces, utf8Length } from "./text-order.ts";
import { betweenCharacters, betweenOccurrences, betweenWords, inPieces } from "./text-steps.ts";

function negativeLength(): SqlError {
  return new SqlError("substring_error", "negative substring length not allowed");
}

/** substring(text from start for length), positions from 1, and before 1 too. */
function substring(source: string, start: number, length?: number): string {
  if (length === undefined) return sliceCharacters(source, Math.max(start - 1, 0));
  const end = start + length;
  if (length < 0) throw negativeLength();
  return end <= 1 ? "" : sliceCharacters(source, Math.max(start - 1, 0), end - 1);
}

/** The character position, from 1, of a part; 0 when it is not there. */
function position(source: string, part: string): number {
  const at = findPart(source, part);
  return at <= 0 ? at + 1 : characterCount(source.slice(0, at)) + 1;
}

/** The part after so many delimiters. */
function partAfter(source: string, delimiter: string, delimiters: number): string {
  let start = 0;
  for (let left = delimiters; left > 0; left--) {
    const at = findPart(source, delimiter, start);
    if (at === -1) return "";
    start = at + delimiter.length;
  }
  const end = findPart(source, delimiter, start);
  return source.slice(start, end === -1 ? undefined : end);
}

function countOf(source: string, part: string): number {
  let count = 0;
  for (let at = findPart(source, part); at !== -1; at = findPart(source, part, at + part.length)) {
    count++;
  }
  return count;
}

function splitPart(source: string, delimiter: string, field: number): string {
  if (field === 0) {
    throw new SqlError("invalid_parameter_value", "field position must not be zero");
  }
  if (delimiter === "") return field === 1 || field === -1 ? source : "";
  if (field > 0) return partAfter(source, delimiter, field - 1);
  const delimiters = countOf(source, delimiter) + 1 + field;
  return delimiters < 0 ? "" : partAfter(source, delimiter, delimiters);
}

function repeat(source: string, times: number): string {
  if (times <= 0 || source === "") return "";
  checkTextLength(source.length * times);
  return source.repeat(times);
}

function pad(source: string, length: number, fill: string, where: "start" | "end"): string {
  if (length <= 0) return "";
  checkTextLength(length);
  const missing = length - characterCount(source);
  if (missing <= 0) return sliceCharacters(source, 0, length);
  if (fill === "") return source;
  const width = characterCount(fill);
  const padding =
    fill.repeat(Math.floor(missing / width)) + sliceCharacters(fill, 0, missing % width);
  return where === "start" ? padding + source : source + padding;
}

function left(source: string, count: number): string {
  return count >= 0
    ? sliceCharacters(source, 0, count)
    : sliceCharacters(source, 0, Math.max(characterCount(source) + count, 0));
}

function right(source: string, count: number): string {
  const length = characterCount(source);
  return sliceCharacters(
    source,
    count >= 0 ? Math.max(length - count, 0) : Math.min(-count, length),
  );
}

function overlay(source: string, insert: string, start: number, length: number): string {
  if (start <= 0) throw negativeLength();
  return (
    sliceCharacters(source, 0, start - 1) +
    insert +
    sliceCharacters(source, Math.max(start - 1 + length, 0))
  );
}

function capitalise(source: string): string {
  return source.replace(/[\p{L}\p{Nd}]+/gu, (word) => {
    const [first = ""] = word;
    return first.toUpperCase() + word.slice(first.length).toLowerCase();
  });
}

function characterOf(code: number): string {
  if (code === 0) throw new SqlError("program_limit_exceeded", "null character not permitted");
  if (code < 0) {
    throw new SqlError("invalid_parameter_value", "character number must be positive");
  }
  if (code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) {
    throw new SqlError(
      "program_limit_exceeded",
      code > 0x10ffff
        ? `requested character too large for encoding: ${code}`
        : `requested character not valid for encoding: ${code}`,
    );
  }
  return String.fromCodePoint(code);
}

const lengths: readonly ScalarFunction[] = [
  ...(["length", "char_length", "character_length"] as const).flatMap((one) => [
    scalar(one, [text], int4, characterCount),
    scalar(one, [bpchar], int4, (value) => characterCount(trimTrailingSpaces(value))),
  ]),
  scalar("length", [bytea], int4, (bytes) => bytes.length),
  scalar("octet_length", [text], int4, utf8Length),
  scalar("octet_length", [bpchar], int4, utf8Length),
  scalar("octet_length", [bytea], int4, (bytes) => bytes.length),
  scalar("bit_length", [text], int4, (value) => utf8Length(value) * 8),
  scalar("bit_length", [bytea], int4, (bytes) => bytes.length * 8),
];

const pieces: readonly ScalarFunction[] = [
  ...(["substring", "substr"] as const).flatMap((one) => [
    scalar(one, [text, int4], text, (source, start) => substring(source, start)),
    scalar(one, [text, int4, int4], text, substring),
  ]),
  ...(["position", "strpos"] as const).map((one) => scalar(one, [text, text], int4, position)),
  inPieces(
    scalar("replace", [text, text, text], text, (source, from, to) =>
      from === "" ? source : replaceParts(source, from, to),
    ),
    betweenOccurrences,
    { checksLength: true },
  ),
  scalar("split_part", [text, text, int4], text, splitPart),
  scalar("left", [text, int4], text, left),
  scalar("right", [text, int4], text, right),
  scalar("overlay", [text, text, int4], text, (source, insert, start) =>
    overlay(source, insert, start, characterCount(insert)),
  ),
  scalar("overlay", [text, text, int4, int4], text, overlay),
  scalar("starts_with", [text, text], bool, (source, prefix) => source.startsWith(prefix)),
  inPieces(scalar("translate", [text, text, text], text, translateCharacters), betweenCharacters),
  inPieces(scalar("reverse", [text], text, reverseCharacters), betweenCharacters, {
    isReversed: true,
  }),
  scalar("repeat", [text, int4], text, repeat),
];

/** To put a row of combining marks in order takes the square of its length. No script has more than a few on one letter. */
const markPairsMax = 20_000_000;

function normalize(source: string, form: string): string {
  const name = checkForm(form);
  let pairs = 0;
  // Two marks of half-width katakana count as letters until they are decomposed.
  for (const [marks] of source.matchAll(/[\p{M}\uff9e\uff9f]{16,10000}/gu)) {
    pairs += marks.length ** 2;
    if (pairs > markPairsMax) {
      throw new SqlError("program_limit_exceeded", "too many combining characters in a row");
    }
  }
  return source.normalize(name);
}

function checkForm(form: string): string {
  const name = form.toUpperCase();
  if (!/^NFK?[CD]$/.test(name)) {
    throw new SqlError("invalid_parameter_value", `invalid normalization form: ${form}`);
  }
  return name;
}

/** unistr: `\0041`, `\u0041`, `\+000041` and `\U00000041`; two backslashes are one. */
function readUnicodeEscapes(source: string): string {
  const out = source.replace(
    /\\(?:\\|([0-9a-fA-F]{4})|u([0-9a-fA-F]{4})|\+([0-9a-fA-F]{6})|U([0-9a-fA-F]{8})|)/g,
    (whole, ...groups: unknown[]) => {
      if (whole === "\\\\") return "\\";
      const digits = groups.slice(0, 4).find((one) => typeof one === "string");
      if (typeof digits !== "string") {
        throw new SqlError("syntax_error", "invalid Unicode escape", {
          hint: "Unicode escapes must be \\XXXX, \\+XXXXXX, \\uXXXX, or \\UXXXXXXXX.",
        });
      }
      const code = Number.parseInt(digits, 16);
      if (code === 0 || code > 0x10ffff) {
        throw new SqlError("invalid_parameter_value", `invalid Unicode code point: ${digits}`);
      }
      return String.fromCodePoint(code);
    },
  );
  if (/[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/.test(out)) {
    throw new SqlError("syntax_error", "invalid Unicode surrogate pair");
  }
  return out;
}

const cases: readonly ScalarFunction[] = [
  inPieces(
    scalar("lower", [text], text, (source) => source.toLowerCase()),
    betweenWords,
  ),
  inPieces(
    scalar("upper", [text], text, (source) => source.toUpperCase()),
    betweenCharacters,
  ),
  inPieces(scalar("initcap", [text], text, capitalise), betweenWords),
  scalar("unistr", [text], text, readUnicodeEscapes),
  scalar("ascii", [text], int4, (source) => source.codePointAt(0) ?? 0),
  scalar("chr", [int4], text, characterOf),
  scalar("to_hex", [int4], text, (value) => (value >>> 0).toString(16)),
  scalar("to_hex", [int8], text, (value) => BigInt.asUintN(64, value).toString(16)),
  scalar("normalize", [text, text], text, normalize),
  scalar("is_normalized", [text], bool, (source) => source === normalize(source, "NFC")),
  scalar("is_normalized", [text, text], bool, (source, form) => source === normalize(source, form)),
  scalar("normalize", [text], text, (source) => normalize(source, "NFC")),
];

const paddings: readonly ScalarFunction[] = [
  scalar("lpad", [text, int4], text, (source, length) => pad(source, length, " ", "start")),
  scalar("lpad", [text, int4, text], text, (source, length, fill) =>
    pad(source, length, fill, "start"),
  ),
  scalar("rpad", [text, int4], text, (source, length) => pad(source, length, " ", "end")),
  scalar("rpad", [text, int4, text], text, (source, length, fill) =>
    pad(source, length, fill, "end"),
  ),
  ...(
    [
      ["btrim", "both"],
      ["ltrim", "start"],
      ["rtrim", "end"],
    ] as const
  ).flatMap(([one, where]) => [
    scalar(one, [text], text, (source) => trimCharacters(source, " ", where)),
    scalar(one, [text, text], text, (source, characters) =>
      trimCharacters(source, characters, where),
    ),
  ]),
];

/** Text of an argument of any type; a boolean is t or f as in output, not true or false. */
function textOf(typeOid: number, datum: Datum, context: EvalContext): string {
  return typeof datum === "string" && typeOid === oids.text
    ? datum
    : formatText(typeOid, datum, context);
}

/** Text as a cast gives it, where booleans are words and addresses have a length. */
function castText(typeOid: number, datum: Datum, context: EvalContext): string {
  if (typeof datum === "boolean") return datum ? "true" : "false";
  return typeOid === inetType.oid ? String(datum) : textOf(typeOid, datum, context);
}

const joining: readonly ScalarFunction[] = [
  scalar("||", [text, text], text, (a, b) => a + b),
  polymorphic(
    "||",
    [text, anynonarray],
    text,
    (call) => (a, b, context) => a + castText(call.argTypes[1] ?? 0, b, context),
    { volatility: "stable" },
  ),
  polymorphic(
    "||",
    [anynonarray, text],
    text,
    (call) => (a, b, context) => castText(call.argTypes[0] ?? 0, a, context) + b,
    { volatility: "stable" },
  ),
  scalar("||", [bytea, bytea], bytea, (a, b) => Buffer.concat([a, b])),
];

const concatenations: readonly ScalarFunction[] = [
  variadicAny(
    "concat",
    [],
    text,
    (call) => (values, context) => {
      let out = "";
      for (const [index, value] of values.entries()) {
        if (value !== null) out += textOf(call.argTypes[index] ?? 0, value, context);
      }
      return out;
    },
    { volatility: "stable" },
  ),
  variadicAny(
    "concat_ws",
    [text],
    text,
    (call) => (separator, values, context) => {
      if (separator === null) return null;
      const parts: string[] = [];
      for (const [index, value] of values.entries()) {
        if (value !== null) parts.push(textOf(call.argTypes[index + 1] ?? 0, value, context));
      }
      return parts.join(separator);
    },
    { volatility: "stable" },
  ),
];

const formatWithValues = variadicAny(
  "format",
  [text],
  text,
  (call) => (pattern, values, context) =>
    pattern === null
      ? null
      : formatMessage(pattern, values, (index, value) =>
          formatText(call.argTypes[index + 1] ?? 0, value, context),
        ),
  { volatility: "stable" },
);

const plainFormat = scalar("format", [text], text, (pattern) =>
  formatMessage(pattern, [], () => ""),
);

const counting: readonly ScalarFunction[] = [
  variadicAny("num_nulls", [], int4, () => (values) => values.filter((one) => one === null).length),
  variadicAny(
    "num_nonnulls",
    [],
    int4,
    () => (values) => values.filter((one) => one !== null).length,
  ),
];

const quoting: readonly ScalarFunction[] = [
  scalar("quote_ident", [text], text, quoteIdentifier),
  scalar("quote_literal", [text], text, quoteLiteral),
  polymorphic(
    "quote_literal",
    [anyelement],
    text,
    (call) => (value, context) => quoteLiteral(castText(call.argTypes[0] ?? 0, value, context)),
    { volatility: "stable" },
  ),
  nullableScalar("quote_nullable", [text], text, (value) =>
    value === null ? "NULL" : quoteLiteral(value),
  ),
  nullablePolymorphic(
    "quote_nullable",
    [anyelement],
    text,
    (call) => (value, context) =>
      value === null ? "NULL" : quoteLiteral(castText(call.argTypes[0] ?? 0, value, context)),
    { volatility: "stable" },
  ),
];

function stringToArray(
  source: string | null,
  delimiter: string | null,
  nullText: string | null,
): SqlArray | null {
  if (source === null) return null;
  if (source === "") return arrayOf(oids.text, []);
  const parts = splitText(source, delimiter);
  return arrayOf(
    oids.text,
    parts.map((part) => (part === nullText ? null : part)),
  );
}

function arrayToString(
  array: SqlArray,
  delimiter: string,
  nullText: string | null,
  context: EvalContext,
): string {
  const parts: string[] = [];
  let length = 0;
  for (const item of array.items) {
    const part = item === null ? nullText : formatText(array.elementTypeOid, item, context);
    if (part === null) continue;
    length += part.length + (parts.push(part) > 1 ? delimiter.length : 0);
    checkJoinedLength(length);
  }
  return parts.join(delimiter);
}

function* arrayToStringSteps(
  [array, delimiter, nullText = null]: readonly Datum[],
  context: EvalContext,
): Steps<Datum> {
  if (!(array instanceof SqlArray) || typeof delimiter !== "string") return null;
  const shownNull = typeof nullText === "string" ? nullText : null;
  const texts: string[] = [];
  let length = 0;
  for (let at = 0; at < array.items.length; yield) {
    const items: Datum[] = [];
    for (let parts = 0; parts < stepLength && at < array.items.length; at++) {
      const item = array.items[at] ?? null;
      if (item !== null || shownNull !== null) items.push(item);
      parts += 1 + partsOf(item, stepLength);
    }
    if (items.length === 0) continue;
    const text = arrayToString(arrayOf(array.elementTypeOid, items), delimiter, shownNull, context);
    checkJoinedLength((length += text.length));
    texts.push(text);
  }
  return chained(texts, delimiter);
}

const lists: readonly ScalarFunction[] = [
  nullableScalar("string_to_array", [text, text], textArray, (source, delimiter) =>
    stringToArray(source, delimiter, null),
  ),
  nullableScalar("string_to_array", [text, text, text], textArray, stringToArray),
];

const arrayJoins: readonly ScalarFunction[] = [
  scalar(
    "array_to_string",
    [anyarray, text],
    text,
    (array, delimiter, context) => arrayToString(array, delimiter, null, context),
    { volatility: "stable" },
  ),
  nullableScalar(
    "array_to_string",
    [anyarray, text, text],
    text,
    (array, delimiter, nullText, context) =>
      array === null || delimiter === null
        ? null
        : arrayToString(array, delimiter, nullText, context),
    { volatility: "stable" },
  ),
];

const conversions: readonly ScalarFunction[] = [
  scalar("text", [charType], text, (value) => value),
  scalar("text", [name], text, (value) => value),
  scalar("text", [bpchar], text, trimTrailingSpaces),
];

export const textFunctions: readonly ScalarFunction[] = [
  ...lengths,
  ...pieces,
  ...cases,
  ...paddings,
  ...concatenations.map((fn) => writingInSteps(fn, () => false)),
  writingInSteps(formatWithValues, () => true),
  plainFormat,
  ...counting,
  ...quoting,
  ...lists,
  ...arrayJoins.map((fn) => ({ ...fn, steps: arrayToStringSteps })),
  ...conversions,
];

export const textOperators: readonly ScalarFunction[] = [
  ...joining,
  scalar("^@", [text, text], bool, (source, prefix) => source.startsWith(prefix)),
];
