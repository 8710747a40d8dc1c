import { expect, test, vi } from "vitest";
import { ownVersions } from "#base/cluster-version.ts";
import type { SqlError } from "#base/errors.ts";
import { tablePrefix } from "#base/keys.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { splitTableId } from "#testing/split-table.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

/** Node 1 keeps the locks. Their holder is a client of node 2, and its rival one of node 3. */
async function open(seed = 1, clusterVersion = ownVersions.max) {
  const cluster = new SimCluster(seed, {
    servedBy: () => ({ ...ownVersions, max: clusterVersion }),
  });
  await cluster.bootstrap(3);
  const { time } = cluster;
  const connect = async (nodeId: number) => {
    const ended = vi.fn<(reason: SqlError) => void>();
    const session = await (await SqlClient.onNode(cluster, nodeId)).connect(new Map(), ended);
    const send = async (text: string) => showResult(await runText(session, text));
    return { send, ended, run: (text: string) => time.run(send(text)) };
  };
  const [holder, rival] = [await connect(2), await connect(3)];
  await holder.run("CREATE TABLE t (who text)");
  await time.runFor(3_000);
  expect(cluster.leaseholder(1)).toBe(1);
  return { cluster, time, holder, rival };
}

const tryLock = (id: number) =>
  `SELECT CASE WHEN pg_try_advisory_lock(${id}) THEN 'got it' ELSE 'taken' END`;

test.each([1, 2, 3])(
  "a lock outlasts its leaseholder, and keeps who waits for it waiting, seed %i",
  async (seed) => {
    const { cluster, time, holder, rival } = await open(seed);
    await holder.run("SELECT pg_advisory_lock(7)");
    let hasLock = false;
    const waiting = rival.send("SELECT pg_advisory_lock(7)").finally(() => (hasLock = true));
    await time.runFor(300 * seed);
    cluster.crash(1);
    await time.runFor(20_000);
    expect(hasLock).toBe(false);
    expect(await holder.run("INSERT INTO t VALUES ('holder')")).toBe("INSERT 0 1");
    await holder.run("SELECT pg_advisory_unlock(7)");
    expect(await time.run(waiting)).not.toContain("ERROR");
    expect(holder.ended).not.toHaveBeenCalled();
  },
);

test("all locks of a session do, in their modes, and a try for a free one is not refused meanwhile", async () => {
  const { cluster, time, holder, rival } = await open();
  await holder.run("SELECT count(pg_advisory_lock(g)) FROM generate_series(1, 200) g");
  await holder.run("SELECT pg_advisory_lock_shared(500)");
  cluster.crash(1);
  await time.runUntil(() => (cluster.leaseholder(1) ?? 1) !== 1, 10_000);
  expect(await rival.run(tryLock(1_000))).toContain("got it");
  const tries =
    "SELECT 'free: ' || count(*) FROM generate_series(1, 200) g WHERE pg_try_advisory_lock(g)";
  expect(await rival.run(tries)).toContain("free: 0");
  expect(await rival.run(tryLock(500))).toContain("taken");
  expect(await rival.run("SELECT pg_try_advisory_lock_shared(500)::text")).toContain("true");
  expect(holder.ended).not.toHaveBeenCalled();
});

test.each(["SELECT pg_advisory_unlock_all()", "DISCARD ALL", "the end of the session"])(
  "thousands of locks are all released, and others run in between: %s",
  async (release) => {
    const { cluster, time } = await open();
    const client = await SqlClient.onNode(cluster, 1);
    const [holder, rival] = [await client.connect(), await client.connect()];
    const all = "FROM generate_series(1, 2500) g WHERE pg_try_advisory_lock(g)";
    const count = async (session: typeof holder) =>
      (await time.run(runText(session, `SELECT count(*) ${all}`))).results[0]?.rows;
    expect(await count(holder)).toEqual([["2500"]]);
    const yields = vi.spyOn(cluster.node(1).running.runtime.clock, "yield");
    await time.run<unknown>(release.includes("end") ? holder.close() : runText(holder, release));
    if (release.includes("end")) await time.runFor(10);
    expect(yields.mock.calls.length).toBeGreaterThanOrEqual(2);
    expect(await count(rival)).toEqual([["2500"]]);
  },
);

