import { SimRandom } from "#runtime/sim/sim-random.ts";

const tableCount = 4;
const keysMax = 8;
const actions = ["NO ACTION", "RESTRICT", "CASCADE", "SET NULL", "SET DEFAULT"];

/**
 * Tables that refer to each other, and to themselves, with random actions, and statements that change their rows, from
 * one seed. Rows are changed one by one, so that two systems meet the same violation first.
 */
export class RandomReferences {
  readonly #random: SimRandom;
  /** Primary keys include a reference, so that actions move rows. */
  readonly #movesRows: boolean;
  #isInBlock = false;

  constructor(seed: number, { movesRows = false } = {}) {
    this.#movesRows = movesRows;
    this.#random = new SimRandom(seed);
  }

  *setup(): Iterable<string> {
    for (let table = 0; table < tableCount; table++) {
      const keys = this.#movesRows ? "PRIMARY KEY (a, id), UNIQUE (id)" : "PRIMARY KEY (id)";
      yield `CREATE TABLE t${table} (id int, u int UNIQUE, a int DEFAULT 1, b int, v int, ${keys})`;
      if (this.#movesRows)
        yield `INSERT INTO t${table} SELECT g, g, g, g, 0 FROM generate_series(1, ${keysMax / 2}) g`;
    }
    for (let table = 0; table < tableCount; table++) {
      for (const column of ["a", "b"]) {
        const parent = this.#random.integer(tableCount);
        const target = this.#random.chance(0.3) ? "u" : "id";
        const when = this.#random.chance(0.3) ? " DEFERRABLE INITIALLY DEFERRED" : "";
        const [onDelete, onUpdate] = [this.#random.pick(actions), this.#random.pick(actions)];
        const follows = this.#movesRows && (column === "a" || this.#random.chance(0.5));
        yield `ALTER TABLE t${table} ADD FOREIGN KEY (${column}) REFERENCES t${parent} (${target}) ON DELETE ${onDelete} ON UPDATE ${follows ? "CASCADE" : onUpdate}${when}`;
        if (this.#random.chance(0.5)) yield `CREATE INDEX ON t${table} (${column})`;
      }
    }
  }

  next(): string {
    const random = this.#random;
    if (random.chance(0.1)) {
      this.#isInBlock = !this.#isInBlock;
      return this.#isInBlock ? "BEGIN" : random.chance(0.8) ? "COMMIT" : "ROLLBACK";
    }
    const table = `t${random.integer(tableCount)}`;
    const key = () => random.integer(keysMax) + 1;
    const reference = () => (random.chance(0.5) ? "NULL" : String(key()));
    const choice = random.integer(10);
    if (choice < 5) {
      return `INSERT INTO ${table} VALUES (${key()}, ${key()}, ${reference()}, ${reference()}, 0)`;
    }
    if (choice < 7) return `DELETE FROM ${table} WHERE id = ${key()}`;
    if (this.#movesRows && random.chance(0.5))
      return `UPDATE ${table} SET ${random.pick(["id", "u"])} = ${key()}, b = ${key()} WHERE id = ${key()}`;
    const column = this.#random.pick(["id", "u", "a", "b", "v"]);
    return `UPDATE ${table} SET ${column} = ${column === "id" ? key() : reference()} WHERE id = ${key()}`;
  }

  /** What all tables hold. */
  readonly state = Array.from(
    { length: tableCount },
    (_, table) => `SELECT ${table} AS t, * FROM t${table}`,
  ).join(" UNION ALL ");
}
