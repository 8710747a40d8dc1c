import { describe, expect, test } from "vitest";
import { containsKey } from "#base/spans.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import {
  forUpdate,
  isDoneWithin,
  key,
  lock,
  put,
  readCommitted,
  text,
  threeRanges,
} from "#testing/locking-clients.ts";
import type { BeginOptions } from "./api.ts";
import type { DistributedKv } from "./distributed-kv.ts";

const repeatableRead = { isolation: "repeatableRead" } as const;
const serializationFailure = { condition: "serialization_failure" };

describe("a locked key", () => {
  test("is there at once where the lease is, unless somebody is in the way or the snapshot must move", async () => {
    const cluster = await threeRanges(30);
    const { time } = cluster;
    const kv = cluster.kv(1);
    await time.run(put(kv, { a: "1", b: "1" }));
    await time.run(kv.begin().get(key("a")));
    const [first, second] = [kv.begin(readCommitted), kv.begin(readCommitted)];
    expect(first.lockNow(key("a"), forUpdate)?.values.map(text)).toEqual(["1"]);
    expect(second.lockNow(key("a"), forUpdate)).toBeUndefined();
    expect(cluster.kv(2).begin().lockNow(key("b"), forUpdate)).toBeUndefined();
    const waiting = lock(second, "a");
    expect(await isDoneWithin(cluster, waiting, 1_000)).toBe(false);

    await time.run(put(kv, { b: "2" }));
    expect(first.lockNow(key("b"), forUpdate)).toBeUndefined();
    expect((await time.run(lock(first, "b"))).values).toEqual(["2"]);
    first.put(key("a"), Buffer.from("3"));
    expect(first.lockNow(key("a"), forUpdate)?.values.map(text)).toEqual(["3"]);
    await time.run(first.commit());
    expect((await time.run(waiting)).values).toEqual(["3"]);
  });

  test("is waited for by those who lock it, who then see what was committed", async () => {
    const cluster = await threeRanges(31);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "1", b: "1" }));
    const first = cluster.kv(1).begin(readCommitted);
    const second = cluster.kv(2).begin(readCommitted);
    expect((await time.run(lock(first, "ba"))).values).toEqual(["1", "1"]);
    const waiting = lock(second, "a");
    expect(await isDoneWithin(cluster, waiting, 2_000)).toBe(false);
    const lists = [1, 2, 3].map((node) => cluster.kv(node).locks.locksHere(10));
    const locks = (await Promise.all(lists)).flatMap((list) => list.locks);
    const seen = locks.map((each) => {
      return `${each.key.subarray(2).toString()} ${each.owner.nodeId} ${each.isGranted}`;
    });
    expect(seen).toEqual(["a 1 true", "a 2 false", "b 1 true"]);
    expect(cluster.kv(2).locks.waitsHere()).toMatchObject([
      { key: key("a"), strength: "update", blockers: [{ nodeId: 1 }] },
    ]);
    first.put(key("a"), Buffer.from("2"));
    await time.run(first.commit());
    expect(await time.run(waiting)).toMatchObject({ values: ["2"], isStale: false });
    second.put(key("a"), Buffer.from("3"));
    await time.run(second.commit());
    expect(text(await time.run(cluster.kv(3).begin().get(key("a"))))).toBe("3");
  });

  test.each(["2", undefined])(
    "passes on as %s while a commit across ranges is still being resolved",
    async (value) => {
      const cluster = await threeRanges(31);
      const { time } = cluster;
      const kv = cluster.kv(1);
      await time.run(put(kv, { q: "1" }));
      const [first, second] = [kv.begin(readCommitted), kv.begin(readCommitted)];
      await time.run(lock(first, "q"));
      const { store } = cluster.node(1).running;
      const lockAgain = () =>
        lock(second, "q").then(({ values }) => ({
          values,
          isIntent: store.intentAt(key("q")) !== undefined,
        }));
      first.put(key("a"), Buffer.from("2"));
      if (value === undefined) first.remove(key("q"));
      else first.put(key("q"), Buffer.from(value));
      // A key that somebody waits for by now would be the anchor, and no intent.
      const committed = first.commit();
      await time.runFor(0.1);
      const waiting = lockAgain();
      await time.run(committed);
      expect(await time.run(waiting)).toEqual({ values: [value], isIntent: true });
      second.put(key("q"), Buffer.from("3"));
      expect(await time.run(second.commit())).toMatchObject({ kind: "committed" });
      expect(text(await time.run(cluster.kv(2).begin().get(key("q"))))).toBe("3");
    },
  );

  test("is waited for by commits, in one range and across ranges, whatever they knew of it", async () => {
    const cluster = await threeRanges(32);
    const { time } = cluster;
    const holder = cluster.kv(1).begin();
    await time.run(lock(holder, "ak"));
    const commits = [{ a: "one range" }, { b: "two", k: "ranges" }].map((entries) =>
      put(cluster.kv(2), entries),
    );
    for (const commit of commits) {
      expect(await isDoneWithin(cluster, commit, 1_500)).toBe(false);
    }
    // What does not concern the locks goes on, also beside the commit that waits.
    await time.run(put(cluster.kv(3), { b: "1", c: "1" }));
    expect(text(await time.run(cluster.kv(3).begin().get(key("b"))))).toBe("1");
    holder.rollback();
    await time.run(Promise.all(commits));
    const values = await time.run(
      cluster
        .kv(3)
        .begin()
        .getMany([key("a"), key("b"), key("k")]),
    );
    expect(values.map(text)).toEqual(["one range", "two", "ranges"]);
  });

  test("is refused or left out at once when that is wanted", async () => {
    const cluster = await threeRanges(33);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "1", b: "2", k: "3" }));
    const holder = cluster.kv(1).begin();
    await time.run(lock(holder, "b"));
    const other = cluster.kv(2).begin(readCommitted);
    const startMs = time.nowMs;
    expect(await time.run(lock(other, "kba", { conflict: "skip" }))).toEqual({
      values: ["3", undefined, "1"],
      skipped: new Set([1]),
      isStale: false,
    });
    const refused = { condition: "lock_not_available" };
    await expect(time.run(lock(other, "b", { conflict: "fail" }))).rejects.toMatchObject(refused);
    expect(time.nowMs - startMs).toBeLessThan(100);
    await expect(time.run(lock(other, "b", { timeoutMs: 700 }))).rejects.toMatchObject(refused);
    expect(time.nowMs - startMs).toBeGreaterThanOrEqual(700);
    expect(time.nowMs - startMs).toBeLessThan(900);
  });

  test("may be changed and not removed while it is only kept there", async () => {
    const cluster = await threeRanges(34);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "1" }));
    const child = cluster.kv(1).begin(readCommitted);
    await time.run(lock(child, "a", { strength: "keyShare" }));
    await time.run(put(cluster.kv(2), { a: "2" }));
    const remover = cluster.kv(2).begin();
    remover.remove(key("a"));
    const removed = remover.commit();
    expect(await isDoneWithin(cluster, removed, 1_000)).toBe(false);
    child.put(key("k"), Buffer.from("child of a"));
    await time.run(child.commit());
    await time.run(removed);
  });

  test.each(["locks", "reads"] as const)(
    "may change, but not go, for a serializable transaction that %s it to know that it exists",
    async (how) => {
      const cluster = await threeRanges(34);
      const { time } = cluster;
      await time.run(put(cluster.kv(1), { a: "1" }));
      const keep = async () => {
        const keeper = cluster.kv(2).begin();
        if (how === "locks") {
          await lock(keeper, "a", { strength: "keyShare", onlyExistence: true });
        } else {
          await keeper.getMany([key("a")], { isUnchecked: true });
          keeper.keep([key("a")]);
        }
        keeper.put(key("k"), Buffer.from("child of a"));
        return keeper;
      };
      const first = await time.run(keep());
      await time.run(put(cluster.kv(3), { a: "2" }));
      expect((await time.run(first.commit())).kind).toBe("committed");

      const second = await time.run(keep());
      // A lock is lost with its leaseholder.
      cluster.crash(1);
      const remover = cluster.kv(3).begin();
      remover.remove(key("a"));
      await time.run(remover.commit());
      await expect(time.run(second.commit())).rejects.toMatchObject(serializationFailure);
    },
  );

  /** On a busy machine, clients got 40001 under READ COMMITTED: others had taken over what they had locked. */
  test("stays locked while the client's node is silent for some seconds", async () => {
    const cluster = await threeRanges(38);
    const { time, network } = cluster;
    await time.run(put(cluster.kv(1), { a: "1" }));
    const holder = cluster.kv(3).begin(readCommitted);
    await time.run(lock(holder, "a"));
    holder.put(key("a"), Buffer.from("2"));
    const mute = { ...calmLink, dropProbability: 1 };
    for (const other of [1, 2]) network.setLinkFaults(3, other, mute);
    await time.runFor(2_500);
    const waiting = lock(cluster.kv(1).begin(readCommitted), "a");
    expect(await isDoneWithin(cluster, waiting, 1_000)).toBe(false);
    for (const other of [1, 2]) network.setLinkFaults(3, other, calmLink);
    expect(await time.run(holder.commit())).toMatchObject({ kind: "committed" });
    expect((await time.run(waiting)).values).toEqual(["2"]);
  });

  test("stays locked when its lease goes to another node", async () => {
    const cluster = await threeRanges(37);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "1" }));
    const holder = cluster.kv(3).begin(readCommitted);
    await time.run(lock(holder, "a"));
    const waiting = lock(cluster.kv(2).begin(readCommitted), "a");
    await time.runFor(50);
    const from = cluster.leaseholder(1) ?? 0;
    const to = from === 2 ? 1 : 2;
    expect(cluster.node(from).running.stores.replica(1)?.transferLease(to)).toBe(true);
    expect(await time.runUntil(() => cluster.leaseholder(1) === to, 5_000)).toBe(true);
    expect(await isDoneWithin(cluster, waiting, 1_000)).toBe(false);
    holder.put(key("a"), Buffer.from("2"));
    await time.run(holder.commit());
    expect((await time.run(waiting)).values).toEqual(["2"]);
  });

  test("stays locked when its range is split and the new half gets another leaseholder at once", async () => {
    for (const seed of [100, 101, 102]) {
      const cluster = await threeRanges(seed);
      const { time } = cluster;
      await time.run(put(cluster.kv(1), { f: "1" }));
      const holder = cluster.kv(3).begin(readCommitted);
      await time.run(lock(holder, "f"));
      const from = cluster.leaseholder(1) ?? 0;
      const to = from === 2 ? 1 : 2;
      const {
        stores,
        cluster: { splits },
      } = cluster.node(from).running;
      // What comes later may be there earlier.
      cluster.network.setLinkFaults(from, to, { ...calmLink, delayMsMax: 20 });
      const split = splits.splitAt(key("d"));
      let rangeId = 0;
      const isHandedOver = (): boolean => {
        const right = stores.replicas.find(({ descriptor }) => {
          return descriptor !== undefined && containsKey(descriptor.span, key("f"));
        });
        rangeId = right?.rangeId ?? 0;
        return rangeId !== 1 && right?.isLeaseholder === true && right.transferLease(to);
      };
      expect(await time.runUntil(isHandedOver, 5_000)).toBe(true);
      await time.run(split);
      await time.runFor(50);
      expect(await time.runUntil(() => cluster.leaseholder(rangeId) === to, 5_000)).toBe(true);
      const other = cluster.kv(2).begin(readCommitted);
      const { skipped } = await time.run(lock(other, "f", { conflict: "skip" }));
      expect(skipped).toEqual(new Set([0]));
    }
  });

  test("is not held by a commit that waits for an earlier key", async () => {
    const cluster = await threeRanges(39);
    const { time } = cluster;
    const [early, late] = [cluster.kv(2).begin(readCommitted), cluster.kv(3).begin(readCommitted)];
    await time.run(lock(late, "c"));
    const committing = put(cluster.kv(1), { a: "1", c: "1" });
    await time.runFor(50);
    await time.run(lock(early, "a"));
    // The commit gets the later key, and then meets the lock of the earlier one.
    late.rollback();
    await time.runFor(50);
    expect(await isDoneWithin(cluster, lock(early, "c"), 100)).toBe(true);
    early.rollback();
    await time.run(committing);
  });

  test("stays locked when its range becomes part of another node's", async () => {
    const cluster = await threeRanges(38);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { k: "1" }));
    const right = cluster.node(1).running.stores.replicas.find(({ descriptor }) => {
      return descriptor !== undefined && containsKey(descriptor.span, key("k"));
    });
    const rangeId = right?.rangeId ?? 0;
    const from = cluster.leaseholder(rangeId) ?? 0;
    const to = cluster.leaseholder(1) === 2 ? 3 : 2;
    cluster.node(from).running.stores.replica(rangeId)?.transferLease(to);
    expect(await time.runUntil(() => cluster.leaseholder(rangeId) === to, 5_000)).toBe(true);
    const holder = cluster.kv(1).begin(readCommitted);
    await time.run(lock(holder, "k"));
    // The right range's leaseholder learns of the merge last.
    const heir = cluster.leaseholder(1) ?? 0;
    cluster.network.setLinkFaults(heir, to, { ...calmLink, delayMsMin: 40, delayMsMax: 40 });
    const merged = await time.run(cluster.node(1).running.cluster.merges.merge(1));
    expect(merged.kind).toBe("done");
    const replica = cluster.node(heir).running.stores.replica(1);
    await time.runUntil(
      () => replica?.descriptor !== undefined && containsKey(replica.descriptor.span, key("k")),
      5_000,
    );
    const looker = cluster.kv(heir).begin(readCommitted);
    expect((await time.run(lock(looker, "k", { conflict: "skip" }))).skipped.size).toBe(1);
    const waiting = lock(cluster.kv(2).begin(readCommitted), "k");
    expect(await isDoneWithin(cluster, waiting, 1_000)).toBe(false);
    holder.rollback();
    expect((await time.run(waiting)).values).toEqual(["1"]);
  });

  test("can be had within a second or so when a merge is given up because the other lease has moved", async () => {
    const cluster = await threeRanges(40);
    const { time } = cluster;
    const holder = cluster.leaseholder(1) ?? 0;
    const { stores, cluster: parts } = cluster.node(holder).running;
    void parts.merges.merge(1);
    const frozen = () => stores.replicas.find(({ freeze }) => freeze !== undefined);
    expect(await time.runUntil(() => frozen() !== undefined, 1_000)).toBe(true);
    const start = frozen()?.descriptor?.span.start ?? expect.fail("no range is frozen");
    expect(stores.replica(1)?.transferLease((holder % 3) + 1)).toBe(true);
    const locking = cluster.kv(holder).begin(readCommitted).lock([start], forUpdate);
    expect(await isDoneWithin(cluster, locking, 1_500)).toBe(true);
  });

  test("is free soon after its holder's node or client is gone", async () => {
    const cluster = await threeRanges(35);
    const { time } = cluster;
    const dead = cluster.kv(3).begin();
    await time.run(lock(dead, "a"));
    cluster.crash(3);
    const startMs = time.nowMs;
    await time.run(lock(cluster.kv(2).begin(), "a"));
    expect(time.nowMs - startMs).toBeLessThan(10_000);
  });

  describe.each(["serializable", "repeatableRead", "readCommitted"] as const)(
    "whose lock was lost with its leaseholder, under %s",
    (isolation) => {
      async function loseLock() {
        const cluster = await threeRanges(36);
        const { time } = cluster;
        await time.run(put(cluster.kv(1), { a: "1" }));
        const first = cluster.kv(2).begin({ isolation });
        await time.run(lock(first, "a"));
        cluster.crash(1);
        return { time, first, other: cluster.kv(3) };
      }

      test("has no lost update", async () => {
        const { time, first, other } = await loseLock();
        await time.run(put(other, { a: "2" }));
        first.beginStatement();
        if (isolation === "readCommitted") {
          expect(text(await time.run(first.get(key("a"))))).toBe("2");
        }
        first.put(key("a"), Buffer.from("lost"));
        // What has read it again since then did so at a snapshot after that change.
        const reason = isolation === "readCommitted" ? "had locked" : "after the snapshot";
        await expect(time.run(first.commit())).rejects.toMatchObject({
          ...serializationFailure,
          fields: { detail: expect.stringContaining(reason) as string },
        });
      });

      test("is not inserted anew after another has deleted it", async () => {
        const { time, first, other } = await loseLock();
        const second = other.begin();
        second.remove(key("a"));
        await time.run(second.commit());
        first.insert(key("a"), Buffer.from("2"));
        await expect(time.run(first.commit())).rejects.toMatchObject(serializationFailure);
      });
    },
  );
});