test("blocks that take turns by a lock do so through the death of its leaseholder", async () => {
  const { cluster, time, holder, rival } = await open();
  const begin = "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT pg_advisory_xact_lock(7)";
  const insert = "INSERT INTO t SELECT 'first' WHERE NOT EXISTS (SELECT FROM t)";
  await holder.run(`${begin}; ${insert}`);
  const second = rival.send(`${begin}; ${insert}; COMMIT`);
  cluster.crash(1);
  await time.runFor(10_000);
  expect(await holder.run("COMMIT")).toBe("COMMIT");
  expect(await time.run(second)).toContain("INSERT 0 0");
});

test("a lease that is handed on keeps nobody waiting, whether there are locks or not", async () => {
  const { cluster, time, holder, rival } = await open();
  for (const [from, to] of [
    [1, 2],
    [2, 3],
  ] as const) {
    cluster.node(from).running.stores.replica(1)?.transferLease(to);
    await time.runUntil(() => cluster.leaseholder(1) === to, 2_000);
    const startMs = time.nowMs;
    expect(await holder.run(tryLock(to))).toContain("got it");
    expect(time.nowMs - startMs).toBeLessThan(500);
    await time.runFor(4_000);
  }
  expect(await rival.run(tryLock(2))).toContain("taken");
  expect(holder.ended).not.toHaveBeenCalled();
});

test("a holder that is cut off is ended, and commits nothing afterwards", async () => {
  const { cluster, holder, rival } = await open();
  await holder.run("BEGIN; SELECT pg_advisory_xact_lock(7); INSERT INTO t VALUES ('holder')");
  cluster.network.partition([[2], [1, 3]]);
  expect(await rival.run("SELECT pg_advisory_lock(7); SELECT pg_advisory_unlock(7)")).not.toContain(
    "ERROR",
  );
  cluster.network.heal();
  expect(await holder.run("COMMIT")).toContain("57P02");
  expect(holder.ended.mock.calls.map(([{ code }]) => code)).toEqual(["57P02"]);
  expect(await rival.run("SELECT 'rows: ' || count(*) FROM t")).toContain("rows: 0");
});

test("an idle one is told while it is still cut off", async () => {
  const { cluster, time, holder } = await open();
  await holder.run("SELECT pg_advisory_lock(7)");
  cluster.network.partition([[2], [1, 3]]);
  await time.runFor(9_000);
  expect(holder.ended).toHaveBeenCalledOnce();
});

test.each([
  ["a commit", "INSERT INTO t VALUES ('holder')"],
  ["a further lock", "SELECT pg_advisory_lock(7)"],
])("%s that waits for a confirmation ends at its timeout, and leaves nothing", async (_, text) => {
  const { cluster, time, holder, rival } = await open();
  await holder.run("INSERT INTO t VALUES ('first')");
  await holder.run("SET statement_timeout = 300; SELECT pg_advisory_lock(7)");
  await holder.run(text.startsWith("INSERT") ? `BEGIN; ${text}` : "SELECT");
  cluster.network.partition([[2], [1, 3]]);
  await time.runFor(1_700);
  const startMs = time.nowMs;
  expect(await holder.run(text.startsWith("INSERT") ? "COMMIT" : text)).toContain("57014");
  expect(time.nowMs - startMs).toBeLessThan(500);
  cluster.network.heal();
  await time.runFor(3_000);
  expect(await rival.run(tryLock(7))).toContain("taken");
  await holder.run("SELECT pg_advisory_unlock(7)");
  await time.runFor(100);
  expect(await rival.run(tryLock(7))).toContain("got it");
  expect(await rival.run("SELECT 'rows: ' || count(*) FROM t")).toContain("rows: 1");
});

test("a session that has released its locks is not ended", async () => {
  const { cluster, time, holder } = await open();
  await holder.run("SELECT pg_advisory_lock(7)");
  cluster.network.partition([[2], [1, 3]]);
  await time.runFor(3_000);
  await holder.run("SELECT pg_advisory_unlock(7)");
  await time.runFor(20_000);
  expect(holder.ended).not.toHaveBeenCalled();
});

