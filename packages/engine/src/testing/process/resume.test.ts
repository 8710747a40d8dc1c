import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { RealCluster } from "./real-cluster.ts";

// start_cluster.sh --resume, and so npm start, on a cluster that an operator has changed.

let cluster: RealCluster | undefined;

afterEach(async () => {
  await cluster?.stop();
  cluster = undefined;
});

test("starts what is down beside a drained node and a table with one replica", async () => {
  const running = await RealCluster.start(27_800);
  cluster = running;
  const client = await running.connect(1);
  await client.query("CREATE TABLE t (id int PRIMARY KEY)");
  // A range that reaches beyond the table keeps what others want.
  await client.query("ALTER TABLE t SPLIT AT VALUES (1), (2)");
  await client.query("ALTER TABLE t CONFIGURE ZONE USING 'replication_factor=1'");
  await client.end();
  const single = async () =>
    (await running.topology(1)).ranges.find(({ replicas }) => replicas.length === 1)?.replicas[0];
  await expect.poll(single, { timeout: 20_000 }).toBeDefined();
  // Where the only replica is, its lease has nowhere else to go.
  const [drained, killed] = (await single())?.nodeId === 2 ? [3, 2] : [2, 3];
  await running.holoctl(1, ["drain", "--node-id", String(drained), "--yes", "--wait"]);

  running.signal(killed, "SIGKILL");
  await running.resume();
  expect((await fetch(`${running.healthUrl(killed)}/ready`)).status).toBe(200);
  expect(await (await fetch(`${running.healthUrl(drained)}/state`)).text()).toContain("drain:");
});

test("a first node that has lost its folder comes back as a new member, not as a second cluster", async () => {
  const running = await RealCluster.start(27_840);
  cluster = running;
  const before = await running.connect(2);
  await before.query("CREATE TABLE t (id int PRIMARY KEY)");
  await before.query("INSERT INTO t VALUES (1), (2)");
  await before.end();
  running.signal(1, "SIGKILL");
  rmSync(join(running.folder, "holo_fusion/data/node1"), { recursive: true });

  await running.resume();
  const client = await running.connect(1);
  expect((await client.query("SELECT id FROM t ORDER BY id")).rows).toEqual([{ id: 1 }, { id: 2 }]);
  await client.end();
  const { ranges } = await running.topology(2);
  for (const { replicas } of ranges) {
    expect(replicas.map(({ nodeId }) => nodeId).toSorted((a, b) => a - b)).toEqual([2, 3, 4]);
  }
});

test("a copy of all folders starts on other addresses, and takes writes there", async () => {
  const original = await RealCluster.start(28_300);
  cluster = original;
  const before = await original.connect(1);
  await before.query("CREATE TABLE t (id int PRIMARY KEY)");
  await before.query("INSERT INTO t VALUES (1)");
  await before.end();
  const copy = await original.stopAndCopy(28_340);
  cluster = copy;
  await original.stop();

  await copy.resume();
  const client = await copy.connect(3);
  await client.query("INSERT INTO t VALUES (2)");
  expect((await client.query("SELECT id FROM t ORDER BY id")).rows).toEqual([{ id: 1 }, { id: 2 }]);
  await client.end();
  await copy.converged(20_000);
});
