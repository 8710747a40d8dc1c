import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { oracleUrl, PostgresOracle } from "#testing/postgres-oracle.ts";
import { formatLexemes, parseLexemes } from "./lexemes.ts";
import { matches, neededWords } from "./match.ts";
import { formatQuery, parseQuery } from "./query.ts";

const { random } = simRuntime(1);
const pick = (choices: string): string => {
  const all = choices.split(",");
  return all[Math.floor(random.float() * all.length)] ?? "";
};

function randomQuery(depth: number): string {
  const form = depth === 0 ? "word" : pick("word,not,both,both,both");
  if (form === "word") return pick("a,b,c,ab") + pick(",,,,:*,:A,:BD");
  if (form === "not") return `!${randomQuery(depth - 1)}`;
  const joined = `${randomQuery(depth - 1)} ${pick("&,|,<->,<->,<2>,<0>")} ${randomQuery(depth - 1)}`;
  return random.float() < 0.6 ? `(${joined})` : joined;
}

function randomDocument(): string {
  const place = () => (random.float() < 0.1 ? "" : `:${pick("1,2,3,4,5")}${pick(",,A,B")}`);
  return Array.from({ length: Number(pick("0,2,4,6")) }, () => pick("a,b,c,ab") + place()).join(
    " ",
  );
}

test.skipIf(oracleUrl === undefined)("documents match queries as in PostgreSQL", async () => {
  const oracle = await PostgresOracle.connect(oracleUrl ?? "");
  try {
    for (let count = 0; count < 2_000; count++) {
      const [document, text] = [randomDocument(), randomQuery(3)];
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
