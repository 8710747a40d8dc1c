import { SimRandom } from "#runtime/sim/sim-random.ts";

/** Constants by the kind of their notation. A shape of texts has one kind in each place, and some change it. */
const constants = {
  small: [
    "0",
    "1",
    "2",
    "3",
    "4",
    "5",
    "6",
    "7",
    "8",
    "007",
    "100",
    "32767",
    "32768",
    "2147483647",
  ],
  large: ["2147483649", "4294967296", "9223372036854775807"],
  odd: [
    "2147483648",
    "9223372036854775808",
    "99999999999999999999",
    "0x1F",
    "1_000",
    "12abc",
    "1..2",
  ],
  decimal: ["0.5", "1.50", "3.", "1e2", "12345.678", "1e400", "2.0"],
  number: ["'1'", "'2'", "' 3 '", "'-4'", "'5x'", "''", "'99999999999'", "'1.5'", "'NaN'"],
  text: [
    "'a'",
    "'b'",
    "''",
    "'it''s'",
    "'ä😀'",
    "'too long for it'",
    "'new'",
    "'x\\y'",
    "'a b '",
    "'$1'",
    "'--'",
  ],
  array: [
    "'{1,2}'",
    "'{3}'",
    "'{}'",
    "'{4,NULL}'",
    "'{{1},{5}}'",
    "'{a}'",
    "'{70000}'",
    "'[2:2]={6}'",
  ],
  date: [
    "'2024-01-31'",
    "'2024-02-30'",
    "'now'",
    "'today'",
    "'infinity'",
    "'31.12.2024'",
    "'1/2/2024'",
  ],
  escaped: ["E'a\\\\b'", "e'it''s'", "E'\\\\\\\\'", "E''", "E'\\\\n'", "'a\\\\b'", "E'\\'x'"],
  pattern: ["'a%'", "'%a'", "'b_'", "'%'", "''", "'a\\'", "'ä%'", "'^a'", "'('", "'it''s'"],
  interval: ["'1'", "'1 day'", "'36:00:00'", "'-2 months'", "'P1D'", "'soon'", "'1 day 2 hours'"],
  address: ["'10.0.0.1'", "'::1'", "'10.0.0.0/8'", "'10.0.0.256'", "'192.168.1.7/24'"],
  special: [
    "E'a\\n'",
    "U&'\\0061'",
    "$$a$$",
    "B'101'",
    "'a'\n'b'",
    "NULL",
    "true",
    "'a'::text",
    "(1)",
    "$1",
    "'a",
  ],
} as const;

export type ConstantKind = keyof typeof constants;

