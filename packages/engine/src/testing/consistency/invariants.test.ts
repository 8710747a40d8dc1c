import { describe, expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { Finding, TransactionFrame } from "./history.ts";
import {
  checkBank,
  checkLongFork,
  checkMonotonic,
  checkConstraints,
  checkSequential,
  checkSet,
  checkWriteSkew,
  type BankRead,
  type GroupRead,
  type Increment,
  type SetInsert,
} from "./invariants.ts";

let lastNumber = 0;

function frame(given: Partial<TransactionFrame> = {}): TransactionFrame {
  const number = ++lastNumber;
  return {
    number,
    process: number,
    node: 1,
    invokedAtMs: 0,
    completedAtMs: 100,
    outcome: "committed",
    ...given,
  };
}

const names = (findings: readonly Finding[]) => findings.map(({ anomaly }) => anomaly);

describe("bank", () => {
  const bank = { accounts: 3, total: 30 };
  const read = (...balances: number[]): BankRead => ({
    ...frame(),
    balances: new Map(balances.map((balance, account) => [account, balance])),
  });

  test.each([
    [[10, 10, 10], []],
    [[0, 30, 0], []],
    [[10, 10, 11], ["wrong total"]],
    [[10, 10], ["wrong total"]],
    [[35, -5, 0], ["negative balance"]],
  ])("%j", (balances, found) => {
    expect(names(checkBank([read(...balances)], bank))).toEqual(found);
  });

  test("an aborted read says nothing", () => {
    expect(checkBank([{ ...read(1, 1, 1), outcome: "aborted" }], bank)).toEqual([]);
  });

  test("transfers one after the other keep the total", () => {
    const random = new SimRandom(7);
    const balances = [10, 10, 10];
    const reads = Array.from({ length: 200 }, () => {
      const [from, to] = [random.integer(3), random.integer(3)];
      const amount = random.integer((balances[from] ?? 0) + 1);
      balances[from] = (balances[from] ?? 0) - amount;
      balances[to] = (balances[to] ?? 0) + amount;
      return read(...balances);
    });
    expect(checkBank(reads, bank)).toEqual([]);
  });
});

describe("references", () => {
  const level = "SERIALIZABLE";

  test("a committed read with violations is a finding", () => {
    const reads = [
      { ...frame(), level, violations: [] },
      { ...frame(), level, violations: ["child 1 of 2"] },
    ];
    expect(names(checkConstraints(reads))).toEqual(["broken constraint"]);
  });

  test("an aborted read says nothing", () => {
    const read = { ...frame({ outcome: "aborted" }), level, violations: ["child 1 of 2"] };
    expect(checkConstraints([read])).toEqual([]);
  });
});

describe("set", () => {
  const insert = (element: number, given: Partial<TransactionFrame> = {}): SetInsert => ({
    ...frame(given),
    element,
  });
  const read = (fromMs: number, ...elements: number[]) => ({
    ...frame({ invokedAtMs: fromMs, completedAtMs: fromMs + 1 }),
    elements,
  });

  test.each([
    ["all there", [insert(1)], [read(200, 1)], []],
    ["not acknowledged yet", [insert(1)], [read(50), read(200, 1)], []],
    ["unknown, absent", [insert(1, { outcome: "unknown" })], [read(200)], []],
    ["unknown, present", [insert(1, { outcome: "unknown" })], [read(200, 1)], []],
    ["gone", [insert(1), insert(2)], [read(200, 2)], ["lost write"]],
    ["late", [insert(1)], [read(150), read(200, 1)], ["stale read"]],
    ["aborted and there", [insert(1, { outcome: "aborted" })], [read(200, 1)], ["G1a"]],
    ["never inserted", [], [read(200, 1)], ["phantom"]],
    ["twice", [insert(1)], [read(200, 1, 1)], ["duplicate"]],
  ] as const)("%s", (_, inserts, reads, found) => {
    expect(names(checkSet(inserts, reads))).toEqual(found);
  });
});

describe("long fork", () => {
  const read = (...present: number[]): GroupRead => ({
    ...frame(),
    group: 1,
    present: new Set(present),
  });

  test.each([
    ["in one order", [read(), read(1), read(1, 2), read(1), read(1, 2, 3)], []],
    ["in two orders", [read(1), read(2)], ["long fork"]],
    ["in two orders, among others", [read(), read(1, 3), read(2, 3), read(1, 2, 3)], ["long fork"]],
  ])("%s", (_, reads, found) => {
    expect(names(checkLongFork(reads))).toEqual(found);
  });

  test("other groups have orders of their own", () => {
    expect(checkLongFork([read(1), { ...read(2), group: 2 }])).toEqual([]);
  });
});

describe("write skew", () => {
  const insert = (row: string, outcome: TransactionFrame["outcome"] = "committed") => ({
    ...frame({ outcome }),
    group: 1,
    row,
  });

  test.each([
    ["one", [insert("a"), insert("b", "aborted")], ["a"], []],
    ["unknown and there", [insert("a", "unknown"), insert("b", "aborted")], ["a"], []],
    ["unknown and not there", [insert("a", "unknown"), insert("b")], ["b"], []],
    ["both", [insert("a"), insert("b")], ["a", "b"], ["write skew"]],
    ["one and an unknown", [insert("a"), insert("b", "unknown")], ["a", "b"], ["write skew"]],
    ["gone", [insert("a")], [], ["lost write"]],
    ["aborted and there", [insert("a", "aborted")], ["a"], ["G1a"]],
  ] as const)("%s", (_, inserts, rows, found) => {
    expect(names(checkWriteSkew(inserts, new Map([[1, rows]])))).toEqual(found);
  });
});

describe("monotonic", () => {
  const increment = (value: number, fromMs: number, toMs = fromMs + 1): Increment => ({
    ...frame({ invokedAtMs: fromMs, completedAtMs: toMs }),
    value,
  });

  test.each([
    ["growing", [increment(1, 0), increment(2, 5)], [1, 2], []],
    ["concurrent", [increment(2, 0, 10), increment(1, 5, 12)], [1, 2], []],
    ["falling", [increment(2, 0), increment(1, 5)], [1, 2], ["not monotonic"]],
    ["given twice", [increment(1, 0, 9), increment(1, 5, 9)], [1], ["lost update"]],
    ["there twice", [increment(1, 0)], [1, 1], ["duplicate"]],
    ["gone from the end", [increment(1, 0), increment(2, 5)], [1], ["lost write"]],
    ["gone from the middle", [increment(2, 5)], [2], ["lost write"]],
  ])("%s", (_, increments, finalValues, found) => {
    expect(names(checkMonotonic(increments, finalValues))).toEqual(found);
  });
});

describe("sequential", () => {
  const read = (...seen: (readonly [number, boolean])[]) => ({
    ...frame(),
    series: 1,
    seen: seen.map(([position, isPresent]) => ({ position, isPresent })),
  });

  test.each([
    ["none", [read([2, false], [1, false], [0, false])], []],
    ["a beginning", [read([2, false], [1, true], [0, true])], []],
    ["a hole", [read([2, true], [1, false], [0, true])], ["not sequential"]],
  ])("%s", (_, reads, found) => {
    expect(names(checkSequential(reads))).toEqual(found);
  });
});
