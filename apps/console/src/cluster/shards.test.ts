import type { RangeProblem } from "@holo-fusion/admin-api/topology";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { shardRow } from "./fixtures.ts";
import {
  hottestShards,
  selectShards,
  shardOrders,
  shardProblems,
  spanWords,
  type ShardFilter,
} from "./shards.ts";

const everything: ShardFilter = {
  order: "key",
  problem: undefined,
  table: undefined,
  node: undefined,
  leasesOnly: false,
  search: "",
};
const rows = [
  shardRow(1, { tables: ["customers"], readsPerSecond: 50 }),
  shardRow(2, { tables: ["orders"], problems: ["conflicts", "large"], conflictsPerSecond: 40 }),
  shardRow(3, { tables: ["orders"], leaseholder: 2, voters: [2, 3, 4], sizeBytes: 9e6 }),
  shardRow(4, { tables: ["events"], problems: ["unavailable"], leaseholder: 0 }),
];
const idsOf = (filter: Partial<ShardFilter>) =>
  selectShards(rows, { ...everything, ...filter }).map((row) => row.rangeId);

describe("the list of shards", () => {
  test.each<[Partial<ShardFilter>, number[]]>([
    [{}, [1, 2, 3, 4]],
    [{ problem: "any" }, [2, 4]],
    [{ problem: "large" }, [2]],
    [{ table: "orders" }, [2, 3]],
    [{ node: 4 }, [3]],
    [{ node: 2 }, [1, 2, 3, 4]],
    [{ node: 2, leasesOnly: true }, [3]],
    [{ search: "3" }, [3]],
    [{ search: "ORDER" }, [2, 3]],
    [{ search: "orders 3" }, [3]],
    [{ search: "orders events" }, []],
    [{ search: "nothing" }, []],
    [{ order: "size" }, [3, 1, 2, 4]],
    [{ order: "conflicts" }, [2, 1, 3, 4]],
    // Users feel the unavailable one now; then by load.
    [{ order: "problems" }, [4, 2, 1, 3]],
    [{ order: "load", table: "customers" }, [1]],
  ])("%o", (filter, expected) => {
    expect(idsOf(filter)).toEqual(expected);
  });

  test("no order loses or invents a shard", async () => {
    const anyRow = fc
      .record({
        id: fc.nat(500),
        reads: fc.double({ min: 0, max: 1e6, noNaN: true }),
        problems: fc.uniqueArray(fc.constantFrom(...shardProblems)),
      })
      .map(({ id, reads, problems }) => shardRow(id, { readsPerSecond: reads, problems }));
    await fc.assert(
      fc.property(fc.array(anyRow), fc.constantFrom(...shardOrders), (some, order) => {
        const selected = selectShards(some, { ...everything, order });
        expect(new Set(selected)).toEqual(new Set(some));
        expect(selected.length).toBe(some.length);
      }),
    );
  });
});

test("the hottest shards have their part of the whole", () => {
  const hot = hottestShards(rows, "conflicts", 3);
  expect(hot.map(({ row, fraction }) => [row.rangeId, fraction])).toEqual([[2, 1]]);
  expect(hottestShards([], "reads", 3)).toEqual([]);
});

test("a table whose last shard gets nearly all writes has keys that grow", () => {
  const shard = (rangeId: number, writesPerSecond: number, problems: RangeProblem[] = []) =>
    shardRow(rangeId, { tables: ["events"], writesPerSecond, problems });
  const growing = (rows: Parameters<typeof hottestShards>[0]) =>
    hottestShards(rows, "writes", 1)[0]?.growingTable;
  expect(growing([shard(1, 1), shard(2, 0), shard(3, 99)])).toBe("events");
  expect(growing([shard(1, 1), shard(3, 99), shard(2, 0)])).toBeUndefined();
  expect(growing([shard(1, 60), shard(2, 99)])).toBeUndefined();
  expect(growing([shard(1, 99)])).toBeUndefined();
  expect(growing([shard(1, 1), shard(2, 99, ["hotKey"])])).toBeUndefined();
});

test.each([
  [{ tables: ["orders"], startLabel: "orders (8)", endLabel: "orders (9)" }, "orders", "(8) – (9)"],
  [{ tables: ["orders"], startLabel: "orders (8)", endLabel: "" }, "orders", "(8) – last key"],
  [{ tables: [], startLabel: "", endLabel: "/system" }, "", "first key – /system"],
])("the keys of %o name the table once", (row, table, span) => {
  expect(spanWords(row)).toEqual({ table, span });
});
