import { expect, onTestFinished, test, vi } from "vitest";
import { SqlError } from "#base/errors.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { MemoryTransaction } from "#testing/memory-transaction.ts";
import { CollectingSink, runText, SqlClient } from "#testing/sql-client.ts";

test("a query with its own snapshot polls the clocks only if rows may leave before all are read", async () => {
  const session = await (await SqlClient.open(new MemoryKv(), simRuntime(1), 1)).connect();
  const polls = vi.spyOn(MemoryTransaction.prototype, "endUncertainty");
  onTestFinished(() => polls.mockRestore());
  const doesPoll = async (text: string) => {
    polls.mockClear();
    expect((await runText(session, text)).error).toBeUndefined();
    return polls.mock.calls.length > 0;
  };
  await doesPoll("CREATE TABLE t (id int PRIMARY KEY)");
  await doesPoll("INSERT INTO t SELECT generate_series(1, 3000)");
  await doesPoll("ANALYZE t");
  for (const text of ["TABLE t", "SELECT * FROM t WHERE id > 10"]) {
    expect(await doesPoll(text), text).toBe(true);
  }
  for (const text of [
    "TABLE t LIMIT 5",
    "SELECT count(*) FROM t",
    "SELECT * FROM t WHERE id < 10",
  ]) {
    expect(await doesPoll(text), text).toBe(false);
  }
  await doesPoll("BEGIN ISOLATION LEVEL READ COMMITTED");
  expect(await doesPoll("DECLARE few CURSOR FOR SELECT * FROM t WHERE id < 100")).toBe(true);
  expect(await doesPoll("DECLARE one CURSOR FOR SELECT * FROM t WHERE id = 1")).toBe(false);
});

test.each([
  ["SELECT * FROM t WHERE id < 100", true],
  ["SELECT * FROM t WHERE name IN ('a', 'b')", true],
  ["SELECT generate_series(1, 2) FROM t WHERE id = 1", true],
  ["SELECT * FROM t WHERE name = 'a'", false],
  ["SELECT * FROM t LIMIT 1", false],
  ["SELECT count(*) + 1 FROM t", false],
])("under READ COMMITTED, a portal that gives %s row by row polls: %s", async (text, isPolled) => {
  const session = await (await SqlClient.open(new MemoryKv(), simRuntime(1), 1)).connect();
  await runText(session, "CREATE TABLE t (id int PRIMARY KEY, name text UNIQUE)");
  await runText(session, "BEGIN ISOLATION LEVEL READ COMMITTED");
  const polls = vi.spyOn(MemoryTransaction.prototype, "endUncertainty");
  onTestFinished(() => polls.mockRestore());
  await session.parse("", text, []);
  await session.bind({ portal: "", statement: "", parameterFormats: [], parameters: [] });
  await session.execute("", 1, new CollectingSink(session, session.describePortal("")));
  expect(polls.mock.calls.length > 0).toBe(isPolled);
});

test.each(["TABLE t", "COPY t TO STDOUT"])(
  "READ COMMITTED hides a conflict in the second read of %s",
  async (text) => {
    const session = await (await SqlClient.open(new MemoryKv(), simRuntime(1), 1)).connect();
    await runText(session, "CREATE TABLE t AS SELECT generate_series(1, 300) id");
    await runText(session, "BEGIN ISOLATION LEVEL READ COMMITTED; TABLE t");
    const scans = vi.spyOn(MemoryTransaction.prototype, "scanNow");
    onTestFinished(() => scans.mockRestore());
    const first = await runText(session, text);
    expect(scans).toHaveBeenCalledTimes(2);
    const [start] = scans.mock.results;
    scans
      .mockReturnValueOnce(start?.type === "return" ? start.value : undefined)
      .mockImplementationOnce(() => {
        throw new SqlError("serialization_failure", "could not serialize access");
      });
    expect(await runText(session, text)).toEqual(first);
    expect(scans).toHaveBeenCalledTimes(6);
  },
);
