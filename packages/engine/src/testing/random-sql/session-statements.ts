import type { SimRandom } from "#runtime/sim/sim-random.ts";

/*
 * Few and simple statements, for sequences in which each changes what the next ones mean. `{a|b}` is a choice, `#` a key,
 * `«x»` a value that may travel as a parameter, and `@a` and `@b` are two schemas with the same names in them.
 */

/** More rows than a batch has. */
const rowCount = 1_300;

export function setup(tenant: string): string {
  return `CREATE SCHEMA IF NOT EXISTS @${tenant}; SET search_path = @${tenant};
    CREATE TYPE mood AS ENUM ('low', '${tenant}'); CREATE DOMAIN small AS int CONSTRAINT below CHECK (VALUE < 100);
    CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (0), (1), (2);
    CREATE TABLE t (id int PRIMARY KEY, n int, s varchar(4) DEFAULT '${tenant}', p int, at timestamp, m mood, d small);
    INSERT INTO t (id, n, p) SELECT g, g, g % 3 FROM generate_series(1, ${rowCount}) g;
    CREATE VIEW v AS SELECT id, p FROM t WHERE p < 2; CREATE MATERIALIZED VIEW kept AS SELECT max(id) FROM t`;
}

const lines = (text: string): readonly string[] => text.trim().split(/\n\s*/);

const reads = lines(`
  SELECT {*|n, s|at::text, m::text} FROM t WHERE id = «#»
  SELECT count(*), sum(id), sum(n::text::numeric), max(s), count(p), max(m)::text, max(at)::text FROM t
  SELECT id FROM t WHERE {n = «#»|s = «007»|m = «{low|a|new}»|at > «2020-01-02»|p IS NULL} ORDER BY id LIMIT 3
  SELECT count(*), sum(id) FROM {v|p|old}
  SELECT * FROM kept
  SELECT count(extra), sum(extra) FROM t
  SELECT {«150»::int::small|enum_range(NULL::mood)::text|current_schema() = '@a'|to_regclass('@a.t')::text}
  SELECT {«2020-01-02 03:00Z»::timestamptz::text|«01/02/2020»::date - 1|«1 day»::interval|«x»::bytea::text}
  SELECT current_setting('{TimeZone|search_path|transaction_read_only|DateStyle}')
  SELECT attname, format_type(atttypid, atttypmod), attnotnull FROM pg_attribute WHERE attrelid = «t»::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum`);

const writes = lines(`
  INSERT INTO t (id, n, s) VALUES («-#», «{#|8589934592}», {«007»|«longer»|NULL|DEFAULT}) {|RETURNING s|ON CONFLICT (id) DO NOTHING}
  INSERT INTO t (id, p) VALUES («#», «{1|7}») ON CONFLICT (id) DO UPDATE SET p = excluded.p
  INSERT INTO t (id, p) SELECT id + 5000, p FROM t WHERE id BETWEEN «#» AND 1300 ON CONFLICT (id) DO NOTHING
  UPDATE t SET {n = «{#|007|8589934592}»|s = «{007|longer}»|at = «2020-01-02 03:00+05»|m = «{low|a|new}»|d = «{5|150}»|extra = «1»} WHERE id = «#»
  UPDATE {t|v} SET {id = id + 100000|p = {1|2|NULL}} WHERE id BETWEEN «#» AND 1300
  DELETE FROM {t|v} WHERE id {=|>} «#»
  {DELETE FROM p WHERE id = «{1|2}»|UPDATE p SET id = 7 WHERE id = «1»|INSERT INTO p VALUES («{1|7}»)}`);

