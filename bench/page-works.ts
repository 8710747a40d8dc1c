import type pg from "pg";
import { timed } from "./observe.ts";
import { inSession } from "./pgbench-workloads.ts";
import { median } from "./statistics.ts";
import type { Target } from "./targets.ts";

const taskCount = 100_000;
const tenantCount = 200;
const projectCount = 3_000;

const withProjects = `SELECT t.title, p.name FROM tasks t JOIN projects p ON p.id = t.project
  WHERE t.id BETWEEN $1 AND $2`;

/** What the pages of an application ask for. `number` is another one each time, below `taskCount`. */
const pages: Readonly<Record<string, (number: number) => pg.QueryConfig>> = {
  "ten rows between two keys, with their parents": (number) => ({
    name: "parents",
    text: withProjects,
    values: [number, number + 9],
  }),
  "the same with constants": (number) => ({
    text: withProjects.replace("$1", `${number}`).replace("$2", `${number + 9}`),
  }),
  "a tenant's rows in a short range of another index": (number) => ({
    name: "changed",
    text: "SELECT * FROM tasks WHERE tenant = $1 AND revision BETWEEN $2 AND $3",
    values: [number % tenantCount, number, number + 30],
  }),
  "a tenant's keys, from an index with DESC": (number) => ({
    name: "newest",
    text: "SELECT id FROM tasks WHERE tenant = $1 ORDER BY created_at DESC LIMIT 100",
    values: [number % tenantCount],
  }),
  "a count of up to 700 entries of a partial index": (number) => ({
    name: "overdue",
    text: "SELECT count(*) FROM tasks WHERE state = 'open' AND due < $1",
    values: [number % 20],
  }),
  "a page of that index, with a second sort key": (number) => ({
    name: "next",
    text: "SELECT * FROM tasks WHERE state = 'open' AND due > $1 ORDER BY due, title LIMIT 20",
    values: [number % 100],
  }),
  "the newest 20 rows of five tenants": (number) => ({
    name: "feed",
    text: "SELECT * FROM tasks WHERE tenant = ANY ($1) ORDER BY created_at DESC LIMIT 20",
    values: [[0, 1, 2, 3, 4].map((at) => (number + 37 * at) % tenantCount)],
  }),
  "the newest row of each of 20 tenants": (number) => ({
    name: "latest",
    text: `SELECT DISTINCT ON (tenant) * FROM tasks WHERE tenant BETWEEN $1 AND $1 + 19
      ORDER BY tenant, created_at DESC`,
    values: [number % (tenantCount - 20)],
  }),
  "a row by the second column of an index": (number) => ({
    name: "token",
    text: "SELECT * FROM tasks WHERE token = md5($1)::uuid",
    values: [number],
  }),
  "the last 20 rows by a column that is mostly null": () => ({
    name: "closed",
    text: "SELECT * FROM tasks WHERE closed_at IS NOT NULL ORDER BY closed_at DESC LIMIT 20",
  }),
  "the rows of a day, by a cast": (number) => ({
    name: "day",
    text: "SELECT * FROM tasks WHERE closed_at::date = date '2026-01-01' + $1::int",
    values: [number % 70],
  }),
  "a row, or those with the keys of a subquery": (number) => ({
    name: "shared",
    text: `SELECT * FROM tasks WHERE id = $1
      OR revision IN (SELECT id FROM projects WHERE id = ANY ($2))`,
    values: [number, [0, 1, 2].map((at) => (number + at) % projectCount)],
  }),
};

/** In the order of the figures of `pagesMs`. */
export const pageNames = [...Object.keys(pages), "COPY TO of all rows"];

export async function seedTasks(target: Target): Promise<void> {
  await inSession(target, async (client) => {
    for (const text of [
      "DROP TABLE IF EXISTS tasks, projects",
      "CREATE TABLE projects (id int PRIMARY KEY, name text)",
      `CREATE TABLE tasks (id int PRIMARY KEY, tenant int, project int, title text, state text, due int,
        revision int, token uuid, budget numeric(12, 2), created_at timestamptz, closed_at timestamptz)`,
      "CREATE INDEX ON tasks (tenant, created_at DESC)",
      "CREATE INDEX ON tasks (revision)",
      "CREATE INDEX ON tasks (closed_at)",
      "CREATE INDEX ON tasks (state, token)",
      "CREATE INDEX ON tasks (due) WHERE state = 'open'",
      `INSERT INTO projects SELECT g, 'project ' || g FROM generate_series(0, ${projectCount - 1}) g`,
      `INSERT INTO tasks SELECT g, g % ${tenantCount}, g % ${projectCount}, 'the task with the number ' || g,
         CASE WHEN g % 7 = 0 THEN 'open' ELSE 'done' END, g % 400, g * 7919 % ${taskCount}, md5(g::text)::uuid,
         g / 7.0, timestamptz '2026-01-01' + g * interval '61.5 s',
         CASE WHEN g % 50 = 0 THEN timestamptz '2026-01-02' + g * interval '61.5 s' END
       FROM generate_series(1, ${taskCount}) g`,
      "VACUUM ANALYZE tasks, projects",
    ]) {
      await client.query(text);
    }
  });
}

/** Medians of one client. */
export function pagesMs(target: Target, seconds: number): Promise<number[]> {
  return inSession(target, async (client) => {
    const runs = Object.values(pages).map((queryOf) => ({ queryOf, tookMs: [] as number[] }));
    const endAt = performance.now() + seconds * 1_000;
    for (let turn = 0; performance.now() < endAt;) {
      for (const { queryOf, tookMs } of runs) {
        const query = queryOf((turn++ * 7_919) % taskCount);
        tookMs.push(await timed(() => client.query(query)));
      }
    }
    const copyMs: number[] = [];
    while (copyMs.length < 5) copyMs.push(await timed(() => client.query("COPY tasks TO STDOUT")));
    return [...runs.map(({ tookMs }) => median(tookMs)), median(copyMs)];
  });
}
