import { expect, onTestFinished, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampledCount } from "#testing/sampled.ts";

/** A parent has as many children as its id says, around what one short read takes. The others make the index worth a search. */
const tables = [
  "CREATE TABLE parent AS SELECT unnest('{0, 1, 2, 3, 63, 64, 65, 200, NULL}'::int[]) AS id",
  "CREATE TABLE child (id int PRIMARY KEY, parent int, rank int, n int, t text)",
  "CREATE INDEX ON child (parent, rank)",
  `INSERT INTO child SELECT id * 1000 + g, id, nullif(g, 2), nullif(g * 37 % 101, 10), repeat('t', g % 3 * (1 + (id = 3)::int * 5000))
   FROM parent, generate_series(1, id) g`,
  "INSERT INTO child SELECT -g, -g FROM generate_series(1, 3000) g",
  "ANALYZE parent, child",
];

function randomQuery(random: SimRandom): string {
  const filter = random.pick([
    "true",
    "true",
    "n > 50",
    "n = 5",
    "rank > 62",
    "n < (SELECT max(rank) FROM child o WHERE o.parent = c.rank)",
  ]);
  const order = random.pick(["rank", "rank DESC", "n, id", "t DESC, id", "-id"]);
  const page = random.pick([
    "",
    "",
    "LIMIT 1",
    "LIMIT 0",
    "LIMIT 3 OFFSET 1",
    "LIMIT 64",
    "OFFSET 63",
    "LIMIT p.id / 2",
  ]);
  const found = `SELECT id, rank, n + p.id AS n, t FROM child c WHERE parent = p.id AND ${filter}`;
  const rows = random.chance(0.3) ? found : `${found} ORDER BY ${order} ${page}`;
  const aggregate = () =>
    random.pick([
      "count(*)",
      "max(rank)",
      "avg(n) FILTER (WHERE rank > 1)",
      "count(DISTINCT t)",
      "length(string_agg(upper(t), ','))",
      "sum((SELECT rank FROM child o WHERE o.id = s.id + 1))",
    ]);
  const query = random.pick([
    `SELECT id, (SELECT ${aggregate()} FROM (${rows}) s) FROM parent p`,
    `SELECT * FROM parent p, LATERAL (SELECT ${aggregate()}, ${aggregate()} FROM (${rows}) s HAVING count(*) <> 2) x`,
    `SELECT id, EXISTS (${rows}), ARRAY(SELECT n FROM (${rows}) s WHERE n % 2 = 0 ORDER BY id) FROM parent p`,
    `SELECT p.id, s.id, n FROM parent p LEFT JOIN LATERAL (${rows}) s ON true`,
    `SELECT id FROM parent p WHERE ${random.pick(["", "NOT"])} EXISTS (${rows})`,
    `SELECT id, (SELECT n FROM (${rows}) s) FROM parent p`,
  ]);
  return `SELECT q::text FROM (${query}) q ORDER BY 1`;
}

test.skipIf(oracleUrl === undefined)(
  "searches for each outer row give what PostgreSQL gives",
  async () => {
    const comparison = await PostgresComparison.open(oracleUrl ?? "");
    onTestFinished(() => comparison.close());
    const queries = Array.from({ length: sampledCount(450) }, (_, seed) =>
      randomQuery(new SimRandom(seed)),
    );
    const ownWrites = [
      "BEGIN",
      "DELETE FROM child WHERE parent = 65 AND rank < 9",
      ...queries.filter((one) => one.includes("LATERAL")),
      "END",
    ];
    const failsBehindLimit = "SELECT 1 / (3 - g) FROM generate_series(1, 500) g LIMIT 2";
    expect(
      await comparison.runAll([...tables, ...queries, failsBehindLimit, ...ownWrites]),
    ).toEqual([]);
  },
);
