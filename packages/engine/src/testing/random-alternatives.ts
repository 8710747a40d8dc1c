import { SimRandom } from "#runtime/sim/sim-random.ts";

const rowCount = 700;

/** Few values in each column, so that alternatives overlap. The statistics take the table for small; `ANALYZE` is the caller's. */
export const alternativesTable: readonly string[] = [
  `CREATE TABLE parts (
     a int, b bigint, c text, d varchar(8), e numeric, day date, code int UNIQUE, tags int[], hits int DEFAULT 0,
     PRIMARY KEY (a, b))`,
  "CREATE INDEX ON parts (c, e DESC)",
  "CREATE INDEX ON parts (d DESC NULLS LAST, day NULLS FIRST, a)",
  "CREATE INDEX ON parts (upper(d), b)",
  "CREATE INDEX ON parts USING gin (tags)",
  `INSERT INTO parts SELECT g / 20, g % 20, 'c' || nullif(g % 13, 12), 'd' || nullif(g % 17, 16), nullif(g % 23, 22) / 2.0,
     date '2024-01-01' + nullif(g % 29, 28), CASE WHEN g % 50 > 0 THEN g END, ARRAY[g % 90, g % 31]
   FROM generate_series(1, ${rowCount}) g`,
];

type Value = (random: SimRandom) => string;

const columns = {
  a: (random) => (random.chance(0.03) ? "3000000000" : String(random.integer(38))),
  b: (random) => String(random.integer(22)),
  c: (random) => `'c${random.integer(14)}'`,
  d: (random) => `'d${random.integer(18)}'`,
  "upper(d)": (random) => `'D${random.integer(18)}'`,
  e: (random) => (random.integer(24) / 2).toFixed(random.pick([1, 2])),
  day: (random) =>
    `${random.chance(0.1) ? "timestamp" : "date"} '2024-01-${1 + random.integer(30)}'`,
  code: (random) => String(random.integer(rowCount)),
} satisfies Record<string, Value>;

type Column = keyof typeof columns;

/** Most are those of an index. */
const keys: readonly (readonly Column[])[] = [
  ["a", "b"],
  ["a", "b", "c"],
  ["c", "e"],
  ["d", "day", "a"],
  ["upper(d)", "b"],
  ["code"],
  ["e", "day"],
];

/** Writes values as constants, or notes them as the arguments of a prepared statement. */
class Writer {
  readonly random: SimRandom;
  readonly args: string[] = [];
  readonly #parameterShare: number;

  constructor(random: SimRandom) {
    this.random = random;
    this.#parameterShare = random.pick([0, 0, 0.5, 1]);
  }

