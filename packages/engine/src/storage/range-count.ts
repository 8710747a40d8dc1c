import { keyAfter } from "#base/bytes.ts";
import type { RangeId, Span } from "#base/ids.ts";
import type { PackedReader, VisitPacked } from "./packed-reader.ts";
import type { RangeStatistics } from "./range-records.ts";
import type { Store } from "./store.ts";
import { isNewestTombstone, newestValueBytes } from "./version-codec.ts";

/** Rows looked at in one go: a few milliseconds. */
const rowsPerSlice = 2_000;
/** To count a pack takes as long as so many rows. */
const rowsPerPack = 12;

/**
 * Counts a range's live keys and bytes. Before a split, writes to its keys were counted under another range's
 * id. They are flushed first, so that from now on only this range's own writes are added. Flushes wait
 * meanwhile: about a second for a million rows that are not packed.
 */
export async function recountRange(store: Store, rangeId: RangeId, span: Span): Promise<void> {
  await store.flush();
  await store.queue.run(async (backend) => {
    store.setStatistics(rangeId, await countSpan(store, backend, span));
  });
}

async function countSpan(
  store: Store,
  backend: PackedReader,
  span: Span,
): Promise<RangeStatistics> {
  let liveKeys = 0;
  let liveBytes = 0;
  let rest: Span | undefined = span;
  while (rest !== undefined) {
    rest = scanSlice(backend, rest, (keys, bytes) => {
      liveKeys += keys;
      liveBytes += bytes;
    });
    await store.clock.yield();
  }
  return { liveKeys, liveBytes };
}

/** Tells how many live keys and bytes the first rows in the span have. Returns what is left of it. */
function scanSlice(
  backend: PackedReader,
  span: Span,
  count: (liveKeys: number, liveBytes: number) => void,
): Span | undefined {
  let rest: Span | undefined;
  let rows = 0;
  const visit = (key: Buffer, row: Buffer): boolean => {
    if (!isNewestTombstone(row)) count(1, key.length + newestValueBytes(row));
    if (++rows >= rowsPerSlice) rest = { start: keyAfter(key), end: span.end };
    return rest === undefined;
  };
  const visitPacked: VisitPacked = (pack, from, to) => {
    const { keys, bytes } = pack.countLive(from, to);
    count(keys, bytes);
    if ((rows += rowsPerPack) < rowsPerSlice) return to;
    rest = { start: keyAfter(pack.keyAt(to - 1)), end: span.end };
    return undefined;
  };
  backend.scanInBulk(span, visit, visitPacked);
  return rest;
}

/**
 * The key in the middle of a span, by the bytes of its newest values: where a range that has grown too
 * large is best cut. Looks at what is flushed. Undefined when fewer than two keys are there.
 */
export async function findMiddleKey(
  store: Store,
  span: Span,
): Promise<{ readonly key: Uint8Array; readonly leftFraction: number } | undefined> {
  // Every so many bytes one key is kept; when there are too many, every second one goes.
  let samples: { readonly key: Uint8Array; readonly bytesBefore: number }[] = [];
  let sampleBytes = 4_096;
  let bytes = 0;
  let nextSampleAt = 0;
  let rest: Span | undefined = span;
  while (rest !== undefined) {
    const from: Span = rest;
    let last: Uint8Array | undefined;
    let rows = 0;
    const pass = (key: Buffer, passedBytes: number): void => {
      // The first key would leave nothing on the left.
      if (bytes >= nextSampleAt && bytes > 0) {
        samples.push({ key: Buffer.from(key), bytesBefore: bytes });
        nextSampleAt = bytes + sampleBytes;
      }
      bytes += passedBytes;
    };
    const visit = (key: Buffer, row: Buffer): boolean => {
      pass(key, key.length + row.length);
      if (++rows >= rowsPerSlice) last = Buffer.from(key);
      return last === undefined;
    };
    const visitPacked: VisitPacked = (pack, first, to) => {
      if (bytes < exactBytesMax) return first;
      pass(pack.keyAt(first), pack.bytesOf(first, to));
      if ((rows += rowsPerPack) < rowsPerSlice) return to;
      last = Buffer.from(pack.keyAt(to - 1));
      return undefined;
    };
    store.stored.scanInBulk(from, visit, visitPacked);
    if (samples.length > samplesMax) {
      samples = samples.filter((_, at) => at % 2 === 0);
      sampleBytes *= 2;
    }
    rest = last === undefined ? undefined : { start: keyAfter(last), end: span.end };
    await store.clock.yield();
  }
  let best: (typeof samples)[number] | undefined;
  for (const sample of samples) {
    const isNearer =
      best === undefined ||
      Math.abs(sample.bytesBefore * 2 - bytes) < Math.abs(best.bytesBefore * 2 - bytes);
    if (isNearer) best = sample;
  }
  return best && { key: best.key, leftFraction: best.bytesBefore / bytes };
}

const samplesMax = 4_096;
/** Behind so many bytes, the middle need not be found within a pack. */
const exactBytesMax = 2 ** 20;
