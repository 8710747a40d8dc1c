import { serialize } from "pg-protocol";
import { defaultKnobValues, type KnobValues } from "#base/knobs.ts";
import type { KvClient } from "#kv/api.ts";
import { PasswordAuthenticator } from "#pgwire/authentication.ts";
import { PgServer } from "#pgwire/server.ts";
import { simRuntime, type SimRuntime } from "#runtime/sim/sim-runtime.ts";
import type { SimTime } from "#runtime/sim/sim-time.ts";
import { createSessionFactory } from "#sql/session/session-factory.ts";
import { MemoryKv } from "./memory-kv.ts";
import { WireClient } from "./wire-client.ts";

/** The SQL engine over a store in memory or a simulated node, behind its wire protocol. */
export interface ServedEngine {
  readonly time: SimTime;
  readonly server: PgServer;
  connect(parameters?: Readonly<Record<string, string>>): Promise<WireClient>;
}

export async function serveEngine(
  knobs: Partial<KnobValues> = {},
  { runtime, kv }: { readonly runtime: SimRuntime; readonly kv: KvClient } = {
    runtime: simRuntime(3),
    kv: new MemoryKv(),
  },
): Promise<ServedEngine> {
  const sessions = await createSessionFactory({
    kv,
    runtime,
    nodeId: 1,
    version: "0.0.0",
    knobs: { ...defaultKnobValues(), ...knobs },
  });
  const server = new PgServer(runtime, sessions, {
    host: "127.0.0.1",
    port: 0,
    authenticator: new PasswordAuthenticator(runtime.random, {
      passwords: new Map(),
      trustLoopback: true,
    }),
    tls: undefined,
    nodeId: 1,
    connectionsMax: () => 4,
    startupTimeoutMs: 1_000,
    messageBytesMax: 4_096,
  });
  const { time } = runtime.clock;
  return {
    time,
    server,
    async connect(parameters = {}) {
      const client = new WireClient(time);
      server.accept(client);
      await client.send(
        serialize.startup({ user: "datafusion", database: "datafusion", ...parameters }),
      );
      return client;
    },
  };
}

/** What the server says to these messages: names, with tags, codes, lines and values. */
export async function exchange(
  client: WireClient,
  ...messages: readonly Buffer[]
): Promise<string[]> {
  client.take();
  await client.send(...messages);
  return client.take().map((message) => {
    const parts: unknown[] = [message.name];
    if ("text" in message) parts.push(message.text);
    if ("code" in message) parts.push(message.code);
    if ("routine" in message && message.routine !== undefined) parts.push(message.routine);
    if ("chunk" in message) parts.push(String(message.chunk));
    if ("fields" in message && Array.isArray(message.fields) && message.name === "dataRow") {
      parts.push(...message.fields);
    }
    return parts.join(" ");
  });
}
