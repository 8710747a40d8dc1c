import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { tablePrefix } from "#base/keys.ts";
import { firstUserOid } from "#catalog/builtin-objects.ts";
import { sampled } from "#testing/sampled.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

const followerRead = "AS OF SYSTEM TIME follower_read_timestamp()";
const total = "SELECT (SELECT sum(v) FROM a) + (SELECT sum(v) FROM b)";

/** Three nodes. The catalog and the tables `a` and `b`, whose values add up to 100, are in three ranges. */
async function open(seed: number) {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const connect = async (nodeId: number) => (await SqlClient.onNode(cluster, nodeId)).connect();
  const run = async (session: Session, text: string) => {
    const startMs = time.nowMs;
    const { results, notices, error } = await time.run(runText(session, text));
    const warnings = notices.map((notice) => `${notice.severity} ${notice.error.message}`);
    return { value: results.at(-1)?.rows[0]?.[0], warnings, error, tookMs: time.nowMs - startMs };
  };
  const writer = await connect(1);
  await run(writer, "CREATE TABLE a (id int PRIMARY KEY, v int)");
  await run(writer, "CREATE TABLE b (id int PRIMARY KEY, v int)");
  await run(writer, "INSERT INTO a VALUES (1, 100); INSERT INTO b VALUES (1, 0)");
  for (const id of [firstUserOid, firstUserOid + 1]) {
    await time.run(cluster.node(1).running.cluster.splits.splitAt(tablePrefix(id)));
  }
  const leave = (last: number): void => {
    for (const nodeId of [1, 2, 3]) if (nodeId !== last) cluster.crash(nodeId);
  };
  return { cluster, time, connect, run, writer, leave };
}

test.each(sampled([1, 3]))(
  "node %i answers reads of the past when it is the last one",
  async (last) => {
    const { cluster, time, connect, run, writer, leave } = await open(41);
    // Enough rows for a scan that goes on in long chunks.
    await run(writer, "INSERT INTO b SELECT g, 0 FROM generate_series(2, 30000) g");
    await time.runFor(30_000);
    // Its replica does not know yet that nothing else will come at the time of this change.
    await run(writer, "ALTER TABLE a RENAME TO late");
    await time.runFor(1);
    leave(last);
    await time.runFor(8_000);
    const startMs = time.nowMs;
    const session = await connect(last);
    expect(time.nowMs - startMs).toBeLessThan(100);

    const chosen = await run(session, `${total} ${followerRead}`);
    expect(chosen).toMatchObject({ value: "100", error: undefined });
    expect(chosen.tookMs).toBeLessThan(1_000);
    expect(chosen.warnings.join("\n")).toMatch(
      /^WARNING .* no majority.* data of \d+ seconds ago.*$/,
    );
    for (const past of ["'-15s'", "'-25s'"]) {
      const named = await run(session, `${total} AS OF SYSTEM TIME ${past}`);
      expect(named).toMatchObject({ value: "100", error: undefined, warnings: [] });
      expect(named.tookMs).toBeLessThan(1_000);
    }
    expect((await run(session, `BEGIN ${followerRead}`)).warnings).toHaveLength(1);
    expect(await run(session, total)).toMatchObject({ value: "100", warnings: [] });
    await run(session, "COMMIT");
    const bounded = await run(session, `${total} AS OF SYSTEM TIME with_max_staleness('1min')`);
    expect(bounded).toMatchObject({ value: "100", warnings: [expect.any(String)] });

    for (const recent of ["'-1s'", "with_max_staleness('5s')"]) {
      const { error } = await run(session, `SELECT count(*) FROM b AS OF SYSTEM TIME ${recent}`);
      expect(error?.condition).toBe("cannot_connect_now");
      const [hinted] = /AS OF SYSTEM TIME '[\d.]+'/.exec(error?.fields.hint ?? "") ?? [];
      assert(hinted !== undefined, "the hint names no time");
      expect(chosen.warnings[0]).toContain(hinted);
      expect((await run(session, `${total} ${hinted}`)).value).toBe("100");
    }

    await cluster.start(2);
    await time.runFor(20_000);
    const again = await run(session, `SELECT count(*) FROM b ${followerRead}`);
    expect(again).toMatchObject({ value: "30000", warnings: [] });
  },
);

test("with one node down, follower reads keep their time", async () => {
  const { cluster, time, connect, run, writer } = await open(42);
  const session = await connect(3);
  await time.runFor(5_000);
  await run(writer, "UPDATE b SET v = 1");
  cluster.crash(1);
  await time.runFor(4_300);
  expect(await run(session, `${total} ${followerRead}`)).toMatchObject({
    value: "101",
    warnings: [],
  });
});

test.each(sampled([1, 2, 3, 4, 5, 6], 1))(
  "the last node shows whole transactions across ranges, at any time after the loss (seed %i)",
  async (seed) => {
    const { time, connect, run, leave } = await open(seed);
    const last = 1 + (seed % 3);
    const [writer, session] = [await connect(1 + ((seed >> 1) % 3)), await connect(last)];
    await time.runFor(4_000);
    const transfer = "UPDATE a SET v = v - 1; UPDATE b SET v = v + 1";
    for (const endMs = time.nowMs + 4_000 + seed * 37; time.nowMs < endMs;) {
      await run(writer, transfer);
      await time.runFor(10);
    }
    void runText(writer, transfer);
    await time.runFor(seed % 4);
    leave(last);
    for (let step = 0; step < 50; step++) {
      const read = await run(session, `${total} ${followerRead}`);
      expect(read).toMatchObject({ value: "100", error: undefined });
      await time.runFor(100);
    }
  },
);
