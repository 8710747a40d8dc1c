import { expect, test } from "vitest";
import { openSplitTable } from "#testing/split-table.ts";

const statements = [
  "CREATE TABLE t (id int PRIMARY KEY, n bigint)",
  "INSERT INTO t VALUES (1, 0), (2, 0); CREATE SEQUENCE s",
];

/** The text meets a row that another transaction changes, so that its statement is run again. */
async function runTwice(before: string, text: string) {
  const { time, run, connect } = await openSplitTable({ seed: 7, statements });
  const session = await connect(2);
  await time.run(session(before));
  await run("BEGIN; UPDATE t SET n = -1 WHERE id = 2");
  const running = session(text);
  await time.runFor(1_000);
  await run("COMMIT");
  return { answer: await time.run(running), next: (more: string) => time.run(session(more)), run };
}

const readCommitted = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED";
const numbering = "UPDATE t SET n = nextval('s') WHERE id + 0 = 2";

test.each([
  ["SELECT nextval('s')", `${readCommitted}; ${numbering}`],
  [
    "SET default_transaction_isolation = 'read committed'",
    `SELECT nextval('s'); ${numbering} RETURNING n`,
  ],
])(
  "a statement that is run again gets no number of an earlier one: %s, %s",
  async (before, text) => {
    const { next } = await runTwice(before, text);
    expect(await next("SELECT n FROM t WHERE id = 2")).toBe("n\n2\nSELECT 1");
  },
);

test.each(["", `${readCommitted};`])(
  "nor does it take or give up an advisory lock twice: %s",
  async (start) => {
    const { answer, next, run } = await runTwice(
      "SELECT pg_advisory_lock(7)",
      `${start} UPDATE t SET n = 1 WHERE id + 0 = 2 AND pg_try_advisory_lock(8) AND pg_advisory_unlock(7)`,
    );
    expect(answer).toMatch(/UPDATE 1$/);
    const tryBoth = "SELECT pg_try_advisory_lock(7) a, pg_try_advisory_lock(8) b";
    expect(await run(tryBoth)).toContain("t | f");
    await next("SELECT pg_advisory_unlock(8)");
    expect(await run(tryBoth)).toContain("t | t");
  },
);

test("setval counts on all nodes in and after a block that alters the sequence", async () => {
  const { time, run, connect } = await openSplitTable({ seed: 7, statements });
  const other = await connect(2);
  const next = () => time.run(other("SELECT nextval('s')"));
  await next();
  await run("ALTER SEQUENCE s OWNED BY t.n; SELECT setval('s', 500)");
  expect(await next()).toContain("501");
  await run("ALTER SEQUENCE s OWNED BY NONE; SELECT nextval('s')");
  await run("SELECT setval('s', 900)");
  expect(await next()).toContain("901");
});

test("currval and lastval know nothing of a lost attempt", async () => {
  const { next } = await runTwice(
    "CREATE SEQUENCE p START 70; SELECT nextval('s'), nextval('p')",
    "UPDATE t SET n = (SELECT lastval() + currval('s') + 100 * nextval('s')) WHERE id + 0 = 2",
  );
  expect(await next("SELECT n FROM t WHERE id = 2")).toBe("n\n271\nSELECT 1");
});
