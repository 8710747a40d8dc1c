import { serialize } from "pg-protocol";
import { expect, test } from "vitest";
import { defaultKnobValues, type KnobValues } from "#base/knobs.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { createSessionFactory } from "#sql/session/session-factory.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { WireClient } from "#testing/wire-client.ts";
import { PasswordAuthenticator } from "./authentication.ts";
import { PgServer } from "./server.ts";

/**
 * Every limit of the runbook, met by a client: the SQLSTATE it gets, and the metrics that move with it, each by
 * exactly as much, and no other.
 */
const watched = [
  "admission_reject_count",
  "admission_read_rejected_queue_limit",
  "admission_read_rejected_queue_timeout",
  "admission_read_rejected_statement_timeout",
  "admission_write_rejected",
  "statement_timeout_count",
  "scan_row_limit_reject_count",
  "txn_stage_limit_reject_count",
  "query_execution_failed",
];

type Changes = { -readonly [Name in keyof KnobValues]?: KnobValues[Name] };

async function serve(changes: Changes = {}) {
  const runtime = simRuntime(3);
  const knobs = { ...defaultKnobValues(), ...changes };
  const sessions = await createSessionFactory({
    kv: new MemoryKv(),
    runtime,
    nodeId: 1,
    version: "0.0.0",
    knobs,
  });
  const server = new PgServer(runtime, sessions, {
    host: "127.0.0.1",
    port: 0,
    authenticator: new PasswordAuthenticator(runtime.random, {
      passwords: new Map(),
      trustLoopback: true,
    }),
    tls: undefined,
    nodeId: 1,
    connectionsMax: () => knobs.pgConnectionsMax,
    startupTimeoutMs: 1_000,
    messageBytesMax: 100_000,
  });
  const { time } = runtime.clock;
  const connect = async (options = ""): Promise<WireClient> => {
    const client = new WireClient(time);
    server.accept(client);
    await client.send(serialize.startup({ user: "datafusion", database: "datafusion", options }));
    return client;
  };
  /** What one text gave: command tags, and the code of an error. */
  const ask = async (client: WireClient, text: string): Promise<readonly string[]> => {
    client.take();
    await client.send(serialize.query(text));
    return outcome(client);
  };
  const admin = await connect();
  await ask(admin, "CREATE TABLE t (a int PRIMARY KEY, b int)");
  await ask(admin, "INSERT INTO t SELECT g, 0 FROM generate_series(1, 50) g");
  /** What moved while the body ran. */
  const moved = async (body: () => Promise<unknown>): Promise<Record<string, number>> => {
    const read = () => watched.map((name) => runtime.metrics.value(name));
    const before = read();
    await body();
    const after = read();
    const changed = watched.map((name, at) => [name, (after[at] ?? 0) - (before[at] ?? 0)]);
    return Object.fromEntries(changed.filter(([, by]) => by !== 0)) as Record<string, number>;
  };
  return { runtime, time, knobs, sessions, connect, ask, admin, moved };
}

function outcome(client: WireClient): readonly string[] {
  return client.take().flatMap((message) => {
    if (message.name === "error" && "code" in message) return [String(message.code)];
    return message.name === "commandComplete" && "text" in message ? [String(message.text)] : [];
  });
}

/** Runs, reads a table, and takes its time. */
const slowRead = "SELECT pg_sleep(10) FROM t WHERE a = 1";

const met: readonly [string, Changes, string, readonly string[], Record<string, number>][] = [
  [
    "a statement that outlives its time",
    {},
    "SET statement_timeout = 5; SELECT pg_sleep(1)",
    ["SET", "57014"],
    { statement_timeout_count: 1 },
  ],
  [
    "the same where the node sets the time",
    { statementTimeoutMs: 5 },
    "SELECT pg_sleep(1)",
    ["57014"],
    { statement_timeout_count: 1 },
  ],
  [
    "an UPDATE that finds too many rows",
    { scanRowsMax: 49 },
    "UPDATE t SET b = 1",
    ["54000"],
    { scan_row_limit_reject_count: 1 },
  ],
  [
    "one that finds just as many as it may",
    { scanRowsMax: 50 },
    "DELETE FROM t",
    ["DELETE 50"],
    {},
  ],
  [
    "a block that changes too many rows",
    { transactionRowsMax: 60 },
    "BEGIN; UPDATE t SET b = 1; DELETE FROM t WHERE a < 12",
    ["BEGIN", "UPDATE 50", "54000"],
    { txn_stage_limit_reject_count: 1 },
  ],
  [
    "what was undone does not count",
    { transactionRowsMax: 60 },
    "BEGIN; SAVEPOINT s; UPDATE t SET b = 1; ROLLBACK TO s; UPDATE t SET b = 1; COMMIT",
    ["BEGIN", "SAVEPOINT", "UPDATE 50", "ROLLBACK", "UPDATE 50", "COMMIT"],
    {},
  ],
  [
    "a schema change that writes too many rows before an upgrade is finalised",
    { schemaChangeRowsMax: 49, clusterVersion: 2 },
    "CREATE INDEX ON t (b)",
    ["54000"],
    {},
  ],
  [
    "one that writes just as many as it may",
    { schemaChangeRowsMax: 50, clusterVersion: 2 },
    "CREATE INDEX ON t (b)",
    ["CREATE INDEX"],
    {},
  ],
  [
    "a query that needs more memory than one may",
    { queryMemoryBytesMax: 1_048_576 },
    "SELECT g FROM generate_series(1, 100000) g ORDER BY -g",
    ["53200"],
    {},
  ],
  [
    "a query that needs more memory than all may",
    { statementMemoryBytesMax: 1_048_576 },
    "SELECT g FROM generate_series(1, 100000) g ORDER BY -g",
    ["53200"],
    {},
  ],
];

