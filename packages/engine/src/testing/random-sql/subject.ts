import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { Session } from "#sql/session/protocol.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient } from "#testing/sql-client.ts";

/** The nodes whose answers are compared with PostgreSQL's. */
export interface Subject {
  /** Once for each node. */
  connect(nodeId: number): Promise<Session>;
  /** Lets time pass until the work of a session is done. */
  run<Result>(work: Promise<Result>): Promise<Result>;
  /** Call it between statements. Resolves to what has happened, none of which clients may notice. */
  disturb(): Promise<readonly string[]>;
  close(): Promise<void>;
}

export type OpenSubject = (seed: number) => Promise<Subject>;

/** Nodes that share a store in memory, without ranges or pauses. */
export function memorySubject(seed: number): Promise<Subject> {
  const [kv, runtime] = [new MemoryKv(), simRuntime(seed)];
  const clients: SqlClient[] = [];
  return Promise.resolve({
    async connect(nodeId) {
      const client = await SqlClient.open(kv, runtime, nodeId);
      clients.push(client);
      return client.connect();
    },
    run: (work) => work,
    disturb: () => Promise.resolve([]),
    async close() {
      for (const client of clients) await client.close();
    },
  });
}
