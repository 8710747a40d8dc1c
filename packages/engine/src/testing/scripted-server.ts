import { serialize } from "pg-protocol";
import { expect } from "vitest";
import { InvariantViolation } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { oids } from "#sql/types/builtin-types.ts";
import {
  column,
  numberedColumns,
  numberedRows,
  ScriptedSessions,
  type ScriptedStatement,
} from "./scripted-sessions.ts";
import { WireClient } from "./wire-client.ts";
import { PasswordAuthenticator } from "#pgwire/authentication.ts";
import { PgServer, type PgServerOptions } from "#pgwire/server.ts";

const statements: Readonly<Record<string, ScriptedStatement>> = {
  "select 1": { columns: [column("one", oids.int4)], rows: [[1]] },
  "select 5 rows": { columns: numberedColumns, rows: numberedRows(5) },
  "select many": { columns: numberedColumns, rows: numberedRows(20_000) },
  "select types": {
    columns: [
      column("a", oids.int4),
      column("b", oids.int8),
      column("c", oids.text),
      column("d", oids.timestamptz),
      column("e", oids.bool),
      column("f", oids.int8),
    ],
    rows: [
      [-2_147_483_648, 9_007_199_254_740_993n, "grün €", 0n, true, -7n],
      [0, -1n, "", 1_000_000n, false, null],
    ],
  },
  insert: { tag: "INSERT 0 1" },
  begin: { tag: "BEGIN", transactionStatus: "T" },
  commit: { tag: "COMMIT", transactionStatus: "I" },
  "select $1": {
    columns: [column("v", oids.text)],
    rows: [["x"]],
    parameterTypeOids: [oids.text],
  },
  fail: {
    error: new SqlError("division_by_zero", "division by zero", {
      detail: "d",
      hint: "h",
      position: 8,
      schema: "public",
      table: "t",
      column: "c",
      dataType: "int4",
      constraint: "k",
      where: "w",
    }),
  },
  "fail late": {
    columns: numberedColumns,
    rows: numberedRows(3),
    error: new SqlError("serialization_failure", "restart"),
  },
  bug: { failure: new TypeError("x is not a function") },
  "broken promise": { failure: new InvariantViolation("a value has no form") },
  sleep: { isEndless: true },
};

/** A wire server in simulated time, whose sessions answer the statements above. */
export function startServer(options: Partial<PgServerOptions> = {}) {
  const runtime = simRuntime(1);
  const sessions = new ScriptedSessions(statements);
  const server = new PgServer(runtime, sessions, {
    host: "127.0.0.1",
    port: 0,
    authenticator: new PasswordAuthenticator(runtime.random, {
      passwords: new Map([["ada", "sésame"]]),
      trustLoopback: true,
    }),
    tls: undefined,
    nodeId: 1,
    connectionsMax: () => 3,
    startupTimeoutMs: 1_000,
    messageBytesMax: 100_000,
    ...options,
  });
  const dial = (address?: string): WireClient => {
    const client = new WireClient(runtime.clock.time, address);
    server.accept(client);
    return client;
  };
  const connect = async (): Promise<WireClient> => {
    const client = dial();
    await client.send(serialize.startup({ user: "datafusion", database: "datafusion" }));
    expect(client.takeNames()).toContain("readyForQuery");
    return client;
  };
  return { runtime, sessions, server, dial, connect };
}

/** The named field of each message that has it. */
export function fields(messages: readonly object[], name: string): readonly unknown[] {
  return messages.flatMap((message) => (name in message ? [Reflect.get(message, name)] : []));
}
