import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { isSampling } from "#testing/sampled.ts";
import { RealCluster, sleep } from "./real-cluster.ts";
import { WriteLoad } from "./write-load.ts";

// kill -9 under write load, on real processes and disks: nothing acknowledged is lost, writes
// resume, the killed node comes back and agrees with the others. How long the pause is, bench
// failover measures.

// Each test leaves three nodes that agree, so the next one takes them over, with a new table.
let running: RealCluster;

beforeAll(async () => {
  running = await RealCluster.start(27_100);
});

beforeEach(async () => {
  const client = await running.connect(1);
  await client.query("DROP TABLE IF EXISTS acked");
  await WriteLoad.createTable(client);
  await client.end();
});

afterAll(async () => {
  await running?.stop();
});

async function expectNoContradiction(load: WriteLoad): Promise<void> {
  await running.converged(30_000);
  for (const node of [1, 2, 3]) {
    const client = await running.connect(node);
    expect(await load.contradictions(client), `as node ${node} shows it`).toEqual([]);
    await client.end();
  }
}

test("the leaseholder's node dies under load", async () => {
  const victim = await running.leaseholder(1);
  const others = [1, 2, 3].filter((node) => node !== victim);
  const load = new WriteLoad(running);
  load.start([1, 2, 3], 3);
  await load.acknowledgedMore(100, 20_000);

  running.signal(victim, "SIGKILL");
  await load.acknowledgedMore(100, 30_000);
  const successor = await running.leaseholder(others[0] ?? 0);
  expect(others).toContain(successor);

  await running.resume();
  await load.acknowledgedMore(100, 20_000);
  await load.stop();
  await expectNoContradiction(load);
});

test.skipIf(isSampling)("a follower's node dies under load", async () => {
  const leaseholder = await running.leaseholder(1);
  const victim = [1, 2, 3].find((node) => node !== leaseholder) ?? 0;
  const load = new WriteLoad(running);
  load.start([1, 2, 3], 3);
  await load.acknowledgedMore(100, 20_000);

  running.signal(victim, "SIGKILL");
  await load.acknowledgedMore(200, 20_000);
  await running.resume();
  await load.acknowledgedMore(100, 20_000);
  await load.stop();
  await expectNoContradiction(load);
});

test("all three nodes die at once under load", async () => {
  const load = new WriteLoad(running);
  load.start([1, 2, 3], 4);
  await load.acknowledgedMore(300, 20_000);

  for (const node of [1, 2, 3]) running.signal(node, "SIGKILL");
  await sleep(200);
  await running.resume();
  await load.acknowledgedMore(100, 30_000);
  await load.stop();
  await expectNoContradiction(load);
});

test("a node that is stopped and drained loses nothing either", async () => {
  const leaseholder = await running.leaseholder(1);
  const load = new WriteLoad(running);
  load.start(
    [1, 2, 3].filter((node) => node !== leaseholder),
    3,
  );
  await load.acknowledgedMore(100, 20_000);
  running.signal(leaseholder, "SIGTERM");
  await load.acknowledgedMore(200, 20_000);
  await running.resume();
  await load.acknowledgedMore(50, 20_000);
  await load.stop();
  // Its lease was handed over before it went, so no write was left in the open.
  expect([...load.unknown]).toEqual([]);
  await expectNoContradiction(load);
});