test("below cluster version 20, a lock is lost with its leaseholder as before", async () => {
  const { cluster, holder, rival } = await open(1, 19);
  await holder.run("SELECT pg_advisory_lock(7)");
  cluster.crash(1);
  expect(await rival.run(tryLock(7))).toContain("got it");
  expect(holder.ended).not.toHaveBeenCalled();
});

/** Nothing but the lock keeps two workers from drawing the same number. */
async function drawNumbersUnderFaults(seed: number, lock: string) {
  const { cluster, time, holder } = await open(seed);
  await holder.run(`CREATE TABLE drawn (n bigint);
    CREATE TABLE mutex (id int PRIMARY KEY, uses int); INSERT INTO mutex VALUES (1, 0)`);
  // Each commit then writes in two ranges.
  if (seed % 2 === 0)
    await time.run(cluster.node(1).running.cluster.splits.splitAt(tablePrefix(splitTableId + 1)));
  const random = new SimRandom(seed);
  let isOver = false;
  const work = async (nodeId: number): Promise<void> => {
    const client = await SqlClient.onNode(cluster, nodeId);
    for (let session = await client.connect(); !isOver;) {
      const level = random.pick(["READ COMMITTED", "READ COMMITTED", "SERIALIZABLE"]);
      const { error } = await runText(
        session,
        `BEGIN ISOLATION LEVEL ${level}; ${lock.replace("$maybe", random.pick(["true", "false"]))};
        INSERT INTO t VALUES ('');
        INSERT INTO drawn SELECT count(*) FROM drawn; SELECT pg_sleep(${random.pick([0.05, 0.3, 2])}); COMMIT`,
      );
      if (error === undefined) continue;
      await session.close();
      session = await client.connect();
    }
  };
  const hire = (nodeId: number): void => void work(nodeId).catch(() => undefined);
  for (const nodeId of [1, 2, 3]) hire(nodeId);
  for (let round = 0; round < 6; round++) {
    // Any two clocks stay within the 250 ms that are allowed.
    for (const node of [1, 2, 3].map((nodeId) => cluster.node(nodeId))) {
      node.clockOffsetMs = random.pick([-100, 0, 100]);
      node.running.runtime.clock.setOffsetMs(node.clockOffsetMs);
    }
    await time.runFor(500 + random.integer(4_000));
    const victim = random.pick([cluster.leaseholder(1) ?? 1, 1 + random.integer(3)]);
    const others = [1, 2, 3].filter((id) => id !== victim);
    const fault = random.pick(["crash", "partition", "pause", "transfer"]);
    if (fault === "crash") cluster.crash(victim);
    else if (fault === "partition") cluster.network.partition([[victim], others]);
    else if (fault === "pause") cluster.node(victim).process.stop();
    else cluster.node(victim).running.stores.replica(1)?.transferLease(random.pick(others));
    await time.runFor(random.integer(9_000));
    cluster.network.heal();
    if (fault === "pause") cluster.node(victim).process.goOn();
    if (fault !== "crash") continue;
    await cluster.start(victim);
    hire(victim);
  }
  isOver = true;
  await time.runFor(15_000);
  const session = await (await SqlClient.onNode(cluster, 1)).connect();
  const counting = runText(session, "SELECT count(*), count(*) - count(DISTINCT n) FROM drawn");
  const [count, repeated] = (await time.run(counting)).results[0]?.rows[0] ?? [];
  return { count: Number(count), repeated: Number(repeated) };
}

const rowLock = "SELECT FROM mutex WHERE id = 1 FOR UPDATE";
/** With the last, a block may take its lost lock anew. */
const locks = [
  "SELECT pg_advisory_xact_lock(7)",
  "LOCK TABLE mutex IN EXCLUSIVE MODE",
  rowLock,
  `${rowLock}; UPDATE mutex SET uses = uses + 1 WHERE $maybe`,
];

test.each([1, 6, 11].flatMap((seed) => locks.map((lock, kind) => ({ seed, lock, kind }))))(
  "no two blocks commit under one lock at once, whatever fails, seed $seed, lock $kind",
  async ({ seed, lock }) => {
    const { count, repeated } = await drawNumbersUnderFaults(seed, lock);
    expect(count).toBeGreaterThan(5);
    expect(repeated).toBe(0);
  },
);

