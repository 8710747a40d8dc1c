import { compareBytes, keyAfter } from "#base/bytes.ts";
import type { OrderedReader } from "./ordered-store.ts";

/** The walk ends when it has met so many stored keys, and one more for every two that were asked for. */
const metMin = 32;

/**
 * For keys in their order, 1 for each that `newest` may have. New rows mostly come where there are few others, and then one
 * walk takes far less time than to look for each.
 */
export function mayBeStored(reader: OrderedReader, keys: readonly Uint8Array[]): Uint8Array {
  const marks = new Uint8Array(keys.length);
  const [start] = keys;
  const last = keys.at(-1);
  if (start === undefined || last === undefined) return marks;
  let at = 0;
  let met = 0;
  reader.scan("newest", { start, end: keyAfter(last) }, (stored) => {
    let order = compareBytes(keys[at] ?? last, stored);
    while (order < 0) order = compareBytes(keys[++at] ?? last, stored);
    if (order === 0) marks[at] = 1;
    if (++met <= metMin + at / 2) return true;
    marks.fill(1, at);
    return false;
  });
  return marks;
}
