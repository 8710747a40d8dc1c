import { isSqlError } from "#base/errors.ts";
import { once } from "#base/once.ts";
import { indexesOf } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { takesLocks } from "#sql/bind/expression-walk.ts";
import { hasOuterColumns } from "#sql/bind/outer-columns.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import { typeOfColumn } from "#sql/bind/type-ref.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import type { Blocks } from "#sql/execute/columns/block.ts";
import type { Compile } from "#sql/execute/columns/compute/compile-columns.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { batchesOf, filterBatch, RowMaker } from "#sql/execute/operator.ts";
import type { Batch, Compiled, Operator, ShortRun } from "#sql/execute/operator.ts";
import { RowKey } from "#sql/execute/row-table.ts";
import { isHeavy, rowWorkOf } from "#sql/execute/row-work.ts";
import { ScanOperator } from "#sql/execute/scan-operator.ts";
import { nowOrLater } from "#sql/execute/short-run.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { rowTicks, ticksOfRow } from "#sql/execute/ticks.ts";
import { withoutWidening } from "#sql/bind/widening.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { RightRows } from "./right-rows.ts";

/** The first attempt to keep the rows is made at this run, and each further one after four times as many. */
const firstAttemptRuns = 128;

/** To keep a row costs as much as to pass so many in a scan. An attempt is given up when it has cost as much as the runs before it. */
const keptRowCost = 64;

/** Of the statement's memory. The rows stay until it ends, and other operators need theirs. */
const memoryShareMax = 0.25;

/** The rows with one key are made in one go. */
const foundRowsMax = 20_000;

/** So many are filtered and handed on without a generator. With more, a search under a limit is quicker. */
const fewRowsMax = 64;

const textTypes: readonly number[] = [oids.text, oids.varchar];
const otherKeyTypes: readonly number[] = [oids.uuid, oids.date, oids.timestamp, oids.timestamptz];

/** `column = outer`, as a condition of a filter. */
interface OuterKey {
  readonly slot: number;
  readonly typeOid: number;
  readonly outer: Expression;
}

/** None unless a `RepeatedScan` can serve the plan. */
export function outerKeysOf(plan: ScanPlan): readonly OuterKey[] {
  const { filter } = plan;
  if (plan.kept !== undefined) return searchedKeysOf(plan);
  if (filter === undefined || isHeavy({ rowWork: rowWorkOf(filter) })) return [];
  const keys = (filter.kind === "and" ? filter.args : [filter]).flatMap(
    (one) => asOuterKey(one) ?? [],
  );
  if (keys.length === 0 || isVolatile(filter) || takesLocks(filter)) return [];
  return hasOuterColumns(unfiltered(plan)) ? [] : keys;
}

function asOuterKey(condition: Expression): OuterKey | undefined {
  if (condition.kind !== "call" || condition.syntax !== "operator" || condition.fn.name !== "=")
    return undefined;
  const operands = condition.args.map(withoutWidening);
  const column = operands.find(({ kind }) => kind === "column");
  const outer = operands.find(({ kind }) => kind === "outer");
  if (column?.kind !== "column" || outer === undefined) return undefined;
  const typeOid = column.result.type.oid;
  const types = [typeOid, outer.result.type.oid, ...condition.fn.argTypes];
  return areAlike(types) ? { slot: column.slot, typeOid, outer } : undefined;
}

function searchedKeysOf(plan: ScanPlan): readonly OuterKey[] {
  const { table, indexId, columnIds, columns, filter } = plan;
  if (filter !== undefined && (isVolatile(filter) || takesLocks(filter))) return [];
  const index = indexesOf(table).find(({ id }) => id === indexId);
  const equalities = plan.constraint?.equalities ?? [];
  const keys = equalities.flatMap((outer, at) => {
    const slot = columnIds.indexOf(index?.columnIds[at] ?? NaN);
    const column = columns[slot];
    const typeOid = column && typeOfColumn(column).type.oid;
    return typeOid && areAlike([typeOid, outer.result.type.oid]) ? { slot, typeOid, outer } : [];
  });
  return keys.length === equalities.length ? keys : [];
}

function areAlike(types: readonly number[]): boolean {
  return (
    types.every(isInteger) ||
    types.every((oid) => textTypes.includes(oid)) ||
    types.every((oid) => oid === types[0] && otherKeyTypes.includes(oid))
  );
}

function unfiltered(plan: ScanPlan): ScanPlan {
  const all = { ...plan, filter: undefined, limitHint: undefined, skipping: undefined };
  const { kept } = plan;
  if (kept === undefined) return all;
  return { ...all, indexId: kept.indexId, constraint: undefined, wide: undefined, reverse: false };
}

/** Of one scan in one run of its statement. */
interface Progress {
  runCount: number;
  nextAttemptRuns: number;
  kept: RightRows | undefined;
}

/**
 * A subquery or lateral join by a column without an index goes through its table for each outer row. Once that has happened often,
 * this keeps the rows in a hash table by that column, and tests only those with the outer row's value. It does the same
 * in place of the searches of an index, where the optimiser has said when.
 *
 * Invariant: each run gives the rows that the scan would, in its order. A statement does not see its own writes, so they stay the same.
 */
