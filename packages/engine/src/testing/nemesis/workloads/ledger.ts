import type { SimRandom } from "#runtime/sim/sim-random.ts";
import { strayEntriesOf, type ConstrainedTables } from "#testing/nemesis/constraint-workload.ts";

/** Enough for schema jobs, as the nemesis sets their limit. */
const firstRowCount = 4_000;
const bucketCount = 40;

/** Loads go into one of a few stretches of keys behind the first rows. They fail where that is in use. */
const slotCount = 3;
const slotKeys = 20_000;
/** The longest is streamed to its ranges. */
const loadLengths = [300, 300, 300, 2_500, 2_500, 2_500, 17_000];
const changeLengths = [100, 100, 700, 700, 2_500, firstRowCount];

/** A sum for which it matters in which row an amount or a bucket is. */
const digestOf = (rows: string): string =>
  `(SELECT sum(amount * (id % 97 + 1) + bucket * (id % 89)) FROM ${rows})`;

/**
 * A table that is large enough for kept columns, tasks at the leaseholders, packs, commits in bytes, and schema jobs. Each change
 * notes in a journal what it has added or removed.
 */
export const ledger: ConstrainedTables = {
  name: "ledger",
  clients: 3,
  splits: [1_000, 2_500, slotKeys + 1_000, 2 * slotKeys + 9_000].map((value) => ({
    table: "ledger",
    value,
  })),
  setUp: [
    "CREATE TABLE ledger (id int PRIMARY KEY, bucket int NOT NULL, amount int NOT NULL)",
    "CREATE INDEX ledger_bucket ON ledger (bucket)",
    "CREATE TABLE journal (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), amount bigint, entries bigint)",
    load(0, firstRowCount),
  ],
  violations: [
    `SELECT 'the ledger has ' || kept || ', and the journal ' || noted FROM
      (SELECT (count(*), coalesce(sum(amount), 0)::numeric) FROM ledger) l (kept),
      (SELECT (sum(entries)::bigint, coalesce(sum(amount), 0)) FROM journal) j (noted) WHERE kept <> noted`,
    // A scan backwards reads the rows themselves.
    `SELECT 'the columns of the ledger differ from its rows'
      WHERE ${digestOf("ledger")} <> ${digestOf("(SELECT * FROM ledger ORDER BY id DESC OFFSET 0) r")}`,
    strayEntriesOf("ledger", "bucket"),
    strayEntriesOf("ledger", "amount"),
  ],
  readShare: 0.3,
  nextChange(random, isInBlock) {
    if (random.chance(0.06)) return changeOfSchema(random);
    const change = random.chance(0.6) ? changeOfRow(random) : changeOfMany(random);
    return isInBlock && random.chance(0.2) ? `SAVEPOINT s; ${change}; ROLLBACK TO s` : change;
  },
};

function load(first: number, length: number): string {
  return `INSERT INTO ledger SELECT g, g % ${bucketCount}, 2 FROM generate_series(${first}, ${first + length - 1}) g;
    INSERT INTO journal (amount, entries) VALUES (${2 * length}, ${length})`;
}

/** The change returns for each row by how much it alters the sum and the count. */
function noted(change: string): string {
  return `WITH changed (amount, entries) AS (${change})
    INSERT INTO journal (amount, entries) SELECT sum(amount), sum(entries) FROM changed`;
}

function raise(condition: string): string {
  return noted(`UPDATE ledger SET amount = amount + 1 WHERE ${condition} RETURNING 1, 0`);
}

function remove(condition: string): string {
  return noted(`DELETE FROM ledger WHERE ${condition} RETURNING -amount, -1`);
}

function restore(first: number, last: number): string {
  return noted(`INSERT INTO ledger SELECT g, g % ${bucketCount}, 5 FROM generate_series(${first}, ${last}) g
    ON CONFLICT DO NOTHING RETURNING 5, 1`);
}

function changeOfRow(random: SimRandom): string {
  const id = random.integer(firstRowCount);
  return random.pick([raise(`id = ${id}`), remove(`id = ${id}`), restore(id, id)]);
}

function changeOfMany(random: SimRandom): string {
  const length = random.pick(changeLengths);
  const first = random.integer(firstRowCount - length + 1);
  const last = first + length - 1;
  const stretch = `id BETWEEN ${first} AND ${last}`;
  const slot = slotKeys * (1 + random.integer(slotCount));
  return random.pick([
    raise(stretch),
    raise(`bucket = ${random.integer(bucketCount)}`),
    `UPDATE ledger SET bucket = (bucket + 1) % ${bucketCount} WHERE ${stretch}`,
    `${remove(stretch)}; ${restore(first, last)}`,
    load(slot, random.pick(loadLengths)),
    remove(`id >= ${slot} AND id < ${slot + slotKeys}`),
  ]);
}

function changeOfSchema(random: SimRandom): string {
  return random.pick([
    "CREATE INDEX IF NOT EXISTS ledger_amount ON ledger (amount)",
    "DROP INDEX IF EXISTS ledger_amount",
    `ALTER TABLE ledger ALTER amount TYPE ${random.pick(["int", "bigint"])}`,
    "ANALYZE ledger",
  ]);
}
