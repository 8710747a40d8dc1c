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
  /** How often each size is measured on each database. */
  readonly turns: number;
  /** A turn leaves the nodes work in the background, for which the next one waits. */
  readonly leavesWork?: true;
  /** Makes what all turns of one size share. */
  readonly prepare?: (session: Session, size: number) => Promise<unknown>;
  /** One turn; resolves to milliseconds, one for each line. */
  readonly measure: (session: Session, size: number) => Promise<readonly number[]>;
}

/** Each size of a work has a schema of its own, which is the search path of the client and of the target's URL. */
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
  await client.query(`ALTER TABLE IF EXISTS grown RENAME TO ${newTableName("grown")}`);
  await client.query(`CREATE TABLE grown (${rowColumns})`);
  await client.query("CREATE INDEX ON grown (customer_id)");
  await client.query(
    `INSERT INTO grown SELECT g, g / 10, g * 7919 % 1000, 'note ' || g, '2026-01-01'
     FROM generate_series(1::bigint, $1::bigint) g`,
    [rows],
  );
  // Whoever reads rows first may have to tidy up after their writer.
  await client.query("SELECT count(*), sum(customer_id) FROM grown");
  await client.query("ANALYZE grown");
}

const listedRows = 1_000_000;

/** Both sizes search one table, which is so large that neither database reads all of it. */
async function prepareLists({ client }: Session): Promise<void> {
  const { rowCount } = await client.query("SELECT WHERE to_regclass('public.grown') IS NULL");
  await client.query("SET search_path = public");
  if (rowCount === 1) await makeRows(client, listedRows);
}

async function measureLists({ client }: Session, size: number): Promise<readonly number[]> {
  const keys = Array.from({ length: size }, (_, at) => 1 + ((at * 7_919) % listedRows));
  const parameters = keys.map((_, at) => `$${at + 1}`).join();
  const byParameters = `SELECT count(note) FROM grown WHERE id IN (${parameters})`;
  const byConstants = `SELECT count(note) FROM grown WHERE id IN (${keys.join()})`;
  return [
    await medianMs(3, () => client.query(byParameters, keys)),
    await medianMs(3, () => client.query(byConstants)),
  ];
}

/** The second column of each pair is in no index beside the first. */
async function measurePairs({ client }: Session, size: number): Promise<readonly number[]> {
  const keys = Array.from({ length: size }, (_, at) => 1 + ((at * 7_919) % listedRows));
  const pairs = keys.map((key) => `(${key}, 'note ${key}')`).join();
  const ranges = keys.map((key) => `id BETWEEN ${key} AND ${key + 2}`).join(" OR ");
  const branches = keys.map((key, at) => `WHEN id = ${key} THEN ${at}`).join(" ");
  const texts = [
    `SELECT count(amount) FROM grown WHERE (id, note) IN (${pairs})`,
    `SELECT count(amount) FROM grown WHERE ${ranges}`,
    `SELECT sum(CASE ${branches} END) FROM grown WHERE id IN (${keys.join()})`,
  ];
  const tookMs: number[] = [];
  for (const text of texts) tookMs.push(await medianMs(3, () => client.query(text)));
  return tookMs;
}

async function measureAlternatives({ client }: Session, size: number): Promise<readonly number[]> {
  const texts = [
    `SELECT note FROM grown WHERE id = 5 OR id = ${size / 2}`,
    "SELECT note FROM grown WHERE id = 5 OR customer_id = 70",
  ];
  const tookMs: number[] = [];
  for (const text of texts) tookMs.push(await medianMs(200, () => client.query(text)));
  return tookMs;
}

const jobs = "SELECT g, 'job ' || g FROM generate_series($1::bigint, $2::bigint) g";

/** No key is used twice. */
let lastKey = 0;

/** The first and the last of so many keys, above all earlier ones. */
function nextKeys(count: number): [number, number] {
  lastKey += count;
  return [lastKey - count + 1, lastKey];
}

/** Jobs go through a queue in order. */
async function prepareQueue({ client }: Session, size: number): Promise<void> {
  await client.query("CREATE TABLE queue (id bigint PRIMARY KEY, job text)");
  for (let done = 0; done < size; done += 1_000) {
    const span = nextKeys(Math.min(1_000, size - done));
    await client.query(`INSERT INTO queue ${jobs}`, span);
    await client.query("DELETE FROM queue WHERE id BETWEEN $1 AND $2", span);
  }
}

