import { expect, test, vi } from "vitest";
import { catalogSpan, prefixSpan } from "#base/keys.ts";
import { appendLimits } from "#range/append-gate.ts";
import { key } from "#testing/range-transactions.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import { fillWritesOf } from "./fill-builder.ts";
import { overdueBytesMax } from "./write-pace.ts";

/** At this backlog, writers get 1 MiB a second. */
const farBehindBytes = overdueBytesMax + 56 * 2 ** 20;
/** With their overhead, so many rows count for about 1 MiB. */
const batchRows = 1_000;

/** Node 1 has the lease, and the client is on node 2. */
async function start() {
  const cluster = new SimCluster(1, { knobs: { rebalanceEnabled: false } });
  const { time } = cluster;
  await cluster.bootstrap(3);
  await time.runFor(5_000);
  const setOverdue = async (nodeIds: readonly number[], bytes: number) => {
    for (const nodeId of nodeIds) {
      vi.spyOn(cluster.node(nodeId).running.store, "overdueBytes", "get").mockReturnValue(bytes);
    }
    await time.runFor(1_000);
  };
  const begin = (rows: number, { signal } = new AbortController()) => {
    const transaction = cluster.kv(2).begin({ signal });
    for (let row = 0; row < rows; row++) transaction.put(key(`r${row}`), Buffer.alloc(870));
    return transaction;
  };
  const secondsOf = async (work: Promise<unknown>) => {
    const startMs = time.nowMs;
    await time.run(work);
    return Math.round((time.nowMs - startMs) / 1_000);
  };
  return { cluster, time, setOverdue, begin, secondsOf };
}

test.each([
  { behind: [1], seconds: 1 },
  { behind: [2, 3], seconds: 1 },
  { behind: [3], seconds: 0 },
])("with nodes $behind behind, a batch takes $seconds s", async ({ behind, seconds }) => {
  const { setOverdue, begin, secondsOf } = await start();
  await setOverdue(behind, farBehindBytes);
  expect(await secondsOf(begin(batchRows).commit())).toBe(seconds);
});

test("a follower counts once the other one is down", async () => {
  const { cluster, time, setOverdue, begin, secondsOf } = await start();
  await setOverdue([2], farBehindBytes);
  cluster.crash(3);
  await time.runFor(5_000);
  expect(await secondsOf(begin(batchRows).commit())).toBe(1);
});

test("clients share the rate, and chunks that are written ahead count, too", async () => {
  const { setOverdue, begin, secondsOf } = await start();
  await setOverdue([1], farBehindBytes);
  expect(await secondsOf(Promise.all([1, 2, 3].map(() => begin(batchRows).commit())))).toBe(3);
  expect(await secondsOf(begin(batchRows).writeAhead(prefixSpan(key("r"))))).toBe(1);
});

test("a statement that rests after its commit leaves its admission slot to others", async () => {
  const { cluster, time, setOverdue } = await start();
  const client = await SqlClient.onNode(cluster, 2, { inflightStatementsMax: 1 });
  const [writer, other] = [await client.connect(), await client.connect()];
  await time.run(runText(writer, "CREATE TABLE t (id int PRIMARY KEY, v text)"));
  await setOverdue([1], farBehindBytes);
  const writing = runText(writer, "INSERT INTO t VALUES (1, repeat('x', 3000000))");
  await time.runFor(1_500);
  const asking = runText(
    other,
    "INSERT INTO t SELECT 2, wait_event FROM pg_stat_activity WHERE query LIKE '%3000000))' RETURNING v",
  );
  expect(showResult(await time.run(asking))).toContain("PgSleep");
  expect((await time.run(writing)).error).toBeUndefined();
});

test("an index build rests between its requests", async () => {
  const { cluster, setOverdue, secondsOf } = await start();
  await setOverdue([1], farBehindBytes);
  const kv = cluster.kv(2);
  const at = kv.begin({}).startTimestamp;
  const entries = Array.from({ length: batchRows }, (_, row) => ({
    key: key(`r${batchRows + row}`),
    value: Buffer.alloc(870),
    isUnique: false,
  }));
  const { signal } = new AbortController();
  const options = {
    since: at,
    unchanged: { span: catalogSpan, at },
    label: "",
    signal,
  };
  const filling = kv.fill(fillWritesOf(entries), options);
  expect(await secondsOf(filling)).toBe(1);
  expect(await filling).toEqual({ kind: "filled" });
});

test.each(["its cancel", "the flush"])(
  "a rest holds up nobody else, and ends with %s",
  async (end) => {
    const { time, setOverdue, begin, secondsOf } = await start();
    await setOverdue([1], farBehindBytes);
    const statement = new AbortController();
    const large = begin(5 * batchRows, statement);
    await time.run(
      large.lock([key("locked")], { strength: "update", conflict: "wait", timeoutMs: 0 }),
    );
    const committing = large.commit();
    await time.runFor(500);
    const small = begin(1);
    small.remove(key("locked"));
    expect(await secondsOf(small.commit())).toBe(0);
    if (end === "its cancel") statement.abort(new Error("cancelled"));
    else await setOverdue([1], 0);
    expect(await secondsOf(committing)).toBe(0);
    expect(await committing).toMatchObject({ kind: "committed" });
  },
);

test.each([
  { bytes: appendLimits.longOverdueBytes, rows: 1, isTaken: true },
  { bytes: appendLimits.longOverdueBytes, rows: batchRows, isTaken: false },
  { bytes: appendLimits.anyOverdueBytes, rows: 1, isTaken: false },
])(
  "a follower $bytes bytes behind takes $rows rows at once: $isTaken",
  async ({ bytes, rows, isTaken }) => {
    const { cluster, time, setOverdue, begin, secondsOf } = await start();
    const { store, stores } = cluster.node(3).running;
    const hasRow = () => store.newest(key("r0")) !== undefined;
    await setOverdue([3], bytes);
    expect(await secondsOf(begin(rows).commit())).toBe(0);
    // Not for longer: the short log of a simulated leader would be cut, and a snapshot would bring the rows.
    await time.runFor(200);
    expect([hasRow(), stores.gate.hasDroppedLately]).toEqual([isTaken, !isTaken]);
    await setOverdue([3], 0);
    expect(await time.runUntil(hasRow, 5_000)).toBe(true);
  },
);
