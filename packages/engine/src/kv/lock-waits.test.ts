import { describe, expect, test, vi } from "vitest";
import { advisoryLockKey } from "#base/keys.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import {
  forUpdate,
  isDoneWithin,
  key,
  lock,
  readCommitted,
  threeRanges,
} from "#testing/locking-clients.ts";
import type { SimCluster } from "#testing/sim-cluster.ts";
import type { KvTransaction } from "./api.ts";

describe("a circle of waits", () => {
  test("ends with 40P01 for the youngest, across nodes and ranges, within about a second", async () => {
    const cluster = await threeRanges(61);
    const { time } = cluster;
    const names = ["a", "k", "x"];
    const members: KvTransaction[] = [];
    for (const [at, name] of names.entries()) {
      const processId = 10 * (at + 1);
      const member = cluster.kv(at + 1).begin({ ...readCommitted, processId });
      await time.run(lock(member, name));
      await time.runFor(10);
      members.push(member);
    }
    const startMs = time.nowMs;
    const waits = members.map((each, at) => lock(each, names[(at + 1) % 3] ?? ""));
    await expect(time.run(waits.at(-1) ?? Promise.reject(new Error()))).rejects.toMatchObject({
      condition: "deadlock_detected",
      fields: {
        detail: expect.stringMatching(
          /^Process 30 on node 3 waits for ShareLock on transaction [0-9a-f]{32}; blocked by process 10 on node 1\.\nProcess 10 on node 1 waits .*; blocked by process 20 on node 2\.\nProcess 20 on node 2 waits .*; blocked by process 30 on node 3\.$/,
        ) as string,
      },
    });
    expect(time.nowMs - startMs).toBeLessThan(1_200);
    members[2]?.rollback();
    expect(await isDoneWithin(cluster, Promise.all(waits.slice(1, 2)), 1_000)).toBe(true);
    members[1]?.rollback();
    expect(await isDoneWithin(cluster, Promise.all(waits.slice(0, 1)), 1_000)).toBe(true);
  });

  test("is never seen where all lock in one order, and never stands where they do not", async () => {
    const cluster = await threeRanges(63);
    const random = new SimRandom(63);
    /** How many of these transactions were ended, each with some keys for longer than others look on. */
    const run = async (isOrdered: boolean) => {
      let ended = 0;
      const client = async (node: number) => {
        for (let left = 6; left > 0; left--) {
          const names = [..."abkxyz"].filter(() => random.chance(0.5));
          if (!isOrdered && random.chance(0.5)) names.reverse();
          const transaction = cluster.kv(node).begin(readCommitted);
          try {
            for (const name of names) {
              await lock(transaction, name);
              await cluster.node(node).running.runtime.clock.sleep(random.integer(150));
            }
          } catch (error) {
            expect(error).toMatchObject({ condition: "deadlock_detected" });
            ended++;
          }
          transaction.rollback();
        }
      };
      const clients = [1, 2, 3, 1, 2, 3].map(client);
      expect(await isDoneWithin(cluster, Promise.all(clients), 60_000)).toBe(true);
      await Promise.all(clients);
      return ended;
    };
    expect(await run(true)).toBe(0);
    expect(await run(false)).toBeGreaterThan(0);
  });

  test("is found where one of it only stands behind another in the queue for an advisory lock", async () => {
    const cluster = await threeRanges(68);
    const { time } = cluster;
    const behind = cluster.kv(1).begin(readCommitted);
    await time.run(lock(behind, "k"));
    await time.runFor(10);
    const writer = cluster.kv(2).begin(readCommitted);
    await time.runFor(10);
    const sharer = cluster.kv(3).begin(readCommitted);
    const advisory = [advisoryLockKey({ classId: 0, objectId: 1, isPair: false })];
    await time.run(sharer.lock(advisory, { ...forUpdate, strength: "share" }));
    const written = writer.lock(advisory, forUpdate);
    await time.runFor(50);
    const shared = behind.lock(advisory, { ...forUpdate, strength: "share" });
    await expect(time.run(lock(sharer, "k"))).rejects.toMatchObject({
      condition: "deadlock_detected",
    });
    sharer.rollback();
    await time.run(written);
    writer.rollback();
    await time.run(shared);
  });

  test("is found a moment later where one of it has just rolled back to a savepoint", async () => {
    const cluster = await threeRanges(69);
    const { time } = cluster;
    const older = cluster.kv(1).begin(readCommitted);
    await time.run(lock(older, "a"));
    await time.runFor(500);
    const younger = cluster.kv(2).begin(readCommitted);
    await time.run(lock(younger, "k"));
    const savepoint = younger.savepoint();
    await time.run(lock(younger, "x"));
    younger.rollbackTo(savepoint);
    const startMs = time.nowMs;
    const olderHasIt = lock(older, "k");
    await expect(time.run(lock(younger, "a"))).rejects.toMatchObject({
      condition: "deadlock_detected",
    });
    expect(time.nowMs - startMs).toBeLessThan(1_600);
    younger.rollback();
    await time.run(olderHasIt);
  });

  test("counts commits that wait for locks", async () => {
    const cluster = await threeRanges(62);
    const { time } = cluster;
    const older = cluster.kv(1).begin();
    await time.run(lock(older, "a"));
    await time.runFor(10);
    const younger = cluster.kv(2).begin();
    await time.run(lock(younger, "k"));
    older.put(key("k"), Buffer.from("1"));
    younger.put(key("a"), Buffer.from("2"));
    const committed = older.commit();
    await expect(time.run(younger.commit())).rejects.toMatchObject({
      condition: "deadlock_detected",
    });
    await time.run(committed);
  });
});

