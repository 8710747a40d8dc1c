import { readFileSync, writeFileSync } from "node:fs";
import { beforeAll, describe, expect, test, vi } from "vitest";
import { assert } from "#base/assert.ts";
import { hex } from "#base/bytes.ts";
import { indexSpan } from "#base/keys.ts";
import { ScanTasks } from "#kv/scan-tasks.ts";
import { decodeRequest, encodeRequest } from "#kv/request-codec.ts";
import { decodeResponse, encodeResponse } from "#kv/response-codec.ts";
import { joined } from "#base/pieces.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

const rowCount = 3_000;
const tableSql = [
  `CREATE TABLE t (id int PRIMARY KEY, n int, big bigint, price numeric, f float8, word varchar(9), flag bool,
     at timestamptz, doc jsonb, tags int[])`,
  `INSERT INTO t SELECT g, nullif(g % 7, 3), 9223372036854770000 + g,
     CASE WHEN g = 2900 THEN 'NaN' WHEN g % 11 > 0 THEN round(g / 7.0, g / 1000) END,
     CASE g % 5 WHEN 0 THEN 'NaN' WHEN 1 THEN '-0' WHEN 2 THEN 0 ELSE g / 3.0::float8 END,
     nullif('w' || g % 4, 'w2'), nullif(g % 3, 0) = 1, timestamptz '2026-01-01 00:00Z' + g * interval '10 min',
     jsonb_build_object('k', g % 9), ARRAY[g % 2]
   FROM generate_series(1, ${rowCount}) g`,
  "CREATE TYPE mood AS ENUM ('low', 'high')",
  "ALTER TABLE t ADD m mood DEFAULT 'high'",
];

const lastRangeRows = rowCount - 400;

async function connect(opening: Promise<SqlClient>) {
  const session = await (await opening).connect();
  return async (text: string) => showResult(await runText(session, text));
}

/** The table in three ranges on three nodes, a fourth node without replicas, and the same table in a store of one piece. */
async function openCluster(seed: number) {
  const cluster = new SimCluster(seed);
  const { time } = cluster;
  await cluster.bootstrap(3);
  const twin = await connect(SqlClient.inMemory());
  const first = SqlClient.onNode(cluster, 1);
  const clients = [first, SqlClient.onNode(cluster, 2), SqlClient.onNode(cluster, 3)];
  const sessions = await Promise.all(clients.map(connect));
  const runOn = (nodeId: number, text: string) => {
    const session = sessions[nodeId - 1];
    assert(session !== undefined, "no such node");
    return session(text);
  };
  for (const text of tableSql) expect(await time.run(runOn(1, text))).toBe(await twin(text));
  const { kv, cluster: parts } = cluster.node(1).running;
  const { rows } = await time.run(kv.begin().scan(indexSpan(16_384, 1), { rowsMax: 500 }));
  for (const at of [100, rowCount - lastRangeRows]) {
    const key = rows[at]?.key;
    assert(key !== undefined, "the table has rows");
    expect((await time.run(parts.splits.splitAt(key))).kind).toBe("done");
  }
  await time.runFor(1_000);
  await cluster.start(4);
  sessions.push(await connect(SqlClient.onNode(cluster, 4)));

  const taskRows = () =>
    cluster.upNodes.reduce(
      (sum, { running }) => sum + running.runtime.metrics.value("scan_task_rows"),
      0,
    );
  /** Asks a node that has a replica of the last range but not its lease, or the one without. Says whether tasks did that range. */
  const ask = async (node: "near" | "far", text: string) => {
    const before = taskRows();
    const nodeId = node === "far" ? 4 : ((cluster.leaseholder(3) ?? 0) % 3) + 1;
    const answer = await time.run(runOn(nodeId, text));
    return { answer, isDone: taskRows() - before >= lastRangeRows };
  };
  return { time, write: await connect(first), twin, ask };
}

