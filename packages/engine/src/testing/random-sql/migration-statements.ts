import type { SimRandom } from "#runtime/sim/sim-random.ts";

/** Counters with ids up to this one are never deleted. */
export const lastingCount = 12;

/** Only `id` and `n` of the counters are accounted for. The other columns are there to be constrained. */
export const migratedSchema = [
  "CREATE DOMAIN grade AS int",
  "CREATE TABLE owners (id int PRIMARY KEY, v int)",
  "CREATE TABLE counters (id int PRIMARY KEY, n int NOT NULL, k int, g grade, owner int, copied bool DEFAULT false)",
  "CREATE TABLE notes (id serial PRIMARY KEY, owner int REFERENCES owners ON DELETE SET NULL DEFERRABLE)",
  "INSERT INTO owners SELECT generate_series(1, 5)",
  `INSERT INTO counters SELECT g, 0, g, 1 FROM generate_series(1, ${lastingCount}) g`,
];

export interface ClientStatement {
  readonly text: string;
  /**
   * `raises`: each row has the id of a counter that is one higher now, or new with 1. `deletes`: of one that is gone. `counts`: there
   * is a row for each lasting counter.
   */
  readonly effect?: "raises" | "deletes" | "counts";
}

/** `newId` has not been used before. */
export function clientStatement(random: SimRandom, newId: number): ClientStatement {
  const id = 1 + random.integer(lastingCount);
  const owner = 1 + random.integer(5);
  const k = random.pick([newId, newId, newId, 0, "NULL"]);
  const g = random.pick([1, 1, 1, 0]);
  const lasting = `id <= ${lastingCount}`;
  const where = random.pick([
    `id = ${id}`,
    `id % 6 = ${owner}`,
    `owner = ${owner}`,
    `id IN (${id}, ${owner})`,
  ]);
  const raise = `UPDATE counters SET n = n + 1 WHERE ${where} RETURNING id::int`;
  const insert = "INSERT INTO counters (id, n, k, g, owner) VALUES";
  const raising = [
    raise,
    `UPDATE counters SET n = n + 1, k = ${k}, g = ${g}, owner = ${owner} WHERE id = ${id} RETURNING id::int`,
    `UPDATE counters c SET n = n + 1 FROM pg_sleep(0.3) WHERE c.id = ${id} RETURNING c.id::int`,
    `${insert} (${newId}, 1, ${k}, ${g}, ${owner}) RETURNING id::int`,
    `${insert} (${id}, 1, ${newId}, 1, NULL) ON CONFLICT (id) DO UPDATE SET n = counters.n + 1 RETURNING id::int`,
    `WITH gone AS (DELETE FROM owners WHERE id = ${owner}) ${raise}`,
    `EXECUTE raise (${id})`,
  ];
  const counting = [
    `SELECT id::int FROM counters WHERE ${lasting}`,
    `SELECT id::int FROM counters WHERE n >= 0 AND id + 0 <= ${lastingCount}`,
    `SELECT id::int FROM counters WHERE ${lasting} FOR KEY SHARE`,
    `SELECT id::int FROM pg_sleep(0.3), counters WHERE ${lasting}`,
  ];
  const others = [
    `UPDATE counters SET k = ${k} WHERE id = ${id}`,
    `EXPLAIN ANALYZE UPDATE counters SET owner = ${owner} WHERE ${where}`,
    `INSERT INTO owners (id) VALUES (${owner}) ON CONFLICT DO NOTHING`,
    `INSERT INTO owners (id) VALUES (${owner})`,
    `UPDATE owners SET v = ${newId} WHERE id = ${owner}`,
    `DELETE FROM owners WHERE id = ${owner}`,
    `INSERT INTO notes (owner) VALUES (${owner})`,
    "SET CONSTRAINTS ALL DEFERRED",
    `CREATE TEMP TABLE own_${newId} ON COMMIT DROP AS SELECT id FROM counters WHERE id = ${id}`,
    `CREATE TEMP TABLE own_${newId} (a int)`,
  ];
  const draw = random.float();
  if (draw < 0.45) return { text: random.pick(raising), effect: "raises" };
  if (draw < 0.55) return { text: random.pick(counting), effect: "counts" };
  if (draw < 0.95) return { text: random.pick(others) };
  return { text: `DELETE FROM counters WHERE NOT ${lasting} RETURNING id::int`, effect: "deletes" };
}

export const preparedStatement =
  "PREPARE raise (int) AS UPDATE counters SET n = n + 1 WHERE id = $1 RETURNING id::int";

export interface Migration {
  readonly steps: readonly string[];
  /** Comes before the steps, and outside of their block. */
  readonly repair?: string;
  /** Others would meet the states between its steps. */
  readonly needsBlock?: true;
  /** Finds no rows from its success on. */
  readonly violations?: string;
  readonly undo?: string;
}

export function orphansOf(table: string): string {
  return `SELECT id::int FROM ${table} WHERE owner IS NOT NULL AND owner NOT IN (SELECT id FROM owners)`;
}

