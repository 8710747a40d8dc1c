import { compareBytes, keyAfter, keyOf, keyString } from "#base/bytes.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import type { Span } from "#base/ids.ts";
import type { Clock } from "#runtime/ports.ts";
import {
  IntentDecoder,
  isAmong,
  transactionOfRow,
  type Intent,
  type TransactionId,
} from "./intent.ts";
import { IntentHulls } from "./intent-hulls.ts";
import { intentOf, IntentRuns, type IntentRun } from "./intent-runs.ts";
import { MemoryWalk } from "./intent-walk.ts";
import type { OrderedReader } from "./ordered-store.ts";
import type { IntentChange } from "./overlay.ts";
import type { WriteRun } from "./write-run.ts";

/** What an intent costs in memory beside its bytes. */
const overheadBytes = 300;
/** The map is built anew when it has lost so many more than it holds. */
const removedMax = 10_000;
/** Rows of the table, or changes, that are looked at in one go. */
const sliceRows = 1_000;

/** For fewer keys a look at what lies between them is not worth it. */
const manyKeysMin = 16;
/** So many intents of a run stay together. A chunk has few rows for each bucket of a key USING HASH. */
const stretchCountMin = 8;

/** The value that passes this is the last one of a slice. */
const sliceBytes = 1024 * 1024;

/** The first intents of a span. */
export interface IntentSlice {
  readonly intents: readonly Intent[];
  /** The last of them, if the span may have more. */
  readonly last: Intent | undefined;
}

export interface IntentLimits {
  /** Of those in memory. */
  readonly bytesMax: number;
  /** Intents in one run. */
  readonly runCountMax: number;
}

/**
 * All intents of a store: those in runs, and what the `lock` table and the unflushed changes to it add up to.
 *
 * Most live for milliseconds, and every read and write must know at once that there are none: those are in
 * memory. A transaction that writes ahead has any number of them for as long as it runs. Beyond a bound, what
 * is flushed is left to the table, and of each transaction with intents there it is known how many they are and
 * between which keys.
 *
 * - What is in memory goes before the table: each unflushed change is there, as an intent or as a removal.
 * - A key has its intent either in a run or by itself.
 */
export class Intents {
  readonly #reader: OrderedReader;
  readonly #decoder = new IntentDecoder();
  readonly #clock: Clock;
  readonly #bytesMax: number;
  #byKey = new OrderedMap<Intent>();
  readonly runs: IntentRuns;
  /** Removals that the table does not show yet, by key. */
  readonly #removals = new Map<string, IntentChange>();
  /** While there are removals, none lies outside of these. */
  #removedFirst = "";
  #removedLast = "";
  /** Those that only the table has. */
  readonly #stored = new IntentHulls();
  #bytes = 0;
  #removed = 0;

  constructor(reader: OrderedReader, clock: Clock, { bytesMax, runCountMax }: IntentLimits) {
    this.#reader = reader;
    this.#clock = clock;
    this.#bytesMax = bytesMax;
    this.runs = new IntentRuns(reader, runCountMax);
  }

  get count(): number {
    return this.#byKey.size + this.#stored.count + this.runs.count;
  }

  /** About what they take in memory. */
  get bytes(): number {
    return this.#bytes;
  }

