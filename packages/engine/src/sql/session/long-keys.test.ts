import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { sortSteps, sortStepsByNumber } from "#base/sort-steps.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { RowTable } from "#sql/execute/row-table.ts";
import { ListKey } from "#sql/types/builtin/list-forms.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

/** Only work on a long key takes time: 5 ms. */
class SearchClock extends SimClock {
  searches = 0;
  searchesInTurnMax = 0;
  #searchesInTurn = 0;

  search(): void {
    this.searches++;
    this.searchesInTurnMax = Math.max(this.searchesInTurnMax, ++this.#searchesInTurn);
  }

  override monotonicMs(): number {
    return 5 * this.searches;
  }

  override yield(): Promise<void> {
    this.#searchesInTurn = 0;
    return Promise.resolve();
  }
}

const clock = new SearchClock();
let session: Session;

beforeAll(async () => {
  const find = Reflect.get(RowTable.prototype, "find");
  vi.spyOn(RowTable.prototype, "find").mockImplementation(function (this: RowTable, row, hash) {
    if (typeof row[0] === "string" && row[0].length > 20_000) clock.search();
    return find.call(this, row, hash);
  });
  session = await (await SqlClient.open(new MemoryKv(), simRuntime(1, { clock }), 1)).connect();
  await runText(
    session,
    "CREATE VIEW v AS SELECT repeat('x', 20000) || g % 20 AS k FROM generate_series(1, 40) g",
  );
});
afterAll(() => void vi.restoreAllMocks());

test.each([
  ["SELECT k FROM v GROUP BY k", 20],
  ["SELECT DISTINCT k FROM v", 20],
  ["SELECT 1 FROM v HAVING count(DISTINCT k) = 20", 1],
  ["SELECT 1 FROM v a JOIN v b USING (k)", 80],
  ["TABLE v INTERSECT ALL TABLE v", 40],
  ["SELECT 1 FROM generate_series(1, 3) g WHERE g::text NOT IN (TABLE v)", 3],
  ["WITH RECURSIVE r AS (TABLE v UNION TABLE r) TABLE r", 20],
])("others have their turn between the long keys of %s", async (query, rowCount) => {
  await clock.yield();
  clock.searchesInTurnMax = 0;
  const { error, results } = await runText(session, `SELECT count(*) FROM (${query}) q`);
  expect(error).toBeUndefined();
  expect(results[0]?.rows).toEqual([[String(rowCount)]]);
  expect(clock.searchesInTurnMax).toBeGreaterThan(0);
  expect(clock.searchesInTurnMax).toBeLessThanOrEqual(2);
});

test.each([1, 2, 7])(
  "a sort in steps of %i items compares few in each, and is stable",
  (stepLength) => {
    for (const length of [20, 300]) {
      const items = Array.from({ length }, (_, at) => ({ at, key: (at * 37) % 50 }));
      let comparisons = 0;
      const compare = (a: { key: number }, b: { key: number }): number => {
        comparisons++;
        return a.key - b.key;
      };
      const expected = items.toSorted(compare);
      for (const steps of [
        sortSteps(items, compare, stepLength),
        sortStepsByNumber(items, ({ key }) => key >> 5, compare, stepLength),
      ]) {
        let step: ReturnType<typeof steps.next>;
        do {
          comparisons = 0;
          step = steps.next();
          expect(comparisons).toBeLessThanOrEqual(6 * stepLength);
        } while (step.done !== true);
        expect(step.value).toEqual(expected);
      }
    }
  },
);

test("arrays of a few long items are hashed in steps, and told apart by every byte", async () => {
  const add = Reflect.get(ListKey.prototype, "add");
  const added = vi.spyOn(ListKey.prototype, "add").mockImplementation(function (
    this: ListKey,
    part,
  ) {
    if (typeof part === "string" && part.length > 20_000) clock.search();
    return add.call(this, part);
  });
  await clock.yield();
  clock.searchesInTurnMax = 0;
  const { error, results } = await runText(
    session,
    `SELECT count(*), count(DISTINCT list) FROM (
      SELECT array_fill(repeat('x', 70000), '{9}') || (g % 3)::text FROM generate_series(1, 6) g
      UNION ALL SELECT (g % 2)::text || array_fill(repeat('x', 70000), '{9}') FROM generate_series(1, 4) g
    ) lists (list)`,
  );
  added.mockRestore();
  expect(error).toBeUndefined();
  expect(results[0]?.rows).toEqual([["10", "5"]]);
  expect(clock.searchesInTurnMax).toBe(1);
});

test("long rows are equal in a hash table exactly where their fields are", async () => {
  const { results } = await runText(
    session,
    `SELECT count(*) FROM (
      SELECT DISTINCT ROW(repeat('x', 70000), (g % 2)::numeric * 1.0 ^ (g % 3), nullif(g % 3, 0)) FROM generate_series(1, 12) g) r`,
  );
  expect(results[0]?.rows).toEqual([["6"]]);
});
