import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { sqlStates } from "#base/errors.ts";
import { parsePrometheus } from "#testing/prometheus-text.ts";
import { RealNode } from "#testing/real-node.ts";

/**
 * Every SQLSTATE that operators are told of, provoked on a running node: the client gets the code, the metrics
 * that the pages put beside it move by exactly as much, and no other counter of refusals moves.
 */
interface Provocation {
  readonly code: string;
  readonly what: string;
  /** Cluster settings while it runs. */
  readonly knobs?: Readonly<Record<string, string | number>>;
  /** Gives what the refused client was told. */
  readonly provoke: () => Promise<unknown>;
  /** Besides `query_execution_failed`, which counts each statement that ends in an error. */
  readonly moves?: Readonly<Record<string, number>>;
  /** Not 1 where it is no statement that is refused, or more than one. */
  readonly failedStatements?: number;
}

let node: RealNode;
/** Sets the scene; what it runs never fails. */
let admin: pg.Client;
let one: pg.Client;
let other: pg.Client;

beforeAll(async () => {
  node = await RealNode.start();
  [admin, one, other] = [await node.connect(), await node.connect(), await node.connect()];
  await admin.query("CREATE TABLE t (id int PRIMARY KEY, n int); CREATE TABLE wide (body text)");
  await admin.query("INSERT INTO t SELECT g, 0 FROM generate_series(1, 50) AS g");
});

afterAll(async () => {
  await Promise.all([admin.end(), one.end(), other.end()]);
  await node.stop();
});

/** What a statement of this client, or a promise, fails with. */
async function refusal(asked: string | Promise<unknown>, client = one): Promise<unknown> {
  const answer = typeof asked === "string" ? client.query(asked) : asked;
  return answer.then(
    () => "no error",
    (error: unknown) => error,
  );
}

const isWaiting = "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
const isAsleep =
  "SELECT pid FROM pg_stat_activity WHERE state = 'active' AND query LIKE 'SELECT pg_sleep%'";

async function until(question: string): Promise<void> {
  while ((await admin.query(question)).rows.length === 0);
}

/** While another statement has the only slot. */
async function whileBusy<T>(body: () => Promise<T>): Promise<T> {
  const sleep = other.query("SELECT pg_sleep(600) FROM t WHERE id = 1").catch(() => undefined);
  await until(isAsleep);
  const result = await body();
  await admin.query(`SELECT pg_cancel_backend(pid) FROM (${isAsleep}) AS asleep`);
  await sleep;
  return result;
}

