import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampled, sampledCount } from "#testing/sampled.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

/** Groups of one row, of some and of a thousand; nulls in each key; keys of several lengths. `seq` is unique. */
const rows = `SELECT g,
    CASE WHEN g <= 40 THEN 100 + g / 2 WHEN g % 61 = 0 THEN NULL ELSE (g % 5) * (g % 5) * 70 - 70 END,
    nullif(repeat('k', g % 3) || g % 2, 'kk1'), g * 7919 % 6007, nullif(g * 31 % 997, 5), g % 10
  FROM generate_series(1, 6000) g`;

const columns = "id int NOT NULL, device int, kind text, seq int NOT NULL, day int, flag int";

const layouts = {
  "ascending indexes": [
    "ALTER TABLE events ADD PRIMARY KEY (id)",
    "CREATE INDEX ON events (device, seq)",
    "CREATE INDEX ON events (kind, device, day)",
    "CREATE INDEX ON events (kind)",
  ],
  "descending indexes": [
    "ALTER TABLE events ADD PRIMARY KEY (id)",
    "CREATE INDEX ON events (device DESC, seq) INCLUDE (flag)",
    "CREATE INDEX ON events (kind NULLS FIRST, day DESC NULLS LAST)",
    "CREATE UNIQUE INDEX ON events (kind DESC, device, seq DESC)",
  ],
  "the primary key": [
    "DELETE FROM events WHERE device IS NULL",
    "ALTER TABLE events ADD PRIMARY KEY (device, seq)",
    "CREATE INDEX ON events (kind, seq) WHERE flag < 9",
    "CREATE INDEX ON events (upper(kind), seq)",
  ],
} as const;

function tables(layout: keyof typeof layouts): readonly string[] {
  return [
    `CREATE TABLE events (${columns})`,
    `INSERT INTO events ${rows}`,
    ...layouts[layout],
    "CREATE TABLE watched (who int, device int, PRIMARY KEY (who, device))",
    "INSERT INTO watched SELECT w, d FROM generate_series(1, 9) w, unnest('{-70,0,101,210,999}'::int[]) d WHERE (w + d) % 4 <> 0",
    "ANALYZE events, watched",
  ];
}

const list = fc.constantFrom(
  "device IN (0, 210, 101, 210, NULL, 999)",
  "device = ANY ('{1050,-70,110}')",
  "kind IN ('0', 'kk0', 'k1')",
  "kind IN ('0', 'k1') AND device IN (0, 560)",
  "kind = '1' AND device IN (0, 560, 103)",
  "upper(kind) IN ('K0', 'KK0')",
  // More searches than are merged, and more than are made one by one.
  "device = ANY (ARRAY(SELECT generate_series(-100, 2100)))",
  "device = ANY (ARRAY(SELECT generate_series(-100, 17000)))",
);
const filter = fc.constantFrom(
  "true",
  "true",
  "flag < 9",
  "flag <> 3 AND id % 7 > 1",
  "seq > 3000",
  "seq <= 70",
  "day < 500",
);
const direction = fc.constantFrom("", " DESC");
/** Each leaves no ties. */
const order = fc.oneof(
  direction.map((way) => `seq${way}`),
  direction.map((way) => `id${way}`),
  direction.map((way) => `device${way}, seq${way}`),
  fc
    .tuple(direction, fc.constantFrom("", " NULLS FIRST", " NULLS LAST"), direction)
    .map(([way, nulls, tie]) => `day${way}${nulls}, id${tie}`),
);
const group = fc.constantFrom(
  "device",
  "device",
  "kind",
  "kind, device",
  "device, kind",
  "upper(kind)",
);
const where = fc
  .tuple(fc.oneof(fc.constant("true"), list), filter)
  .map((parts) => parts.join(" AND "));
const page = fc.constantFrom("LIMIT 1", "LIMIT 12", "LIMIT 30 OFFSET 45", "LIMIT 9 OFFSET 1500");

const bounds = fc.constantFrom(
  "seq = 4711",
  "seq = 6007",
  "seq BETWEEN 100 AND 130",
  "seq > 5980",
  "seq >= 20 AND seq < 40 AND seq < 30.5",
  "seq <= 20 AND flag < 9",
  "seq < 0",
  "day > 993",
  "day < 2",
  "kind = '0' AND day = 7",
  "kind IN ('0', 'k1') AND day BETWEEN 3 AND 9",
  "device > 0 AND seq < 9",
  "device = 101",
  "device = 110 AND seq > 3000",
  "device > 105 AND device <= 107",
);

