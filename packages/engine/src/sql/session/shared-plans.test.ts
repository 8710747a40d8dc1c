import { expect, test } from "vitest";
import { defaultKnobValues } from "#base/knobs.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { findLiterals } from "#sql/parse/text-literals.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { RandomLiterals } from "#testing/random-literals.ts";
import { RandomQueries, randomQueryTables } from "#testing/random-queries.ts";
import { CollectingSink, runDescribedText, runText, SqlClient } from "#testing/sql-client.ts";
import { sampled } from "#testing/sampled.ts";
import type { Session } from "./protocol.ts";
import { createSessionFactory } from "./session-factory.ts";
import { SharedPlans, type PlansByShape } from "./shared-plans.ts";

const noPlans: PlansByShape = {
  find: () => undefined,
  learn: () => undefined,
  clear: () => undefined,
};

/** Counts the texts that ran by the plan of their shape. */
class CountedPlans extends SharedPlans {
  shared = 0;

  override find(...request: Parameters<SharedPlans["find"]>): ReturnType<SharedPlans["find"]> {
    const found = super.find(...request);
    if (found?.shared !== undefined) this.shared++;
    return found;
  }
}

interface Node {
  readonly session: Session;
  readonly other: Session;
}

async function openNode(sharedPlans: PlansByShape, kv = new MemoryKv(), nodeId = 1): Promise<Node> {
  const factory = await createSessionFactory({
    kv,
    runtime: simRuntime(nodeId),
    nodeId,
    version: "0.1.0",
    knobs: defaultKnobValues(),
    locks: kv.locks.view,
    sharedPlans,
  });
  const client = new SqlClient(factory);
  return { session: await client.connect(), other: await client.connect() };
}

/** Everything that the client of a text sees, and what others see of the statement. */
async function answer(
  { session, other }: Node,
  text: string,
  run: typeof runText,
): Promise<unknown> {
  const { results, notices, error } = await run(session, text);
  if (error !== undefined) session.failed();
  const { results: seen } = await runText(other, "SELECT query, state FROM pg_stat_activity");
  return {
    text,
    results,
    notices: notices.map((notice) => [notice.severity, notice.error.code, notice.error.message]),
    error: error && { ...error.fields, code: error.code, message: error.message, cause: undefined },
    status: session.transactionStatus,
    seen: seen[0]?.rows,
  };
}

async function openPair(
  setup: readonly string[],
  run = runText,
): Promise<{
  readonly plans: CountedPlans;
  compare(text: string): Promise<void>;
}> {
  const plans = new CountedPlans();
  const sharing = await openNode(plans);
  const plain = await openNode(noPlans);
  const compare = async (text: string): Promise<void> => {
    const expected = await answer(plain, text, run);
    expect(await answer(sharing, text, run)).toEqual(expected);
  };
  for (const text of setup) await compare(text);
  return { plans, compare };
}

test.for(sampled([1, 2, 3, 4]))(
  "texts of seed %i give the same with shared plans as without",
  async (seed) => {
    const { plans, compare } = await openPair(RandomLiterals.setup);
    const texts = new RandomLiterals(seed);
    for (let count = 0; count < 500; count++) await compare(texts.next());

    expect(plans.shared).toBeGreaterThan(50);
  },
);

test("so do unnamed statements of the extended protocol", async () => {
  const { plans, compare } = await openPair(RandomLiterals.setup, runDescribedText);
  const texts = new RandomLiterals(6);
  for (let count = 0; count < 400; count++) await compare(texts.next());
  expect(plans.shared).toBeGreaterThan(40);
});

test("several statements in one text give the same with shared plans as without", async () => {
  const { plans, compare } = await openPair(RandomLiterals.setup);
  const texts = new RandomLiterals(5);
  for (let count = 0; count < 120; count++) {
    await compare(`/* é */ ${texts.next()}\n;${texts.next()}\n; ${texts.next()}`);
  }
  expect(plans.shared).toBeGreaterThan(20);
});

