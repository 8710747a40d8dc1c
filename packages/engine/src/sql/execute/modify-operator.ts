import { andThen, type Eventual } from "#base/and-then.ts";
import type {
  DeletePlan,
  JoinPlan,
  ModifyPlan,
  QueryPlan,
  UpdatePlan,
} from "#sql/bind/query-plan.ts";
import { unreachable } from "#base/assert.ts";
import { batchBytesMax } from "./batch-bytes.ts";
import type { Frame } from "./frame.ts";
import type { PlanCompiler } from "./compile-plan.ts";
import { InsertOperator } from "./insert-operator.ts";
import { KeyView } from "./key-view.ts";
import { LockPass } from "./lock-pass.ts";
import type { Batch, Operator, RowMaker } from "./operator.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { changedColumnIds, hasKeyAmong, hasReferenceAmong, showsNothing } from "./row-change.ts";
import { SpoolWriter } from "./spool-writer.ts";
import { storedBytes, TableWriter } from "./table-writer.ts";
import type { EncodedRow } from "./table-writer.ts";
import type { LockRequest, StatementRun } from "./statement-run.ts";
import type { NamedKey } from "./statement-writes.ts";
import { mayRunAhead } from "./waves.ts";

/** INSERT, UPDATE or DELETE; gives the rows of RETURNING. */
export function compileModify(plan: ModifyPlan, compiler: PlanCompiler): Operator {
  switch (plan.kind) {
    case "insert":
      return new InsertOperator(plan, compiler);
    case "update":
      return new RowUpdate(plan, compiler).operator;
    case "delete":
      return new RowDeletion(plan, compiler).operator;
    default:
      return unreachable(plan);
  }
}

/** A row of the target that the source found, with the columns of FROM or USING behind it. */
interface Found {
  readonly target: Row;
  readonly source: Row;
  readonly encoded: EncodedRow;
}

interface Changed {
  /** So many of the found rows have been dealt with, one at least. */
  readonly count: number;
  /** What RETURNING sees; none for a statement without it. */
  readonly rows: readonly Row[];
}

/** How a statement changes rows that are locked if need be. */
interface Change {
  /** Changes the first ones. New rows may be much longer than these, so it stops once they have `batchBytesMax`. */
  readonly apply: (found: readonly Found[], frame: Frame) => Promise<Changed>;
  readonly returning: RowMaker | undefined;
}

/** The same for rows of the source, by a SpoolWriter. Only for a statement that returns nothing. */
interface SpooledChange {
  readonly isPossible: (run: StatementRun) => boolean;
  readonly change: (sources: Batch, writer: SpoolWriter, frame: Frame) => Promise<void>;
}

/**
 * Finds the rows that a statement changes and locks them before it computes anything from them: what
 * another transaction is about to change is waited for.
 */
class TargetRows {
  readonly #writer: TableWriter;
  readonly #source: Operator;
  readonly #lock: LockRequest;
  /** The source has locked the rows already. */
  readonly #isLocked: boolean;
  readonly #mayRepeat: boolean;

  constructor(
    plan: UpdatePlan | DeletePlan,
    compiler: PlanCompiler,
    writer: TableWriter,
    strength: LockRequest["strength"],
  ) {
    const { table } = plan;
    this.#writer = writer;
    const lock = { strength, conflict: "wait", table, isImplicit: true } as const;
    this.#lock = { isWithoutValues: true, ...lock };
    const takesPending =
      plan.kind === "update" && plan.source.kind === "scan" && showsNothing(plan);
    const scanLock = { takesPending, ...lock };
    const source = compiler.lockingOperator(plan.source, scanLock);
    this.#source = source.operator;
    this.#isLocked = source.locks;
    this.#mayRepeat = !findsRowsOnce(plan.source);
  }

