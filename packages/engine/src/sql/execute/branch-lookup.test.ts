import { expect, test } from "vitest";
import { SqlClient, runText } from "#testing/sql-client.ts";

const list = (count: number, item: (at: number) => string, separator: string): string =>
  Array.from({ length: count }, (_, at) => item(at)).join(separator);

async function rowsOf(text: string): Promise<unknown> {
  const session = await (await SqlClient.inMemory()).connect();
  const { results, error } = await runText(session, text);
  return error?.code ?? results.at(-1)?.rows;
}

test("the first of the branches that hold is taken, whether or not it names a value", async () => {
  const keyed = list(12, (at) => `WHEN g = ${at % 6} THEN ${at}`, " ");
  const text = `SELECT CASE WHEN g = 1 THEN -1 WHEN g > 3 THEN -2 ${keyed} END FROM generate_series(1, 4) g`;
  expect(await rowsOf(text)).toEqual([["-1"], ["2"], ["3"], ["-2"]]);
});

test("what stands before a branch's comparison is evaluated for each row", async () => {
  const keyed = list(12, (at) => `g = ${100 + at}`, " OR ");
  const text = `CREATE SEQUENCE tries;
    SELECT ${keyed} OR (nextval('tries') > 0 AND g = 200) FROM generate_series(1, 5) g;
    SELECT currval('tries')`;
  expect(await rowsOf(text)).toEqual([["5"]]);
});

test("bigints that are one double are told apart", async () => {
  const keyed = list(12, (at) => `WHEN 900719925474099${30 + at} THEN ${at}`, " ");
  const text = `SELECT CASE g ${keyed} END FROM generate_series(90071992547409935, 90071992547409936) g`;
  expect(await rowsOf(text)).toEqual([["5"], ["6"]]);
});
