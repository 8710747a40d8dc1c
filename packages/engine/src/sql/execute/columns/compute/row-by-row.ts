import type { Expression } from "#sql/bind/expression.ts";
import { isOfRowAlone, mapColumns, someExpression } from "#sql/bind/expression-walk.ts";
import {
  columnAt,
  fillRow,
  type ColumnBlock,
  type SelectedRows,
} from "#sql/execute/columns/block.ts";
import type { CodedColumn } from "#sql/execute/columns/column.ts";
import type { Selection } from "#sql/execute/columns/selection.ts";
import type { MemberPath } from "#sql/execute/columns/stored-cache.ts";
import { noCache, ValueCache, type NumberCache } from "#sql/execute/columns/value-cache.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { datumBytes } from "#sql/execute/memory-account.ts";
import { evaluateOne, type Compiled } from "#sql/execute/operator.ts";
import { isHeavy } from "#sql/execute/row-work.ts";
import { Waves } from "#sql/execute/waves.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import { getTimeZone, utc } from "#sql/types/time-zone.ts";
import { memberPathsOf } from "./member-paths.ts";
import { grainSecondsOf, TimeGrain } from "./time-grain.ts";

/** Results that take more are forgotten before the next block. */
const resultBytesMax = 1024 * 1024;
/** After so many evaluations, results are no longer looked for if that has spared few. */
const trialCount = 30_000;
/** Of a frame, whose results are kept. Each takes up to four megabytes, which no account counts. */
const expressionsMax = 24;

/** The slots of the input row that the expression reads, also in its subqueries. */
export function slotsOf(expression: Expression): readonly number[] {
  const slots = new Set<number>();
  mapColumns(expression, ({ slot }) => void slots.add(slot));
  return [...slots];
}

/** What an expression has given so far. */
class Results {
  /** Conditions need no more than these. */
  #dictionary: Datum[] = [null, false, true];
  #cache: ValueCache;
  readonly #paths: readonly MemberPath[] | undefined;
  readonly #grain: TimeGrain | undefined;
  #bytes = 0;
  #rowCount = 0;
  #resultCount = 0;

  constructor(grain?: TimeGrain, paths?: readonly MemberPath[]) {
    this.#paths = paths;
    this.#cache = new ValueCache(paths);
    this.#grain = grain;
  }

  cacheFor(block: ColumnBlock, slot: number, selection: Selection): NumberCache {
    if (this.#resultCount > Math.max(trialCount, 0.75 * this.#rowCount)) return noCache;
    this.#rowCount += selection.count;
    const column = columnAt(block, slot);
    return this.#cache.begin(this.#grain?.round(column, selection) ?? column);
  }

  codeOf(result: Datum): number {
    this.#resultCount++;
    if (result === null) return 0;
    if (typeof result === "boolean") return result ? 2 : 1;
    this.#bytes += 8 + datumBytes(result);
    return this.#dictionary.push(result) - 1;
  }

  endBlock(codes: Uint32Array): CodedColumn {
    const dictionary = this.#dictionary;
    if (this.#bytes > resultBytesMax) {
      this.#dictionary = dictionary.slice(0, 3);
      this.#cache = new ValueCache(this.#paths);
      this.#bytes = 0;
    }
    return { kind: "coded", dictionary, codes };
  }
}

/** Parameters, outer columns and the results of stable functions are those of a frame. */
const keptResults = new WeakMap<Frame, Map<RowByRow, Results>>();

interface Pass extends SelectedRows {
  readonly frame: Frame;
  readonly results: Results;
  readonly cache: NumberCache;
  readonly codes: Uint32Array;
}

/** Evaluates any expression for the rows of a block. One that follows from a single column is evaluated about once for each value. */
export class RowByRow {
  readonly #compiled: Compiled;
  readonly #slots: readonly number[];
  readonly #decidingSlot: number | undefined;
  readonly #grainSeconds: number = 0;
  readonly #hasZone: boolean = false;
  /** The expression, if its one column has documents. */
  readonly #overDocuments: Expression | undefined;

