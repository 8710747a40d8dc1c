import { assert } from "#base/assert.ts";
import { compareBytes, pooledConcat, prefixEnd } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { indexBehind } from "#catalog/covered-columns.ts";
import type { KeyValue, ReadOptions, ScanChunk } from "#kv/api.ts";
import { searchedWidth } from "#sql/bind/query-plan.ts";
import type { ScanPlan, Skipping } from "#sql/bind/query-plan.ts";
import type { Compile } from "./columns/compute/compile-columns.ts";
import { columnsEnd } from "./entry-decoder.ts";
import type { Frame } from "./frame.ts";
import { batchRowsMax, evaluateOne, type Batch, type Compiled } from "./operator.ts";
import { IndexCodec } from "./row-codec.ts";
import { RangeMaker } from "./scan-range.ts";

/** A read looks so far beyond the rows that it needs, to notice groups that are too small to be worth a search each. */
const probedRows = 8;
/** To pass so many entries costs as much as a search. */
const passedRowsMax = 64;
const growth = 4;

/** Gives the rows of these entries that pass the scan's filter. */
type RowsOf = (entries: readonly KeyValue[]) => AsyncIterable<Batch>;

/** Reads a scan that has `skipping`. */
export class SkipScan {
  readonly #count: Compiled | undefined;
  /** It makes keys of the index without the groups' columns. */
  readonly #within: RangeMaker | undefined;
  readonly #prefix: Uint8Array;
  readonly #fixed: Pick<GroupReader, "reverse" | "prefixLength" | "keepsAll">;
  readonly #isUnchecked: boolean;

