import { compareBytes, keyString } from "#base/bytes.ts";
import type { OrderedReader } from "./ordered-store.ts";
import { lostRows } from "./version-codec.ts";
import type { WriteRun } from "./write-run.ts";

/** The walk ends when it has met so many stored keys, and one more for every two that were asked for. */
const metMin = 32;

/**
 * 1 for each write whose key `newest` may have. New rows mostly come where there are few others, and then one walk takes far
 * less time than to look for each.
 */
export function runMayBeStored(reader: OrderedReader, writes: WriteRun): Uint8Array {
  const marks = new Uint8Array(writes.count);
  let met = 0;
  reader.scan("newest", writes.span, (stored, row) => {
    const at = writes.from(keyString(stored));
    if (compareBytes(writes.keyAt(at), stored) === 0) marks[at] = 1;
    if (++met <= metMin + at / 2 && row !== lostRows) return true;
    marks.fill(1, at);
    return false;
  });
  return marks;
}
