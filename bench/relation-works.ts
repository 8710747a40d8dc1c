import type pg from "pg";
import { timed } from "./observe.ts";
import { inSession } from "./pgbench-workloads.ts";
import { median } from "./statistics.ts";
import type { HoloCluster, Target } from "./targets.ts";

const teams = 400;
const teamSize = 50;
export const authorCount = teams * teamSize;

/** How ORMs load the 250 posts of a team's 50 authors. The last two give the authors, and some 16 rows. */
const queries = {
  "children by a list of keys": `SELECT * FROM posts
    WHERE author_id = ANY (ARRAY(SELECT generate_series($1 * ${teamSize}, $1 * ${teamSize} + ${teamSize - 1})))`,
  "children by a join":
    "SELECT * FROM authors a LEFT JOIN posts p ON p.author_id = a.id WHERE a.team = $1",
  "a count of children for each row":
    "SELECT *, (SELECT count(*) FROM posts WHERE author_id = a.id) FROM authors a WHERE team = $1",
  "parents by an optional filter": "SELECT * FROM authors WHERE $1::int IS NULL OR team = $1",
  "descendants, three levels": `WITH RECURSIVE r (id, depth) AS (
      SELECT $1::bigint, 0 UNION ALL SELECT p.id, depth + 1 FROM r JOIN posts p ON p.author_id = r.id WHERE depth < 3
    ) TABLE r`,
};

/** In the order of the figures of `relationsMs`. */
export const relationNames = ["", ", through another node"].flatMap((way) =>
  Object.keys(queries).map((name) => name + way),
);

export async function seedRelations(target: Target): Promise<void> {
  await inSession(target, async (client) => {
    for (const text of [
      "DROP TABLE IF EXISTS authors, posts",
      "CREATE TABLE authors (id int PRIMARY KEY, name text, team int)",
      "CREATE TABLE posts (id bigint PRIMARY KEY, author_id int, title text, score int)",
      "CREATE INDEX ON authors (team)",
      "CREATE INDEX ON posts (author_id)",
      `INSERT INTO authors SELECT g, 'author ' || g, g / ${teamSize} FROM generate_series(0, ${authorCount - 1}) g`,
      `INSERT INTO posts SELECT g, g * 7919 % ${authorCount}, 'post ' || g, g % 100 FROM generate_series(1, ${5 * authorCount}) g`,
      "ANALYZE authors, posts",
    ]) {
      await client.query(text);
    }
  });
}

/** Medians of one client. It takes turns between two nodes, so that the leases do not follow it to the second. */
export function relationsMs(target: Target | HoloCluster, seconds: number): Promise<number[]> {
  const otherUrl = ("urls" in target ? target.urls[1] : undefined) ?? target.url;
  return inSession(target, (near) =>
    inSession({ url: otherUrl }, (other) => measure([near, other], seconds)),
  );
}

async function measure(clients: readonly pg.Client[], seconds: number): Promise<number[]> {
  const runs = clients.flatMap((client) =>
    Object.entries(queries).map(([name, text]) => ({ client, name, text, tookMs: [] as number[] })),
  );
  const endAt = performance.now() + seconds * 1_000;
  for (let number = 0; performance.now() < endAt;) {
    for (const { client, name, text, tookMs } of runs) {
      const values = [(number++ * 37) % teams];
      tookMs.push(await timed(() => client.query({ name, text, values })));
    }
  }
  return runs.map(({ tookMs }) => median(tookMs));
}