const changes = lines(`
  SET {|LOCAL} search_path = {@a|@b|@b, @a}
  SELECT set_config('search_path', «{@a|@b}», {true|false})
  SET {|LOCAL} {TimeZone = '{UTC|Asia/Tokyo}'|DateStyle = 'ISO, {DMY|MDY}'|IntervalStyle = {postgres|iso_8601}|bytea_output = {hex|escape}}
  ALTER TABLE t ALTER {n TYPE {bigint USING n::bigint|text}|s TYPE {text|varchar(4)}|at TYPE {timestamptz|timestamp}}
  ALTER TABLE t ALTER s {SET DEFAULT 'x'|DROP DEFAULT|SET NOT NULL|DROP NOT NULL}
  ALTER TABLE t {ADD extra int {|DEFAULT 3|GENERATED ALWAYS AS (id * 2) STORED}|DROP extra}
  ALTER TABLE t {ADD CONSTRAINT fk FOREIGN KEY (p) REFERENCES p {|ON DELETE CASCADE|ON UPDATE SET NULL|INITIALLY DEFERRED}|DROP CONSTRAINT fk}
  ALTER TABLE t {ADD CONSTRAINT ck CHECK (id > 0) {|NOT VALID}|DROP CONSTRAINT ck}
  {CREATE {|UNIQUE} INDEX i ON t ({n|n, s|m, id|p, id}) {|WHERE p = 1}|DROP INDEX i}
  ALTER TABLE {p RENAME TO old|old RENAME TO p}
  ALTER TYPE mood {ADD VALUE 'new' BEFORE 'low'|RENAME VALUE 'low' TO 'new'|RENAME VALUE 'new' TO 'low'}
  ALTER DOMAIN small {DROP CONSTRAINT below|ADD CONSTRAINT below CHECK (VALUE < 100)|SET DEFAULT 1|DROP DEFAULT}
  CREATE OR REPLACE VIEW v AS SELECT id, p FROM t WHERE p {<|>=} 2 {|WITH CHECK OPTION}
  REFRESH MATERIALIZED VIEW kept {||WITH NO DATA}
  TRUNCATE {t|p CASCADE}
  {CREATE TEMP TABLE p (id int PRIMARY KEY) {|ON COMMIT DELETE ROWS|ON COMMIT DROP}|DISCARD TEMP}
  ANALYZE t
  ALTER TABLE t {DROP CONSTRAINT t_pkey, ADD PRIMARY KEY ({id|p, id})|DROP CONSTRAINT t_pkey|ADD PRIMARY KEY (id)}
  ALTER TABLE t {ADD CONSTRAINT once UNIQUE (n) {|DEFERRABLE|INITIALLY DEFERRED}|DROP CONSTRAINT once}
  ALTER TABLE t {RENAME extra TO other|RENAME other TO extra|ADD extra bigint DEFAULT 2, ALTER n TYPE bigint USING id}
  {CREATE TABLE old AS SELECT * FROM t|DROP TABLE old CASCADE|INSERT INTO old (id) SELECT -id FROM t|CREATE INDEX ON old (id)}
  {MOVE {1|1100} c|FETCH 2 c|MOVE ALL c|CLOSE c}`);

const inBlocks = lines(`
  SAVEPOINT s
  ROLLBACK TO s
  RELEASE s
  SET {CONSTRAINTS ALL {IMMEDIATE|DEFERRED}|TRANSACTION READ ONLY}
  DECLARE c {NO SCROLL|SCROLL} CURSOR {||WITH HOLD} FOR SELECT id, p FROM {t|v} ORDER BY id
  {MOVE 1100 c|FETCH 2 c|MOVE ALL c}`);

/** The statements of one seed. It draws from a few of all, so that they meet each other often. */
export class SessionStatements {
  readonly #random: SimRandom;
  readonly #groups: readonly (readonly string[])[];

  constructor(random: SimRandom) {
    this.#random = random;
    const some = (all: readonly string[], length: number): readonly string[] =>
      Array.from({ length }, () => random.pick(all));
    this.#groups = [some(reads, 5), some(writes, 4), some(changes, 6)];
  }

  next(isInBlock: boolean): string {
    const random = this.#random;
    const group = isInBlock && random.chance(0.3) ? inBlocks : random.pick(this.#groups);
    return this.choose(random.pick(group));
  }

  choose(template: string): string {
    const random = this.#random;
    let text = template;
    while (text.includes("{")) {
      text = text.replace(/\{([^{}]*)\}/, (_all, choices: string) =>
        random.pick(choices.split("|")),
      );
    }
    return text.replaceAll("#", () => String(random.pick([1_103, 1_200, 1_298, 1_299])));
  }
}
