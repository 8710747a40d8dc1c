import { expect, test } from "vitest";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { difference, holoFusion, postgres } from "#testing/told-to-clients.ts";

/** Each kind of object needs each kind that it can, also by way of others. */
const schema = `
  CREATE SCHEMA holo_needs_other;
  CREATE SEQUENCE numbers;
  CREATE TYPE mood AS ENUM ('sad', 'glad');
  CREATE TYPE size AS ENUM ('small', 'large');
  CREATE DOMAIN numbered AS bigint DEFAULT nextval('numbers');
  CREATE DOMAIN moods AS mood[];
  CREATE DOMAIN sized AS text DEFAULT 'small'::size::text;
  CREATE DOMAIN checked AS text CHECK (VALUE <> 'large'::size::text);
  CREATE TYPE pair AS (m mood, n numbered, note text);
  CREATE TABLE parents (id serial PRIMARY KEY, m mood UNIQUE, n int, twice int GENERATED ALWAYS AS (n * 2) STORED);
  CREATE UNIQUE INDEX by_twice ON parents (twice);
  CREATE DOMAIN parent AS parents;
  CREATE DOMAIN like_id AS int DEFAULT nextval('parents_id_seq');
  CREATE TABLE children (
    id numbered PRIMARY KEY, parent_id int REFERENCES parents, twice int REFERENCES parents (twice),
    word sized, other checked, history moods, p pair, copy parent, next like_id,
    origin regclass DEFAULT 'parents', kind regtype DEFAULT 'size', home regnamespace DEFAULT 'public',
    maker regproc DEFAULT 'now', catalogs regclass[] DEFAULT '{pg_class}');
  ALTER TABLE children ADD CONSTRAINT counted CHECK (twice < 100 + nextval('numbers'));
  CREATE INDEX by_size ON children (twice) WHERE 'small'::size < 'large';
  CREATE TABLE holo_needs_other.toys (child_id bigint REFERENCES children, m mood REFERENCES parents (m));
  CREATE VIEW doubled AS SELECT id, twice FROM parents;
  ALTER VIEW doubled ALTER id SET DEFAULT nextval('numbers');
  CREATE VIEW grouped AS SELECT id, n FROM parents GROUP BY id;
  CREATE VIEW last_id AS SELECT last_value FROM parents_id_seq;
  CREATE MATERIALIZED VIEW kept AS SELECT id FROM doubled;
  CREATE TABLE archive (id int, line doubled, lines kept[]);
  CREATE VIEW holo_needs_other.archived AS SELECT line IS NULL AS is_empty FROM archive;
  ALTER TABLE children ADD CONSTRAINT copied CHECK ((copy).n > 0);
  CREATE VIEW parsed AS SELECT (json_populate_record(NULL::parents, '{}')).m FROM parents;
  INSERT INTO parents (m, n) VALUES ('sad', 1);
  INSERT INTO children (parent_id, twice, p, copy) VALUES (1, 2, ('glad', 5, 'five'), ROW(1, 'sad', 1, 2)::parents);
  INSERT INTO archive VALUES (1, (1, 2))`;

const drops = [
  "DROP SEQUENCE numbers",
  "DROP SEQUENCE parents_id_seq",
  "DROP TYPE mood",
  "DROP TYPE size",
  "DROP TYPE pair, size",
  "DROP DOMAIN numbered",
  "DROP DOMAIN parent, moods",
  "DROP TABLE parents",
  "DROP TABLE children, parents",
  "DROP TABLE archive",
  "DROP VIEW doubled",
  "DROP MATERIALIZED VIEW kept",
  "DROP INDEX by_twice, by_size",
  "DROP SCHEMA holo_needs",
  "DROP SCHEMA holo_needs, holo_needs_other",
  "ALTER TABLE parents DROP id",
  "ALTER TABLE parents DROP n",
  "ALTER TABLE parents DROP m",
  "ALTER TABLE parents DROP CONSTRAINT parents_pkey",
  "ALTER TABLE children DROP id",
];

const ours = "::regnamespace::text LIKE 'holo_needs%'";
const whatIsLeft = [
  `SELECT relname, attname, pg_get_expr(adbin, adrelid) FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid
   LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE relnamespace${ours} AND attnum > 0 AND NOT attisdropped`,
  `SELECT conname FROM pg_constraint WHERE connamespace${ours}`,
  `SELECT typname FROM pg_type WHERE typnamespace${ours} AND typtype IN ('d', 'e')`,
  "SELECT to_jsonb(c) - '{origin,kind}'::text[] FROM children c",
  "SELECT * FROM archive",
  "INSERT INTO children DEFAULT VALUES",
];

test.skipIf(oracleUrl === undefined)(
  "a drop takes and names the same objects as in PostgreSQL",
  async () => {
    const sides = [await postgres("holo_needs"), await holoFusion("holo_needs")] as const;
    const differences: string[] = [];
    const run = async (text: string, after = ""): Promise<void> => {
      const found = await difference(sides, text);
      if (found !== undefined) differences.push(`${after}\n${found}`);
    };
    try {
      for (const side of sides) {
        await side.run("BEGIN");
        expect(await side.run(`${schema}; SAVEPOINT whole`)).toEqual(["SAVEPOINT"]);
      }
      for (const drop of drops) {
        for (const text of [drop, "ROLLBACK TO whole", `${drop} CASCADE`]) await run(text);
        for (const text of [...whatIsLeft, "ROLLBACK TO whole"]) await run(text, drop);
      }
      expect(differences.join("\n\n")).toBe("");
    } finally {
      for (const side of sides) await side.close();
    }
  },
);

test("a column that is read as a field of a row keeps its name", async () => {
  const side = await holoFusion("holo_needs");
  await side.run(`${schema}; ALTER TABLE archive ADD CHECK ((line).id > 0)`);
  expect(await side.run("ALTER TABLE parents RENAME n TO count")).toEqual([
    "ERROR 0A000 renaming column n of table parents while constraint copied on table children reads it as a field of a row is not supported",
  ]);
  expect((await side.run("ALTER VIEW doubled RENAME id TO key"))[0]).toMatch(/^ERROR 0A000/);
  expect(await side.run("ALTER TABLE parents RENAME id TO key")).toEqual(["ALTER"]);
  await side.close();
});

test("a column stays while a stored expression spells out a row of its table", async () => {
  const side = await holoFusion("holo_needs");
  await side.run("CREATE TABLE t (a int, b int); CREATE VIEW v AS SELECT ROW(1, 2)::t");
  expect((await side.run("ALTER TABLE t DROP a"))[0]).toMatch(/^ERROR 0A000/);
  expect((await side.run("ALTER TABLE t ALTER a TYPE date USING NULL"))[0]).toMatch(/^ERROR 0A000/);
  expect(await side.run("DROP VIEW v; ALTER TABLE t DROP a")).toEqual(["ALTER"]);
  await side.close();
});
