import { expect, test } from "vitest";
import { SqlError } from "#base/errors.ts";
import { tablePrefix } from "#base/keys.ts";
import type { KnobValues } from "#base/knobs.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { openSimSpill } from "#testing/sim-spill.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

const copy = "CREATE DATABASE copy TEMPLATE shop";
const databases = "SELECT datname FROM pg_database WHERE datname = 'copy'";

const send = async (session: Session, text: string) => showResult(await runText(session, text));

/** A cluster with the database shop, whose tables lie apart from the catalog. */
async function open(seed: number, knobs: Partial<KnobValues> = {}, nodes = 1) {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(nodes);
  const { time } = cluster;
  await time.run(cluster.node(1).running.cluster.splits.splitAt(tablePrefix(16_384)));
  const { space } = await time.run(openSimSpill(time));
  const first = await SqlClient.onNode(cluster, 1, knobs, space);
  let last = first;
  for (let id = 2; id <= nodes; id++) last = await SqlClient.onNode(cluster, id, knobs);
  const connect = (database: string, client = last) =>
    client.connect(new Map(), undefined, { database });
  const query = (session: Session, text: string) => time.run(send(session, text));
  /** In a session of its own, on the last node. */
  const visit = async (database: string, text: string) => {
    const session = await connect(database);
    const answer = await query(session, text);
    await time.run(session.close());
    return answer;
  };
  const home = await connect("datafusion", first);
  await query(home, "CREATE DATABASE shop");
  return { cluster, time, space, home, connect, query, visit };
}

test("a template is copied once the sessions of all nodes have left it", async () => {
  const { time, home, connect, query, visit } = await open(1, {}, 3);
  const user = await connect("shop");
  await query(user, "CREATE TABLE t (id serial, n int, PRIMARY KEY (id) USING HASH)");
  await query(user, "INSERT INTO t (n) SELECT generate_series(1, 20); CREATE INDEX ON t (n)");
  expect(await query(home, copy)).toBe(
    'ERROR: 55006 source database "shop" is being accessed by other users\n' +
      "detail: There is 1 other session using the database.",
  );
  const copying = send(home, copy);
  await time.runFor(300);
  await query(user, "CREATE TABLE late AS SELECT 1 AS one; INSERT INTO t (n) VALUES (21)");
  await time.run(user.close());
  expect(await time.run(copying)).toBe("CREATE DATABASE");
  expect(await visit("copy", "SELECT count(*) FROM t, late")).toContain("\n21\n");
  expect(await visit("copy", "SELECT n FROM t WHERE id = 21")).toContain("\n21\n");
  expect(await visit("copy", "SELECT id FROM t WHERE n = 7")).toContain("\n7\n");
  // The other node keeps the numbers that it has taken for the template.
  expect(await visit("copy", "INSERT INTO t DEFAULT VALUES RETURNING id")).toContain("\n33\n");
});

test("a copy beyond memory can be cancelled, and shows one moment", async () => {
  const { time, space, home, query, visit } = await open(2, { queryMemoryBytesMax: 2 ** 21 });
  await visit("shop", "CREATE TABLE a (id int PRIMARY KEY, body text); CREATE TABLE b (n int)");
  for (let first = 0; first < 3_000; first += 500) {
    const numbers = `generate_series(${first + 1}, ${first + 500})`;
    await visit("shop", `INSERT INTO a SELECT g, repeat('x', 1000) FROM ${numbers} g`);
  }
  const cancelled = send(home, copy);
  await time.runUntil(() => space.bytes > 0, 10_000);
  home.cancel(new SqlError("query_canceled", "canceling statement due to user request"));
  expect(await time.run(cancelled)).toContain("57014");
  expect(await query(home, databases)).toContain("SELECT 0");
  await time.runUntil(() => space.bytes === 0, 10_000);

  const copying = send(home, copy);
  await time.runUntil(() => space.bytes > 0, 10_000);
  const change = "DELETE FROM a WHERE id = 3000; INSERT INTO b VALUES (1); CREATE TABLE c ()";
  expect(await visit("shop", change)).not.toContain("ERROR");
  expect(await time.run(copying)).toBe("CREATE DATABASE");
  const counts = "SELECT count(*), sum(length(body)), (SELECT count(*) FROM b) FROM a";
  expect(await visit("copy", counts)).toContain("\n3000 | 3000000 | 0\n");
  expect(await visit("copy", "TABLE c")).toContain("42P01");
});