const query = fc.oneof(
  fc
    .tuple(bounds, order, fc.constantFrom("", "LIMIT 3"))
    .map(([some, by, first]) => `SELECT * FROM events WHERE ${some} ORDER BY ${by} ${first}`),
  fc
    .tuple(fc.oneof(list, fc.constantFrom("true", "kind = '0'")), filter, order, page)
    .map(
      ([one, other, by, some]) =>
        `SELECT * FROM events WHERE ${one} AND ${other} ORDER BY ${by} ${some}`,
    ),
  fc
    .tuple(
      fc.oneof(list, fc.constantFrom("true", "kind = '0'")),
      filter,
      fc.constantFrom("seq", "day", "id"),
    )
    .map(
      ([one, other, of]) => `SELECT min(${of}), max(${of}) FROM events WHERE ${one} AND ${other}`,
    ),
  fc
    .tuple(group, direction, where, order)
    .map(
      ([on, way, some, by]) =>
        `SELECT DISTINCT ON (${on}) * FROM events WHERE ${some} ORDER BY ${on}${way}, ${by}`,
    ),
  fc
    .tuple(group, where, order, fc.constantFrom("n = 1", "n <= 3", "20 > n AND n > 17", "n < 0"))
    .map(
      ([on, some, by, numbers]) =>
        `SELECT * FROM (SELECT *, row_number() OVER (PARTITION BY ${on} ORDER BY ${by}) AS n FROM events WHERE ${some}) e
         WHERE ${numbers} ORDER BY id`,
    ),
  fc
    .tuple(
      group,
      where,
      fc.constantFrom("", ", max(seq)", ", min(day)", ", max(day)", ", min(seq), max(seq)"),
    )
    .map(([on, some, ends]) => `SELECT ${on}${ends} FROM events WHERE ${some} GROUP BY ${on}`),
  fc.tuple(group, where).map(([on, some]) => `SELECT DISTINCT ${on} FROM events WHERE ${some}`),
  fc
    .tuple(
      fc.constantFrom(
        "watched JOIN events USING (device)",
        "events JOIN watched USING (device)",
        "watched LEFT JOIN events USING (device)",
      ),
      fc.constantFrom("who = 1", "who IN (2, 3)"),
      filter,
      order,
      page,
    )
    .map(
      ([join, who, some, by, first]) =>
        `SELECT * FROM ${join} WHERE ${who} AND ${some} ORDER BY ${by}, who, device ${first}`,
    ),
);

/** Close to those queries, but other rows bear on what these give. */
const ofAllRows = [
  "SELECT * FROM (SELECT id, row_number() OVER w AS n, lead(id) OVER w FROM events WINDOW w AS (PARTITION BY device ORDER BY seq)) e WHERE n = 1 ORDER BY id",
  "SELECT id FROM events WHERE device = 0 AND kind > '' ORDER BY kind, day, id LIMIT 40",
  "SELECT id FROM events WHERE (flag < 5) = true ORDER BY flag, id LIMIT 700",
  `WITH seen AS NOT MATERIALIZED (SELECT w.device, e.seq FROM (SELECT * FROM watched WHERE who = 2) w LEFT JOIN events e USING (device))
   SELECT * FROM seen LEFT JOIN seen later ON later.device = seen.device AND later.seq > seen.seq + 5900 ORDER BY seen.seq, later.seq LIMIT 9`,
  "SELECT device, max(seq), count(*) FROM events GROUP BY 1",
  "SELECT device, max(seq) FILTER (WHERE flag = 3) FROM events GROUP BY 1",
  "SELECT device, max(seq) FROM events GROUP BY ROLLUP (1)",
  "SELECT id FROM watched w JOIN events e ON e.device = w.device AND e.flag + w.who = 9 WHERE who = 1 ORDER BY seq LIMIT 5",
  "SELECT id FROM watched w JOIN events e USING (device) JOIN watched v ON v.who = e.flag AND v.device = 0 WHERE w.who = 1 ORDER BY seq LIMIT 5",
];