const provocations: readonly Provocation[] = [
  {
    code: "2201B",
    what: "a pattern whose backreferences can match in countless ways",
    provoke: () => refusal(String.raw`SELECT repeat('a', 100 * id) ~ '(a*)*\1b' FROM t`),
  },
  {
    code: "54001",
    what: "BETWEENs that each double the one inside",
    provoke: () =>
      refusal(`SELECT ${"(".repeat(40)}n${" BETWEEN 1 AND 2)::int".repeat(40)} FROM t`),
  },
  {
    code: "54011",
    what: "a result of more columns than the protocol counts",
    provoke: () =>
      refusal(`SELECT ${"w.*, ".repeat(32)} 1 FROM (SELECT ${"1, ".repeat(1_023)} 1) w`),
  },
  {
    code: "23505",
    what: "a document that a unique index holds already",
    async provoke() {
      await one.query(
        "CREATE TABLE documents (body jsonb UNIQUE); INSERT INTO documents VALUES ('{}')",
      );
      return refusal("INSERT INTO documents VALUES ('{}')");
    },
    moves: { "distributed_write_target_<target>_apply_failures": 1 },
  },
  {
    code: "40001",
    what: "a block whose reads were overtaken",
    async provoke() {
      await one.query("BEGIN; SELECT n FROM t WHERE id = 1; UPDATE t SET n = 1 WHERE id = 2");
      await other.query("UPDATE t SET n = 1 WHERE id = 1");
      return refusal("COMMIT");
    },
    moves: {
      tx_conflict_count: 1,
      distributed_write_conflicts: 1,
      distributed_write_shard_1_conflicts: 1,
      "distributed_write_target_<target>_apply_failures": 1,
    },
  },
  {
    code: "40P01",
    what: "two blocks that wait for each other",
    async provoke() {
      await one.query("BEGIN; UPDATE t SET n = 2 WHERE id = 1");
      await other.query("BEGIN; UPDATE t SET n = 2 WHERE id = 2");
      const first = refusal("UPDATE t SET n = 2 WHERE id = 2", one);
      await until(isWaiting);
      const second = refusal("UPDATE t SET n = 2 WHERE id = 1", other);
      const answers = await Promise.all([first, second]);
      return answers.find((answer) => answer !== "no error");
    },
    moves: { lock_deadlocks: 1 },
  },
  {
    code: "57014",
    what: "a statement that outlives its time",
    provoke: () => refusal("SET statement_timeout = 20; SELECT pg_sleep(600)"),
    moves: { statement_timeout_count: 1 },
  },
  {
    code: "57014",
    what: "a statement that somebody cancels: no limit has ended it",
    async provoke() {
      const asleep = refusal("SELECT pg_sleep(600)");
      await until(isAsleep);
      await admin.query(`SELECT pg_cancel_backend(pid) FROM (${isAsleep}) AS asleep`);
      return asleep;
    },
  },
  {
    code: "53300",
    what: "a statement that finds the queue full",
    knobs: { dml_max_inflight_reads: 1, dml_admission_queue_limit: 0 },
    provoke: () => whileBusy(() => refusal("SELECT n FROM t WHERE id = 2")),
    moves: {
      admission_reject_count: 1,
      admission_read_rejected: 1,
      admission_read_rejected_queue_limit: 1,
    },
    // With the one that was in the way.
    failedStatements: 2,
  },
  {
    code: "53300",
    what: "one connection too many",
    knobs: { pg_max_connections: 3 },
    provoke: () => refusal(node.connect()),
    moves: { admission_reject_count: 1 },
    failedStatements: 0,
  },
  {
    code: "54000",
    what: "an UPDATE that finds too many rows",
    knobs: { dml_max_scan_rows: 49 },
    provoke: () => refusal("UPDATE t SET n = 3"),
    moves: { scan_row_limit_reject_count: 1 },
  },
  {
    code: "54000",
    what: "a block that changes too many rows",
    knobs: { dml_max_txn_staged_rows: 60 },
    provoke: () => refusal("BEGIN; UPDATE t SET n = 3; UPDATE t SET n = 4"),
    moves: { txn_stage_limit_reject_count: 1 },
  },
  {
    code: "54000",
    what: "more bytes than can be committed at once",
    knobs: { phase10_bulk_ingest_enabled: "false" },
    provoke: () =>
      refusal("INSERT INTO wide SELECT repeat('x', 1000000) FROM generate_series(1, 51)"),
    moves: { commit_size_reject_count: 1 },
  },
  {
    code: "53200",
    what: "a statement that needs too much memory",
    knobs: { query_memory_bytes_max: 1_048_576 },
    provoke: () => refusal("SELECT array_agg(g) FROM generate_series(1, 100000) AS g"),
    moves: { statement_memory_reject_count: 1 },
  },
  {
    code: "53400",
    what: "a sort that needs too much room in temporary files",
    knobs: { query_memory_bytes_max: 1_048_576, spill_bytes_max: 100_000 },
    provoke: () => refusal("SELECT g FROM generate_series(1, 100000) AS g ORDER BY -g"),
  },
  {
    code: "53100",
    what: "a write to a full disk, where settings can still be changed",
    knobs: { disk_reserve_bytes: Number.MAX_SAFE_INTEGER },
    provoke: () => refusal("UPDATE t SET n = 5 WHERE id = 1"),
    moves: {
      "distributed_write_target_<target>_apply_failures": 1,
      "distributed_write_target_<target>_non_retryable_failures": 1,
    },
  },
  {
    code: "57P01",
    what: "a session that somebody ends",
    async provoke() {
      const leaver = await node.connect();
      const goodbye = new Promise((resolve) => leaver.on("error", resolve));
      const { rows } = await leaver.query<{ pid: number }>("SELECT pg_backend_pid() AS pid");
      await admin.query("SELECT pg_terminate_backend($1)", [rows[0]?.pid]);
      return goodbye;
    },
    failedStatements: 0,
  },
  {
    code: "55000",
    what: "a split where the range begins anyway",
    async provoke() {
      await admin.query("ALTER TABLE t SPLIT AT VALUES (25)");
      return refusal("ALTER TABLE t SPLIT AT VALUES (25)");
    },
  },
  {
    code: "0A000",
    what: "a hash key while they are switched off",
    knobs: { phase10_hash_pk_ddl_enabled: "false" },
    provoke: () => refusal("CREATE TABLE h (id int, PRIMARY KEY (id) USING HASH)"),
  },
  {
    code: "57000",
    what: "a schema change while they are switched off",
    knobs: { schema_changes_enabled: "false" },
    provoke: () => refusal("CREATE TABLE frozen (id int)"),
  },
];

