import { expect, test } from "vitest";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes } from "#base/bytes.ts";
import { tablePrefix, tableSpan } from "#base/keys.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { Changes } from "./changes.ts";
import { FlushedLayers } from "./flushed-layers.ts";
import { OverlayLayer } from "./overlay.ts";
import type { StoreReader } from "./store-reader.ts";
import { appendWrites } from "./write-batch.ts";
import { WriteRun } from "./write-run.ts";

const at = (wallMs: number) => ({ wallMs, logical: 0 });
const keyOf = (tableId: number) => Buffer.concat([tablePrefix(tableId), Uint8Array.of(1)]);

test("the backend is asked about a table exactly if some flush has written there since", async () => {
  const random = new SimRandom(5);
  const clock = new SimClock();
  const flushed = new FlushedLayers(clock, at(10));
  const reader = { hasNewerStored: () => true } as unknown as StoreReader;
  const changes = new Changes({ clock, reader, layers: () => [], flushed });
  const tableIds = [7, 8, 300, 16_384, 16_385];
  const writtenAt = new Map(tableIds.map((id) => [id, 10]));
  for (let now = 11; now < 100; now++) {
    const ids = [...new Set([1, 2, 3].slice(random.integer(3)).map(() => random.pick(tableIds)))];
    const writes = ids
      .map(keyOf)
      .sort(compareBytes)
      .map((key) => ({ key, value: key }));
    // Intents become versions long after their commit.
    const batch = { timestamp: at(now - random.integer(8)), tag: Buffer.alloc(8), writes };
    const layer = new OverlayLayer();
    const writer = new ByteWriter();
    appendWrites(writer, writes);
    const run = random.chance(0.5) ? WriteRun.read(writer.finish(), writes.length) : undefined;
    if (run === undefined) layer.add(1, batch, 0, writes.length);
    else layer.addRun(1, { ...batch, writes: run });
    flushed.raise(batch.timestamp);
    flushed.add(layer);
    for (const id of ids)
      writtenAt.set(id, Math.max(writtenAt.get(id) ?? 0, batch.timestamp.wallMs));
    // Memory has none of the layers any more.
    await clock.time.runFor(60_000);
    const since = now - random.integer(12);
    for (const [id, latest] of writtenAt) {
      expect(changes.hasNewer(keyOf(id), at(since))).toBe(latest > since);
      expect(changes.findNewerLately(tableSpan(id), at(since)) === undefined).toBe(latest > since);
    }
    const all = { start: tablePrefix(7), end: tableSpan(16_385).end };
    const isAnyLater = Math.max(...writtenAt.values()) > since;
    expect(changes.findNewerLately(all, at(since)) === undefined).toBe(isAnyLater);
  }
  flushed.forget(at(200));
  expect(changes.hasNewer(keyOf(7), at(199))).toBe(true);
});
