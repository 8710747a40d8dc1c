import type { Eventual } from "#base/and-then.ts";
import { isSqlError } from "#base/errors.ts";
import type { CopyFromStatement, CopyToStatement, BoundStatement } from "#sql/bind/statement.ts";
import { compileCopyInto, compileScalar } from "#sql/execute/compile-plan.ts";
import { finishWrites } from "#sql/execute/foreign-keys/enforce.ts";
import { refersToItself } from "#sql/execute/foreign-keys/reference.ts";
import { Frame } from "#sql/execute/frame.ts";
import { evaluateNow, type Batch, type Compiled, type Operator } from "#sql/execute/operator.ts";
import { inSteps, inStepsIfLong } from "#sql/execute/pacer.ts";
import type { RowSource } from "#sql/execute/statement-run.ts";
import { clientEncoding } from "#sql/types/client-encoding.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { withDomainsInSteps } from "#sql/types/domain-parts.ts";
import { hasFields } from "#sql/types/type.ts";
import { BinaryCopyInput, binaryCopyEnd, binaryCopyHeader } from "./copy-binary.ts";
import { placeCopyError } from "./copy-error.ts";
import { LongRow, TextCopyInput, type CopyInput } from "./copy-input.ts";
import { CopyParts } from "./copy-parts.ts";
import { copyHeader, RowLines } from "./copy-writer.ts";
import type { Invocation } from "./invocation.ts";
import { LineNumbers } from "./line-numbers.ts";
import type { QueryExecution } from "./query-execution.ts";
import { prepareToWrite } from "./prepare-to-write.ts";
import { planInnerQuery } from "./plan-inner-query.ts";
import type { ResultSink } from "./protocol.ts";
import { newRun, readOnlyError, startQuery } from "./run-query.ts";
import type { SessionState } from "./session-state.ts";
import { withStatistics } from "./statistics/with-statistics.ts";
import { rowTicks } from "#sql/execute/ticks.ts";

/**
 * COPY … FROM STDIN: this one statement inserts all rows or none. Large loads are intended, so its rows do not
 * count towards the limit of a block.
 */
export async function runCopyFrom(
  state: SessionState,
  statement: CopyFromStatement,
  invocation: Invocation,
): Promise<string> {
  const transaction = state.requireTransaction();
  if (transaction.isReadOnly) throw readOnlyError("COPY FROM");
  const { plan } = statement;
  await prepareToWrite(state, [plan.table]);
  const rows = new ClientRows(state, statement, invocation.sink);
  const run = newRun(state, [], {
    isBulk: true,
    mayWriteAhead: invocation.isAlone && !refersToItself(plan.table),
    rowSource: rows,
  });
  const operator = compileCopyInto(plan, rows);
  try {
    for await (const _ of operator.run(new Frame(run, undefined, []))) {
      // Nothing is returned.
    }
    await finishWrites(run);
  } finally {
    run.close();
  }
  transaction.catalog.watch(plan.table);
  return `COPY ${run.affectedBy(plan)}`;
}

/** What has come for the rows that are inserted in one go, unless a single one is longer. */
const batchBytesMax = 1024 * 1024;

/** The rows of a COPY as the client sends them. */
class ClientRows implements Operator, RowSource {
  readonly #state: SessionState;
  readonly #statement: CopyFromStatement;
  readonly #sink: ResultSink;
  readonly #numbers = new LineNumbers();
  /** Of the rows that are being inserted. */
  #lines: string[] = [];
  #rowsBefore = 0;

