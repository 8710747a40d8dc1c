import type pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { RealNode } from "#testing/real-node.ts";

/** Sessions and their statements, as holoctl shows and ends them on a running node. */

let node: RealNode;
let client: pg.Client;

beforeAll(async () => {
  node = await RealNode.start();
  client = await node.connect({ application_name: "observer" });
  await client.query("CREATE TABLE t (id int PRIMARY KEY, name text)");
  await client.query("INSERT INTO t SELECT n, 'secret ' || n FROM generate_series(1, 50) AS n");
});

afterAll(async () => {
  await client.end();
  await node.stop();
});

interface Shown {
  readonly session: { readonly nodeId: number; readonly processId: number };
  readonly application: string;
  readonly state: string;
  readonly executionId: string;
}

async function sessions(): Promise<readonly Shown[]> {
  const { code, out } = await node.holoctl(["sessions", "--json"]);
  expect(code).toBe(0);
  return (JSON.parse(out) as { sessions: readonly Shown[] }).sessions;
}

/** Runs for ever in a session of this name; resolves when it is seen to run. */
async function occupy(name: string) {
  const victim = await node.connect({ application_name: name });
  victim.on("error", () => {});
  const ended = victim.query("SELECT pg_sleep(600)").then(
    () => "done",
    (error: unknown) => (error as { readonly code?: string }).code,
  );
  for (;;) {
    const shown = (await sessions()).find(({ application }) => application === name);
    if (shown?.state !== "active" || shown.executionId === "") continue;
    const { nodeId, processId } = shown.session;
    return { victim, ended, shown, name: `${nodeId}-${processId}` };
  }
}

test("a statement is cancelled by its plan, and only that one; its stages stay to be seen", async () => {
  const { victim, ended, shown, name } = await occupy("victim");
  const running = await node.holoctl(["statement", shown.executionId]);
  expect(running.out).toMatch(/^STATEMENT \S+ \| runs \|/);
  expect(running.out).toContain("SELECT pg_sleep(?)");

  const planned = await node.holoctl(["cancel", "--session", name]);
  expect(planned.code).toBe(0);
  const hash = /^PLAN (\S+)/m.exec(planned.out)?.[1] ?? "";
  const applied = await node.holoctl(["cancel", "--session", name, "--plan", hash, "--yes"]);
  expect(applied.out).toContain("1 statement cancelled.");
  expect(await ended).toBe("57014");
  expect((await victim.query("SELECT 1 AS one")).rows).toEqual([{ one: 1 }]);

  const late = await node.holoctl(["cancel", "--session", name, "--plan", hash, "--yes"]);
  expect(late.code).toBe(3);
  const over = await node.holoctl(["statement", shown.executionId]);
  expect(over.out).toContain("| failed with 57014 |");
  await victim.end();
});

test("EXPLAIN ANALYZE names its execution, which holoctl knows, and says where the time went", async () => {
  const { rows } = await client.query<Record<"QUERY PLAN", readonly Record<string, unknown>[]>>(
    "EXPLAIN (ANALYZE, FORMAT JSON) SELECT name FROM t",
  );
  const document = rows[0]?.["QUERY PLAN"][0] ?? {};
  expect(document["Stages"]).toContainEqual(expect.objectContaining({ Stage: "scan", Rows: 50 }));
  const shown = await node.holoctl(["statement", String(document["Execution ID"])]);
  expect(shown.out).toContain("SELECT name FROM t");
});

test("a client can ask where it has reached the node, and what it has sent", async () => {
  const text =
    "SELECT host(inet_server_addr()) AS host, inet_server_port() AS port, current_query() AS text, $1::int AS n";
  const { rows } = await client.query(text, [1]);
  expect(rows).toEqual([{ host: "127.0.0.1", port: client.port, text, n: 1 }]);
});

test("a session is ended", async () => {
  const { ended, name } = await occupy("leaver");
  expect((await node.holoctl(["end-session", "--session", name, "--yes"])).code).toBe(0);
  expect(await ended).toBe("57P01");
  expect((await sessions()).map(({ application }) => application)).toEqual(["observer"]);
});

test("metrics are asked for by the beginning of their names; what is not there is said", async () => {
  const { out } = await node.holoctl(["metrics", "--json", "scan_chunk,sql_"]);
  expect(JSON.parse(out)).toMatchObject({
    nodeId: 1,
    samples: [
      { name: "sql_connections", type: "gauge", value: 1 },
      { name: "scan_chunk_count", type: "counter" },
    ],
  });
  expect((await node.holoctl(["locks"])).out).toBe("no row locks\n");
  expect((await node.holoctl(["statement", "1-x-1"])).code).toBe(3);
  expect((await node.holoctl(["statement"])).code).toBe(2);
});
