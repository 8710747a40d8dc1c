import { Client, DatabaseError } from "pg";
import type { QueryArrayResult } from "pg";

/** What PostgreSQL said to one statement: text rows and tag, or the SQLSTATE. */
export interface OracleAnswer {
  readonly rows: readonly (readonly (string | null)[])[];
  readonly tag: string;
  /** Names and types of the columns. Types that users made have no number in common. */
  readonly columns: readonly string[];
  readonly code: string | undefined;
  readonly message: string | undefined;
}

/** For the extended protocol. A statement with a name is prepared once. */
export interface BoundValues {
  readonly name: string;
  readonly values: string[];
}

/** A PostgreSQL to compare with, in a schema of its own that goes when it is closed. */
export class StatementOracle {
  readonly #client: Client;
  readonly #schema: string;

  private constructor(client: Client, schema: string) {
    this.#client = client;
    this.#schema = schema;
  }

  static async open(url: string, schema: string): Promise<StatementOracle> {
    const client = new Client({
      connectionString: url,
      types: { getTypeParser: () => (text: string | Buffer) => text.toString() },
    });
    await client.connect();
    await client.query(`DROP SCHEMA IF EXISTS ${schema} CASCADE`);
    await client.query(`CREATE SCHEMA ${schema}`);
    await client.query(`SET search_path = ${schema}`);
    await client.query("SET TimeZone = 'UTC'");
    await client.query("SET client_min_messages = 'error'");
    return new StatementOracle(client, schema);
  }

  async run(text: string, bound?: BoundValues): Promise<OracleAnswer> {
    try {
      const all = (await this.#client.query({ text, rowMode: "array", ...bound })) as unknown as
        | QueryArrayResult<(string | null)[]>
        | QueryArrayResult<(string | null)[]>[];
      const result = Array.isArray(all) ? all.at(-1) : all;
      const rows = result?.rows ?? [];
      const columns = (result?.fields ?? []).map(({ name, dataTypeID }) =>
        describeColumn(name, dataTypeID),
      );
      return { rows, tag: tagOf(result), columns, code: undefined, message: undefined };
    } catch (error) {
      if (!(error instanceof DatabaseError)) throw error;
      return { rows: [], tag: "", columns: [], code: error.code, message: error.message };
    }
  }

  async close(): Promise<void> {
    await this.#client.query("ROLLBACK");
    await this.#client.query(`DROP SCHEMA IF EXISTS ${this.#schema} CASCADE`);
    await this.#client.end();
  }
}

const firstUserOid = 16_384;
const recordOid = 2_249;

/** Rows of tables are records here, and have a type for each table there. */
export function describeColumn(name: string, typeOid: number): string {
  return `${name} ${typeOid < firstUserOid && typeOid !== recordOid ? typeOid : "user's"}`;
}

/** pg takes tags apart; this puts them together again. */
export function tagOf(result: QueryArrayResult<(string | null)[]> | undefined): string {
  if (result === undefined) return "";
  const { command, rowCount } = result;
  if (command === "INSERT") return `INSERT 0 ${rowCount}`;
  if (["SELECT", "UPDATE", "DELETE", "FETCH", "MOVE"].includes(command)) {
    return `${command} ${rowCount}`;
  }
  return command;
}