/** `{kind}` is where a constant goes. */
const templates: readonly string[] = [
  "SELECT * FROM t WHERE id = {small}",
  "SELECT * FROM t WHERE id = {number}",
  "SELECT id, c FROM t WHERE id = -{small}",
  "SELECT id, c FROM t WHERE id = - {small} ",
  "SELECT id, b FROM t WHERE id = {large};",
  "SELECT a + {small} AS sum, c FROM t WHERE id = {small}",
  "SELECT {small}, {text}, {decimal} FROM t WHERE {small} = id",
  "SELECT a FROM t WHERE id = {small} AND c = {text}",
  "SELECT a FROM t WHERE id = {small} AND (b < {large} OR c <> {text})",
  "SELECT a FROM t WHERE id = {small} AND {small} = {small}",
  "SELECT a FROM t WHERE id = {small} AND 10 / (a - {small}) > {small}",
  "SELECT a FROM t WHERE id = {small} AND c LIKE {text}",
  "SELECT a FROM t WHERE id = {decimal}",
  "SELECT a FROM t WHERE id = {small} LIMIT {small}",
  "SELECT a, b FROM t WHERE id = {small} ORDER BY {small}",
  "SELECT a FROM t WHERE id = {small} + {small}",
  "SELECT c::varchar(1), {text}::varchar(2) FROM t WHERE id = {small}",
  "SELECT f FROM t WHERE id = {small} AND f < {date}",
  "SELECT f FROM t WHERE id = {small} AND f < DATE {date}",
  "SELECT nextval('numbers'), id FROM t WHERE id = {small}",
  "SELECT count(*) FROM t WHERE a = {small}",
  "SELECT id FROM t WHERE id = {small} FOR UPDATE",
  "SELECT id FROM t WHERE id = {small} /* {small} */ -- {text}",
  "SELECT v FROM k WHERE name = {text} AND number = {small}",
  "SELECT v FROM k WHERE name = {text} AND number = {number} AND v = {small}",
  "SELECT missing FROM t WHERE id = {small}",
  "SELECT a FROM t WHERE id = {small} AND c = {small}",
  "SELECT a FROM t WHERE id = {special}",
  "SELECT a FROM t WHERE c = {special} AND id = {small}",
  "SELECT a FROM t WHERE id = {odd}",
  "SELECT a FROM t WHERE id = -{odd}",
  'SELECT {text} AS "{small}" FROM t WHERE id = {small}',
  "INSERT INTO t (id, a, b) VALUES ({small}, {small}, {large})",
  "INSERT INTO t (id, a, b) VALUES ({small}, -{small}, -{small})",
  "INSERT INTO t (id, c, d) VALUES ({small}, {text}, {text})",
  "INSERT INTO t (id, e, h) VALUES ({small}, {decimal}, {small})",
  "INSERT INTO t (id, e, h) VALUES ({small}, {number}, {number}) RETURNING *",
  "INSERT INTO t (id, f, s) VALUES ({small}, {date}, {date})",
  "INSERT INTO t (id, j) VALUES ({small}, {number})",
  "INSERT INTO t (id, p, m) VALUES ({small}, {small}, {text})",
  "INSERT INTO t (id, a) VALUES ({small}, {special})",
  "INSERT INTO t (id, a) VALUES ({small}, {small}), ({small}, {small})",
  "INSERT INTO t (id, a) VALUES ({small}, {small}) ON CONFLICT (id) DO UPDATE SET a = excluded.a + {small}",
  "INSERT INTO t VALUES ({small}, {small}, {small}, {text})",
  "INSERT INTO t (id, a) VALUES ({small}, {small}, {small})",
  "INSERT INTO k VALUES ({text}, {small}, {small})",
  "UPDATE t SET a = {small} WHERE id = {small}",
  "UPDATE t SET a = a + {small}, c = {text} WHERE id = {small}",
  "UPDATE t SET a = a + -{small} WHERE id = {small} RETURNING a, c",
  "UPDATE t SET a = a / {small}, h = {small} WHERE id = {small}",
  "UPDATE t SET d = {text}, e = {decimal} WHERE id = {small}",
  "UPDATE t SET d = d || {text} WHERE id = {small}",
  "UPDATE t SET c = CASE WHEN c = {text} THEN {text} ELSE {text} END WHERE id = {small}",
  "UPDATE t SET p = {small}, m = {text} WHERE id = {small}",
  "UPDATE t SET id = {small} WHERE id = {small}",
  "UPDATE t SET f = f + {small}, s = {date} WHERE id = {small}",
  "UPDATE t SET a = {special} WHERE id = {small}",
  "UPDATE k SET v = v * {decimal} WHERE name = {text} AND number = {small}",
  "DELETE FROM t WHERE id = {small}",
  "DELETE FROM t WHERE id = {small} AND a > {small} RETURNING id",
  "DELETE FROM k WHERE name = {text} AND number = {small}",
  "SELECT * FROM q WHERE id = {small}",
  "SELECT * FROM o WHERE a = {small}",
  "SELECT * FROM o WHERE a IN ({small}, {small}, {small})",
  "SELECT id FROM o WHERE id IN ({small}, {number}, {large}) OR id = 1{small}",
  "SELECT id FROM o WHERE a IN ({small}, {small}) AND b NOT IN ({small}, {large}) AND c IN ({text}, {text})",
  "SELECT id FROM o WHERE a = {small} AND b BETWEEN {small} AND {large} AND day BETWEEN {date} AND {date}",
  "DELETE FROM o WHERE id IN ({small}, 10{small})",
  "SELECT id, a FROM o WHERE a >= {small} AND a < {small}",
  "SELECT id, a FROM o WHERE a > {small} AND a > {large} OR id = {small}",
  "SELECT id FROM o WHERE b BETWEEN {small} AND {large} ORDER BY a DESC, id",
  "SELECT id FROM o WHERE a = {small} ORDER BY id LIMIT {small} OFFSET {small}",
  "SELECT a, count(*), max(c) || {text} FROM o WHERE c <> {text} GROUP BY a HAVING count(*) > {small}",
  "SELECT o.id, t.a, {text} AS x FROM o JOIN t ON t.id = o.a WHERE o.id > {small} AND t.a = {small}",
  "SELECT o.id, t.a FROM o LEFT JOIN t ON t.id = o.a AND t.a = {small} WHERE o.a = {small} AND t.a = {small}",
  "SELECT id FROM o WHERE a IN (SELECT id FROM t WHERE a = {small}) AND c = {text}",
  "SELECT id, (SELECT max(a) FROM t WHERE t.id = o.a) FROM o WHERE id < {small}",
  "SELECT id FROM o WHERE lower(c) = {text} AND day::text > {text}",
  "SELECT id FROM o WHERE day >= {date} AND day < {date}",
  "SELECT id FROM o WHERE day = {date} FOR UPDATE",
  "SELECT id FROM o WHERE a IN ({small}, {small}) AND NOT (a = {small} AND b = {large})",
  "SELECT DISTINCT a FROM o WHERE b > {decimal} UNION SELECT a FROM t WHERE id = {small}",
  "WITH w AS (SELECT * FROM o WHERE a = {small}) SELECT id FROM w WHERE id > {small}",
  "SELECT sum(b / {small}) FROM o WHERE b % {small} = {small}",
  "SELECT oid::int > {small}, relname FROM pg_class WHERE relname = {text}",
  "UPDATE o SET b = b + {small} WHERE a = {small}",
  "UPDATE o SET c = {text} WHERE b < {small} AND c = {text} RETURNING id",
  "UPDATE o SET b = t.a FROM t WHERE t.id = o.a AND o.b = {small}",
  "DELETE FROM o WHERE a = {small} AND b > {small}",
  "INSERT INTO o (id, a, b, c) VALUES ({small}, {small}, {small}, {text}), ({small}, {small}, {large}, {text})",
  "INSERT INTO o (a, b) VALUES ({small}, {small}) RETURNING a, b, c, day",
  "INSERT INTO o (a) SELECT a + {small} FROM t WHERE id = {small}",
  "SELECT a FROM t WHERE id = {small} AND h <> {small}::smallint",
  "SELECT id FROM t WHERE id = {small} AND m = {text}",
  "SELECT id FROM t WHERE id = {small} AND upper(c) = upper({text}) AND j @> {number}",
  "SELECT id FROM t WHERE id = {small} AND j ->> {text} IS DISTINCT FROM {text}",
  "SELECT id FROM ahead WHERE a = ANY ({array}) ORDER BY id",
  "SELECT id FROM o WHERE a = {small} AND c <> ALL ({array}) ORDER BY id",
  "SELECT id FROM o WHERE id = ANY (ARRAY[10{small}, {number}]) ORDER BY id",
  "SELECT id FROM o WHERE a = ANY (ARRAY[{small}, {small}]::smallint[]) ORDER BY id",
  "SELECT id FROM ahead WHERE (a, b) > ({small}, {number}) ORDER BY a, b, id LIMIT 3",
  "SELECT id FROM o WHERE (a, b) IN (({small}, {small}), ({small}, {large})) ORDER BY id",
  "SELECT EXISTS (SELECT FROM ahead WHERE a = {small} AND 10 / (b - {small}) > 1)",
  "SELECT count(*) FROM (SELECT a, {small} AS n FROM o WHERE a = {small}) s WHERE n > {small}",
  "SELECT id, (SELECT count(*) FROM o WHERE o.a = t.id AND b > {small}) FROM t WHERE id = {small}",
  "SELECT o.id, q.a FROM o FULL JOIN q ON q.id = o.a AND q.a = {small} ORDER BY 1, 2",
  "SELECT a + {small} FROM o WHERE a + {small} > {small} GROUP BY a + {small} ORDER BY 1",
  "WITH RECURSIVE r AS (SELECT id FROM q WHERE id = {small} UNION SELECT q.id FROM q JOIN r ON q.id = r.id + {small}) TABLE r",
  "WITH gone AS (DELETE FROM k WHERE name = {text} AND number = {small} RETURNING v) SELECT sum(v) FROM gone WHERE v > {small}",
  "INSERT INTO t (id, a) VALUES ({small}, 1) ON CONFLICT (id) DO UPDATE SET h = {small} WHERE t.a < {small}",
  "INSERT INTO t (id, c, a) VALUES ({small}, {text}, 5) ON CONFLICT (c) WHERE a = {small} DO NOTHING",
  "UPDATE t SET n = {array} WHERE id = {small} RETURNING n",
  "UPDATE t SET n = ARRAY[{small}, {number}] WHERE id = {small} RETURNING n",
  "UPDATE t SET c = {escaped} WHERE id = {small} RETURNING c, length(c)",
  "UPDATE t SET took = {interval}, days = {interval} WHERE id = {small} RETURNING took, days",
  "UPDATE t SET took = {interval}, host = {address} WHERE id = {small} RETURNING took, host",
  "UPDATE t SET (a, c) = ({small}, {text}) WHERE id = {small} RETURNING a + {small}, c",
  "UPDATE t SET a = greatest(a, {small}), c = coalesce(nullif({text}, 'a'), c) WHERE id = {small} RETURNING *",
  "UPDATE t SET a = v.a FROM (VALUES ({small}, {small}), (10{small}, 5)) v (id, a) WHERE t.id = v.id",
  "UPDATE t SET j = jsonb_build_object({text}, {small}, 'b', {text}) WHERE id = {small} RETURNING j",
  "INSERT INTO t (id, c, f) SELECT {small}, {text}, {date} WHERE NOT EXISTS (SELECT FROM t WHERE id = {small})",
  "SELECT set_config('app.user', {text}, false), current_setting('app.user')",
  "SELECT pg_typeof({text}), pg_column_size({text}), concat({text}, {small})",
  "SELECT substr({text}, {small}), 10 / {small}, {small} + {small} FROM t WHERE id = {small}",
  "SELECT f + interval {interval}, DATE {date} - interval {interval} DAY FROM t WHERE id = {small}",
  "SELECT id FROM t WHERE id < {small} AND c ~ {pattern} ORDER BY abs(a - {small}), 1",
  "SELECT number FROM k WHERE name LIKE {pattern} ORDER BY 1",
  "SELECT number FROM k WHERE ({text} = '' OR name = {text}) AND {small} <> 0 AND 10 / (v - 1) > 0 ORDER BY 1",
  "SELECT id FROM o WHERE id IN (10{small}, 11{small}) ORDER BY CASE id WHEN 10{small} THEN 0 ELSE 1 END, id",
  "SELECT a, count(*) FILTER (WHERE b > {small}) FROM o WHERE a = {small} GROUP BY {small}",
  "SELECT {small} FROM t WHERE id = {small} GROUP BY ({small}, 1) ORDER BY {small}",
  "SELECT x FROM unnest(ARRAY[{small}, {number}]) x JOIN t ON id = x WHERE 1 / coalesce({small}, 1) >= 0",
  "UPDATE t SET a = {small} WHERE id = {small}; SELECT a FROM t WHERE id = {small}",
];

