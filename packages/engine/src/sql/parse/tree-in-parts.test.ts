import fc from "fast-check";
import { beforeAll, expect, test } from "vitest";
import { allSteps } from "#sql/types/steps.ts";
import { findStretches } from "./chain-stretches.ts";
import { loadGrammar, parseTree } from "./grammar.ts";
import { treeInParts } from "./tree-in-parts.ts";

beforeAll(loadGrammar);

const lengthMin = 24;

interface Choices {
  integer(bound: number): number;
  pick<Item>(items: readonly Item[]): Item;
}

function choices(seed: number): Choices {
  const numbers = fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 50_021 });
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

function statement(random: Choices): string {
  const some = () => condition(random, 2);
  return `SELECT ${some()} FROM t JOIN v ON ${some()} WHERE ${some()} ORDER BY 1; DELETE FROM t WHERE ${some()}`;
}

test("gives the tree that the grammar makes of the whole text, with all places", () => {
  const random = choices(1);
  const links = new Set<string>();
  for (let round = 0; round < 200; round++) {
    const text = statement(random);
    const whole = parseTree(text);
    expect(whole.error, text).toBeUndefined();
    expect(JSON.stringify(allSteps(treeInParts(text, lengthMin))), text).toBe(
      JSON.stringify(whole),
    );
    for (const { link } of allSteps(findStretches(text, lengthMin))) links.add(link);
  }
  expect([...links].sort()).toEqual([",", "and", "or", "when"]);
});

test("gives the grammar's error, at its place", () => {
  const random = choices(2);
  const strays = ["", " AND ", " OR ", ",", ")", "(", " BETWEEN ", " x ", " END ", " FROM ", "'"];
  for (let round = 0; round < 600; round++) {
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