test.each(met)("%s", async (_name, knobs, text, expected, metrics) => {
  const { time, connect, admin, ask, moved, runtime } = await serve(knobs);
  const client = await connect();
  const failures = expected.some((part) => /^\d/.test(part)) ? { query_execution_failed: 1 } : {};
  const found: string[] = [];
  const by = await moved(async () => {
    found.push(...(await ask(client, text)));
    await time.runFor(10);
    found.push(...outcome(client));
  });
  expect(found).toEqual(expected);
  expect(by).toEqual({ ...metrics, ...failures });
  // Nothing of it stays behind.
  await ask(client, "ROLLBACK");
  expect(runtime.metrics.value("statement_memory_bytes")).toBe(0);
  expect(await ask(admin, "SELECT 1")).toEqual(["SELECT 1"]);
});

test("connections beyond what the node or a role may have", async () => {
  const { knobs, connect, moved } = await serve({ pgConnectionsMax: 3 });
  await connect();
  await connect();
  let refused: readonly string[] = [];
  const tryOne = async (): Promise<void> => {
    refused = outcome(await connect());
  };
  expect(await moved(tryOne)).toEqual({ admission_reject_count: 1 });
  expect(refused).toEqual(["53300"]);
  Object.assign(knobs, { pgConnectionsMax: 10, pgConnectionsPerRoleMax: 3 });
  expect(await moved(tryOne)).toEqual({ admission_reject_count: 1 });
  expect(refused).toEqual(["53300"]);
  Object.assign(knobs, { pgConnectionsPerRoleMax: 4 });
  expect(await moved(tryOne)).toEqual({});
});

test("a full queue, a turn that does not come, and one that would come too late", async () => {
  const { time, knobs, connect, ask, moved, sessions } = await serve({
    inflightReadsMax: 1,
    admissionQueueMax: 0,
  });
  const [runner, waiter, third] = [await connect(), await connect(), await connect()];
  await ask(runner, slowRead);
  let found: readonly string[] = [];
  const full = await moved(async () => {
    found = await ask(waiter, "SELECT b FROM t");
  });
  expect(found).toEqual(["53300"]);
  expect(full).toEqual({
    admission_reject_count: 1,
    admission_read_rejected_queue_limit: 1,
    query_execution_failed: 1,
  });

  // The next statement goes by the knobs as they are now.
  Object.assign(knobs, { admissionQueueMax: 5, admissionWaitMsMax: 7 });
  const late = await moved(async () => {
    expect(await ask(waiter, "SELECT b FROM t")).toEqual([]);
    await time.runFor(6);
    expect(outcome(waiter)).toEqual([]);
    await time.runFor(1);
    found = outcome(waiter);
  });
  expect(found).toEqual(["53300"]);
  expect(late).toEqual({
    admission_reject_count: 1,
    admission_read_rejected_queue_timeout: 1,
    query_execution_failed: 1,
  });

  Object.assign(knobs, { admissionWaitMsMax: 0 });
  await ask(third, "SET statement_timeout = 4");
  const own = await moved(async () => {
    expect(await ask(third, "SELECT b FROM t")).toEqual([]);
    await time.runFor(4);
    found = outcome(third);
  });
  expect(found).toEqual(["57014"]);
  expect(own).toEqual({ statement_timeout_count: 1, query_execution_failed: 1 });

  await ask(waiter, "SELECT b FROM t");
  await time.runFor(5);
  const vain = await moved(async () => {
    found = await ask(third, "SELECT b FROM t");
  });
  expect(found).toEqual(["53300"]);
  expect(vain).toEqual({
    admission_reject_count: 1,
    admission_read_rejected_statement_timeout: 1,
    query_execution_failed: 1,
  });

  // A statement that sleeps lends its slot, and everybody is served in the end.
  await time.runFor(100);
  expect(outcome(waiter)).toEqual(["SELECT 50"]);
  await time.runFor(10_000);
  expect(outcome(runner)).toEqual(["SELECT 1"]);
  // The table is being analysed by now, which takes a slot, too.
  await time.runFor(2_000);
  expect(
    sessions.admission.figures().classes.map(({ running, queued }) => running + queued),
  ).toEqual([0, 0, 0, 0]);
});

