import { Client, DatabaseError } from "pg";
import type { QueryArrayResult } from "pg";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { Session } from "#sql/session/protocol.ts";
import { MemoryKv } from "./memory-kv.ts";
import { oracleUrl } from "./postgres-oracle.ts";
import { SqlClient, runText } from "./sql-client.ts";
import { tagOf } from "./statement-oracle.ts";

type Result = QueryArrayResult<(string | null)[]>;

const errorFields = ["detail", "hint", "schema", "table", "column", "constraint"] as const;

/** All that a client is told, in lines: notices, rows and tag, or the error with its fields. */
export type Answer = readonly string[];

/** A server whose clients are listened to. */
export interface Side {
  run(text: string): Promise<Answer>;
  close(): Promise<void>;
}

function showError(
  code: string | undefined,
  message: string,
  fields: Readonly<Partial<Record<(typeof errorFields)[number], unknown>>>,
): string[] {
  const shown = errorFields.flatMap((name) =>
    fields[name] === undefined ? [] : [`  ${name}: ${String(fields[name])}`],
  );
  return [`ERROR ${code} ${message}`, ...shown];
}

/** Rows without ORDER BY come in any order. */
function showRows(text: string, rows: readonly (readonly (string | null)[])[]): string[] {
  const lines = rows.map((row) => row.map((value) => value ?? "∅").join(" | "));
  return /order by/i.test(text) ? lines : lines.sort();
}

/** PostgreSQL, in a schema of its own that goes when it is closed. */
export async function postgres(schema: string): Promise<Side> {
  const client = await connect(oracleUrl);
  await client.query(`DROP SCHEMA IF EXISTS ${schema} CASCADE`);
  await client.query(`CREATE SCHEMA ${schema}; SET search_path = ${schema}`);
  return {
    ...sideOfClient(client),
    async close() {
      await client.query("ROLLBACK");
      await client.query(`DROP SCHEMA IF EXISTS ${schema} CASCADE`);
      await client.end();
    },
  };
}

/** PostgreSQL, in a database that is there already. */
export async function postgresDatabase(name: string): Promise<Side> {
  const url = new URL(oracleUrl ?? "");
  url.pathname = name;
  return sideOfClient(await connect(url.href));
}

async function connect(connectionString: string | undefined): Promise<Client> {
  const client = new Client({
    connectionString,
    types: { getTypeParser: () => (text: string | Buffer) => text.toString() },
  });
  await client.connect();
  return client;
}

function sideOfClient(client: Client): Side {
  let notices: string[] = [];
  client.on("notice", ({ message = "", detail }) => {
    notices.push(`${message}${detail === undefined ? "" : `\n${detail}`}`);
  });
  return {
    async run(text) {
      notices = [];
      try {
        const answer = (await client.query({ text, rowMode: "array" })) as unknown as
          | Result
          | Result[];
        const last = Array.isArray(answer) ? answer.at(-1) : answer;
        return [...notices, ...showRows(text, last?.rows ?? []), tagOf(last)];
      } catch (error) {
        if (!(error instanceof DatabaseError)) throw error;
        return [...notices, ...showError(error.code, error.message, { ...error })];
      }
    },
    close: () => client.end(),
  };
}

export async function holoFusion(schema: string): Promise<Side> {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1));
  const session = await client.connect();
  await runText(session, `CREATE SCHEMA ${schema}; SET search_path = ${schema}`);
  return sideOfSession(session);
}

export function sideOfSession(session: Session): Side {
  return {
    async run(text) {
      const { results, notices, error } = await runText(session, text);
      const told = notices.map((notice) => {
        const { message, fields } = notice.error;
        return `${message}${fields.detail === undefined ? "" : `\n${fields.detail}`}`;
      });
      if (error !== undefined) {
        return [...told, ...showError(error.code, error.message, error.fields)];
      }
      const { rows = [], tag = "" } = results.at(-1) ?? {};
      const isCounted = /^(SELECT|INSERT|UPDATE|DELETE) /.test(tag);
      return [...told, ...showRows(text, rows), isCounted ? tag : (tag.split(" ")[0] ?? "")];
    },
    close: () => session.close(),
  };
}

/** Where the two sides differ, as text; undefined: nowhere. */
export async function difference(
  [oracle, subject]: readonly [Side, Side],
  text: string,
  ownText = text,
): Promise<string | undefined> {
  const expected = await oracle.run(text);
  const actual = await subject.run(ownText);
  if (actual.join("\n") === expected.join("\n")) return undefined;
  return [text, "PostgreSQL:", ...expected, "HoloFusion:", ...actual].join("\n");
}
