import { describe, expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { addMs } from "#base/hlc.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { key } from "#testing/range-transactions.ts";
import { TwoServedRanges, write } from "#testing/two-served-ranges.ts";
import type { KvTransaction } from "./api.ts";
import { anchorExpirationMs } from "./commit-at-anchor.ts";
import { lostDependency } from "./commit-errors.ts";

const committed = { kind: "committed" };
const serializationFailure = { condition: "serialization_failure" };
const readCommitted = { isolation: "readCommitted" } as const;
const forUpdate = { strength: "noKeyUpdate", conflict: "wait", timeoutMs: 0 } as const;
const before = { a: "0", b: undefined, x: "0" };
/** Range 1 has most of these writes, and so the anchor. */
const after = { a: "1", b: "1", x: "1" };

/** Stops the commit between its steps: x has an intent, and nothing is decided. `ended` is its outcome or error. */
async function halfWay(ranges: TwoServedRanges, transaction: KvTransaction) {
  let ended: Promise<unknown> = Promise.resolve();
  const held = await ranges.holdDecision(() => {
    ended = transaction.commit().catch((error: unknown) => error);
  });
  const { store } = ranges.cluster.node(ranges.cluster.leaseholder(2) ?? 1).running;
  expect(store.intentAt(key("x"))).toBeDefined();
  return { ...held, ended };
}

/** Log entries of both ranges until the commit is answered. */
async function entriesOf(ranges: TwoServedRanges, transaction: KvTransaction): Promise<number[]> {
  const [first, second] = [ranges.entries(1), ranges.entries(2)];
  const counted = transaction.commit().then((outcome) => {
    expect(outcome).toMatchObject(committed);
    return [ranges.entries(1) - first, ranges.entries(2) - second];
  });
  return ranges.cluster.time.run(counted);
}

describe("a small transaction over two ranges", () => {
  test.each([1, 2])("takes one log entry in each, from node %i", async (nodeId) => {
    const ranges = await TwoServedRanges.start(41);
    const transaction = ranges.cluster.kv(nodeId).begin();
    await ranges.cluster.time.run(transaction.getMany([key("a"), key("x")]));
    expect(await entriesOf(ranges, write(transaction, after))).toEqual([1, 1]);
    expect(await ranges.read("abx")).toEqual(after);
    expect(await ranges.becomesClean()).toBe(true);
  });

  test("has intents in both, and no new command or request, below cluster version 11", async () => {
    const ranges = await TwoServedRanges.start(42, 10);
    const [first, second] = [ranges.entries(1), ranges.entries(2)];
    const commits = ["cq", "dr", "es"].map(([left = "", right = ""]) =>
      ranges.writing(2, { [left]: "1", [right]: "1" }).commit(),
    );
    await ranges.cluster.time.run(Promise.all(commits));
    expect(await ranges.becomesClean()).toBe(true);
    // Each has a prewrite and a resolve in both ranges, and an end and a forget in the first.
    expect([ranges.entries(1) - first, ranges.entries(2) - second]).toEqual([3 * 4, 3 * 2]);
  });

  test("has its anchor at the key that was waited for", async () => {
    const ranges = await TwoServedRanges.start(43);
    const { cluster } = ranges;
    const [first, second] = [
      cluster.kv(1).begin(readCommitted),
      cluster.kv(1).begin(readCommitted),
    ];
    await cluster.time.run(first.lock([key("x")], forUpdate));
    const waiting = second.lock([key("x")], forUpdate);
    await cluster.time.runFor(1);
    const held = await ranges.holdDecision(() => void write(first, after).commit());
    expect(held.request).toMatchObject({ writes: [{ key: key("x") }] });
    void held.release();
    expect((await cluster.time.run(waiting)).values).toEqual([Buffer.from("1")]);
  });

  test("has its anchor where it has read, if no other range could check that", async () => {
    const ranges = await TwoServedRanges.start(44);
    const transaction = ranges.cluster.kv(2).begin();
    await ranges.cluster.time.run(transaction.get(key("y")));
    const held = await ranges.holdDecision(() => void write(transaction, after).commit());
    expect(held.request).toMatchObject({ writes: [{ key: key("x") }] });
  });

  test("has intents in both if it has read in both, on another node than its own", async () => {
    const ranges = await TwoServedRanges.start(45);
    const transaction = ranges.cluster.kv(2).begin();
    await ranges.cluster.time.run(transaction.getMany([key("c"), key("y")]));
    expect(await entriesOf(ranges, write(transaction, after))).toEqual([2, 1]);
  });

  test("does not count on the intent of a new key for having read that it was not there", async () => {
    const ranges = await TwoServedRanges.start(46);
    const { time } = ranges.cluster;
    const transaction = ranges.cluster.kv(1).begin();
    await time.run(transaction.get(key("y")));
    for (const y of ["1", undefined]) await time.run(ranges.writing(2, { y }).commit());
    write(transaction, { a: "1", b: "1" }).insert(key("y"), Buffer.from("2"));
    await expect(time.run(transaction.commit())).rejects.toMatchObject(serializationFailure);
  });
});

describe("between the intents and the decision", () => {
  test.each([
    ["read in the anchor's range", "c"],
    ["read in the other range", "y"],
    ["to be written in the anchor's range", "a"],
  ])("a change of what was %s fails the commit", async (_, name) => {
    const ranges = await TwoServedRanges.start(51);
    const { time } = ranges.cluster;
    const transaction = ranges.cluster.kv(1).begin();
    await time.run(transaction.getMany(["c", "y"].map(key)));
    const { release, ended } = await halfWay(ranges, write(transaction, after));
    await time.run(ranges.writing(2, { [name]: "other" }).commit());
    void release();
    expect(await time.run(ended)).toMatchObject(serializationFailure);
    expect(await ranges.read("bx")).toEqual({ b: undefined, x: "0" });
    expect(await ranges.becomesClean()).toBe(true);
  });

  test("a change of what was read is found although that lease has moved", async () => {
    const ranges = await TwoServedRanges.start(52);
    const { time } = ranges.cluster;
    const transaction = ranges.cluster.kv(1).begin();
    await time.run(transaction.getMany(["c", "y"].map(key)));
    const { release, ended } = await halfWay(ranges, write(transaction, after));
    await ranges.serveFrom(2, 2);
    await time.run(ranges.writing(2, { y: "other" }).commit());
    void release();
    expect(await time.run(ended)).toMatchObject(serializationFailure);
    expect(await ranges.read("abx")).toEqual(before);
  });

  const events: Record<string, (ranges: TwoServedRanges) => Promise<unknown>> = {
    "the anchor's lease moves": (ranges) => ranges.serveFrom(1, 3),
    "the other lease moves": (ranges) => ranges.serveFrom(2, 3),
    "a split divides the anchor's writes": (ranges) => ranges.split("b"),
    "a split takes the anchor's writes away": (ranges) => ranges.split("0"),
    "a split takes the intent away": (ranges) => ranges.split("w"),
    "the ranges are merged": ({ cluster }) =>
      cluster.time.run(cluster.node(1).running.cluster.merges.merge(1)),
    "the transaction expires": ({ cluster }) => cluster.time.runFor(anchorExpirationMs + 100),
  };
  test.each(Object.entries(events))("%s, and it commits all the same", async (_, event) => {
    for (const nodeId of [1, 2]) {
      const ranges = await TwoServedRanges.start(53);
      const { release, ended } = await halfWay(ranges, ranges.writing(nodeId, after));
      await event(ranges);
      void release();
      expect(await ranges.cluster.time.run(ended)).toMatchObject(committed);
      expect(await ranges.read("abx")).toEqual(after);
      expect(await ranges.becomesClean(5_000)).toBe(true);
    }
  });

  test("a lock on a key of the anchor's range is waited for without intents", async () => {
    const ranges = await TwoServedRanges.start(54);
    const { time } = ranges.cluster;
    const { release, ended } = await halfWay(ranges, ranges.writing(2, after));
    const holder = ranges.cluster.kv(3).begin(readCommitted);
    await time.run(holder.lock([key("a")], forUpdate));
    void release();
    expect(await ranges.becomesClean(100)).toBe(true);
    holder.rollback();
    expect(await time.run(ended)).toMatchObject(committed);
    expect(await ranges.read("abx")).toEqual(after);
  });

  test("a reader of the intent waits for the decision, and sees all or nothing", async () => {
    const ranges = await TwoServedRanges.start(55);
    const { time } = ranges.cluster;
    const { release } = await halfWay(ranges, ranges.writing(2, after));
    let isRead = false;
    const reading = ranges.cluster.kv(3).begin().getMany(["a", "x"].map(key));
    void reading.then(() => (isRead = true));
    await time.runFor(300);
    expect(isRead).toBe(false);
    void release();
    const [a, x] = await time.run(reading);
    expect(a).toEqual(x);
  });

  test("of two that have an intent on each other's anchor key, one goes first", async () => {
    const ranges = await TwoServedRanges.start(56);
    const { time } = ranges.cluster;
    const older = await halfWay(ranges, ranges.writing(2, after));
    const younger = ranges.writing(3, { a: "2", x: "2", y: "2" }).commit();
    younger.catch(() => {});
    const { store } = ranges.cluster.node(1).running;
    expect(await time.runUntil(() => store.intentAt(key("a")) !== undefined, 100)).toBe(true);
    void older.release();
    await expect(time.run(younger)).rejects.toMatchObject(serializationFailure);
    expect(await time.run(older.ended)).toMatchObject(committed);
    expect(await ranges.read("abxy")).toEqual(after);
  });
});

describe("when the coordinator dies", () => {
  test("before the decision, the transaction is aborted at its expiration, for good", async () => {
    const ranges = await TwoServedRanges.start(61);
    const { release } = await halfWay(ranges, ranges.writing(2, after));
    ranges.cluster.crash(2);
    await ranges.cluster.time.run(ranges.writing(3, { x: "other" }).commit());
    expect(await ranges.cluster.time.run(release())).toMatchObject({ kind: "tooLate" });
    expect(await ranges.read("abx")).toEqual({ ...before, x: "other" });
  });

  test("and starts again, its last request may still commit, so nobody calls it aborted", async () => {
    const ranges = await TwoServedRanges.start(62);
    const { cluster } = ranges;
    const { release } = await halfWay(ranges, ranges.writing(2, after));
    const { incarnation } = cluster.node(2).running.liveness;
    cluster.crash(2);
    await cluster.start(2);
    const { liveness } = cluster.node(1).running;
    const hasEnded = () => liveness.fateOf({ nodeId: 2, incarnation }) === "ended";
    expect(await cluster.time.runUntil(hasEnded, 1_500)).toBe(true);
    const overwriting = ranges.writing(3, { x: "other" }).commit();
    await cluster.time.runFor(50);
    const answer = await cluster.time.run(release());
    assert(answer.kind === "committed", "the request has not committed");
    await cluster.time.run(overwriting);
    const past = cluster.kv(3).begin({ asOf: answer.timestamp });
    const values = await cluster.time.run(past.getMany(["a", "x"].map(key)));
    expect(values).toEqual([Buffer.from("1"), Buffer.from("1")]);
  });

  test("after the decision, the record tells of it, also behind a split and a new lease", async () => {
    const ranges = await TwoServedRanges.start(63);
    const { release } = await halfWay(ranges, ranges.writing(2, after));
    ranges.cluster.crash(2);
    expect(await ranges.cluster.time.run(release())).toMatchObject(committed);
    await ranges.split("0");
    await ranges.cluster.start(2);
    await ranges.cluster.time.runFor(anchorExpirationMs);
    ranges.cluster.crash(1);
    expect(await ranges.read("abx")).toEqual(after);
    expect(await ranges.becomesClean(90_000)).toBe(true);
  });
});

describe("a decision", () => {
  test.each([
    ["is found by its repetition", false],
    ["is found although the leaseholder has died", true],
  ])("whose answer is lost %s", async (_, dies) => {
    const ranges = await TwoServedRanges.start(71);
    const { time, network } = ranges.cluster;
    const { release, ended } = await halfWay(ranges, ranges.writing(2, after));
    network.block(1, 2);
    const first = await time.run(release());
    await time.runFor(100);
    if (dies) ranges.cluster.crash(1);
    network.heal();
    expect(await time.run(ended)).toEqual(first);
    expect(await ranges.read("abx")).toEqual(after);
  });

  test("whose answer is lost is found although its writes have been split", async () => {
    const ranges = await TwoServedRanges.start(72);
    const { time, network } = ranges.cluster;
    const { release, ended } = await halfWay(ranges, ranges.writing(2, after));
    network.block(1, 2);
    const first = await time.run(release());
    await ranges.split("b");
    network.heal();
    expect(await time.run(ended)).toEqual(first);
    expect(await ranges.read("abx")).toEqual(after);
  });

  test("that is lost with the leaseholder is made again", async () => {
    const ranges = await TwoServedRanges.start(73);
    const { ended } = await halfWay(ranges, ranges.writing(2, after));
    ranges.cluster.crash(1);
    expect(await ranges.cluster.time.run(ended)).toMatchObject(committed);
    expect(await ranges.read("abx")).toEqual(after);
  });

  test("that nobody can tell of is 40003, and its intents stay", async () => {
    const ranges = await TwoServedRanges.start(74);
    const { time, network } = ranges.cluster;
    await ranges.serveFrom(2, 2);
    const transaction = ranges.writing(2, after);
    const { release, ended } = await halfWay(ranges, transaction);
    network.partition([[1, 3], [2]]);
    expect(await time.run(release())).toMatchObject(committed);
    expect(await time.run(ended)).toMatchObject({ condition: "statement_completion_unknown" });
    network.heal();
    await time.runFor(5_000);
    expect(await ranges.read("abx", 2)).toEqual(after);
  });

  test("is not made under a lease that began after it was sent", async () => {
    const ranges = await TwoServedRanges.start(75);
    const { release } = await halfWay(ranges, ranges.writing(2, after));
    await ranges.serveFrom(1, 3);
    await ranges.serveFrom(1, 1);
    expect(await ranges.cluster.time.run(release())).toMatchObject({ kind: "tooLate" });
  });

  test("that is under way at the expiration is waited for by a push", async () => {
    const ranges = await TwoServedRanges.start(76);
    const { time, network } = ranges.cluster;
    const { store, stores } = ranges.cluster.node(1).running;
    const { release } = await halfWay(ranges, ranges.writing(2, after));
    const transaction = store.intentAt(key("x"))?.transaction;
    assert(transaction !== undefined, "no intent");
    await time.runFor(anchorExpirationMs - 100);
    network.setFaults({ ...calmLink, delayMsMin: 150, delayMsMax: 150 });
    void release();
    await time.runFor(150);
    const pushed = stores.execute(1, { kind: "push", transaction, waitMs: 0 });
    expect(await time.run(Promise.resolve(pushed))).toMatchObject({ state: committed });
  });
});

describe("with pending commits", () => {
  const roundMs = 40;
  const slowLink = { ...calmLink, delayMsMin: roundMs / 2, delayMsMax: roundMs / 2 };
  const takesPending = { ...forUpdate, takesPending: true };

  /** Adds one to x, as an UPDATE does, and writes a key of its own in the other range. */
  async function increment(ranges: TwoServedRanges, name: string, pauseMs = 0) {
    const transaction = ranges.cluster.kv(1).begin(readCommitted);
    const { values } = await transaction.lock([key("x")], takesPending);
    const x = String(Number(Buffer.from(values[0] ?? []).toString()) + 1);
    if (pauseMs > 0) await ranges.cluster.node(1).running.runtime.clock.sleep(pauseMs);
    return write(transaction, { [name]: x, x }).commit();
  }

  test("a row that all change takes one round of consensus for each change", async () => {
    const ranges = await TwoServedRanges.start(81);
    const { time, network } = ranges.cluster;
    network.setFaults(slowLink);
    const startMs = time.nowMs;
    await time.run(Promise.all([..."bcdefghijk"].map((name) => increment(ranges, name))));
    expect((time.nowMs - startMs) / roundMs).toBeLessThan(14);
    expect(await ranges.read("x")).toEqual({ x: "10" });
  });

  test.each([0, 8_000])(
    "a commit %i ms after it has built on a lost decision fails",
    async (pauseMs) => {
      const ranges = await TwoServedRanges.start(82);
      const { time, network } = ranges.cluster;
      let ended: Promise<unknown>[] = [];
      const { release } = await ranges.holdDecision(() => {
        ended = [increment(ranges, "b"), increment(ranges, "c", pauseMs)].map((each) =>
          each.catch((error: unknown) => error),
        );
      });
      network.partition([[1], [2, 3]]);
      void release();
      await time.runFor(6_000);
      network.heal();
      const [first, second] = await time.run(Promise.all(ended));
      expect(first).toMatchObject(committed);
      expect(second).toMatchObject({ fields: { detail: lostDependency().fields.detail } });
      expect(await ranges.read("bcx")).toEqual({ b: "1", c: undefined, x: "1" });
    },
  );

  test("a push is answered although the commits of its anchor key overlap for ever", async () => {
    const ranges = await TwoServedRanges.start(83);
    const { time, network } = ranges.cluster;
    const { kv, stores, hlc, runtime } = ranges.cluster.node(1).running;
    network.setFaults(slowLink);
    let isOver = false;
    const writers = [0, 1, 2, 3].map(async (place) => {
      await runtime.clock.sleep((place * roundMs) / 4);
      while (!isOver) {
        const transaction = kv.begin(readCommitted);
        await transaction.lock([key("x")], takesPending);
        await write(transaction, { x: "1" }).commit();
      }
    });
    await time.runFor(3 * roundMs);
    const startTimestamp = hlc.now();
    const expiration = addMs(startTimestamp, anchorExpirationMs);
    const transaction = {
      id: Buffer.alloc(16),
      anchorKey: key("x"),
      startTimestamp,
      expiration,
      label: "",
    };
    let answer: unknown;
    void Promise.resolve(stores.execute(2, { kind: "push", transaction, waitMs: 0 })).then(
      (pushed) => (answer = pushed),
    );
    await time.runFor(2 * roundMs);
    expect(answer).toEqual({ kind: "pushed", state: { kind: "pending" } });
    isOver = true;
    await time.run(Promise.all(writers));
  });
});
