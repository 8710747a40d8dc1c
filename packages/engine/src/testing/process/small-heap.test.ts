import type pg from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { sampled } from "#testing/sampled.ts";
import { RealCluster } from "./real-cluster.ts";

// A full heap ends the process, and only a real one shows what a value keeps alive. Each statement goes through more than the heap holds.

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.start(28_400, { NODE_OPTIONS: "--max-old-space-size=256" });
}, 120_000);
afterAll(() => cluster.stop());

async function connect(): Promise<pg.Client> {
  const client = await cluster.connect(2);
  onTestFinished(() => client.end());
  return client;
}

const texts =
  "(SELECT g, upper(md5(g::text) || ' ' || repeat('x', 96000)) body FROM generate_series(1, 3000) g OFFSET 0) t";

test.each(
  sampled([
    `SELECT cardinality(array_agg(left(body, 20))) n FROM ${texts}`,
    `SELECT cardinality(array_agg(regexp_match(body, '^(.{20})'))) n FROM ${texts}`,
    `SELECT cardinality(array_agg((string_to_array(body, ' '))[1])) n FROM ${texts}`,
    `SELECT count(m)::int n FROM (SELECT max(body) m FROM ${texts} GROUP BY g) s`,
    `SELECT count(s)::int n FROM (SELECT upper(repeat('x', CASE WHEN g BETWEEN 2 AND 1024 THEN 260000 ELSE 1 END)) s
   FROM generate_series(1, 3000) g OFFSET 0) t`,
    `SELECT count(s)::int n FROM generate_series(1, 3000) g, LATERAL (SELECT upper(g || repeat('x', 250000)) s OFFSET 0) t`,
  ]),
)("a statement keeps no more than it needs: %s", async (text) => {
  expect((await (await connect()).query(text)).rows).toEqual([{ n: 3_000 }]);
});

test.each([
  `SELECT cardinality(ARRAY(SELECT body FROM ${texts}))`,
  // No estimate knows that the strings of a parsed document are parts of its text.
  `SELECT cardinality(array_agg(('["' || replace(body, ' ', '","') || '"]')::jsonb -> 0)) FROM ${texts}`,
  `SELECT num_nulls(${Array.from({ length: 90 }, (_, at) => `array_fill(g + ${at}, '{1000000}')`).join()}) FROM generate_series(1, 1) g`,
])(
  "a statement that would fill the heap gets 53200, and its session goes on (%#)",
  async (text) => {
    const client = await connect();
    await expect(client.query(text)).rejects.toMatchObject({ code: "53200" });
    expect((await client.query("SELECT 1 one")).rows).toEqual([{ one: 1 }]);
  },
);

test("cached plans give way before they fill the heap", async () => {
  const client = await connect();
  for (let at = 0; at < 400; at++) {
    const text = `SELECT length(upper(repeat('x', 1000000)) || g) n${at} FROM generate_series(1, 1) g`;
    expect((await client.query({ text, rowMode: "array" })).rows).toEqual([[1_000_001]]);
  }
});
