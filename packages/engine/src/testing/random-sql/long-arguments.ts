/*
 * Arguments that are small enough for linear work to take no time, and on which a call that goes over one for each part of
 * another takes seconds. Long ones almost match each other, repeat one character, or nest deeply.
 */

const length = 60_000;
const itemCount = 15_000;

const row = (unit: string, characters = length): string =>
  unit.repeat(Math.floor(characters / unit.length));

const list = (item: (at: number) => string, separator = ",", count = itemCount): string =>
  Array.from({ length: count }, (_, at) => item(at)).join(separator);

const backwards = (at: number): string => String(itemCount - 1 - at);

const searched = { letters: row("a"), almost: `ab${row("a", length / 2)}`, letter: "a" };

const texts = {
  ...searched,
  empty: "",
  blanks: `x${row(" ")}x`,
  zeros: `${row("0")}x`,
  nines: row("9"),
  emoji: row("😀"),
  marks: `a${row("\u0301\u0323")}`,
  backslashes: row("\\"),
  quotes: row('"'),
  brackets: row("("),
  words: list((at) => `w${at}`, " "),
  commas: row("a,"),
  dots: row("a."),
  wildcards: `%${row("_a", length / 2)}b%`,
  placeholders: row("%s"),
  years: row("YYYY "),
  ...Object.fromEntries(
    ["g", "hex", "base64", "escape", "UTF8", "sha1", "aes"].map((word) => [word, word]),
  ),
};

const documents = {
  numbers: `[${list(String)}]`,
  backwards: `[${list(backwards)}]`,
  members: `{${list((at) => `"w${at}":${at}`)}}`,
  objects: `[${list((at) => `{"a":${at}}`)}]`,
  objectsBackwards: `[${list((at) => `{"a":${backwards(at)}}`)}]`,
  deepArrays: `${row("[", 900)}[${list(String)}]${row("]", 900)}`,
  deepObjects: `${'{"a":'.repeat(900)}[${list(String)}]${row("}", 900)}`,
  one: "1",
};

const numberArrays = {
  numbers: `{${list(String)}}`,
  backwards: `{${list(backwards)}}`,
  others: `{${list((at) => String(-1 - at))}}`,
  one: "{1}",
};

const integers = { one: "1", many: "30000", minusMany: "-30000", most: "2147483647" };
const bits = { ones: row("1"), almost: `10${row("1", length / 2)}` };

/** Their texts, by the name of their type and a name of their own. A function that takes another type is not called. */
export const longArguments: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  text: texts,
  citext: { ...searched, wildcards: texts.wildcards },
  bpchar: { ...searched, blanks: texts.blanks },
  bytea: { ...searched, others: `${row("b")}a`, key: "0123456789abcdef" },
  bit: bits,
  varbit: bits,
  int4: integers,
  int8: integers,
  numeric: {
    nines: row("9"),
    third: `1.${row("3", 16_000)}`,
    tiny: `0.${row("0", 16_000)}1`,
    two: "2",
  },
  json: documents,
  jsonb: documents,
  jsonpath: {
    all: "$.**",
    pairs: "$[*] ? (@ == $[*])",
    indexes: `$[${list(String, ",", 2_000)}]`,
  },
  tsvector: { words: list((at) => `w${at}:${at + 1}`, " ") },
  tsquery: {
    words: list((at) => `x${at}`, "|", 2_000),
    prefixes: list(() => "w:*", "&", 2_000),
    phrase: list(() => "w:*", "<->", 2_000),
  },
  _text: {
    ...numberArrays,
    keys: `{${list(() => "a")}}`,
    zeros: `{${list(() => "0")}}`,
  },
  _int4: numberArrays,
  _numeric: numberArrays,
  _jsonb: numberArrays,
  bool: { true: "t" },
  float8: { huge: "1e300" },
  timestamp: { any: "2020-01-01" },
  timestamptz: { any: "2020-01-01" },
  interval: { any: "1 day" },
};
