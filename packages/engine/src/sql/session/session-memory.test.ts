import { expect, test, vi } from "vitest";
import { HeapWatch } from "#runtime/heap-watch.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { openSpillingSession } from "#testing/spilling-session.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";
import { createSessionFactory } from "./session-factory.ts";

async function openNode(heapFraction: () => number): Promise<SqlClient> {
  const parts = { kv: new MemoryKv(), runtime: simRuntime(1), nodeId: 1, version: "0.1.0" };
  return new SqlClient(await createSessionFactory({ ...parts, heapFraction }));
}

type Keep = (session: Session, name: string) => Promise<void>;

const byText =
  (text: string): Keep =>
  async (session, name) => {
    const { error } = await runText(session, text.replace("?", name));
    if (error !== undefined) throw error;
  };

test.each<[string, Keep]>([
  ["prepared statements", byText("PREPARE ? AS SELECT 1")],
  ["prepared statements", (session, name) => session.parse(name, "SELECT 1", [])],
  ["cursors", byText("DECLARE ? CURSOR FOR SELECT 1")],
  ["cursors", byText("DECLARE ? CURSOR WITH HOLD FOR SELECT 1; COMMIT AND CHAIN")],
  [
    "cursors",
    async (session, portal) => {
      await session.parse("", "SELECT 1", []);
      await session.bind({ portal, statement: "", parameterFormats: [], parameters: [] });
    },
  ],
  ["advisory locks", byText("SELECT pg_try_advisory_lock_shared(hashtext('?'))")],
  ["savepoints", byText("SAVEPOINT ?")],
  ["settings of its own", byText("SELECT set_config('app.?', 'on', false)")],
])(
  "a session with many %s gets no more once half of the heap is in use, and others do (%#)",
  async (things, keep) => {
    let heapFraction = 0.4;
    const node = await openNode(() => heapFraction);
    const [greedy, modest] = [await node.connect(), await node.connect()];
    for (const session of [greedy, modest]) await runText(session, "BEGIN");
    for (let at = 0; at < 30; at++) await keep(greedy, `kept${at}`);
    heapFraction = 0.6;
    await expect(keep(greedy, "more")).rejects.toMatchObject({
      code: "53200",
      fields: { detail: expect.stringContaining(`has 30 ${things}`) },
    });
    await keep(modest, "more");
  },
);

test.each([
  ["bufferWatch", "buffers"],
  ["ownMemoryWatch", "machine or container"],
])(
  "a statement that makes long values gets 53200 while memory is full: %s",
  async (watch, words) => {
    const runtime = simRuntime(1);
    const memory = { fraction: 0.9, survivedFraction: 0.9, collect() {} };
    const parts = { kv: new MemoryKv(), runtime, nodeId: 1, version: "0.1.0" };
    const watches = { [watch]: new HeapWatch(memory, runtime.clock) };
    const node = new SqlClient(await createSessionFactory({ ...parts, ...watches }));
    const session = await node.connect();
    const text = "SELECT length(repeat('ab', 2000000 * g)::bytea) FROM generate_series(1, 1) g";
    expect((await runText(session, text)).error).toMatchObject({
      code: "53200",
      fields: { detail: expect.stringContaining(words) },
    });
    expect((await runText(session, "SELECT 1")).error).toBeUndefined();
    memory.fraction = memory.survivedFraction = 0.3;
    expect((await runText(session, text)).results[0]?.rows).toEqual([["4000000"]]);
  },
);

test("a sort goes to disk within its limits once the process has six tenths of its machine's memory", async () => {
  const memory = { fraction: 0.59, survivedFraction: 0.59, collect() {} };
  const ownMemoryWatch = new HeapWatch(memory, simRuntime(1).clock);
  const knobs = { queryMemoryBytesMax: 2 ** 25 };
  const { session, spill } = await openSpillingSession(knobs, 2 ** 40, [], { ownMemoryWatch });
  const created = vi.spyOn(spill, "createFile");
  const text = "SELECT g FROM generate_series(1, 20000) g ORDER BY md5(g::text)";
  const inMemory = await runText(session, text);
  expect(created).not.toHaveBeenCalled();
  memory.fraction = 0.61;
  expect(await runText(session, text)).toEqual(inMemory);
  expect(created).toHaveBeenCalled();
});

test.each(["heapWatch", "bufferWatch", "ownMemoryWatch"])(
  "long messages are refused from seven tenths of the memory on: %s",
  async (watch) => {
    const runtime = simRuntime(1);
    const memory = { fraction: 0.69, survivedFraction: 0.69, collect() {} };
    const parts = { kv: new MemoryKv(), runtime, nodeId: 1, version: "0.1.0" };
    const sessions = await createSessionFactory({
      ...parts,
      [watch]: new HeapWatch(memory, runtime.clock),
    });
    expect(sessions.hasRoomForMessage()).toBe(true);
    memory.fraction = memory.survivedFraction = 0.71;
    expect(sessions.hasRoomForMessage()).toBe(false);
    memory.fraction = memory.survivedFraction = 0.3;
    expect(sessions.hasRoomForMessage()).toBe(true);
  },
);

test("an idle session keeps only the beginning of a long text", async () => {
  const node = await openNode(() => 0);
  const [idle, other] = [await node.connect(), await node.connect()];
  const { results } = await runText(
    idle,
    `SELECT length(current_query()) -- ${"x".repeat(99_966)}`,
  );
  expect(results[0]?.rows).toEqual([["100000"]]);
  const seen = await runText(
    other,
    "SELECT length(query) FROM pg_stat_activity WHERE state = 'idle'",
  );
  expect(seen.results[0]?.rows).toEqual([["65536"]]);
});

test.each(["x + g", "-x - g", "numrange(0, x + g)", "to_jsonb(x + g)"])(
  "the digits of %s count as memory",
  async (value) => {
    const node = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, {
      queryMemoryBytesMax: 1_000_000,
    });
    const session = await node.connect();
    const gathered = (x: string) =>
      runText(
        session,
        `SELECT cardinality(array_agg(${value})) FROM (SELECT ${x} x) a, generate_series(1, 500) g`,
      );
    expect((await gathered("1e10")).error).toBeUndefined();
    expect((await gathered("1e10000")).error?.code).toBe("53200");
  },
);