/** Gives texts of the same shape, with some constants exchanged for others of their class that have come before. */
function newExchanger(seed: number): (text: string) => string {
  const random = new SimRandom(seed);
  const seen = new Map<string, string[]>();
  return (text) => {
    const { shape = "", starts = [], ends = [] } = findLiterals(text) ?? {};
    const classes = shape.split("\0").map((part) => part.charAt(0));
    return starts.reduceRight((changed, start, at) => {
      const known = seen.get(classes[at + 1] ?? "") ?? [];
      seen.set(classes[at + 1] ?? "", known);
      known.push(text.slice(start, ends[at]));
      const isCompared = /[=<>] *$|\b(IN \(|BETWEEN |AND )$/.test(text.slice(0, start));
      if (!isCompared || random.chance(0.2)) return changed;
      return changed.slice(0, start) + random.pick(known) + changed.slice(ends[at]);
    }, text);
  };
}

test.for(sampled([1, 2]))(
  "random queries of seed %i give the same with other constants",
  { timeout: 60_000 },
  async (seed) => {
    const analysis = seed % 2 === 0 ? ["ANALYZE a, b, c"] : [];
    const { plans, compare } = await openPair([...randomQueryTables, ...analysis]);
    const queries = new RandomQueries(seed);
    const exchanged = newExchanger(seed);
    for (let count = 0; count < 50; count++) {
      const text = queries.next();
      for (let again = 0; again < 5; again++) await compare(exchanged(text));
    }
    expect(plans.shared).toBeGreaterThan(30);
  },
);

const aRow = [
  "CREATE TABLE t (id int PRIMARY KEY, a int, b text, at timestamptz)",
  "INSERT INTO t VALUES (1, 10, 'x', '2024-01-01'), (2, 20, 'y', '2024-01-01')",
];

test.for([
  ["ORDER BY", ["1", "2", "3", "9"].map((place) => `SELECT id, a, b FROM t ORDER BY ${place}`)],
  [
    "LIMIT",
    ["1", "0", "2"].map((rows) => `SELECT id FROM t WHERE id > 0 ORDER BY id LIMIT ${rows}`),
  ],
  [
    "a length",
    ["1", "2", "0"].map((length) => `SELECT 'abc'::varchar(${length}) FROM t WHERE id = 1`),
  ],
  [
    "a constant that is wrong",
    ["'1'", "'2'", "'x'"].map((id) => `SELECT 'ä', a FROM t WHERE id = ${id}`),
  ],
  [
    "a constant too large",
    ["1", "2", "3000000000"].map((a) => `UPDATE t SET a = ${a} WHERE id = 1`),
  ],
  [
    "the time",
    ["2024-01-01", "now", "now"].map((at) => `UPDATE t SET at = '${at}' WHERE id = 1 RETURNING at`),
  ],
  ["a division", ["1", "2", "0"].map((by) => `UPDATE t SET a = a / ${by} WHERE id = 1`)],
  [
    "a cast that fails where no row is found",
    ["1", "2", "70000"].map((a) => `SELECT 1 FROM t WHERE id = 9 AND a = ${a}::smallint`),
  ],
  [
    "a key that exists",
    ["3", "4", "4", "1"].map((id) => `INSERT INTO t VALUES (${id}, 1, 'it''s')`),
  ],
] as const)("%s has its own meaning each time", async ([, texts]) => {
  const { compare } = await openPair(aRow);
  for (const text of [...texts, ...texts]) await compare(text);
});

/** Enough texts for the operands of their shape to become parameters. */
const strays = (text: string): string[] =>
  Array.from({ length: 10 }, (_, at) => text.replaceAll("?", String(at + 1)));

test.for([
  ["a place in ORDER BY", "SELECT 1 + ?, 1 FROM t ORDER BY 1", "SELECT 1 + 1, 1 FROM t ORDER BY 7"],
  [
    "a call that fails where no row is found",
    "SELECT 1 / coalesce(?, 1) FROM t WHERE id = 9",
    "SELECT 1 / coalesce(0, 1) FROM t WHERE id = 9",
  ],
  [
    "a row of VALUES that nobody reads",
    "SELECT * FROM t, LATERAL (VALUES (a), (1 / ?)) v WHERE id = 9",
    "SELECT * FROM t, LATERAL (VALUES (a), (1 / 0)) v WHERE id = 9",
  ],
  [
    "a condition that spares another",
    "SELECT id FROM t WHERE a / (id - 1 + ?) > 0 AND ? > 0",
    "SELECT id FROM t WHERE a / (id - 1 + 0) > 0 AND 0 > 0",
  ],
  [
    "a function of rows that is also a key",
    "SELECT unnest('{1,?}'::int[]) FROM t WHERE id = 1 GROUP BY unnest('{1,0}'::int[])",
    "SELECT unnest('{1,0}'::int[]) FROM t WHERE id = 1 GROUP BY unnest('{1,0}'::int[])",
  ],
  [
    "an expression that is also in a grouping set",
    "SELECT a + ? FROM t WHERE id = 1 GROUP BY a, ROLLUP (a + 0)",
    "SELECT a + 0 FROM t WHERE id = 1 GROUP BY a, ROLLUP (a + 0)",
  ],
  [
    "a volatile call that is also a key",
    "SELECT nextval('numbers') + ? FROM t ORDER BY nextval('numbers') + 0",
    "SELECT nextval('numbers') + 0 FROM t ORDER BY nextval('numbers') + 0",
  ],
  [
    "an interval for a column of days",
    "UPDATE t SET days = '? days' WHERE id = 1 RETURNING days",
    "UPDATE t SET days = '3' WHERE id = 1 RETURNING days",
  ],
] as const)("%s has its own meaning after many others", async ([, usual, odd]) => {
  const { compare } = await openPair([
    ...aRow,
    "ALTER TABLE t ADD days interval day",
    "CREATE SEQUENCE numbers",
  ]);
  for (const text of [...strays(usual), odd]) await compare(text);
});

test("a shape has a plan from the third text on", async () => {
  const { plans, compare } = await openPair(aRow);
  const shared: number[] = [];
  for (const id of [1, 2, 3, 4]) {
    await compare(`SELECT a FROM t WHERE id = ${id}`);
    shared.push(plans.shared);
  }
  expect(shared).toEqual([0, 0, 1, 2]);
});

test("plans that the schema outdates before they are used are made only for many texts", async () => {
  const { plans, compare } = await openPair(aRow);
  const sharedOf = async (count: number): Promise<number> => {
    const before = plans.shared;
    await compare(`ALTER TABLE t ALTER a SET DEFAULT ${before}`);
    for (let id = 0; id < count; id++) await compare(`SELECT a FROM t WHERE id = ${id}`);
    return plans.shared - before;
  };
  const shared: number[] = [];
  for (const count of [3, 3, 3, 3, 28, 3]) shared.push(await sharedOf(count));
  expect(shared).toEqual([1, 1, 1, 0, 10, 1]);
});

test("the statements of a batch share their plan, but not beyond a change of their table", async () => {
  const { plans, compare } = await openPair(aRow);
  const updates = [1, 2, 3, 4, 5]
    .map((a) => `UPDATE t SET a = ${a} WHERE id = ${a % 3} RETURNING *`)
    .join("; ");
  await compare(updates);
  expect(plans.shared).toBe(3);
  await compare(`ALTER TABLE t ADD c int DEFAULT 7; ${updates}; ALTER TABLE t DROP a; ${updates}`);
  // Three more before the DROP, and none behind it, where the statement fails.
  expect(plans.shared).toBe(6);
});

test("texts give the same with shared plans as without in a block that changes the schema, and takes changes back", async () => {
  const { plans, compare } = await openPair(["BEGIN", ...RandomLiterals.setup]);
  const texts = new RandomLiterals(7);
  for (let count = 0; count < 400; count++) {
    if (count % 100 === 50) await compare(`CREATE TABLE later${count} ()`);
    const text = texts.next();
    if (/BEGIN|COMMIT|ROLLBACK/.test(text)) continue;
    await compare("SAVEPOINT s");
    await compare(text);
    await compare("ROLLBACK TO s");
  }
  expect(plans.shared).toBeGreaterThan(20);
});

test("the plans of a block that has changed a table are its own, and end with the change", async () => {
  const plans = new CountedPlans();
  const { session, other } = await openNode(plans);
  for (const text of aRow) await runText(session, text);
  const widths = async (reader: Session): Promise<readonly number[]> => {
    const found = new Set<number>();
    for (let id = 0; id < 6; id++) {
      const { results } = await runText(reader, `SELECT * FROM t WHERE id = ${id}`);
      found.add(results[0]?.columns?.length ?? 0);
    }
    return [...found];
  };
  const [width = 0] = await widths(other);
  await runText(session, "BEGIN; ALTER TABLE t ADD x int; SAVEPOINT s; ALTER TABLE t ADD y int");
  expect(await widths(session)).toEqual([width + 2]);
  const before = plans.shared;
  expect(await widths(other)).toEqual([width]);
  expect(await widths(session)).toEqual([width + 2]);
  expect(plans.shared - before).toBe(12);
  await runText(session, "ROLLBACK TO s");
  expect(await widths(session)).toEqual([width + 1]);
  await runText(session, "ROLLBACK; BEGIN; ALTER TABLE t DROP a");
  expect(await widths(session)).toEqual([width - 1]);
});

const manyRows = [
  "CREATE TYPE state AS ENUM ('new', 'paid')",
  "CREATE TABLE users (id int8 PRIMARY KEY, name text UNIQUE, level smallint)",
  "CREATE TABLE orders (id int8 PRIMARY KEY, user_id int8, state state, total int)",
  "INSERT INTO users SELECT g, 'u' || g, g % 3 FROM generate_series(1, 100) g",
  `INSERT INTO orders SELECT g, g % 100, CASE WHEN g % 50 = 0 THEN 'new' ELSE 'paid' END::state, g
    FROM generate_series(1, 3000) g`,
  "CREATE INDEX ON orders (user_id, id)",
  "CREATE INDEX ON orders (total) WHERE state = 'new'",
  "CREATE INDEX ON users (upper(name))",
  "ANALYZE users, orders",
];

test("what ORMs send with constants shares its plan", async () => {
  const { plans, compare } = await openPair(manyRows);
  for (const text of [
    "SELECT * FROM orders WHERE id > 1? ORDER BY id LIMIT 20",
    "SELECT sum(total) FROM orders WHERE id BETWEEN 10? AND 20?",
    "SELECT * FROM orders WHERE (user_id, id) > (9?, ?) ORDER BY user_id, id LIMIT 5",
    "SELECT * FROM orders WHERE user_id = ANY ('{?,20}') ORDER BY id",
    "SELECT * FROM orders WHERE user_id = ANY (ARRAY[?, 20]) ORDER BY id",
    "SELECT * FROM orders WHERE state = 'new' AND total > ? ORDER BY total LIMIT 1",
    "SELECT * FROM users WHERE upper(name) = upper('u?')",
    "SELECT o.id, u.name FROM orders o JOIN users u ON u.id = o.user_id AND o.id = ?",
    "SELECT count(*) FROM (SELECT * FROM orders WHERE user_id = ?) AS anon",
    "SELECT EXISTS (SELECT FROM orders WHERE user_id = ? AND state = 'paid')",
    "WITH own AS (SELECT * FROM orders WHERE user_id = ?) SELECT max(total) FROM own",
    "UPDATE orders SET state = 'paid', total = ? WHERE user_id = ?",
    "INSERT INTO users VALUES (?, 'x', 0) ON CONFLICT (id) DO UPDATE SET level = ?",
  ]) {
    const before = plans.shared;
    for (const digit of "1234") await compare(text.replaceAll("?", digit));
    expect(plans.shared - before, text).toBe(2);
  }
});

test("so do texts that differ in arguments, patterns and other operands", async () => {
  const { plans, compare } = await openPair([
    ...manyRows,
    "CREATE TABLE visits (note text, host inet, took interval, during int4range, doc jsonb)",
  ]);
  for (const text of [
    "SELECT set_config('app.tenant', 't?', true)",
    "SELECT pg_try_advisory_xact_lock(?)",
    "SELECT * FROM users WHERE name LIKE 'u?%' ORDER BY name LIMIT 5",
    "SELECT * FROM users WHERE upper(name) LIKE upper('u?%') ORDER BY id",
    "SELECT id, total > ? AS large FROM orders WHERE user_id = 7 ORDER BY abs(total - ?), id",
    "SELECT count(*) FILTER (WHERE total > ?) FROM orders WHERE user_id = ? HAVING count(*) > ?",
    "SELECT * FROM users WHERE ('u?' IS NULL OR name = 'u?')",
    "SELECT jsonb_build_object('name', 'u?')",
    "UPDATE orders SET total = CASE WHEN id = ? THEN 1? ELSE 2? END WHERE id IN (?, 99)",
    "UPDATE orders SET total = v.total FROM (VALUES (?, 1?), (99, 2?)) v (id, total) WHERE orders.id = v.id",
    "UPDATE orders SET (total, state) = (?, 'paid') WHERE id = ?",
    "INSERT INTO visits (note) SELECT 'n?' WHERE EXISTS (SELECT FROM users WHERE id = ?)",
    `INSERT INTO visits VALUES (E'a\\\\?', '10.0.0.?', '? days', '[0,?]', E'"\\\\n?"') RETURNING *`,
  ]) {
    for (const stray of strays(text)) await compare(stray);
    const before = plans.shared;
    await compare(text.replaceAll("?", "42"));
    expect(plans.shared - before, text).toBe(1);
  }
});

test("operands that cannot be parameters keep a plan for each of their values", async () => {
  const { plans, compare } = await openPair(aRow);
  const compareAll = async (id: number): Promise<void> => {
    for (const field of ["year", "quarter", "month", "week", "day", "hour"]) {
      const grain = `date_trunc('${field}', at)`;
      await compare(`SELECT ${grain} FROM t WHERE id = ${id} GROUP BY ${grain}`);
    }
  };
  for (const id of [1, 2, 3]) await compareAll(id);
  const before = plans.shared;
  await compareAll(4);
  expect(plans.shared - before).toBe(6);
});

test("a text that computes long values of its constants is planned by itself", async () => {
  const { plans, compare } = await openPair(aRow);
  const text = "SELECT md5(repeat('x', ?))";
  for (const stray of strays(text)) await compare(stray);
  const before = plans.shared;
  for (const length of ["1000", "100000"]) await compare(text.replace("?", length));
  expect(plans.shared - before).toBe(1);
});

test("a join and a recursion that find few rows of large tables share their plans", async () => {
  const { plans, compare } = await openPair([
    "CREATE TABLE parts (id int PRIMARY KEY, parent int, name text)",
    "INSERT INTO parts SELECT g, nullif(g / 2, 0), 'p' || g FROM generate_series(1, 2500) g",
    "CREATE TABLE items (id int PRIMARY KEY, part int)",
    "INSERT INTO items SELECT g, 1 + g % 2500 FROM generate_series(1, 20000) g",
    "ANALYZE parts, items",
  ]);
  for (const text of [
    "SELECT * FROM items i JOIN parts p ON p.id = i.part WHERE i.id BETWEEN 10? AND 11? ORDER BY 1",
    `WITH RECURSIVE up AS (SELECT * FROM parts WHERE id = 200?
       UNION ALL SELECT p.* FROM up JOIN parts p ON p.id = up.parent) TABLE up`,
  ]) {
    const before = plans.shared;
    for (const digit of "1234") await compare(text.replaceAll("?", digit));
    expect(plans.shared - before, text).toBe(2);
  }
});

test("a text that reads many rows is planned by itself", async () => {
  const { plans, compare } = await openPair(manyRows);
  const isShared = async (text: string): Promise<boolean> => {
    const before = plans.shared;
    await compare(text);
    return plans.shared > before;
  };
  const ofRanges: boolean[] = [];
  const ofFilters: boolean[] = [];
  for (const bound of [10, 20, 30, 2_900, 40]) {
    ofRanges.push(await isShared(`SELECT sum(total) FROM orders WHERE id < ${bound}`));
    ofFilters.push(
      await isShared(`SELECT id FROM orders WHERE total > ${bound} ORDER BY id LIMIT 1`),
    );
  }
  expect(ofRanges).toEqual([false, false, true, false, true]);
  expect(ofFilters).not.toContain(true);
});

test("a constant becomes a parameter when it turns out to vary", async () => {
  const { plans, compare } = await openPair(aRow);
  const shared: number[] = [];
  for (const [id, b] of ["1x", "2x", "3x", "1y", "2z"]) {
    await compare(`SELECT a FROM t WHERE id = ${id} AND b = '${b}'`);
    shared.push(plans.shared);
  }
  expect(shared).toEqual([0, 0, 1, 1, 2]);
});

test.for([
  ["SELECT * FROM t WHERE id = ", "SELECT 1"],
  ["UPDATE t SET a = 5 WHERE id = ", "UPDATE 1"],
  ["DELETE FROM t WHERE b <> 'z' AND id = ", 'column "b" does not exist'],
] as const)(
  "%s… has a new plan after another node has changed the table",
  async ([text, answer]) => {
    const kv = new MemoryKv();
    const plans = new CountedPlans();
    const here = await openNode(plans, kv);
    const there = await openNode(noPlans, kv, 2);
    for (const setup of aRow) await runText(there.session, setup);
    for (const id of [7, 8, 9]) await runText(here.session, text + id);
    expect(plans.shared).toBe(1);
    await runText(there.session, "ALTER TABLE t DROP COLUMN b");
    const { results, error } = await runText(here.session, `${text}1`);
    // The plan was found, and given up when its first read showed the new catalog.
    expect(plans.shared).toBe(2);
    expect(error?.message ?? results[0]?.tag).toBe(answer);
    expect(results[0]?.columns ?? []).not.toContain("b");
  },
);

test("an unnamed statement keeps its own constants through a change of its table", async () => {
  const kv = new MemoryKv();
  const plans = new CountedPlans();
  const { session } = await openNode(plans, kv);
  const there = await openNode(noPlans, kv, 2);
  for (const setup of aRow) await runText(there.session, setup);
  const text = "SELECT * FROM t WHERE id = ";
  for (const id of [7, 8]) await runDescribedText(session, text + id);
  await session.parse("", `${text}2`, []);
  await session.sync();
  expect([plans.shared, session.describeStatement("").parameterTypeOids]).toEqual([1, []]);

  await runText(there.session, "ALTER TABLE t ALTER a SET DEFAULT 1");
  const sink = new CollectingSink(session, session.describeStatement("").columns);
  await session.bind({ portal: "", statement: "", parameterFormats: [], parameters: [] });
  await session.execute("", 0, sink, true);
  await session.sync();
  expect(sink.results[0]?.rows.map(([id]) => id)).toEqual(["2"]);

  for (const id of [7, 8]) await runDescribedText(session, text + id);
  await runText(there.session, "ALTER TABLE t DROP b, DROP at");
  const { results } = await runDescribedText(session, `${text}1`);
  expect([plans.shared, results[0]?.rows]).toEqual([2, [["1", "10"]]]);
});
