import { andThen, type Eventual } from "#base/and-then.ts";
import { isSqlError, SqlError } from "#base/errors.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { KeptBytes } from "./kept-bytes.ts";
import { rowBytes } from "./memory-account.ts";
import { batchRowsMax, type Batch, type Operator, type ShortRun } from "./operator.ts";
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
    const rounds = new Rounds(this.#cteId, this.#parts, this.#key, frame);
    try {
      let run: ShortRun | undefined = this.#parts.start.run(frame);
      while (run !== undefined) {
        if (isAtHand(run)) {
          const { rows, following } = await rounds.gather(run);
          if (rows.length > 0) yield rows;
          run = following();
        } else {
          for await (const batch of run) {
            const fresh = await rounds.take(batch);
            if (fresh.length > 0) yield fresh;
            await frame.run.pacer.pace();
          }
          run = rounds.next();
        }
      }
    } finally {
      rounds.release();
    }
  }
}

/** The rows of one or more rounds. */
interface Gathered {
  readonly rows: Batch;
  /** Begins the round after those, or throws the error that it has met. Undefined: the recursion has ended. */
  readonly following: () => ShortRun | undefined;
}

/** One run of a recursion. It keeps the rows of the last round, and those that the current one has given so far. */
class Rounds {
  readonly #cteId: number;
  readonly #parts: RecursionParts;
  readonly #frame: Frame;
  readonly #seen: SeenRows | undefined;
  readonly #memory: KeptBytes;
  #count = 1;
  #rows: Row[] = [];
  #lastRoundBytes = 0;

  constructor(cteId: number, parts: RecursionParts, key: RowKey | undefined, frame: Frame) {
    this.#cteId = cteId;
    this.#parts = parts;
    this.#frame = frame;
    this.#seen = key && new SeenRows(key, frame);
    this.#memory = new KeptBytes(frame.run);
  }

  /** Adds rows to the current round, and answers those that count: all, but for the duplicates of a UNION. */
  take(batch: Batch): Eventual<Batch> {
    return andThen(this.#seen?.take(batch) ?? batch, (fresh) => {
      for (const row of fresh) {
        this.#memory.grow(rowBytes(row));
        this.#rows.push(row);
      }
      return fresh;
    });
  }

  /** Ends the current round, and begins another unless it has given no rows. */
  next(): ShortRun | undefined {
    const rows = this.#rows;
    this.#rows = [];
    this.#memory.shrink(this.#lastRoundBytes);
    this.#lastRoundBytes = this.#memory.bytes;
    if (rows.length === 0) return undefined;
    if (this.#count++ === roundsMax) {
      throw new SqlError(
        "program_limit_exceeded",
        `recursive query took more than ${roundsMax} rounds`,
      );
    }
    const { step, wide } = this.#parts;
    // Only the recursive step sees the working rows under the query's name. All other readers see all rows,
    // even while the recursion continues.
    return shortRun(
      wide !== undefined && rows.length >= wide.rowsMin ? wide.step : step,
      this.#frame.withNamedRows(this.#cteId, new WorkingRows(rows)),
    );
  }

  /** Takes all rows of the current round, and those of further rounds where that is allowed and they fit into the batch. */
  async gather(first: Batch): Promise<Gathered> {
    const mayGoOn = this.#parts.mayGather && this.#count > singleRounds;
    const rows: Row[] = [];
    let bytes = 0;
    try {
      for (let run: ShortRun | undefined = first; ; run = this.next()) {
        if (run === undefined || !isAtHand(run) || !fitTogether(rows, run)) {
          return { rows, following: () => run };
        }
        const taken = this.take(run);
        for (const row of taken instanceof Promise ? await taken : taken) rows.push(row);
        bytes += this.#memory.bytes - this.#lastRoundBytes;
        const pause = this.#frame.run.pacer.pace();
        if (pause !== undefined) await pause;
        if (!mayGoOn || bytes >= gatheredBytesMax) return { rows, following: () => this.next() };
      }
    } catch (error) {
      if (!isSqlError(error)) throw error;
      const following = (): never => {
        throw error;
      };
      return { rows, following };
    }
  }

  release(): void {
    this.#memory.release();
    this.#seen?.release();
  }
}

function fitTogether(gathered: Batch, round: Batch): boolean {
  return gathered.length === 0 || gathered.length + round.length <= batchRowsMax;
}
