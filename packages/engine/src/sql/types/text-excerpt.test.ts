import { expect, test } from "vitest";
import { fixedContext } from "#testing/postgres-oracle.ts";
import { oids } from "./builtin-types.ts";
import { SqlArray } from "./datum.ts";
import { textExcerpt } from "./text-excerpt.ts";
import { formatText, parseText } from "./text-format.ts";

const context = fixedContext({ timeZone: "UTC" });

const list = (count: number, item: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => item(at)).join(",");

test.each([
  ["a".repeat(8), "a".repeat(8)],
  ["a".repeat(9), `${"a".repeat(8)}...`],
  ["aéééé", "aééé..."],
  ["aaaaa😀", "aaaaa..."],
  ["aaaaaaa😀", "aaaaaaa..."],
  ["😀😀", "😀😀"],
])("eight bytes of %s are %s", (text, excerpt) => {
  expect(textExcerpt(oids.text, text, context, 8)).toBe(excerpt);
});

test.each([
  [oids.int4Array, `{${list(100, (at) => `${at % 10}`)}}`],
  [oids.int4Array, `[0:99]={${list(100, String)}}`],
  [oids.int4Array, `{${list(2, () => `{${list(50, String)}}`)}}`],
  [oids.jsonb, `[${list(100, () => "[]")}]`],
  [oids.jsonb, `${"[".repeat(50)}1${"]".repeat(50)}`],
  [oids.jsonb, `{${list(20, (at) => `"${at}": [${list(at, String)}]`)}}`],
])("an excerpt of type %i is the beginning of the whole text", (typeOid, given) => {
  const datum = parseText(typeOid, -1, given, context);
  const whole = formatText(typeOid, datum, context);
  for (let bytes = 1; bytes <= whole.length; bytes++) {
    const expected = bytes === whole.length ? whole : `${whole.slice(0, bytes)}...`;
    expect(textExcerpt(typeOid, datum, context, bytes)).toBe(expected);
  }
});

test("the far items of an array are not read", () => {
  const items = Array.from({ length: 100 }, () => 7);
  Object.defineProperty(items, 99, { get: () => expect.unreachable() });
  const array = new SqlArray(oids.int4, items, [{ length: 100, lowerBound: 1 }]);
  expect(textExcerpt(oids.int4Array, array, context, 6)).toBe("{7,7,7...");
});
