import { equalBytes, keyAfter } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { containsKey } from "#base/spans.ts";
import { coveredSpan, overlay } from "#range/row-overlay.ts";
import type { ReadOptions, RowExtractor, ScanChunk, ScanOptions } from "./api.ts";
import { shortenedBytes } from "./get-from-ranges.ts";
import { ValueAllowance } from "./value-allowance.ts";
import type { WriteStack } from "./spill/write-stack.ts";

/** A chunk has room for so many writes and bytes besides what the range has answered with. */
const extraWrites = 1_024;
const extraBytes = 256 * 1024;

/** How many rows to ask a range for, after so many chunks that had none left: the transaction may have removed thousands in a row. */
export function rowsAmongOwnWrites(rowsMax: number, emptyChunks: number): number {
  return rowsMax === 0 ? 0 : Math.max(rowsMax, Math.min(extraWrites, rowsMax * 2 ** emptyChunks));
}

/**
 * What a range has found in a part of a span, with the transaction's own writes laid over it. Where these are many more than the
 * rows, the chunk ends early.
 */
export function withOwnWrites(
  found: ScanChunk,
  part: Span,
  writes: WriteStack,
  options: { readonly reverse: boolean; readonly rowsMax: number },
): ScanChunk {
  const { reverse, rowsMax } = options;
  const covered = coveredSpan(part, found.rest, reverse);
  const isTooLong = rowsMax > 0 && found.rows.length > rowsMax;
  if (!isTooLong && !writes.hasWithin(covered)) return found;
  let bytes = 0;
  for (const { key, value } of found.rows) bytes += key.length + value.length;
  const walk = writes.walk(covered, reverse);
  const own = walk.some(found.rows.length + extraWrites, 2 * bytes + extraBytes);
  const last = walk.isDone ? undefined : own.at(-1);
  if (reverse) own.reverse();
  if (last === undefined) return overlay(part, found, own, options);
  const rest = reverse
    ? { start: part.start, end: last.key }
    : { start: keyAfter(last.key), end: part.end };
  const rows = found.rows.filter(({ key }) => !containsKey(rest, key));
  return overlay(part, { rows, rest }, own, options);
}

/**
 * How a scan in columns reads the keys before the first one that its transaction has written. A block that adds a row and then
 * sums up its table would otherwise read all of it row by row. Undefined if there are no such keys.
 */
export function columnsBeforeOwnWrites(
  part: Span,
  writes: WriteStack,
  { extractor, reverse }: ScanOptions,
): { readonly span: Span; readonly extractor: RowExtractor } | undefined {
  if (extractor === undefined || reverse === true) return undefined;
  const first = writes.walk(part).next();
  if (first === undefined || equalBytes(first.key, part.start)) return undefined;
  // The scan ends where no other does, so its last block must take the place of none that is kept.
  return {
    span: { start: part.start, end: new Uint8Array(first.key) },
    extractor: asPartial(extractor),
  };
}

function asPartial(extractor: RowExtractor): RowExtractor {
  return {
    names: extractor.names,
    isPartial: true,
    isTransient: extractor.isTransient === true,
    followingMax: extractor.followingMax ?? 0,
    begin: (places) => extractor.begin(places),
    splice: (place, splice) => extractor.splice(place, splice),
    compress: (column) => extractor.compress?.(column) ?? column,
  };
}

/** What a transaction has written itself to the keys of a read. */
export class OwnValues {
  /** The keys that ranges have to be asked for. */
  readonly missing: Uint8Array[] = [];
  readonly #missingPlaces: number[] = [];
  readonly #values: (Uint8Array | undefined)[] = [];

  constructor(keys: readonly Uint8Array[], writes: WriteStack, options: ReadOptions | undefined) {
    const allowance = new ValueAllowance(options);
    let bytes = 0;
    for (const key of keys) {
      // Writes that wait on disk are copied from there.
      if (options?.mayShorten === true && bytes >= shortenedBytes) break;
      const own = writes.find(key);
      if (own === undefined) {
        this.missing.push(key);
        this.#missingPlaces.push(this.#values.length);
      }
      const value = own?.value;
      this.#values.push(allowance.keep(value));
      bytes += value?.length ?? 0;
    }
  }

  get hasAny(): boolean {
    return this.missing.length < this.#values.length;
  }

  /** The answer to the read, given that for the first missing keys. */
  with(found: readonly (Uint8Array | undefined)[]): readonly (Uint8Array | undefined)[] {
    for (const [at, place] of this.#missingPlaces.entries()) {
      if (at === found.length) return this.#values.slice(0, place);
      this.#values[place] = found[at];
    }
    return this.#values;
  }
}
