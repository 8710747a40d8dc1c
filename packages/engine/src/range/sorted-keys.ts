import { compareBytes, equalBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";

export function spanMeetsKeys(span: Span, keys: readonly Uint8Array[]): boolean {
  const first = keys[lowerBound(keys, span.start)];
  return first !== undefined && (span.end === undefined || compareBytes(first, span.end) < 0);
}

export function hasKey(keys: readonly Uint8Array[], key: Uint8Array): boolean {
  const found = keys[keys.length === 1 ? 0 : lowerBound(keys, key)];
  return found !== undefined && equalBytes(found, key);
}

/** Index of the first key at or above this one. */
function lowerBound(keys: readonly Uint8Array[], key: Uint8Array): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const candidate = keys[middle];
    if (candidate !== undefined && compareBytes(candidate, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
