import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { decodeTable, tableKey } from "#catalog/record.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { keyText } from "#testing/sorted-strings.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

const changes = [
  "ALTER TABLE t ALTER id TYPE bigint",
  "ALTER TABLE t ALTER n TYPE text USING n || 'x'",
  "ALTER TABLE t ADD y uuid DEFAULT gen_random_uuid()",
];

const changesOfVersion5 = [
  "CREATE TYPE mood AS ENUM ('sad', 'glad')",
  "CREATE TABLE parents (id int PRIMARY KEY)",
  "ALTER TABLE t ADD CHECK (id > 0), ADD parent int REFERENCES parents",
  "ALTER TABLE t ALTER n TYPE mood USING (ARRAY['sad', 'glad'])[n]::mood",
  "ALTER TABLE t ADD y uuid UNIQUE DEFAULT gen_random_uuid()",
];

/** No parents are there. The job's record is written before it finds that. */
const failing = "ALTER TABLE t ADD FOREIGN KEY (n) REFERENCES parents";

const changesOfVersion6 = [
  "CREATE TABLE children (id int REFERENCES t)",
  "CREATE TABLE parents (id int PRIMARY KEY)",
  failing,
  "ALTER TABLE t ALTER id TYPE smallint",
  "ALTER TABLE t DROP CONSTRAINT t_pkey CASCADE, ADD y serial UNIQUE",
  "ALTER TABLE t DROP y CASCADE, ALTER n SET NOT NULL, ALTER id DROP IDENTITY",
  "ALTER TABLE t ALTER id ADD GENERATED ALWAYS AS IDENTITY, ADD CHECK (id > 0)",
];

/** Records have the time of their statement. These are the ones in the files that are not 0. */
const startsAtMs: ReadonlyMap<string, number> = new Map([
  ["ALTER TABLE t ADD y uuid UNIQUE DEFAULT gen_random_uuid()", 500],
  ["ALTER TABLE t ALTER id TYPE smallint", 1_000],
]);

/** The records of the table while jobs write its rows anew, as this code writes them. */
async function writeRecords(texts: readonly string[]): Promise<readonly string[]> {
  const kv = new MemoryKv();
  const runtime = simRuntime(1);
  const client = await SqlClient.open(kv, runtime, 1, { schemaChangeJobRows: 0 });
  const session = await client.connect();
  const run = async (text: string) => {
    const { error, results } = await runtime.clock.run(runText(session, text));
    if (text !== failing) expect(error).toBeUndefined();
    return results;
  };
  await run("CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, n int UNIQUE)");
  await run("INSERT INTO t (n) VALUES (1), (2)");
  for (const text of texts) {
    const waitMs = (startsAtMs.get(text) ?? 0) - runtime.clock.time.nowMs;
    if (waitMs > 0) await runtime.clock.time.runFor(waitMs);
    await run(text);
  }
  const [found] = await run("SELECT 't'::regclass::oid");
  const versions = kv.versions.get(keyText(tableKey(Number(found?.rows[0]?.[0])))) ?? [];
  return versions
    .map(({ value }) => Buffer.from(value ?? []).toString("utf8"))
    .filter((record) => /"(successor|isChecking)"/.test(record));
}

/** Those of the file, which this code has to write, too. */
async function successorsIn(name: string, texts: readonly string[]) {
  const file = new URL(name, import.meta.url);
  const written = await writeRecords(texts);
  if (process.env["REWRITE"] === "1") {
    writeFileSync(file, `${JSON.stringify(written, undefined, 2)}\n`);
  }
  const golden = JSON.parse(readFileSync(file, "utf8")) as readonly string[];
  expect(written).toEqual(golden);
  return golden.map((record) => decodeTable(Buffer.from(record, "utf8")).successor);
}

test("tables whose rows are written anew are read, and still written so", async () => {
  expect(await successorsIn("successors-v3.json", changes)).toMatchObject([
    {
      conversions: [{ columnId: 1, sql: "id", columnIds: [1], keepsValues: true }],
      newKeyOids: [],
      sequence: { max: "9223372036854775807" },
    },
    { conversions: [{ columnId: 2, columnIds: [2] }], newKeyOids: [16_387] },
    { conversions: [], defaultedColumnIds: [3] },
  ]);
});

test("the same for the changes that jobs do from cluster version 5 on", async () => {
  expect(await successorsIn("successors-v5.json", changesOfVersion5)).toMatchObject([
    {
      table: { primaryIndex: { id: 1 } },
      newReferenceOids: [expect.any(Number)],
      parents: [{ indexId: 1 }],
    },
    { conversions: [{ columnId: 2 }], typeIds: [expect.any(Number)] },
    {
      conversions: [{ columnId: 4, isRandom: true }],
      seed: expect.stringMatching(/^.{44}$/) as unknown,
    },
  ]);
});

test("the same for carriers, cascades and identities, from cluster version 6 on", async () => {
  expect(await successorsIn("successors-v6.json", changesOfVersion6)).toMatchObject([
    undefined,
    { conversions: [{ staysEqual: true }], sequenceChanges: [{ kind: "alter" }] },
    { defaultedColumnIds: [1_048_577, 1_048_580], next: { carriedColumnIds: [0, 3] } },
    { carriedColumnIds: [0, 3], cascadingIndexOids: [expect.any(Number)] },
    { cascadingColumnIds: [3], sequenceChanges: [{ kind: "drop" }] },
    { sequenceChanges: [{ kind: "create" }] },
  ]);
});
