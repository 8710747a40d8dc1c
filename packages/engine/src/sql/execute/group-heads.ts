import { compareBytes, prefixEnd } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { KeyValue, ScanChunk } from "#kv/api.ts";
import { batchRowsMax, type Batch } from "./operator.ts";

/** A read looks so far beyond the rows that it needs, to notice groups that are too small to be worth a search each. */
const probedRows = 8;
/** To pass so many entries costs as much as a search. */
const passedRowsMax = 64;
const growth = 4;

export interface HeadReader {
  /** So many rows of each group are wanted. */
  readonly count: number;
  readonly reverse: boolean;
  /** How many bytes the keys of one group have in common. Undefined: the span is one group. */
  readonly prefixLength: ((key: Uint8Array) => number) | undefined;
  /** Each entry gives a row. Otherwise a filter may drop some. */
  readonly keepsAll: boolean;
  readonly scan: (span: Span, rowsMax: number) => Promise<ScanChunk>;
  readonly rowsOf: (entries: readonly KeyValue[]) => AsyncIterable<Batch>;
}

interface Group {
  readonly prefix: Uint8Array;
  /** Its rows that are still wanted; below 0 once more have been given. */
  wanted: number;
}

/**
 * Gives the first rows of each group of keys with one prefix, in the order of the span, and may give further ones. Once a
 * group has had enough, the next read begins behind it.
 */
export async function* readGroupHeads(span: Span, reader: HeadReader): AsyncGenerator<Batch> {
  const { count, keepsAll, prefixLength } = reader;
  const isOneGroup = prefixLength === undefined;
  const firstRows = Math.min(batchRowsMax, isOneGroup && keepsAll ? count : count + probedRows);
  let rowsMax = firstRows;
  let group: Group | undefined;
  for (let rest: Span | undefined = span; rest !== undefined;) {
    const chunk: ScanChunk = await reader.scan(rest, rowsMax);
    const taken: KeyValue[] = [];
    let lastStart = 0;
    let lastLength = 0;
    for (const entry of chunk.rows) {
      if (group === undefined || !beginsWith(entry.key, group.prefix)) {
        group = { prefix: entry.key.subarray(0, prefixLength?.(entry.key) ?? 0), wanted: count };
        [lastStart, lastLength] = [taken.length, 0];
      }
      lastLength++;
      if (group.wanted <= 0) continue;
      taken.push(entry);
      if (keepsAll) group.wanted--;
    }
    // Only of the last group does it matter how many rows have passed.
    const counted = keepsAll ? [] : taken.splice(lastStart);
    if (taken.length > 0) yield* reader.rowsOf(taken);
    if (group !== undefined && counted.length > 0) {
      for await (const rows of reader.rowsOf(counted)) {
        group.wanted -= rows.length;
        yield rows;
      }
    }
    rest = chunk.rest;
    const done = group !== undefined && group.wanted <= 0 ? group : undefined;
    if (done !== undefined) rest = rest && behind(rest, done.prefix, reader.reverse);
    const isLarge = lastLength === chunk.rows.length || lastLength > count + passedRowsMax;
    rowsMax = done !== undefined && isLarge ? firstRows : Math.min(batchRowsMax, growth * rowsMax);
  }
}

function beginsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  for (let at = prefix.length - 1; at >= 0; at--) if (key[at] !== prefix[at]) return false;
  return true;
}

/** What is left of the span without the keys of this prefix, which a read has reached. */
function behind({ start, end }: Span, prefix: Uint8Array, reverse: boolean): Span | undefined {
  if (reverse) {
    if (compareBytes(prefix, start) <= 0) return undefined;
    return { start, end: end !== undefined && compareBytes(end, prefix) < 0 ? end : prefix };
  }
  const next = prefixEnd(prefix);
  if (next === undefined || (end !== undefined && compareBytes(next, end) >= 0)) return undefined;
  return { start: compareBytes(start, next) > 0 ? start : next, end };
}
