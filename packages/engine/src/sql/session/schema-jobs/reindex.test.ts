import { expect, test } from "vitest";
import { indexSpan } from "#base/keys.ts";
import { writeBesideJobs } from "#testing/beside-jobs.ts";
import { openSplitTable } from "#testing/split-table.ts";

/** Each index lacks its first entry, and still has that of a row that is gone. */
async function openSpoilt() {
  const opened = await openSplitTable({
    seed: 1,
    knobs: { schemaChangeJobRows: 50 },
    statements: [
      `CREATE TABLE t (id int PRIMARY KEY, v int, w int UNIQUE, tags int[]);
       CREATE INDEX by_v ON t (v) WHERE v > 0; CREATE INDEX ON t USING gin (tags);
       CREATE TABLE children (w int UNIQUE REFERENCES t (w))`,
      "INSERT INTO t SELECT g, g, g, ARRAY[g] FROM generate_series(1, 120) g",
    ],
  });
  const { cluster, time, read, readTable, checkIndexes } = opened;
  const { id, secondaryIndexes, primaryIndex } = await readTable();
  const lost = (await read(indexSpan(id, primaryIndex.id))).slice(-1);
  for (const index of secondaryIndexes)
    lost.push(...(await read(indexSpan(id, index.id))).slice(0, 1));
  const transaction = cluster.kv(1).begin();
  for (const { key } of lost) transaction.remove(key);
  await time.run(transaction.commit());
  await expect(checkIndexes()).rejects.toThrow();
  return opened;
}

test("REINDEX mends the indexes of a large table by a job, beside writers", async () => {
  const opened = await openSpoilt();
  const { run, checkIndexes } = opened;
  const stop = writeBesideJobs(opened, [2, 3], (number, session) => {
    const [id, fresh] = [2 + ((2 * number + session) % 100), 1000 + 2 * number + session];
    if (number % 3 === 0) return `DELETE FROM t WHERE id = ${id}`;
    return `INSERT INTO t VALUES (${id}, ${number % 4}, ${fresh}, '{${fresh}}')
      ON CONFLICT (id) DO UPDATE SET v = excluded.v, w = excluded.w, tags = excluded.tags`;
  });
  expect(await run("REINDEX SCHEMA public")).toBe("REINDEX");
  expect(await stop()).toEqual([]);
  expect(await run("SHOW JOBS")).toContain("REINDEX TABLE t | succeeded");
  await checkIndexes();
  expect(await run("INSERT INTO children VALUES (1)")).toBe("INSERT 0 1");
  expect(await run("INSERT INTO children VALUES (120)")).toContain("23503");
});

test("REINDEX names the duplicates that a spoilt index has let in, also in a block", async () => {
  const { run, checkIndexes } = await openSpoilt();
  expect(await run("INSERT INTO t VALUES (0, 0, 1)")).toBe("INSERT 0 1");
  for (const text of ["REINDEX INDEX t_w_key", "SELECT; REINDEX TABLE t"]) {
    expect(await run(text)).toMatch(/23505.*could not create unique index "t_w_key"/);
  }
  expect(await run("REINDEX INDEX CONCURRENTLY by_v")).toBe("REINDEX");
  const rest = "DELETE FROM t WHERE id = 0; REINDEX INDEX t_w_key; REINDEX INDEX t_tags_idx";
  expect(await run(rest)).not.toContain("ERROR");
  await checkIndexes();
});