/** `name` is new. Several of these may run at the same time. */
export function migration(random: SimRandom, name: string): Migration {
  const alter = "ALTER TABLE counters";
  const integer = random.pick(["int", "bigint"]);
  const indexed = random.pick([
    "counters (n)",
    "counters (owner, k)",
    "counters (g) WHERE n % 2 = 0",
    "notes (owner)",
    "owners (v)",
  ]);
  const index = {
    steps: [`CREATE INDEX ${name} ON ${indexed}`],
    undo: `DROP INDEX IF EXISTS ${name}`,
  };
  const repairsFirst = random.chance(0.5);
  const repaired = (repair: string, step: string) =>
    repairsFirst ? { repair, steps: [step] } : { steps: [repair, step] };
  const constraint = (values: string, definition: string, violations: string): Migration => ({
    ...repaired(`UPDATE counters SET ${values}`, `${alter} ADD CONSTRAINT ${name} ${definition}`),
    violations,
    undo: `${alter} DROP CONSTRAINT ${name}`,
  });
  const timing = random.pick(["", "DEFERRABLE", "INITIALLY DEFERRED"]);
  const action = random.pick(["SET NULL", "NO ACTION"]);
  return random.pick<Migration>([
    index,
    index,
    { steps: index.steps },
    { steps: [...index.steps, `REINDEX ${random.pick([`INDEX ${name}`, "TABLE counters"])}`] },
    constraint(
      "k = -id WHERE k = 0",
      "CHECK (k <> 0)",
      "SELECT id::int FROM counters WHERE k + 0 = 0",
    ),
    constraint(
      "k = -id WHERE k = 0",
      `UNIQUE (k) ${timing}`,
      "SELECT k::int + 0 FROM counters GROUP BY 1 HAVING count(k) > 1",
    ),
    constraint(
      `owner = NULL WHERE id IN (${orphansOf("counters")})`,
      `FOREIGN KEY (owner) REFERENCES owners ON DELETE ${action} ${timing}`,
      orphansOf("counters"),
    ),
    {
      steps: [
        "UPDATE counters SET g = 1 WHERE g = 0",
        `ALTER DOMAIN grade ADD CONSTRAINT ${name} CHECK (VALUE > 0)`,
      ],
      violations: "SELECT id::int FROM counters WHERE g = 0",
      undo: `ALTER DOMAIN grade DROP CONSTRAINT ${name}`,
    },
    {
      steps: [`${alter} ADD ${name} int GENERATED ALWAYS AS (g + 1) STORED`],
      violations: `SELECT id::int FROM counters WHERE ${name} IS DISTINCT FROM g + 1`,
      undo: `${alter} DROP ${name}`,
    },
    {
      steps: [`${alter} ADD ${name} serial UNIQUE`],
      violations: `SELECT FROM counters HAVING count(DISTINCT ${name} + 0) < count(*)`,
      undo: `${alter} DROP ${name}`,
    },
    { steps: [`${alter} ALTER ${random.pick(["n", "id", "k"])} TYPE ${integer}`] },
    { steps: [`ALTER TABLE ${random.pick(["owners", "notes"])} ALTER id TYPE ${integer}`] },
    {
      steps: [`${alter} ADD ${name} int DEFAULT 1`, `UPDATE counters SET ${name} = 2`],
      violations: `SELECT id::int FROM counters WHERE id <= ${lastingCount} AND ${name} = 1 AND NOT copied`,
    },
    { steps: ["TRUNCATE notes"] },
    {
      steps: [
        `${alter} DROP CONSTRAINT counters_pkey`,
        `${alter} ADD ${name} uuid DEFAULT gen_random_uuid() UNIQUE`,
        `${alter} ADD PRIMARY KEY (id)`,
      ],
      needsBlock: true,
      violations: `SELECT id::int FROM counters WHERE ${name}::text IS NULL`,
      undo: `${alter} DROP ${name}`,
    },
    {
      // Each of these reads what the one before has staged.
      steps: [
        `${alter} ALTER id TYPE ${integer} USING id + 0`,
        ...index.steps,
        `${alter} ADD ${name}_sum int GENERATED ALWAYS AS (g + 1) STORED`,
        `${alter} ALTER n TYPE ${integer} USING n + 0, ADD CHECK (n >= 0)`,
        `CREATE UNIQUE INDEX ON counters (${name}_sum, id)`,
      ],
      needsBlock: true,
      violations: `SELECT id::int FROM counters WHERE ${name}_sum IS DISTINCT FROM g + 1`,
      undo: `${alter} DROP ${name}_sum`,
    },
    {
      steps: [
        ...index.steps,
        "SAVEPOINT m",
        `${alter} ALTER k TYPE ${integer} USING k + 0`,
        "ROLLBACK TO m",
      ],
      needsBlock: true,
    },
    {
      steps: [
        `${alter} ADD copy int`,
        "UPDATE counters SET copy = n",
        `${alter} DROP n`,
        `${alter} RENAME copy TO n`,
      ],
      needsBlock: true,
    },
    {
      steps: [
        "LOCK TABLE counters",
        `CREATE TABLE ${name} AS SELECT id, n, k, g, owner FROM counters`,
        "TRUNCATE counters",
        `INSERT INTO counters (id, n, k, g, owner, copied) SELECT *, true FROM ${name}`,
        `DROP TABLE ${name}`,
      ],
      needsBlock: true,
    },
  ]);
}
