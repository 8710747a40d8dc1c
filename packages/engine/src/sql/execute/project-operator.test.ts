import { expect, test } from "vitest";
import type { Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { RowMaker, type Operator } from "./operator.ts";
import { ProjectOperator } from "./row-operators.ts";

function inputOf(rows: readonly Row[]): Operator {
  return {
    async *run() {
      yield await Promise.resolve(rows);
    },
  };
}

/** How many rows are computed between two times that others may have their turn. */
async function stretches(width: number, rowCount: number): Promise<readonly number[]> {
  const rows = Array.from({ length: rowCount }, (_, at): Row => [at]);
  const input = inputOf(rows);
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

test("others may have their turn after two rows, and after few rows of very many columns", async () => {
  expect(await stretches(1_600, 22)).toEqual([2, 2, 4, 3, 2, 2, 4, 3]);
  expect(await stretches(8, 256)).toEqual([2, 2, 4, 8, 16, 32, 64, 64, 64]);
});

test("large values are handed on a few at a time", async () => {
  const input = inputOf(Array.from({ length: 10 }, (): Row => []));
  const large = { evaluate: () => "x".repeat(3_000_000), suspends: false, rowWork: 1 };
  const frame = { run: { pacer: { pace: () => undefined } } } as unknown as Frame;
  const counts: number[] = [];
  for await (const batch of new ProjectOperator(input, new RowMaker([large])).run(frame)) {
    counts.push(batch.length);
  }
  expect(counts).toEqual([3, 3, 3, 1]);
});
