import { describe, expect, test } from "vitest";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";

/** Scores and names have ties and nulls, and `level` has an index. */
const tables = [
  "CREATE TABLE players (id int PRIMARY KEY, score int, name text, level int)",
  "INSERT INTO players SELECT g, nullif(g * 7919 % 800, 5), nullif('n' || g * 31 % 700, 'n3'), g % 900 FROM generate_series(1, 5000) g",
  "CREATE INDEX ON players (level)",
  "ANALYZE players",
];

function queriesBy(order: string): readonly string[] {
  const ranks = `SELECT id, rank() OVER w r, dense_rank() OVER w d FROM players WINDOW w AS (ORDER BY ${order})`;
  return [
    `SELECT count(*), sum(id) FROM (SELECT id FROM players ORDER BY ${order} FETCH FIRST 9 ROWS WITH TIES) x`,
    `SELECT count(*) FROM (SELECT id FROM players ORDER BY ${order} OFFSET 20 FETCH FIRST 3 ROWS WITH TIES) x`,
    `${ranks} ORDER BY ${order}, id DESC LIMIT 10 OFFSET 5`,
    `${ranks} ORDER BY d, id DESC LIMIT 10`,
    `${ranks} ORDER BY r DESC, id LIMIT 10`,
    `${ranks} ORDER BY id LIMIT 10`,
    `SELECT * FROM (${ranks}) x WHERE r <= 8 ORDER BY id`,
    `SELECT * FROM (${ranks}) x WHERE d <= 3 ORDER BY id`,
    `SELECT count(*) FROM (SELECT row_number() OVER (ORDER BY ${order}) n FROM players) x WHERE n BETWEEN 4 AND 11`,
    `SELECT id, rank() OVER w, cume_dist() OVER w FROM players WINDOW w AS (ORDER BY ${order}) ORDER BY 2, 1 LIMIT 4`,
    `PREPARE page (int) AS SELECT count(*), sum(r) FROM (${ranks} ORDER BY r, id LIMIT $1) x`,
    `PREPARE best (int) AS SELECT count(*), sum(id) FROM (${ranks}) x WHERE r < $1`,
    ...["7", "0", "-1", "NULL"].flatMap((count) => [
      `EXECUTE page (${count})`,
      `EXECUTE best (${count})`,
    ]),
    "DEALLOCATE ALL",
  ];
}

describe.skipIf(oracleUrl === undefined)("sorts for the first rows and their peers", () => {
  test("give PostgreSQL's rows", { timeout: 60_000 }, async () => {
    const orders = ["score DESC", "name", "level", "score % 3, name DESC"];
    const comparison = await PostgresComparison.open(oracleUrl ?? "");
    try {
      expect(await comparison.runAll([...tables, ...orders.flatMap(queriesBy)])).toEqual([]);
    } finally {
      await comparison.close();
    }
  });
});
