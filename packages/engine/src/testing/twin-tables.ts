import { entriesOf, showEntry } from "./stored-entries.ts";
import { expect } from "vitest";
import { indexSpan, tableSpan } from "#base/keys.ts";
import type { KnobValues } from "#base/knobs.ts";
import { garbageSpan, readGarbageKey } from "#catalog/record.ts";
import { writeBesideJobs } from "./beside-jobs.ts";
import { openSplitTable, splitTableId } from "./split-table.ts";

export const rowCount = 500;

/** Two tables with the same rows. Only the first is changed by jobs. */
export async function openTwinTables(seed: number, knobs: Partial<KnobValues> = {}) {
  const columns = "(id int PRIMARY KEY, v int NOT NULL, w int UNIQUE, x text)";
  const rows = `SELECT g, g % 50, g, g FROM generate_series(1, ${rowCount}) g`;
  const table = await openSplitTable({
    seed,
    statements: [
      `CREATE TABLE t ${columns}`,
      `CREATE TABLE u ${columns}`,
      "CREATE INDEX by_v ON t (v, x) INCLUDE (w)",
      "CREATE INDEX odd ON t ((v + 1)) WHERE v % 2 = 1",
      "CREATE INDEX parts ON t USING gin ((ARRAY[v, 7]))",
      `INSERT INTO t ${rows}`,
      `INSERT INTO u ${rows}`,
    ],
    knobs: { schemaChangeJobRows: 100, ...knobs },
  });
  const { run, read } = table;

  /** The table has the rows of the other one, each index has their entries, byte by byte, and nothing else is left of it. */
  const check = async (shown = "id, v, w, x") => {
    const difference = (one: string, other: string) =>
      run(`SELECT ${shown} FROM ${one} EXCEPT ALL SELECT ${shown} FROM ${other}`);
    expect(await difference("t", "u")).toMatch(/\nSELECT 0$/);
    expect(await difference("u", "t")).toMatch(/\nSELECT 0$/);
    const descriptor = await table.readTable();
    expect(descriptor.successor).toBeUndefined();
    const found = await read(indexSpan(splitTableId, descriptor.primaryIndex.id));
    const expected = new Set([...found, ...entriesOf(descriptor, found)].map(showEntry));
    // What is still to be removed has a record that says so.
    const garbage = new Set<string>();
    for (const { key } of await read(garbageSpan)) {
      const { indexId = 0 } = readGarbageKey(key);
      for (const one of await read(indexSpan(splitTableId, indexId))) garbage.add(showEntry(one));
    }
    const all = (await read(tableSpan(splitTableId))).map(showEntry);
    const present = all.filter((one) => !garbage.has(one));
    expect(present.filter((one) => !expected.has(one)).slice(0, 3)).toEqual([]);
    expect(present.length).toBe(expected.size);
  };

  /** Sessions that change rows of both tables in the same way all the time. Stops with the errors that they saw. */
  const write = (nodeIds: readonly number[]) => {
    const stop = writeBesideJobs(table, nodeIds, (number, session) => {
      const id = 1 + ((number * 7919 + session * 1_777) % rowCount);
      const own = (session + 1) * 100_000 + number;
      const changes = [
        (name: string) => `INSERT INTO ${name} VALUES (${own}, ${number % 10}, ${own}, ${own})`,
        (name: string) => `UPDATE ${name} SET (v, x) = (SELECT v + 1, x || 'x') WHERE id = ${id}`,
        (name: string) => `DELETE FROM ${name} WHERE id = ${id}`,
        (name: string) => `UPDATE ${name} SET id = -id, w = -w WHERE id = ${id + 1}`,
      ];
      const change = changes[number % changes.length];
      return `WITH other AS (${change?.("u")}) ${change?.("t")}`;
    });
    // Once a column has another type, the texts may not suit it any more.
    const isOfOldType = (error: string) => /ERROR: (42804|42883) /.test(error);
    return async () => (await stop()).filter((error) => !isOfOldType(error));
  };
  return { ...table, check, write };
}
