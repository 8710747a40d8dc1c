import { expect, test } from "vitest";
import type { Expression } from "#sql/bind/expression.ts";
import { typeRef } from "#sql/bind/type-ref.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import type { Operator } from "./operator.ts";
import { ProjectOperator } from "./row-operators.ts";

const anything: Expression = { kind: "constant", value: null, result: typeRef(oids.text) };

function inputOf(rows: readonly Row[]): Operator {
  return {
    async *run() {
      yield await Promise.resolve(rows);
    },
  };
}

async function batchLengths(operator: Operator): Promise<readonly number[]> {
  const pacer = { pace: () => undefined, paceAfter: () => undefined };
  const lengths: number[] = [];
  for await (const batch of operator.run({ pacer, run: { pacer } } as unknown as Frame))
    lengths.push(batch.length);
  return lengths;
}

test("large values are handed on a few at a time", async () => {
  const input = inputOf(Array.from({ length: 10 }, (): Row => []));
  const large = { evaluate: () => "x".repeat(3_000_000), suspends: false, rowWork: 1 };
  expect(await batchLengths(new ProjectOperator(input, [anything], () => large))).toEqual([
    3, 3, 3, 1,
  ]);
});

test("rows of very many columns are handed on a few at a time", async () => {
  const input = inputOf(Array.from({ length: 25 }, (_, at): Row => [at]));
  const value = { evaluate: (row: Row) => row[0] ?? null, suspends: false, rowWork: 1 };
  const expressions = Array.from({ length: 1_600 }, () => anything);
  expect(await batchLengths(new ProjectOperator(input, expressions, () => value))).toEqual([
    11, 11, 3,
  ]);
});