/** Named on the pages, and provoked by testing/process/outage.test.ts: one node cannot lose the others. */
const ofSeveralNodes = ["40003", "57P03"];

/** Counters of what was refused or came to nothing, by the pages' names. */
const isRefusal = /conflict|deadlock|reject|refus|timeout|fail/;

async function refusals(on: RealNode): Promise<ReadonlyMap<string, number>> {
  const { samples } = parsePrometheus(await on.metrics());
  // What has labels is there a second time without them.
  const flat = samples.filter(({ name, labels }) => name.match(isRefusal) && !hasAny(labels));
  const port = /127_0_0_1_\d+/;
  return new Map(flat.map(({ name, value }) => [name.replace(port, "<target>"), value]));
}

const hasAny = (labels: object): boolean => Object.keys(labels).length > 0;

/** What the body gives, and the counters of refusals that moved meanwhile. */
async function watch(on: RealNode, body: () => Promise<unknown>) {
  const before = await refusals(on);
  const answer = await body();
  const after = await refusals(on);
  const moved = [...after].map(([name, value]) => [name, value - (before.get(name) ?? 0)] as const);
  return { answer, moved: Object.fromEntries(moved.filter(([, by]) => by !== 0)) };
}

test.each(provocations)("$code: $what", async (provocation) => {
  const { code, knobs = {}, provoke, moves = {}, failedStatements = 1 } = provocation;
  for (const [name, value] of Object.entries(knobs)) {
    await admin.query(`SET CLUSTER SETTING ${name} = ${value}`);
  }
  const { answer, moved } = await watch(node, provoke);
  for (const name of Object.keys(knobs)) await admin.query(`RESET CLUSTER SETTING ${name}`);
  await Promise.all([one, other].map((client) => client.query("ROLLBACK; RESET ALL")));

  expect(answer).toMatchObject({ code });
  const failed = failedStatements === 0 ? {} : { query_execution_failed: failedStatements };
  expect(moved).toEqual({ ...moves, ...failed });
});

test("72000: a read of what has been collected", async () => {
  const forgetful = await RealNode.start(["--holostore-gc-ttl-ms=1000"]);
  const client = await forgetful.connect();
  await client.query("CREATE TABLE t (id int); INSERT INTO t VALUES (1)");
  const { rows } = await client.query<{ at: string }>("SELECT now()::text AS at");
  await client.query("UPDATE t SET id = 2");
  // Not asked by reading the past: that keeps it.
  while (!/^garbage_versions_removed [1-9]/m.test(await forgetful.metrics()));
  const { answer, moved } = await watch(forgetful, () =>
    refusal(`SELECT id FROM t AS OF SYSTEM TIME '${rows[0]?.at ?? ""}'`, client),
  );
  await client.end();
  await forgetful.stop();
  expect(answer).toMatchObject({ code: "72000" });
  expect(moved).toEqual({ query_execution_failed: 1 });
});

test("XX001: a read of what the disk has changed, where nobody else has it", async () => {
  let damaged = await RealNode.start();
  let client = await damaged.connect();
  await client.query("CREATE TABLE t (note text); INSERT INTO t VALUES ('as it was written')");
  await client.end();
  await damaged.shutDown();
  const path = join(damaged.folder, "store.mdb");
  const bytes = readFileSync(path);
  for (let at = bytes.indexOf("as it was"); at !== -1; at = bytes.indexOf("as it was", at)) {
    bytes.write("as it WAS", at);
  }
  writeFileSync(path, bytes);
  damaged = await RealNode.start([], damaged.folder);
  client = await damaged.connect();
  const { answer, moved } = await watch(damaged, () => refusal("SELECT note FROM t", client));
  await client.end();
  await damaged.stop();
  expect(answer).toMatchObject({ code: "XX001" });
  expect(moved).toEqual({
    query_execution_failed: 1,
    "distributed_write_target_<target>_non_retryable_failures": 1,
  });
});

test("no SQLSTATE of the operators' pages is left out", () => {
  const known = new Set(Object.values(sqlStates).map((state): string => state.code));
  const named = ["runbook.md", "metrics.md"].flatMap((page) => {
    const url = new URL(`../../../../docs/operations/${page}`, import.meta.url);
    const words = readFileSync(url, "utf8").match(/\b[0-9A-Z]{5}\b/g) ?? [];
    return words.filter((word) => known.has(word));
  });
  const alone = ["72000", "XX001"];
  const provoked = [...provocations.map(({ code }) => code), ...alone, ...ofSeveralNodes];
  expect([...new Set(named)].sort()).toEqual([...new Set(provoked)].sort());
});
