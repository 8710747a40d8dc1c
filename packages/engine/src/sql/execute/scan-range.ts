import { andThen, type Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { compareBytes, equalBytes, prefixEnd } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import { prefixSpan } from "#base/keys.ts";
import { once } from "#base/once.ts";
import { sortSteps, sortStepsByNumber } from "#base/sort-steps.ts";
import { allSteps, stepLength, type Steps } from "#base/steps.ts";
import type { FurtherBound, KeyBound, ScanPlan } from "#sql/bind/query-plan.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { SqlArray } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { writeKeyColumn } from "./key-datum.ts";
import type { IndexCodec } from "./row-codec.ts";
import { RowMaker, evaluateOne } from "./operator.ts";
import type { Compiled } from "./operator.ts";
import { inSteps } from "./pacer.ts";
import { rowTicks } from "./ticks.ts";

/** With more values than this, the density of the rows decides whether to look up each value. */
const lookupsMax = 16_384;

const compiledAtOnceMax = 1_000;

/**
 * The part of an index that a scan reads: single keys, in key order without duplicates; all keys with one of
 * many prefixes, likewise; spans in key order; or such spans in each bucket of a key USING HASH.
 */
export type ScanRange =
  | { readonly kind: "points"; readonly keys: readonly Uint8Array[] }
  | {
      readonly kind: "prefixes";
      /** As keyString makes them. */
      readonly prefixes: readonly string[];
      readonly areWholeKeys: boolean;
    }
  | { readonly kind: "spans"; readonly spans: readonly Span[] }
  | { readonly kind: "buckets"; readonly buckets: readonly (readonly Span[])[] };

/** The bounds of the column after the equalities, under a row. */
interface Bounds {
  readonly lower: readonly Datum[] | undefined;
  readonly upper: readonly Datum[] | undefined;
  /** The values of the constraint's further bounds. */
  readonly further?: readonly (readonly Datum[])[];
}

const firstValueByte = 0x01;
const nullMarker = 0xff;

/** Turns a key constraint, under the rows and parameters of a run, into keys. */
export class RangeMaker {
  readonly #codec: IndexCodec;
  /** The buckets are read one by one: for a part of each, or to have their rows in one order. */
  readonly #readsBuckets: boolean;
  /** Each alternative is a list of equalities; without `points` there is one. */
  readonly #alternatives: readonly (() => RowMaker)[];
  /** Of each of those lists. */
  readonly #width: number;
  readonly #lower: { readonly values: RowMaker; readonly inclusive: boolean } | undefined;
  readonly #upper: { readonly values: RowMaker; readonly inclusive: boolean } | undefined;
  readonly #further: readonly { readonly bound: FurtherBound; readonly values: RowMaker }[];
  /** An array of values for the column after the equalities. */
  readonly #anyOf: Compiled | undefined;
  /** The column after the equalities is null. */
  readonly #isNull: boolean;
  readonly #isNotNull: boolean;
  /** One for each of the constraint's `alternatives`. */
  readonly #parts: readonly (() => RangeMaker)[] | undefined;
  readonly #writer: KeyWriter;

  constructor(
    codec: IndexCodec,
    { constraint, mergesBuckets }: Pick<ScanPlan, "constraint" | "mergesBuckets">,
    compile: (expression: Expression) => Compiled,
    writer = new KeyWriter(),
  ) {
    this.#codec = codec;
    this.#writer = writer;
    const parts = constraint?.alternatives;
    this.#parts =
      parts &&
      compileEach(parts, (part) => new RangeMaker(codec, { constraint: part }, compile, writer));
    this.#readsBuckets = codec.buckets > 0 && (constraint !== undefined || mergesBuckets === true);
    const maker = (expressions: readonly Expression[]): RowMaker =>
      new RowMaker(expressions.map(compile));
    const bound = (
      keyBound: KeyBound | undefined,
    ): { values: RowMaker; inclusive: boolean } | undefined =>
      keyBound === undefined
        ? undefined
        : { values: maker(keyBound.values), inclusive: keyBound.inclusive };
    const points = constraint?.points ?? [constraint?.equalities ?? []];
    this.#alternatives = compileEach(points, maker);
    this.#width = points[0]?.length ?? 0;
    this.#anyOf = constraint?.anyOf === undefined ? undefined : compile(constraint.anyOf);
    this.#isNull = constraint?.isNull === true;
    this.#isNotNull = constraint?.isNotNull === true;
    this.#lower = bound(constraint?.lower);
    this.#upper = bound(constraint?.upper);
    this.#further = (constraint?.further ?? []).map((one) => ({
      bound: one,
      values: maker(one.values),
    }));
  }

  /** Whether each alternative gives every column of a unique index, and so finds at most one key. */
  get isPoints(): boolean {
    const { index, columns } = this.#codec;
    const arrayWidth = this.#anyOf === undefined ? 0 : 1;
    return index.unique && this.#width + arrayWidth === columns.length;
  }

  /** Where there is one key that needs no subquery, what makes it. That gives none if one of its values is null. */
  get singleKey(): ((frame: Frame) => Eventual<Uint8Array | undefined>) | undefined {
    const only = this.#alternatives[0]?.();
    const isSingle = this.isPoints && this.#alternatives.length === 1 && this.#anyOf === undefined;
    if (!isSingle || only === undefined || only.suspends) return undefined;
    const keyOf = (values: readonly Datum[]) => this.#keyOf(values);
    return (frame) => andThen(only.makeNow(frame.row, frame), keyOf);
  }

  #keyOf(values: readonly Datum[]): Uint8Array | undefined {
    if (values.includes(null)) return undefined;
    return this.#codec.finish(this.#write(this.#codec.start, values));
  }

  make(frame: Frame): Eventual<ScanRange> {
    if (this.#parts !== undefined) return this.#makeUnion(this.#parts, frame);
    const only = this.#alternatives.length === 1 ? this.#alternatives[0]?.() : undefined;
    if (only === undefined || this.#anyOf !== undefined) return this.#makeAny(frame);
    if (this.isPoints) {
      return andThen(only.make(frame.row, frame), (values): ScanRange => {
        const key = this.#keyOf(values);
        return { kind: "points", keys: key === undefined ? [] : [key] };
      });
    }
    if (this.#readsBuckets) return this.#makeAny(frame);
    // Most searches have one span, and a join makes one for each row.
    return andThen(only.make(frame.row, frame), (values) =>
      andThen(values.includes(null) ? undefined : this.#bounds(frame), (bounds): ScanRange => {
        const span = bounds && this.#span(this.#codec.prefix, values, bounds);
        return { kind: "spans", spans: span === undefined ? [] : [span] };
      }),
    );
  }

  async #makeAny(frame: Frame): Promise<ScanRange> {
    const lists = await this.#lists(frame);
    const items = this.#anyOf === undefined ? undefined : await this.#items(frame);
    const areWholeKeys = this.isPoints;
    if (
      items !== undefined &&
      lists.length * items.length > lookupsMax &&
      this.#codec.buckets === 0
    ) {
      const prefixes = await inSteps(this.#prefixSteps(lists, items), frame.run.pacer);
      return { kind: "prefixes", prefixes, areWholeKeys };
    }
    if (areWholeKeys) return { kind: "points", keys: await this.#keys(lists, items, frame) };
    const equalities = withItems(lists, items);
    const bounds = equalities.length === 0 ? undefined : await this.#bounds(frame);
    if (bounds === undefined) return { kind: "spans", spans: [] };
    if (!this.#readsBuckets) {
      return { kind: "spans", spans: this.#spans(this.#codec.prefix, equalities, bounds) };
    }
    const buckets: (readonly Span[])[] = [];
    for (let bucket = 0; bucket < this.#codec.buckets; bucket++) {
      buckets.push(this.#spans(this.#codec.bucketStart(bucket), equalities, bounds));
    }
    return { kind: "buckets", buckets: buckets.filter((spans) => spans.length > 0) };
  }

  async #makeUnion(parts: readonly (() => RangeMaker)[], frame: Frame): Promise<ScanRange> {
    const { pacer } = frame.run;
    const spans: Span[] = [];
    for (const partOf of parts) {
      const part = partOf();
      const lists = await part.#lists(frame);
      const items = part.#anyOf === undefined ? [undefined] : await part.#items(frame);
      const bounds = await part.#bounds(frame);
      if (bounds === undefined) continue;
      for (const item of items) {
        for (const values of withItems(lists, item === undefined ? undefined : [item])) {
          const span = part.#span(this.#codec.prefix, values, bounds);
          if (span !== undefined) spans.push(span);
        }
        const pause = pacer.paceAfter(rowTicks * lists.length);
        if (pause !== undefined) await pause;
      }
    }
    const sorting = sortSteps(spans, (one, other) => compareBytes(one.start, other.start));
    return { kind: "spans", spans: joined(await inSteps(sorting, pacer)) };
  }

  /** The values of each alternative. */
  async #lists(frame: Frame): Promise<readonly (readonly Datum[])[]> {
    const lists: (readonly Datum[])[] = [];
    for (const alternative of this.#alternatives) {
      const making = alternative().make(frame.row, frame);
      lists.push(making instanceof Promise ? await making : making);
      const pause = frame.run.pacer.paceAfter(rowTicks);
      if (pause !== undefined) await pause;
    }
    return lists;
  }

  async #items(frame: Frame): Promise<readonly Datum[]> {
    if (this.#anyOf === undefined) return [];
    const array = await evaluateOne(this.#anyOf, frame.row, frame);
    return array instanceof SqlArray ? array.items : [];
  }

  async #keys(
    lists: readonly (readonly Datum[])[],
    items: readonly Datum[] | undefined,
    frame: Frame,
  ): Promise<readonly Uint8Array[]> {
    const steps = this.#keySteps(lists, items);
    const isShort = lists.length * (items?.length ?? 1) < stepLength;
    return isShort ? allSteps(steps) : await inSteps(steps, frame.run.pacer);
  }

  /** The key of each list, or of each with each of the items after it. */
  *#keySteps(
    lists: readonly (readonly Datum[])[],
    items: readonly Datum[] | undefined,
  ): Steps<readonly Uint8Array[]> {
    const keys: Uint8Array[] = [];
    const add = (values: readonly Datum[]): void => {
      const key = this.#keyOf(values);
      if (key !== undefined) keys.push(key);
    };
    for (const values of lists) {
      if (items === undefined) add(values);
      for (const item of items ?? []) {
        add([...values, item]);
        if (keys.length % stepLength === 0) yield;
      }
      if (keys.length % stepLength === stepLength - 1) yield;
    }
    if (keys.length < 2) return keys;
    // In the order of the columns, whatever bucket they fall into.
    const columnsAt = this.#codec.start.length;
    const sorted = yield* sortStepsByNumber(
      keys,
      keyNumbers(keys, columnsAt),
      this.#codec.buckets === 0
        ? compareBytes
        : (a, b) => compareBytes(a.subarray(columnsAt), b.subarray(columnsAt)),
    );
    const distinct: Uint8Array[] = [];
    for (const [at, key] of sorted.entries()) {
      const before = sorted[at - 1];
      if (before === undefined || !equalBytes(before, key)) distinct.push(key);
      if (at % (stepLength * 8) === stepLength * 8 - 1) yield;
    }
    return distinct;
  }

  /** The key prefixes for each list of values, followed by each of the items as the next column. */
  *#prefixSteps(
    lists: readonly (readonly Datum[])[],
    items: readonly Datum[],
  ): Steps<readonly string[]> {
    const prefixes: string[] = [];
    // Long arrays mostly come sorted.
    let isAscending = true;
    let last = "";
    for (const values of lists) {
      if (values.includes(null)) continue;
      const start = this.#write(this.#codec.start, values).finish();
      const column = this.#codec.columns[values.length];
      assert(column !== undefined, "index % has a column for the array", this.#codec.index.name);
      for (let at = 0; at < items.length; at++) {
        if (at % stepLength === stepLength - 1) yield;
        const item = items[at] ?? null;
        if (item === null) continue;
        writeKeyColumn(this.#writer.reset(start), column.codec, item);
        const prefix = this.#writer.viewString();
        isAscending &&= last < prefix;
        last = prefix;
        prefixes.push(prefix);
      }
    }
    if (isAscending) return prefixes;
    const sorted = yield* sortSteps(prefixes, (a, b) => (a < b ? -1 : a > b ? 1 : 0));
    const distinct: string[] = [];
    for (let at = 0; at < sorted.length; at++) {
      if (at % (stepLength * 8) === stepLength * 8 - 1) yield;
      const prefix = sorted[at];
      if (prefix !== undefined && prefix !== sorted[at - 1]) distinct.push(prefix);
    }
    return distinct;
  }

  /** Order with null is never true, so a null in the first place leaves nothing to read: undefined. */
  #bounds(frame: Frame): Eventual<Bounds | undefined> {
    const first = this.#firstBounds(frame);
    if (this.#further.length === 0) return first;
    return andThen(first, (bounds) => bounds && this.#withFurther(bounds, [], frame));
  }

  #withFurther(
    { lower, upper }: Bounds,
    further: NonNullable<Bounds["further"]>,
    frame: Frame,
  ): Eventual<Bounds | undefined> {
    const next = this.#further[further.length];
    if (next === undefined) return { lower, upper, further };
    return andThen(next.values.make(frame.row, frame), (values) =>
      values[0] === null
        ? undefined
        : this.#withFurther({ lower, upper }, [...further, upToNull(values)], frame),
    );
  }

  #firstBounds(frame: Frame): Eventual<Bounds | undefined> {
    return andThen(this.#lower?.values.make(frame.row, frame), (lower) => {
      if (lower?.[0] === null) return undefined;
      return andThen(this.#upper?.values.make(frame.row, frame), (upper) =>
        upper?.[0] === null
          ? undefined
          : { lower: lower && upToNull(lower), upper: upper && upToNull(upper) },
      );
    });
  }

  /** In key order, each once. */
  #spans(
    start: Uint8Array,
    alternatives: readonly (readonly Datum[])[],
    bounds: Bounds,
  ): readonly Span[] {
    const spans = alternatives.flatMap((values) => this.#span(start, values, bounds) ?? []);
    if (spans.length > 1) spans.sort((one, other) => compareBytes(one.start, other.start));
    return spans.filter((span, at) => {
      const before = spans[at - 1];
      return before === undefined || !equalBytes(before.start, span.start);
    });
  }

  #span(
    start: Uint8Array,
    equalities: readonly Datum[],
    { lower, upper, further }: Bounds,
  ): Span | undefined {
    if (this.#isNull) return prefixSpan(this.#write(start, [...equalities, null]).finish());
    const prefix = this.#write(start, equalities).finish();
    if (this.#isNotNull) {
      return {
        start: Buffer.from([...prefix, firstValueByte]),
        end: Buffer.from([...prefix, nullMarker]),
      };
    }
    const isBackwards = this.#codec.isDescending(equalities.length);
    const [first, last] = isBackwards ? [upper, lower] : [lower, upper];
    const [firstBound, lastBound] = isBackwards
      ? [this.#upper, this.#lower]
      : [this.#lower, this.#upper];
    let span = prefixSpan(prefix);
    // No bound admits nulls, which lie before or behind all values.
    if (first !== undefined) {
      const key = this.#write(start, [...equalities, ...first]).finish();
      const from = firstBound?.inclusive === true ? key : prefixEnd(key);
      if (from === undefined) return undefined;
      const end = last === undefined ? Buffer.from([...prefix, nullMarker]) : span.end;
      span = { start: from, end };
    } else if (last !== undefined && this.#codec.hasNullsFirst(equalities.length)) {
      span = { start: Buffer.from([...prefix, firstValueByte]), end: span.end };
    }
    if (last !== undefined) {
      const key = this.#write(start, [...equalities, ...last]).finish();
      span = { start: span.start, end: lastBound?.inclusive === true ? prefixEnd(key) : key };
    }
    for (const [at, { bound }] of this.#further.entries()) {
      const key = this.#write(start, [
        ...equalities.slice(0, bound.place),
        ...(further?.[at] ?? []),
      ]);
      const isStart = (bound.side === "lower") !== this.#codec.isDescending(bound.place);
      const limit = bound.inclusive === isStart ? key.finish() : prefixEnd(key.finish());
      assert(limit !== undefined, "keys of tables lie below others");
      if (isStart && compareBytes(limit, span.start) > 0) span = { start: limit, end: span.end };
      if (!isStart && (span.end === undefined || compareBytes(limit, span.end) < 0))
        span = { start: span.start, end: limit };
    }
    const isEmpty = span.end !== undefined && compareBytes(span.start, span.end) >= 0;
    return isEmpty ? undefined : span;
  }

  #write(start: Uint8Array, values: readonly Datum[]): KeyWriter {
    const writer = this.#writer.reset(start);
    for (let at = 0; at < values.length; at++) {
      const part = this.#codec.boundParts[at];
      assert(part !== undefined, "index % has no key column %", this.#codec.index.name, at);
      writeKeyColumn(writer, part, values[at] ?? null);
    }
    return writer;
  }
}

