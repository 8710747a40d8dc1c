import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type { Subquery } from "#sql/bind/expression.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { SqlRecord } from "#sql/types/datum.ts";
import { allSteps, type Steps } from "#sql/types/steps.ts";
import { arrayOf, stackArrays } from "./compile-array.ts";
import { evaluateAll } from "./compile-call.ts";
import { eachPaced } from "./each-paced.ts";
import { Frame, suspend } from "./frame.ts";
import type { Evaluator } from "./frame.ts";
import { rowBytes } from "./memory-account.ts";
import { collectRows, joinedRow } from "./operator.ts";
import type { Operator } from "./operator.ts";
import { inSteps } from "./pacer.ts";
import { RowTable } from "./row-table.ts";
import type { SubqueryKeys } from "./subquery-keys.ts";
import { SubqueryResult } from "./subquery-results.ts";
import { rowTicks } from "./ticks.ts";

/** Of ANY and ALL, over the operands followed by a row of the subquery. */
export interface CompiledTest {
  readonly evaluate: Evaluator;
  readonly keys: SubqueryKeys | undefined;
}

/**
 * A query inside an expression. The evaluator answers from the results that are there and
 * suspends when they are not: correlated results belong to one row of one frame, uncorrelated
 * ones to the statement. `isRepeatable`: whether nobody could tell that the whole expression is evaluated once more.
 */
export function compileSubquery(
  expression: Subquery,
  operator: Operator,
  operands: readonly Evaluator[],
  test: CompiledTest | undefined,
  isRepeatable: () => boolean,
): Evaluator {
  if (expression.mode === "any" || expression.mode === "all") {
    assert(test !== undefined, "ANY and ALL have a test");
    return compileQuantified(expression, operator, operands, test, isRepeatable);
  }
  const reduce = (rowFrame: Frame, row: Row): Promise<Datum> =>
    singleResult(expression, operator, new Frame(rowFrame.run, rowFrame, row));
  if (expression.isCorrelated) {
    const { identity = expression } = expression;
    return (row, frame) => {
      const known = frame.subqueryResult(identity, row);
      if (known !== undefined) return known;
      return suspend(async () => {
        frame.keepSubqueryResult(identity, row, await reduce(frame, row));
      });
    };
  }
  const kept = new SubqueryResult<Datum>(expression);
  return (row, frame) => {
    const known = kept.find(frame);
    if (known !== undefined) return known;
    return suspend(async () => {
      kept.keep(frame, await reduce(frame, row));
    });
  };
}

async function singleResult(
  expression: Subquery,
  operator: Operator,
  frame: Frame,
): Promise<Datum> {
  switch (expression.mode) {
    case "exists": {
      for await (const batch of operator.run(frame)) return batch.length > 0;
      return false;
    }
    case "array": {
      const { rows, bytes } = await collectRows(operator, frame, rowBytes);
      frame.run.memory.shrink(bytes);
      const items = rows.map((row) => row[0] ?? null);
      const { elementOid } = expression.result.type;
      return expression.plan.columns[0]?.type.oid === expression.result.type.oid
        ? stackArrays(items, elementOid)
        : arrayOf(items, elementOid);
    }
    case "scalar":
    case "row": {
      let only: Row | undefined;
      for await (const batch of operator.run(frame)) {
        if (only !== undefined || batch.length > 1) {
          throw new SqlError(
            "cardinality_violation",
            "more than one row returned by a subquery used as an expression",
          );
        }
        only = batch[0];
      }
      if (only === undefined) return null;
      if (expression.mode === "scalar") return only[0] ?? null;
      return new SqlRecord(
        only,
        expression.plan.columns.map((column) => column.type.oid),
      );
    }
    default:
      throw new Error("a quantified subquery is not reduced to one value");
  }
}

/** The subquery's rows. Where the test has keys, those without a null are in a table, too. */
interface QuantifiedRows {
  readonly rows: readonly Row[];
  readonly bytes: number;
  readonly table: RowTable | undefined;
  readonly rowsWithNulls: readonly Row[];
}

/**
 * x op ANY (…): true when one row passes the test, null when none does and one gave null.
 * ALL is the mirror image.
 */
function compileQuantified(
  expression: Subquery,
  operator: Operator,
  operands: readonly Evaluator[],
  { evaluate: test, keys }: CompiledTest,
  isRepeatable: () => boolean,
): Evaluator {
  const decisive = expression.mode === "any";

  /** The answer, or the rows that have to be tested one by one for it. */
  const lookUp = (values: Row, held: QuantifiedRows, frame: Frame): boolean | readonly Row[] => {
    const { rows, table, rowsWithNulls } = held;
    if (keys === undefined || table === undefined || rows.length === 0) return rows;
    const key = evaluateAll(keys.ofOperands, values, frame);
    if (key.includes(null)) return rows;
    return table.find(key, keys.key.hashOf(key)) >= 0 || rowsWithNulls;
  };

  /** A step ends when it is the turn of others. */
  function* testSteps(values: Row, rows: readonly Row[], frame: Frame): Steps<Datum> {
    const { pacer } = frame.run;
    let result: Datum = !decisive;
    for (const candidate of rows) {
      const outcome = test([...values, ...candidate], frame);
      if (outcome === decisive) return decisive;
      // Under keys, the rows that get here have a null on one side, so none gives true.
      if (outcome === null && keys !== undefined) return null;
      if (outcome === null) result = null;
      if (pacer.isDueAfter(rowTicks)) yield;
    }
    return result;
  }

  const load = async (frame: Frame): Promise<QuantifiedRows> => {
    const { rows, bytes } = await collectRows(operator, frame, rowBytes);
    if (keys === undefined) return { rows, bytes, table: undefined, rowsWithNulls: [] };
    const table = new RowTable(keys.key);
    const rowsWithNulls: Row[] = [];
    const noOperands = operands.map(() => null);
    await eachPaced(rows, frame.run.pacer, (row) => {
      const key = evaluateAll(keys.ofColumns, joinedRow(noOperands, row), frame);
      if (key.includes(null)) rowsWithNulls.push(row);
      else table.numberOf(key);
    });
    return { rows, bytes, table, rowsWithNulls };
  };

  if (expression.isCorrelated) {
    return (row, frame) => {
      const known = frame.subqueryResult(expression, row);
      if (known !== undefined) return known;
      const values = evaluateAll(operands, row, frame);
      return suspend(async () => {
        const held = await load(new Frame(frame.run, frame, row));
        const result = await inSteps(testSteps(values, held.rows, frame), frame.run.pacer);
        frame.run.memory.shrink(held.bytes);
        frame.keepSubqueryResult(expression, row, result);
      });
    };
  }
  const kept = new SubqueryResult<QuantifiedRows>(expression);
  return (row, frame) => {
    const held = kept.find(frame);
    if (held === undefined) {
      return suspend(async () => {
        const loaded = await load(new Frame(frame.run, frame, row));
        kept.keep(frame, loaded, loaded.bytes);
      });
    }
    const known = frame.subqueryResult(held, row);
    if (known !== undefined) return known;
    const values = evaluateAll(operands, row, frame);
    const found = lookUp(values, held, frame);
    if (typeof found === "boolean") return found;
    if (found.length === 0) return !decisive;
    const steps = testSteps(values, found, frame);
    const step = steps.next();
    if (step.done === true) return step.value;
    // When it is the turn of others is a matter of chance, and must not show in any result.
    if (!isRepeatable()) return allSteps(steps);
    return suspend(async () => {
      await frame.run.pacer.pace();
      frame.keepSubqueryResult(held, row, await inSteps(steps, frame.run.pacer));
    });
  };
}
