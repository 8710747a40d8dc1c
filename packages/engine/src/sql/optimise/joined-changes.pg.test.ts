import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";

const tables = [
  "CREATE TABLE owners (id int PRIMARY KEY, name text, city text, born date, code int UNIQUE)",
  "INSERT INTO owners SELECT g, 'n' || g, 'c' || g % 3, '2000-01-01'::date + g, 100 - g FROM generate_series(1, 12) g",
  "CREATE TABLE keyed (id int PRIMARY KEY, gone int, owner int REFERENCES owners, note text CHECK (note <> ''))",
  "ALTER TABLE keyed DROP gone",
  "INSERT INTO keyed SELECT g, nullif(g % 13, 0), 'k' || g FROM generate_series(1, 30) g",
  "CREATE TABLE unkeyed AS TABLE keyed",
  "CREATE VIEW shown AS SELECT note, owner, id FROM keyed WHERE id < 25",
  "ANALYZE owners, keyed, unkeyed",
];

/** Each gives a target's row at most one `o`. */
const sources = [
  "owners o WHERE o.id = t.owner",
  "owners o WHERE o.code = 100 - t.owner AND o.born > '2000-01-04'",
  "owners p JOIN owners o ON o.code = 99 - p.id WHERE p.id = t.owner",
  "owners o LEFT JOIN owners p ON p.code = o.id WHERE o.id = t.owner",
  "(SELECT *, rank() OVER (ORDER BY born) FROM owners) o WHERE o.id = t.owner",
  "owners p, LATERAL (SELECT * FROM owners WHERE city = p.city ORDER BY id LIMIT 1) o WHERE p.id = t.owner",
  "(TABLE owners UNION ALL SELECT -id, city, name, born, code FROM owners) o WHERE o.id = t.owner",
];

const values = [
  "t.note || '!'",
  "o.city",
  "o.name || t.id || o.code",
  "o::text",
  "(SELECT max(name) FROM owners WHERE city = o.city AND id < t.id)",
];

describe.skipIf(oracleUrl === undefined)("changes that read few columns of FROM or USING", () => {
  let comparison: PostgresComparison;

  beforeAll(async () => {
    comparison = await PostgresComparison.open(oracleUrl ?? "");
    expect(await comparison.runAll(tables)).toEqual([]);
  }, 60_000);

  afterAll(() => comparison.close());

  test.each(["keyed", "unkeyed", "shown"])("do to %s what PostgreSQL does", async (target) => {
    const changes = sources.flatMap((source) =>
      values.flatMap((value, at) => [
        `UPDATE ${target} t SET note = ${value} FROM ${source}`,
        `UPDATE ${target} t SET note = ${value} FROM ${source} RETURNING t.*, ${values.at(at - 1)}`,
        `DELETE FROM ${target} t USING ${source} RETURNING ${value}, t.id`,
        `WITH gone AS (DELETE FROM ${target} t USING ${source} RETURNING o.born, ${value} v) SELECT v FROM gone`,
      ]),
    );
    const statements = changes.flatMap((one) => ["BEGIN", one, `TABLE ${target}`, "ROLLBACK"]);
    expect(await comparison.runAll(statements)).toEqual([]);
  });
});
