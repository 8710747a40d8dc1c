import { expect, test } from "vitest";
import { runText, SqlClient } from "#testing/sql-client.ts";

test.each([
  ["int8", "int2", "g"],
  ["int2", "int8", "g"],
  ["text", "varchar(9)", "'k' || g"],
  ["uuid", "uuid", "md5(g::text)::uuid"],
  ["numeric", "int", "g"],
  ["char(5)", "text", "g || repeat(' ', g % 3)"],
])("without an index, keys of %s find their children of %s", async (parentType, childType, key) => {
  const session = await (await SqlClient.inMemory()).connect();
  const { results, error } = await runText(
    session,
    `CREATE TABLE parents (n int, tenant date, key ${parentType}, PRIMARY KEY (key, tenant));
    INSERT INTO parents SELECT g, '2026-01-01'::date + day, ${key} FROM generate_series(1, 9) g, generate_series(0, 1) day;
    CREATE TABLE children (n int, key ${childType}, tenant date, FOREIGN KEY (key, tenant) REFERENCES parents ON DELETE CASCADE);
    INSERT INTO children SELECT g, ${key}, '2026-01-01'::date + day FROM generate_series(1, 9) g, generate_series(0, 1) day, generate_series(1, 70);
    INSERT INTO children VALUES (2, NULL, '2026-01-01');
    DELETE FROM parents WHERE n IN (2, 7) AND tenant = '2026-01-01';
    SELECT n, count(*) FROM children GROUP BY n HAVING count(*) <> 140 ORDER BY n`,
  );
  expect(error).toBeUndefined();
  expect(results.at(-1)?.rows).toEqual([
    ["2", "71"],
    ["7", "70"],
  ]);
});

test("rows from before their column refer to its default", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  await runText(
    session,
    `CREATE TABLE parents (id int8 PRIMARY KEY); INSERT INTO parents VALUES (5), (5000000000); CREATE TABLE children AS SELECT 1 AS n;
    ALTER TABLE children ADD parent int DEFAULT 5 REFERENCES parents`,
  );
  const codeOf = async (id: number) =>
    (await runText(session, `DELETE FROM parents WHERE id = ${id}`)).error?.code;
  expect([await codeOf(5), await codeOf(5_000_000_000)]).toEqual(["23503", undefined]);
});