  at(key: Uint8Array): Intent | undefined {
    if (this.count === 0) return undefined;
    const name = keyString(key);
    const known = this.#byKey.get(name) ?? this.runs.at(name);
    if (known !== undefined) return known;
    if (!this.#stored.mayHave(name) || this.#removals.has(name)) return undefined;
    const row = this.#reader.get("lock", key);
    return row === undefined ? undefined : this.#decoder.decode(key, row);
  }

  /** Like `within`, but fewer where values are long: each may have megabytes, and is copied from the table. */
  slice(
    span: Span,
    max: number,
    passedOver?: readonly TransactionId[],
    reverse?: boolean,
  ): IntentSlice {
    const intents = this.within(span, max, passedOver, reverse, sliceBytes);
    let bytes = 0;
    const at = intents.findIndex(({ value }) => (bytes += value?.length ?? 0) >= sliceBytes);
    if (at !== -1) return { intents: intents.slice(0, at + 1), last: intents[at] };
    return { intents, last: intents[max - 1] };
  }

  /**
   * In key order, or against it, up to `max` of them, without those of the transactions that are passed over. Behind the value
   * that passes `bytesMax`, some may be missing.
   */
  within(
    span: Span,
    max: number,
    passedOver: readonly TransactionId[] = [],
    reverse = false,
    bytesMax = Infinity,
  ): readonly Intent[] {
    const single = this.singlesWithin(span, max, passedOver, reverse, bytesMax);
    if (this.runs.count === 0) return single;
    const direction = reverse ? -1 : 1;
    const found: Intent[] = [];
    let taken = 0;
    for (const run of this.runs.within(span, passedOver, reverse)) {
      const { count } = run.writes;
      for (let step = 0; step < count && found.length < max; step++) {
        const intent = intentOf(run, reverse ? count - 1 - step : step);
        for (let next = single[taken]; next !== undefined; next = single[++taken]) {
          if (compareBytes(next.key, intent.key) * direction > 0) break;
          found.push(next);
        }
        found.push(intent);
      }
      if (found.length >= max) break;
    }
    return found.concat(single.slice(taken)).slice(0, max);
  }

  /** Like `within`, without those in runs. */
  singlesWithin(
    span: Span,
    max: number,
    passedOver: readonly TransactionId[] = [],
    reverse = false,
    bytesMax = Infinity,
  ): readonly Intent[] {
    const found: Intent[] = [];
    const memory = new MemoryWalk(this.#byKey, span, reverse);
    const takeFromMemory = ({ intent }: MemoryWalk) => {
      if (intent !== undefined && !isAmong(passedOver, intent.transaction.id)) found.push(intent);
      memory.next();
    };
    let bytes = 0;
    // Nearly always the table has none, and then a generator would be most of the work.
    const places = this.#stored.count === 0 ? [] : this.#stored.placesIn(span, passedOver, reverse);
    for (const { start, end } of places) {
      const direction = reverse ? -1 : 1;
      const isRemoved = this.#removalsAlong();
      this.#reader.scan("lock", { start: keyOf(start), end: keyOf(end), reverse }, (key, row) => {
        let isInMemory = false;
        while (memory.intent !== undefined && found.length < max) {
          const order = compareBytes(memory.intent.key, key) * direction;
          if (order > 0) break;
          if (order === 0) isInMemory = true;
          takeFromMemory(memory);
        }
        if (found.length >= max) return false;
        if (isInMemory || isRemoved(key)) return true;
        if (passedOver.length > 0 && isAmong(passedOver, transactionOfRow(row))) return true;
        const intent = this.#decoder.decode(key, row);
        bytes += intent.value?.length ?? 0;
        return found.push(intent) < max && bytes < bytesMax;
      });
      if (found.length >= max || bytes >= bytesMax) break;
    }
    while (memory.intent !== undefined && found.length < max) takeFromMemory(memory);
    return found;
  }

