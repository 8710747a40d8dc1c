import { inSession } from "./pgbench-workloads.ts";
import { queriesMs } from "./query-works.ts";
import type { Target } from "./targets.ts";

const aliases = Array.from({ length: 13 }, (_, at) => `g${at}`);

/** Joins and subqueries for which a planner may well try all pairs, or search for each of far more rows than it expected. */
const queries = {
  "a join after conditions that all say the same": `SELECT max(g.name) FROM stays s JOIN guests g ON g.id = s.guest
    WHERE s.nights = s.billed AND s.billed = s.paid`,
  "a join after LEFT JOIN … IS NULL": `SELECT count(*) FROM stays s LEFT JOIN reviews r ON r.stay = s.id
    JOIN guests g ON g.id = s.guest WHERE r.id IS NULL AND g.name > 'guest 5'`,
  "EXISTS under OR, without an index": `SELECT count(*) FROM guests g WHERE id < 1000
    AND (name = '' OR EXISTS (SELECT FROM reviews r JOIN stays s ON s.id = r.stay WHERE r.author = g.id))`,
  "the latest child, without an index": `SELECT sum((SELECT stay FROM reviews WHERE author = g.id ORDER BY stay DESC LIMIT 1))
    FROM guests g WHERE id <= 1000`,
  "a join to the latest child by a subquery": `SELECT sum(s.nights) FROM guests g
    JOIN stays s ON s.id = (SELECT id FROM stays WHERE guest = g.id ORDER BY id DESC LIMIT 1) WHERE g.id <= 2000`,
  "a join of dates with timestamps": `SELECT count(s.id) FROM generate_series(timestamptz '2026-01-01', '2026-12-31', '1 day') at
    LEFT JOIN stays s ON s.arrival = at`,
  "half of a table, by an index and a subquery": `SELECT sum(nights) FROM stays WHERE guest > (SELECT max(id) / 2 FROM guests)`,
  "14 tables, the one that ties them last": `SELECT count(*) FROM ${aliases.map((one) => `guests ${one}`).join(", ")}, reviews r
    WHERE ${aliases.map((one) => `${one}.id = r.author`).join(" AND ")}`,
};

/** In the order of the figures of `joinsMs`. */
export const joinNames = Object.keys(queries);

export async function seedStays(target: Target): Promise<void> {
  await inSession(target, async (client) => {
    for (const text of [
      "CREATE TABLE guests (id int PRIMARY KEY, name text)",
      "CREATE TABLE stays (id int PRIMARY KEY, guest int, arrival date, nights int, billed int, paid int)",
      "CREATE TABLE reviews (id int PRIMARY KEY, stay int, author int)",
      "CREATE INDEX ON stays (guest)",
      "INSERT INTO guests SELECT g, 'guest ' || g FROM generate_series(1, 20000) g",
      `INSERT INTO stays SELECT g, g * 791 % 20000 + 1, date '2026-01-01' + g % 365, g % 9, g % 9, g % 9
       FROM generate_series(1, 200000) g`,
      "INSERT INTO reviews SELECT g, g * 10, g * 13 % 5000 + 1 FROM generate_series(1, 20000) g",
      "ANALYZE guests, stays, reviews",
    ]) {
      await client.query(text);
    }
  });
}

export function joinsMs(target: Target, seconds: number): Promise<number[]> {
  return queriesMs(target, seconds, Object.values(queries));
}
