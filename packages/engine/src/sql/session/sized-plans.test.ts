import { expect, test } from "vitest";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { SqlArray, type Row } from "#sql/types/datum.ts";
import { SizedPlans } from "./sized-plans.ts";

/** Plans of different depths do not read alike. */
function planOf(depth: number): QueryPlan {
  if (depth === 0) return { kind: "values", rows: [], columns: [] };
  return { kind: "distinct", input: planOf(depth - 1), on: undefined, columns: [] };
}

const listOf = (length: number) =>
  new SqlArray(oids.int4, new Array<number>(length).fill(1), [{ length, lowerBound: 1 }]);

test("a class knows the values of keys and arrays, and no others", () => {
  const plans = new SizedPlans(planOf(0));
  const classOf = (rows: number, values: Row) =>
    plans.classOf({ rows: [rows], parameters: new Set([1]) }, values);
  const { name, values } = classOf(20, [7, "rare", listOf(5)]);
  expect([...values]).toEqual([7, undefined, listOf(5)]);
  expect(classOf(60, [8, "common", listOf(9)]).name).toBe(name);
  expect(classOf(70, [7, "rare", listOf(5)]).name).not.toBe(name);
  expect(classOf(20, [7, "rare", listOf(500)]).name).not.toBe(name);
});

test("classes share plans that read alike, and only four are kept", () => {
  const plans = new SizedPlans(planOf(0));
  const classOf = (number: number) => ({ name: String(number), values: [] });
  const run = [0, 0, 1, 2, 3, 4].map((depth, at) =>
    plans.keep(classOf(at), { plan: planOf(depth) }),
  );
  expect(run[1]).toBe(run[0]);
  expect(run.map((_, at) => plans.find(classOf(at)))).toEqual([...run.slice(0, 5), undefined]);
});
