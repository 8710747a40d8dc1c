import * as fs from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { keyLayouts, withKeyLayout, type KeyLayout } from "#testing/hash-keys.ts";
import { answerOf, comparable } from "#testing/statement-comparison.ts";
import { StatementOracle } from "#testing/statement-oracle.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { RandomComparisons } from "#testing/random-comparisons.ts";
import { RandomPatterns } from "#testing/random-patterns.ts";
import { readStatements } from "#testing/random-sql/suite-statements.ts";
import { RandomStatements } from "#testing/random-statements.ts";
import { runDescribedText, runText, SqlClient } from "#testing/sql-client.ts";
import { sampled } from "#testing/sampled.ts";
import type { Session } from "./protocol.ts";

interface Pair {
  readonly keyLayout: KeyLayout;
  readonly session: Session;
  readonly oracle: StatementOracle;
  close(): Promise<void>;
}

async function openPair(name: string, keyLayout: KeyLayout): Promise<Pair> {
  const runtime = simRuntime(1);
  const client = await SqlClient.open(new MemoryKv(), runtime);
  const session = await client.connect();
  const schema = keyLayout === "USING HASH" ? `holo_hash_${name}` : `holo_${name}`;
  const oracle = await StatementOracle.open(oracleUrl ?? "", schema);
  return { keyLayout, session, oracle, close: () => oracle.close() };
}

async function compare(pair: Pair, text: string): Promise<void> {
  const expected = await pair.oracle.run(text);
  // The layout has nothing to do with the protocol, so two runs try both of each.
  const run = pair.keyLayout === "USING HASH" ? runDescribedText : runText;
  const actual = await answerOf(pair.session, withKeyLayout(text, pair.keyLayout), run);
  expect(comparable(text, actual), text).toEqual(comparable(text, expected));
}

const directory = new URL("./testdata/differential/", import.meta.url);

const eachWay = <Item>(items: readonly Item[]): (readonly [Item, KeyLayout])[] =>
  items.flatMap((item, at) => sampled(keyLayouts, at).map((layout) => [item, layout] as const));

test.skipIf(oracleUrl === undefined).for(eachWay(fs.readdirSync(directory)))(
  "%s gives what PostgreSQL gives, keys %s",
  { timeout: 60_000 },
  async ([file, keyLayout]) => {
    const pair = await openPair(file.replace(".sql", "").replaceAll("-", "_"), keyLayout);
    try {
      const path = fileURLToPath(new URL(file, directory));
      for (const text of readStatements(path)) await compare(pair, text);
    } finally {
      await pair.close();
    }
  },
);

test.skipIf(oracleUrl === undefined).for(eachWay([1, 2]))(
  "random statements of seed %i give what PostgreSQL gives, keys %s",
  { timeout: 60_000 },
  async ([seed, keyLayout]) => {
    const pair = await openPair(`random_${seed}`, keyLayout);
    const statements = new RandomStatements(seed);
    try {
      for (const text of statements.setup()) await compare(pair, text);
      for (let count = 0; count < 250; count++) await compare(pair, statements.next());
    } finally {
      await pair.close();
    }
  },
);

test.skipIf(oracleUrl === undefined).for([
  ["comparisons", 1, RandomComparisons],
  ["comparisons", 2, RandomComparisons],
  ["patterns", 1, RandomPatterns],
  ["patterns", 2, RandomPatterns],
] as const)(
  "random %s of seed %i give what PostgreSQL gives",
  { timeout: 60_000 },
  async ([name, seed, Queries]) => {
    const pair = await openPair(`${name}_${seed}`, "in one order");
    const queries = new Queries(seed);
    try {
      for (const text of queries.setup()) await compare(pair, text);
      for (let count = 0; count < 250; count++) await compare(pair, queries.next());
    } finally {
      await pair.close();
    }
  },
);
