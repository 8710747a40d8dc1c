import { expect, test, vi } from "vitest";
import { SqlError } from "#base/errors.ts";
import type { KnobValues } from "#base/knobs.ts";
import { JobRunner } from "#jobs/job-runner.ts";
import { StagedEntries } from "#sql/execute/rewrite/staged-entries.ts";
import { openSplitTable } from "#testing/split-table.ts";
import { BackgroundWork } from "./background-work.ts";
import { TransactionJob } from "./transaction-job.ts";

const rowCount = 3_000;
/** No job of copies can do it, because the column is a foreign key's. Done twice, it would show. */
const conversion = "ALTER TABLE t ALTER p TYPE bigint USING p + current_setting('app.step')::int";
const converted = `SELECT sum(p) - ${(rowCount / 20) * 190} AS added FROM t`;

async function open(knobs: Partial<KnobValues> = {}) {
  const opened = await openSplitTable({
    seed: 5,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, u int, p int)",
      "CREATE TABLE parents AS SELECT generate_series(0, 30) id",
      "ALTER TABLE parents ADD PRIMARY KEY (id)",
      `BEGIN; ALTER TABLE t ADD FOREIGN KEY (p) REFERENCES parents; COMMIT`,
      `INSERT INTO t SELECT g, g, g % 20 FROM generate_series(1, ${rowCount}) g`,
    ],
    knobs: { schemaChangeJobRows: 50, ...knobs },
  });
  const { time, run, connect } = opened;
  const migrator = await connect(3);
  const migrate = (text: string) => time.run(migrator(text));
  await migrate("SET app.step = 1");
  /** Without the times and rates. */
  const jobs = async () =>
    (await run("SHOW JOBS"))
      .split("\n")
      .filter((line) => /^\d/.test(line))
      .map((line) => line.split(" | ").slice(1, 6).join(" | "));
  /** Sends the text, and returns once its job is paused. */
  const sendPaused = async (text: string) => {
    const attend = vi.spyOn(JobRunner.prototype, "attend");
    let answer: string | undefined;
    attend.mockImplementationOnce(async function (this: JobRunner, job) {
      attend.mockRestore();
      const attended = await this.attend(job);
      await this.pause(attended.run.record.id);
      return attended;
    });
    const begin = vi.spyOn(JobRunner.prototype, "begin");
    begin.mockImplementationOnce(async function (this: JobRunner, id) {
      await this.pause(id);
    });
    void migrator(text).then((given) => (answer = given));
    await time.runFor(3_000);
    begin.mockRestore();
    attend.mockRestore();
    return () => answer;
  };
  return { ...opened, migrate, jobs, sendPaused };
}

test("a block has one job, which succeeds with its commit", async () => {
  const { time, migrate, jobs } = await open();
  await migrate("BEGIN; ALTER TABLE t ADD x int; CREATE INDEX ON parents (id)");
  expect(await jobs()).toEqual([]);
  await migrate("CREATE INDEX by_u ON t (u); ALTER TABLE t ALTER u SET NOT NULL");
  await time.runFor(15_000);
  const title = "block | CREATE INDEX by_u ON t; SET NOT NULL u OF t";
  expect(await jobs()).toEqual([`${title} | running | 6000 | ∅`]);
  expect(await migrate("COMMIT")).toBe("COMMIT");
  expect(await jobs()).toEqual([`${title} | succeeded | 6000 | 6000`]);
});

test("the job says why its block has ended", async () => {
  const { time, run, migrate } = await open();
  await migrate("BEGIN; CREATE INDEX ON t (u); ROLLBACK");
  expect(await migrate("BEGIN; CREATE UNIQUE INDEX once ON t (p)")).toContain("23505");
  await time.runFor(500);
  const shown = await run("SHOW JOBS");
  expect(shown).toMatch(/cancelled .* the transaction was rolled back/);
  expect(shown).toMatch(/failed .* could not create unique index "once"/);
});

test("a paused block keeps what it has done, and writers go on", async () => {
  const { time, run, migrate, jobs, sendPaused, checkIndexes } = await open();
  const begin = vi.spyOn(TransactionJob.prototype, "begin");
  const answer = await sendPaused("BEGIN; CREATE INDEX by_u ON t (u)");
  await time.runFor(20_000);
  expect(answer()).toBeUndefined();
  expect(await jobs()).toEqual([expect.stringMatching(/paused \| \d{3} \| 3000$/)]);
  expect(await run("UPDATE t SET u = -u WHERE id % 100 = 1")).toBe("UPDATE 30");
  await run("RESUME JOB 1");
  await time.runFor(3_000);
  expect(answer()).toContain("CREATE INDEX");
  expect(await migrate("COMMIT")).toBe("COMMIT");
  expect(begin).toHaveBeenCalledTimes(1);
  begin.mockRestore();
  await checkIndexes();
});

test("a block with locks cannot be paused, and a cancelled one cannot commit", async () => {
  const { time, run, migrate, jobs, readTable } = await open();
  const asked = vi.spyOn(BackgroundWork.prototype, "presentCatalog");
  await migrate("BEGIN; LOCK t; CREATE INDEX by_u ON t (u); SAVEPOINT a");
  expect(asked, "no rows are estimated under the lock").not.toHaveBeenCalled();
  asked.mockRestore();
  await time.runFor(1_500);
  expect(await run("PAUSE JOB 1")).toContain("55000 job 1 cannot be paused");
  expect(await run("CANCEL JOB 1")).toBe("CANCEL JOB");
  expect(await migrate("ROLLBACK TO a; COMMIT")).toContain("57014");
  await time.runFor(1_500);
  expect(await jobs()).toEqual([expect.stringContaining("| cancelled |")]);
  expect((await readTable()).secondaryIndexes).toEqual([]);
});

