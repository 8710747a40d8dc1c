import * as fc from "fast-check";
import { expect, test } from "vitest";
import { blockingFigures, blockingTrees, type BlockingTree } from "./blocking.ts";
import type { Session } from "./sessions.ts";

const nowMs = 1_000;

/** `1-3` that waits for `1-1` since 20: `waits(3, [1], 20)`. */
function waits(processId: number, blockers: readonly number[], sinceMs = 0): Session {
  return {
    id: `1-${String(processId)}`,
    nodeId: 1,
    processId,
    user: "app",
    database: "shop",
    application: "checkout-api",
    clientAddress: "",
    state: blockers.length > 0 ? "waiting" : "idleInTransaction",
    isAborted: false,
    statement: "",
    executionId: "",
    startedAtMs: 0,
    transactionStartedAtMs: 0,
    statementStartedAtMs: 0,
    stateChangedAtMs: 0,
    isolation: "",
    attempt: 1,
    memoryBytes: 0,
    waitsFor: blockers.length > 0 ? "lock" : undefined,
    waitingSinceMs: blockers.length > 0 ? sinceMs : undefined,
    blockedBy: blockers.map((blocker) => `1-${String(blocker)}`),
    locksHeld: 0,
    transactionId: "",
  };
}

/** `1 ← 2 (3)`: the root with those behind it, each with what it blocks, indented by dots. */
function drawn(trees: readonly BlockingTree[]): string[] {
  return trees.map(({ root, waiters }) =>
    [root, ...waiters]
      .map(({ id, depth, blocks }) => `${".".repeat(depth)}${id.slice(2)}:${String(blocks)}`)
      .join(" "),
  );
}

test("the root with the most waits behind it comes first, then each with those that wait for it", () => {
  const sessions = [
    waits(1, []),
    waits(2, [1], 50),
    waits(3, [2], 70),
    waits(4, [1], 20),
    waits(5, []),
    waits(6, [5], 10),
    waits(7, []),
  ];
  const trees = blockingTrees(sessions, nowMs);
  expect(drawn(trees)).toEqual(["1:3 .2:1 ..3:0 .4:0", "5:1 .6:0"]);
  expect(trees[0]?.waitingSinceMs).toBe(20);
});

test("one that holds others up for long comes before one that many pass by in turn", () => {
  const passing = [waits(1, []), ...[2, 3, 4].map((id) => waits(id, [1], nowMs - 5))];
  const trees = blockingTrees([...passing, waits(5, []), waits(6, [5], nowMs - 40)], nowMs);
  expect(drawn(trees)).toEqual(["5:1 .6:0", "1:3 .2:0 .3:0 .4:0"]);
});

test("a blocker that no node lists is still the root", () => {
  const [tree] = blockingTrees([waits(2, [9])], nowMs);
  expect(tree?.root).toMatchObject({ id: "1-9", session: undefined, blocks: 1 });
});

test("a session behind several is drawn once and says that there are others", () => {
  const [tree, ...more] = blockingTrees([waits(1, []), waits(2, []), waits(3, [1, 2])], nowMs);
  expect(more).toEqual([]);
  expect(tree?.waiters).toMatchObject([{ id: "1-3", alsoBehind: 1 }]);
});

test("a circle is a deadlock whose root has waited longest", () => {
  const trees = blockingTrees(
    [waits(1, [2], 30), waits(2, [3], 10), waits(3, [1], 20), waits(4, [3], 40)],
    nowMs,
  );
  expect(drawn(trees)).toEqual(["2:3 .1:2 ..3:1 ...4:0"]);
  expect(trees[0]?.isDeadlock).toBe(true);
});

test("whoever waits is in one tree, once, below a root that waits for nobody or closes a circle", async () => {
  const session = fc.record({
    blockers: fc.uniqueArray(fc.integer({ min: 1, max: 30 }), { maxLength: 3 }),
    sinceMs: fc.nat(1_000),
  });
  await fc.assert(
    fc.property(fc.array(session, { maxLength: 30 }), (drafts) => {
      const sessions = drafts.map(({ blockers, sinceMs }, index) =>
        waits(index + 1, blockers, sinceMs),
      );
      const trees = blockingTrees(sessions, nowMs);
      const rows = trees.flatMap(({ root, waiters }) => [root, ...waiters]);
      expect(new Set(rows.map(({ id }) => id)).size).toBe(rows.length);
      const shown = new Set(rows.map(({ id }) => id));
      for (const { id, blockedBy } of sessions) {
        if (blockedBy.some((blocker) => blocker !== id)) expect(shown).toContain(id);
      }
      for (const { root, waiters, isDeadlock } of trees) {
        expect(root.blocks).toBe(waiters.length);
        const waitsItself = root.session?.blockedBy.some((blocker) => blocker !== root.id) ?? false;
        expect(waitsItself).toBe(isDeadlock);
      }
    }),
  );
});

test("a queue of thousands for one row is no problem", () => {
  const sessions = [
    waits(1, []),
    ...Array.from({ length: 9_999 }, (_, at) => waits(at + 2, [at + 1])),
  ];
  const [tree] = blockingTrees(sessions, nowMs);
  expect(tree?.root.blocks).toBe(9_999);
  expect(blockingFigures(sessions)).toMatchObject({ waiting: 9_999, idleInTransaction: 1 });
});
