import { expect, test } from "vitest";
import { indexPrefix } from "#base/keys.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { garbageSpan, stagingSpan } from "./record.ts";
import { collectStagings, Staging } from "./staging.ts";

const tableId = 16_384;
const { signal } = new AbortController();

async function begin() {
  const kv = new MemoryKv();
  const options = { runtime: simRuntime(1), kv, signal: () => signal };
  const first = await Staging.begin(tableId, 1, options);
  const key = indexPrefix(tableId, first.indexIds[0] ?? 0);
  const entries = [{ key, value: Uint8Array.of(1), isUnique: false }];
  const counts = async () => ({
    staged: (await kv.begin().scan(stagingSpan)).rows.length,
    garbage: (await kv.begin().scan(garbageSpan)).rows.length,
  });
  return { kv, options, first, entries, counts };
}

test("once indexes are taken over, their first transaction neither fills, publishes nor removes them", async () => {
  const { kv, options, first, entries, counts } = await begin();
  const publishing = kv.begin({ isolation: "readCommitted" });
  await first.publish(publishing, 14);
  publishing.put(indexPrefix(1, 1), Uint8Array.of(1));
  const second = await Staging.takeOver(first, options);

  const refused = { condition: "serialization_failure" };
  await expect(first.fill(entries)).rejects.toMatchObject(refused);
  await expect(publishing.commit()).rejects.toMatchObject(refused);
  await first.end();
  expect(await counts()).toEqual({ staged: 1, garbage: 0 });
  await expect(second?.fill(entries)).resolves.toBeUndefined();
  await second?.end();
  expect(await counts()).toEqual({ staged: 0, garbage: 1 });
});

test("the collector leaves what a job will go on with, and nobody takes over what it has collected", async () => {
  const { kv, options, first, counts } = await begin();
  first.leave();
  await collectStagings(kv, signal, () => Promise.resolve([first]));
  expect(await counts()).toEqual({ staged: 1, garbage: 0 });
  await collectStagings(kv, signal);
  expect(await counts()).toEqual({ staged: 0, garbage: 1 });
  expect(await Staging.takeOver(first, options)).toBeUndefined();
});