test("a refusal names its class and reason, and when to try again", async () => {
  const { connect, ask } = await serve({ inflightReadsMax: 1, admissionQueueMax: 0 });
  const [runner, refused] = [await connect(), await connect()];
  await ask(runner, slowRead);
  await refused.send(serialize.query("SELECT b FROM t"));
  expect(refused.take().find(({ name }) => name === "error")).toMatchObject({
    message: "server is overloaded: the queue is full",
    detail: "Class read, reason queue_limit: 0 may wait.",
    hint: "Retry after about 10 ms.",
  });
});

test("who has written in a block, ends one or looks after the node waits for nobody", async () => {
  const { connect, ask } = await serve({
    inflightStatementsMax: 1,
    inflightTransactionsMax: 1,
    admissionQueueMax: 0,
  });
  const [writer, reader, runner] = [await connect(), await connect(), await connect()];
  expect(await ask(writer, "BEGIN")).toEqual(["BEGIN"]);
  expect(await ask(writer, "UPDATE t SET b = 2 WHERE a = 1")).toEqual(["UPDATE 1"]);
  expect(await ask(reader, "BEGIN")).toEqual(["BEGIN"]);
  await ask(runner, slowRead);
  expect(await ask(writer, "SELECT b FROM t WHERE a = 2")).toEqual(["SELECT 1"]);
  expect(await ask(writer, "COMMIT")).toEqual(["COMMIT"]);
  expect(await ask(reader, "SELECT b FROM t WHERE a = 2")).toEqual(["53300"]);
  expect(await ask(reader, "ROLLBACK")).toEqual(["ROLLBACK"]);
  const running =
    "SELECT pid FROM pg_stat_activity WHERE query LIKE '%pg_sleep(10)%' AND pid <> pg_backend_pid()";
  expect(await ask(reader, `SELECT pg_cancel_backend(pid) FROM (${running}) s`)).toEqual([
    "SELECT 1",
  ]);
});

test("background statements run when nobody else waits", async () => {
  const { time, connect, ask, knobs } = await serve({ inflightStatementsMax: 1 });
  const background = await connect("-c admission_class=background");
  const [runner, reader] = [await connect(), await connect()];
  await ask(runner, slowRead);
  expect(await ask(background, "SELECT b FROM t")).toEqual([]);
  expect(await ask(reader, slowRead)).toEqual([]);
  // Both wait; the one that came later gets the slot that is added.
  Object.assign(knobs, { inflightStatementsMax: 2 });
  await time.runFor(20);
  expect(outcome(background)).toEqual([]);
  await time.runFor(100);
  expect(outcome(background)).toEqual(["SELECT 50"]);
});

test("an idle transaction ends its connection, an idle session too when asked", async () => {
  const { time, connect, ask } = await serve();
  const idle = await connect("-c idle_in_transaction_session_timeout=50");
  await ask(idle, "BEGIN");
  await time.runFor(50);
  expect(outcome(idle)).toEqual(["25P03"]);
  const left = await connect("-c idle_session_timeout=50");
  left.take();
  await time.runFor(50);
  expect(outcome(left)).toEqual(["57P05"]);
});

test("a client that does not read holds no slot, and no more than a little of its result", async () => {
  const { time, connect, ask, runtime } = await serve({ inflightReadsMax: 1 });
  const [slow, other] = [await connect(), await connect()];
  slow.isReading = false;
  slow.writes.length = 0;
  const pairs = "SELECT x.a, y.a, repeat('x', 100) FROM t x, t y, t z";
  await ask(slow, pairs);
  await time.runFor(100);
  const heldBytes = slow.writes.reduce((sum, bytes) => sum + bytes.length, 0);
  expect(heldBytes).toBeLessThan(100_000);
  await ask(other, "SELECT b FROM t");
  await time.runFor(100);
  expect(outcome(other)).toEqual(["SELECT 50"]);
  slow.drain();
  await time.runFor(100);
  expect(outcome(slow)).toEqual([`SELECT ${50 ** 3}`]);
  expect(runtime.metrics.value("admission_read_running")).toBe(0);
});
