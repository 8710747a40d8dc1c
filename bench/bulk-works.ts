import { createWriteStream, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type pg from "pg";
import { timed } from "./observe.ts";
import { inSession } from "./pgbench-workloads.ts";
import { execute } from "./process.ts";
import { median } from "./statistics.ts";
import type { Target } from "./targets.ts";

let tableCount = 0;

/** Each load has a table of its own: the removal of a dropped one's rows would run beside it. */
export function newTableName(stem: string): string {
  return `${stem}_${++tableCount}`;
}

/** By the clock of `psql`, since its own start may take longer than a small file does. */
export async function copyFilesMs(
  target: Pick<Target, "url">,
  table: string,
  files: readonly string[],
): Promise<number> {
  const commands = ["\\timing on", ...files.map((file) => `\\copy ${table} FROM '${file}'`)];
  const options = ["--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1"];
  const args = [...options, ...commands.flatMap((command) => ["-c", command]), target.url];
  const { stdout } = await execute("psql", args, { env: { LC_ALL: "C" } });
  const times = [...stdout.matchAll(/^Time: ([\d.]+) ms/gm)];
  if (times.length !== files.length) throw new Error(`psql has not timed each file: ${stdout}`);
  return times.reduce((sum, [, ms]) => sum + Number(ms), 0);
}

/** `psql` sends a file, so that the rows are not made while they are measured. */
export async function copyMs(target: Pick<Target, "url">, rows: number): Promise<number> {
  const file = join(tmpdir(), `holo-bench-copy-${process.pid}.tsv`);
  const table = newTableName("copied");
  const lines = function* () {
    for (let first = 0; first < rows; first += 1_000) {
      let text = "";
      for (let id = first; id < first + 1_000; id++) {
        text += `${id}\t${(id * 7_919) % 10_000}\tstatus ${id % 5}\t${(id % 1_000) / 4}\t2026-01-01 00:00:00+00\n`;
      }
      yield text;
    }
  };
  try {
    await pipeline(Readable.from(lines()), createWriteStream(file));
    await inSession(target, async (client) => {
      await client.query(
        `CREATE TABLE ${table} (id bigint PRIMARY KEY, customer_id bigint, status text, amount numeric, created_at timestamptz)`,
      );
    });
    return await copyFilesMs(target, table, [file]);
  } finally {
    rmSync(file, { force: true });
  }
}

const factColumns =
  "id bigint PRIMARY KEY, customer_id bigint, region int, status text, quantity int, price double precision, note text, is_paid boolean, created_at timestamptz";

/** Makes a table of nine columns, and fills it in one statement. */
export async function fillFacts(client: pg.Client, table: string, rows: number): Promise<void> {
  await client.query(`CREATE TABLE ${table} (${factColumns})`);
  await client.query(
    `INSERT INTO ${table} SELECT g, (g * 7919) % 100000, g % 50, 'status ' || g % 5, g % 100, g % 1000 / 4.0, 'note ' || g,
       g % 3 = 0, '2026-01-01'::timestamptz + g * interval '1 second'
     FROM generate_series(1::bigint, ${rows}) g`,
  );
}

/** Of GROUP BY, a filtered count and `count(*)` over a table of `fillFacts`. */
export function scansMs(client: pg.Client, table: string): Promise<readonly number[]> {
  return middleMs(client, [
    `SELECT region, count(*), sum(quantity), avg(price) FROM ${table} GROUP BY region`,
    `SELECT count(*) FROM ${table} WHERE quantity < 10 AND price > 100`,
    `SELECT count(*) FROM ${table}`,
  ]);
}

/** Of what a search box sends, over such a table. */
export function searchMs(client: pg.Client, table: string): Promise<readonly number[]> {
  return middleMs(client, [`SELECT count(*) FROM ${table} WHERE note ILIKE '%TE 4711%'`]);
}

/** Of each text, the middle of three runs. */
async function middleMs(client: pg.Client, texts: readonly string[]): Promise<readonly number[]> {
  const tookMs: number[] = [];
  for (const text of texts) {
    const times: number[] = [];
    for (let time = 0; time < 3; time++) times.push(await timed(() => client.query(text)));
    tookMs.push(median(times));
  }
  return tookMs;
}
