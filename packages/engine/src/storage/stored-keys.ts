import { compareBytes, keyAfter, keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { OrderedReader } from "./ordered-store.ts";
import { lostRows } from "./version-codec.ts";
import type { WriteRun } from "./write-run.ts";

/** The walk ends when it has met so many stored keys, and one more for every two that were asked for. */
const metMin = 32;

/** Keys in their order. */
interface AskedKeys {
  readonly count: number;
  readonly span: Span;
  /** The first key that is at or above a stored one, from this index on. */
  readonly from: (stored: Buffer, index: number) => number;
  readonly keyAt: (index: number) => Uint8Array;
}

/**
 * For keys in their order, 1 for each that `newest` may have. New rows mostly come where there are few others, and then one
 * walk takes far less time than to look for each.
 */
export function mayBeStored(reader: OrderedReader, keys: readonly Uint8Array[]): Uint8Array {
  const [start] = keys;
  const last = keys.at(-1);
  if (start === undefined || last === undefined) return new Uint8Array(0);
  const keyAt = (index: number): Uint8Array => keys[index] ?? last;
  const from = (stored: Buffer, index: number): number => {
    let at = index;
    while (compareBytes(keyAt(at), stored) < 0) at++;
    return at;
  };
  return markStored(reader, {
    count: keys.length,
    span: { start, end: keyAfter(last) },
    from,
    keyAt,
  });
}

/** The same for the keys of a run. */
export function runMayBeStored(reader: OrderedReader, writes: WriteRun): Uint8Array {
  return markStored(reader, {
    count: writes.count,
    span: writes.span,
    from: (stored) => writes.from(keyString(stored)),
    keyAt: (index) => writes.keyAt(index),
  });
}

function markStored(reader: OrderedReader, keys: AskedKeys): Uint8Array {
  const marks = new Uint8Array(keys.count);
  let at = 0;
  let met = 0;
  reader.scan("newest", keys.span, (stored, row) => {
    at = keys.from(stored, at);
    if (compareBytes(keys.keyAt(at), stored) === 0) marks[at] = 1;
    if (++met <= metMin + at / 2 && row !== lostRows) return true;
    marks.fill(1, at);
    return false;
  });
  return marks;
}