describe("who works on the rows makes no difference to the answer", () => {
  let twin: (text: string) => Promise<string>;
  let ask: Awaited<ReturnType<typeof openCluster>>["ask"];
  beforeAll(async () => {
    ({ ask, twin } = await openCluster(31));
  });

  test.each([
    "SELECT count(*) FROM t",
    "SELECT count(n), sum(n), avg(n), sum(big), avg(big), min(word), max(at), min(f), max(f), max(price) FROM t",
    "SELECT n, word, count(*), sum(price), avg(price) FROM t GROUP BY n, word",
    "SELECT flag, m, tags, doc, min(id) FROM t GROUP BY flag, m, tags, doc",
    "SELECT f, count(*) FROM t WHERE id % 5 < 3 GROUP BY f",
    "SELECT sum(id::bigint * n) FILTER (WHERE flag), count(*) FILTER (WHERE word IS NULL) FROM t",
    "SELECT sum(CASE WHEN n IN (1, 2) THEN 1 WHEN n NOT IN (4, 5) THEN 10 ELSE coalesce(n, 100) END) FROM t",
    "SELECT count(*), max(n) FROM t WHERE n > 99",
    "SELECT n, count(*) FROM t WHERE n > 99 GROUP BY n",
    "SELECT count(*) FROM t WHERE (word LIKE 'w1%' OR NOT flag) AND n IS DISTINCT FROM 2 AND n <> ALL ('{0,6}')",
    "SELECT count(*) FROM t WHERE (doc ->> 'k')::int = ANY ('{1,8}') AND at < now() + interval '999 years'",
    "SET LOCAL TimeZone = 'Asia/Tokyo'; SELECT min(id), count(*) FROM t WHERE at::date = '2026-01-15'",
    "PREPARE p AS SELECT sum(id) FROM t WHERE n = $1 + 1; EXECUTE p (4); DEALLOCATE p",
    "SELECT * FROM t WHERE id % 500 = 0",
    "SELECT sum(f), string_agg(word, '') FROM t WHERE id % 70 = 4",
    "EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT word, count(*) FROM t WHERE n = 1 GROUP BY 1",
  ])("by tasks: %s", async (text) => {
    const answer = await twin(text);
    expect(answer).not.toContain("ERROR");
    expect(await ask("near", text)).toEqual({ answer, isDone: true });
    expect(await ask("far", text)).toEqual({ answer, isDone: true });
  });

  test.each([
    "SELECT count(*) FROM t WHERE 1 / (id - 2500) = 0",
    "SELECT count(*) FROM t WHERE n + random() * 0 > 2",
    "SELECT count(*) FROM t WHERE m::text = 'high' AND n = 1",
    "SELECT count(*) FROM t WHERE (id * 0 + 1259)::oid::regclass::text = 'pg_class'",
    "SELECT count(*) FROM t WHERE current_setting('Time' || CASE WHEN id > 0 THEN 'Zone' END) = 'UTC'",
    "SELECT count(*) FROM t WHERE (word || 'abc')::varchar(3) = 'w1a'",
    "SELECT count(*) FROM t WHERE CASE WHEN id < 0 THEN current_setting('no.such') = 'x' ELSE true END",
    "BEGIN; UPDATE t SET n = 50 WHERE id = 2000; SELECT sum(n) FROM t; ROLLBACK",
  ])("by rows: %s", async (text) => {
    const answer = await twin(text);
    expect(await ask("near", text)).toEqual({ answer, isDone: false });
    expect(await ask("far", text)).toEqual({ answer, isDone: false });
  });

  test("a replica on the statement's node serves what a task would not make smaller", async () => {
    const whole = "SELECT sum(f) FROM t";
    const answer = await twin(whole);
    expect(await ask("near", whole)).toEqual({ answer, isDone: false });
    expect(await ask("far", whole)).toEqual({ answer, isDone: true });
  });

  test("requests and outcomes of cluster version 7 are read, and still written so", async () => {
    const serve = vi.spyOn(ScanTasks.prototype, "serve");
    await ask(
      "near",
      "SELECT word, sum(price), max(at) FROM t WHERE n IN (1, 2) AND flag GROUP BY 1",
    );
    const at = serve.mock.calls.findIndex(([id, { kind }]) => id === 3 && kind === "scan");
    const [sent, answered] = [serve.mock.calls[at]?.[1], await serve.mock.results[at]?.value];
    serve.mockRestore();
    assert(sent?.kind === "scan" && sent.task !== undefined, "the scan has a task");
    const clock = { wallMs: 1_750_000_000_123, logical: 5 };
    const { span } = sent;
    const requests = [
      { ...sent, timestamp: clock, uncertaintyLimit: clock },
      {
        kind: "resolve",
        transactionId: Buffer.alloc(16, 7),
        outcome: { kind: "aborted" },
        spans: [span],
        isAwaited: true,
      } as const,
    ];
    const response = { ...answered, timestamp: clock };
    const written = [
      ...requests.map((request) => encodeRequest({ clock, rangeId: 12, request })),
      encodeResponse({ clock, response }),
    ].map((pieces) => hex(joined(pieces)));
    const file = new URL("../../../testing/golden/tasks-v7.json", import.meta.url);
    if (process.env["REWRITE"] === "1") {
      writeFileSync(file, `${JSON.stringify(written, undefined, 2)}\n`);
    }
    const golden = JSON.parse(readFileSync(file, "utf8")) as readonly string[];
    expect(written).toEqual(golden);
    const [scan, resolve, rows] = golden.map((text) => Buffer.from(text, "hex"));
    assert(scan !== undefined && resolve !== undefined && rows !== undefined, "there are three");
    expect(decodeRequest(scan).request).toMatchObject({ task: Buffer.from(sent.task) });
    expect(decodeRequest(resolve).request).toMatchObject({ isAwaited: true });
    expect(decodeResponse(rows).response).toMatchObject({ outcome: { rowCount: lastRangeRows } });
  });
});

test("tasks see one snapshot while others write", async () => {
  const { time, write, twin, ask } = await openCluster(32);
  const total = "SELECT sum(big), count(*) FROM t";
  const answer = await twin(total);
  let isOver = false;
  const writing = (async () => {
    let count = 0;
    for (; !isOver; count++) {
      const [from, to] = [1 + ((count * 37) % 400), rowCount - ((count * 91) % 2_000)];
      const text = `UPDATE t SET big = big + CASE id WHEN ${from} THEN -1 ELSE 1 END WHERE id IN (${from}, ${to})`;
      expect(await write(text)).toBe("UPDATE 2");
    }
    return count;
  })();
  for (let round = 0; round < 10; round++) {
    expect(await ask(round % 2 === 0 ? "near" : "far", total)).toEqual({ answer, isDone: true });
  }
  isOver = true;
  expect(await time.run(writing)).toBeGreaterThan(5);
});