  constructor(
    plan: ScanPlan & { readonly skipping: Skipping },
    codec: IndexCodec,
    compile: Compile,
    reading: ReadOptions,
  ) {
    const { width, count, within } = plan.skipping;
    this.#count = count && compile(count);
    const behind = within && new IndexCodec(plan.table, indexBehind(codec.index, width));
    this.#within = behind && new RangeMaker(behind, { constraint: within }, compile);
    this.#prefix = codec.prefix;
    this.#fixed = {
      reverse: plan.reverse,
      prefixLength: width > searchedWidth(plan.constraint) ? columnsEnd(codec, width) : undefined,
      keepsAll: plan.filter === undefined,
    };
    this.#isUnchecked = reading.isUnchecked === true;
  }

  /** The spans are in the order of the scan. */
  async *rows(spans: readonly Span[], frame: Frame, rowsOf: RowsOf): AsyncGenerator<Batch> {
    const within = this.#within && (await this.#suffixes(this.#within, frame));
    if (this.#within !== undefined && within === undefined) return;
    const count = this.#count && (await evaluateOne(this.#count, frame.row, frame));
    const { run } = frame;
    const [isUnchecked, { reverse }] = [this.#isUnchecked, this.#fixed];
    const reader: GroupReader = {
      ...this.#fixed,
      count: Math.max(1, Number(count ?? Infinity)),
      within,
      rowsOf,
      async scan(span, rowsMax) {
        const pause = run.pacer.pace();
        if (pause !== undefined) await pause;
        const options = { isUnchecked, reverse, rowsMax: Math.min(rowsMax, run.pacer.readRows) };
        return run.scanNow(span, options) ?? run.scan(span, options);
      },
    };
    for (const span of spans) yield* skipThrough(span, reader);
  }

  /** Undefined: no key is within the bounds. */
  async #suffixes(within: RangeMaker, frame: Frame): Promise<Span | undefined> {
    const range = await within.make(frame);
    assert(range.kind === "spans" && range.spans.length <= 1, "a group is searched once");
    const [span] = range.spans;
    if (span === undefined) return undefined;
    const { length } = this.#prefix;
    const hasEnd = span.end !== undefined && beginsWith(span.end, this.#prefix);
    return {
      start: span.start.subarray(length),
      end: hasEnd ? span.end?.subarray(length) : undefined,
    };
  }
}

export interface GroupReader {
  readonly reverse: boolean;
  /** How many bytes the keys of one group have in common. Undefined: the span is one group. */
  readonly prefixLength: ((key: Uint8Array) => number) | undefined;
  /** So many rows of each group are wanted. */
  readonly count: number;
  /** What the wanted keys have behind their group's prefix. */
  readonly within: Span | undefined;
  /** Each entry gives a row. Otherwise a filter may drop some. */
  readonly keepsAll: boolean;
  readonly scan: (span: Span, rowsMax: number) => Promise<ScanChunk>;
  readonly rowsOf: RowsOf;
}

/**
 * Gives the wanted rows of each group of keys with one prefix, in the order of the span, and may give further ones. A read that ends
 * among keys that are not wanted is followed by one that begins behind them.
 */
export async function* skipThrough(span: Span, reader: GroupReader): AsyncGenerator<Batch> {
  const { count, keepsAll, prefixLength } = reader;
  const firstRows = firstRowsOf(reader);
  let rowsMax = firstRows;
  let group: Group | undefined;
  for (let rest: Span | undefined = span; rest !== undefined;) {
    const chunk: ScanChunk = await reader.scan(rest, rowsMax);
    const taken: KeyValue[] = [];
    /** Of the last group: where it begins among the chunk's entries and among those taken, and how many were passed at its end. */
    let last = { entryAt: 0, takenAt: 0, passed: 0 };
    for (const [entryAt, entry] of chunk.rows.entries()) {
      if (group === undefined || !beginsWith(entry.key, group.prefix)) {
        group = new Group(entry.key.subarray(0, prefixLength?.(entry.key) ?? 0), count, reader);
        last = { entryAt, takenAt: taken.length, passed: 0 };
      }
      const isWanted = group.reach(entry.key);
      last.passed = isWanted ? 0 : last.passed + 1;
      if (isWanted) taken.push(entry);
      if (isWanted && keepsAll) group.wanted--;
    }
    // Only of the last group does it matter how many rows have passed the filter.
    const counted = keepsAll || count === Infinity ? [] : taken.splice(last.takenAt);
    if (taken.length > 0) yield* reader.rowsOf(taken);
    if (group !== undefined) yield* rowsUntilEnough(counted, group, reader.rowsOf);
    rest = chunk.rest && (group === undefined ? chunk.rest : group.next(chunk.rest));
    const isLarge = last.entryAt === 0 || last.passed > passedRowsMax;
    rowsMax = rest !== chunk.rest && isLarge ? firstRows : Math.min(batchRowsMax, growth * rowsMax);
  }
}

function firstRowsOf({ count, prefixLength, keepsAll }: GroupReader): number {
  if (count === Infinity) return 2 * probedRows;
  return Math.min(
    batchRowsMax,
    prefixLength === undefined && keepsAll ? count : count + probedRows,
  );
}

async function* rowsUntilEnough(
  entries: readonly KeyValue[],
  group: Group,
  rowsOf: RowsOf,
): AsyncGenerator<Batch> {
  for (let start = 0; start < entries.length && group.wanted > 0;) {
    const some = entries.slice(start, start + Math.max(group.wanted, growth * start));
    start += some.length;
    for await (const rows of rowsOf(some)) {
      group.wanted -= rows.length;
      yield rows;
    }
  }
}

/** The keys with one prefix, and how far a scan has come among them. */
class Group {
  readonly prefix: Uint8Array;
  /** Its rows that are still wanted; below 0 once more have been given. */
  wanted: number;
  readonly #reverse: boolean;
  readonly #start: Uint8Array | undefined;
  readonly #end: Uint8Array | undefined;
  /** Of the last key, in the direction of the scan. */
  #place: "before" | "within" | "behind" = "within";

  constructor(prefix: Uint8Array, count: number, { within, reverse }: GroupReader) {
    this.prefix = prefix;
    this.wanted = count;
    this.#reverse = reverse;
    this.#start = within && pooledConcat(prefix, within.start);
    this.#end = within?.end && pooledConcat(prefix, within.end);
  }

  /** Takes note of the scan's next key, and says whether it is wanted. */
  reach(key: Uint8Array): boolean {
    if (this.#isDone) return false;
    const isBelow = this.#start !== undefined && compareBytes(key, this.#start) < 0;
    const isAbove = this.#end !== undefined && compareBytes(key, this.#end) >= 0;
    if (!isBelow && !isAbove) this.#place = "within";
    else this.#place = isAbove === this.#reverse ? "before" : "behind";
    return this.#place === "within";
  }

  get #isDone(): boolean {
    return this.wanted <= 0 || this.#place === "behind";
  }

  /** Where to go on with what is left of the span: the same object if right there, undefined if nowhere. */
  next(rest: Span): Span | undefined {
    const isDone = this.#isDone;
    if (!isDone && this.#place === "within") return rest;
    let { start, end } = rest;
    if (this.#reverse) {
      const to = isDone ? this.prefix : this.#end;
      if (to !== undefined && (end === undefined || compareBytes(to, end) < 0)) end = to;
    } else {
      const from = isDone ? prefixEnd(this.prefix) : this.#start;
      if (from === undefined) return undefined;
      if (compareBytes(from, start) > 0) start = from;
    }
    return end === undefined || compareBytes(start, end) < 0 ? { start, end } : undefined;
  }
}

function beginsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  for (let at = prefix.length - 1; at >= 0; at--) if (key[at] !== prefix[at]) return false;
  return true;
}
