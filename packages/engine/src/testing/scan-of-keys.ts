import { compareBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { KeyValue, ScanChunk, ScanOptions } from "#kv/api.ts";

const value = new Uint8Array(0);

/** Reads sorted keys as a transaction does: in chunks, with what is left of the span. */
export function scanOfKeys(keys: readonly Uint8Array[], chunkRows: number) {
  return (span: Span, { rowsMax = 0, reverse = false }: ScanOptions): Promise<ScanChunk> => {
    const inside = keys.filter(
      (key) =>
        compareBytes(key, span.start) >= 0 &&
        (span.end === undefined || compareBytes(key, span.end) < 0),
    );
    if (reverse) inside.reverse();
    const found = inside.slice(0, Math.min(rowsMax, chunkRows));
    const next = inside[found.length];
    const last = found.at(-1);
    const rest: Span | undefined =
      next === undefined || last === undefined
        ? undefined
        : reverse
          ? { start: span.start, end: last }
          : { start: next, end: span.end };
    return Promise.resolve({ rows: found.map((key): KeyValue => ({ key, value })), rest });
  };
}