/** Very many are compiled when a run comes to them, since that can pause between them. */
function compileEach<Item, Result>(
  items: readonly Item[],
  compile: (item: Item) => Result,
): readonly (() => Result)[] {
  if (items.length > compiledAtOnceMax) return items.map((item) => once(() => compile(item)));
  return items.map(compile).map((result) => () => result);
}

/** Each list, or each with each of the items after it. Equality with null is never true, so such lists are left out. */
function withItems(
  lists: readonly (readonly Datum[])[],
  items: readonly Datum[] | undefined,
): readonly (readonly Datum[])[] {
  const all = items ? lists.flatMap((values) => items.map((item) => [...values, item])) : lists;
  return all.filter((values) => !values.includes(null));
}

/** Of spans in the order of their starts, those that overlap or touch become one. */
function joined(sorted: readonly Span[]): readonly Span[] {
  const spans: Span[] = [];
  for (const span of sorted) {
    const last = spans.at(-1);
    if (last !== undefined && last.end === undefined) break;
    if (last?.end === undefined || compareBytes(last.end, span.start) < 0) spans.push(span);
    else if (span.end === undefined || compareBytes(last.end, span.end) < 0)
      spans[spans.length - 1] = { start: last.start, end: span.end };
  }
  return spans;
}

function upToNull(values: readonly Datum[]): readonly Datum[] {
  return values.includes(null) ? values.slice(0, values.indexOf(null)) : values;
}

/** As many as a double has exactly. */
const numberedBytes = 6;

/** Gives keys numbers in their order from `start` on: the first bytes behind what they all have in common. */
function keyNumbers(keys: readonly Uint8Array[], start: number): (key: Uint8Array) => number {
  const [first = new Uint8Array(0)] = keys;
  let from = first.length;
  for (const key of keys) {
    let at = start;
    while (at < from && key[at] === first[at]) at++;
    from = at;
  }
  return (key) => {
    let number = 0;
    for (let at = from; at < from + numberedBytes; at++) number = number * 256 + (key[at] ?? 0);
    return number;
  };
}
