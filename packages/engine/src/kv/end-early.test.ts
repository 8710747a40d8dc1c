import { describe, expect, test, vi } from "vitest";
import { SqlError } from "#base/errors.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
const names = ["b", "d", "n", "r"];

/** What becomes of the request that would commit the transaction. Its answer never comes. */
type Fate = "lost" | "done" | "late";

/** A commit with too many writes for its anchor to decide it in one step. */
const fillers = Array.from({ length: 3_000 }, (_, at) => `c${at}`);

/**
 * Node 3 has written in two ranges, and its commit has got 40003. Where it has written ahead, its last renewal lasts for long, because
 * renewals were slow.
 */
async function unknownCommit(fate: Fate, way: "written ahead" | "plain") {
  const cluster = new SimCluster(71);
  const { time } = cluster;
  await cluster.bootstrap(3);
  await time.run(cluster.node(1).running.cluster.splits.splitAt(key("m")));
  const transaction = cluster.kv(3).begin();
  for (const name of names) transaction.insert(key(name), Buffer.from("loaded"));
  if (way === "plain") {
    for (const name of fillers) transaction.put(key(name), Buffer.from(name));
  } else {
    await time.run(transaction.writeAhead({ start: key("a"), end: key("z") }));
    for (const { disk } of cluster.upNodes) disk.syncMsMin = disk.syncMsMax = 2_500;
    await time.runFor(30_000);
  }
  const late: (() => unknown)[] = [];
  const anchor = { isReachable: true };
  for (const { disk, running } of cluster.upNodes) {
    disk.syncMsMin = disk.syncMsMax = 1;
    const { stores } = running;
    const execute = stores.execute.bind(stores);
    vi.spyOn(stores, "execute").mockImplementation(async (rangeId, request, call) => {
      if (request.kind === "renew" && !anchor.isReachable)
        throw new SqlError("cannot_connect_now", "the range is unavailable");
      if (request.kind !== "end") return execute(rangeId, request, call);
      // A plain commit would have expired by itself before it has stopped asking.
      if (way === "plain" && !anchor.isReachable) throw new SqlError("disk_full", "no room");
      anchor.isReachable = false;
      if (fate === "late") late.push(() => execute(rangeId, request));
      if (fate === "done") await execute(rangeId, request, call);
      return { kind: "unknown" };
    });
  }
  await expect(time.run(transaction.commit())).rejects.toMatchObject({
    condition: "statement_completion_unknown",
  });
  await time.runFor(1_000);
  anchor.isReachable = true;
  const values = async () => {
    const found = await time.run(cluster.kv(2).begin().getMany(names.map(key)));
    return found.map((value) => value && Buffer.from(value).toString());
  };
  const intentCount = () =>
    cluster.upNodes.reduce((sum, { running }) => sum + running.store.intentCount, 0);
  return { cluster, time, late, values, intentCount };
}

describe.each(["written ahead", "plain"] as const)("a commit that has got 40003, %s", (way) => {
  test("holds writers up no longer than its anchor is out of reach", async () => {
    const { cluster, time, values } = await unknownCommit("lost", way);
    const startMs = time.nowMs;
    const writer = cluster.kv(1).begin();
    writer.put(key("r"), Buffer.from("later"));
    expect(await time.run(writer.commit())).toMatchObject({ kind: "committed" });
    expect(time.nowMs - startMs).toBeLessThan(2_000);
    expect(await values()).toEqual([undefined, undefined, undefined, "later"]);
  });

  test("stays whole if it has taken place, and is cleaned up", async () => {
    const { time, values, intentCount } = await unknownCommit("done", way);
    expect(await time.runUntil(() => intentCount() === 0, 2_000)).toBe(true);
    expect(await values()).toEqual(names.map(() => "loaded"));
  });

  test("is not made by a request that comes after its end", async () => {
    const { time, late, values, intentCount } = await unknownCommit("late", way);
    expect(await time.runUntil(() => intentCount() === 0, 2_000)).toBe(true);
    const answers = await time.run(Promise.all(late.map((send) => send())));
    expect(answers).toContainEqual({ kind: "expired" });
    expect(await values()).toEqual(names.map(() => undefined));
  });
});
