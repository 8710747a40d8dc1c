import { describe, expect, test, vi } from "vitest";
import { assert } from "#base/assert.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { StatementRun } from "#sql/execute/statement-run.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

/** So small that a few rows are a bulk insert. */
const smallChunks = { bulkChunkRowsInitial: 5, bulkChunkRowsMin: 3, bulkChunkRowsMax: 1 };

test("a bulk insert checks its rows, although they have left by the end of the statement", async () => {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, smallChunks);
  const session = await client.connect();
  const run = async (text: string) => showResult(await runText(session, text));
  await run("CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p SELECT generate_series(1, 100)");
  await run("CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p)");
  const insert = "INSERT INTO c SELECT g, g FROM generate_series";
  expect(await run(`${insert}(1, 101) g`)).toContain('Key (p)=(101) is not present in table "p"');
  expect(await run(`${insert}(1, 100) g`)).toBe("INSERT 0 100");
  // Rows that refer to others of the same statement stay until its end.
  await run("CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree)");
  const grow = "INSERT INTO tree SELECT g, g % 100 + 1 FROM generate_series";
  expect(await run(`${grow}(1, 99) g`)).toContain('Key (up)=(100) is not present in table "tree"');
  expect(await run(`${grow}(1, 100) g`)).toBe("INSERT 0 100");
});

test("the rows that refer to many parents in two ways are locked together", async () => {
  const session = await (await SqlClient.open(new MemoryKv(), simRuntime(1), 1)).connect();
  const run = async (text: string) => showResult(await runText(session, text));
  await run(`CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p SELECT generate_series(1, 200);
    CREATE TABLE c (a int REFERENCES p ON DELETE CASCADE, b int REFERENCES p ON DELETE SET NULL, c int REFERENCES p);
    CREATE TABLE in_order (a int REFERENCES p ON DELETE SET DEFAULT, b int REFERENCES p);
    INSERT INTO c SELECT g, 201 - g FROM generate_series(1, 200) g`);
  const lock = vi.spyOn(StatementRun.prototype, "lock");
  expect(await run("BEGIN; DELETE FROM p WHERE id <= 100")).toContain("DELETE 100");
  expect(lock.mock.calls.length).toBeLessThan(10);
  lock.mockRestore();
  expect(await run("SELECT count(a) || ' and ' || count(b) FROM c")).toContain("100 and 0");
});

test("foreign keys are refused until the cluster's upgrade is finalised", async () => {
  const knobs = { clusterVersion: 2 };
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, knobs);
  const session = await client.connect();
  const run = async (text: string) => showResult(await runText(session, text));
  await run("CREATE TABLE p (id int PRIMARY KEY)");
  const refusal = "55000 foreign keys need cluster version 3, and the cluster is at 2";
  expect(await run("CREATE TABLE c (p int REFERENCES p)")).toContain(refusal);
  expect(await run("ALTER TABLE p ADD COLUMN up int REFERENCES p")).toContain(refusal);
  expect(await run("ALTER TABLE p ADD FOREIGN KEY (id) REFERENCES p")).toContain(refusal);
});

test.each([
  ["REPEATABLE READ", 10, "40001"],
  ["SERIALIZABLE", 10, "40001"],
  ["REPEATABLE READ", 11, "COMMIT"],
  ["SERIALIZABLE", 11, "COMMIT"],
])(
  "even parents are searched for together, under %s; after an unseen child of %i: %s",
  async (level, parent, outcome) => {
    const cluster = new SimCluster(6);
    await cluster.bootstrap(1);
    const client = await SqlClient.onNode(cluster, 1);
    const [one, other] = [await client.connect(), await client.connect()];
    const run = async (session: typeof one, text: string) =>
      showResult(await cluster.time.run(runText(session, text)));
    await run(
      one,
      `CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (p int REFERENCES p); CREATE INDEX ON c (p);
       INSERT INTO p SELECT generate_series(1, 128)`,
    );
    await run(one, `BEGIN ISOLATION LEVEL ${level}; SELECT FROM p WHERE id = 1`);
    await run(other, `INSERT INTO c VALUES (${parent})`);
    const scan = vi.spyOn(StatementRun.prototype, "scan");
    const told = await run(one, "DELETE FROM p WHERE id % 2 = 0; COMMIT");
    expect(scan.mock.calls.length).toBeLessThan(10);
    scan.mockRestore();
    expect(told).toContain(outcome);
  },
);

