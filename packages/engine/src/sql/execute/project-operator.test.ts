import { expect, test } from "vitest";
import type { Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { RowMaker, type Operator } from "./operator.ts";
import { ProjectOperator } from "./row-operators.ts";

/** How many rows are computed between two times that others may have their turn. */
async function stretches(width: number, rowCount: number): Promise<readonly number[]> {
  const rows = Array.from({ length: rowCount }, (_, at): Row => [at]);
  const input: Operator = {
    async *run() {
      yield await Promise.resolve(rows);
    },
  };
  const seen: number[] = [];
  let computed = 0;
  const pace = (): void => {
    seen.push(computed);
    computed = 0;
  };
  const value = { evaluate: (row: Row) => row[0] ?? null, suspends: false, rowWork: 1 };
  const expressions = new RowMaker(
    Array.from({ length: width }, (_, at) =>
      at > 0 ? value : { ...value, evaluate: (row: Row) => (computed++, row[0] ?? null) },
    ),
  );
  const made: Row[] = [];
  const frame = { run: { pacer: { pace } } } as unknown as Frame;
  for await (const batch of new ProjectOperator(input, expressions).run(frame)) made.push(...batch);
  expect(made).toEqual(rows.map((row) => Array.from({ length: width }, () => row[0])));
  return seen;
}

test("others may have their turn after the first row, and after few rows of very many columns", async () => {
  expect(await stretches(1_600, 22)).toEqual([1, 2, 4, 4, 1, 2, 4, 4]);
  expect(await stretches(8, 256)).toEqual([1, 2, 4, 8, 16, 32, 64, 64, 64, 1]);
});
