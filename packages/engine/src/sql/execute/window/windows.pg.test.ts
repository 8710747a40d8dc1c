import { expect, test, vi } from "vitest";
import { NumericSum } from "#sql/types/functions-aggregate.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { openSpillingSession } from "#testing/spilling-session.ts";
import { runText } from "#testing/sql-client.ts";
import { answerOf, comparable } from "#testing/statement-comparison.ts";
import { StatementOracle } from "#testing/statement-oracle.ts";

/** Several times the megabyte that a statement has. Peers and partitions lie across batches, and some are longer than one. */
const rows = `(SELECT g, nullif(g * 7919 % 101, 3) AS v, nullif(g % 37, 5) AS small, g % 2 AS half,
    CASE WHEN g < 1300 THEN 0 ELSE g / 3 END AS tied, repeat('p', 100) || g AS pad
  FROM generate_series(1, 9000) g) s`;

const calls = [
  "row_number() OVER (ORDER BY v, g)",
  "rank() OVER w, dense_rank() OVER w",
  "rank() OVER (ORDER BY half DESC), dense_rank() OVER (ORDER BY half DESC)",
  "sum(v) OVER w, count(*) FILTER (WHERE v > 50) OVER w, rank() OVER w",
  "lag(v) OVER p, lead(v, 3, -1) OVER p, lag(g, -2) OVER p, lag(v, NULL) OVER p, row_number() OVER p",
  "lag(g, 600) OVER p, sum(v) OVER p",
  ...[
    "UNBOUNDED PRECEDING AND 2 PRECEDING",
    "UNBOUNDED PRECEDING AND 5 FOLLOWING",
    "3 PRECEDING AND CURRENT ROW",
    "9 PRECEDING AND 4 PRECEDING",
    "2 FOLLOWING AND 7 FOLLOWING",
    "2 PRECEDING AND 2 FOLLOWING EXCLUDE CURRENT ROW",
    "1 PRECEDING AND 4 PRECEDING",
    "90 PRECEDING AND 10 FOLLOWING",
  ].map(
    (frame) => `avg(v + g) OVER (p ROWS BETWEEN ${frame}), max(v) OVER (p ROWS BETWEEN ${frame})`,
  ),
  ...["sum(v * interval '61 min')", "bool_and(v > 0)", "bit_xor(v)", "stddev(v / 4.0)"].map(
    (call) => `${call} FILTER (WHERE small <> 7) OVER (p ROWS 40 PRECEDING)`,
  ),
  "first_value(v) OVER (p ROWS 4 PRECEDING), last_value(v) OVER (p ROWS BETWEEN 1 FOLLOWING AND 2 FOLLOWING)",
  // These need their whole partitions, which are small enough.
  "count(*) OVER (PARTITION BY small), ntile(4) OVER (PARTITION BY small ORDER BY g), cume_dist() OVER (PARTITION BY small ORDER BY v)",
  "sum(g) OVER (PARTITION BY small % 50 ORDER BY v DESC RANGE BETWEEN 3 PRECEDING AND 1 FOLLOWING)",
];

const over = (list: string): string => `
  SELECT count(*), sum(('x' || left(md5(q::text), 8))::bit(32)::int) FROM (
    SELECT g, pad, ${list} FROM ${rows} WINDOW w AS (ORDER BY tied), p AS (PARTITION BY half ORDER BY -g)) q`;

test.skipIf(oracleUrl === undefined)(
  "windows over more rows than fit in memory give what PostgreSQL gives",
  async () => {
    const { session, spill, files } = await openSpillingSession();
    const oracle = await StatementOracle.open(oracleUrl ?? "", "holo_windows");
    const createFile = vi.spyOn(spill, "createFile");
    try {
      for (const text of calls.map(over)) {
        createFile.mockClear();
        const expected = await oracle.run(text);
        expect(expected.message).toBeUndefined();
        expect(comparable(text, await answerOf(session, text))).toEqual(comparable(text, expected));
        expect(createFile.mock.calls.length, text).toBeGreaterThan(0);
        expect([files(), spill.bytes]).toEqual([[], 0]);
      }
    } finally {
      await oracle.close();
    }
  },
);

test("a partition that is needed whole has to fit", async () => {
  const { session, files } = await openSpillingSession();
  expect(await answerOf(session, over("ntile(3) OVER p"))).toMatchObject({ code: "53200" });
  expect(files()).toEqual([]);
});

test("a frame up to the partition's end is not added up anew for each row", async () => {
  const { session } = await openSpillingSession({ queryMemoryBytesMax: 2 ** 30 });
  const add = vi.spyOn(NumericSum.prototype, "add");
  const { results } = await runText(
    session,
    `SELECT sum(rest) FROM (SELECT sum(g::numeric) OVER (ORDER BY g ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING) AS rest
       FROM generate_series(1, 300) g) s`,
  );
  const addedCount = add.mock.calls.length;
  add.mockRestore();
  expect(results[0]?.rows).toEqual([["9045050"]]);
  expect(addedCount).toBeLessThan(3_000);
});