test("of several copies at once, only those of one name are in each other's way", async () => {
  const { time, connect, visit } = await open(3, { retryAttemptsMax: 2 });
  await visit("shop", "CREATE TABLE t (id serial); INSERT INTO t DEFAULT VALUES");
  const copies: (() => Promise<string>)[] = [];
  for (const name of ["a", "b", "c", "c"]) {
    const session = await connect("postgres");
    copies.push(() => send(session, `CREATE DATABASE ${name} TEMPLATE shop`));
  }
  expect((await time.run(Promise.all(copies.map((begin) => begin())))).sort()).toEqual([
    ...Array<string>(3).fill("CREATE DATABASE"),
    'ERROR: 42P04 database "c" already exists',
  ]);
  for (const name of ["a", "b", "c", "shop"]) {
    expect(await visit(name, "INSERT INTO t DEFAULT VALUES RETURNING id")).toContain("\n2\n");
  }
});

test.each([
  "CREATE INDEX ON t (n)",
  "ALTER TABLE t ALTER n TYPE text",
  "ALTER TABLE t ALTER n SET NOT NULL",
  "ALTER TABLE t ADD CHECK (n > 0)",
  "ALTER TABLE t ADD FOREIGN KEY (n) REFERENCES t",
])("a template is refused during the job of %s", async (change) => {
  const { cluster, time, home, connect, query, visit } = await open(
    4,
    { schemaChangeJobRows: 10 },
    3,
  );
  await visit("shop", "CREATE TABLE t (id int PRIMARY KEY, n int)");
  await visit("shop", "INSERT INTO t SELECT g, g FROM generate_series(1, 100) g");
  const user = await connect("shop");
  void send(user, change).catch(() => undefined);
  for (let tries = 0; tries < 50; tries++) {
    if ((await query(home, "PAUSE JOB 1")) === "PAUSE JOB") break;
    await time.runFor(5);
  }
  // The job outlives the session.
  cluster.crash(3);
  expect(await query(home, copy)).toContain(
    '55006 source database "shop" is being changed by a job',
  );
  await query(home, "RESUME JOB 1");
  await time.runFor(20_000);
  expect(await query(home, copy)).toMatch(/CREATE DATABASE$/);
});

test("temporary objects are left out, and must not be needed", async () => {
  const { connect, query, visit } = await open(5);
  const own = await connect("shop");
  await query(own, "CREATE TEMPORARY TABLE scratch (id serial); CREATE TABLE t (id int)");
  await query(own, "CREATE TEMPORARY VIEW scratched AS TABLE t");
  expect(await query(own, copy)).toBe("CREATE DATABASE");
  const names = "SELECT relname FROM pg_class WHERE relname ~ '^(scratch.*|t)$'";
  expect(await visit("copy", names)).toBe("relname\nt\nSELECT 1");
  await query(own, "ALTER TABLE t ALTER id SET DEFAULT nextval('scratch_id_seq')");
  expect(await query(own, "CREATE DATABASE other TEMPLATE shop")).toContain(
    "0A000 a template whose objects depend on temporary ones is not supported",
  );
});

test("no table with a key USING HASH is copied while new ones are switched off", async () => {
  const { cluster, query, visit } = await open(6);
  await visit("shop", "CREATE TABLE t (id int, PRIMARY KEY (id) USING HASH)");
  const strict = await SqlClient.open(
    cluster.node(1).running.kv,
    cluster.node(1).running.runtime,
    1,
    { hashKeysEnabled: false },
  );
  expect(await query(await cluster.time.run(strict.connect()), copy)).toContain(
    "0A000 new tables with a PRIMARY KEY … USING HASH",
  );
});