describe("a locked table", () => {
  const tableId = 128;

  test("has those wait who write to it or lock its rows, in every range, and nobody else", async () => {
    const cluster = await threeRanges(71);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "1", k: "1", x: "1" }));
    const holder = cluster.kv(1).begin(readCommitted);
    expect(await time.run(holder.lockTable(tableId, { timeoutMs: 0 }))).toBe(true);
    const reader = cluster.kv(2).begin(readCommitted);
    expect(text(await time.run(reader.get(key("x"))))).toBe("1");
    const [locker, second] = [cluster.kv(3).begin(readCommitted), cluster.kv(2).begin()];
    const waiting = [
      put(cluster.kv(2), { b: "new" }),
      put(cluster.kv(3), { a: "two", x: "ranges" }),
      lock(locker, "k").then(() => {
        locker.rollback();
      }),
      second.lockTable(tableId, { timeoutMs: 0 }).then(() => {
        second.rollback();
      }),
    ];
    for (const each of waiting) expect(await isDoneWithin(cluster, each, 1_000)).toBe(false);
    const other = cluster.kv(2).begin();
    other.put(Uint8Array.of(2, tableId + 1, 1), Buffer.from("another table"));
    await time.run(other.commit());
    const impatient = lock(cluster.kv(2).begin(), "a", { timeoutMs: 300 });
    await expect(time.run(impatient)).rejects.toMatchObject({ condition: "lock_not_available" });
    holder.put(key("c"), Buffer.from("its own"));
    await time.run(holder.commit());
    await time.run(Promise.all(waiting));
  });

  test("can be shared, and then keeps out writers until nobody has it", async () => {
    const cluster = await threeRanges(74);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "1", x: "1" }));
    const first = cluster.kv(1).begin(readCommitted);
    const second = cluster.kv(2).begin(readCommitted);
    const sole = cluster.kv(3).begin(readCommitted);
    expect(await time.run(first.lockTable(tableId, { timeoutMs: 0, strength: "tableShare" }))).toBe(
      true,
    );
    expect(
      await time.run(second.lockTable(tableId, { timeoutMs: 0, strength: "tableShare" })),
    ).toBe(true);
    const writing = put(cluster.kv(3), { x: "2" });
    const locking = sole.lockTable(tableId, { timeoutMs: 0 });
    expect(await isDoneWithin(cluster, writing, 1_000)).toBe(false);
    first.rollback();
    expect(await isDoneWithin(cluster, writing, 1_000)).toBe(false);
    expect(await isDoneWithin(cluster, locking, 1_000)).toBe(false);
    second.rollback();
    expect(await time.run(locking)).toBe(true);
    sole.rollback();
    await time.run(writing);
  });

  test("shows all that was written by then, and has it stay so", async () => {
    const cluster = await threeRanges(72);
    const { time } = cluster;
    let isOver = false;
    let count = 0;
    const write = async (node: number) => {
      for (; !isOver; count++) {
        await put(cluster.kv(node), { [`a${node}`]: `${count}`, [`k${node}`]: `${count}` });
      }
    };
    const writers = [1, 2, 3].map(write);
    await time.runFor(100);
    for (const isolation of ["serializable", "repeatableRead", "readCommitted"] as const) {
      const before = count;
      const holder = cluster.kv(2).begin({ isolation });
      // The snapshot is there before the lock, and has to follow.
      await time.run(holder.get(key("z")));
      expect(await time.run(holder.lockTable(tableId, { timeoutMs: 0 }))).toBe(true);
      const all = { start: key("a"), end: key("l") };
      expect((await time.run(holder.scan(all))).rest?.start).toEqual(key("h"));
      holder.watch(all);
      await time.runFor(500);
      holder.put(key("copy"), Buffer.from("of all"));
      await time.run(holder.commit());
      await time.runFor(200);
      expect(count).toBeGreaterThan(before);
    }
    isOver = true;
    await time.run(Promise.all(writers));
  });

  test("is free soon after its holder's node is gone", async () => {
    const cluster = await threeRanges(73);
    const { time } = cluster;
    await time.run(cluster.kv(3).begin().lockTable(tableId, { timeoutMs: 0 }));
    const waiting = put(cluster.kv(2), { a: "1", k: "1" });
    expect(await isDoneWithin(cluster, waiting, 1_000)).toBe(false);
    cluster.crash(3);
    expect(await isDoneWithin(cluster, waiting, 10_000)).toBe(true);
  });
});

