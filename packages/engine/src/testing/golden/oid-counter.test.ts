import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { catalogSpan } from "#base/keys.ts";
import { reserveOids } from "#catalog/oids.ts";
import { MemoryKv } from "#testing/memory-kv.ts";

const file = new URL("oid-counter-v10.json", import.meta.url);

test("the counter of oids moves with cluster version 10, also for a node that does not know of that yet", async () => {
  const kv = new MemoryKv();
  const { signal } = new AbortController();
  const firsts: number[] = [];
  const written: string[][] = [];
  for (const clusterVersion of [9, 10, 9]) {
    firsts.push(await reserveOids(kv, 2, { clusterVersion, signal }));
    const { rows } = await kv.begin().scan(catalogSpan);
    written.push(rows.map(({ key, value }) => `${hex(key)} ${hex(value)}`));
  }
  expect(firsts).toEqual([16_384, 16_386, 16_388]);
  if (process.env["REWRITE"] === "1") writeFileSync(file, `${JSON.stringify(written)}\n`);
  expect(written).toEqual(JSON.parse(readFileSync(file, "utf8")));
});
