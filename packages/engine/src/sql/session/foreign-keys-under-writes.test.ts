import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { tablePrefix } from "#base/keys.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { sampled } from "#testing/sampled.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

const levels = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"];
const keyCount = 6;

/** So small that a few rows are a bulk insert, which writes ahead. */
const smallChunks = { bulkChunkRowsInitial: 5, bulkChunkRowsMin: 3, bulkChunkRowsMax: 1 };

/** What clients may be told when others change the same rows. */
const expectedErrors = ["23503", "23505", "40001", "40P01"];

/** One session's statements: they add, change and remove rows of a parent and its children. */
function nextStatement(random: SimRandom): string {
  const key = () => random.integer(keyCount) + 1;
  const child = random.pick(["indexed", "scanned"]);
  switch (random.integer(9)) {
    case 0:
    case 1:
      return `INSERT INTO parents VALUES (${key()}, 0) ON CONFLICT DO NOTHING`;
    case 2:
      return `DELETE FROM parents WHERE id = ${key()}`;
    case 3:
      return `UPDATE parents SET id = ${key()} WHERE id = ${key()}`;
    case 4:
      return `UPDATE parents SET v = v + 1 WHERE id = ${key()}`;
    case 5:
      return `DELETE FROM ${child} WHERE parent = ${key()}`;
    case 6:
      return `UPDATE ${child} SET parent = ${key()} WHERE parent = ${key()}`;
    case 7:
      return `INSERT INTO ${child} SELECT g % 3 + ${key()} FROM generate_series(1, 30) g`;
    default:
      return `INSERT INTO ${child} VALUES (${key()})`;
  }
}

test.for(sampled([1, 2]))(
  "no row is left that refers to nothing, at any isolation level (seed %i)",
  async (seed) => {
    const cluster = new SimCluster(seed);
    await cluster.bootstrap(3);
    const { time } = cluster;
    const clients = await Promise.all(
      [1, 2, 3].map((id) => SqlClient.onNode(cluster, id, smallChunks)),
    );
    const connect = async (place: number) => {
      const session = await clients[place % clients.length]?.connect();
      assert(session !== undefined, "no such node");
      return async (text: string) => runText(session, text);
    };
    const run = await connect(0);
    for (const text of [
      "CREATE TABLE parents (id int PRIMARY KEY, v int)",
      "CREATE TABLE indexed (parent int REFERENCES parents ON DELETE CASCADE)",
      "CREATE INDEX ON indexed (parent)",
      "CREATE TABLE scanned (parent int)",
    ]) {
      expect((await time.run(run(text))).error).toBeUndefined();
    }
    const tables = await time.run(
      run("SELECT oid FROM pg_class WHERE relkind = 'r' AND oid > 16383"),
    );
    for (const [oid] of tables.results[0]?.rows ?? []) {
      const { splits } = cluster.node(1).running.cluster;
      expect((await time.run(splits.splitAt(tablePrefix(Number(oid))))).kind).toBe("done");
    }
    await time.runFor(1_000);

    let isOver = false;
    const counts = new Map<string, number>();
    const unexpected: string[] = [];
    const write = async (place: number) => {
      const random = new SimRandom(seed * 100 + place);
      const runHere = await connect(place);
      while (!isOver) {
        const level = random.pick(levels);
        const texts = random.chance(0.5)
          ? [nextStatement(random)]
          : [
              `BEGIN ISOLATION LEVEL ${level}`,
              nextStatement(random),
              nextStatement(random),
              "COMMIT",
            ];
        if (texts.length === 1) await runHere(`SET default_transaction_isolation = '${level}'`);
        let code = "done";
        for (const text of texts) {
          const { error } = await runHere(text);
          if (error === undefined) continue;
          code = error.code;
          if (!expectedErrors.includes(code)) unexpected.push(`${text}: ${code} ${error.message}`);
          break;
        }
        if (code !== "done") await runHere("ROLLBACK");
        counts.set(code, (counts.get(code) ?? 0) + 1);
        await new Promise<void>((resolve) => {
          time.schedule(random.integer(5) + 1, resolve);
        });
      }
    };
    const writers = Array.from({ length: 6 }, (_, place) => write(place));
    await time.runFor(400);
    // The constraint comes while others write without it.
    const cleaning = "DELETE FROM scanned WHERE parent NOT IN (SELECT id FROM parents)";
    const adding =
      "ALTER TABLE scanned ADD FOREIGN KEY (parent) REFERENCES parents ON UPDATE CASCADE";
    for (let isAdded = false; !isAdded;) {
      await time.run(run(cleaning));
      isAdded = (await time.run(run(adding))).error === undefined;
    }
    await time.runFor(600);
    isOver = true;
    await time.run(Promise.all(writers));
    expect(unexpected).toEqual([]);
    expect(counts.get("done")).toBeGreaterThan(50);
    expect(counts.get("23503")).toBeGreaterThan(0);
    for (const child of ["indexed", "scanned"]) {
      const { results } = await time.run(
        run(`SELECT parent FROM ${child} WHERE parent NOT IN (SELECT id FROM parents)`),
      );
      expect(results[0]?.rows).toEqual([]);
    }
  },
);
