import { assert } from "#base/assert.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import type { Draw, KeptCalls } from "./kept-calls.ts";
import type { Pacer } from "./pacer.ts";
import type { NamedRows } from "./with-operators.ts";
import type { StatementRun } from "./statement-run.ts";
import { callTicks } from "./ticks.ts";

/** A scalar expression made into a function of its input row. Never waits; see SuspendedSubquery. */
export type Evaluator = (row: Row, frame: Frame) => Datum;

/** All that an expression needs unless it has parameters or waits for something. A statement's run is one. */
export interface Evaluation {
  readonly context: EvalContext;
  readonly pacer: Pick<Pacer, "count" | "paceAfter" | "pace" | "send">;
}

/**
 * The context of a running query level: the statement, and the rows of the enclosing queries. `outer` columns
 * of depth 1 read `row` of the frame that their plan was opened with.
 */
export class Frame {
  readonly #run: StatementRun | undefined;
  readonly pacer: Evaluation["pacer"];
  readonly outer: Frame | undefined;
  /** The enclosing query's current row; empty at the top. */
  readonly row: Row;
  /** The settings that functions go by. */
  readonly context: EvalContext;
  /** Set while an expression is evaluated whose calls may go in steps. */
  takesSteps = false;
  /** Of that evaluation, once it has met a long value. */
  keptCalls: KeptCalls | undefined;
  /** The volatile calls of its present attempt. */
  draws: Draw | undefined;
  /** Results of correlated subqueries for the one row that is being evaluated in this frame. */
  #resultsRow: Row | undefined;
  #results: Map<object, Datum> | undefined;
  #namedRows: Map<number, NamedRows> | undefined;

  constructor(
    run: StatementRun | Evaluation,
    outer: Frame | undefined,
    row: Row,
    context: EvalContext = run.context,
  ) {
    this.#run = "transaction" in run ? run : undefined;
    this.pacer = run.pacer;
    this.outer = outer;
    this.row = row;
    this.context = context;
  }

  get run(): StatementRun {
    const run = this.#run;
    assert(run !== undefined, "an expression needs a statement where there is none");
    return run;
  }

  get hasRun(): boolean {
    return this.#run !== undefined;
  }

  setNamedRows(cteId: number, rows: NamedRows): void {
    this.#namedRows ??= new Map();
    this.#namedRows.set(cteId, rows);
  }

  /** For another row of this level that is evaluated at the same time, and reads no WITH query. */
  beside(): Frame {
    return new Frame(this.run, this.outer, this.row, this.context);
  }

  /** The same frame, except that one WITH query returns other rows. */
  withNamedRows(cteId: number, rows: NamedRows): Frame {
    const frame = new Frame(this.run, this.outer, this.row);
    frame.#namedRows = new Map(this.#namedRows);
    frame.setNamedRows(cteId, rows);
    return frame;
  }

  /** The rows of a WITH query of this level or one around it. */
  findNamedRows(cteId: number): NamedRows | undefined {
    return this.#namedRows?.get(cteId) ?? this.outer?.findNamedRows(cteId);
  }

  /** Undefined until the subquery has run for this row. */
  subqueryResult(node: object, row: Row): Datum | undefined {
    return this.#resultsRow === row ? this.#results?.get(node) : undefined;
  }

  forgetResults(): void {
    this.#resultsRow = undefined;
  }

  keepSubqueryResult(node: object, row: Row, result: Datum): void {
    if (this.#resultsRow !== row || this.#results === undefined) {
      this.#resultsRow = row;
      this.#results = new Map();
    }
    this.#results.set(node, result);
  }
}

/**
 * Thrown by an evaluator that needs a subquery's result for this row. Evaluators cannot wait, so
 * the operator runs the subquery and evaluates the row's expression again, which then finds the
 * result. That keeps every expression without subqueries free of promises, and a subquery in a
 * CASE branch that is not taken never runs. The price: the expression's other parts run again.
 */
export class SuspendedSubquery {
  readonly settle: () => Promise<void>;

  constructor(settle: () => Promise<void>) {
    this.settle = settle;
  }
}

/** For an expression with volatile calls. The next row may be the very same object, and must get other results. */
export function forgetting(evaluator: Evaluator): Evaluator {
  return (row, frame) => {
    const value = evaluator(row, frame);
    frame.forgetResults();
    return value;
  };
}

/** Evaluates an expression that may hold subqueries. */
export function evaluate(evaluator: Evaluator, row: Row, frame: Frame): Datum | Promise<Datum> {
  try {
    return evaluator(row, frame);
  } catch (error) {
    if (!(error instanceof SuspendedSubquery)) throw error;
    return evaluateAfter(error, evaluator, row, frame);
  }
}

async function evaluateAfter(
  suspended: SuspendedSubquery,
  evaluator: Evaluator,
  row: Row,
  frame: Frame,
): Promise<Datum> {
  await suspended.settle();
  // One expression may have thousands of subqueries, none of which gives a whole batch.
  const pause = frame.pacer.paceAfter(callTicks);
  if (pause !== undefined) await pause;
  return evaluate(evaluator, row, frame);
}

/** For an expression with calls that may be long (long-calls.ts). */
export function evaluateInSteps(
  evaluator: Evaluator,
  row: Row,
  frame: Frame,
): Datum | Promise<Datum> {
  frame.takesSteps = true;
  try {
    const value = evaluator(row, frame);
    endAttempt(frame);
    return value;
  } catch (error) {
    return attemptAgain(error, endAttempt(frame), evaluator, row, frame);
  }
}

/** Gives the calls that it has kept. */
export function endAttempt(frame: Frame): KeptCalls | undefined {
  const { keptCalls } = frame;
  frame.takesSteps = false;
  frame.keptCalls = undefined;
  keptCalls?.keepDraws(frame.draws);
  frame.draws = undefined;
  return keptCalls;
}

/** Throws what has ended the attempt before, unless that is a suspension. */
function attemptAgain(
  thrown: unknown,
  kept: KeptCalls | undefined,
  evaluator: Evaluator,
  row: Row,
  frame: Frame,
): Promise<Datum> {
  if (!(thrown instanceof SuspendedSubquery)) throw thrown;
  let keptCalls = kept;
  const attempt: Evaluator = () => {
    keptCalls?.beginAttempt();
    frame.takesSteps = true;
    frame.keptCalls = keptCalls;
    try {
      return evaluator(row, frame);
    } finally {
      keptCalls = endAttempt(frame);
    }
  };
  return evaluateAfter(thrown, attempt, row, frame);
}

/** For a part that is evaluated for many rows in one evaluation of the whole: no result of its calls may be kept. */
export function withoutSteps(evaluator: Evaluator): Evaluator {
  return (row, frame) => {
    if (!frame.takesSteps) return evaluator(row, frame);
    const keptCalls = endAttempt(frame);
    try {
      return evaluator(row, frame);
    } finally {
      frame.takesSteps = true;
      frame.keptCalls = keptCalls;
    }
  };
}

/** Leaves the evaluation of the present row until `settle` has brought the result. */
export function suspend(settle: () => Promise<void>): never {
  // Not an Error, because nothing failed, and a stack trace for every row would cost more than the row.
  // oxlint-disable-next-line typescript/only-throw-error
  throw new SuspendedSubquery(settle);
}
