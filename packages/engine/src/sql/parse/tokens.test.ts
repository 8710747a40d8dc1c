import * as fc from "fast-check";
import { loadModule, scanSync } from "libpg-query";
import { beforeAll, expect, test } from "vitest";
import { allSteps } from "#base/steps.ts";
import { loadParser } from "./parser.ts";
import { tokensBeyondGrammar } from "./tokens.ts";

// The oracle is an instance of its own, which may take longer to load than ours.
beforeAll(() => Promise.all([loadParser(), loadModule()]));

test.each([
  "INSERT INTO t VALUES ('we split at noon', 'it''s of system time')",
  "INSERT INTO t VALUES (E'\\' show ranges', $body$ configure zone $body$)",
  'SELECT "show ranges", 1 -- split at',
  "SELECT /* split at /* show range */ of system time */ 1",
  "SELECT 'never closed, split at",
])("words of ours in data wake no scanner: %s", (text) => {
  expect(allSteps(tokensBeyondGrammar(text))).toBeUndefined();
});

test.each([
  "INSERT INTO t VALUES ('we split at noon'); SHOW RANGES",
  "SELECT a$b FROM t AS OF  SYSTEM\tTIME '-1s'",
  "/* show /* ranges */ */ ALTER TABLE t split AT VALUES ($1)",
])("words of ours are seen: %s", (text) => {
  expect(allSteps(tokensBeyondGrammar(text))).toBeDefined();
});

const pieces = [
  ..." \n'\"-;1x".split(""),
  ...[
    "''",
    '""',
    " $$",
    " $a$",
    "$1",
    " E'\\'",
    "\\",
    "--",
    "/*",
    "*/",
    " split at ",
    "Show Ranges ",
  ],
];

test("agrees with PostgreSQL's scanner on what is data", async () => {
  let seen = 0;
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...pieces), { maxLength: 12 }), (chosen) => {
      const text = chosen.join("");
      const expected = holdsWordsOutsideOfData(text);
      if (expected === undefined) return;
      seen++;
      expect(allSteps(tokensBeyondGrammar(text)) !== undefined).toBe(expected);
    }),
    { numRuns: 3_000 },
  );
  expect(seen).toBeGreaterThan(300);
});

/** Undefined for what the scanner does not take. */
function holdsWordsOutsideOfData(text: string): boolean | undefined {
  let tokens;
  try {
    ({ tokens } = scanSync(text));
  } catch {
    return undefined;
  }
  const data = tokens.filter(
    ({ tokenName, text: token }) =>
      tokenName === "SCONST" || tokenName.endsWith("COMMENT") || /["']/.test(token),
  );
  const words = [...text.matchAll(/split at|show ranges/gi)];
  return words.some(({ index }) => data.every(({ start, end }) => index < start || index >= end));
}

test("a token may have control characters in it", () => {
  const codes = Array.from({ length: 31 }, (_, at) => at + 1);
  const literal = `'${String.fromCharCode(...codes)}\\😀'`;
  const tokens = allSteps(tokensBeyondGrammar(`SELECT ${literal} FROM t AS OF SYSTEM TIME '-1s'`));
  expect(tokens?.[1]?.text).toBe(literal);
});