const withParameters = [
  "PREPARE period (int, int) AS SELECT count(*), sum(id) FROM events WHERE seq > $1 AND seq <= $2",
  ...["5, 9", "NULL, 9", "9, 5", "0, 9000", "5990, 2147483647"].map(
    (values) => `EXECUTE period (${values})`,
  ),
  "PREPARE feed (int[], int) AS SELECT id FROM events WHERE device = ANY ($1) ORDER BY seq DESC LIMIT $2",
  ...["'{0,210}', 5", "'{0}', 5", "'{}', 5", "NULL, 5", "'{0,101}', NULL", "'{0,101}', 0"].map(
    (values) => `EXECUTE feed (${values})`,
  ),
  "PREPARE best (int) AS SELECT id FROM (SELECT id, row_number() OVER (PARTITION BY device ORDER BY seq) AS n FROM events) e WHERE n <= $1 ORDER BY id",
  "PREPARE news (int) AS SELECT id FROM watched JOIN events USING (device) WHERE who = 1 ORDER BY seq LIMIT $1",
  ...["2", "0", "-1", "NULL", "1100"].flatMap((count) => [
    `EXECUTE best (${count})`,
    `EXECUTE news (${count})`,
  ]),
  "SELECT who, (SELECT sum(id) FROM (SELECT DISTINCT ON (device) id FROM events WHERE flag = who ORDER BY device, seq) e) FROM watched WHERE device = 0 ORDER BY 1",
];

const ownWrites = [
  "BEGIN",
  "UPDATE events SET seq = seq + 8000 WHERE seq BETWEEN 300 AND 320",
  "DELETE FROM events WHERE seq < 200 OR device = 210",
  "INSERT INTO events SELECT g, g % 3 * 35, 'k0', g, g % 4, 0 FROM generate_series(7000, 7030) g",
];

/** Random queries whose plans merge searches or skip through groups. */
async function queriesForFirstRows(layout: keyof typeof layouts): Promise<string[]> {
  const session = await (await SqlClient.inMemory()).connect();
  for (const statement of tables(layout)) await runText(session, statement);
  const found: string[] = [];
  const options = { seed: layout.length, numRuns: sampledCount(2_100) };
  for (const text of new Set(await fc.sample(query, options))) {
    const { results } = await runText(session, `EXPLAIN ${text}`);
    if (/Merged Over|Skipping By/.test(results[0]?.rows.join() ?? "")) found.push(text);
  }
  await session.close();
  return found;
}

describe.skipIf(oracleUrl === undefined)(
  "plans that read the first rows of searches and groups",
  () => {
    test.for(sampled(["ascending indexes", "descending indexes", "the primary key"] as const))(
      "give PostgreSQL's rows with %s",
      { timeout: 120_000 },
      async (layout) => {
        const queries = await queriesForFirstRows(layout);
        expect(queries.length).toBeGreaterThan(sampledCount(100));
        const later = queries.splice(0, queries.length / 5);
        const comparison = await PostgresComparison.open(oracleUrl ?? "");
        try {
          const statements = [...tables(layout), ...queries, ...ofAllRows, ...withParameters];
          expect(
            await comparison.runAll([...statements, ...ownWrites, ...later, "ROLLBACK"]),
          ).toEqual([]);
        } finally {
          await comparison.close();
        }
      },
    );
  },
);

test("a list that is too long to be merged gets another plan", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  for (const statement of tables("the primary key")) await runText(session, statement);
  await runText(
    session,
    "PREPARE q (int[]) AS SELECT id FROM events WHERE device = ANY ($1) ORDER BY seq LIMIT 3",
  );
  const isMerged = async (length: number): Promise<boolean> => {
    const list = Array.from({ length }, (_, at) => at).join();
    const { results } = await runText(session, `EXPLAIN EXECUTE q ('{${list}}')`);
    return /Merged Over/.test(results[0]?.rows.join() ?? "");
  };
  expect([await isMerged(256), await isMerged(257), await isMerged(2)]).toEqual([
    true,
    false,
    true,
  ]);
  await session.close();
});

test("the first rows are found without the others being read", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  for (const statement of tables("ascending indexes")) await runText(session, statement);
  const rowsRead = async (text: string): Promise<number> => {
    const { results } = await runText(session, `EXPLAIN (ANALYZE, TIMING OFF) ${text}`);
    const line = results[0]?.rows.flat().find((one) => / on events/.test(one ?? ""));
    const [, each, loops] = /actual rows=(\d+) loops=(\d+)/.exec(line ?? "") ?? [];
    return Number(each) * Number(loops);
  };
  expect(
    await rowsRead("SELECT * FROM events WHERE device IN (0, 210, 560) ORDER BY seq DESC LIMIT 10"),
  ).toBe(10);
  expect(
    await rowsRead("SELECT DISTINCT ON (device) * FROM events ORDER BY device, seq DESC"),
  ).toBe(27);
  expect(
    await rowsRead(
      "SELECT * FROM watched JOIN events USING (device) WHERE who = 2 AND device < 1 ORDER BY seq LIMIT 5",
    ),
  ).toBe(5);
  await session.close();
});
