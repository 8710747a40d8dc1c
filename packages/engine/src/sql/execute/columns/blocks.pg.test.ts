import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampledCount } from "#testing/sampled.ts";

/** The facts fill several blocks. The last has values that numbers cannot stand for, `n` has another scale in each, and `v` in each row. */
const tables = [
  `CREATE TABLE facts (id int PRIMARY KEY, s int2, i int4, b int8, m numeric(20, 2), n numeric, f float8, d date, t text, c char(3), u uuid,
     w numeric(65, 30), v numeric)`,
  `INSERT INTO facts SELECT g, nullif(g % 19 - 9, 4), nullif(g * 7919 % 301 - 50, 7),
     CASE WHEN g > 2290 THEN 9007199254740993 + g % 3 WHEN g > 1990 THEN 4503599627370496 - g % 5 ELSE nullif(g % 211, 3) END,
     CASE WHEN g = 2300 THEN 'NaN' WHEN g % 23 > 0 THEN (g * 31 % 400 - 200) / 4.0 END,
     CASE WHEN g <= 1024 THEN g % 30 WHEN g <= 2100 THEN g % 30 * 0.1 ELSE g % 30 * 1.000 END,
     CASE g WHEN 2298 THEN 'NaN' WHEN 2299 THEN 'Infinity' ELSE nullif(g % 41 - 20, 9) / (4 - g % 2 * 8)::float8 END,
     CASE WHEN g > 2295 THEN 'infinity' WHEN g % 29 > 0 THEN '1999-11-01'::date + g % 170 END,
     nullif('t' || g % 37, 't5'), 'c' || g % 3, md5(nullif(g % 50, 1)::text)::uuid,
     CASE WHEN g = 2297 THEN 1 / 3.0 ELSE nullif(g * 13 % 500 - 100, 4) / 8.0 END, round(nullif(g % 23 - 5, 2) / 4.0, g % 4 * 3)
   FROM generate_series(1, 2300) g`,
  "CREATE TABLE kinds AS SELECT * FROM facts WHERE id < 19 OR id = 2299",
  "CREATE TABLE parts AS SELECT * FROM facts WHERE id % 20 = 0 AND id < 1990",
  "UPDATE parts SET i = 1000, t = 'none', u = NULL WHERE id = 40",
  "CREATE TABLE nothing (LIKE facts)",
  "CREATE TABLE times (id serial PRIMARY KEY, tz timestamptz, ts timestamp)",
  // Each date is just before a change of one zone's offset, or before the epoch.
  `INSERT INTO times (tz, ts) SELECT at, at FROM generate_series(0, 260) g,
     unnest('{2006-10-27, 2018-11-02, 2011-12-28, 2021-04-01, 1972-01-04, 1999-12-29}'::timestamptz[]) day,
     LATERAL (SELECT day + g * interval '30 minutes' + (g % 3 - 1) * interval '1 microsecond' AS at) x`,
  "INSERT INTO times (tz, ts) VALUES (NULL, NULL)",
  `CREATE TABLE documents AS
   WITH member (m) AS (SELECT unnest(ARRAY['1', '1.0', '"a"', 'null', '[]', '["a", {"a": 1}]', '{}', '{"a": 1}',
     '{"a": {"é": 1}, "b": 2}', '{"b": 1}', '{"1": 1}', '"' || repeat('long', 30) || '"', NULL]::jsonb[]))
   SELECT CASE g WHEN 1 THEN x.m ELSE jsonb_build_object((ARRAY['a', 'b', 'a'])[g % 3 + 1], x.m, 'é', y.m, 'n', g) END AS j,
     (ARRAY['1 day', '24 hours', NULL])[g % 3 + 1]::interval AS v, nullif(repeat('x', g % 3), 'x')::bytea AS y
   FROM member x, member y, generate_series(1, 14) g`,
  "ANALYZE facts, kinds, parts",
];

