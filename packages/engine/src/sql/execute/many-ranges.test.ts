import { expect, onTestFinished, test, vi } from "vitest";
import { indexSpan } from "#base/keys.ts";
import { Router } from "#kv/router.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

const rangeCount = 200;
const rowCount = 2 * rangeCount;
const roundTripMs = 10;

/** Node 1 keeps all leases, and the clocks differ. */
async function smallRanges() {
  const cluster = new SimCluster(4, { knobs: { mergeEnabled: false, rebalanceEnabled: false } });
  const { time } = cluster;
  cluster.node(2).clockOffsetMs = -60;
  cluster.node(3).clockOffsetMs = 60;
  await cluster.bootstrap(3);
  const connect = async (nodeId: number) => {
    const session = await (await SqlClient.onNode(cluster, nodeId)).connect();
    return async (text: string) => {
      const { results, error } = await runText(session, text);
      return error?.code ?? results.at(-1)?.rows.join(" ");
    };
  };
  const [holder, reader] = [await connect(1), await connect(2)];
  await time.run(holder("CREATE TABLE t (id int PRIMARY KEY, n int)"));
  await time.run(holder(`INSERT INTO t SELECT g, 0 FROM generate_series(1, ${rowCount}) g`));
  const { kv, cluster: parts } = cluster.node(1).running;
  const { rows } = await time.run(kv.begin().scan(indexSpan(16_384, 1)));
  expect(rows).toHaveLength(rowCount);
  for (const { key } of rows.filter((_, at) => at % 2 === 0))
    expect((await time.run(parts.splits.splitAt(key))).kind).toBe("done");
  await time.runFor(3_000);
  cluster.network.setFaults({
    ...calmLink,
    delayMsMin: roundTripMs / 2,
    delayMsMax: roundTripMs / 2,
  });
  return { cluster, holder, reader, connect };
}

function measuring(cluster: SimCluster, reader: (text: string) => Promise<string | undefined>) {
  const { clock } = cluster.node(2).running.runtime;
  const execute = vi.spyOn(Router.prototype, "execute");
  onTestFinished(() => execute.mockRestore());
  return async (text: string) => {
    execute.mockClear();
    const startMs = clock.monotonicMs();
    const answer = await cluster.time.run(reader(text));
    const roundTrips = (clock.monotonicMs() - startMs) / roundTripMs;
    return { answer, roundTrips, requests: execute.mock.calls.length };
  };
}

test("a scan of 200 small ranges on another node takes a few round trips, and asks each range once", async () => {
  const { cluster, reader } = await smallRanges();
  const measured = measuring(cluster, reader);
  const ids = Array.from({ length: rowCount }, (_, at) => at + 1);
  for (const [text, expected] of [
    ["SELECT id FROM t", ids.join(" ")],
    ["SELECT id FROM t ORDER BY id DESC", ids.toReversed().join(" ")],
    ["SELECT count(*) FROM t", `${rowCount}`],
    ["SELECT sum(n) FROM t WHERE id > 3", "0"],
    ["SELECT id FROM t WHERE n = 1 LIMIT 1", ""],
  ] as const) {
    const { answer, roundTrips, requests } = await measured(text);
    expect(answer, text).toBe(expected);
    expect(roundTrips, text).toBeLessThan(rangeCount / 8);
    expect(requests, text).toBeLessThan(1.2 * rangeCount);
  }
  const early = await measured("SELECT id FROM t WHERE id + n = 20 LIMIT 1");
  expect(early.answer).toBe("20");
  expect(early.requests).toBeLessThan(30);

  await measured(`DELETE FROM t WHERE id < ${rowCount}`);
  await cluster.time.runFor(3_000);
  const behindEmpty = await measured("SELECT min(id) FROM t");
  expect(behindEmpty.answer).toBe(`${rowCount}`);
  expect(behindEmpty.roundTrips).toBeLessThan(rangeCount / 8);
});