test.each([
  ["", "lost lock"],
  ["; UPDATE t SET who = 'later'", "lost lock"],
  ["; ROLLBACK TO before", "COMMIT"],
])(
  "a block whose row lock has died with its leaseholder does not commit%s",
  async (rest, outcome) => {
    const { cluster, time, holder } = await open();
    await holder.run("INSERT INTO t VALUES ('parent')");
    await holder.run(
      `BEGIN ISOLATION LEVEL READ COMMITTED; SAVEPOINT before; SELECT FROM t FOR UPDATE${rest}`,
    );
    cluster.crash(1);
    await time.runFor(5_000);
    expect(await holder.run("INSERT INTO t VALUES ('child'); COMMIT")).toContain(outcome);
  },
);

test.each(["REPEATABLE READ", "SERIALIZABLE"])(
  "nor does one under %s, beside one that has got the lock and does not check its reads",
  async (level) => {
    const { cluster, time, holder, rival } = await open();
    await holder.run("CREATE TABLE children (n int); INSERT INTO t VALUES ('parent')");
    const adopt =
      "SELECT FROM t FOR UPDATE; INSERT INTO children SELECT 1 WHERE NOT EXISTS (SELECT FROM children)";
    await holder.run(`BEGIN ISOLATION LEVEL ${level}; ${adopt}`);
    cluster.crash(1);
    await time.runFor(5_000);
    await rival.run(`BEGIN ISOLATION LEVEL READ COMMITTED; ${adopt}`);
    expect(await holder.run("COMMIT")).toContain("lost lock");
    expect(await rival.run("COMMIT")).toBe("COMMIT");
  },
);

test.each([
  ["there", "INSERT INTO many VALUES (0)"],
  ["in both ranges", "INSERT INTO many VALUES (0); INSERT INTO t VALUES ('child')"],
])("nor one that has many locks in a range that lives on, with writes %s", async (_, writes) => {
  const { cluster, time, holder } = await open();
  await holder.run(`CREATE TABLE many (id int PRIMARY KEY);
    INSERT INTO many SELECT generate_series(1, 100); INSERT INTO t VALUES ('parent')`);
  await time.run(cluster.node(1).running.cluster.splits.splitAt(tablePrefix(splitTableId + 1)));
  await time.runFor(1_000);
  cluster.node(1).running.stores.replica(2)?.transferLease(2);
  await time.runUntil(() => cluster.leaseholder(2) === 2, 2_000);
  await holder.run(
    "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT FROM many FOR UPDATE; SELECT FROM t FOR UPDATE",
  );
  expect(cluster.leaseholder(1)).toBe(1);
  cluster.crash(1);
  await time.runFor(5_000);
  expect(await holder.run(`${writes}; COMMIT`)).toContain("lost lock");
});

test.each(["SELECT FROM t FOR UPDATE", "LOCK TABLE t"])(
  "one does whose range was handed on, split and merged: %s",
  async (lock) => {
    const { cluster, time, holder } = await open();
    await holder.run("INSERT INTO t VALUES ('parent')");
    await holder.run(`BEGIN ISOLATION LEVEL READ COMMITTED; ${lock}`);
    const handOn = async (rangeId: number, to: number) => {
      cluster
        .node(cluster.leaseholder(rangeId) ?? 1)
        .running.stores.replica(rangeId)
        ?.transferLease(to);
      await time.runFor(1_000);
      expect(cluster.leaseholder(rangeId)).toBe(to);
    };
    await handOn(1, 3);
    const { splits, merges } = cluster.node(1).running.cluster;
    expect((await time.run(splits.splitAt(tablePrefix(splitTableId)))).kind).toBe("done");
    await time.runFor(1_000);
    await handOn(2, 1);
    expect((await time.run(merges.merge(1))).kind).toBe("done");
    await time.runFor(1_000);
    expect(await holder.run("INSERT INTO t VALUES ('child'); COMMIT")).not.toContain("ERROR");
  },
);
