import { createWriteStream, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type pg from "pg";
import { copyFilesMs, copyMs, fillFacts, newTableName, scansMs } from "./bulk-works.ts";
import { sleep, timed } from "./observe.ts";
import { runWorkload, seedOrders } from "./pgbench-workloads.ts";
import { median } from "./statistics.ts";
import type { Target } from "./targets.ts";

/** Work that is done in two sizes, one ten times the other. */
export interface GrowthWork {
  readonly name: string;
  /** What each figure of `measure` is the time of. */
  readonly lines: readonly string[];
  /** The smaller of the two sizes, and what it counts. */
  readonly size: number;
  readonly unit: string;
  /** Makes what it needs anew and resolves to milliseconds, one for each line. */
  readonly measure: (session: Session, size: number) => Promise<readonly number[]>;
}

export interface Session {
  readonly client: pg.Client;
  readonly target: Target;
  /** Waits until the nodes have done what earlier statements have left them. */
  readonly calm: () => Promise<void>;
}

/** The middle of several times that one kind of statement takes. */
async function medianMs(times: number, work: (time: number) => Promise<unknown>): Promise<number> {
  const tookMs: number[] = [];
  for (let time = 0; time < times; time++) tookMs.push(await timed(() => work(time)));
  return median(tookMs);
}

const rowColumns =
  "id bigint PRIMARY KEY, customer_id bigint, amount bigint, note text, created_at timestamptz";

/** A table of rows with an index, after whose making nothing is left to do. */
async function makeRows(client: pg.Client, rows: number): Promise<void> {
  await client.query("DROP TABLE IF EXISTS grown");
  await client.query(`CREATE TABLE grown (${rowColumns})`);
  await client.query("CREATE INDEX grown_customer ON grown (customer_id)");
  await client.query(
    `INSERT INTO grown SELECT g, g / 10, g * 7919 % 1000, 'note ' || g, '2026-01-01'
     FROM generate_series(1::bigint, $1::bigint) g`,
    [rows],
  );
  // Whoever reads rows first may have to tidy up after their writer.
  await client.query("SELECT count(*), sum(customer_id) FROM grown");
  await client.query("ANALYZE grown");
}

async function measureLists({ client, calm }: Session, size: number): Promise<readonly number[]> {
  const tableRows = 20_000;
  await makeRows(client, tableRows);
  await calm();
  const keys = Array.from({ length: size }, (_, at) => 1 + ((at * 7_919) % tableRows));
  const parameters = keys.map((_, at) => `$${at + 1}`).join();
  const byParameters = `SELECT count(note) FROM grown WHERE id IN (${parameters})`;
  const byConstants = `SELECT count(note) FROM grown WHERE id IN (${keys.join()})`;
  return [
    await medianMs(15, () => client.query(byParameters, keys)),
    await medianMs(15, () => client.query(byConstants)),
  ];
}

async function measureAlternatives(
  { client, calm }: Session,
  size: number,
): Promise<readonly number[]> {
  await makeRows(client, size);
  await calm();
  const texts = [
    `SELECT note FROM grown WHERE id = 5 OR id = ${size / 2}`,
    "SELECT note FROM grown WHERE id = 5 OR customer_id = 70",
  ];
  const tookMs: number[] = [];
  for (const text of texts) tookMs.push(await medianMs(2_000, () => client.query(text)));
  return tookMs;
}

/** Jobs go through a queue in order; then some more are taken, one at a time. */
async function measureQueue({ client, calm }: Session, size: number): Promise<readonly number[]> {
  const takenRows = 300;
  await client.query("DROP TABLE IF EXISTS queue");
  await client.query("CREATE TABLE queue (id bigint PRIMARY KEY, job text)");
  const jobs = "SELECT g, 'job ' || g FROM generate_series($1::bigint, $2::bigint) g";
  for (let first = 1; first <= size; first += 1_000) {
    const span = [first, Math.min(size, first + 999)];
    await client.query(`INSERT INTO queue ${jobs}`, span);
    await client.query("DELETE FROM queue WHERE id BETWEEN $1 AND $2", span);
  }
  await client.query(`INSERT INTO queue ${jobs}`, [size + 1, size + takenRows]);
  await calm();
  const take = async (): Promise<void> => {
    await client.query("BEGIN");
    const { rows } = await client.query<{ id: string }>(
      "SELECT id FROM queue ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED",
    );
    await client.query("DELETE FROM queue WHERE id = $1", [rows[0]?.id]);
    await client.query("COMMIT");
  };
  const takeMs = await medianMs(takenRows, take);
  const askMs = await medianMs(1_000, () =>
    client.query("SELECT id FROM queue ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"),
  );
  return [takeMs, askMs];
}

async function measureSchema({ client, calm }: Session, size: number): Promise<readonly number[]> {
  await client.query("DROP SCHEMA IF EXISTS many CASCADE");
  await client.query("CREATE SCHEMA many");
  const create = (name: string): string =>
    `CREATE TABLE many.${name} (id bigint PRIMARY KEY, note text);`;
  const blockTables = 100;
  for (let first = 0; first < size; first += blockTables) {
    const length = Math.min(blockTables, size - first);
    const texts = Array.from({ length }, (_, at) => create(`t${first + at}`));
    await client.query(texts.join("\n"));
  }
  await calm();
  const some = 30;
  return [
    await medianMs(some, (time) => client.query(create(`one${time}`))),
    await medianMs(some, (time) =>
      client.query(`ALTER TABLE many.one${time} ADD COLUMN more bigint`),
    ),
    await medianMs(some, (time) => client.query(`DROP TABLE many.one${time}`)),
    await timed(() => client.query("DROP SCHEMA many CASCADE")),
  ];
}

/** The COMMIT of a block that was open for `size` milliseconds. */
async function measureCommit({ client }: Session, size: number): Promise<readonly number[]> {
  await makeRows(client, 1_000);
  const tookMs: number[] = [];
  for (let time = 1; time <= 9; time++) {
    await client.query("BEGIN");
    await client.query("UPDATE grown SET amount = amount + 1 WHERE id = $1", [time]);
    await sleep(size);
    tookMs.push(await timed(() => client.query("COMMIT")));
  }
  return [median(tookMs)];
}

async function measureChanges({ client }: Session, size: number): Promise<readonly number[]> {
  await makeRows(client, size);
  const count = (): Promise<number> => timed(() => client.query("SELECT count(*) FROM grown"));
  return [
    await timed(() => client.query("UPDATE grown SET amount = amount + 1")),
    await count(),
    await timed(() => client.query("DELETE FROM grown")),
    await count(),
  ];
}

/** `psql` sends files of 20,000 rows, one after the other. */
async function measurePieces(
  { client, target }: Session,
  size: number,
): Promise<readonly number[]> {
  const pieceRows = 20_000;
  const folder = mkdtempSync(join(tmpdir(), "holo-bench-growth-"));
  try {
    const files: string[] = [];
    for (let first = 0; first < size; first += pieceRows) {
      const file = join(folder, `${first}.tsv`);
      const lines = Array.from({ length: Math.min(pieceRows, size - first) }, (_, at) => {
        const id = first + at;
        return `${id}\t${(id * 7_919) % 10_000}\t${id % 1_000}\tnote ${id}\t2026-01-01 00:00:00+00\n`;
      });
      await pipeline(Readable.from([lines.join("")]), createWriteStream(file));
      files.push(file);
    }
    const table = newTableName("pieces");
    await client.query(`CREATE TABLE ${table} (${rowColumns})`);
    await client.query(`CREATE INDEX ON ${table} (customer_id)`);
    return [await copyFilesMs(target, table, files)];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** A thousand statements of 16 clients, and one client's block, on a table of this size. */
async function measurePoints(session: Session, size: number): Promise<readonly number[]> {
  const { client, target, calm } = session;
  await client.query(`ALTER TABLE IF EXISTS orders RENAME TO ${newTableName("orders")}`);
  await seedOrders(target, size);
  await calm();
  const thousandMs = async (workload: string, protocol?: "simple"): Promise<number> => {
    const options = { clients: 16, rows: size, seconds: 4, protocol };
    return 1e6 / (await runWorkload(target, workload, options)).tps;
  };
  const block = async (time: number): Promise<void> => {
    const key = [1 + ((time * 7_919) % size)];
    await client.query("BEGIN");
    await client.query("UPDATE orders SET total_cents = total_cents + 1 WHERE order_id = $1", key);
    await client.query("SELECT total_cents FROM orders WHERE order_id = $1", key);
    await client.query("INSERT INTO orders VALUES ($1, 1, 'new', 0, now())", [-1 - time]);
    await client.query("END");
  };
  return [
    await thousandMs("select"),
    await thousandMs("select", "simple"),
    await medianMs(1_000, block),
    await thousandMs("update"),
    await thousandMs("upsert"),
  ];
}

async function measureBulk(session: Session, size: number): Promise<readonly number[]> {
  const { client, target, calm } = session;
  const table = newTableName("facts");
  const fillMs = await timed(() => fillFacts(client, table, size));
  await calm();
  return [fillMs, ...(await scansMs(client, table)), await copyMs(target, size)];
}

/** Rows of a series, so that no table has to be loaded first. */
function measureSeries(text: string): GrowthWork["measure"] {
  return async ({ client }, size) => [await timed(() => client.query(text, [size]))];
}

/** Those that leave the most behind come last. */
export const growthWorks: readonly GrowthWork[] = [
  {
    name: "alternatives",
    lines: ["id = 5 OR id = N / 2", "id = 5 OR customer_id = 70, both with an index"],
    size: 10_000,
    unit: "rows",
    measure: measureAlternatives,
  },
  {
    name: "lists",
    lines: ["id IN (…) of parameters", "id IN (…) of constants"],
    size: 1_000,
    unit: "keys",
    measure: measureLists,
  },
  {
    name: "commit",
    lines: ["COMMIT of one row after a while"],
    size: 60,
    unit: "ms",
    measure: measureCommit,
  },
  {
    name: "queue",
    lines: ["take a job from a queue", "ask an empty queue"],
    size: 2_000,
    unit: "jobs before",
    measure: measureQueue,
  },
  {
    name: "schema",
    lines: ["CREATE TABLE", "ALTER TABLE ADD COLUMN", "DROP TABLE", "DROP SCHEMA of all tables"],
    size: 100,
    unit: "tables",
    measure: measureSchema,
  },
  {
    name: "sort",
    lines: ["ORDER BY"],
    size: 200_000,
    unit: "rows",
    measure: measureSeries(
      `SELECT g, note FROM (SELECT g, 'note ' || g AS note, g * 7919 % 1000003 AS amount
         FROM generate_series(1::bigint, $1::bigint) g) s
       ORDER BY amount OFFSET $1::bigint - 1`,
    ),
  },
  {
    name: "group",
    lines: ["GROUP BY, each row a group"],
    size: 300_000,
    unit: "rows",
    measure: measureSeries(
      `SELECT count(*) FROM (SELECT g, count(*), sum(g)
         FROM generate_series(1::bigint, $1::bigint) g GROUP BY g) s`,
    ),
  },
  {
    name: "points",
    lines: [
      "1,000 prepared point selects",
      "1,000 point selects with a literal",
      "a block of UPDATE, SELECT and INSERT",
      "1,000 updates",
      "1,000 upserts",
    ],
    size: 100_000,
    unit: "rows",
    measure: measurePoints,
  },
  {
    name: "bulk",
    lines: ["INSERT … SELECT of nine columns", "group by", "filter", "count", "COPY"],
    size: 100_000,
    unit: "rows",
    measure: measureBulk,
  },
  {
    name: "changes",
    lines: [
      "UPDATE of all rows",
      "count(*) right after it",
      "DELETE of all rows",
      "count(*) right after it",
    ],
    size: 20_000,
    unit: "rows",
    measure: measureChanges,
  },
  {
    name: "pieces",
    lines: ["COPY in pieces of 20,000 rows"],
    size: 20_000,
    unit: "rows",
    measure: measurePieces,
  },
];
