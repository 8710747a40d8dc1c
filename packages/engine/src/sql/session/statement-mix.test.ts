import { expect, test, vi } from "vitest";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { KvClient } from "#kv/api.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";

test("commits may wait for each other among short writes, but not beside reads or a long statement", async () => {
  const clock = new SimClock();
  const kv = new MemoryKv();
  const told = vi.spyOn(kv as KvClient, "groupCommitsWhile");
  const session = await (await SqlClient.open(kv, simRuntime(1, { clock }), 1)).connect();
  const mayWaitAfter = async (...texts: readonly string[]) => {
    for (const text of texts) expect((await runText(session, text)).error).toBeUndefined();
    return told.mock.calls[0]?.[0]();
  };
  await mayWaitAfter("CREATE TABLE t (id int PRIMARY KEY, n int)", "INSERT INTO t VALUES (0, 0)");
  const [write, read] = ["UPDATE t SET n = n + 1 WHERE id = 0", "SELECT n FROM t WHERE id = 0"];
  expect(await mayWaitAfter(write, write)).toBe(true);
  expect(await mayWaitAfter()).toBe(false);
  // After some rounds the read has a shared plan, and takes no slot.
  for (let round = 0; round < 5; round++) expect(await mayWaitAfter(write, read)).toBe(false);
  expect(await mayWaitAfter("BEGIN", write, read, write, write, "END")).toBe(true);
  expect(await mayWaitAfter("BEGIN", read, "END")).toBe(false);
  let nowMs = 0;
  vi.spyOn(clock, "monotonicMs").mockImplementation(() => (nowMs += 3));
  vi.spyOn(clock, "yield").mockResolvedValue();
  const long = "INSERT INTO t SELECT 1, sum(g) FROM generate_series(1, 5000) g";
  expect(await mayWaitAfter(long)).toBe(false);
});

test("long statements give way to each short read or write, but not to a COMMIT or to each other", async () => {
  const runtime = simRuntime(1);
  const session = await (await SqlClient.open(new MemoryKv(), runtime, 1)).connect();
  const answersOf = async (text: string) => {
    const before = runtime.loop.answerCount;
    expect((await runText(session, text)).error).toBeUndefined();
    return runtime.loop.answerCount - before;
  };
  await answersOf("CREATE TABLE t (id int PRIMARY KEY)");
  for (let id = 0; id < 5; id++) {
    expect(await answersOf(`INSERT INTO t VALUES (${id})`)).toBe(1);
    expect(await answersOf(`SELECT * FROM t WHERE id = ${id}`)).toBe(1);
  }
  expect([await answersOf("BEGIN"), await answersOf("COMMIT")]).toEqual([0, 0]);
  let nowMs = 0;
  vi.spyOn(runtime.clock, "monotonicMs").mockImplementation(() => (nowMs += 3));
  vi.spyOn(runtime.clock, "yield").mockResolvedValue();
  expect(await answersOf("SELECT sum(g) FROM t, generate_series(1, 5000) g")).toBe(0);
});