const listTests = [
  "IN (1, 2, 8, 100)",
  "IN (-3, NULL, 9007199254740993)",
  "NOT IN (1, 2, 4503599627370496)",
  "NOT IN (1, NULL)",
  "= ANY ('{{1, 2}, {NULL, 8}}'::int8[])",
  "<> ALL ('{-3, 2}'::int2[])",
  "<> ALL ('{}'::int[])",
  "<> ALL (NULL::int[])",
];
const symbols = ["=", "<>", "<", "<=", ">", ">="];

/** Expressions over the columns of some of these tables. None fails. */
class Expressions {
  readonly #random: SimRandom;
  readonly #aliases: readonly string[];

  constructor(random: SimRandom, aliases: readonly string[]) {
    this.#random = random;
    this.#aliases = aliases;
  }

  column(names = "sibmndtcu"): string {
    return `${this.#random.pick(this.#aliases)}.${this.#random.pick([...names])}`;
  }

  /** An integer or a numeric. */
  number(depth = 2): string {
    const random = this.#random;
    if (depth === 0) {
      return random.chance(0.8)
        ? this.column("ssiimmnwv")
        : random.pick(["0", "(-3)", "2.5", "0.001"]);
    }
    const inner = (): string => this.number(random.integer(depth));
    return random.pick([
      inner,
      () => `(${inner()} ${random.pick(["+", "-"])} ${inner()})`,
      () => `(${inner()} * ${this.column("smnwv")})`,
      () => `(${this.column("sib")} ${random.pick(["/", "%"])} nullif(${this.column("si")}, 0))`,
      () => `(${this.column("b")} ${random.pick(["+", "-", "*"])} ${this.column("smn")})`,
      () => `CASE WHEN ${this.condition(depth - 1)} THEN ${inner()} ELSE ${inner()} END`,
      () => `abs(${inner()})`,
      () => `length(${this.column("tc")})`,
    ])();
  }

  float(): string {
    return `(${this.column("f")} ${this.#random.pick(["+", "-", "*"])} ${this.number(1)})`;
  }

  condition(depth = 2): string {
    const random = this.#random;
    const symbol = random.pick(symbols);
    if (depth > 0 && random.chance(0.4)) {
      const word = random.pick(["AND", "OR", "OR", "OR NOT"]);
      return `(${this.condition(depth - 1)} ${word} ${this.condition(depth - 1)})`;
    }
    return random.pick([
      () => `${this.number(depth)} ${symbol} ${this.number(depth)}`,
      () => `${this.number(0)} ${symbol} ${this.number(depth)}`,
      () => `${this.column("f")} ${symbol} ${this.column("fsm")}`,
      () => `${this.column("d")} + ${this.column("s")} ${symbol} ${this.column("d")}`,
      () => `${this.column("d")} ${symbol} timestamp '2000-01-05 10:00'`,
      () => `${this.column("t")} ${symbol} 't2'`,
      // PostgreSQL 15 does not sort the groups of a CUBE by a column that WHERE has fixed.
      () => `'c1 ' ${symbol} ${this.column(symbol === "=" ? "t" : "ct")}`,
      () => `${this.column("u")} ${symbol} md5('${random.integer(50)}')::uuid`,
      () => `${this.column("sib")} ${random.pick(listTests)}`,
      () => `${this.column("d")} ${random.pick(["", "NOT "])}IN ('1999-11-02', 'infinity')`,
      () => `${this.column()} IS ${random.pick(["", "NOT "])}NULL`,
    ])();
  }

  /** Equal values of it look the same. */
  key(): string {
    return this.#random.pick([
      () => this.column("sibmdtcuw"),
      () => this.column("stc"),
      () => `(${this.column("nfvw")})::text`,
      () => `date_trunc('month', ${this.column("d")})`,
      () => `${this.column("ib")} % 4`,
      () => `CASE WHEN ${this.condition(0)} THEN 'yes' ELSE ${this.column("t")} END`,
    ])();
  }

  aggregate(): string {
    const random = this.#random;
    const filter = random.chance(0.2) ? ` FILTER (WHERE ${this.condition(1)})` : "";
    return random.pick([
      () => `${random.pick(["sum", "avg"])}(${this.number()})${filter}`,
      () => `trim_scale(${random.pick(["min", "max"])}(${this.number(1)})${filter})`,
      () => `count(${random.pick(["", "DISTINCT "])}${this.column()})${filter}`,
      () => `count(DISTINCT ${this.number(1)})${filter}`,
      () => `percentile_disc(0.3) WITHIN GROUP (ORDER BY ${this.column("sibmd")} DESC)${filter}`,
      () =>
        `percentile_disc(ARRAY[0.99, NULL, 0, 0.5]) WITHIN GROUP (ORDER BY ${this.column("si")})`,
      () => `percentile_cont(0.75) WITHIN GROUP (ORDER BY ${this.column("imnf")}) + 0`,
    ])();
  }
}