  constructor(expression: Expression, compiled: Compiled) {
    this.#compiled = compiled;
    this.#slots = slotsOf(expression);
    if (this.#slots.length !== 1 || isHeavy(compiled) || !isOfRowAlone(expression)) return;
    const typeOids = new Set<number>();
    someExpression(expression, (one) => {
      if (one.kind === "column") typeOids.add(one.result.type.oid);
      return false;
    });
    const reads = (typeOid: number): boolean => typeOids.has(typeOid);
    // A cache takes -0 for 0.
    if (reads(oids.float4) || reads(oids.float8)) return;
    this.#decidingSlot = this.#slots[0];
    if (reads(oids.jsonb)) this.#overDocuments = expression;
    this.#hasZone = reads(oids.timestamptz);
    if (this.#hasZone || reads(oids.timestamp)) this.#grainSeconds = grainSecondsOf(expression);
  }

  async compute(block: ColumnBlock, selection: Selection, frame: Frame): Promise<CodedColumn> {
    const slot = this.#decidingSlot;
    const kept = slot === undefined ? undefined : this.#resultsOf(frame);
    const results = kept ?? new Results();
    const cache = slot === undefined ? noCache : results.cacheFor(block, slot, selection);
    const codes = new Uint32Array(block.rowCount);
    const pass = { block, selection, frame, results, cache, codes };
    for (let wait = this.#evaluate(pass, 0); wait !== undefined;) {
      if (this.#compiled.goesInWaves?.() === true) {
        await this.#evaluateInWaves(pass, wait.at, wait.result);
        break;
      }
      const place = selection.rows[wait.at] ?? 0;
      cache.remember(place, (codes[place] = results.codeOf(await wait.result)));
      wait = this.#evaluate(pass, wait.at + 1);
    }
    return results.endBlock(codes);
  }

  /** Leaves the rows in the selection for which the expression is true. */
  async filter(block: ColumnBlock, selection: Selection, frame: Frame): Promise<void> {
    keepTrue(await this.compute(block, selection, frame), selection);
  }

  /** Goes on until a result has to be waited for. In an async function, this loop would be slower. */
  #evaluate(
    { block, selection, frame, results, cache, codes }: Pass,
    from: number,
  ): { readonly at: number; readonly result: Promise<Datum> } | undefined {
    const compiled = this.#compiled;
    const { rows, count } = selection;
    const sharedRow: Datum[] = block.columns.map(() => null);
    for (let at = from; (at = cache.nextMiss(selection, at, codes)) < count; at++) {
      const place = rows[at] ?? 0;
      // A subquery knows by the object which row it was run for.
      const row = compiled.suspends ? new Array<Datum>(sharedRow.length) : sharedRow;
      const result = evaluateOne(compiled, fillRow(row, this.#slots, block, place), frame);
      if (typeof result === "object" && result instanceof Promise) return { at, result };
      cache.remember(place, (codes[place] = results.codeOf(result)));
    }
    return undefined;
  }

  /** `first` is the result for the row at `from`. */
  async #evaluateInWaves(
    { block, selection, frame, results, codes }: Pass,
    from: number,
    first: Promise<Datum>,
  ): Promise<void> {
    const evaluateAt = (place: number, own: Frame) => {
      const row = fillRow(new Array<Datum>(block.columns.length), this.#slots, block, place);
      return evaluateOne(this.#compiled, row, own);
    };
    const waves = new Waves(frame.run, (place: number) => evaluateAt(place, frame.beside()));
    const places = Array.from(selection.rows.subarray(from, selection.count));
    for (const [at, place] of places.entries()) {
      const coming = at === 0 ? first : waves.resultFor(places, at);
      const known = coming instanceof Promise ? await coming : coming;
      const result = known === undefined ? evaluateAt(place, frame) : known;
      codes[place] = results.codeOf(result instanceof Promise ? await result : result);
    }
  }

  #resultsOf(frame: Frame): Results | undefined {
    const all = keptResults.get(frame) ?? new Map<RowByRow, Results>();
    let results = all.get(this);
    if (results === undefined && all.size < expressionsMax) {
      const seconds = this.#grainSeconds;
      const zone = this.#hasZone ? getTimeZone(frame.context.format.timeZone) : utc;
      const paths = this.#overDocuments && memberPathsOf(this.#overDocuments, frame);
      results = new Results(seconds > 0 ? new TimeGrain(seconds, zone) : undefined, paths);
      keptResults.set(frame, all.set(this, results));
    }
    return results;
  }
}

function keepTrue({ dictionary, codes }: CodedColumn, selection: Selection): void {
  const { rows, count } = selection;
  const trueCode = dictionary.indexOf(true);
  let kept = 0;
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    rows[kept] = row;
    kept += +(codes[row] === trueCode);
  }
  selection.count = kept;
}