  /** False when the span surely has none. */
  mayHaveSome(span: Span): boolean {
    if (this.runs.mayHaveSome(span) || this.#stored.mayHaveSome(span)) return true;
    return this.singlesWithin(span, 1).length > 0;
  }

  /**
   * The names of the first and the last key, if there is no intent from one to the other: of many keys that is found
   * out faster than of each. They are mostly in key order.
   */
  freeNames(
    keys: readonly { readonly key: Uint8Array }[],
  ): { readonly first: string; readonly last: string } | undefined {
    const start = keys[0]?.key;
    const end = keys.at(-1)?.key;
    if (keys.length < manyKeysMin || start === undefined || end === undefined) return undefined;
    const names = { first: keyString(start), last: keyString(end) };
    if (names.first > names.last) return undefined;
    return this.within({ start, end: keyAfter(end) }, 1).length === 0 ? names : undefined;
  }

  /**
   * Divides a new run where other intents lie between its keys, as between the rows of a chunk and its index entries.
   * `isFree`: the stretch can be laid as a run. Lay each before asking for the next.
   */
  *stretchesOf(
    whole: IntentRun,
    countMin: number,
  ): Generator<{ readonly run: IntentRun; readonly isFree: boolean }> {
    const { timestamp, transaction } = whole;
    const stretchMin = Math.min(countMin, stretchCountMin);
    // Among scattered keys a search costs more than it saves, so each vain one is followed by more single intents.
    let skipped = stretchMin;
    for (let rest: WriteRun | undefined = whole.writes; rest !== undefined;) {
      const [other] = this.within(rest.span, 1);
      const freeCount: number = other === undefined ? rest.count : rest.from(keyString(other.key));
      const isFree = other === undefined || freeCount >= stretchMin;
      const count = isFree ? freeCount : Math.min(rest.count, skipped);
      skipped = isFree ? stretchMin : 2 * skipped;
      const writes = rest.slice(0, count);
      if (writes !== undefined) yield { run: { timestamp, transaction, writes }, isFree };
      rest = rest.slice(count);
    }
  }

  /** `before` is what `at` says of the key, `change` what the overlay keeps of this, if anything. */
  set(
    name: string,
    intent: Intent | undefined,
    {
      before,
      change,
    }: { readonly before: Intent | undefined; readonly change?: IntentChange | undefined },
  ): void {
    const known = intent === undefined ? this.#byKey.get(name) : this.#byKey.replace(name, intent);
    if (known !== undefined) this.#bytes -= bytesOf(known);
    else if (before !== undefined) this.#stored.leave(before.transaction.id, name, 1);
    if (intent !== undefined) {
      this.#bytes += bytesOf(intent);
      return;
    }
    if (change !== undefined) this.#remove(name, change);
    if (known !== undefined) this.#drop(name);
  }

  /** The table has these changes now: what it need not share with memory is left to it. */
  async flushed(changes: ReadonlyMap<string, IntentChange>): Promise<void> {
    let looked = 0;
    for (const [name, change] of changes) {
      if (++looked % sliceRows === 0) await this.#clock.yield();
      const { intent } = change;
      if (intent === undefined) {
        if (this.#removals.get(name) === change) this.#removals.delete(name);
        continue;
      }
      if (this.#byKey.get(name) !== intent) continue;
      // A removal before it in the same layer.
      this.#removals.delete(name);
      if (this.#bytes <= this.#bytesMax) continue;
      this.#bytes -= bytesOf(intent);
      this.#drop(name);
      this.#stored.enter(intent.transaction.id, { count: 1, first: name, last: name });
    }
  }

  /** Takes in what the table holds in the span. Nothing of the span is known yet, and nobody changes it. */
  async load(span: Span): Promise<void> {
    this.runs.forgetRecent();
    await this.#walk("run", span, (_key, row) => this.runs.load(row));
    await this.#walk("lock", span, (key, row) => {
      if (this.#bytes < this.#bytesMax) {
        this.set(keyString(key), this.#decoder.decode(key, row), {
          before: undefined,
        });
      } else {
        const name = keyString(key);
        this.#stored.enter(transactionOfRow(row), { count: 1, first: name, last: name });
      }
    });
  }

  /** Forgets the span, before its rows go from the table. All of it is flushed, and nobody changes it. */
  async forget(span: Span): Promise<void> {
    await this.#walk("run", span, (_key, row) => this.runs.forget(row, span));
    await this.#walk("lock", span, (key, row) => {
      const name = keyString(key);
      const known = this.#byKey.get(name);
      if (known === undefined) this.#stored.leave(transactionOfRow(row), name, 1);
      else {
        this.#bytes -= bytesOf(known);
        this.#drop(name);
      }
    });
  }

  async #walk(
    table: "lock" | "run",
    span: Span,
    visit: (key: Buffer, row: Buffer) => void,
  ): Promise<void> {
    let left: Span | undefined = span;
    while (left !== undefined) {
      let looked = 0;
      let last: Buffer | undefined;
      this.#reader.scan(table, left, (key, row) => {
        // Both are lent.
        last = Buffer.from(key);
        visit(last, row);
        return ++looked < sliceRows;
      });
      left =
        last === undefined || looked < sliceRows
          ? undefined
          : { start: keyAfter(last), end: span.end };
      if (left !== undefined) await this.#clock.yield();
    }
  }

  /** Says of rows of the table whether they are removed: mostly without a search, since removals keep together. */
  #removalsAlong(): (key: Uint8Array) => boolean {
    if (this.#removals.size === 0) return () => false;
    const first = Buffer.from(this.#removedFirst, "latin1");
    const last = Buffer.from(this.#removedLast, "latin1");
    return (key) =>
      compareBytes(key, first) >= 0 &&
      compareBytes(key, last) <= 0 &&
      this.#removals.has(keyString(key));
  }

  #remove(name: string, change: IntentChange): void {
    const isFirst = this.#removals.size === 0;
    if (isFirst || name < this.#removedFirst) this.#removedFirst = name;
    if (isFirst || name > this.#removedLast) this.#removedLast = name;
    this.#removals.set(name, change);
  }

  #drop(name: string): void {
    this.#byKey.delete(name);
    this.#removed++;
    this.#shrink();
  }

  /** Deleting leaves empty leaves behind, one for each place that keys once were in. */
  #shrink(): void {
    if (this.#byKey.size > 0 && this.#removed < removedMax + this.#byKey.size) return;
    const kept = new OrderedMap<Intent>();
    for (const [name, intent] of this.#byKey.entries()) kept.set(name, intent);
    this.#byKey = kept;
    this.#removed = 0;
  }
}

function bytesOf({ key, value }: Intent): number {
  return key.length + (value?.length ?? 0) + overheadBytes;
}
