import { inSession } from "./pgbench-workloads.ts";
import { queriesMs } from "./query-works.ts";
import type { Target } from "./targets.ts";

const members = 100_000;

/** What an application's lists and searches ask of wide rows, by columns that nobody has indexed. */
const queries = {
  "the newest 20 rows": "SELECT * FROM members ORDER BY joined DESC LIMIT 20",
  "page 250 of that order": "SELECT * FROM members ORDER BY joined DESC LIMIT 20 OFFSET 4980",
  "the newest 20 of those that come first by a flag":
    "SELECT * FROM members ORDER BY is_active DESC, joined DESC LIMIT 20",
  "the newest 20 with related rows as JSON": `SELECT * FROM members m
    LEFT JOIN LATERAL (SELECT json_agg(v) FROM visits v WHERE member = m.id) v ON true ORDER BY joined DESC LIMIT 20`,
  "the newest 20 with a count of those": `SELECT m.*, count(v.id) FROM members m
    LEFT JOIN visits v ON member = m.id GROUP BY m.id ORDER BY joined DESC LIMIT 20`,
  "the first 20 by a value of their first related row": `SELECT * FROM members m
    ORDER BY (SELECT id FROM visits WHERE member = m.id ORDER BY id % 7, id LIMIT 1) DESC LIMIT 20`,
  "a count of rows by three related ones each": `SELECT count(*) FROM members m
    WHERE 777 IN (SELECT id FROM visits WHERE member = m.id ORDER BY id % 7 LIMIT 3)`,
  "the newest 20 distinct rows of a join": `SELECT DISTINCT m.* FROM members m
    JOIN visits v ON member = m.id WHERE v.id % 3 = 0 ORDER BY joined DESC LIMIT 20`,
  "the newest 20 with their ranks":
    "SELECT *, rank() OVER (ORDER BY joined DESC) FROM members ORDER BY joined DESC LIMIT 20",
  "page 250 by a text": "SELECT * FROM members ORDER BY email LIMIT 20 OFFSET 4980",
  "five rows by random()": "SELECT * FROM members ORDER BY random() LIMIT 5",
  "a row by a text in its jsonb": "SELECT * FROM members WHERE profile ->> 'login' = 'm777'",
  "a row by an item in its jsonb": `SELECT * FROM members WHERE profile @> '{"cards": [777]}'`,
  "a row by a cast of a member": "SELECT * FROM members WHERE (profile ->> 'number')::int = 777",
  "a DELETE of duplicates, by a self-join":
    "DELETE FROM members a USING members b WHERE a.email = b.email AND a.id > b.id",
};

/** In the order of the figures of `listsMs`. */
export const listNames = Object.keys(queries);

export async function seedMembers(target: Target): Promise<void> {
  await inSession(target, async (client) => {
    for (const text of [
      "CREATE TABLE members (id int PRIMARY KEY, email text, is_active boolean, joined timestamptz, profile jsonb, about text)",
      `INSERT INTO members SELECT g, left(md5(g::text), 12) || '@example.com', g % 9 > 0,
         '2025-01-01'::timestamptz + g * interval '7 min',
         jsonb_build_object('login', 'm' || g, 'number', g, 'cards', jsonb_build_array(2 * g, 2 * g + 1)), repeat(md5(g::text), 3)
       FROM generate_series(1, ${members}) g`,
      "CREATE TABLE visits (id int PRIMARY KEY, member int)",
      `INSERT INTO visits SELECT g, g / 2 FROM generate_series(1, ${2 * members}) g`,
      "CREATE INDEX ON visits (member)",
      "ANALYZE members, visits",
    ]) {
      await client.query(text);
    }
  });
}

export function listsMs(target: Target, seconds: number): Promise<number[]> {
  return queriesMs(target, seconds, Object.values(queries));
}