function randomJoin(random: SimRandom): { readonly from: string; readonly aliases: string[] } {
  const aliases = ["x"];
  const tied = (alias: string): string => {
    const keys = Array.from({ length: random.pick([1, 1, 2]) }, () => {
      const [own, other = own] = random
        .pick(["id", "s", "i", "b", "i b", "b s", "m", "n", "d", "t", "u"])
        .split(" ");
      return `${alias}.${own} = ${random.pick(aliases)}.${other}`;
    });
    if (random.chance(0.4)) keys.push(`${alias}.id % 7 ${random.pick(symbols.slice(1))} x.s`);
    return keys.join(" AND ");
  };
  const table = (): string => random.pick(["kinds", "kinds", "parts", "parts", "parts", "nothing"]);
  let from = "facts x";
  for (const alias of ["y", "z"].slice(0, random.integer(3))) {
    from += ` ${random.pick(["", "", "LEFT", "RIGHT", "FULL"])} JOIN ${table()} ${alias} ON ${tied(alias)}`;
    aliases.push(alias);
  }
  const exists = `${random.pick(["", "NOT"])} EXISTS (SELECT FROM ${random.pick([table(), "facts"])} e WHERE ${tied("e")})`;
  const where = random.pick(["true", exists, new Expressions(random, aliases).condition()]);
  return { from: `${from} WHERE ${where}`, aliases };
}

function seeded(count: number, query: (random: SimRandom) => string): readonly string[] {
  return Array.from({ length: count }, (_, seed) => query(new SimRandom(seed)));
}

