import fc from "fast-check";
import { expect, test } from "vitest";
import { oracleUrl, PostgresOracle } from "#testing/postgres-oracle.ts";
import { formatLexemes, parseLexemes } from "./lexemes.ts";
import { matches, neededWords } from "./match.ts";
import { formatQuery, parseQuery } from "./query.ts";

const word = fc.constantFrom("a", "b", "c", "ab");

function queries(depth: number): fc.Arbitrary<string> {
  const marks = fc.constantFrom("", "", "", "", ":*", ":A", ":BD");
  const single = fc.tuple(word, marks).map((parts) => parts.join(""));
  if (depth === 0) return single;
  const inner = queries(depth - 1);
  const sign = fc.constantFrom("&", "|", "<->", "<->", "<2>", "<0>");
  const joined = fc.tuple(inner, sign, inner).map((parts) => parts.join(" "));
  const enclosed = joined.map((text) => `(${text})`);
  return fc.oneof(
    single,
    inner.map((text) => `!${text}`),
    joined,
    enclosed,
    enclosed,
  );
}

const places = fc.constantFrom("", ":1", ":2", ":3", ":4", ":5", ":1A", ":2B", ":3A", ":4B");
const documents = fc
  .array(fc.tuple(word, places), { maxLength: 6 })
  .map((words) => words.map((parts) => parts.join("")).join(" "));

test.skipIf(oracleUrl === undefined)("documents match queries as in PostgreSQL", async () => {
  const oracle = await PostgresOracle.connect(oracleUrl ?? "");
  try {
    for (const [document, text] of fc.sample(fc.tuple(documents, queries(3)), 1_000)) {
      const [lexemes, query] = [parseLexemes(document), parseQuery(text)];
      if (query === undefined) continue;
      const isMatch = matches(lexemes, query);
      const values = `(SELECT '${document}'::tsvector v, '${text}'::tsquery q) t`;
      const answer = await oracle.query(`SELECT concat(v, ' @@ ', q, ' ', v @@ q) FROM ${values}`);
      const shown = `${formatLexemes(lexemes)} @@ ${formatQuery(query)} ${isMatch ? "t" : "f"}`;
      expect(answer).toMatchObject({ text: shown });
      // An index finds every document that matches.
      const { mode, words } = neededWords(query);
      const isFound = words[mode === "all" ? "every" : "some"]((word) => lexemes.has(word));
      expect(isFound || !isMatch, shown).toBe(true);
    }
  } finally {
    await oracle.close();
  }
});