test("such scans show one snapshot, with all that was acknowledged before them", async () => {
  const { cluster, holder, reader } = await smallRanges();
  let acknowledged = 0;
  let isOver = false;
  const write = async () => {
    while (!isOver) {
      const [one, other] = [
        1 + ((acknowledged * 37) % 200),
        rowCount - ((acknowledged * 11) % 200),
      ];
      const text = `UPDATE t SET n = n + 1 WHERE id IN (${one}, ${other})`;
      expect(await holder(text)).toBe("");
      acknowledged++;
    }
  };
  const read = async () => {
    for (let round = 0; round < 12; round++) {
      const before = acknowledged;
      const rows = await reader(`SELECT n FROM t ORDER BY id ${round % 2 === 0 ? "" : "DESC"}`);
      const values = rows?.split(" ").map(Number) ?? [];
      const sumOf = (part: readonly number[]) => part.reduce((sum, value) => sum + value, 0);
      expect(values).toHaveLength(rowCount);
      expect(sumOf(values.slice(0, rowCount / 2))).toBe(sumOf(values.slice(rowCount / 2)));
      expect(sumOf(values) / 2).toBeGreaterThanOrEqual(before);
    }
    isOver = true;
  };
  await cluster.time.run(Promise.all([write(), read()]));
  expect(acknowledged).toBeGreaterThan(20);
});

test("locks in 200 ranges take a few round trips, and a schema change asks each range a few times", async () => {
  const { cluster, reader } = await smallRanges();
  const measured = measuring(cluster, reader);
  await measured("CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES t)");
  const all = `generate_series(1, ${rowCount}) g`;
  for (const text of [
    `INSERT INTO child SELECT g, g FROM ${all}`,
    "BEGIN; LOCK TABLE t; END",
    "ALTER TABLE t ADD CHECK (n >= 0)",
    "CREATE INDEX ON t (n)",
    "TRUNCATE t CASCADE",
  ]) {
    const { answer, roundTrips, requests } = await measured(text);
    expect(answer, text).toBe("");
    expect(roundTrips, text).toBeLessThan(rangeCount / 2);
    expect(requests, text).toBeLessThan(12 * rangeCount);
  }
});

test("a rollback to a savepoint tells only the ranges that were locked since", async () => {
  const { cluster, holder, reader } = await smallRanges();
  const measured = measuring(cluster, reader);
  const free = () => cluster.time.run(holder("SELECT id FROM t FOR UPDATE SKIP LOCKED"));
  await measured("BEGIN; SELECT FROM t WHERE id > 4 FOR UPDATE; SAVEPOINT a");
  await measured("SELECT FROM t WHERE id = 1 FOR UPDATE; SAVEPOINT b");
  const { requests } = await measured("SELECT FROM t WHERE id = 3 FOR UPDATE; ROLLBACK TO b");
  expect(requests).toBeLessThan(10);
  await cluster.time.runFor(100);
  expect(await free()).toBe("2 3 4");
  await measured("ROLLBACK TO a");
  await cluster.time.runFor(100);
  expect(await free()).toBe("1 2 3 4");
});

test("schema changes beside writers of many ranges get no conflict from their count of the rows", async () => {
  const { cluster, holder, reader } = await smallRanges();
  let isOver = false;
  const write = async () => {
    for (let round = 0; !isOver; round++) {
      const ids = [1, 2, 3, 4].map((step) => 1 + ((round * 37 + step * 101) % rowCount));
      await holder(`UPDATE t SET n = n + 1 WHERE id IN (${ids.join(", ")})`);
    }
  };
  const change = async () => {
    const answers = [];
    for (const text of ["CREATE INDEX ON t (n)", "ALTER TABLE t ADD CHECK (n >= 0)"])
      answers.push(await reader(text), await reader(text));
    isOver = true;
    return answers;
  };
  const [, answers] = await cluster.time.run(Promise.all([write(), change()]));
  expect(answers).toEqual(["", "", "", ""]);
});

test("a schema change does not wait for a writer that had waited for the last one, and has ended", async () => {
  const { cluster, holder, reader, connect } = await smallRanges();
  const { time } = cluster;
  const late = await connect(3);
  const update = (id: number) =>
    `BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET n = 1 WHERE id = ${id}`;
  await time.run(holder(update(1)));
  const changing = reader("ALTER TABLE t ALTER n SET DEFAULT 1");
  await time.runFor(600);
  const writing = late(`${update(300)}; UPDATE t SET n = 1 WHERE id = 350; END`);
  await time.runFor(100);
  expect(await time.run(Promise.all([holder("END"), changing, writing]))).toEqual(["", "", ""]);
  const measured = measuring(cluster, reader);
  const { answer, roundTrips } = await measured("ALTER TABLE t ALTER n SET DEFAULT 2");
  expect(answer).toBe("");
  expect(roundTrips * roundTripMs).toBeLessThan(1_000);
});
