import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { catalogSpan, firstStagedIndexId } from "#base/keys.ts";
import { garbageKey } from "#catalog/record.ts";
import { collectStagings, Staging } from "#catalog/staging.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";

const file = new URL("staging-v4.json", import.meta.url);

test("the records of staged indexes of cluster version 4 are read, and still written so", async () => {
  const { signal } = new AbortController();
  const writer = new MemoryKv();
  await Staging.begin(16_384, 2, { runtime: simRuntime(1), kv: writer, signal: () => signal });
  const { rows } = await writer.begin().scan(catalogSpan);
  const written = rows.map(({ key, value }) => [hex(key), Buffer.from(value).toString("utf8")]);
  if (process.env["REWRITE"] === "1") writeFileSync(file, `${JSON.stringify(written)}\n`);
  const golden = JSON.parse(readFileSync(file, "utf8")) as [key: string, value: string][];
  expect(written).toEqual(golden);

  const kv = new MemoryKv();
  const transaction = kv.begin();
  for (const [key, value] of golden) transaction.put(Buffer.from(key, "hex"), Buffer.from(value));
  await transaction.commit();
  await collectStagings(kv, signal);
  expect(await kv.begin().get(garbageKey(16_384, firstStagedIndexId + 1))).toBeDefined();
});