describe.skipIf(oracleUrl === undefined)("blocks give what PostgreSQL gives", () => {
  let comparison: PostgresComparison;

  beforeAll(async () => {
    comparison = await PostgresComparison.open(oracleUrl ?? "");
    expect(await comparison.runAll(tables)).toEqual([]);
  }, 60_000);

  afterAll(() => comparison.close());

  test("for the values of expressions", async () => {
    const queries = seeded(100, (random) => {
      const of = new Expressions(random, ["x"]);
      return `SELECT md5(string_agg(v::text, ',' ORDER BY id))
        FROM (SELECT id, ${random.chance(0.2) ? of.float() : of.number()} AS v FROM facts x WHERE ${of.condition()} GROUP BY 1, 2) s`;
    });
    expect(await comparison.runAll(queries)).toEqual([]);
  });

  test("for groups, distinct rows and first rows of joins", async () => {
    const queries = seeded(sampledCount(200), (random) => {
      const { from, aliases } = randomJoin(random);
      const of = new Expressions(random, aliases);
      const keys = Array.from({ length: 1 + random.integer(4) }, () => of.key());
      const places = keys.map((_, at) => at + 1).join();
      const aggregates = `count(*), ${of.aggregate()}, ${of.aggregate()}`;
      const ids = aliases.map((alias) => `${alias}.id`).join();
      const first = `${random.pick([of.number(1), of.column("fdtu")])} ${random.pick(["", "DESC", "NULLS FIRST"])}`;
      return random.pick([
        `SELECT ${aggregates} FROM ${from}`,
        `SELECT ${keys.join()}, ${aggregates} FROM ${from} GROUP BY ${places} ORDER BY ${places}`,
        `SELECT x.c, x.s, ${aggregates} FROM ${from} GROUP BY CUBE (1, 2) ORDER BY 1, 2, grouping(x.c, x.s)`,
        `SELECT DISTINCT ${of.column("sibm")}, ${of.column("dtcu")} FROM ${from}`,
        `SELECT ${ids} FROM ${from} ORDER BY ${first}, ${ids} LIMIT 150`,
      ]);
    });
    expect(await comparison.runAll(queries)).toEqual([]);
  });

  test("for pages of an order, up to the last one", async () => {
    const keys = [
      "id",
      "s",
      "b",
      "m",
      "n",
      "v",
      "w",
      "f",
      "d",
      "t",
      "u",
      "c",
      "s > 0",
      "upper(c)",
      "id / 700",
      "-f",
      "n * s",
    ];
    const queries = seeded(sampledCount(120), (random) => {
      const key = () =>
        `${random.pick(keys)} ${random.pick(["", "DESC"])} ${random.pick(["", "NULLS FIRST", "NULLS LAST"])}`;
      const order = Array.from({ length: 1 + random.integer(4) }, key).join();
      const filter = random.pick(["true", "s <> 1", "i < 0"]);
      const offset = random.pick([0, 1, 30, 200, 1_100, 2_060, 2_295]);
      return `SELECT id, t FROM facts WHERE ${filter} ORDER BY ${order}, id LIMIT 9 OFFSET ${offset}`;
    });
    expect(await comparison.runAll(queries)).toEqual([]);
  });

  test("for a sample by random(), which has the rows with the lowest numbers", async () => {
    const query = "SELECT id, t, random() r FROM facts WHERE s <> 1 ORDER BY r";
    const statements = [`shuffled AS ${query}`, `sample AS ${query} LIMIT 7`].flatMap((table) => [
      "SELECT setseed(0.5)",
      `CREATE TABLE ${table}`,
    ]);
    const check = `SELECT count(*), count(DISTINCT r) FROM sample
      JOIN (SELECT * FROM shuffled ORDER BY r LIMIT 7) first USING (id, r)`;
    expect(await comparison.runAll([...statements, check])).toEqual([]);
  });

  test("where a row fails, or would if it were not passed over", async () => {
    const values = [
      "s * 4000::int2",
      "i * 10000000",
      "b * b",
      "i / s",
      "i % s",
      "m / s",
      "f / s",
      "f * 1e308",
      "f * 1e-200 * 1e-200",
      "d - d",
      "d - i * 20000",
      "s - 32759::int2",
      "b::int",
      "(i * 1000)::int2",
      "CASE WHEN s <> 0 THEN i / s END",
      "CASE WHEN s > 99 THEN (SELECT id FROM kinds) END",
    ];
    const queries = values.flatMap((value) => [
      `SELECT min(${value}) FROM facts`,
      `SELECT count(*) FROM facts WHERE s = 0 OR ${value} >= ${value}`,
    ]);
    expect(await comparison.runAll(queries)).toEqual([]);
  });

  test("for members of documents, and for values that stay in their bytes", async () => {
    const steps = ["", "", "->'a'", "->'b'", "->'é'", "->1", "#>'{a,1}'", "#>'{}'"];
    const ends = [
      "->>'a'",
      "->'b' IS NULL",
      "#>>'{a,é}'",
      "#>>'{1,a}'",
      "#>>'{a,NULL}'",
      "?'a'",
      "::text",
      "->>(j->>'é')",
      ...["{}", '"a"', '{"a": {}}', '{"a": {"a": 1}}', '{"a": 1, "é": ["a"]}'].map(
        (part) => `@>'${part}'`,
      ),
    ];
    const keys = seeded(sampledCount(150), (random) => {
      const part = () => `(j${random.pick(steps)}${random.pick(steps)})${random.pick(ends)}`;
      return random.chance(0.5) ? part() : `format('%L %L', ${part()}, ${part()})`;
    });
    const queries = [...keys, "v::text", "y", "length(y)"].map(
      (key) =>
        `SELECT ${key}, count(*), count(DISTINCT v), count(DISTINCT j) FROM documents GROUP BY 1`,
    );
    const withParameters = [
      "PREPARE members (text, jsonb) AS SELECT j ->> $1, count(*) FROM documents WHERE NOT j @> $2 GROUP BY 1",
      `EXECUTE members ('a', '{"é": 1}')`,
      `EXECUTE members ('é', '{"b": {"a": 1}}')`,
    ];
    const ofBytes = symbols.flatMap((symbol) =>
      ["''", "'x'", "'xa'", "NULL"].flatMap((value) => [
        `SELECT count(*) FROM documents WHERE y ${symbol} ${value}`,
        `SELECT count(*) FROM documents WHERE ${value} ${symbol} y`,
      ]),
    );
    expect(await comparison.runAll([...queries, ...withParameters, ...ofBytes])).toEqual([]);
  });

  test("for searches by the string or the number of a member", async () => {
    const members = ["->>'a'", "->>'é'", "->>'n'", "->'a'->>'b'", "#>>'{a,1,a}'", "#>>'{}'"];
    const texts = [
      "a",
      "b",
      "ä",
      "",
      "1",
      "1.0",
      "01",
      "-1",
      "7",
      "[]",
      "[[1], 3]",
      "true",
      "long".repeat(30),
    ];
    const parts = ["1", "1.00", '"a"', '""', '"ä"', '{"a": 1}', '{"a": {"é": 1.0}, "b": 2}'];
    parts.push("[]", '["a"]', '[2, "ä"]', '["a", {"a": 1}]', "[[1]]", "[3.0]", "true", "null");
    const conditions = [
      ...members.flatMap((member) => texts.map((text) => `j${member} = '${text}'`)),
      ...parts.flatMap((part) => [
        `j @> '${part}'`,
        `j = '${part}'`,
        `j->'a' @> '${part}'`,
        `j->'a' = '${part}'`,
        `'${part}' @> (j->'a')`,
        `j @> '{"a": ${part}}'`,
        `j @> '{"é": ${part}, "n": 2}'`,
      ]),
      "'a' = j->>'b' OR j->>'n' = '3'",
      "j->>'a' = j->>'é'",
      "j->>'a' = y::text",
      "j->>'a' = NULL",
    ];
    const queries = [
      `INSERT INTO documents (j) SELECT jsonb_build_object('a', m) FROM jsonb_array_elements('["", "ä", -1, true, [1, "b", 2, "ä", 3], [[1], 3]]') m`,
      ...conditions.map((one) => `SELECT count(*), count(DISTINCT j) FROM documents WHERE ${one}`),
      "PREPARE search (text, text, jsonb) AS SELECT count(*) FROM documents WHERE j ->> $1 = $2 AND j @> $3",
      `EXECUTE search ('a', 'a', '{"n": 3}')`,
      `EXECUTE search ('n', '2', '{"é": "a"}')`,
      "EXECUTE search (NULL, NULL, NULL)",
    ];
    expect(await comparison.runAll(queries)).toEqual([]);
  });

  test("for each row of an outer query anew", async () => {
    const query = `SELECT id, (SELECT sum(abs(x.s - k.s)) FROM facts x WHERE x.t > k.t AND x.i < k.i + 0) FROM kinds k`;
    expect(await comparison.runAll([query])).toEqual([]);
  });

  test.each([
    "UTC",
    "America/St_Johns",
    "America/Sao_Paulo",
    "Pacific/Apia",
    "Australia/Lord_Howe",
    "Africa/Monrovia",
  ])("for days and hours in %s", async (zone) => {
    const keys = ["tz", "ts"].flatMap((name) => [
      ...["second", "minute", "hour", "day", "month"].map(
        (unit) => `date_trunc('${unit}', ${name})`,
      ),
      `${name}::date`,
      `extract(dow FROM ${name}) * 24 + extract(hour FROM ${name})`,
      `to_char(${name}, 'YYYY-MM-DD')`,
      `to_char(${name}, 'DD HH24')`,
      `${name} - date_trunc('day', ${name})`,
      `date_trunc('day', ${name} AT TIME ZONE 'Asia/Kathmandu')`,
    ]);
    const queries = keys.map((key) => `SELECT ${key}, min(ts), count(*) FROM times GROUP BY 1`);
    expect(
      await comparison.runAll([`SET TIME ZONE '${zone}'`, ...queries, "SET TIME ZONE 'UTC'"]),
    ).toEqual([]);
  });
});
