import { Client, DatabaseError } from "pg";
import type { QueryArrayResult } from "pg";
import { describe, onTestFinished } from "vitest";
import { runScripts } from "#testing/datadriven.ts";
import { IsolationScript, showNotification, showStep } from "#testing/isolation-script.ts";
import type { IsolationSession, IsolationTarget, RunningStep } from "#testing/isolation-script.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { tagOf } from "#testing/statement-oracle.ts";

type Result = QueryArrayResult<(string | null)[]>;

const schema = "holo_isolation";

/** Sessions of a PostgreSQL that share a schema; who waits for whom is asked from beside. */
class PostgresTarget implements IsolationTarget {
  readonly #processIds = new Map<string, string>();
  readonly #clients: Client[] = [];
  #observer: Promise<Client> | undefined;

  async open(name: string): Promise<IsolationSession> {
    this.#observer ??= this.#connectObserver();
    await this.#observer;
    const client = await this.#connect();
    await client.query(`SET search_path = ${schema}`);
    await client.query("SET deadlock_timeout = '1h'");
    const { rows } = await client.query<{ pid: string }>("SELECT pg_backend_pid() AS pid");
    this.#processIds.set(name, rows[0]?.pid ?? "");
    let notified: string[] = [];
    client.on("notification", ({ processId, channel, payload = "" }) => {
      const [sender = ""] = [...this.#processIds].find(([, id]) => id === String(processId)) ?? [];
      notified.push(showNotification({ channel, payload }, sender));
    });
    const run = async (text: string, isEnding: boolean): Promise<readonly string[]> => {
      // Who closes a circle of waits is to find it, not who has waited longest.
      if (isEnding) await client.query("SET deadlock_timeout = '10ms'");
      try {
        const answer = (await client.query({ text, rowMode: "array" })) as unknown as
          | Result
          | Result[];
        const results = Array.isArray(answer) ? answer : [answer];
        return showStep(
          results.map((result) => ({ rows: result.rows, tag: tagOf(result) })),
          undefined,
        );
      } catch (error) {
        if (!(error instanceof DatabaseError)) throw error;
        return showStep([], { code: error.code ?? "", message: error.message });
      }
    };
    return {
      async run(text, isEnding) {
        const lines = await run(text, isEnding);
        const heard = notified;
        notified = [];
        return [...lines, ...heard];
      },
    };
  }

  async settle(running: readonly RunningStep[], ending: RunningStep | undefined): Promise<void> {
    await ending?.done;
    const observer = await this.#observer;
    for (;;) {
      const left = running.filter(({ isDone }) => !isDone);
      const ids = left.map(({ session }) => this.#processIds.get(session));
      const others = [...this.#processIds.values()].filter((id) => !ids.includes(id));
      // An error is told before the locks are released: its session is active until they are.
      const answer = await observer?.query<{ waits: string }>(
        `SELECT (coalesce(bool_and(cardinality(pg_blocking_pids(pid)) > 0), true) AND NOT EXISTS (
           SELECT FROM pg_stat_activity WHERE pid = ANY ($2::int[]) AND state = 'active'
         ))::text AS waits
         FROM unnest($1::int[]) AS pid`,
        [ids, others],
      );
      // Whoever has ended meanwhile was not asked about.
      if (answer?.rows[0]?.waits === "true") return;
    }
  }

  async close(): Promise<void> {
    // Whoever waits still goes on when the others are gone.
    await Promise.all(this.#clients.map((client) => client.end()));
  }

  async #connectObserver(): Promise<Client> {
    const client = await this.#connect();
    await client.query(`DROP SCHEMA IF EXISTS ${schema} CASCADE`);
    await client.query(`CREATE SCHEMA ${schema}`);
    return client;
  }

  async #connect(): Promise<Client> {
    const client = new Client({
      connectionString: oracleUrl,
      types: { getTypeParser: () => (text: string | Buffer) => text.toString() },
    });
    this.#clients.push(client);
    await client.connect();
    return client;
  }
}

describe.skipIf(oracleUrl === undefined)("PostgreSQL gives the recorded answers", () => {
  runScripts(new URL("./testdata/isolation/", import.meta.url), () => {
    const target = new PostgresTarget();
    onTestFinished(() => target.close());
    return new IsolationScript(target).answer;
  });
});