export class RepeatedScan implements Operator {
  readonly #scan: ScanOperator;
  readonly #keys: readonly OuterKey[];
  readonly #parts: () => {
    readonly all: ScanOperator;
    readonly key: RowKey;
    readonly outer: RowMaker;
    readonly filter: Compiled | undefined;
  };
  readonly #plan: ScanPlan;
  readonly #progress = new WeakMap<StatementRun, Progress>();

  constructor(plan: ScanPlan, scan: ScanOperator, keys: readonly OuterKey[], compile: Compile) {
    this.#scan = scan;
    this.#keys = keys;
    this.#plan = plan;
    this.#parts = once(() => ({
      all: new ScanOperator(unfiltered(plan), compile, { prefersColumns: true }),
      key: new RowKey(keys.map(({ typeOid }) => typeOid)),
      outer: new RowMaker(keys.map(({ outer }) => compile(outer))),
      filter: plan.filter && compile(plan.filter),
    }));
  }

  run(frame: Frame): AsyncIterable<Batch> {
    const progress = this.#progressOf(frame);
    if (!isScanned(progress)) return this.#fromKept(progress, frame);
    progress.runCount++;
    return this.#scan.run(frame);
  }

  runBlocks(frame: Frame): Blocks | undefined {
    const progress = this.#progressOf(frame);
    const blocks = isScanned(progress) ? this.#scan.runBlocks(frame) : undefined;
    if (blocks !== undefined) progress.runCount++;
    return blocks;
  }

  runShort(frame: Frame, rowsWanted: number): ShortRun {
    const progress = this.#progressOf(frame);
    if (isScanned(progress)) {
      progress.runCount++;
      return this.#scan.runShort(frame, rowsWanted);
    }
    if (progress.kept === undefined) return this.#fromKept(progress, frame);
    const rows = this.#withKey(progress.kept, frame);
    if (rows === undefined) return this.#scan.runShort(frame, rowsWanted);
    const { filter } = this.#parts();
    if (rows.length > fewRowsMax) return this.#passed(rows, frame);
    return filter === undefined ? rows : nowOrLater(filterBatch(filter, rows, frame));
  }

  #progressOf({ run }: Frame): Progress {
    let progress = this.#progress.get(run);
    if (progress === undefined) {
      const nextAttemptRuns = this.#plan.kept?.afterRuns ?? firstAttemptRuns;
      progress = { runCount: 0, nextAttemptRuns, kept: undefined };
      this.#progress.set(run, progress);
    }
    return progress;
  }

  async *#fromKept(progress: Progress, frame: Frame): AsyncGenerator<Batch> {
    if (progress.kept === undefined && !isScanned(progress)) await this.#tryToKeep(progress, frame);
    const rows = progress.kept && this.#withKey(progress.kept, frame);
    yield* rows === undefined ? this.#scan.run(frame) : this.#passed(rows, frame);
  }

  async *#passed(rows: readonly Row[], frame: Frame): AsyncGenerator<Batch> {
    const { filter } = this.#parts();
    for (const batch of batchesOf(rows, frame.run.pacer.batchRows)) {
      const passed = filter === undefined ? batch : await filterBatch(filter, batch, frame);
      if (passed.length > 0) yield passed;
    }
  }

  /** Undefined if there are so many that a scan takes less time. */
  #withKey(kept: RightRows, frame: Frame): readonly Row[] | undefined {
    const { key, outer } = this.#parts();
    const values = outer
      .makeSync([], frame)
      .map((value, at) => asValueOf(this.#keys[at]?.typeOid, value));
    const first = values.includes(null) ? 0 : kept.find(values, key.hashOf(values));
    const { kept: isSearch, limitHint, reverse } = this.#plan;
    const ofScan = Math.min(foundRowsMax, keptRowCost + kept.count / keptRowCost);
    const countMax = isSearch && limitHint ? fewRowsMax : ofScan;
    const found: number[] = [];
    for (let at = first; at > 0; at = kept.next[at] ?? 0) {
      if (found.push(at) > countMax) return undefined;
    }
    frame.pacer.count(rowTicks * (1 + found.length));
    if (isSearch && reverse) found.reverse();
    return found.map((at) => kept.joined([], at));
  }

  /** Runs that go side by side with this one scan meanwhile. */
  async #tryToKeep(progress: Progress, frame: Frame): Promise<void> {
    progress.nextAttemptRuns *= 4;
    const kept = new RightRows(this.#parts().key, this.#plan.columns.length, frame);
    try {
      const outcome = await this.#fill(kept, frame);
      if (outcome === "complete") progress.kept ??= kept;
      if (outcome === "no memory") progress.nextAttemptRuns = Infinity;
    } catch (error) {
      if (!isSqlError(error) || error.condition !== "out_of_memory") throw error;
      progress.nextAttemptRuns = Infinity;
    } finally {
      if (progress.kept !== kept) kept.memory.release();
    }
  }

  async #fill(kept: RightRows, frame: Frame): Promise<"complete" | "too early" | "no memory"> {
    const { all, key } = this.#parts();
    const { memory, pacer } = frame.run;
    let rowsLeft = this.#plan.kept ? Infinity : all.reads(frame).rows / keptRowCost;
    for await (const batch of all.run(frame)) {
      if ((rowsLeft -= batch.length) < 0) return "too early";
      for (const row of batch) {
        const values = this.#keys.map(({ slot }) => row[slot] ?? null);
        const turn = pacer.paceAfter(rowTicks + ticksOfRow(values));
        if (turn !== undefined) await turn;
        if (!values.includes(null)) kept.add(values, key.hashOf(values), row);
      }
      if (memory.bytes > memoryShareMax * memory.bytesMax || kept.memory.spillSpace())
        return "no memory";
    }
    return "complete";
  }
}

function isScanned({ runCount, nextAttemptRuns, kept }: Progress): boolean {
  return kept === undefined && runCount < nextAttemptRuns;
}

/** An integer of any width as a column of the type has it; null if none of its values is equal. */
function asValueOf(typeOid: number | undefined, value: Datum): Datum {
  if (typeOid === oids.int8) return typeof value === "number" ? BigInt(value) : value;
  if (typeof value !== "bigint" || typeOid === undefined || !isInteger(typeOid)) return value;
  return BigInt.asIntN(32, value) === value ? Number(value) : null;
}