describe("a queue for one key", () => {
  /** Transactions of all nodes join it one after the other, and end as soon as they have the key. Each tells how it has fared. */
  async function queueUp(cluster: SimCluster, count: number, gapMs: number) {
    const outcomes: Promise<unknown>[] = [];
    for (let at = 0; at < count; at++) {
      const waiter = cluster.kv(1 + (at % 3)).begin(readCommitted);
      const outcome = lock(waiter, "a").then(() => "locked", String);
      outcomes.push(outcome.finally(() => waiter.rollback()));
      await cluster.time.runFor(gapMs);
    }
    return () => cluster.time.run(Promise.all(outcomes).then((all) => [...new Set(all)]));
  }

  test("is no circle when its lease moves, and it forms again in another order", async () => {
    const cluster = await threeRanges(64);
    const { time } = cluster;
    const holder = cluster.kv(3).begin(readCommitted);
    await time.run(lock(holder, "a"));
    const outcomes = await queueUp(cluster, 12, 70);
    for (const to of [2, 3, 1, 3, 2]) {
      cluster
        .node(cluster.leaseholder(1) ?? 0)
        .running.stores.replica(1)
        ?.transferLease(to);
      expect(await time.runUntil(() => cluster.leaseholder(1) === to, 5_000)).toBe(true);
      await time.runFor(1_130);
    }
    holder.rollback();
    expect(await outcomes()).toEqual(["locked"]);
  });

  test.each([0, 100, 200, 300])(
    "does not lead back to a holder that has given the key up at a savepoint, %i ms into a wait",
    async (delayMs) => {
      const cluster = await threeRanges(66);
      const { time } = cluster;
      const next = cluster.kv(1).begin(readCommitted);
      const last = cluster.kv(2).begin(readCommitted);
      await time.run(lock(last, "k"));
      await time.runFor(500);
      const former = cluster.kv(3).begin(readCommitted);
      const savepoint = former.savepoint();
      await time.run(lock(former, "a"));
      const nextHasIt = lock(next, "a");
      await time.runFor(10);
      const lastHasIt = lock(last, "a");
      await time.runFor(520 + delayMs);
      former.rollbackTo(savepoint);
      const formerHasIt = lock(former, "k");
      expect(await isDoneWithin(cluster, Promise.race([lastHasIt, formerHasIt]), 2_000)).toBe(
        false,
      );
      for (const [member, hasIt] of [
        [next, nextHasIt],
        [last, lastHasIt],
        [former, formerHasIt],
      ] as const) {
        await time.run(hasIt);
        member.rollback();
      }
    },
  );

  test("costs each of its transactions as few questions, however long it is", async () => {
    const cluster = await threeRanges(67);
    const holder = cluster.kv(1).begin(readCommitted);
    await cluster.time.run(lock(holder, "a"));
    const outcomes = await queueUp(cluster, 90, 5);
    const calls = vi.spyOn(cluster.node(2).running.calls, "call");
    await cluster.time.runFor(1_200);
    const questions = calls.mock.calls.filter(([, method]) => method === "locks.waits");
    // Thirty of them are on this node, and each looks every 400 ms.
    expect(questions.length).toBeGreaterThan(30);
    expect(questions.length).toBeLessThanOrEqual(30 * 3);
    holder.rollback();
    expect(await outcomes()).toEqual(["locked"]);
  });
});
