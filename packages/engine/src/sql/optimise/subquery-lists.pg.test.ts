import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampledCount } from "#testing/sampled.ts";

/** Members repeat, and some are null. Documents may have no team, and no folder. */
const tables = [
  "CREATE TABLE docs (id bigint PRIMARY KEY, owner int, team int, folder varchar(9), seen int)",
  "CREATE INDEX ON docs (owner)",
  "CREATE INDEX ON docs (team, id)",
  "CREATE INDEX ON docs (folder)",
  "CREATE TABLE members (person int, team smallint, folder text, doc int)",
  `INSERT INTO docs SELECT g, g % 1500, nullif(g % 1300, 6), nullif('f' || g % 1100, 'f7'), 0 FROM generate_series(1, 6000) g`,
  `INSERT INTO members SELECT g % 40, nullif(g % 23, 3), nullif('f' || g % 9, 'f2'), nullif(g * 7 % 31, 0) FROM generate_series(1, 120) g`,
  "CREATE VIEW entries AS SELECT id, owner FROM docs UNION ALL SELECT -id, team FROM docs",
  "CREATE VIEW totals AS SELECT team, count(*) AS id FROM docs GROUP BY team",
  "ANALYZE docs, members",
];

const person = fc.constantFrom(0, 3, 7, 26, 99);
const alternative = person.chain((one) =>
  fc.constantFrom(
    `d.owner = ${one}`,
    `d.team = ${one}`,
    `d.team IN (SELECT team FROM members WHERE person = ${one})`,
    `d.folder IN (SELECT folder FROM members WHERE person = ${one})`,
    `d.id IN (SELECT doc FROM members WHERE person = ${one} UNION SELECT 5)`,
    `d.id = (SELECT max(doc) FROM members WHERE person = ${one})`,
    `EXISTS (SELECT FROM members m WHERE person = ${one} AND m.team = d.team)`,
    `EXISTS (SELECT FROM members m WHERE d.folder = m.folder AND person = ${one})`,
    `(d.owner > 9 AND EXISTS (SELECT FROM members m WHERE person = ${one} AND m.doc + 1 = d.id))`,
    `(d.owner = ${one} AND d.team NOT IN (SELECT team FROM members WHERE person = ${one}))`,
    `(d.owner = ${one} AND NOT EXISTS (SELECT FROM members m WHERE m.team = d.team))`,
  ),
);
const choice = fc.array(alternative, { minLength: 2, maxLength: 3 }).map((all) => all.join(" OR "));
const statement = fc.oneof(
  {
    weight: 6,
    arbitrary: choice.chain((where) =>
      fc.constantFrom(
        `SELECT id FROM docs d WHERE ${where}`,
        `SELECT id FROM docs d WHERE (${where}) AND id % 3 > 0 ORDER BY id DESC LIMIT 7`,
        `SELECT id FROM (SELECT folder, team, owner, id FROM docs) d WHERE ${where}`,
        `SELECT count(*) FROM docs d WHERE NOT (${where})`,
        `SELECT d.id, p.person FROM members p JOIN docs d ON d.team = p.team WHERE ${where}`,
        `SELECT d.id, p.person FROM docs d LEFT JOIN members p ON p.doc = d.id WHERE ${where}`,
        `SELECT d.id, p.doc FROM members p LEFT JOIN docs d ON p.doc = d.id WHERE ${where}`,
        `UPDATE docs d SET seen = seen + 1 WHERE ${where} RETURNING id, seen`,
      ),
    ),
  },
  {
    weight: 3,
    arbitrary: person.chain((one) =>
      fc.constantFrom(
        `SELECT id FROM entries WHERE owner IN (SELECT team FROM members WHERE person = ${one})`,
        `SELECT doc FROM members WHERE person < ${one} EXCEPT SELECT id FROM docs WHERE id > 9`,
        `SELECT team FROM members WHERE person < ${one} EXCEPT SELECT team FROM docs`,
        `SELECT doc, folder FROM members INTERSECT SELECT id, folder FROM docs WHERE folder <> 'f${one}'`,
        `SELECT doc FROM members WHERE doc > ${one} AND doc NOT IN (SELECT team FROM docs WHERE team IS NOT NULL)`,
        `SELECT p.doc FROM members p LEFT JOIN docs d ON d.id = p.doc WHERE coalesce(d.team, 3) = ${one}`,
        `SELECT p.doc FROM members p LEFT JOIN docs d ON d.id = p.doc WHERE CASE WHEN d.id IS NULL THEN 7 ELSE d.owner END > ${one}`,
        `SELECT p.doc FROM members p LEFT JOIN docs d ON d.id = p.doc WHERE coalesce(60 / (d.id - 99), 0) < 0`,
        `SELECT * FROM totals WHERE team IN (SELECT team FROM members WHERE person = ${one})`,
        `SELECT team, id, doc FROM docs FULL JOIN members USING (team) WHERE team = ${one}`,
        `SELECT team, a.id, b.id FROM totals a FULL JOIN docs b USING (team) WHERE team IN (${one}, 6)`,
        `SELECT count(*) FROM docs a FULL JOIN (SELECT doc AS team FROM members) b USING (team) WHERE team NOT IN (${one}, 6)`,
      ),
    ),
  },
);

describe.skipIf(oracleUrl === undefined)("searches for the few values of a subquery", () => {
  test("give PostgreSQL's rows, each once", { timeout: 120_000 }, async () => {
    const statements = await fc.sample(statement, { seed: 1, numRuns: sampledCount(180) });
    const comparison = await PostgresComparison.open(oracleUrl ?? "");
    try {
      expect(await comparison.runAll([...tables, ...statements])).toEqual([]);
    } finally {
      await comparison.close();
    }
  });
});