  value(column: Column): string {
    const { random } = this;
    const text = random.chance(0.02) ? "NULL" : columns[column](random);
    const isParameter = random.chance(this.#parameterShare) && !/^(timestamp|3000000)/.test(text);
    return isParameter ? `$${this.args.push(text)}` : text;
  }

  values(count: number, write: () => string): string {
    return Array.from({ length: count }, write).join(", ");
  }

  equality(column: Column): string {
    const value = this.value(column);
    return this.random.chance(0.9) ? `${column} = ${value}` : `${value} = ${column}`;
  }

  comparison(column: Column): string {
    const { random } = this;
    const value = (): string => this.value(column);
    return random.pick([
      () => this.equality(column),
      () => `${column} IN (${this.values(2 + random.integer(3), value)})`,
      () => `${column} BETWEEN ${value()} AND ${value()}`,
      () => `${column} ${random.pick(["<", "<=", ">", ">="])} ${value()}`,
      () => `${column} IS NULL`,
      () => `(${this.equality(column)} OR ${this.equality(column)})`,
      () => (column === "c" ? `c LIKE ${columns.c(random)} || '%'` : this.equality(column)),
    ])();
  }

  /** Equalities for the first columns of the key, and unless `isPlain`, anything behind them. */
  alternative(key: readonly Column[], isPlain: boolean): string {
    const { random } = this;
    const width = isPlain ? key.length : random.integer(key.length);
    const parts = key.slice(0, width).map((column) => this.equality(column));
    const next = key[width];
    if (next !== undefined) parts.push(this.comparison(next));
    if (!isPlain && random.chance(0.1)) parts.splice(random.integer(2), 0, "code % 3 = 0");
    return `(${parts.join(" AND ")})`;
  }

  alternatives(key: readonly Column[]): readonly string[] {
    const { random } = this;
    const isPlain = random.chance(0.4);
    const strangerShare = random.pick([0, 0, 0.2]);
    return Array.from({ length: random.pick([2, 3, 10, 18, 40]) }, () => {
      if (!random.chance(strangerShare)) return this.alternative(key, isPlain);
      if (random.chance(0.3)) return `tags @> '{${random.integer(95)}}'`;
      return this.alternative(random.pick(keys), isPlain);
    });
  }

  condition(key: readonly Column[]): string {
    const { random } = this;
    const [first = "a", ...rest] = key;
    const tuple = (): string => `(${key.map((column) => this.value(column)).join(", ")})`;
    const list = (column: Column, count: number): string =>
      `${column} IN (${this.values(count, () => this.value(column))})`;
    return random.pick([
      () => this.alternatives(key).join(" OR "),
      () => this.alternatives(key).join(" OR "),
      () =>
        `c ${random.pick(["LIKE", "<", ">="])} ANY (ARRAY[${this.values(3, () => this.value("c"))}]::text[])`,
      () => `(${this.alternatives(key).join(" OR ")}) AND ${this.comparison(random.pick(key))}`,
      () =>
        `${this.comparison(first)} AND (${this.alternatives(rest.length > 0 ? rest : key).join(" OR ")})`,
      () =>
        `(${key.join(", ")}) ${random.pick(["IN", "IN", "NOT IN"])} (${this.values(random.chance(0.05) ? 1_100 : random.pick([2, 12, 60]), tuple)})`,
      () =>
        Array.from(
          { length: random.chance(0.2) ? 1_000 : 12 },
          () => `${first} = ${this.value(first)}`,
        ).join(" OR "),
      () => `${list(first, 3)} AND ${list(rest[0] ?? first, random.pick([3, 400, 1_001]))}`,
    ])();
  }

  statement(): string {
    const { random } = this;
    const key = random.pick(keys);
    const way = random.pick(["", " DESC"]);
    const order = [...key.slice(random.integer(2)), "a", "b"]
      .map((column) => column + way)
      .join(", ");
    const branches = (): string =>
      this.alternatives(key)
        .map((condition, at) => `WHEN ${condition} THEN ${at}`)
        .join(" ");
    const values = (): string =>
      Array.from({ length: 12 }, (_, at) => `WHEN ${this.value("a")} THEN ${at}`).join(" ");
    return random.pick([
      () => `SELECT a, b FROM parts WHERE ${this.condition(key)}`,
      () => `SELECT count(*), sum(hits) FROM parts WHERE ${this.condition(key)}`,
      () => `SELECT a, b FROM parts WHERE ${this.condition(key)} ORDER BY ${order}`,
      () =>
        `SELECT a, b FROM parts WHERE ${this.condition(key)} ORDER BY ${order} LIMIT 7 OFFSET ${random.integer(3)}`,
      () => `SELECT min(${key[0]}), max(${key.at(-1)}) FROM parts WHERE ${this.condition(key)}`,
      () => `UPDATE parts SET hits = hits + 1 WHERE ${this.condition(key)} RETURNING a, b, hits`,
      () => `SELECT a, b, ${this.condition(key)} FROM parts`,
      () => `SELECT a, b, CASE ${branches()} END, CASE a ${values()} END FROM parts`,
    ])();
  }
}

/** Statements over `alternativesTable` whose conditions have many alternatives: with OR, as lists of rows, and in CASE. */
export function alternativesStatements(seed: number, count: number): readonly string[] {
  const random = new SimRandom(seed);
  return Array.from({ length: count }, () => {
    const writer = new Writer(random);
    const text = writer.statement();
    if (writer.args.length === 0) return [text];
    // The comment has the comparison mind the order of the rows.
    const order = text.includes("ORDER BY") ? " -- ORDER BY" : "";
    return [
      `PREPARE one AS ${text}`,
      `EXECUTE one (${writer.args.join(", ")})${order}`,
      "DEALLOCATE ALL",
    ];
  }).flat();
}
