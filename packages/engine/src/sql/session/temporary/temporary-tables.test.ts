import { expect, test } from "vitest";
import { defaultKnobValues } from "#base/knobs.ts";
import { Calls } from "#runtime/calls.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimNetwork } from "#runtime/sim/sim-network.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import type { Session } from "#sql/session/protocol.ts";
import { createSessionFactory } from "#sql/session/session-factory.ts";

const show = async (session: Session, text: string) => showResult(await runText(session, text));
const schemas = "SELECT count(*) FROM pg_namespace WHERE nspname LIKE 'pg_temp%'";

test("temporary tables are one session's, and go when it ends", async () => {
  const clock = new SimClock();
  const runtime = simRuntime(1, { clock });
  const client = await SqlClient.open(new MemoryKv(), runtime);
  const first = await client.connect();
  const second = await client.connect();
  await runText(first, "CREATE TEMP TABLE notes (body text); INSERT INTO notes VALUES ('first')");
  expect(await show(second, "SELECT * FROM notes")).toContain("42P01");
  await runText(second, "CREATE TEMP TABLE notes (id int); INSERT INTO notes VALUES (2)");
  // One text, and another plan for each.
  expect(await show(first, "SELECT * FROM notes")).toContain("first");
  expect(await show(second, "SELECT * FROM notes")).toContain("id\n2");
  expect(await show(second, schemas)).toContain("\n2\n");
  await first.close();
  await clock.run(clock.sleep(1_000));
  expect(await show(second, schemas)).toContain("\n1\n");
  expect(await show(second, "SELECT * FROM notes")).toContain("id\n2");
});

test("no view needs a temporary table of another session", async () => {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1));
  const owner = await client.connect();
  await runText(owner, "CREATE TEMP TABLE notes (body text)");
  const schema = await runText(
    owner,
    "SELECT relnamespace::regnamespace FROM pg_class WHERE oid = 'notes'::regclass",
  );
  const name = String(schema.results[0]?.rows[0]?.[0]);
  const other = await client.connect();
  const refusal = "0A000 cannot access temporary tables of other sessions";
  expect(await show(other, `CREATE VIEW v AS SELECT * FROM ${name}.notes`)).toContain(refusal);
  await runText(other, "CREATE TEMP TABLE own (id int)");
  expect(await show(other, `CREATE VIEW v AS SELECT * FROM own, ${name}.notes`)).toContain(refusal);
});

test("a node drops what its sessions had before it was killed", async () => {
  const kv = new MemoryKv();
  const killed = await SqlClient.open(kv, simRuntime(1, { clock: new SimClock() }));
  await runText(await killed.connect(), "CREATE TEMP TABLE notes (body text)");
  const clock = new SimClock();
  const restarted = await SqlClient.open(kv, simRuntime(2, { clock }));
  await clock.run(clock.sleep(1_000));
  const session = await restarted.connect();
  await runText(session, "CREATE TEMP TABLE notes (id int)");
  expect(await show(session, schemas)).toContain("\n2\n");
  await clock.run(clock.sleep(601_000));
  expect(await show(session, schemas)).toContain("\n1\n");
  expect(await show(session, "SELECT id FROM notes")).toContain("SELECT 0");
});

test("after a DISCARD TEMP that could not drop them, a session begins anew", async () => {
  const clock = new SimClock();
  const runtime = simRuntime(1, { clock });
  const knobs = { ...defaultKnobValues() };
  const options = { kv: new MemoryKv(), runtime, nodeId: 1, version: "0", knobs };
  const session = await new SqlClient(await createSessionFactory(options)).connect();
  await runText(session, "CREATE TEMP TABLE notes (body text)");
  knobs.schemaChangesEnabled = false;
  expect(await show(session, "DISCARD TEMP")).toContain("DISCARD TEMP");
  expect(await show(session, "SELECT * FROM notes")).toContain("42P01");
  knobs.schemaChangesEnabled = true;
  expect(await show(session, "CREATE TEMP TABLE notes (id int)")).toContain("CREATE TABLE");
  expect(await show(session, schemas)).toContain("\n2\n");
  await clock.run(clock.sleep(601_000));
  expect(await show(session, schemas)).toContain("\n1\n");
  expect(await show(session, "SELECT id FROM notes")).toContain("SELECT 0");
});

test("what a node leaves is dropped by another one, once it is known to be no member any more", async () => {
  const clock = new SimClock();
  const runtime = simRuntime(1, { clock });
  const kv = new MemoryKv();
  const first = await SqlClient.open(kv, runtime, 1);
  await runText(await first.connect(), "CREATE TEMP TABLE notes (body text)");
  await first.close();
  const left = new Set<number>();
  const second = await SqlClient.open(kv, runtime, 2, {}, undefined, {
    peers: {
      calls: new Calls(runtime, new SimNetwork(clock.time, runtime.random).attach(2)),
      // The first one has just joined, and this one has not heard of it.
      nodes: () => [2],
      hasLeft: (node) => left.has(node),
    },
  });
  const session = await second.connect();
  await clock.run(clock.sleep(601_000));
  expect(await show(session, schemas)).toContain("\n1\n");
  left.add(1);
  await clock.run(clock.sleep(601_000));
  expect(await show(session, schemas)).toContain("\n0\n");
});