/** Statements that change what later ones mean, and what ends that. */
const changes: readonly (readonly [string, string])[] = [
  ["BEGIN", "COMMIT"],
  ["BEGIN", "ROLLBACK"],
  ["BEGIN ISOLATION LEVEL READ COMMITTED", "COMMIT"],
  ["BEGIN READ ONLY", "COMMIT"],
  ["BEGIN; SAVEPOINT s", "ROLLBACK TO s; COMMIT"],
  ["SET DateStyle = 'German, DMY'", "RESET DateStyle"],
  ["SET TimeZone = 'Asia/Tokyo'", "RESET TimeZone"],
  ["SET search_path = other, public", "RESET search_path"],
  ["ALTER TABLE t ADD COLUMN extra int DEFAULT 7", "ALTER TABLE t DROP COLUMN extra"],
  ["CREATE TEMPORARY TABLE k (name text, number int, v text)", "DROP TABLE pg_temp.k"],
];

/** How much is read of `ahead` may differ: a plan that has run before knows how far to read for a limit. */
const counters: readonly string[] = [
  "SELECT relname, seq_scan, idx_scan, n_tup_ins, n_tup_upd, n_tup_del FROM pg_stat_user_tables WHERE relname <> 'ahead' ORDER BY 1, 2, 3",
  "SELECT indexrelname, idx_scan, idx_tup_read FROM pg_stat_user_indexes WHERE relname <> 'ahead' ORDER BY 1, 2, 3",
  "SELECT xact_commit, xact_rollback FROM pg_stat_database WHERE datname = current_database()",
];

