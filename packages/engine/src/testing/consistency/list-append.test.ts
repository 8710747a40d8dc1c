import { describe, expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { sampledCount } from "#testing/sampled.ts";
import type { Anomaly } from "./history.ts";
import { checkListAppend, type ListOperation, type ListTransaction } from "./list-append.ts";
import { randomLists, type Isolation } from "./random-lists.ts";

// The checker must be able to fail: each case is a history that a correct database cannot give, and the
// name that it must be found under. Then whole random histories, of a correct database and of wrong ones.

/** `r x 1 2` reads [1 2], `r x` reads an empty list, `a x 3` appends. */
function operations(text: string): ListOperation[] {
  return text.split(",").map((part) => {
    const [kind, key = "", ...numbers] = part.trim().split(" ");
    return kind === "a"
      ? { kind: "append", key, element: Number(numbers[0]) }
      : { kind: "read", key, elements: numbers.map(Number) };
  });
}

interface Given {
  readonly does: string;
  readonly outcome?: ListTransaction["outcome"];
  /** Default: all at once, each by a process of its own. */
  readonly from?: number;
  readonly to?: number;
  readonly process?: number;
}

function history(...given: readonly (Given | string)[]): ListTransaction[] {
  return given.map((each, at) => {
    const { does, outcome, from, to, process } = typeof each === "string" ? { does: each } : each;
    return {
      number: at + 1,
      process: process ?? at + 1,
      node: 1,
      invokedAtMs: from ?? 0,
      completedAtMs: outcome === "unknown" ? Infinity : (to ?? 100),
      outcome: outcome ?? "committed",
      operations: operations(does),
    };
  });
}

function anomalies(transactions: readonly ListTransaction[]): readonly Anomaly[] {
  return [...new Set(checkListAppend(transactions).map(({ anomaly }) => anomaly))].sort();
}

describe("what must be found", () => {
  const cases: readonly (readonly [Anomaly, readonly ListTransaction[]])[] = [
    ["G0", history("a x 1, a y 1", "a x 2, a y 2", "r x 1 2, r y 2 1")],
    ["G1a", history({ does: "a x 1", outcome: "aborted" }, "r x 1")],
    ["dirty update", history({ does: "a x 1", outcome: "aborted" }, "a x 2", "r x 1 2")],
    ["G1b", history("a x 1, a x 2", "r x 1")],
    ["G1c", history("a x 1, r y 1", "a y 1, r x 1")],
    ["G-single", history("a x 1, a y 1", "r x 1, r y", "r x 1, r y 1")],
    ["G2-item", history("r x, a y 1", "r y, a x 1", "r x 1, r y 1")],
    ["lost update", history("r x, a x 1", "r x, a x 2", "r x 1 2")],
    ["internal", history("a x 1, r x")],
    ["internal", history("r x, r x 1", "a x 1")],
    ["duplicate", history("a x 1", "r x 1 1")],
    ["phantom", history("a x 1", "r x 1 7")],
    ["incompatible order", history("a x 1", "a x 2", "r x 1 2", "r x 2 1")],
    ["lost write", history({ does: "a x 1", to: 1 }, { does: "r x", from: 2, to: 3 })],
    [
      "stale read",
      history(
        { does: "a x 1", to: 1 },
        { does: "r x", from: 2, to: 3 },
        { does: "r x 1", from: 4, to: 5 },
      ),
    ],
    [
      "G-single-process",
      history(
        { does: "a x 1", process: 1, to: 1 },
        { does: "r y", process: 2, from: 0, to: 10 },
        { does: "a y 1", process: 1, from: 2, to: 3 },
        { does: "r y 1, r x", process: 3, from: 0, to: 10 },
        { does: "r x 1, r y 1", process: 4, from: 0, to: 10 },
      ),
    ],
    [
      "G-single-realtime",
      history(
        { does: "r x 1", from: 0, to: 1 },
        { does: "a x 1", from: 0, to: 10 },
        { does: "r x", from: 2, to: 3 },
      ),
    ],
    [
      "G0-realtime",
      history(
        { does: "a x 2", from: 2, to: 3 },
        { does: "a x 1", from: 0, to: 1 },
        { does: "r x 2 1", from: 4, to: 5 },
      ),
    ],
    // A transaction of unknown outcome that somebody saw did happen, and what it read counts.
    ["G2-item", history({ does: "r x, a y 1", outcome: "unknown" }, "r y, a x 1", "r x 1, r y 1")],
  ];
  test.each(cases)("%s", (anomaly, transactions) => {
    expect(anomalies(transactions)).toContain(anomaly);
  });
});

describe("what must not be found", () => {
  test.each([
    ["nothing", history()],
    ["unknown and never seen", history({ does: "a x 1", outcome: "unknown" }, "r x")],
    [
      "unknown and seen late",
      history(
        { does: "a x 1", outcome: "unknown" },
        { does: "r x", from: 5, to: 6 },
        { does: "r x 1", from: 7, to: 8 },
      ),
    ],
    ["aborted and unseen", history({ does: "a x 1", outcome: "aborted" }, "r x")],
    ["own appends", history("a x 1, r x 1, a x 2, r x 1 2", "r x 1 2")],
    // Causes on different keys may be ordered against real time; the promise is for common keys.
    [
      "reordered strangers",
      history(
        { does: "a x 1", from: 0, to: 1 },
        { does: "a y 1", from: 2, to: 3 },
        { does: "r x, r y 1", from: 0, to: 9 },
      ),
    ],
  ])("%s", (_, transactions) => {
    expect(anomalies(transactions)).toEqual([]);
  });
});

function randomHistory(seed: number, isolation: Isolation): ListTransaction[] {
  const random = new SimRandom(seed, isolation);
  return randomLists(random, { isolation, transactions: 120, processes: 6, keys: 4 });
}

const seeds = Array.from({ length: sampledCount(80) }, (_, at) => at + 1);

test("random serial histories are clean", () => {
  for (const seed of seeds) {
    expect(checkListAppend(randomHistory(seed, "serial")), `seed ${seed}`).toEqual([]);
  }
});

test("snapshot isolation shows write skew, and nothing worse", () => {
  const found = new Set<Anomaly>();
  for (const seed of seeds) {
    for (const anomaly of anomalies(randomHistory(seed, "snapshot"))) found.add(anomaly);
  }
  expect([...found].filter((anomaly) => !anomaly.startsWith("G2-item"))).toEqual([]);
  expect(found).toContain("G2-item");
});

test("reads and writes that nothing holds together show lost updates and broken snapshots", () => {
  const found = new Set<Anomaly>();
  for (const seed of seeds) {
    const wrong = anomalies(randomHistory(seed, "torn"));
    expect(wrong.length, `seed ${seed}`).toBeGreaterThan(0);
    for (const anomaly of wrong) found.add(anomaly);
  }
  for (const anomaly of ["G-single", "lost update", "internal"]) expect(found).toContain(anomaly);
});

/** Changes one read in a good history; undefined when there is none to change. */
type Injection = (elements: readonly number[], random: SimRandom) => readonly number[] | undefined;

const injections: Readonly<Record<string, { inject: Injection; as: readonly Anomaly[] }>> = {
  "an element is gone from the middle": {
    inject: (elements) => (elements.length < 3 ? undefined : elements.toSpliced(1, 1)),
    as: ["incompatible order"],
  },
  "two elements change places": {
    inject: (elements) => {
      const [first = 0, second = 0, ...rest] = elements;
      return elements.length < 3 ? undefined : [second, first, ...rest];
    },
    as: ["incompatible order"],
  },
  "an element comes twice": {
    inject: (elements) => (elements.length < 3 ? undefined : [...elements, elements[0] ?? 0]),
    as: ["duplicate"],
  },
  "an element comes from nowhere": {
    inject: (elements) => [...elements, 1_000_000],
    as: ["phantom"],
  },
  "a list is empty again": {
    inject: (elements) => (elements.length < 8 ? undefined : []),
    as: ["stale read", "internal", "G-single", "G2-item"],
  },
};

test.each(Object.entries(injections))("in random histories: %s", (_, { inject, as }) => {
  let injected = 0;
  for (const seed of seeds) {
    const random = new SimRandom(seed, "inject");
    const good = randomHistory(seed, "serial");
    // Not the last one, which reads everything when all is over.
    const candidates = good.slice(0, -1).flatMap((transaction, at) =>
      transaction.outcome !== "committed"
        ? []
        : transaction.operations.flatMap((operation, place) => {
            if (operation.kind !== "read") return [];
            const elements = inject(operation.elements, random);
            return elements === undefined ? [] : [{ at, place, operation, elements }];
          }),
    );
    if (candidates.length === 0) continue;
    injected++;
    const { at, place, operation, elements } = random.pick(candidates);
    const bad = good.map((transaction, index) =>
      index === at
        ? {
            ...transaction,
            operations: transaction.operations.with(place, { ...operation, elements }),
          }
        : transaction,
    );
    const found = anomalies(bad);
    expect(
      found.some((anomaly) => as.includes(anomaly) || anomaly === "internal"),
      `seed ${seed}: ${found.join(", ")}`,
    ).toBe(true);
  }
  expect(injected).toBeGreaterThan(seeds.length / 2);
});
