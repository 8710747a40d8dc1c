import * as fc from "fast-check";
import { expect, test } from "vitest";
import { replacePattern } from "#sql/types/regular-expression.ts";
import { oracleUrl, PostgresOracle } from "#testing/postgres-oracle.ts";

const joined = (...parts: fc.Arbitrary<string>[]) => fc.tuple(...parts).map((all) => all.join(""));
const character = fc.constantFrom("a", "a", "b", "b", "c", "[ab]", "[^a]", ".");
const quantifier = fc.constantFrom(
  "",
  "",
  "",
  "*",
  "+",
  "?",
  "*?",
  "+?",
  "??",
  "{2}",
  "{1,2}",
  "{1,1}?",
);

function patterns(depth: number): fc.Arbitrary<string> {
  const simple = [joined(character, quantifier), joined(character, quantifier)];
  const rare = fc.constantFrom("ab", "bc", "^", "$", "(?=b)", "(?<!a)");
  const group = () => joined(fc.constant("(?:"), patterns(depth - 1), fc.constant(")"), quantifier);
  const element = fc.oneof(...simple, rare, ...(depth === 0 ? [] : [group()]));
  const sequence = fc.array(element, { minLength: 1, maxLength: 3 }).map((all) => all.join(""));
  return fc.oneof(sequence, sequence, joined(sequence, fc.constant("|"), sequence));
}

const texts = fc.string({
  unit: fc.constantFrom("a", "a", "b", "b", "c"),
  minLength: 3,
  maxLength: 9,
});

test.skipIf(oracleUrl === undefined)("patterns match the same parts as in PostgreSQL", async () => {
  const oracle = await PostgresOracle.connect(oracleUrl ?? "");
  try {
    for (const [pattern, text] of await fc.sample(fc.tuple(patterns(2), texts), {
      numRuns: 1_000,
    })) {
      const replaced = replacePattern(text, pattern, String.raw`<\&>`, { flags: "g" });
      const call = String.raw`regexp_replace('${text}', '${pattern}', '<\&>', 'g')`;
      expect(await oracle.query(`SELECT ${call}`), call).toMatchObject({ text: replaced });
    }
  } finally {
    await oracle.close();
  }
});
