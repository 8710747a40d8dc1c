import { keyString } from "#base/bytes.ts";
import { indexPrefixLength, prefixSpan } from "#base/keys.ts";
import { hasKeysIn } from "./kept-blocks.ts";
import type { OrderedReader } from "./ordered-store.ts";
import type { OverlayLayer } from "./overlay.ts";
import { aboveAllKeys, allKeys, type Stretch } from "./stretches.ts";
import type { RunBatch } from "./write-batch.ts";
import type { WriteRun } from "./write-run.ts";

/** Of a layer's runs in one index, so many places are looked at, with so many writes each. */
const sampleCount = 3;
const sampleWrites = 64;
/** What a batch has in further indexes stays together. */
const partsMax = 32;

/** An index in which several layers have writes that fall between stored rows. */
export interface SharedStretch extends Stretch {
  /** The oldest layers, oldest first and without a gap. */
  readonly layers: readonly OverlayLayer[];
}

/**
 * Finds what layers should flush in one pass. Each batch of rows has entries all over a secondary index, so layer by layer the same
 * pages would be written again and again. Runs that make or replace packs are left to their layers.
 *
 * Looks within the stretch, at the indexes in which the first of the layers has runs. Gives undefined for one that it has looked into
 * in vain, so that the caller can pause.
 */
export function* sharedStretches(
  stored: OrderedReader,
  oldestFirst: readonly OverlayLayer[],
  within: Stretch,
): Generator<SharedStretch | undefined> {
  const [oldest, ...later] = oldestFirst;
  if (oldest === undefined || later.length === 0) return;
  for (let from = within.start; from < within.end;) {
    const [run] = oldest.runsWithin(from, within.end);
    if (run === undefined) return;
    const stretch = indexAround(run.writes.keyAt(0), { start: from, end: within.end });
    const { start, end } = stretch;
    from = end;
    if (!later.some((layer) => hasKeysIn(layer, start, end))) continue;
    const count = oldestFirst.findIndex((layer) => mayPack(stored, layer, stretch));
    const layers = count === -1 ? oldestFirst : oldestFirst.slice(0, count);
    yield layers.length > 1 ? { start, end, layers } : undefined;
  }
}

/** Divides a batch between its indexes, so that its new rows stay a run where its entries meet those of other batches. */
export function byIndex({ timestamp, tag, writes }: RunBatch): readonly RunBatch[] {
  const parts: RunBatch[] = [];
  for (let rest: WriteRun | undefined = writes; rest !== undefined;) {
    const { end } = parts.length < partsMax ? indexAround(rest.keyAt(0), allKeys) : allKeys;
    const count: number = rest.from(end);
    parts.push({ timestamp, tag, writes: rest.slice(0, count) ?? rest });
    rest = rest.slice(count);
  }
  return parts;
}

/** Keys of no index go by their first byte. */
function indexAround(key: Uint8Array, bounds: Stretch): Stretch {
  const span = prefixSpan(key.subarray(0, indexPrefixLength(key) ?? 1));
  const start = keyString(span.start);
  const end = span.end === undefined ? aboveAllKeys : keyString(span.end);
  return {
    start: start > bounds.start ? start : bounds.start,
    end: end < bounds.end ? end : bounds.end,
  };
}

/** Whether most samples of the layer's runs have no other stored key between their own. */
function mayPack(stored: OrderedReader, layer: OverlayLayer, { start, end }: Stretch): boolean {
  const runs = Array.from(layer.runsWithin(start, end), ({ writes }) => writes);
  const step = runs.reduce((sum, { count }) => sum + count, 0) / sampleCount;
  let freeCount = 0;
  let at = step / 2;
  for (const run of runs) {
    for (; at < run.count; at += step) {
      const from = Math.max(0, Math.min(Math.floor(at), run.count - sampleWrites));
      const sample = run.slice(from, Math.min(run.count, from + sampleWrites));
      if (sample !== undefined && !hasOthersBetween(stored, sample)) freeCount++;
    }
    at -= run.count;
  }
  return 2 * freeCount > sampleCount;
}

function hasOthersBetween(stored: OrderedReader, writes: WriteRun): boolean {
  let hasOthers = false;
  stored.scan("newest", writes.span, (key) => {
    hasOthers = writes.indexOf(keyString(key)) === -1;
    return !hasOthers;
  });
  return hasOthers;
}