  constructor(state: SessionState, statement: CopyFromStatement, sink: ResultSink) {
    this.#state = state;
    this.#statement = statement;
    this.#sink = sink;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const { run } = frame;
    const { columns, format, condition } = this.#statement;
    const filter = condition && compileScalar(condition);
    const hasRows = columns.some(({ type }) => hasFields(type.oid));
    const { inputContext, settings, signal } = this.#state;
    const isBinary = format.kind === "binary";
    const encoding = format.encoding ?? settings.value("client_encoding");
    const input: CopyInput = isBinary
      ? new BinaryCopyInput(this.#statement, inputContext, settings.clientEncoding)
      : new TextCopyInput(this.#statement, inputContext, encoding);
    const pieces = this.#sink.copyIn(columns.length, isBinary, signal);
    let batch: Row[] = [];
    let failure: Error | undefined;
    const { place } = run.pacer;
    const parts = new CopyParts(() => place.releaseWhile("client", pieces.next()));
    let batchBytes = 0;
    for (let isEnd = false; !isEnd;) {
      const part = await parts.next();
      isEnd = part === undefined;
      batchBytes += part?.length ?? 0;
      const rows = input.rows(part);
      for (;;) {
        const turn = run.pacer.paceAfter(rowTicks);
        if (turn !== undefined) await turn;
        try {
          const reading = hasRows ? this.#nextWithFields(rows, input, frame) : rows.next();
          const step = reading instanceof Promise ? await reading : reading;
          if (step.done === true) break;
          const { value } = step;
          const row = value instanceof LongRow ? await inSteps(value.steps, run.pacer) : value;
          if (filter !== undefined) {
            const isWanted = this.#test(filter, row, input, frame);
            if ((isWanted instanceof Promise ? await isWanted : isWanted) !== true) continue;
          }
          batch.push(row);
          this.#numbers.add(input.lineNumber);
          if (input.line !== undefined) this.#lines.push(input.line);
        } catch (error) {
          // Report errors in the earlier rows first.
          if (!isSqlError(error)) throw error;
          failure = error;
          isEnd = true;
          break;
        }
        if (batch.length < run.pacer.batchRows) continue;
        yield batch;
        this.#forget(batch.length);
        batch = [];
        batchBytes = 0;
      }
      if (batchBytes >= batchBytesMax && batch.length > 0) {
        yield batch;
        this.#forget(batch.length);
        batch = [];
        batchBytes = 0;
      }
      const pause = run.pacer.pace();
      if (pause !== undefined) await pause;
    }
    if (batch.length > 0) yield batch;
    if (failure !== undefined) throw failure;
  }

  /** For rows with composite values, whose fields may have domains. */
  #nextWithFields(
    rows: Iterator<Row | LongRow>,
    input: CopyInput,
    { pacer }: Frame,
  ): Eventual<IteratorResult<Row | LongRow>> {
    const steps = withDomainsInSteps(() => rows.next(), this.#state.inputContext);
    return this.#inLine(inStepsIfLong(steps, pacer), input);
  }

  /** The condition of WHERE, for a row that has just been read. */
  #test(filter: Compiled, row: Row, input: CopyInput, frame: Frame): Eventual<Datum> {
    try {
      return this.#inLine(evaluateNow(filter, row, frame), input);
    } catch (error) {
      return this.#failInLine(input, error);
    }
  }

  /** If the work has to be waited for, its failure names the present line. */
  #inLine<Result>(work: Eventual<Result>, input: CopyInput): Eventual<Result> {
    return work instanceof Promise ? work.catch(this.#failInLine.bind(this, input)) : work;
  }

  #failInLine({ lineNumber, line }: CopyInput, error: unknown): never {
    throw placeCopyError(error, this.#statement.plan.table.name, lineNumber, line);
  }

  /** These rows are in; what goes wrong with one of them later has only the number of its line. */
  #forget(count: number): void {
    this.#rowsBefore += count;
    this.#lines = [];
  }

  explain(error: unknown, number: number, isStored: boolean): unknown {
    const line = isStored ? undefined : this.#lines[number - this.#rowsBefore];
    const { name } = this.#statement.plan.table;
    return placeCopyError(error, name, this.#numbers.find(number), line);
  }
}

/** COPY … TO STDOUT. */
export async function runCopyTo(
  state: SessionState,
  bound: BoundStatement,
  statement: CopyToStatement,
  invocation: Invocation,
): Promise<string> {
  const { query, format } = statement;
  const { sink } = invocation;
  const { columns } = query.plan;
  const planned = await withStatistics(state, (statistics) =>
    planInnerQuery(state, { ...bound, columns }, query, statistics),
  );
  const execution = await startQuery(state, planned, invocation.parameters, undefined, {
    delivery: "whole",
    isPrinted: sink.takesPlaces === true,
  });
  try {
    sink.copyOut(columns, format.kind === "binary");
    const count = await (format.kind === "binary"
      ? sendBinary(execution, sink)
      : sendText(execution, sink, state, statement));
    sink.copyDone();
    return `COPY ${count}`;
  } finally {
    await execution.close();
  }
}

/** PostgreSQL sends the header in one message with what follows it, and drivers such as ADBC's take each message for a row. */
async function sendBinary(execution: QueryExecution, sink: ResultSink): Promise<number> {
  let count = 0;
  await execution.send(0, {
    row: (row) => sink.copyRow(row, count++ === 0 ? binaryCopyHeader : undefined),
    prepareRow: (row) => sink.prepareRow(row),
    drained: () => sink.drained(),
  });
  sink.copyData(count === 0 ? Buffer.concat([binaryCopyHeader, binaryCopyEnd]) : binaryCopyEnd);
  return count;
}

async function sendText(
  execution: QueryExecution,
  sink: ResultSink,
  state: SessionState,
  { query, format }: CopyToStatement,
): Promise<number> {
  const { columns } = query.plan;
  const encoding =
    format.encoding === undefined ? state.settings.clientEncoding : clientEncoding(format.encoding);
  const send = (line: string | Uint8Array): boolean =>
    sink.copyData(encoding && typeof line === "string" ? encoding.encode(line) : line);
  const lines = new RowLines(columns, format, state.inputContext, encoding === undefined);
  if (format.header === true) {
    const names = columns.map((column) => column.name);
    send(copyHeader(names, format));
  }
  let count = 0;
  await execution.send(0, {
    row: (row) => {
      count++;
      return send(lines.of(row));
    },
    prepareRow: (row) => lines.prepare(row),
    drained: () => sink.drained(),
  });
  return count;
}
