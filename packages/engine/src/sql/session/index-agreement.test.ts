import * as fc from "fast-check";
import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { KeyReader } from "#base/key-encoding.ts";
import { indexSpan } from "#base/keys.ts";
import { CatalogStore } from "#catalog/store.ts";
import { VirtualTables } from "#catalog/snapshot.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { sampledCount } from "#testing/sampled.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

/** A row of the twin, which knows no indexes: it looks at all rows each time. */
interface TwinRow {
  readonly id: number;
  readonly s: string | null;
  readonly n: number | null;
  readonly gone: boolean | null;
}

const definition = [
  "CREATE TABLE t (id int PRIMARY KEY, s text, n int, gone boolean)",
  "CREATE UNIQUE INDEX live ON t (lower(s)) WHERE NOT gone",
  "CREATE INDEX sum ON t ((n + id))",
  "CREATE INDEX covering ON t (n) INCLUDE (s)",
];

/** Made half-way, over the rows that are there. */
const laterIndex = "CREATE INDEX few ON t (n, upper(s)) WHERE n > 1";

/** The index `covering` answers it without a look at the rows. */
const coveredQuery = "SELECT n, s, id FROM t WHERE n >= 0 ORDER BY n";

type Part = string | number | null;

/** What each index has to hold of a row, in plain words; undefined: nothing. */
const expectedParts: Readonly<Record<string, (row: TwinRow) => readonly Part[] | undefined>> = {
  live: ({ s, gone }) => (gone === false ? [s?.toLowerCase() ?? null] : undefined),
  covering: ({ n }) => [n],
  sum: ({ id, n }) => [n === null ? null : n + id],
  few: ({ s, n }) => (n !== null && n > 1 ? [n, s?.toUpperCase() ?? null] : undefined),
};

const row = fc.record({
  id: fc.nat(6),
  s: fc.constantFrom("a", "A", "b", "B", null),
  n: fc.option(fc.nat(3)),
  gone: fc.constantFrom(true, false, false, null),
});

const change = fc.oneof(
  fc.record({
    kind: fc.constant("insert" as const),
    rows: fc.array(row, { minLength: 1, maxLength: 3 }),
  }),
  fc.record({ kind: fc.constant("upsert" as const), rows: fc.tuple(row) }),
  fc.record({ kind: fc.constant("update" as const), rows: fc.tuple(row) }),
  fc.record({ kind: fc.constant("delete" as const), rows: fc.tuple(row) }),
);

const literal = (value: string | number | boolean | null): string =>
  value === null ? "NULL" : typeof value === "string" ? `'${value}'` : String(value);
const values = ({ id, s, n, gone }: TwinRow): string => [id, s, n, gone].map(literal).join(", ");

function textOf({
  kind,
  rows,
}: {
  readonly kind: string;
  readonly rows: readonly TwinRow[];
}): string {
  const [first] = rows;
  assert(first !== undefined, "a change has a row");
  const inserted = `INSERT INTO t VALUES ${rows.map((one) => `(${values(one)})`).join(", ")}`;
  switch (kind) {
    case "insert":
      return inserted;
    case "upsert":
      return `${inserted} ON CONFLICT (lower(s)) WHERE NOT gone DO UPDATE SET n = excluded.n, s = upper(t.s)`;
    case "update":
      return `UPDATE t SET (id, s, n, gone) = (${values(first)}) WHERE id = ${(first.id + 1) % 7}`;
    default:
      return `DELETE FROM t WHERE id = ${first.id}`;
  }
}

/** The rows after a change; undefined: it has to fail. */
function twinAfter(
  before: readonly TwinRow[],
  { kind, rows }: { readonly kind: string; readonly rows: readonly TwinRow[] },
): readonly TwinRow[] | undefined {
  const [first] = rows;
  assert(first !== undefined, "a change has a row");
  let after: readonly TwinRow[] = [...before, ...rows];
  if (kind === "delete") after = before.filter(({ id }) => id !== first.id);
  if (kind === "update") {
    after = before.map((one) => (one.id === (first.id + 1) % 7 ? first : one));
  }
  const clash = before.find((one) => isSameLive(one, first));
  if (kind === "upsert" && clash !== undefined) {
    const s = clash.s?.toUpperCase() ?? null;
    after = before.map((one) => (one === clash ? { ...one, n: first.n, s } : one));
  }
  const isUnique = after.every((one, at) =>
    after.slice(at + 1).every((other) => one.id !== other.id && !isSameLive(one, other)),
  );
  return isUnique ? after : undefined;
}

function isSameLive(one: TwinRow, other: TwinRow): boolean {
  return (
    one.gone === false &&
    other.gone === false &&
    one.s !== null &&
    one.s.toLowerCase() === other.s?.toLowerCase()
  );
}

/** What the indexes hold: by name, the parts of each key and the id of its row. */
async function readIndexes(kv: MemoryKv): Promise<Record<string, string[]>> {
  const transaction = kv.begin();
  const catalog = await new CatalogStore(new VirtualTables([])).at(transaction);
  const table = catalog.tables.find(({ name }) => name === "t");
  assert(table !== undefined, "the table is there");
  const codec = tableCodec(table);
  const held: Record<string, string[]> = {};
  for (const indexCodec of codec.secondary) {
    const { index, columns, start } = indexCodec;
    const { rows } = await transaction.scan(indexSpan(table.id, index.id));
    held[index.name] = rows.map(({ key, value }) => {
      const reader = new KeyReader(key, start.length);
      const parts = columns.map(({ codec: part }) =>
        reader.takeNull() ? null : (part.readEqual?.(reader) ?? null),
      );
      const primary = new KeyReader(
        codec.primaryKeyOfEntry(indexCodec, value),
        codec.primary.start.length,
      );
      return JSON.stringify([parts, codec.primary.columns[0]?.codec.read?.(primary)]);
    });
  }
  return held;
}

test("indexes hold what a look at all rows says, whatever fails", { timeout: 60_000 }, async () => {
  await fc.assert(
    fc.property(fc.array(change, { minLength: 4, maxLength: 24 }), async (changes) => {
      const kv = new MemoryKv();
      const session = await (await SqlClient.open(kv, simRuntime(1))).connect();
      for (const text of definition) expect((await runText(session, text)).error).toBeUndefined();
      let twin: readonly TwinRow[] = [];
      for (const [at, one] of changes.entries()) {
        if (at === Math.floor(changes.length / 2)) await runText(session, laterIndex);
        const text = textOf(one);
        const after = twinAfter(twin, one);
        const { error } = await runText(session, text);
        expect([text, error?.code]).toEqual([text, after === undefined ? "23505" : undefined]);
        twin = after ?? twin;
      }
      const held = await readIndexes(kv);
      expect(Object.keys(held)).toEqual(["live", "sum", "covering", "few"]);
      for (const [name, entries] of Object.entries(held)) {
        const expected = twin.flatMap((each) => {
          const parts = expectedParts[name]?.(each);
          return parts === undefined ? [] : [JSON.stringify([parts, each.id])];
        });
        expect([name, entries.sort()]).toEqual([name, expected.sort()]);
      }
      const { results } = await runText(session, coveredQuery);
      const read = results[0]?.rows.map((each) => JSON.stringify(each));
      const expected = twin
        .filter(({ n }) => n !== null)
        .map(({ n, s, id }) => JSON.stringify([String(n), s, String(id)]));
      expect(read?.toSorted()).toEqual(expected.sort());
    }),
    { numRuns: sampledCount(40) },
  );
});
