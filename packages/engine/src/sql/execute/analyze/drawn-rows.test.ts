import { expect, test } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

test("a sample is even over blocks, rows from another node and a transaction's own", async () => {
  const cluster = new SimCluster(3);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const { blocks } = cluster.node(1).running.store;
  for (const [nodeId, before] of [
    [1, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 6000)"],
    [1, "SELECT sum(id) FROM t"],
    [2, "SELECT"],
    [1, "BEGIN; UPDATE t SET id = id WHERE id = 3000"],
  ] as const) {
    const session = await (await SqlClient.onNode(cluster, nodeId)).connect();
    const query = async (text: string) => showResult(await time.run(runText(session, text)));
    expect(await query(`SET default_statistics_target = 2; ${before}`)).not.toContain("ERROR");
    await time.run(cluster.node(1).running.store.flush());
    const { keptBytes } = blocks;
    expect(await query("ANALYZE t")).toBe("ANALYZE");
    expect(blocks.keptBytes).toBe(keptBytes);
    expect(await query("SELECT reltuples FROM pg_class WHERE relname = 't'")).toContain("\n6000\n");
    const shown = await query("SELECT histogram_bounds FROM pg_stats WHERE tablename = 't'");
    const bounds = shown.split("\n")[1]?.slice(1, -1).split(",") ?? [];
    // Of 600 rows, the median is off by about 120.
    expect(bounds.map((bound) => Math.round(Number(bound) / 1_000))).toEqual([0, 3, 6]);
  }
});
