import { andThen, type Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type { Subquery } from "#sql/bind/expression.ts";
import { arrayOf } from "#sql/types/array-text.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { SqlRecord } from "#sql/types/datum.ts";
import { stackArrays } from "./compile-array.ts";
import { evaluateAll } from "./compile-call.ts";
import { eachPaced } from "./each-paced.ts";
import { Frame, suspend } from "./frame.ts";
import type { Evaluator } from "./frame.ts";
import { datumBytes, rowBytes } from "./memory-account.ts";
import { collectRows, evaluateOne, joinedRow } from "./operator.ts";
import type { Batch, Compiled, Operator } from "./operator.ts";
import { RowTable } from "./row-table.ts";
import { isAtHand, shortRun } from "./short-run.ts";
import type { SubqueryKeys } from "./subquery-keys.ts";
import { SubqueryMemo } from "./subquery-memo.ts";
import { SubqueryResult } from "./subquery-results.ts";
import { callTicks, rowTicks, ticksOfRow } from "./ticks.ts";

/** Of ANY and ALL, over the operands followed by a row of the subquery. */
export interface CompiledTest {
  readonly condition: Compiled;
  readonly keys: SubqueryKeys | undefined;
}

/**
 * A query inside an expression. The evaluator answers from the results that are there and
 * suspends when it has to wait for one: correlated results belong to one row of one frame, uncorrelated
 * ones to the statement.
 */
export function compileSubquery(
  expression: Subquery,
  operator: Operator,
  operands: readonly Evaluator[],
  test: CompiledTest | undefined,
): Evaluator {
  if (expression.mode === "any" || expression.mode === "all") {
    assert(test !== undefined, "ANY and ALL have a test");
    return compileQuantified(expression, operator, operands, test);
  }
  const reduce = (rowFrame: Frame, row: Row): Eventual<Datum> =>
    singleResult(expression, operator, new Frame(rowFrame.run, rowFrame, row));
  if (expression.isCorrelated) {
    const { identity = expression } = expression;
    const memo = new SubqueryMemo(expression.plan, datumBytes);
    return (row, frame) => {
      const known = frame.subqueryResult(identity, row);
      if (known !== undefined) return known;
      const key = memo.keyOf(row, frame);
      const earlier = key === undefined ? undefined : memo.find(key, frame);
      if (earlier !== undefined) return earlier;
      const keep = (value: Datum): void => {
        frame.keepSubqueryResult(identity, row, value);
        if (key !== undefined) memo.keep(key, value, frame);
      };
      // One expression may have thousands of subqueries.
      const result = andThen(frame.pacer.paceAfter(callTicks), () => reduce(frame, row));
      if (result instanceof Promise) return suspend(async () => keep(await result));
      keep(result);
      return result;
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

function singleResult(expression: Subquery, operator: Operator, frame: Frame): Eventual<Datum> {
  const found = shortRun(operator, frame, expression.mode === "exists" ? 1 : Infinity);
  return isAtHand(found) ? resultOf(expression, found) : resultOfBatches(expression, found, frame);
}

async function resultOfBatches(
  expression: Subquery,
  batches: AsyncIterable<Batch>,
  frame: Frame,
): Promise<Datum> {
  if (expression.mode === "array") {
    const { rows, bytes } = await collectRows({ run: () => batches }, frame, rowBytes);
    frame.run.memory.shrink(bytes);
    return resultOf(expression, rows);
  }
  let rows: readonly Row[] = [];
  for await (const batch of batches) {
    rows = rows.concat(batch);
    if (expression.mode === "exists" || rows.length > 1) break;
  }
  return resultOf(expression, rows);
}

function resultOf({ mode, plan, result }: Subquery, rows: readonly Row[]): Datum {
  if (mode === "exists") return rows.length > 0;
  if (mode === "array") {
    const items = rows.map((row) => row[0] ?? null);
    const { oid, elementOid } = result.type;
    return plan.columns[0]?.type.oid === oid
      ? stackArrays(items, elementOid)
      : arrayOf(elementOid, items);
  }
  if (rows.length > 1) {
    throw new SqlError(
      "cardinality_violation",
      "more than one row returned by a subquery used as an expression",
    );
  }
  const only = rows[0];
  if (only === undefined) return null;
  if (mode === "scalar") return only[0] ?? null;
  return new SqlRecord(
    only,
    plan.columns.map((column) => column.type.oid),
  );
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
  { condition, keys }: CompiledTest,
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

  // Under keys, the rows that are tested have a null on one side, so none gives true.
  const decides = (outcome: Datum): boolean =>
    outcome === decisive || (outcome === null && keys !== undefined);

  /** Returns a promise only after a long call, or when it is the turn of others. */
  const testRows = (values: Row, rows: readonly Row[], around: Frame): Eventual<Datum> => {
    // The calls that the expression around it has kept are not those of the test.
    const frame = around.beside();
    let result: Datum = !decisive;
    for (let at = 0; at < rows.length; at++) {
      const outcome = testRow(values, rows[at] as Row, frame);
      if (outcome instanceof Promise)
        return testRest(outcome, result, values, rows.slice(at), frame);
      if (decides(outcome)) return outcome;
      if (outcome === null) result = null;
    }
    return result;
  };

  const testRow = (values: Row, row: Row, frame: Frame): Eventual<Datum> => {
    frame.pacer.count(rowTicks);
    return evaluateOne(condition, joinedRow(values, row), frame);
  };

  /** `first` is the outcome for the first of the rows, and `before` the result of those before it. */
  const testRest = async (
    first: Promise<Datum>,
    before: Datum,
    values: Row,
    rows: readonly Row[],
    frame: Frame,
  ): Promise<Datum> => {
    let result = before;
    for (let at = 0; at < rows.length; at++) {
      const testing = at === 0 ? first : testRow(values, rows[at] as Row, frame);
      const outcome = testing instanceof Promise ? await testing : testing;
      if (decides(outcome)) return outcome;
      if (outcome === null) result = null;
    }
    return result;
  };

  /** Reads no further than the row that decides. */
  const testBatches = async (
    values: Row,
    batches: AsyncIterable<Batch>,
    frame: Frame,
  ): Promise<Datum> => {
    let result: Datum = !decisive;
    for await (const batch of batches) {
      const outcome = await testRows(values, batch, frame);
      if (outcome === decisive) return outcome;
      if (outcome === null) result = null;
    }
    return result;
  };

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
      frame.run.pacer.count(ticksOfRow(key));
    });
    return { rows, bytes, table, rowsWithNulls };
  };

  if (expression.isCorrelated) {
    return (row, frame) => {
      const known = frame.subqueryResult(expression, row);
      if (known !== undefined) return known;
      const values = evaluateAll(operands, row, frame);
      const result = andThen(frame.pacer.paceAfter(callTicks), () => {
        const found = shortRun(operator, new Frame(frame.run, frame, row));
        return isAtHand(found) ? testRows(values, found, frame) : testBatches(values, found, frame);
      });
      const keep = (value: Datum): void => frame.keepSubqueryResult(expression, row, value);
      if (result instanceof Promise) return suspend(async () => keep(await result));
      keep(result);
      return result;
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
    const result = testRows(values, found, frame);
    if (!(result instanceof Promise)) return result;
    return suspend(async () => frame.keepSubqueryResult(held, row, await result));
  };
}
