import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import {
  columnsKey,
  putStatistics,
  readStatistics,
  summaryKey,
  type TableStatistics,
} from "#catalog/statistics.ts";
import { storedMethod, type Stored } from "#sql/session/statistics/cluster-statistics.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { MemoryKv } from "#testing/memory-kv.ts";

const file = new URL("statistics-v4.json", import.meta.url);

const tableId = 16_384;
const statistics: TableStatistics = {
  summary: {
    tableId,
    primaryIndexId: 1,
    rowCount: 1_000_000,
    tookMs: 1_250,
    manual: { count: 1, lastAtMs: 1_750_000_000_000 },
    automatic: { count: 7, lastAtMs: 1_750_000_060_000 },
  },
  columns: [
    {
      columnId: 1,
      typeOid: oids.int8,
      nullShare: 0,
      averageBytes: 8,
      distinct: -1,
      commonValues: [],
      commonShares: [],
      bounds: [1n, 500_000n, 1_000_000n],
    },
    {
      columnId: 3,
      typeOid: oids.text,
      nullShare: 0.125,
      averageBytes: 5,
      distinct: 4,
      commonValues: ["done", "open"],
      commonShares: [0.75, 0.0625],
      bounds: ["held", "lost"],
    },
  ],
};

test("statistics of cluster version 4 are read, and still written so", async () => {
  const transaction = new MemoryKv().begin();
  putStatistics(transaction, statistics);
  const keys = [summaryKey(tableId), columnsKey(tableId)];
  const values = await transaction.getMany(keys);
  const written = {
    records: keys.map((key, at) => ({ key: hex(key), value: hex(values[at] ?? key) })),
    told: { method: storedMethod, question: { tableId } satisfies Stored },
  };
  if (process.env["REWRITE"] === "1") writeFileSync(file, `${JSON.stringify(written, null, 2)}\n`);
  const golden = JSON.parse(readFileSync(file, "utf8")) as typeof written;
  expect(written).toEqual(golden);
  const reader = new MemoryKv().begin();
  for (const { key, value } of golden.records) {
    reader.put(Buffer.from(key, "hex"), Buffer.from(value, "hex"));
  }
  expect(await readStatistics(reader, tableId)).toMatchObject(statistics);
});
