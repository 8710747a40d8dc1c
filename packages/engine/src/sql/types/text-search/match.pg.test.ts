import * as fc from "fast-check";
import { expect, test } from "vitest";
import { oracleUrl, PostgresOracle } from "#testing/postgres-oracle.ts";
import { BinaryReader } from "#sql/types/binary-reader.ts";
import { lexemesBytes, queryBytes, readLexemes, readQuery } from "./binary-forms.ts";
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
    for (const [document, text] of await fc.sample(fc.tuple(documents, queries(3)), {
      numRuns: 1_000,
    })) {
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

test.skipIf(oracleUrl === undefined)("binary forms are PostgreSQL's", async () => {
  const oracle = await PostgresOracle.connect(oracleUrl ?? "");
  const sent = async (type: string, text: string): Promise<Buffer> => {
    const answer = await oracle.query(`SELECT encode(${type}send('${text}'), 'hex')`);
    return Buffer.from("text" in answer ? (answer.text ?? "") : "", "hex");
  };
  try {
    for (const [document, text] of [
      ["é", ""],
      ...(await fc.sample(fc.tuple(documents, queries(3)), { numRuns: 200 })),
    ]) {
      const [lexemes, query] = [parseLexemes(document ?? ""), parseQuery(text ?? "")];
      const vectorBytes = await sent("tsvector", document ?? "");
      expect(Buffer.from(lexemesBytes(lexemes))).toEqual(vectorBytes);
      expect(readLexemes(new BinaryReader(vectorBytes))).toEqual(lexemes);
      const theirs = await sent("tsquery", text ?? "");
      expect(Buffer.from(queryBytes(query)), text).toEqual(theirs);
      expect(readQuery(new BinaryReader(theirs))).toEqual(query);
    }
  } finally {
    await oracle.close();
  }
});

test.each([
  ["an operator without operands", "00000001 0202", "an operand is missing"],
  ["two words without an operator", "00000002 0100006100 0100006200", "behind its end"],
  ["an unknown operator", "00000001 0209", "no known kind"],
  ["a word without an end", "00000001 01000061", "insufficient data"],
  ["more items than a query may have", "7fffffff", "may have"],
])("a binary tsquery with %s is refused", (_, hex, message) => {
  const bytes = Buffer.from(hex.replaceAll(" ", ""), "hex");
  expect(() => readQuery(new BinaryReader(bytes))).toThrow(message);
});
