import type { Span } from "#base/ids.ts";
import { isEmptySpan } from "#base/spans.ts";
import { rowCountOf } from "#range/range-responses.ts";
import type { Clock } from "#runtime/ports.ts";
import type { BeginOptions, ScanChunk } from "./api.ts";

/** Others get their turn after an empty chunk that has taken longer: it has passed thousands of deleted rows. */
const quickChunkMs = 2;

/** Reads on through the rest of the span while chunks have no rows. `read` is told how many such it has given. */
export async function firstChunkWithRows(
  span: Span,
  { clock, options }: { readonly clock: Clock; readonly options: Pick<BeginOptions, "signal"> },
  read: (left: Span, emptyChunks: number) => Promise<ScanChunk>,
): Promise<ScanChunk> {
  let left = span;
  const startMs = clock.monotonicMs();
  for (let emptyChunks = 0; !isEmptySpan(left); emptyChunks++) {
    // A range on this node answers within the turn, and any number of deleted rows may lie ahead.
    if (emptyChunks > 1 || (emptyChunks === 1 && clock.monotonicMs() - startMs > quickChunkMs)) {
      await clock.yield();
      options.signal?.throwIfAborted();
    }
    const chunk = await read(left, emptyChunks);
    if (rowCountOf(chunk) > 0 || chunk.rest === undefined) return chunk;
    left = chunk.rest;
  }
  return { rows: [], rest: undefined };
}

/** The key where a chunk ends is a view into its rows or its frame, and the transaction remembers it to the end. */
export function withOwnRest(chunk: ScanChunk, part: Span, reverse: boolean): ScanChunk {
  if (chunk.rest === undefined) return chunk;
  const { start, end } = chunk.rest;
  const rest = reverse
    ? { start: part.start, end: end && new Uint8Array(end) }
    : { start: new Uint8Array(start), end: part.end };
  // A spread would take a twentieth of a short search.
  return (chunk.block ?? chunk.outcome) ? { ...chunk, rest } : { rows: chunk.rows, rest };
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
