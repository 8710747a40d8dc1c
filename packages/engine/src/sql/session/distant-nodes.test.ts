import { expect, test, vi } from "vitest";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { openTwinTables } from "#testing/twin-tables.ts";

/** A session on a node that holds no lease. */
async function open(delayMs: number) {
  const tables = await openTwinTables(1);
  const { cluster, time } = tables;
  const session = await tables.connect(2);
  cluster.network.setFaults({ ...calmLink, delayMsMin: delayMs, delayMsMax: delayMs });
  await time.runFor(2_000);
  const run = async (text: string) => {
    let answer: string | undefined;
    void session(text).then((shown) => (answer = shown));
    await time.runUntil(() => answer !== undefined, 20_000);
    return answer ?? "no answer";
  };
  return run;
}

test.each([
  ["ALTER TABLE t ALTER v TYPE bigint", "ALTER TABLE", "succeeded"],
  ["ALTER TABLE t ALTER v TYPE int USING 1 / (id - 400)", "22012", "failed"],
  ["CREATE INDEX ON t (x)", "CREATE INDEX", "succeeded"],
  ["CREATE UNIQUE INDEX ON t (v)", "23505", "failed"],
  ["ALTER TABLE t ADD CHECK (v < 50)", "ALTER TABLE", "succeeded"],
  ["ALTER TABLE t ADD CHECK (id < 400)", "23514", "failed"],
])(
  "%s ends, although that outlasts the renewals of its job's lease",
  async (text, answer, status) => {
    for (const delayMs of [75, 100]) {
      const run = await open(delayMs);
      expect(await run(text)).toContain(answer);
      expect(await run("SHOW JOBS")).toContain(`| ${status} |`);
    }
  },
);

test("an index is filled where three trips outlast a promise on the catalog", async () => {
  const run = await open(150);
  expect(await run("BEGIN; CREATE INDEX ON t (x); COMMIT")).toContain("COMMIT");
});

test("beyond the longest round trip, a fill says why it gets no further, and can be ended", async () => {
  const { cluster, time, connect } = await openTwinTables(1);
  const session = await connect(2);
  const warn = vi.spyOn(cluster.node(2).running.runtime.log, "warn");
  cluster.network.setFaults({ ...calmLink, delayMsMin: 210, delayMsMax: 210 });
  await time.run(session("SET statement_timeout = '40s'"));
  expect(await time.run(session("BEGIN; CREATE INDEX ON t (x)"))).toContain("57014");
  expect(warn.mock.calls.join()).toContain("a schema change gets no further");
});

test("distance does not make the chunks of a load smaller", async () => {
  const run = await open(100);
  await run("CREATE TABLE loaded (id int PRIMARY KEY)");
  // In the smallest chunks, it would take half a minute.
  expect(await run("INSERT INTO loaded SELECT generate_series(1, 70000)")).toBe("INSERT 0 70000");
});
