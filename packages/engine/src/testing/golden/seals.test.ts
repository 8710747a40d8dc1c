import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { MemoryStore, MemoryTables } from "#storage/memory-store.ts";
import { SealedStore } from "#storage/sealed-store.ts";

const file = new URL("seals-v15.json", import.meta.url);

test("a sealed record of cluster version 15 is read, and still written so", async () => {
  const [key, value] = [Buffer.from("a key"), Buffer.from("a record")];
  const memory = new MemoryTables();
  const store = new SealedStore(new MemoryStore(new SimClock(), memory));
  await store.follow({ clusterVersion: 15 });
  const written = { row: hex(store.prepare("range", key, value)) };
  if (process.env["REWRITE"] === "1") {
    writeFileSync(file, `${JSON.stringify(written, undefined, 2)}\n`);
  }
  const golden = JSON.parse(readFileSync(file, "utf8")) as typeof written;
  expect(written).toEqual(golden);

  memory.tables.range.set("a key", Buffer.from(golden.row, "hex"));
  expect(store.get("range", key)).toEqual(value);
});
