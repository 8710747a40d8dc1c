import { expect, test } from "vitest";
import { key, lock, put, readCommitted, threeRanges } from "#testing/locking-clients.ts";
import { TwoServedRanges } from "#testing/two-served-ranges.ts";

test("a look finds the keys that others hold against it, in any order and across a split that is news, and locks none", async () => {
  const cluster = await threeRanges(71);
  const { time } = cluster;
  const other = cluster.kv(3).begin(readCommitted);
  await time.run(lock(other, "bx"));
  await time.run(lock(other, "e", { strength: "keyShare" }));
  const own = cluster.kv(2).begin(readCommitted);
  await time.run(lock(own, "k"));
  const { splits } = cluster.node(1).running.cluster;
  expect((await time.run(splits.splitAt(key("c")))).kind).toBe("done");
  const names = [..."xkeab"];
  const heldAgainst = async (strength: "update" | "share") => {
    const held = await time.run(own.findHeld(names.map(key), { strength, count: 1 }));
    return names.filter((_, at) => held.has(at)).join("");
  };
  expect(await heldAgainst("update")).toBe("xeb");
  expect(await heldAgainst("share")).toBe("xb");
  await time.run(lock(other, "a", { conflict: "fail" }));
});

test("a look does not count the locks of a node that is gone", async () => {
  const cluster = await threeRanges(72);
  const { time } = cluster;
  await time.run(lock(cluster.kv(3).begin(readCommitted), "a"));
  const look = () =>
    time.run(
      cluster
        .kv(2)
        .begin(readCommitted)
        .findHeld([key("a")], { strength: "update", count: 0 }),
    );
  expect([...(await look())]).toEqual([0]);
  cluster.crash(3);
  await time.runFor(20_000);
  expect([...(await look())]).toEqual([]);
});

test("a look in one range locks the first free keys in its own order, until its transaction ends or rolls back", async () => {
  const cluster = await threeRanges(73);
  const { time } = cluster;
  const names = [..."gfedcba"];
  await time.run(put(cluster.kv(1), Object.fromEntries(names.map((name) => [name, "new"]))));
  await time.run(lock(cluster.kv(3).begin(readCommitted), "g"));
  const own = cluster.kv(2).begin(readCommitted);
  await time.run(own.get(key("a")));
  await time.run(put(cluster.kv(1), { e: "done" }));
  const pick = async (skipsChanged: boolean) => {
    const options = { strength: "update", count: 2, skipsChanged } as const;
    const held = await time.run(own.findHeld(names.map(key), options));
    return names.filter((_, at) => held.has(at)).join("");
  };
  const locked = async () => {
    await time.runFor(100);
    const looker = cluster.kv(1).begin(readCommitted);
    const held = await time.run(looker.findHeld(names.map(key), { strength: "update", count: 0 }));
    return names.filter((_, at) => held.has(at)).join("");
  };
  const savepoint = own.savepoint();
  expect([await pick(true), await locked()]).toEqual(["ge", "gfd"]);
  own.rollbackTo(savepoint);
  expect([await pick(false), await locked()]).toEqual(["g", "gfe"]);
  own.rollback();
  expect(await locked()).toBe("g");
});

test("a pick passes the keys of a commit across ranges that is not decided yet", async () => {
  const ranges = await TwoServedRanges.start(74);
  const { time } = ranges.cluster;
  const worker = ranges.cluster.kv(2).begin(readCommitted);
  await time.run(worker.get(key("y")));
  let committing: Promise<unknown> | undefined;
  const decision = await ranges.holdDecision(() => {
    committing = ranges.writing(3, { a: "1", x: "1" }).commit();
  });
  const options = { strength: "update", count: 1, skipsChanged: true } as const;
  expect([...(await time.run(worker.findHeld([..."xy"].map(key), options)))]).toEqual([0]);
  await time.run(decision.release());
  expect(await time.run(Promise.resolve(committing))).toMatchObject({ kind: "committed" });
});
