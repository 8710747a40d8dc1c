import { describe, expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { keyAfter } from "#base/bytes.ts";
import { key } from "#testing/range-transactions.ts";
import { TwoServedRanges, write } from "#testing/two-served-ranges.ts";
import { gatherMs } from "./gathered-clean-up.ts";

const committed = { kind: "committed" };
const readCommitted = { isolation: "readCommitted" } as const;

/** A transaction is committed, and its intent on x is gathered in range 2. */
async function gathered(seed: number, { x }: { readonly x: string | undefined } = { x: "1" }) {
  const ranges = await TwoServedRanges.start(seed);
  const { time } = ranges.cluster;
  const node = ranges.cluster.node(1).running;
  const earlier = node.kv.begin();
  await time.run(earlier.get(key("a")));
  const outcome = await time.run(ranges.writing(1, { b: "1", c: "1", x }).commit());
  await time.runFor(1);
  const intent = node.store.intentAt(key("x"));
  assert(intent !== undefined && outcome.kind === "committed", "nothing is gathered");
  return { ranges, time, node, intent, outcome, earlier };
}

test("the intents of many transactions share a log entry, and so do their records", async () => {
  const ranges = await TwoServedRanges.start(91);
  const [first, second] = [ranges.entries(1), ranges.entries(2)];
  const commits = [..."0123456789"].map((n) =>
    ranges.writing(1, { [`a${n}`]: n, [`x${n}`]: n }).commit(),
  );
  await ranges.cluster.time.run(Promise.all(commits));
  expect(await ranges.becomesClean()).toBe(true);
  expect([ranges.entries(1) - first, ranges.entries(2) - second]).toEqual([10 + 1, 10 + 1]);
});

describe("a gathered intent", () => {
  test.each(["1", undefined])("is locked and read as %s at once", async (x) => {
    const { ranges, time, node } = await gathered(92, { x });
    const entries = ranges.entries(2);
    const options = { strength: "update", conflict: "skip", timeoutMs: 0 } as const;
    const locked = await time.run(node.kv.begin(readCommitted).lock([key("x"), key("y")], options));
    expect(locked.values).toEqual([x && Buffer.from(x), undefined]);
    expect(locked.skipped.size).toBe(0);
    expect(ranges.entries(2)).toBe(entries);
  });

  test.each([
    ["a commit", { x: "2" }],
    ["a prewrite", { b: "2", c: "2", x: "2" }],
  ])("is resolved in the same round as %s of its key", async (_, rows) => {
    const { ranges, time, node, outcome } = await gathered(93);
    const entries = ranges.entries(2);
    const next = ranges.writing(1, rows).commit();
    await time.runUntil(() => ranges.entries(2) > entries, gatherMs / 2);
    expect(ranges.entries(2)).toBe(entries + 2);
    expect(await time.run(next)).toMatchObject(committed);
    expect(await ranges.becomesClean()).toBe(true);
    expect(await ranges.read("x")).toEqual({ x: "2" });
    expect(node.store.get(key("x"), outcome.timestamp)).toEqual(Buffer.from("1"));
  });

  test("leaves a reader of the present certain, as an undecided one does not", async () => {
    const { ranges, node } = await gathered(90);
    const get = { kind: "get", keys: [key("z")], timestamp: undefined } as const;
    const read = () => node.stores.execute(2, { ...get, uncertaintyLimit: node.hlc.now() });
    expect(read()).toMatchObject({ isCertain: true });
    await ranges.holdDecision(() => void ranges.writing(1, { b: "2", c: "2", y: "2" }).commit());
    expect(node.store.intentAt(key("x"))).toBeDefined();
    expect(read()).toMatchObject({ isCertain: false });
  });

  test("is not overwritten by a transaction that has not seen it", async () => {
    const { ranges, time, earlier } = await gathered(94);
    const late = write(earlier, { x: "2" }).commit();
    await expect(time.run(late)).rejects.toMatchObject({ condition: "serialization_failure" });
    expect(await ranges.read("x")).toEqual({ x: "1" });
  });

  test("is a key that exists", async () => {
    const { ranges, time, node } = await gathered(95);
    await time.run(ranges.writing(1, { b: "2", c: "2", y: "2" }).commit());
    const inserter = node.kv.begin();
    inserter.insert(key("y"), Buffer.from("3"));
    expect(await time.run(inserter.commit())).toEqual({ kind: "keyExists", key: key("y") });
  });

  test.each([false, true])(
    "becomes one version, however often that is asked for (awaited: %s)",
    async (isLastAwaited) => {
      const { ranges, time, node, intent, outcome } = await gathered(96);
      const spans = [{ start: key("x"), end: keyAfter(key("x")) }];
      const request = {
        kind: "resolve",
        transactionId: intent.transaction.id,
        outcome,
        spans,
      } as const;
      const answers = [false, isLastAwaited].map(async (isAwaited) =>
        node.stores.execute(2, { ...request, isAwaited }),
      );
      for (const answer of await time.run(Promise.all(answers)))
        expect(answer.kind).toBe("resolved");
      expect(await ranges.becomesClean()).toBe(true);
      expect(await ranges.read("x")).toEqual({ x: "1" });
    },
  );

  test("is resolved before a split takes its key away", async () => {
    const { ranges, time, node } = await gathered(97);
    const splitting = node.stores.replica(2)?.reshaping.split({ key: key("w"), rightRangeId: 77 });
    const atSplit = splitting?.then(({ kind }) => ({ kind, intents: node.store.intentCount }));
    expect(await time.run(Promise.resolve(atSplit))).toEqual({ kind: "split", intents: 0 });
    expect(await ranges.read("x")).toEqual({ x: "1" });
  });

  test("is left to the next leaseholder, and its record stays until then", async () => {
    const { ranges } = await gathered(98);
    await ranges.serveFrom(2, 2);
    expect(await ranges.becomesClean()).toBe(true);
    expect(await ranges.read("x")).toEqual({ x: "1" });
  });

  test("is not lost with its leaseholder", async () => {
    const { ranges } = await gathered(99);
    ranges.cluster.crash(1);
    expect(await ranges.read("bcx")).toEqual({ b: "1", c: "1", x: "1" });
  });
});
