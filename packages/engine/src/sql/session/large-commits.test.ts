import { afterEach, expect, test, vi } from "vitest";
import { SqlError } from "#base/errors.ts";
import { catalogSpan, tableSpan, wholeSpan } from "#base/keys.ts";
import { containsKey } from "#base/spans.ts";
import { IntentWriter } from "#kv/intent-writer.ts";
import { Router } from "#kv/router.ts";
import { WriteAhead } from "#kv/write-ahead.ts";
import { sampled } from "#testing/sampled.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { openSimSpill } from "#testing/sim-spill.ts";
import { openSplitTable, splitTableId } from "#testing/split-table.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

afterEach(() => void vi.restoreAllMocks());

test("a schema change with many rows writes the catalog last and clears it up first, also where one range has both", async () => {
  const cluster = new SimCluster(1);
  await cluster.bootstrap(1);
  const { time } = cluster;
  const { space } = await time.run(openSimSpill(time));
  const session = await (await SqlClient.onNode(cluster, 1, {}, space)).connect();
  const query = async (text: string) => showResult(await time.run(runText(session, text)));
  await query(`CREATE TABLE t (id int PRIMARY KEY);
    BEGIN; ALTER TABLE t ADD v int; INSERT INTO t SELECT g, 1 FROM generate_series(1, 17000) g`);
  const lay = vi.spyOn(IntentWriter.prototype, "lay");
  expect(await query("COMMIT")).toBe("COMMIT");
  const last = lay.mock.calls.at(-1)?.[0].groups[0];
  expect(containsKey(catalogSpan, last?.at(0)?.key ?? Buffer.of())).toBe(true);
  expect(last?.length).toBeLessThan(10);
  const { store } = cluster.node(1).running;
  await time.runFor(100);
  expect(store.intentCount).toBe(17_000);
  expect(await query("SELECT sum(v) FROM t")).toContain("17000");
  expect(await time.runUntil(() => store.intentCount === 0, 10_000)).toBe(true);
});

test("a commit with many parents whose locks were lost finds any one that is gone", async () => {
  const { cluster, time, run, connect } = await openSplitTable({
    seed: 1,
    statements: [
      "CREATE TABLE p (id int PRIMARY KEY)",
      "INSERT INTO p SELECT generate_series(1, 1200)",
      "CREATE TABLE c (p int REFERENCES p)",
    ],
  });
  const other = await connect(2);
  // The second range begins with 601.
  for (const [last, gone] of [
    [600, 1],
    [600, 600],
    [1200, 601],
    [1200, 1200],
    [1200, 0],
  ]) {
    await run("BEGIN ISOLATION LEVEL READ COMMITTED");
    expect(await run(`INSERT INTO c SELECT generate_series(1, ${last})`)).toBe(`INSERT 0 ${last}`);
    for (const { running } of cluster.upNodes) running.stores.locks.forget(wholeSpan);
    expect(await time.run(other(`DELETE FROM p WHERE id = ${gone}`))).not.toContain("ERROR");
    expect(await run("COMMIT"), `${gone}`).toContain(gone === 0 ? "COMMIT" : "40001");
    await run(`INSERT INTO p VALUES (${gone})`);
  }
});

test.each(
  sampled([
    ["READ COMMITTED", "early", "DELETE FROM p WHERE id = 4200", "40001"],
    ["READ COMMITTED", "late", "DELETE FROM p WHERE id = 1", "40001"],
    ["READ COMMITTED", "late", "UPDATE p SET v = 1 WHERE id = 7", "COMMIT"],
    ["SERIALIZABLE", "early", "UPDATE q SET v = 1 WHERE id = 9", "40001"],
    ["SERIALIZABLE", "late", "UPDATE q SET v = 1 WHERE id = 9", "40001"],
    ["SERIALIZABLE", "late", "UPDATE q SET v = 1 WHERE id = 5", "COMMIT"],
  ]),
)(
  "a large migration under %s checks its keys ahead, and meets %s %s: %s",
  async (level, when, change, answer) => {
    const { cluster, time, run, connect } = await openSplitTable({
      seed: 1,
      statements: [
        "CREATE TABLE p (id int PRIMARY KEY, v int)",
        "INSERT INTO p SELECT generate_series(1, 4200)",
        "CREATE TABLE c (p int REFERENCES p)",
        "CREATE TABLE q (id int PRIMARY KEY, v int)",
        "INSERT INTO q SELECT generate_series(1, 9)",
      ],
    });
    const other = await connect(2);
    await run(`BEGIN ISOLATION LEVEL ${level}; CREATE TABLE filled (id int);
    SELECT FROM q WHERE id IN (1, 9); INSERT INTO c SELECT generate_series(1, 4200);
    INSERT INTO filled SELECT generate_series(1, 13000)`);
    const interfere = async () => {
      for (const { running } of cluster.upNodes)
        running.stores.locks.forget(tableSpan(splitTableId));
      expect(await other(change)).not.toContain("ERROR");
    };
    // The commit settles its intents once more between the two checks.
    const settle = vi.spyOn(WriteAhead.prototype, "settle");
    if (when === "early") await time.run(interfere());
    else settle.mockImplementationOnce(interfere);
    expect(await run("COMMIT")).toContain(answer);
  },
);

test("a large migration that is cancelled while it checks its keys ahead leaves nothing behind", async () => {
  const { cluster, time, run } = await openSplitTable({
    seed: 1,
    statements: [
      "CREATE TABLE p (id int PRIMARY KEY)",
      "INSERT INTO p SELECT generate_series(1, 4200)",
    ],
  });
  await run(`BEGIN ISOLATION LEVEL READ COMMITTED; CREATE TABLE c (p int REFERENCES p);
    INSERT INTO c SELECT 1 + g % 4200 FROM generate_series(1, 17000) g`);
  const canceled = new SqlError("query_canceled", "canceling statement due to user request");
  // oxlint-disable-next-line typescript/unbound-method -- It is called with its router.
  const original = Router.prototype.execute;
  vi.spyOn(Router.prototype, "execute").mockImplementation(function (
    this: Router,
    key,
    request,
    options,
  ) {
    return request.kind === "refresh"
      ? Promise.reject(canceled)
      : original.call(this, key, request, options);
  });
  expect(await run("COMMIT")).toContain("57014");
  await time.runFor(1_000);
  for (const { running } of cluster.upNodes) expect(running.store.intentCount).toBe(0);
  expect(await run("DELETE FROM p WHERE id = 1; TABLE c")).toMatch(/DELETE 1.*42P01/s);
});
