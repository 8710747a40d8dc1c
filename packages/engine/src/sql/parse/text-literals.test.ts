import { beforeAll, expect, test } from "vitest";
import { scanTokens } from "./grammar.ts";
import { loadParser } from "./parser.ts";
import { findLiterals } from "./text-literals.ts";

beforeAll(loadParser);

function shapeOf(text: string): string | undefined {
  return findLiterals(text)?.shape.replaceAll("\0", "?");
}

test.for([
  ["SELECT a1 FROM t WHERE id = 5", "SELECT a1 FROM t WHERE id = ?i"],
  ["SELECT 2147483647, 2147483649", "SELECT ?i, ?l"],
  ["SELECT 0000000000005, 1.5, 2., 1e-5", "SELECT ?i, ?n, ?n, ?n"],
  ["SELECT 'it''s', 'a\\', \"x 'y' 5\"", "SELECT ?s, ?s, \"x 'y' 5\""],
  ["SELECT 1, -- 2 'x\n'ä' /* 3 /* ' */ 4 */", "SELECT ?i, -- 2 'x\n?s /* 3 /* ' */ 4 */"],
  ["SELECT E'a\\\\', e'it''s'", "SELECT ?s, ?s"],
  ["SELECT a-5, a - -5", "SELECT a-?i, a - -?i"],
] as const)("the shape of %s", ([text, shape]) => {
  expect(shapeOf(text)).toBe(shape);
});

test.for([
  "SELECT a FROM t",
  "SELECT E'a\\'b'",
  "SELECT E'a\\n'",
  "SELECT E'a\\\\\\''",
  "SELECT type'a'",
  "SELECT U&'\\0061'",
  "SELECT B'101'",
  "SELECT $$a$$",
  "SELECT $1, 5",
  "SELECT 'a'\n'b'",
  "SELECT 'a' -- b\n'b'",
  "SELECT 'a",
  "SELECT 'a''",
  "SELECT 0x1F",
  "SELECT 1_000",
  "SELECT 5a",
  "SELECT .5",
  "SELECT 1e",
  "SELECT 2147483648",
  "SELECT 9223372036854775808",
  "SELECT '\0'",
])("%s has no shape", (text) => {
  expect(shapeOf(text)).toBeUndefined();
});

const pieces = [
  ..."'\"$-/ \n;e_&5",
  "--",
  "/*",
  "*/",
  "12.",
  "'a'",
  "E'",
  "\\",
  '"b"',
  "ä",
  "$a$",
  "1e5",
];

test("texts of four pieces have the constants that PostgreSQL finds", () => {
  let found = 0;
  for (let number = 0; number < pieces.length ** 4; number += 11) {
    const text = [0, 1, 2, 3]
      .map((place) => pieces[Math.floor(number / pieces.length ** place) % pieces.length])
      .join("");
    const literals = findLiterals(text);
    if (literals === undefined) continue;
    const tokens = scanTokens(text);
    if (tokens === undefined) continue;
    found++;
    const bytes = Buffer.from(text);
    const expected = tokens
      .filter(({ tokenName }) => ["ICONST", "FCONST", "SCONST"].includes(tokenName))
      .map(({ start, end }) => bytes.subarray(start, end).toString());
    const { starts, ends } = literals;
    expect({ text, literals: starts.map((start, at) => text.slice(start, ends[at])) }).toEqual({
      text,
      literals: expected,
    });
  }
  expect(found).toBeGreaterThan(1_000);
});
