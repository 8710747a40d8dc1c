import { expect, onTestFinished, test, vi } from "vitest";
import { CopyFiller } from "#sql/execute/rewrite/copy-filler.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { textFunctions } from "#sql/types/functions-text.ts";
import { SessionlessContext } from "#sql/types/sessionless-context.ts";
import { openSplitTable } from "#testing/split-table.ts";

/** 270,002 for a text of three characters. */
const length = (value: string): string => `length(quote_literal(repeat(${value}, 90000)))`;

function open(before: string) {
  return openSplitTable({
    seed: 1,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, x text)",
      "INSERT INTO t SELECT g, CASE g WHEN 1 THEN 'abc' WHEN 2 THEN 'abcd' END FROM generate_series(1, 20) g",
      before,
    ],
    knobs: { schemaChangeJobRows: 10 },
  });
}

/** Watches quote_literal until the result is called, which expects that threads have made all of its calls. */
function watchCalls(): () => void {
  const fn = textFunctions.find(({ name }) => name === "quote_literal") as ScalarFunction;
  const { evaluate } = { ...fn };
  const places = new Set<string>();
  const spy = vi.spyOn(fn, "evaluate").mockImplementation((args, context) => {
    places.add(context instanceof SessionlessContext ? "thread" : "event loop");
    return evaluate(args, context);
  });
  onTestFinished(() => void vi.restoreAllMocks());
  return () => {
    spy.mockRestore();
    expect([...places]).toEqual(["thread"]);
  };
}

/** Begins a change as a job and holds it before its first row. */
async function heldIn(change: string, before = "SELECT") {
  const { time, run, connect, checkIndexes } = await open(before);
  const expectThreads = watchCalls();
  const { promise: held, resolve: release } = Promise.withResolvers<void>();
  const read = vi.spyOn(CopyFiller.prototype, "read");
  read.mockImplementation(async function (this: CopyFiller, ...args) {
    await held;
    return this.read(...args);
  });
  const answered = (await connect(2))(`ALTER TABLE t ${change}`);
  expect(await time.runUntil(() => read.mock.calls.length > 0, 10_000)).toBe(true);
  const finish = async (): Promise<void> => {
    read.mockRestore();
    release();
    expect(await time.run(answered)).toBe("ALTER TABLE");
    expectThreads();
    await checkIndexes();
  };
  return { run, finish };
}

test.each([
  { what: "a conversion", change: `ALTER x TYPE int USING ${length("x")}`, shown: "x" },
  {
    what: "a generated column",
    change: `ADD g int GENERATED ALWAYS AS (${length("x")}) STORED`,
    shown: "g",
  },
  {
    what: "a domain",
    before: `CREATE DOMAIN d AS text CHECK (${length("VALUE")} > 0)`,
    change: "ALTER x TYPE d",
    shown: length("x"),
  },
  {
    what: "an index of the copies",
    before: "CREATE INDEX ON t ((length(quote_literal(x)))) WHERE length(x) > 9",
    change: "ALTER x TYPE text USING repeat(x, 90000)",
    shown: "length(x) + 2",
  },
])(
  "a job and the writers beside it make long calls on a thread: $what",
  async ({ before, change, shown }) => {
    const { run, finish } = await heldIn(change, before);
    expect(await run("INSERT INTO t VALUES (0, 'abcde'), (-1, 'abc')")).toBe("INSERT 0 2");
    expect(await run("UPDATE t SET x = 'abcdef' WHERE id = 0")).toBe("UPDATE 1");
    expect(await run("DELETE FROM t WHERE id = -1")).toBe("DELETE 1");
    await finish();
    expect(await run(`SELECT ${shown} FROM t WHERE id < 3 ORDER BY id`)).toContain(
      "\n540002\n270002\n360002\nSELECT 3",
    );
  },
);

test("a writer is told of a long conversion that fails, or that gives a key twice", async () => {
  const { run, finish } = await heldIn(
    `ALTER x TYPE int USING 900000 / (${length("x")} - 450002)`,
    "ALTER TABLE t ADD UNIQUE (x)",
  );
  expect(await run("INSERT INTO t VALUES (0, 'abcde')")).toContain("ERROR: 22012");
  expect(await run("INSERT INTO t VALUES (0, 'abcdef'), (-1, 'uvwxyz')")).toMatch(
    /ERROR: 23505 .*Key \(x\)=\(10\)/s,
  );
  await finish();
});

test("the job of a unique partial index counts its rows with long calls on a thread", async () => {
  const { run, checkIndexes } = await open("UPDATE t SET x = repeat(x, 90000)");
  const expectThreads = watchCalls();
  const index = "ON t (id) WHERE x IS NOT NULL AND length(quote_literal(x)) > 300000";
  expect(await run(`CREATE UNIQUE INDEX ${index}`)).toBe("CREATE INDEX");
  expectThreads();
  expect(await run("SHOW JOBS")).toContain("succeeded");
  await checkIndexes();
});
