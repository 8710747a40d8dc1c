import { beforeAll, expect, test } from "vitest";
import { isSqlError } from "#base/errors.ts";
import { parseTree } from "./grammar.ts";
import { loadParser, parseStatements } from "./parser.ts";

const limits = { statementLengthMax: 10_000_000 };

beforeAll(loadParser);

function codeOf(text: string): string {
  try {
    parseStatements(text, limits);
    return "ok";
  } catch (error) {
    if (isSqlError(error)) return error.code;
    throw error;
  }
}

/** Each nests as deep as it is told to. */
const nested: readonly (readonly [string, (depth: number) => string])[] = [
  ["operators", (depth) => `SELECT ${"1+".repeat(depth)}1`],
  ["operators over lines and comments", (depth) => `SELECT ${"1 /* + */ + -- +\n".repeat(depth)}1`],
  ["concatenation of strings", (depth) => `SELECT ${"'a' || ".repeat(depth)}'a'`],
  ["casts", (depth) => `SELECT 1${"::int".repeat(depth)}`],
  ["signs", (depth) => `SELECT ${"- ".repeat(depth)}1`],
  ["NOT", (depth) => `SELECT ${"NOT ".repeat(depth)}true`],
  ["IS NULL", (depth) => `SELECT 1${" IS NULL".repeat(depth)}`],
  ["COLLATE", (depth) => `SELECT 'a'${' COLLATE "C"'.repeat(depth)}`],
  ["functions", (depth) => `SELECT ${"abs(".repeat(depth)}1${")".repeat(depth)}`],
  ["CASE", (depth) => `SELECT ${"CASE WHEN a THEN 1 ELSE ".repeat(depth)}1${" END".repeat(depth)}`],
  ["subqueries", (depth) => `SELECT ${"(SELECT ".repeat(depth)}1${")".repeat(depth)}`],
  [
    "EXISTS",
    (depth) => `SELECT ${"EXISTS (SELECT 1 WHERE ".repeat(depth)}true${")".repeat(depth)}`,
  ],
  ["joins", (depth) => `SELECT * FROM t${" JOIN u ON true".repeat(depth)}`],
  ["UNION", (depth) => `SELECT 1${" UNION SELECT 1".repeat(depth)}`],
];

test.each(nested)("%s: a thousand levels are fine, twenty thousand are 54001", (_, make) => {
  expect(codeOf(make(1_000))).toBe("ok");
  for (let time = 0; time < 3; time++) expect(codeOf(make(20_000))).toBe("54001");
  expect(codeOf("SELECT 1")).toBe("ok");
});

test.each([
  ["AND and OR, which make one level", `SELECT 1 WHERE ${"a = 1 OR b > 2 AND ".repeat(10_000)}c`],
  ["a list", `SELECT ${"a + 1, ".repeat(10_000)}b`],
  ["branches of a CASE", `SELECT CASE ${"WHEN a = 1 THEN b + 1 ".repeat(10_000)}END`],
  ["many statements", "SELECT 1 + 1; ".repeat(10_000)],
  ["a string that looks nested", `SELECT '${"(1+".repeat(20_000)}'`],
  ["a dollar quote that does", `SELECT $a$${"(1+".repeat(20_000)}$a$`],
  ["a comment that does", `SELECT /* ${"(1+".repeat(20_000)} */ 1`],
  ["a name that does", `SELECT 1 AS "${"(1+".repeat(20_000)}"`],
])("%s does not count as nesting", (_, text) => {
  expect(codeOf(text)).toBe("ok");
});

test("a parser that was cut off in the middle is replaced, and the next text is parsed", async () => {
  for (let time = 0; time < 5; time++) {
    // Past all checks, as nothing that clients send gets there.
    expect(() => parseTree(`SELECT ${"1+".repeat(60_000)}1`)).toThrow(
      expect.objectContaining({ condition: "statement_too_complex" }),
    );
    await loadParser();
    expect(parseTree("SELECT 1").tree?.stmts).toHaveLength(1);
  }
});
