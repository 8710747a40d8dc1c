import { expect, test } from "vitest";
import { openSplitTable } from "#testing/split-table.ts";

/** The report runs on the second node, and the table that it reads changes after each of its statements. */
async function open() {
  const { time, run, connect } = await openSplitTable({
    seed: 1,
    statements: [
      "CREATE TABLE busy (id int PRIMARY KEY, v int)",
      "INSERT INTO busy SELECT g, 0 FROM generate_series(1, 20) g",
      "CREATE TABLE log (v bigint)",
    ],
  });
  const send = await connect(2);
  const query = (text: string) => time.run(send(text));
  await query(`CREATE TEMP TABLE kept (id int PRIMARY KEY, v int, n serial);
    CREATE TEMP TABLE emptied (v int) ON COMMIT DELETE ROWS`);
  /** Returns the first error, or what COMMIT says. */
  const block = async (...texts: readonly string[]): Promise<string> => {
    await query("BEGIN");
    for (const text of texts) {
      const answer = await query(text);
      if (answer.includes("ERROR")) return `${answer}${await query("ROLLBACK")}`;
      await run("UPDATE busy SET v = v + 1 WHERE id IN (1, 20)");
    }
    return query("COMMIT");
  };
  return { run, query, block };
}

const read = "SELECT sum(v) FROM busy";
const fill = "INSERT INTO kept SELECT * FROM busy";

test("a serializable block that writes only temporary tables commits, whatever happens to those that it reads", async () => {
  const { query, block } = await open();
  for (const texts of [
    [fill, read],
    [read, "UPDATE kept SET v = (SELECT max(v) FROM busy)"],
    [read, "TRUNCATE kept", fill],
    ["INSERT INTO emptied VALUES (1)", "SELECT * FROM busy WHERE id = 1", read],
    ["CREATE TEMP TABLE w (v int) ON COMMIT DROP", "INSERT INTO w SELECT v FROM busy", read],
    [read, "CREATE TEMP TABLE w AS TABLE busy", "CREATE INDEX ON w (v)", "ANALYZE w"],
    ["DROP TABLE w", read, "CREATE TEMP VIEW sums AS TABLE busy"],
  ]) {
    expect(await block(...texts), texts.join("; ")).toBe("COMMIT");
  }
  // The third block has copied the table as its snapshot had it, after four changes.
  expect(await query("SELECT count(*), sum(v) FROM kept")).toContain("20 | 8");
});

test("its reads are checked once it changes anything that others see", async () => {
  const { query, block } = await open();
  for (const text of [
    "INSERT INTO log SELECT sum(v) FROM emptied",
    "CREATE TABLE copied AS TABLE emptied",
    "CREATE VIEW one AS SELECT 1",
    "COMMENT ON TABLE log IS 'sums'",
  ]) {
    expect(await block("INSERT INTO emptied SELECT v FROM busy", text), text).toContain("40001");
  }
  const undone = ["SAVEPOINT s", "INSERT INTO log VALUES (1)", "ROLLBACK TO s"];
  expect(await block(fill, ...undone)).toBe("COMMIT");
  expect(await query("SELECT count(*) FROM log")).toContain("\n0\n");
});

test("no other session comes at the rows", async () => {
  const { run, query } = await open();
  const shown = await query(
    "SELECT relnamespace::regnamespace FROM pg_class WHERE relname = 'kept'",
  );
  const [schema] = /pg_temp_\w+/.exec(shown) ?? [];
  await query("CREATE TEMP VIEW behind AS TABLE kept");
  for (const [text, refusal] of [
    ["TABLE $.kept", "0A000 cannot access"],
    ["TABLE $.behind", "0A000 cannot access"],
    ["INSERT INTO $.kept VALUES (1)", "0A000 cannot access"],
    ["COPY $.kept TO STDOUT", "0A000 cannot access"],
    ["CREATE TABLE copied AS TABLE $.kept", "0A000 cannot access"],
    ["TRUNCATE $.kept", "0A000 cannot truncate"],
    ["ALTER TABLE $.kept ADD x int", "0A000 cannot alter"],
    ["CREATE INDEX ON $.kept (v)", "0A000 cannot create indexes on"],
    ["REINDEX TABLE $.kept", "0A000 cannot reindex"],
    ["CREATE TABLE $.more ()", "42P16 cannot create relations in"],
  ] as const) {
    expect(await run(text.replace("$", `${schema}`)), text).toContain(`${refusal} temporary`);
  }
  expect(await query(`TABLE ${schema}.kept`)).not.toContain("ERROR");
  expect(await run(`DROP TABLE ${schema}.kept CASCADE`)).toContain("DROP TABLE");
});