  /** The operator that has the found rows changed, and gives those of RETURNING. */
  operator(change: Change, spooled: SpooledChange | undefined): Operator {
    const { runSingle } = this.#source;
    return {
      run: (frame) => this.#run(frame, change, this.#mayRepeat ? undefined : spooled),
      runSingle:
        runSingle &&
        ((frame) => andThen(runSingle(frame), ([row]) => this.#changeSingle(row, frame, change))),
    };
  }

  async *#run(frame: Frame, change: Change, spooled?: SpooledChange): AsyncGenerator<Batch> {
    const { run } = frame;
    const { table } = this.#writer;
    const pass = new LockPass(run, this);
    let spoolWriter: SpoolWriter | undefined;
    for await (const found of this.#source.run(frame)) {
      const batch = pass.take(found, (rows) => this.#keysOf(rows));
      if (batch.length === 0) continue;
      if (!pass.isInVain) {
        try {
          const spilling = run.makeRoom();
          if (spilling !== undefined) await spilling;
          if (spooled !== undefined && SpoolWriter.serves(table, run) && spooled.isPossible(run)) {
            if (this.#locks(run)) await run.lock(this.#keysOf(batch), this.#lock);
            await spooled.change(batch, (spoolWriter ??= new SpoolWriter(this.#writer)), frame);
          } else yield* this.#changeEach(batch, frame, change);
        } catch (error) {
          if (!this.#locks(run)) throw error;
          pass.meet(error);
        }
      }
      if (pass.isInVain) {
        if (run.hasManyLocks) pass.breakOff();
        await pass.lockOnly(this.#keysOf(batch), this.#lock);
      }
      const pause = run.pacer.pace();
      if (pause !== undefined) await pause;
    }
    if (pass.isInVain) await pass.end([table]);
  }

  async *#changeEach(batch: Batch, frame: Frame, change: Change): AsyncGenerator<Batch> {
    const { run } = frame;
    const seen = this.#mayRepeat ? new Set<string>() : undefined;
    const found: Found[] = [];
    for (const source of batch) {
      const finding = this.#found(source, run);
      const one = finding instanceof Promise ? await finding : finding;
      // A row that a join finds twice is changed once: by the first match.
      const { primary } = one.encoded;
      if (seen !== undefined && (seen.has(primary.name) || run.writes.has(primary))) continue;
      seen?.add(primary.name);
      found.push(one);
    }
    for (let left = await this.#locked(found, run); left.length > 0;) {
      const { count, rows } = await change.apply(left, frame);
      if (change.returning !== undefined) yield* change.returning.makeParts(rows, frame);
      left = left.slice(count);
      if (left.length > 0) await run.makeRoom();
    }
  }

  #keysOf(batch: Batch): readonly Uint8Array[] {
    return batch.map((row) => this.#writer.codec.primaryKey(row));
  }

  #changeSingle(source: Row | undefined, frame: Frame, change: Change): Eventual<readonly Row[]> {
    if (source === undefined) return [];
    const locking = andThen(this.#found(source, frame.run), (one) =>
      this.#locked([one], frame.run),
    );
    return andThen(locking, (found) =>
      change.apply(found, frame).then(({ rows }) => change.returning?.makeBatch(rows, frame) ?? []),
    );
  }

  #found(source: Row, run: StatementRun): Eventual<Found> {
    const target = targetOf(source, this.#writer);
    return andThen(this.#writer.encodeKeys(target, run), (encoded) => ({
      target,
      source,
      encoded,
    }));
  }

  #locks(run: StatementRun): boolean {
    return run.locksWrites && !this.#isLocked;
  }

  #locked(found: readonly Found[], run: StatementRun): Eventual<readonly Found[]> {
    if (!this.#locks(run) || found.length === 0) return found;
    const keys = found.map(({ encoded }) => encoded.primary.key);
    return andThen(run.lock(keys, this.#lock), () => found);
  }
}

function targetOf(source: Row, { table: { columns } }: TableWriter): Row {
  return source.length === columns.length ? source : source.slice(0, columns.length);
}

class RowUpdate {
  readonly operator: Operator;
  readonly #plan: UpdatePlan;
  readonly #writer: TableWriter;
  readonly #slots: readonly number[];
  readonly #values: RowMaker;
  readonly #goesInWaves: boolean;
  /** Its locks let others refer to the rows, but it may change their keys. */
  readonly #mayNeedStrongerLocks: boolean;

  constructor(plan: UpdatePlan, compiler: PlanCompiler) {
    this.#plan = plan;
    const changed = changedColumnIds(plan);
    this.#writer = new TableWriter(plan.table, plan.checks, compiler.expression, changed);
    // ORMs save a row by assigning all of its columns, and most keep their values. Who assigns only keys means to change them.
    const isOfKeys = changed.every((id) => hasKeyAmong(plan.table, [id]));
    this.#mayNeedStrongerLocks = !isOfKeys && hasKeyAmong(plan.table, changed);
    const strength = isOfKeys ? "update" : "noKeyUpdate";
    const targets = new TargetRows(plan, compiler, this.#writer, strength);
    const spooled: SpooledChange = {
      isPossible: () => this.#writer.changesValuesOnly && !hasReferenceAmong(plan.table, changed),
      change: (sources, writer, frame) => this.#replace(sources, writer, frame),
    };
    this.#slots = plan.assignments.map((assignment) =>
      plan.table.columns.findIndex((column) => column.id === assignment.columnId),
    );
    this.#values = compiler.maker(plan.assignments.map((assignment) => assignment.value));
    this.#goesInWaves =
      this.#values.suspends && plan.assignments.every(({ value }) => mayRunAhead(value));
    const returning = plan.returning && compiler.maker(plan.returning);
    this.operator = targets.operator(
      { apply: (found, frame) => this.#change(found, frame), returning },
      returning === undefined ? spooled : undefined,
    );
  }

  async #change(found: readonly Found[], frame: Frame): Promise<Changed> {
    const { run } = frame;
    const { table } = this.#plan;
    let changes: { before: EncodedRow; after: EncodedRow; source: Row }[] = [];
    const uniqueKeys: NamedKey[] = [];
    const rekeyed: Uint8Array[] = [];
    const ahead = this.#goesInWaves
      ? this.#valuesInWaves(
          found.map(({ source }) => source),
          frame,
        )
      : undefined;
    let bytes = 0;
    for (const { target, source, encoded } of found) {
      const making = ahead?.() ?? this.#values.make(source, frame);
      const row = this.#newRow(target, making instanceof Promise ? await making : making);
      const checking = this.#writer.completeAndCheck(row, frame, target);
      if (checking !== undefined) await checking;
      const encoding = this.#writer.encode(row, run, encoded);
      const after = encoding instanceof Promise ? await encoding : encoding;
      changes.push({ before: encoded, after, source });
      const changedKeys = this.#writer.changedUniqueKeys(encoded, after);
      uniqueKeys.push(...changedKeys);
      if (changedKeys.length > 0) rekeyed.push(encoded.primary.key);
      if ((bytes += storedBytes(after)) >= batchBytesMax) break;
    }
    const count = changes.length;
    if (this.#mayNeedStrongerLocks && run.locksWrites && rekeyed.length > 0) {
      const lock = { strength: "update", conflict: "wait", table, isImplicit: true } as const;
      await run.lock(rekeyed, { isWithoutValues: true, ...lock });
    }
    const view = new KeyView(run);
    if (uniqueKeys.length > 0) await view.load(uniqueKeys, table);
    // Only now: a subquery among the values may have run another part of the statement.
    if (run.writes.hasSeveralWriters)
      changes = changes.filter(({ before }) => !run.writes.hasChanged(before.primary));
    const keyChanges = run.changesOf(table);
    for (const { before, after } of changes) {
      const writing = this.#writer.update(before, after, view, run);
      if (writing !== undefined) await writing;
      keyChanges?.updated(before, after);
    }
    run.countAffected(this.#plan, changes.length);
    if (this.#plan.returning === undefined) return { count, rows: [] };
    const width = table.columns.length;
    const rows = changes.map(({ after, source }) => [...after.row, ...source.slice(width)]);
    return { count, rows };
  }

  async #replace(sources: Batch, writer: SpoolWriter, frame: Frame): Promise<void> {
    const { run } = frame;
    const ahead = this.#goesInWaves ? this.#valuesInWaves(sources, frame) : undefined;
    for (const source of sources) {
      const target = targetOf(source, this.#writer);
      const making = ahead?.() ?? this.#values.make(source, frame);
      const row = this.#newRow(target, making instanceof Promise ? await making : making);
      const checking = this.#writer.completeAndCheck(row, frame, target);
      if (checking !== undefined) await checking;
      const writing = writer.replace(row, run);
      if (writing === undefined) continue;
      await writing;
      await run.makeRoom();
    }
    run.usage.table(this.#plan.table.id).updated += sources.length;
    run.countAffected(this.#plan, sources.length);
  }

  /** Each call gives the new values of the next row. */
  #valuesInWaves(sources: Batch, frame: Frame): () => Eventual<Row> {
    const waves = this.#values.wavesIn(frame);
    let next = 0;
    return () => {
      const at = next++;
      return andThen(
        waves.resultFor(sources, at),
        (values) => values ?? this.#values.make(sources[at] ?? [], frame),
      );
    };
  }

  #newRow(target: Row, values: Row): Datum[] {
    const row = [...target];
    for (let at = 0; at < values.length; at++) {
      const slot = this.#slots[at];
      if (slot !== undefined) row[slot] = values[at] ?? null;
    }
    return row;
  }
}

/** A scan finds each row once, whatever is done with it afterwards row by row. */
function findsRowsOnce(source: QueryPlan): boolean {
  if (source.kind === "join") return repeatsNoLeftRow(source) && findsRowsOnce(source.left);
  const isRowByRow = source.kind === "project" || source.kind === "filter";
  return isRowByRow ? findsRowsOnce(source.input) : source.kind === "scan";
}

/** Semi and anti joins repeat none, nor does a left join with groups by all their keys. */
function repeatsNoLeftRow({ type, right, keys }: JoinPlan): boolean {
  if (type === "semi" || type === "anti") return true;
  if (type !== "left" || right.kind !== "aggregate" || right.groupingSets !== undefined)
    return false;
  return right.groups.every((_, slot) =>
    keys.some((key) => key.right.kind === "column" && key.right.slot === slot),
  );
}

class RowDeletion {
  readonly operator: Operator;
  readonly #plan: DeletePlan;
  readonly #writer: TableWriter;

  constructor(plan: DeletePlan, compiler: PlanCompiler) {
    this.#plan = plan;
    this.#writer = new TableWriter(plan.table, [], compiler.expression);
    const targets = new TargetRows(plan, compiler, this.#writer, "update");
    const { secondary } = this.#writer.codec;
    const spooled: SpooledChange = {
      // Entries of unique indexes are locked by their keys, and those of GIN indexes are made in steps.
      isPossible: ({ locksWrites }) =>
        secondary.every(
          ({ terms, index }) => terms === undefined && !(locksWrites && index.unique),
        ),
      change: (sources, writer, frame) => this.#removeSpooled(sources, writer, frame),
    };
    const returning = plan.returning && compiler.maker(plan.returning);
    this.operator = targets.operator(
      { apply: (found, frame) => this.#remove(found, frame), returning },
      returning === undefined ? spooled : undefined,
    );
  }

  async #removeSpooled(sources: Batch, writer: SpoolWriter, { run }: Frame): Promise<void> {
    const keyChanges = run.changesOf(this.#plan.table);
    for (const source of sources) {
      const target = targetOf(source, this.#writer);
      const writing = writer.remove(target, run);
      if (writing !== undefined) await writing;
      keyChanges?.removed(target);
    }
    run.usage.table(this.#plan.table.id).deleted += sources.length;
    run.countAffected(this.#plan, sources.length);
  }

  async #remove(seen: readonly Found[], frame: Frame): Promise<Changed> {
    const { run } = frame;
    const found = seen.filter(({ encoded }) => !run.writes.hasChanged(encoded.primary));
    const { table } = this.#plan;
    if (run.locksWrites) {
      // Lock the entries of unique indexes too: a transaction that inserts the same value must wait until
      // the row is certainly gone.
      const entries = found.flatMap(({ encoded }) => encoded.entries);
      const unique = entries.filter((entry) => entry.isUnique);
      if (unique.length > 0) await new KeyView(run).load(unique, table);
    }
    const keyChanges = run.changesOf(table);
    for (const { encoded } of found) {
      const writing = this.#writer.remove(encoded, run);
      if (writing !== undefined) await writing;
      keyChanges?.removed(encoded.row);
    }
    run.countAffected(this.#plan, found.length);
    return { count: seen.length, rows: found.map(({ source }) => source) };
  }
}
