import { expect, test, vi } from "vitest";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { PreparedRow } from "#sql/types/prepared-row.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { CollectingSink, runText, SqlClient } from "#testing/sql-client.ts";

async function withLargeValues() {
  const clock = new SimClock();
  vi.spyOn(clock, "yield").mockResolvedValue();
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1, { clock }), 1);
  const session = await client.connect();
  const { error } = await runText(
    session,
    `CREATE TABLE t (id int PRIMARY KEY, doc jsonb, list int[]);
     INSERT INTO t SELECT 1, jsonb_build_object('all', jsonb_agg(g)), array_agg(g) FROM generate_series(1, 20000) g`,
  );
  expect(error).toBeUndefined();
  return session;
}

test.each([
  "SELECT doc FROM t WHERE id = 1",
  "SELECT list FROM t WHERE id = 1",
  "SELECT doc -> 'all' FROM t WHERE id = 1",
  "SELECT doc FROM t",
])("the client's side may make the text of a large stored value in steps: %s", async (text) => {
  const session = await withLargeValues();
  // The second time, a read by key has its plan, and would be answered within the turn.
  for (let time = 0; time < 2; time++) {
    const sink = new CollectingSink(session);
    const prepareRow = vi.spyOn(sink, "prepareRow");
    await session.simpleQuery(text, sink);
    expect(prepareRow).toHaveBeenCalledOnce();
    expect(sink.results[0]?.rows[0]?.[0]).toContain("19999");
  }
});

test("COPY writes the texts that it has made in steps", async () => {
  const session = await withLargeValues();
  const of = vi.spyOn(PreparedRow.prototype, "textOf");
  try {
    const sink = new CollectingSink(session);
    await session.simpleQuery("COPY t TO STDOUT", sink);
    const numbers = Array.from({ length: 20_000 }, (_, at) => at + 1);
    const texts = [`{"all": [${numbers.join(", ")}]}`, `{${numbers.join()}}`];
    expect(sink.copied).toEqual([`1\t${texts.join("\t")}\n`]);
    expect(of.mock.results.map(({ value }): unknown => value)).toEqual([undefined, ...texts]);
  } finally {
    of.mockRestore();
  }
});
