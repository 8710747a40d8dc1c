import { beforeAll, expect, test } from "vitest";
import { parseTree, scanTokens } from "./grammar.ts";
import { loadParser } from "./parser.ts";

beforeAll(loadParser);

test.each([
  ["signs", `1${"+-".repeat(30_000)}1`],
  ["several runs of signs", `1${"+-".repeat(1_000)}1, `.repeat(10)],
  ["comments", `${"/**/".repeat(15_000)}1`],
  ["comments in each other", `${"/*".repeat(15_000)}${"*/".repeat(15_000)}1`],
  ["operators between comments", `1${"*/**/".repeat(5_000)}1`],
])("the scanner is not given %s that it would read again and again", (_, expression) => {
  for (const read of [parseTree, scanTokens]) {
    expect(() => read(`SELECT ${expression}`)).toThrow("too many operators and comments");
  }
});

test.each([
  ["a string", `'${"+-".repeat(30_000)}'`],
  ["a line of comment", `${"-".repeat(60_000)}\n1`],
  ["a frame of stars and signs", `/${"*".repeat(30_000)}${"+-".repeat(15_000)}*/ 1`],
  ["as many signs as the binder takes", `1${"+-".repeat(1_200)}1, '${"x".repeat(3_000)}'`],
])("it takes %s", (_, expression) => {
  expect(parseTree(`SELECT ${expression}`).tree?.stmts).toHaveLength(1);
});