/** Some more are taken, one at a time. */
async function measureQueue({ client }: Session): Promise<readonly number[]> {
  const takenRows = 20;
  await client.query(`INSERT INTO queue ${jobs}`, nextKeys(takenRows));
  const take = async (): Promise<void> => {
    await client.query("BEGIN");
    const { rows } = await client.query<{ id: string }>(
      "SELECT id FROM queue ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED",
    );
    await client.query("DELETE FROM queue WHERE id = $1", [rows[0]?.id]);
    await client.query("COMMIT");
  };
  const takeMs = await medianMs(takenRows, take);
  const askMs = await medianMs(100, () =>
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
  await client.query("BEGIN");
  await client.query("UPDATE grown SET amount = amount + 1 WHERE id = 1");
  await sleep(size);
  return [await timed(() => client.query("COMMIT"))];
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

/** Of a thousand statements of 16 clients. */
async function thousandMs(
  target: Target,
  workload: string,
  options: { readonly rows: number; readonly seconds: number; readonly protocol?: "simple" },
): Promise<number> {
  return 1e6 / (await runWorkload(target, workload, { clients: 16, ...options })).tps;
}

async function measureReads({ target }: Session, rows: number): Promise<readonly number[]> {
  return [
    await thousandMs(target, "select", { rows, seconds: 1 }),
    await thousandMs(target, "select", { rows, seconds: 1, protocol: "simple" }),
  ];
}

async function measureBlocks({ client }: Session, rows: number): Promise<readonly number[]> {
  const block = async (): Promise<void> => {
    const [time] = nextKeys(1);
    const key = [1 + ((time * 7_919) % rows)];
    await client.query("BEGIN");
    await client.query("UPDATE orders SET total_cents = total_cents + 1 WHERE order_id = $1", key);
    await client.query("SELECT total_cents FROM orders WHERE order_id = $1", key);
    await client.query("INSERT INTO orders VALUES ($1, 1, 'new', 0, now())", [-time]);
    await client.query("END");
  };
  return [await medianMs(50, block)];
}

async function measureWrites({ target }: Session, rows: number): Promise<readonly number[]> {
  return [
    await thousandMs(target, "update", { rows, seconds: 2 }),
    await thousandMs(target, "upsert", { rows, seconds: 2 }),
  ];
}

async function measureLoads(
  { client, target, calm }: Session,
  size: number,
): Promise<readonly number[]> {
  const fillMs = await timed(() => fillFacts(client, newTableName("facts"), size));
  await calm();
  return [fillMs, await copyMs(target, size)];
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
    turns: 15,
    prepare: ({ client }, size) => makeRows(client, size),
    measure: measureAlternatives,
  },
  {
    name: "lists",
    lines: ["id IN (…) of parameters", "id IN (…) of constants"],
    size: 1_000,
    unit: "keys",
    turns: 15,
    prepare: prepareLists,
    measure: measureLists,
  },
  {
    name: "pairs",
    lines: ["(id, note) IN (…)", "ranges of id, joined by OR", "CASE with a branch for each row"],
    size: 300,
    unit: "keys",
    turns: 21,
    prepare: prepareLists,
    measure: measurePairs,
  },
  {
    name: "commit",
    lines: ["COMMIT of one row after a while"],
    size: 60,
    unit: "ms",
    turns: 15,
    prepare: ({ client }) => makeRows(client, 1_000),
    measure: measureCommit,
  },
  {
    name: "queue",
    lines: ["take a job from a queue", "ask an empty queue"],
    size: 2_000,
    unit: "jobs before",
    turns: 15,
    prepare: prepareQueue,
    measure: measureQueue,
  },
  {
    name: "schema",
    lines: ["CREATE TABLE", "ALTER TABLE ADD COLUMN", "DROP TABLE", "DROP SCHEMA of all tables"],
    size: 100,
    unit: "tables",
    turns: 7,
    leavesWork: true,
    measure: measureSchema,
  },
  {
    name: "sort",
    lines: ["ORDER BY"],
    size: 200_000,
    unit: "rows",
    turns: 9,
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
    turns: 9,
    measure: measureSeries(
      `SELECT count(*) FROM (SELECT g, count(*), sum(g)
         FROM generate_series(1::bigint, $1::bigint) g GROUP BY g) s`,
    ),
  },
  {
    name: "reads",
    lines: ["1,000 prepared point selects", "1,000 point selects with a literal"],
    size: 100_000,
    unit: "rows",
    turns: 15,
    prepare: ({ target }, size) => seedOrders(target, size),
    measure: measureReads,
  },
  {
    name: "blocks",
    lines: ["a block of UPDATE, SELECT and INSERT"],
    size: 100_000,
    unit: "rows",
    turns: 41,
    prepare: ({ target }, size) => seedOrders(target, size),
    measure: measureBlocks,
  },
  {
    name: "writes",
    lines: ["1,000 updates", "1,000 upserts"],
    size: 100_000,
    unit: "rows",
    turns: 5,
    leavesWork: true,
    prepare: ({ target }, size) => seedOrders(target, size),
    measure: measureWrites,
  },
  {
    name: "scans",
    lines: ["group by", "filter", "count"],
    size: 100_000,
    unit: "rows",
    turns: 21,
    prepare: ({ client }, size) => fillFacts(client, "facts", size),
    measure: ({ client }) => scansMs(client, "facts"),
  },
  {
    name: "loads",
    lines: ["INSERT … SELECT of nine columns", "COPY"],
    size: 100_000,
    unit: "rows",
    turns: 3,
    leavesWork: true,
    measure: measureLoads,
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
    turns: 11,
    leavesWork: true,
    measure: measureChanges,
  },
  {
    name: "pieces",
    lines: ["COPY in pieces of 20,000 rows"],
    size: 20_000,
    unit: "rows",
    turns: 15,
    leavesWork: true,
    measure: measurePieces,
  },
];
