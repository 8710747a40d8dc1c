import { expect, onTestFinished, test, vi } from "vitest";
import { SqlClient, runText } from "#testing/sql-client.ts";
import { PlannedQuery } from "./planned-query.ts";

async function open() {
  const session = await (await SqlClient.inMemory()).connect();
  const run = async (text: string) => {
    const { results, error } = await runText(session, text);
    expect(error).toBeUndefined();
    return results.at(-1);
  };
  await run("CREATE TABLE jobs (id int PRIMARY KEY, state text, day int)");
  await run("INSERT INTO jobs SELECT g, 's' || g % 3, g FROM generate_series(1, 30) g");
  const planOf = async (text: string) => (await run(`EXPLAIN ${text}`))?.rows.join("\n");
  return { run, planOf };
}

test("a variant counts the rows that it changes", async () => {
  const { run } = await open();
  await run("PREPARE gone (int) AS DELETE FROM jobs WHERE $1 IS NULL OR id = $1");
  const tags = [];
  for (const value of ["3", "3", "4", "NULL"])
    tags.push((await run(`EXECUTE gone (${value})`))?.tag);
  expect(tags).toEqual(["DELETE 1", "DELETE 0", "DELETE 1", "DELETE 28"]);
});

test("a variant goes with its index", async () => {
  const { run, planOf } = await open();
  await run("CREATE INDEX waiting ON jobs (day) WHERE state = 's1'");
  await run("PREPARE next (text) AS SELECT count(*) FROM jobs WHERE state = $1 AND day > 27");
  expect(await planOf("EXECUTE next ('s1')")).toContain("using waiting");
  expect((await run("EXECUTE next ('s1')"))?.rows).toEqual([["1"]]);
  await run("DROP INDEX waiting");
  await run("INSERT INTO jobs VALUES (31, 's1', 31)");
  expect((await run("EXECUTE next ('s1')"))?.rows).toEqual([["2"]]);
});

test.each(["$1 IN ('', 'all')", "$1 = ANY ('{all}')"])("%s is a switch", async (choice) => {
  const { run, planOf } = await open();
  await run(`PREPARE one (text, int) AS SELECT day FROM jobs WHERE ${choice} OR id = $2`);
  expect(await planOf("EXECUTE one ('one', 3)")).toContain("Index Cond: (id = $2)");
  expect((await run("EXECUTE one ('all', 3)"))?.rows).toHaveLength(30);
});

test("an order that a parameter chooses comes from its index", async () => {
  const { run, planOf } = await open();
  await run(`PREPARE page (text) AS SELECT id FROM jobs
    ORDER BY CASE WHEN $1 = 'state' THEN state END, CASE WHEN $1 = 'newest' THEN id END DESC LIMIT 2`);
  expect(await planOf("EXECUTE page ('newest')")).not.toContain("Sort");
  expect((await run("EXECUTE page ('newest')"))?.rows).toEqual([["30"], ["29"]]);
});

test.each([
  [100, "Index Cond: (id = $1)"],
  [200, "Seq Scan on jobs"],
])("a statement with %i subqueries is planned anew only if that is quick", async (count, scan) => {
  const { run, planOf } = await open();
  const sum = Array.from({ length: count }, (_, at) => `(SELECT ${at} LIMIT 1)`).join(" + ");
  await run(`PREPARE large (int) AS SELECT ${sum} FROM jobs WHERE $1 IS NULL OR id = $1`);
  expect(await planOf("EXECUTE large (3)")).toContain(scan);
});

test.each(["$1", "lower($1)", "$1 || ''", "$1 ESCAPE '!'"])(
  "patterns with a plain beginning share a plan, in LIKE %s",
  async (pattern) => {
    const { run, planOf } = await open();
    await run(`INSERT INTO jobs VALUES (31, U&'s\\+10FFFFx', 31); CREATE INDEX by_state ON jobs (state);
      PREPARE found (text) AS SELECT count(*) FROM jobs WHERE state LIKE ${pattern}`);
    const countOf = async (value: string) => (await run(`EXECUTE found (${value})`))?.rows[0]?.[0];
    expect(await planOf("EXECUTE found ('s1%')")).toContain("state >= prefix_start(");
    expect(await countOf("'s1%'")).toBe("10");
    const planning = vi.spyOn(PlannedQuery, "inSteps");
    onTestFinished(() => planning.mockRestore());
    expect([await countOf("'s2%'"), await countOf("'s_'"), await countOf("'t%'")]).toEqual([
      "10",
      "30",
      "0",
    ]);
    expect([await countOf("'%1'"), await countOf("NULL")]).toEqual(["10", "0"]);
    expect(planning.mock.calls.filter(([{ tables }]) => tables.length > 0).length).toBe(0);
    expect(await countOf("U&'s\\+10FFFF%'")).toBe("1");
  },
);

test("a switch that cannot be computed fails its run, and no later one", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  await runText(session, "CREATE TABLE jobs AS SELECT generate_series(1, 9) AS id");
  await runText(
    session,
    "PREPARE chosen (text) AS SELECT id FROM jobs WHERE $1::int = 0 OR id = 7",
  );
  expect((await runText(session, "EXECUTE chosen ('abc')")).error?.code).toBe("22P02");
  expect((await runText(session, "EXECUTE chosen ('1')")).results.at(-1)?.rows).toEqual([["7"]]);
});

test("runs that find few rows share a plan, which reads no table whole", async () => {
  const { run, planOf } = await open();
  await run(`CREATE TABLE kinds (id int PRIMARY KEY, name text);
    INSERT INTO kinds SELECT g, 'k' || g FROM generate_series(1, 500) g;
    INSERT INTO jobs SELECT g, 's' || g % 3, g % 500 FROM generate_series(31, 20000) g;
    ANALYZE jobs, kinds;
    PREPARE some_jobs (int, int, text) AS SELECT count(name) FROM jobs JOIN kinds ON kinds.id = day
      WHERE jobs.id BETWEEN $1 AND $2 AND state <> $3`);
  expect(await planOf("EXECUTE some_jobs (1001, 1008, 's0')")).toContain("Lookup Join");
  expect(await planOf("EXECUTE some_jobs (1001, 2400, 's0')")).toContain("Hash Join");
  const planning = vi.spyOn(PlannedQuery, "inSteps");
  onTestFinished(() => planning.mockRestore());
  const countOf = async (values: string) => (await run(`EXECUTE some_jobs (${values})`))?.rows;
  expect(await countOf("2001, 2009, 's1'")).toEqual([["6"]]);
  planning.mockClear();
  expect(await countOf("3001, 3010, 'none'")).toEqual([["10"]]);
  expect(planning).not.toHaveBeenCalled();
});

test("a short range is read instead of a tenant's few hundred rows", async () => {
  const { run, planOf } = await open();
  await run(`INSERT INTO jobs SELECT g, 's' || g % 20, g FROM generate_series(31, 6000) g;
    CREATE INDEX by_state ON jobs (state); CREATE INDEX by_day ON jobs (day); ANALYZE jobs;
    PREPARE some_days (text, int, int) AS SELECT id FROM jobs WHERE state = $1 AND day BETWEEN $2 AND $3`);
  expect(await planOf("EXECUTE some_days ('s5', 1000, 4000)")).toContain("using by_state");
  expect(await planOf("EXECUTE some_days ('s5', 1000, 1010)")).toContain("using by_day");
  expect((await run("EXECUTE some_days ('s5', 2000, 2010)"))?.rows).toEqual([["2005"]]);
});
