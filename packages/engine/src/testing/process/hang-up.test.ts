import { expect, onTestFinished, test } from "vitest";
import { RealCluster } from "./real-cluster.ts";

// SIGHUP ends a process that has no handler for it, so only a real process shows that the node has one.

test("a node says what it did on SIGHUP, and its sessions go on", async () => {
  const cluster = await RealCluster.start(27_400);
  onTestFinished(() => cluster.stop());
  const client = await cluster.connect(2);

  cluster.signal(2, "SIGHUP");
  await expect
    .poll(() => cluster.log(2), { timeout: 10_000 })
    .toContain("SIGHUP: users and certificates are read again");
  expect((await client.query("SELECT 1 AS one")).rows).toEqual([{ one: 1 }]);
  await client.end();
});
