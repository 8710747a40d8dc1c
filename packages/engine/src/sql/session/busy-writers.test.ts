import { expect, test } from "vitest";
import { openSplitTable } from "#testing/split-table.ts";

const begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
/** Each run takes 200 ms between its snapshot and its first lock. */
const slowly = "WHERE CASE WHEN id = 1 THEN pg_sleep(0.2)::text = '' ELSE true END";
const update = `UPDATE t SET n = n + 1 ${slowly}`;
const select = `SELECT count(*) FROM (SELECT FROM t ${slowly} FOR UPDATE) locked`;

async function open(rowCount: number) {
  const table = await openSplitTable({
    seed: 3,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, n int DEFAULT 0, m int DEFAULT 0)",
      `INSERT INTO t SELECT generate_series(1, ${rowCount})`,
    ],
  });
  const { time, connect, keepWriting } = table;
  const [batch, other] = [await connect(2), await connect(3)];
  /** The answer, if the statement runs no more than so many times. */
  const inRuns = async (runs: number, text: string): Promise<string | undefined> => {
    let answer: string | undefined;
    void batch(text).then((given) => (answer = given));
    await time.runUntil(() => answer !== undefined, 200 * runs + 190);
    return answer;
  };
  /** There is always a row that was inserted a moment ago, and is about to be changed. */
  const keepInserting = async (change: string) => {
    const writers = keepWriting([1], 10, (number) => {
      const id = 100_000 + (number >> 1);
      return number % 2 === 0 ? `INSERT INTO t VALUES (${id})` : `${change} WHERE id = ${id - 2}`;
    });
    await time.runFor(100);
    return writers;
  };
  return { ...table, batch, other, inRuns, keepInserting };
}

test.each([
  [update, "SELECT count(*) FROM t WHERE id < 10 AND n = 1", "4"],
  [`DELETE FROM t ${slowly}`, "SELECT count(*) FROM t WHERE id < 10", "0"],
  [select, "SELECT count(*) FROM t WHERE id < 10", "4"],
])(
  "%s runs three times beside rows that are inserted and then updated",
  async (text, query, count) => {
    const { run, inRuns, keepInserting } = await open(4);
    const writers = await keepInserting("UPDATE t SET m = 1");
    expect(await inRuns(3, `${begin}; ${text}; COMMIT`)).toMatch(/COMMIT$/);
    expect(await writers.stop()).toEqual([]);
    expect(await run(query)).toContain(`\n${count}\n`);
  },
);

test.each([
  [begin, update],
  [begin, select],
  ["BEGIN ISOLATION LEVEL SERIALIZABLE", select],
])("%s; %s locks a large table in the end, beside rows that come and go", async (level, text) => {
  const { inRuns, keepInserting } = await open(1_000);
  const writers = await keepInserting("DELETE FROM t");
  expect(await inRuns(5, `${level}; ${text}; COMMIT`)).toMatch(/COMMIT$/);
  expect(await writers.stop()).toEqual([]);
});

test("a large SELECT FOR UPDATE does not run again for each batch", async () => {
  const { inRuns, keepWriting } = await open(6_000);
  // Each stays at its row, and waits there once that is locked.
  const writers = keepWriting(
    [1, 1, 1, 1, 1, 1],
    20,
    (_, session) => `UPDATE t SET m = m + 1 WHERE id = ${1_000 * session + 500}`,
  );
  expect(await inRuns(2, `${begin}; ${select}; COMMIT`)).toMatch(/\n6000\n.*COMMIT$/s);
  expect(await writers.stop()).toEqual([]);
});

test("a LIMIT bounds what a run in vain locks", async () => {
  const { time, batch, other } = await open(2_000);
  const locking = batch(`${begin}; SELECT id FROM t ${slowly} ORDER BY id LIMIT 1500 FOR UPDATE`);
  await time.runFor(100);
  await time.run(other("UPDATE t SET m = 1 WHERE id = 2"));
  expect(await time.run(locking)).toMatch(/SELECT 1500$/);
  const probe = (id: number) => time.run(other(`SELECT FROM t WHERE id = ${id} FOR UPDATE NOWAIT`));
  expect(await probe(1_500)).toContain("55P03");
  expect(await probe(1_501)).toMatch(/SELECT 1$/);
});

/** The first two runs of the statement are in vain. Then row 7 comes, and another transaction holds it through the third. */
async function answerOfThirdRun(text: string, inSecondRun = "UPDATE t SET m = 1 WHERE id = 5") {
  const { time, batch, other } = await open(4);
  const answer = batch(text);
  await time.runFor(100);
  await time.run(other("UPDATE t SET m = 1 WHERE id = 2; INSERT INTO t VALUES (5)"));
  await time.runFor(200);
  await time.run(other(`${inSecondRun}; INSERT INTO t VALUES (6), (7)`));
  await time.run(other(`${begin}; SELECT FROM t WHERE id = 7 FOR UPDATE`));
  await time.runFor(700);
  await time.run(other("COMMIT"));
  return time.run(answer);
}

test.each([
  [update, /UPDATE 5$/],
  [select, /\n5\n/],
  [
    `WITH gone AS (DELETE FROM t ${slowly} RETURNING id) SELECT sum(id) FROM gone`,
    /\n15\nSELECT 1$/,
  ],
])("the third run of %s takes no part of a later transaction", async (text, answer) => {
  expect(await answerOfThirdRun(`${begin}; ${text}`)).toMatch(answer);
});

test.each([
  [`BEGIN ISOLATION LEVEL SERIALIZABLE; ${update}`, /UPDATE 7$/],
  [`${begin}; UPDATE t SET n = (SELECT count(*) FROM t) ${slowly}`, /UPDATE 7$/],
  [`${begin}; ${update} AND id IN (2, 3, (SELECT max(id) FROM t), 1)`, /UPDATE 4$/],
  [`${begin}; ${update} AND random() < 2`, /UPDATE 7$/],
  [
    `${begin}; SELECT count(*) = (SELECT count(*) FROM t) FROM (SELECT FROM t ${slowly} FOR UPDATE) locked`,
    /\nt\nSELECT 1$/,
  ],
])("%s goes by one snapshot", async (text, answer) => {
  expect(await answerOfThirdRun(text)).toMatch(answer);
});

test("no row is left out after one has got another primary key", async () => {
  const answer = await answerOfThirdRun(`${begin}; ${update}`, "UPDATE t SET id = 8 WHERE id = 5");
  expect(answer).toMatch(/UPDATE 7$/);
});

test("the second run takes the rows that match only now", async () => {
  const { time, batch, other } = await open(4);
  const updating = batch(`${begin}; ${update}`);
  await time.runFor(100);
  await time.run(other("UPDATE t SET m = 1 WHERE id = 2; INSERT INTO t VALUES (5), (6)"));
  await time.run(other(`${begin}; SELECT FROM t WHERE id = 5 FOR UPDATE`));
  await time.runFor(500);
  await time.run(other("COMMIT"));
  expect(await time.run(updating)).toMatch(/UPDATE 6$/);
});
