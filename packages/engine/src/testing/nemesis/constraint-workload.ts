import type { SimRandom } from "#runtime/sim/sim-random.ts";
import type { Finding } from "#testing/consistency/history.ts";
import { checkConstraints, type ConstraintRead } from "#testing/consistency/invariants.ts";
import type { SqlSession } from "./sql-session.ts";
import { required, runAll, type SplitPoint, type Workload } from "./workload.ts";

const isolationLevels = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"];

/** Tables with constraints, declared or only kept by all writers, and what clients do to them. */
export interface ConstrainedTables extends Pick<Workload, "name" | "clients" | "splits"> {
  readonly setUp: readonly string[];
  /** Queries for what breaks a constraint. Each gives a text for each such row. */
  readonly violations: readonly string[];
  /** The share of steps that look for those. A later change may remove them again. */
  readonly readShare: number;
  /** One or more statements that belong together. */
  readonly nextChange: (random: SimRandom, isInBlock: boolean) => string;
}

/** Clients change the tables at all isolation levels, and none may ever see a constraint broken. */
export class ConstraintWorkload implements Workload {
  readonly name: string;
  readonly clients: number;
  readonly splits: readonly SplitPoint[];
  readonly #tables: ConstrainedTables;
  readonly #reads: ConstraintRead[] = [];

  constructor(tables: ConstrainedTables) {
    this.name = tables.name;
    this.clients = tables.clients;
    this.splits = tables.splits;
    this.#tables = tables;
  }

  setUp(session: SqlSession): Promise<void> {
    return runAll(session, this.#tables.setUp);
  }

  async step(session: SqlSession, random: SimRandom): Promise<void> {
    const { readShare, nextChange } = this.#tables;
    const level = random.pick(isolationLevels);
    if (random.chance(readShare)) {
      await this.#read(session, level);
    } else if (random.chance(0.5)) {
      await session.statement(async (sql) => {
        await sql.run(`SET default_transaction_isolation = '${level}'`);
        return sql.run(nextChange(random, false));
      });
    } else {
      await session.transaction(async (sql) => {
        await sql.run(`SET TRANSACTION ISOLATION LEVEL ${level}`);
        for (let count = 1 + random.integer(3); count > 0; count--)
          await sql.run(nextChange(random, true));
      });
    }
  }

  async finish(session: SqlSession): Promise<void> {
    required(await this.#read(session, "SERIALIZABLE"));
  }

  check(): readonly Finding[] {
    return checkConstraints(this.#reads);
  }

  history(): readonly object[] {
    return this.#reads;
  }

  async #read(session: SqlSession, level: string) {
    const all = this.#tables.violations.join(" UNION ALL ");
    const attempt = await session.statement(async (sql) => {
      await sql.run(`SET default_transaction_isolation = '${level}'`);
      return sql.query(`SELECT violation FROM (${all}) found (violation) LIMIT 20`);
    });
    const { value, error: _, ...frame } = attempt;
    if (value !== undefined) {
      const violations = value.map(({ violation }) => String(violation));
      this.#reads.push({ ...frame, level, violations });
    }
    return attempt;
  }
}

/** The rows of a table whose column `parent` refers to an id that is not there. */
export function orphansOf(child: string, parent: string): string {
  return `SELECT '${child} ' || c.id || ' without its parent ' || c.parent FROM ${child} c
    WHERE c.parent IS NOT NULL AND NOT EXISTS (SELECT FROM ${parent} p WHERE p.id = c.parent)`;
}

/** The limit makes the first sum go by an index on the column, if there is one. The second goes by the rows. */
export function strayEntriesOf(table: string, column: string): string {
  const sum = `SELECT sum(id::numeric * (${column} + 1)) FROM`;
  return `SELECT '${table} with other rows than its index on ${column}'
    WHERE (${sum} (SELECT id, ${column} FROM ${table} ORDER BY ${column} LIMIT 1000000) entries) IS DISTINCT FROM (${sum} ${table})`;
}