/** Texts of few shapes and many constants, from one seed. */
export class RandomLiterals {
  static readonly setup: readonly string[] = [
    "CREATE SEQUENCE numbers",
    "CREATE DOMAIN positive AS int CHECK (value > 2)",
    "CREATE TYPE mood AS ENUM ('a', 'b', 'new')",
    `CREATE TABLE t (id int PRIMARY KEY, a int DEFAULT 1, b bigint, c text, d varchar(5), e numeric(6,2), f date,
      h smallint, j jsonb, s timestamptz, p positive, m mood, n smallint[], took interval, days interval day, host inet,
      CHECK (a <> 6))`,
    "CREATE TABLE k2 (id int PRIMARY KEY)",
    "INSERT INTO k2 SELECT generate_series(0, 100)",
    "CREATE UNIQUE INDEX t_c ON t (c) WHERE a = 5",
    "CREATE TABLE k (name text, number bigint, v int NOT NULL, PRIMARY KEY (name, number))",
    `CREATE TABLE o (id serial PRIMARY KEY, a int REFERENCES k2 ON DELETE CASCADE, b bigint DEFAULT 5, c text DEFAULT 'a',
      day date DEFAULT '2024-01-31')`,
    "CREATE INDEX o_a ON o (a, b)",
    "INSERT INTO o (id, a, b) SELECT 100 + g, g % 8, g % 5 FROM generate_series(1, 40) g",
    "CREATE TABLE ahead AS TABLE o",
    "CREATE INDEX ahead_a ON ahead (a, b)",
    "CREATE TABLE q (id int PRIMARY KEY, a int)",
    "CREATE UNIQUE INDEX q_some ON q (id) WHERE id > 3",
    "INSERT INTO q SELECT g, g FROM generate_series(1, 8) g",
    "CREATE SCHEMA other",
    "CREATE TABLE other.t (id text PRIMARY KEY, a text, b int, c int)",
    "INSERT INTO t (id, a, c, f) SELECT g, g, 'a', '2024-01-01' FROM generate_series(1, 5) g",
    "INSERT INTO other.t SELECT g::text, 'a', g, g FROM generate_series(1, 6) g",
    "INSERT INTO k SELECT 'a', g, g FROM generate_series(1, 6) g",
  ];

  readonly #random: SimRandom;
  #templates: readonly string[] = [];
  #end: string | undefined;

  constructor(seed: number) {
    this.#random = new SimRandom(seed);
  }

  next(): string {
    const random = this.#random;
    if (random.chance(0.02)) return random.pick(counters);
    if (this.#end !== undefined && random.chance(0.1)) {
      const end = this.#end;
      this.#end = undefined;
      return end;
    }
    if (this.#end === undefined && random.chance(0.03)) {
      const [change, end] = random.pick(changes);
      this.#end = end;
      return change;
    }
    // A few at a time, so that they come again before the catalog changes.
    if (this.#templates.length === 0 || random.chance(0.02)) {
      this.#templates = Array.from({ length: 5 }, () => random.pick(templates));
    }
    return random.pick(this.#templates).replaceAll(/\{(\w+)\}/g, (_, kind: string) => {
      const isOther = random.chance(0.03);
      const kinds = Object.keys(constants) as ConstantKind[];
      return random.pick(constants[isOther ? random.pick(kinds) : (kind as ConstantKind)]);
    });
  }
}
