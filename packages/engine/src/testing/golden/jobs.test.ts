import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { jobKey } from "#base/keys.ts";
import { createJob, putJob, readJob } from "#jobs/job-record.ts";
import type { StatementTarget } from "#sql/session/schema-jobs/transaction-job.ts";
import { MemoryKv } from "#testing/memory-kv.ts";

const file = new URL("jobs-v3.json", import.meta.url);

test("a job of cluster version 3 is read, and still written so", async () => {
  const kv = new MemoryKv();
  const transaction = kv.begin();
  const job = await createJob(transaction, {
    kind: "index",
    description: "CREATE INDEX by_day ON sales",
    user: "datafusion",
    application: "migrate",
    createdAtMs: 1_750_000_000_000,
    target: { databaseId: 16_000, tableId: 16_384, indexOid: 16_390 },
  });
  const checkpoint = { primaryId: 1, indexId: 2, next: "AvJAAAHyAQ==" };
  const lease = { nodeId: 2, run: "3d3e", untilMs: 1_750_000_010_000 };
  const begun = { ...job, lease, rowsDone: 2_000, rowsTotal: 1_000_000, checkpoint };
  putJob(transaction, begun);
  const written = Buffer.from((await transaction.get(jobKey(1))) ?? []).toString("utf8");
  if (process.env["REWRITE"] === "1") writeFileSync(file, `${JSON.stringify(written)}\n`);
  const golden = JSON.parse(readFileSync(file, "utf8")) as string;
  expect(written).toBe(golden);
  transaction.put(jobKey(2), Buffer.from(golden, "utf8"));
  expect(await readJob(transaction, 2)).toEqual(begun);
});

test("the job of a statement, of cluster version 13, is read, and still written so", async () => {
  const transaction = new MemoryKv().begin();
  const target: StatementTarget = {
    databaseId: 16_000,
    tableId: 16_384,
    tableVersion: 4,
    text: "ALTER TABLE sales ALTER shop TYPE bigint USING shop + 100",
    settings: [["search_path", "shops"]],
  };
  const job = await createJob(transaction, {
    kind: "statement",
    description: "ALTER COLUMN shop TYPE bigint OF sales",
    user: "datafusion",
    application: "migrate",
    createdAtMs: 1_750_000_000_000,
    target,
  });
  const locking = { ...job, keepsWritersWaiting: true } as const;
  putJob(transaction, locking);
  const written = Buffer.from((await transaction.get(jobKey(1))) ?? []).toString("utf8");
  const newer = new URL("jobs-v13.json", import.meta.url);
  if (process.env["REWRITE"] === "1") writeFileSync(newer, `${JSON.stringify(written)}\n`);
  const golden = JSON.parse(readFileSync(newer, "utf8")) as string;
  expect(written).toBe(golden);
  transaction.put(jobKey(2), Buffer.from(golden, "utf8"));
  expect(await readJob(transaction, 2)).toEqual(locking);
});