test("parents in no order do not each pass the children that their block has deleted", async () => {
  const cluster = new SimCluster(6);
  await cluster.bootstrap(1);
  const session = await (await SqlClient.onNode(cluster, 1)).connect();
  const run = async (text: string) => showResult(await cluster.time.run(runText(session, text)));
  await run(`CREATE TABLE p (id int PRIMARY KEY, k int UNIQUE); CREATE TABLE c (k int REFERENCES p (k));
    CREATE INDEX ON c (k); INSERT INTO p SELECT g, g * 401 % 1009 FROM generate_series(1, 1000) g;
    INSERT INTO c SELECT k FROM p`);
  const scan = vi.spyOn(StatementRun.prototype, "scan");
  await run("BEGIN; DELETE FROM c");
  scan.mockClear();
  expect(await run("DELETE FROM p WHERE id <= 320")).toBe("DELETE 320");
  const wide = scan.mock.calls.findIndex(([, { mayBeEmpty }]) => mayBeEmpty === true);
  const chunk = scan.mock.settledResults[wide];
  expect(chunk?.value).toMatchObject({ rows: [], rest: expect.anything() as unknown });
  expect(scan.mock.calls.filter(([, { mayBeEmpty }]) => mayBeEmpty === true)).toHaveLength(1);
  scan.mockRestore();
});

const levels = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"];

test.each(levels)(
  "a parent on the same node is locked against its removal, and nothing else: %s",
  async (level) => {
    const cluster = new SimCluster(6);
    await cluster.bootstrap(1);
    const { time } = cluster;
    const client = await SqlClient.onNode(cluster, 1);
    const [one, other] = [await client.connect(), await client.connect()];
    const start = async (session: typeof one, text: string) =>
      showResult(await runText(session, text));
    const run = (session: typeof one, text: string) => time.run(start(session, text));
    await run(
      one,
      "CREATE TABLE p (id int PRIMARY KEY, n int); CREATE TABLE c (p int REFERENCES p, q int REFERENCES p)",
    );
    await run(one, "INSERT INTO p VALUES (1), (2), (3)");
    expect(await run(one, "INSERT INTO c VALUES (1, 4)")).toContain("Key (q)=(4) is not present");
    const removing = "WITH gone AS (DELETE FROM p WHERE id = 3) INSERT INTO c VALUES (3)";
    expect(await run(one, removing)).toContain("ERROR: 23503");
    const begin = `BEGIN ISOLATION LEVEL ${level}`;
    await run(one, begin);
    expect(await run(one, "INSERT INTO c VALUES (1)")).toBe("INSERT 0 1");
    expect(await run(other, "UPDATE p SET n = 1 WHERE id = 1")).toBe("UPDATE 1");
    let deleted = "";
    const deleting = start(other, "DELETE FROM p WHERE id = 1").then((text) => (deleted = text));
    await time.runFor(1_000);
    expect(deleted).toBe("");
    expect(await run(one, "COMMIT")).toBe("COMMIT");
    expect(await time.run(deleting)).toContain("ERROR: 23503");
    // The other way round, the insert waits.
    await run(one, begin);
    expect(await run(one, "DELETE FROM p WHERE id = 2")).toBe("DELETE 1");
    const inserting = start(other, "INSERT INTO c VALUES (2)");
    await time.runFor(1_000);
    expect(await run(one, "COMMIT")).toBe("COMMIT");
    expect(await time.run(inserting)).toContain("Key (p)=(2) is not present");
  },
);

describe("when the locks are lost with their leaseholder", () => {
  /** Runs the first statement in a block, the second after the crash of the node with the leases, then COMMIT. */
  async function meet(level: string, first: string, second: string): Promise<string> {
    const cluster = new SimCluster(5);
    await cluster.bootstrap(3);
    const { time } = cluster;
    const [here, there] = await Promise.all(
      [2, 3].map(async (id) => {
        const session = await (await SqlClient.onNode(cluster, id)).connect();
        return async (text: string) => showResult(await time.run(runText(session, text)));
      }),
    );
    assert(here !== undefined && there !== undefined, "two nodes were asked for");
    await here("CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (p int REFERENCES p)");
    await here("CREATE INDEX ON c (p); INSERT INTO p VALUES (1)");
    await here(`BEGIN ISOLATION LEVEL ${level}`);
    expect(await here(first)).toMatch(/ 1$/);
    cluster.crash(1);
    expect(await there(second)).toMatch(/ 1$/);
    const outcome = await here("COMMIT");
    expect(await there("SELECT FROM c WHERE p NOT IN (SELECT id FROM p)")).toContain("SELECT 0");
    return outcome;
  }

  test.each(levels)("a reference is not committed to a key that is gone: %s", async (level) => {
    const outcome = await meet(level, "INSERT INTO c VALUES (1)", "DELETE FROM p");
    expect(outcome).toContain("ERROR: 40001");
  });

  test.each(levels)("no key goes that others refer to by now: %s", async (level) => {
    const outcome = await meet(level, "DELETE FROM p", "INSERT INTO c VALUES (1)");
    expect(outcome).toContain("ERROR: 40001");
  });
});
