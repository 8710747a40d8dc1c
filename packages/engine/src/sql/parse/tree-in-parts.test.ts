import * as fc from "fast-check";
import { beforeAll, expect, test, vi } from "vitest";
import { allSteps } from "#base/steps.ts";
import { sampledCount } from "#testing/sampled.ts";
import { findStretches } from "./chain-stretches.ts";
import { loadGrammar, parseTree } from "./grammar.ts";
import { treeInParts } from "./tree-in-parts.ts";

beforeAll(loadGrammar);

const lengthMin = 24;

interface Choices {
  integer(bound: number): number;
  pick<Item>(items: readonly Item[]): Item;
}

async function choices(seed: number): Promise<Choices> {
  const numbers = await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 50_021 });
  let taken = 0;
  const integer = (bound: number): number => (numbers[taken++ % numbers.length] ?? 0) % bound;
  return { integer, pick: <Item>(items: readonly Item[]) => items[integer(items.length)] as Item };
}

const leaves = [
  "a = 1",
  "t.b <> 'ä or 😀'",
  "c BETWEEN 1 AND 5",
  "NOT d",
  "e IS NOT DISTINCT FROM $1",
  "f(g, n => 2) -- and\n",
  't.or /* or */ = "and"',
  "(h, i) = (1, 2)",
];

function condition(random: Choices, depth: number): string {
  if (depth === 0) return random.pick(leaves);
  const terms = (link: string, term = () => condition(random, random.integer(depth))): string =>
    Array.from({ length: 1 + random.integer(9) }, term).join(link);
  const branch = () => `WHEN ${terms(" OR ")} THEN ${condition(random, 0)}`;
  return random.pick([
    () => terms(" OR "),
    () => terms(" and "),
    () => `(${terms(" OR ")})`,
    () => `x IN (${terms(", ")})`,
    () => `x = ANY (ARRAY[${terms(",")}])`,
    () => `CASE ${terms(" ", branch)} ELSE 0 END`,
    () => `y IN (SELECT ${terms(", ")} FROM u WHERE ${terms(" AND ")} GROUP BY ${terms(", ")})`,
  ])();
}

function query(random: Choices, depth: number): string {
  const terms = (link: () => string, term: () => string): string =>
    Array.from(
      { length: 1 + random.integer(9) },
      (_, at) => (at === 0 ? "" : link()) + term(),
    ).join("");
  const list = (term: () => string): string => terms(() => random.pick([",", " , "]), term);
  const target = () =>
    random.pick([...leaves, "*", "a AS union", "t.union((SELECT 1))", "b::time with time zone c"]);
  const simple = () =>
    random.pick([
      () => `SELECT ${list(target)} FROM t, u`,
      () => `SELECT DISTINCT ${list(target)}`,
      () => `VALUES ${list(() => `(${condition(random, 0)}, 1)`)}`,
      () => (depth === 0 ? "TABLE t" : `(${query(random, depth - 1)})`),
    ])();
  const links = [" UNION ", " UNION ALL ", " UNION ALL ", " EXCEPT ", " INTERSECT "];
  const named = () =>
    `w AS ${random.pick(["", "MATERIALIZED "])}(${random.pick([simple, () => "DELETE FROM t"])()})`;
  const head = random.pick([() => "", () => `WITH RECURSIVE ${list(named)} `])();
  return head + terms(() => random.pick(links), simple);
}

function statement(random: Choices): string {
  if (random.integer(3) === 0) return `${query(random, 1)} ORDER BY 1, 2; ${query(random, 0)}`;
  const some = () => condition(random, 2);
  return `SELECT ${some()} FROM t JOIN v ON ${some()} WHERE ${some()} ORDER BY 1; DELETE FROM t WHERE ${some()}`;
}

test("gives the tree that the grammar makes of the whole text, with all places", async () => {
  const random = await choices(1);
  const links = new Set<string>();
  for (let round = 0; round < sampledCount(200); round++) {
    const text = statement(random);
    const whole = parseTree(text);
    expect(whole.error, text).toBeUndefined();
    expect(JSON.stringify(allSteps(treeInParts(text, lengthMin))), text).toBe(
      JSON.stringify(whole),
    );
    for (const { link } of allSteps(findStretches(text, lengthMin))) links.add(link);
  }
  expect([...links].sort()).toEqual([
    ",",
    "and",
    "or",
    "select",
    "union",
    "values",
    "when",
    "with",
  ]);
});

test("gives the grammar's error, at its place", async () => {
  const random = await choices(2);
  const strays = [
    "",
    " AND ",
    " OR ",
    ",",
    ")",
    "(",
    " BETWEEN ",
    " x ",
    " END ",
    " FROM ",
    "'",
  ].concat([" UNION ", " LIMIT 1 ", ";", " WITH ", " SELECT ", " VALUES "]);
  for (let round = 0; round < sampledCount(600); round++) {
    const words = statement(random).split(" ");
    words.splice(random.integer(words.length), random.integer(2), random.pick(strays));
    const text = words.join(" ");
    expect(JSON.stringify(allSteps(treeInParts(text, lengthMin))), text).toBe(
      JSON.stringify(parseTree(text)),
    );
  }
});

test("takes a chain in as many steps as it is long", () => {
  const text = `SELECT 1 WHERE a = 0${" OR a = 1".repeat(10_000)}`;
  expect([...treeInParts(text)].length).toBeGreaterThan(text.length / 8_192);
});

test.each([
  ["WITH a AS (SELECT 1)", ", a AS (SELECT 1)", " SELECT"],
  ["SELECT 1", ", (SELECT a AS b FROM t)", ""],
  ["VALUES (1)", ", ((SELECT 1))", ""],
  ["SELECT 1", " UNION ALL SELECT a FROM t", ""],
])("gives the grammar no step with all of %s%s …", (head, term, tail) => {
  const text = head + term.repeat(1_000) + tail;
  const parsed = vi.spyOn(JSON, "parse");
  allSteps(treeInParts(text, 512));
  const longest = Math.max(...parsed.mock.calls.map(([json]) => json.length));
  parsed.mockRestore();
  expect(longest).toBeLessThan(JSON.stringify(parseTree(text)).length / 10);
});
