import { assert } from "#base/assert.ts";
import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { keyOf, keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import {
  encodeIntentHead,
  isAmong,
  readIntentHead,
  transactionOfRow,
  type Intent,
  type IntentWrite,
  type TransactionId,
} from "./intent.ts";
import { IntentHulls } from "./intent-hulls.ts";
import type { OrderedReader } from "./ordered-store.ts";
import { namedSpan } from "./pack-edits.ts";
import { outlineOf, RunOutlines, type RunOutline } from "./run-outlines.ts";
import { nameAfter, WriteRun } from "./write-run.ts";

/** Intents that were laid together. */
export interface IntentRun extends Pick<Intent, "timestamp" | "transaction"> {
  readonly writes: WriteRun;
}

/** The change to a row of the `run` table; undefined removes it. */
export interface RunChange {
  readonly name: string;
  readonly run: IntentRun | undefined;
}

/** Keeps changes until they are flushed. */
export interface RunChanges {
  setRun(change: RunChange): void;
}

/**
 * A row is read to find one of its intents, and written again when one of them goes. But to find, copy and remove a row takes as long as
 * all that is done with a hundred intents. With its head it fills four pages.
 */
const rowBytesMax = 15_000;
/** More than one command resolves. */
const decodedMax = 64;
/** To begin a scan of the table takes as long as to read a row. So a walk from run to run reads so many at a time. */
const aheadRows = 4;

export function intentOf({ writes, timestamp, transaction }: IntentRun, index: number): Intent {
  return { key: writes.keyAt(index), value: writes.valueAt(index), timestamp, transaction };
}

export function intentWritesOf(run: IntentRun): readonly IntentWrite[] {
  return Array.from({ length: run.writes.count }, (_, index) => {
    const intent = intentOf(run, index);
    return { key: intent.key, intent };
  });
}

/** A row of the `run` table, under the run's last key: the head as in `lock`, the number of writes (varint), and these. */
export function encodeIntentRun(run: IntentRun): Uint8Array {
  const head = encodeIntentHead(run);
  const { count, encoded } = run.writes;
  return new ByteWriter(head.length + encoded.length + 16)
    .raw(head)
    .varint(count)
    .raw(encoded)
    .view();
}

/** Copies the row. Throws MalformedBytes. */
export function decodeIntentRun(row: Uint8Array): IntentRun {
  const reader = new ByteReader(Buffer.from(row));
  const { timestamp, transaction } = readIntentHead(reader);
  const count = reader.varint();
  const writes = WriteRun.read(reader.raw(reader.remaining), count);
  if (writes === undefined) throw new MalformedBytes("a run of intents is out of order");
  return { timestamp, transaction, writes };
}

/**
 * The intents of loads, by the hundred: what the `run` table and the unflushed changes to it add up to. To lay such a run,
 * or to remove it, is one write.
 *
 * - No run has a key between the first and the last one of another. So the first run that ends at or behind a key is the only
 *   one that may have it.
 * - A run lies within one range: a split divides it, and so does a snapshot before it replaces whole runs.
 * - Replicas may divide the same intents into other runs, or have them one by one.
 */
export class IntentRuns {
  readonly #reader: OrderedReader;
  readonly #countMax: number;
  readonly #hulls = new IntentHulls();
  readonly #outlines = new RunOutlines();
  /** By the name of the last key. They go before the table. */
  #changes = new OrderedMap<RunChange>();
  /** The run that was found last. Keys are mostly asked for in their order. */
  #recent: IntentRun | undefined;
  /** Rows that were read lately, by their names. To resolve a run is to find it several times. */
  readonly #decoded = new Map<string, IntentRun>();
  /** By the name of a row of the table, that of the next one. It holds until the table changes. */
  readonly #following = new Map<string, string>();
  /** No run reaches into these names, as the last search found; without an end, none lies behind them. */
  #gap: { readonly start: string; readonly end: string | undefined } | undefined;

  /** `countMax`: intents in one run. */
  constructor(reader: OrderedReader, countMax: number) {
    this.#reader = reader;
    this.#countMax = countMax;
  }

  /** Of intents. */
  get count(): number {
    return this.#hulls.count;
  }

  at(name: string): Intent | undefined {
    const run = this.around(name);
    const index = run === undefined ? -1 : run.writes.indexOf(name);
    return run === undefined || index === -1 ? undefined : intentOf(run, index);
  }

  /** False when the span surely has none. */
  mayHaveSome(span: Span): boolean {
    return this.#hulls.mayHaveSome(span);
  }

  /** What the runs have of the span, in key order or against it. Nothing may change while they are walked. */
  *within(
    span: Span,
    passedOver: readonly TransactionId[] = [],
    reverse = false,
  ): Generator<IntentRun, undefined> {
    for (const { start, end } of this.#hulls.placesIn(span, passedOver, reverse)) {
      let run = reverse ? this.#before(end, start, passedOver) : this.#from(start, end, passedOver);
      while (run !== undefined && run.writes.first < end && run.writes.last >= start) {
        const { writes } = run;
        const part = writes.slice(writes.from(start), writes.from(end));
        if (part !== undefined) yield part === writes ? run : { ...run, writes: part };
        run = reverse
          ? this.#lastBelow(writes.first, start, passedOver)
          : this.#from(nameAfter(writes.last), end, passedOver);
      }
    }
  }

  /** Like `within`, and reads only runs that reach out of the span. It gives none while some run has no outline. */
  *outlinesWithin(span: Span): Generator<RunOutline, undefined> {
    if (this.#outlines.intentCount !== this.count) return;
    const { start, end } = namedSpan(span);
    for (const outline of this.#outlines.from(start)) {
      if (end !== undefined && outline.first >= end) return;
      if (outline.first >= start && (end === undefined || outline.last < end)) {
        yield outline;
        continue;
      }
      const run = this.around(outline.last);
      assert(run !== undefined, "an outline has outlasted its run");
      const { writes } = run;
      const part = writes.slice(
        writes.from(start),
        end === undefined ? undefined : writes.from(end),
      );
      if (part !== undefined) yield outlineOf({ ...run, writes: part });
    }
  }

  /** No run may have a key from the first of these to the last. */
  add(run: IntentRun, changes: RunChanges): void {
    this.divideAt(run.writes.first, changes);
    for (const writes of run.writes.parts(this.#countMax, rowBytesMax)) {
      this.#put({ ...run, writes }, changes);
      this.#hulls.enter(run.transaction.id, writes);
    }
  }

  /** Removes what the runs have from one key to another. */
  remove(
    { first, last }: { readonly first: string; readonly last: string },
    changes: RunChanges,
  ): void {
    if (this.count === 0) return;
    const end = nameAfter(last);
    for (let from = first; from < end;) {
      const run = this.#from(from, end, []);
      if (run === undefined || run.writes.first >= end) return;
      const { writes } = run;
      const [start, stop] = [writes.from(first), writes.from(end)];
      if (start < stop) this.#cut(run, { from: start, to: stop }, changes);
      from = nameAfter(writes.last);
    }
  }

  /** Afterwards no run has keys both below this one and from it on. */
  divideAt(name: string, changes: RunChanges): void {
    const run = this.around(name);
    const index = run?.writes.from(name) ?? 0;
    if (run !== undefined && index > 0) this.#cut(run, { from: index, to: index }, changes);
  }

  /** The table has these changes now. */
  flushed(changes: Iterable<RunChange>): void {
    if (this.#changes.size === 0) return;
    this.#following.clear();
    const done = new Set(changes);
    const left = new OrderedMap<RunChange>();
    for (const [name, change] of this.#changes.entries()) {
      if (!done.has(change)) left.set(name, change);
    }
    this.#changes = left;
  }

  /** The table has this row, which was not known. */
  load(row: Uint8Array): void {
    const { transaction, writes } = decodeIntentRun(row);
    this.#gap = undefined;
    this.#following.clear();
    this.#hulls.enter(transaction.id, writes);
  }

  /** This row of a range that is replaced is about to go from the table. */
  forget(row: Uint8Array, { start }: Span): void {
    const { transaction, writes } = decodeIntentRun(row);
    assert(writes.first >= keyString(start), "a run of intents lies in two ranges");
    this.#hulls.leave(transaction.id, writes.first, writes.count);
    this.#outlines.replace(writes.last, undefined);
  }

  /** Call it when rows have gone from the table. */
  forgetRecent(): void {
    this.#recent = undefined;
    this.#decoded.clear();
    this.#following.clear();
  }

  /** Puts what lies before and behind [from, to) in the run's place. */
  #cut(
    run: IntentRun,
    { from, to }: { readonly from: number; readonly to: number },
    changes: RunChanges,
  ): void {
    const [before, behind] = [run.writes.slice(0, from), run.writes.slice(to)];
    if (before !== undefined) this.#put({ ...run, writes: before }, changes);
    if (behind !== undefined) this.#put({ ...run, writes: behind }, changes);
    else this.#change({ name: run.writes.last, run: undefined }, changes);
    this.#hulls.leave(run.transaction.id, run.writes.first, to - from);
  }

  #put(run: IntentRun, changes: RunChanges): void {
    this.#gap = undefined;
    this.#change({ name: run.writes.last, run }, changes);
  }

  #change(change: RunChange, changes: RunChanges): void {
    this.#recent = undefined;
    this.#decoded.delete(change.name);
    this.#outlines.replace(change.name, change.run);
    this.#changes.set(change.name, change);
    changes.setRun(change);
  }

  /** The run between whose first and last key this one lies. */
  around(name: string): IntentRun | undefined {
    if (!this.#hulls.mayHave(name)) return undefined;
    const run = this.#from(name, nameAfter(name), []);
    return run !== undefined && run.writes.first <= name ? run : undefined;
  }

  /** The first run that ends at or behind the key. One that begins at `end` or later may be left out. */
  #from(key: string, end: string, passedOver: readonly TransactionId[]): IntentRun | undefined {
    // Runs that are removed and not flushed yet lie in a gap by the thousand. Each read there would pass them again.
    const gap = this.#gap;
    const isInGap =
      gap !== undefined && key >= gap.start && (gap.end === undefined || key < gap.end);
    const name = isInGap ? gap.end : key;
    if (name === undefined || (isInGap && name >= end)) return undefined;
    const recent = this.#recent;
    if (recent !== undefined && recent.writes.first <= name && name <= recent.writes.last) {
      if (!isAmong(passedOver, recent.transaction.id)) return recent;
    }
    let found: IntentRun | undefined;
    for (const cursor = this.#changes.from(name); found === undefined && cursor.next();) {
      const { run } = cursor.value;
      if (run === undefined) continue;
      if (!isAmong(passedOver, run.transaction.id)) found = run;
      else if (cursor.key >= end) break;
    }
    const isWalk = recent !== undefined && key === nameAfter(recent.writes.last);
    const next = isWalk ? this.#storedAfter(recent.writes.last) : undefined;
    if (next !== undefined && !isAmong(passedOver, next.transaction.id)) {
      if (found === undefined || next.writes.first < found.writes.first) found = next;
    } else if (found === undefined || found.writes.first > name) {
      const range = { start: keyOf(name), end: found && keyOf(found.writes.first) };
      let gaveUpAt: string | undefined;
      this.#reader.scan("run", range, (key, row) => {
        const last = keyString(key);
        if (this.#changes.has(last) || isAmong(passedOver, transactionOfRow(row))) {
          if (last >= end) gaveUpAt = last;
          return last < end;
        }
        found = this.#decode(last, row);
        return false;
      });
      if (passedOver.length === 0) {
        this.#gap = { start: isInGap ? gap.start : name, end: gaveUpAt ?? found?.writes.first };
      }
    }
    this.#recent = found ?? recent;
    return found;
  }

  /** The table's next row behind this name, unless there is none or it has been changed. */
  #storedAfter(name: string): IntentRun | undefined {
    if (!this.#following.has(name) && !this.#changes.has(name)) this.#readAhead(name);
    const next = this.#following.get(name);
    return next === undefined || this.#changes.has(next) ? undefined : this.#decoded.get(next);
  }

  #readAhead(name: string): void {
    if (this.#following.size >= decodedMax) this.#following.clear();
    let [before, count] = [name, 0];
    this.#reader.scan("run", { start: keyOf(nameAfter(name)), end: undefined }, (key, row) => {
      const last = keyString(key);
      this.#following.set(before, last);
      if (this.#changes.has(last)) return false;
      this.#decode(last, row);
      before = last;
      return ++count < aheadRows;
    });
  }

  #decode(name: string, row: Uint8Array): IntentRun {
    let run = this.#decoded.get(name);
    if (run !== undefined) return run;
    if (this.#decoded.size >= decodedMax)
      this.#decoded.delete(this.#decoded.keys().next().value ?? "");
    this.#decoded.set(name, (run = decodeIntentRun(row)));
    return run;
  }

  /** The last run that begins before the key. */
  #before(end: string, start: string, passedOver: readonly TransactionId[]): IntentRun | undefined {
    const run = this.#from(end, end, passedOver);
    if (run !== undefined && run.writes.first < end) return run;
    return this.#lastBelow(end, start, passedOver);
  }

  /** The last run that ends before the key, and not before `start`. */
  #lastBelow(
    name: string,
    start: string,
    passedOver: readonly TransactionId[],
  ): IntentRun | undefined {
    let found: IntentRun | undefined;
    for (const cursor = this.#changes.before(name); found === undefined && cursor.previous();) {
      const { run } = cursor.value;
      if (cursor.key < start) break;
      if (run !== undefined && !isAmong(passedOver, run.transaction.id)) found = run;
    }
    const from = found === undefined ? start : nameAfter(found.writes.last);
    if (from >= name) return found;
    const range = { start: keyOf(from), end: keyOf(name), reverse: true };
    this.#reader.scan("run", range, (key, row) => {
      if (this.#changes.has(keyString(key)) || isAmong(passedOver, transactionOfRow(row))) {
        return true;
      }
      found = decodeIntentRun(row);
      return false;
    });
    return found;
  }
}
