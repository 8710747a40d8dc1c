import type { Span } from "#base/ids.ts";
import type { ScanChunk } from "./api.ts";
import { isEmptySpan } from "./over-ranges.ts";

/** The key where a chunk ends is a view into its rows or its frame, and the transaction remembers it to the end. */
export function withOwnRest(chunk: ScanChunk, part: Span, reverse: boolean): ScanChunk {
  if (chunk.rest === undefined) return chunk;
  const { start, end } = chunk.rest;
  const rest = reverse
    ? { start: part.start, end: end && new Uint8Array(end) }
    : { start: new Uint8Array(start), end: part.end };
  return { ...chunk, rest };
}

/** The rest of the whole span, after a chunk of one part has left this rest of the part. */
export function joinRest(
  span: Span,
  part: Span,
  rest: Span | undefined,
  reverse: boolean,
): Span | undefined {
  if (reverse) {
    const end = rest === undefined ? part.start : rest.end;
    const left = { start: span.start, end };
    return isEmptySpan(left) ? undefined : left;
  }
  if (rest !== undefined) return { start: rest.start, end: span.end };
  if (part.end === undefined) return undefined;
  const left = { start: part.end, end: span.end };
  return isEmptySpan(left) ? undefined : left;
}
