import type { SimRandom } from "#runtime/sim/sim-random.ts";
import { strayEntriesOf, type ConstrainedTables } from "#testing/nemesis/constraint-workload.ts";

const jobCount = 60;

/**
 * Workers take jobs in the ways of job libraries. A job is either in the queue or set aside, and counts its runs, each of which also
 * leaves a receipt. No key keeps two workers from doing the same.
 */
export const queue: ConstrainedTables = {
  name: "queue",
  clients: 6,
  splits: [{ table: "jobs", value: jobCount / 2 }],
  setUp: [
    "CREATE TABLE jobs (id int PRIMARY KEY, runs int NOT NULL)",
    "CREATE INDEX jobs_runs ON jobs (runs)",
    "CREATE TABLE jobs_aside (id int NOT NULL, runs int NOT NULL)",
    "CREATE TABLE receipts (job int NOT NULL, run int NOT NULL)",
    `INSERT INTO jobs SELECT g, 0 FROM generate_series(1, ${jobCount}) g`,
  ],
  violations: [
    `SELECT 'job ' || g || ' is there ' || count(id) || ' times' FROM generate_series(1, ${jobCount}) g
      LEFT JOIN (TABLE jobs UNION ALL TABLE jobs_aside) j ON id = g GROUP BY g HAVING count(id) <> 1`,
    `SELECT 'job ' || id || ' has ' || runs || ' runs and ' || coalesce(noted, 0) || ' receipts'
      FROM (TABLE jobs UNION ALL TABLE jobs_aside) j
      LEFT JOIN (SELECT job, count(*), max(run) FROM receipts GROUP BY job) r (job, noted, last) ON job = id
      WHERE (runs, runs) <> (coalesce(noted, 0), coalesce(last, 0))`,
    strayEntriesOf("jobs", "runs"),
  ],
  readShare: 0.05,
  nextChange(random, isInBlock) {
    const change = changeOfJobs(random);
    return isInBlock && random.chance(0.1) ? `SAVEPOINT s; ${change}; ROLLBACK TO s` : change;
  },
};

function changeOfJobs(random: SimRandom): string {
  const order = random.pick(["id", "id DESC", "runs"]);
  const locking = random.pick(["UPDATE SKIP LOCKED", "NO KEY UPDATE SKIP LOCKED", "UPDATE"]);
  const next = `SELECT id FROM jobs ORDER BY ${order} LIMIT ${random.pick([1, 1, 3, 10])} FOR ${locking}`;
  const run = (ids: string): string => `WITH done AS (
    UPDATE jobs SET runs = runs + 1 WHERE id = ANY (${ids}) RETURNING id, runs
  ) INSERT INTO receipts TABLE done`;
  return random.pick([
    run(`ARRAY(${next})`),
    `SELECT set_config('queue.taken', ARRAY(${next})::text, true); ${run("current_setting('queue.taken')::int[]")}`,
    `WITH taken AS (DELETE FROM jobs WHERE id IN (${next}) RETURNING *) INSERT INTO jobs_aside TABLE taken`,
    `WITH taken AS (
      DELETE FROM jobs_aside WHERE id IN (SELECT id FROM jobs_aside LIMIT 10 FOR UPDATE SKIP LOCKED) RETURNING *
    ) INSERT INTO jobs TABLE taken`,
  ]);
}
