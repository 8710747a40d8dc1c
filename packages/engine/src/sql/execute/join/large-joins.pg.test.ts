import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampledCount } from "#testing/sampled.ts";

/** Large enough for the rules that ask statistics. `x`, `y` and `z` are equal, which makes estimates far too low. */
const tables = [
  "CREATE TABLE big (id int PRIMARY KEY, a int, b bigint, x int, y int, z int)",
  "CREATE INDEX ON big (a)",
  `INSERT INTO big SELECT g, nullif(g * 7 % 2100, 21), nullif(g * 11 % 2700, 33), g % 9 / 7, g % 9 / 7, g % 9 / 7
   FROM generate_series(1, 2600) g`,
  "CREATE TABLE small (LIKE big INCLUDING ALL)",
  "INSERT INTO small SELECT * FROM big WHERE id % 10 > 0 AND id < 1200",
  "ANALYZE big, small",
  "CREATE VIEW grouped AS SELECT a AS id, max(b) AS a, min(id) AS b, min(x) AS x, max(y) AS y, 0 AS z FROM big GROUP BY a",
];

/** Joins that hardly multiply rows. Each table refers to an earlier one. */
function randomJoin(random: SimRandom, count: number): string {
  const table = () => random.pick(["big", "big", "big", "small", "grouped"]);
  const tie = (at: number) =>
    `t${at}.${at < 3 ? random.pick(["id", "id", "a"]) : "id"} = t${random.integer(at)}.${random.pick(["id", "a", "b"])}`;
  const filter = () => {
    const name = `t${random.integer(count)}`;
    return random.pick([
      `${name}.x + 1 = 1 AND ${name}.y + 1 = 1 AND ${name}.z + ${name}.x = 0`,
      `${name}.x = 1`,
      `${name}.id < 300`,
      `(${name}.b IS NULL OR ${name}.y = 0)`,
      `${random.pick(["", "NOT "])}EXISTS (SELECT FROM big e WHERE e.id = ${name}.b AND e.x = 0)`,
      `(${name}.x = 0 OR EXISTS (SELECT FROM big e, small f WHERE e.b = ${name}.id AND f.id = e.a))`,
    ]);
  };
  const places = [...new Array(count).keys()];
  const conditions = [filter(), filter()];
  let from = "big t0";
  if (random.chance(0.3)) {
    const names: string[] = [];
    for (const at of places) names.splice(random.integer(at + 1), 0, `big t${at}`);
    from = names.join(", ");
    conditions.push(...places.slice(1).map(tie));
  } else {
    for (const at of places.slice(1)) {
      const more = random.chance(0.2) ? ` AND t${at}.x <= t${random.integer(at)}.y` : "";
      from += ` ${random.pick(["", "LEFT"])} JOIN ${table()} t${at} ON ${tie(at)}${more}`;
    }
  }
  const sums = places.filter(() => random.chance(0.7)).map((at) => `, sum(t${at}.b * t0.id)`);
  return `SELECT count(*)${sums.join("")} FROM ${from} WHERE ${conditions.join(" AND ")}`;
}

describe.skipIf(oracleUrl === undefined)("joins that statistics order", () => {
  let comparison: PostgresComparison;

  beforeAll(async () => {
    comparison = await PostgresComparison.open(oracleUrl ?? "");
    expect(await comparison.runAll(tables)).toEqual([]);
  });

  afterAll(() => comparison.close());

  test.each([
    [3, 24],
    [5, 12],
    [14, 6],
    [26, 2],
  ])("of %i tables give PostgreSQL's rows", { timeout: 120_000 }, async (count, queryCount) => {
    const random = new SimRandom(count);
    const queries = Array.from({ length: sampledCount(queryCount) }, () =>
      randomJoin(random, count),
    );
    expect(await comparison.runAll(queries)).toEqual([]);
  });
});