describe("read committed", () => {
  const counter = async (kv: DistributedKv) => {
    const transaction = kv.begin(readCommitted);
    const { values } = await lock(transaction, "n", { strength: "noKeyUpdate" });
    transaction.put(key("n"), Buffer.from(String(Number(values[0] ?? 0) + 1)));
    await transaction.commit();
  };

  test("counts from everywhere at once without an error", async () => {
    const cluster = await threeRanges(41);
    const clients = [1, 2, 3].flatMap((node) =>
      Array.from({ length: 5 }, async () => {
        for (let times = 0; times < 10; times++) await counter(cluster.kv(node));
      }),
    );
    await cluster.time.run(Promise.all(clients));
    const value = await cluster.time.run(cluster.kv(1).begin().get(key("n")));
    expect(text(value)).toBe("150");
  });

  test("sees what is committed when a statement begins, and nothing newer within it", async () => {
    const cluster = await threeRanges(42);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "1", k: "1" }));
    const reader = cluster.kv(2).begin(readCommitted);
    const both = async () => {
      reader.beginStatement();
      const a = text(await time.run(reader.get(key("a"))));
      // So late that it cannot have been before the statement by any node's clock.
      await time.runFor(300);
      await time.run(put(cluster.kv(1), { k: `${Number(a) + 1}` }));
      return [a, text(await time.run(reader.get(key("k"))))];
    };
    expect(await both()).toEqual(["1", "1"]);
    await time.run(put(cluster.kv(3), { a: "2" }));
    expect(await both()).toEqual(["2", "2"]);
    reader.put(key("z"), Buffer.from("late"));
    await time.run(reader.commit());
  });

  test("is stale only once by a key that it keeps, however often others change it", async () => {
    const cluster = await threeRanges(43);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "1" }));
    const child = cluster.kv(1).begin(readCommitted);
    const runBeside = async (change: string) => {
      child.beginStatement();
      await time.run(child.get(key("a")));
      await time.runFor(300);
      await time.run(put(cluster.kv(2), { a: change }));
      return time.run(lock(child, "a", { strength: "keyShare" }));
    };
    expect((await runBeside("2")).isStale).toBe(true);
    expect(await runBeside("3")).toMatchObject({ values: ["2"], isStale: false });
    await time.run(child.commit());
  });

  test("tells when a key that is locked is newer than what the statement has read", async () => {
    const cluster = await threeRanges(43);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "1", b: "1" }));
    const late = cluster.kv(1).begin(readCommitted);
    await time.run(late.getMany([key("a"), key("b")]));
    await time.run(put(cluster.kv(2), { a: "2" }));
    expect((await time.run(lock(late, "b"))).isStale).toBe(false);
    expect((await time.run(lock(late, "a"))).isStale).toBe(true);
    late.beginStatement();
    expect(await time.run(lock(late, "a"))).toMatchObject({ values: ["2"], isStale: false });
    late.put(key("a"), Buffer.from("3"));
    await time.run(late.commit());
  });
});

describe("repeatable read", () => {
  test("keeps its snapshot and checks only what it writes", async () => {
    const cluster = await threeRanges(51);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "on", k: "on" }));
    const begin = (node: number, options: BeginOptions) => cluster.kv(node).begin(options);
    const both = [begin(1, repeatableRead), begin(2, repeatableRead)];
    for (const each of both) {
      await time.run(each.getMany([key("a"), key("k")]));
      each.beginStatement();
    }
    const [first, second] = both;
    first?.put(key("a"), Buffer.from("off"));
    second?.put(key("k"), Buffer.from("off"));
    await time.run(Promise.all(both.map((each) => each.commit())));

    const [late, later] = [begin(1, repeatableRead), begin(2, repeatableRead)];
    for (const each of [late, later]) await time.run(each.get(key("a")));
    await time.run(put(cluster.kv(3), { a: "new" }));
    expect(text(await time.run(late.get(key("a"))))).toBe("off");
    late.put(key("a"), Buffer.from("lost"));
    await expect(time.run(late.commit())).rejects.toMatchObject(serializationFailure);
    await expect(time.run(lock(later, "a"))).rejects.toMatchObject(serializationFailure);
  });
});
