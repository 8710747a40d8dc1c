import { describe, expect, test, vi } from "vitest";
import type { KnobValues } from "#base/knobs.ts";
import { SqlError } from "#base/errors.ts";
import { openSpillingSession } from "#testing/spilling-session.ts";
import { CollectingSink, runText, showResult } from "#testing/sql-client.ts";

const rowCount = 9_000;
const scattered = (at: number): number => (at * 7_919) % 10_007;
const line = (at: number): string => `${scattered(at)}\tu${scattered(at + 1)}\t${at % 13}\n`;
const lines = Array.from({ length: rowCount }, (_, at) => line(at));

async function open(knobs: Partial<KnobValues>) {
  const opened = await openSpillingSession({
    queryMemoryBytesMax: 2_000_000,
    bulkChunkRowsMin: 1,
    bulkChunkRowsMax: 64,
    ...knobs,
  });
  const query = async (text: string) => showResult(await runText(opened.session, text));
  await query("CREATE TABLE t (id int PRIMARY KEY, u text UNIQUE, v int); CREATE INDEX ON t (v)");
  const copy = async (rows: readonly string[]): Promise<string> => {
    const sink = new CollectingSink(opened.session);
    sink.copyInput = [Buffer.from(rows.join(""))];
    try {
      await opened.session.simpleQuery("COPY t FROM STDIN", sink);
      return sink.results.map(({ tag }) => tag).join();
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      return `${error.code} ${error.fields.detail} ${error.fields.where}`;
    }
  };
  return { ...opened, query, copy };
}

describe.each([
  ["in memory", { queryMemoryBytesMax: 100_000_000 }, 0],
  ["in a temporary file", {}, 1],
  ["in pieces, where temporary files have little room", { spillBytesMax: 250_000 }, 2],
  ["in pieces, without temporary files", { spillBytesMax: 0 }, 0],
])("keys of a load that come in no order wait %s", (_, knobs, fileCount) => {
  test("and all arrive", async () => {
    const { copy, query, spill, files } = await open(knobs);
    const createFile = vi.spyOn(spill, "createFile");
    expect(await copy(lines)).toBe(`COPY ${rowCount}`);
    expect(Math.min(createFile.mock.calls.length, 2)).toBe(fileCount);
    expect(files()).toEqual([]);
    const ids = lines.reduce((sum, _line, at) => sum + scattered(at), 0);
    for (const where of ["id >= 0", "u >= 'u'", "v >= 0"]) {
      expect(await query(`SELECT count(*), sum(id) FROM t WHERE ${where}`)).toContain(
        `${rowCount} | ${ids}`,
      );
    }
    expect(await query(`SELECT id, v FROM t WHERE u = 'u${scattered(5_001)}'`)).toContain(
      `${scattered(5_000)} | ${5_000 % 13}`,
    );
  });

  test("and a duplicate is named with its line, and leaves nothing", async () => {
    const { copy, query, files } = await open(knobs);
    const last = `COPY t, line ${rowCount + 1}`;
    expect(await copy([...lines, line(100)])).toBe(
      `23505 Key (id)=(${scattered(100)}) already exists. ${last}`,
    );
    expect(await copy([...lines, `-1\tu${scattered(200)}\t0\n`])).toBe(
      `23505 Key (u)=(u${scattered(200)}) already exists. ${last}`,
    );
    await query(`INSERT INTO t VALUES (-1, 'u${scattered(4_001)}')`);
    expect(await copy(lines)).toBe(
      `23505 Key (u)=(u${scattered(4_001)}) already exists. COPY t, line 4001`,
    );
    expect(await query("SELECT count(*) FROM t")).toContain("\n1\n");
    expect(files()).toEqual([]);
  });
});
