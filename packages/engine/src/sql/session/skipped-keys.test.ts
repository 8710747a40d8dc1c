import { expect, test } from "vitest";
import { openSplitTable } from "#testing/split-table.ts";

const statements = [
  "CREATE TABLE t (device int, at int, PRIMARY KEY (device, at))",
  "INSERT INTO t SELECT g % 2 * 10, g FROM generate_series(1, 12000) g",
  "ANALYZE t",
  "CREATE TABLE alarms (id int PRIMARY KEY)",
];

/** Each query with rows that change its answer, and one that lies among the keys which it does not read. */
const cases = [
  {
    query: "SELECT DISTINCT ON (device) * FROM t ORDER BY device, at DESC",
    phantoms: ["0, 20000", "5, 1", "11, 1", "-1, 1"],
    passed: "0, 7",
  },
  {
    query: "SELECT * FROM t WHERE at BETWEEN 5000 AND 5003",
    phantoms: ["0, 5001", "5, 5001", "11, 5001"],
    passed: "0, 9001",
  },
  {
    query: "SELECT * FROM t WHERE device IN (0, 5, 10) ORDER BY at LIMIT 3",
    phantoms: ["10, 0", "5, 2"],
    passed: "0, 9001",
  },
];

test("a serializable block that skips or merges conflicts with the rows that it would have found, and not with the others", async () => {
  const { time, connect } = await openSplitTable({ seed: 5, statements });
  const [reader, writer] = [await connect(2), await connect(3)];
  const commitBeside = async (query: string, row: string): Promise<string> => {
    await time.run(reader(`BEGIN; ${query}`));
    // The writer reads what the reader is going to write, so neither can come first.
    expect(await time.run(writer(`TABLE alarms; INSERT INTO t VALUES (${row})`))).not.toContain(
      "ERROR",
    );
    const answer = await time.run(reader("INSERT INTO alarms VALUES (1); COMMIT"));
    await time.run(writer(`DELETE FROM alarms; DELETE FROM t WHERE (device, at) = (${row})`));
    return answer;
  };
  for (const { query, phantoms, passed } of cases) {
    expect(await time.run(reader(`EXPLAIN ${query}`))).toMatch(/Skipping By|Merged Over/);
    for (const row of phantoms) expect(await commitBeside(query, row), row).toContain("40001");
    expect(await commitBeside(query, passed), query).not.toContain("ERROR");
  }
});