test.each(["BEGIN; CREATE INDEX ON t (u)", conversion])("CANCEL JOB ends %s", async (text) => {
  const { time, run, jobs, sendPaused } = await open();
  const answer = await sendPaused(text);
  await run("CANCEL JOB 1");
  await time.runFor(12_000);
  expect(answer()).toContain("57014");
  expect(await jobs()).toEqual([expect.stringContaining("| cancelled |")]);
  expect(await run(converted)).toContain("\n0\n");
});

test.each(["CREATE INDEX ON t (u)", conversion])(
  "who ends the session of %s ends its job",
  async (text) => {
    const { time, connect, jobs, sendPaused, run } = await open();
    const answer = await sendPaused(text);
    const end =
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query ~ '^(CREATE|ALTER)' AND state = 'active'";
    expect(await time.run((await connect(3))(end))).toContain("\nt\n");
    await time.runFor(20_000);
    expect(answer()).toContain("57P01");
    expect(await jobs()).toEqual([expect.stringMatching(/\| (cancelled|failed) \|/)]);
    expect(await run(converted)).toContain("\n0\n");
  },
);

test("the job of a block fails with its node, also while it is paused", async () => {
  const { cluster, time, run, sendPaused } = await open();
  await sendPaused("BEGIN; CREATE INDEX ON t (u)");
  cluster.crash(3);
  await time.runFor(20_000);
  expect(await run("SHOW JOBS")).toMatch(/failed .* the transaction has ended with its node/);
});

test("another node runs a statement whose node has died, with its settings", async () => {
  const { cluster, time, run, jobs, sendPaused, checkIndexes } = await open();
  await sendPaused(conversion);
  cluster.crash(3);
  await time.runFor(20_000);
  expect(await jobs()).toEqual([expect.stringMatching(/^statement .* paused/)]);
  await run("RESUME JOB 1");
  await time.runFor(10_000);
  const title = "statement | ALTER COLUMN p TYPE bigint OF t";
  expect(await jobs()).toEqual([expect.stringContaining(`${title} | succeeded`)]);
  expect(await run(converted)).toContain(`\n${rowCount}\n`);
  await checkIndexes();
});

test.each([
  ["ALTER TABLE t ADD x int", ""],
  ["DROP TABLE t", "IF EXISTS "],
])("no node runs it after %s", async (change, clause) => {
  const { cluster, time, run, sendPaused } = await open();
  await sendPaused(conversion.replace("TABLE ", `TABLE ${clause}`));
  cluster.crash(3);
  await time.runFor(6_000);
  expect(await run(change)).not.toContain("ERROR");
  await run("RESUME JOB 1");
  await time.runFor(20_000);
  expect(await run("SHOW JOBS")).toMatch(/failed .* the table was changed before/);
});

test("a statement whose node is taken for dead takes place once, and its client hears so", async () => {
  const { cluster, time, run, migrate, jobs } = await open();
  const finish = vi.spyOn(StagedEntries.prototype, "finish");
  finish.mockImplementationOnce(async function (this: StagedEntries) {
    finish.mockRestore();
    cluster.network.partition([[1, 2], [3]]);
    await new Promise<void>((resolve) => time.schedule(40_000, resolve));
    cluster.network.heal();
    await new Promise<void>((resolve) => time.schedule(5_000, resolve));
    return this.finish();
  });
  expect(await migrate(conversion)).toBe("ALTER TABLE");
  expect(await run(converted)).toContain(`\n${rowCount}\n`);
  expect(await jobs()).toEqual([expect.stringContaining("| succeeded |")]);
});

test("a statement does not begin anew after a conflict if its job was cancelled just before", async () => {
  const { connect, migrate, jobs } = await open();
  const operator = await connect(1);
  vi.spyOn(StagedEntries.prototype, "finish").mockImplementationOnce(async () => {
    await operator("CANCEL JOB 1");
    throw new SqlError("serialization_failure", "a conflict");
  });
  expect(await migrate(conversion)).toContain("57014");
  vi.restoreAllMocks();
  expect(await jobs()).toEqual([expect.stringContaining("| cancelled |")]);
});

test("releases of before are left no such job", async () => {
  const { migrate, jobs } = await open({ clusterVersion: 12 });
  expect(await migrate(`BEGIN; CREATE INDEX ON t (u); COMMIT`)).not.toContain("ERROR");
  expect(await migrate(conversion)).toBe("ALTER TABLE");
  expect(await jobs()).toEqual([]);
});

test("right after a load, which no range has counted yet, the job counts the rows itself", async () => {
  const { run, jobs, sendPaused } = await open();
  await run("CREATE TABLE loaded AS SELECT generate_series(1, 70000) id");
  await sendPaused("BEGIN; ALTER TABLE loaded ALTER id SET NOT NULL");
  expect(await jobs()).toEqual([expect.stringMatching(/paused \| \d+ \| 70000$/)]);
});
