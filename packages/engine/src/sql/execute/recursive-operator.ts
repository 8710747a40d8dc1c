import { isSqlError, SqlError } from "#base/errors.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { KeptBytes } from "./kept-bytes.ts";
import { rowBytes } from "./memory-account.ts";
import { batchRowsMax, type Batch, type Operator } from "./operator.ts";
import type { RowKey } from "./row-table.ts";
import { SeenRows } from "./set-operators.ts";
import { isAtHand, shortRun } from "./short-run.ts";
import { mayRunAhead } from "./waves.ts";
import { WorkingRows } from "./with-operators.ts";

/** Most rounds, against recursions that never end without giving rows either. */
const roundsMax = 1_000_000;

/** Rounds are gathered only after so many. Rows or values that multiply with each round do not get that far. */
const singleRounds = 128;
const gatheredBytesMax = 128 * 1024;

/** As in RecursivePlan. */
interface RecursionParts {
  readonly start: Operator;
  readonly step: Operator;
  readonly wide: { readonly rowsMin: number; readonly step: Operator } | undefined;
  /** See `onlyComputes`. */
  readonly mayGather: boolean;
}

/** Whether a step reads nothing but the last round, so that nobody can tell whether further rounds have run. */
export function onlyComputes(step: QueryPlan, cteId: number): boolean {
  const isPlain = (expression: Expression): boolean =>
    mayRunAhead(expression) && !someExpression(expression, ({ kind }) => kind === "subquery");
  if (step.kind === "cteScan") return step.cteId === cteId;
  if (step.kind === "filter") return isPlain(step.condition) && onlyComputes(step.input, cteId);
  return (
    step.kind === "project" && step.expressions.every(isPlain) && onlyComputes(step.input, cteId)
  );
}

/**
 * A series has one row in each round, and to hand that on takes longer than to make it. So the rounds of a step that only computes
 * are gathered. An error in one of them comes after the rows before it, and so not at all under a LIMIT that those fill.
 */
export class RecursiveOperator implements Operator {
  readonly #cteId: number;
  readonly #parts: RecursionParts;
  /** Undefined for UNION ALL. */
  readonly #key: RowKey | undefined;

  constructor(cteId: number, parts: RecursionParts, key: RowKey | undefined) {
    this.#cteId = cteId;
    this.#parts = parts;
    this.#key = key;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const seen = this.#key === undefined ? undefined : new SeenRows(this.#key, frame);
    const { start, step, wide, mayGather } = this.#parts;
    const { pacer } = frame.run;
    const memory = new KeptBytes(frame.run);
    let source = start;
    let roundFrame = frame;
    let next: Row[] = [];
    let gathered: Row[] = [];
    let gatheredBytes = 0;
    const keep = (rows: Batch): void => {
      for (const row of rows) {
        const bytes = rowBytes(row);
        memory.grow(bytes);
        gatheredBytes += bytes;
        next.push(row);
      }
    };
    const handOn = (): Batch => {
      const rows = gathered;
      [gathered, gatheredBytes] = [[], 0];
      return rows;
    };
    try {
      for (let round = 0; round < roundsMax; round++) {
        const workingBytes = memory.bytes;
        const run = round === 0 ? source.run(roundFrame) : shortRun(source, roundFrame);
        if (isAtHand(run)) {
          const fresh = seen === undefined ? run : await seen.take(run);
          if (gathered.length + fresh.length > batchRowsMax && gathered.length > 0) yield handOn();
          keep(fresh);
          for (const row of fresh) gathered.push(row);
          const waits = mayGather && round >= singleRounds && gatheredBytes < gatheredBytesMax;
          if (gathered.length > 0 && !waits) yield handOn();
        } else {
          for await (const batch of run) {
            if (gathered.length > 0) yield handOn();
            const fresh = seen === undefined ? batch : await seen.take(batch);
            keep(fresh);
            if (fresh.length > 0) yield fresh;
            const pause = pacer.pace();
            if (pause !== undefined) await pause;
          }
        }
        memory.shrink(workingBytes);
        if (next.length === 0) {
          if (gathered.length > 0) yield handOn();
          return;
        }
        // Only the recursive step sees the working rows under the query's name. All other readers see all rows,
        // even while the recursion continues.
        roundFrame = frame.withNamedRows(this.#cteId, new WorkingRows(next));
        source = wide !== undefined && next.length >= wide.rowsMin ? wide.step : step;
        next = [];
        const pause = pacer.pace();
        if (pause !== undefined) await pause;
      }
      throw new SqlError(
        "program_limit_exceeded",
        `recursive query took more than ${roundsMax} rounds`,
      );
    } catch (error) {
      if (gathered.length > 0 && isSqlError(error)) yield handOn();
      throw error;
    } finally {
      memory.release();
      seen?.release();
    }
  }
}
