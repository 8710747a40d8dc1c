import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { SqlError } from "#base/errors.ts";
import { nodeOfProcess, processIdsPerNode } from "#base/ids.ts";
import type { Calls } from "#runtime/calls.ts";
import type {
  Cancel,
  Connection,
  Gauge,
  Listener,
  Runtime,
  Sockets,
  TlsServerOptions,
} from "#runtime/ports.ts";
import type { SessionFactory } from "#sql/session/protocol.ts";
import type { Authenticator } from "./authentication.ts";
import { PgConnection, type PgConnectionOwner } from "./connection.ts";
import { ConnectionTurns } from "./connection-turns.ts";
import { StatementCounts } from "./statement-counts.ts";

export interface PgServerOptions {
  readonly host: string;
  readonly port: number;
  readonly authenticator: Authenticator;
  readonly tls: TlsServerOptions | undefined;
  /** Whether SCRAM under TLS is also offered with channel binding. Absent: no. */
  readonly offersChannelBinding?: boolean;
  /** Clients with a session; one more gets 53300. Read at each. */
  readonly connectionsMax: () => number;
  readonly startupTimeoutMs: number;
  readonly messageBytesMax: number;
  readonly nodeId: number;
}

const cancelMethod = "pgwire.cancel";
const cancelTimeoutMs = 1_000;

/** Sockets that have not said who they are, beside those that have. */
const unknownSocketsMax = 256;

const shutdown = new SqlError(
  "admin_shutdown",
  "terminating connection due to administrator command",
);

/** Listens for PostgreSQL clients and keeps track of them. */
export class PgServer implements PgConnectionOwner {
  readonly #runtime: Runtime;
  readonly #sessions: SessionFactory;
  readonly #options: PgServerOptions;
  readonly counts: StatementCounts;
  readonly turns: ConnectionTurns;
  readonly #gauge: Gauge;
  readonly #connections = new Map<number, PgConnection>();
  readonly #admitted = new Set<PgConnection>();
  #listener: Listener | undefined;
  #lastSession = 0;
  #whenEmpty: (() => void) | undefined;
  #peers: Calls | undefined;

  constructor(runtime: Runtime, sessions: SessionFactory, options: PgServerOptions) {
    this.#runtime = runtime;
    this.#sessions = sessions;
    this.#options = options;
    this.counts = new StatementCounts(runtime.metrics);
    this.turns = new ConnectionTurns(runtime.clock);
    this.#gauge = runtime.metrics.gauge("sql_connections", "Clients with an open SQL session");
    this.#gauge.set(0);
  }

  /** Rejects with AddressInUse when the port is taken. */
  async listen(sockets: Sockets): Promise<void> {
    const { host, port } = this.#options;
    this.#listener = await sockets.listen({ host, port }, (connection) => this.accept(connection));
  }

  /** Where it listens; the port is the real one when 0 was asked for. */
  get address(): { readonly host: string; readonly port: number } | undefined {
    return this.#listener;
  }

  get connectionCount(): number {
    return this.#admitted.size;
  }

  accept(connection: Connection): void {
    if (this.#connections.size - this.#admitted.size >= unknownSocketsMax) {
      connection.destroy();
      return;
    }
    const processId = this.#nextProcessId();
    const client = new PgConnection(this.#runtime, connection, this.#sessions, this, {
      processId,
      authenticator: this.#options.authenticator,
      tls: this.#options.tls,
      offersChannelBinding: this.#options.offersChannelBinding ?? false,
      startupTimeoutMs: this.#options.startupTimeoutMs,
      messageBytesMax: this.#options.messageBytesMax,
    });
    this.#connections.set(client.processId, client);
    client.start();
  }

  #nextProcessId(): number {
    const first = this.#options.nodeId * processIdsPerNode;
    do this.#lastSession = (this.#lastSession % (processIdsPerNode - 1)) + 1;
    while (this.#connections.has(first + this.#lastSession));
    return first + this.#lastSession;
  }

  admit(connection: PgConnection): boolean {
    if (this.#admitted.size >= this.#options.connectionsMax()) return false;
    this.#admitted.add(connection);
    this.#gauge.set(this.#admitted.size);
    return true;
  }

  /**
   * From now on clients of other nodes can cancel here, and the other way round: they do it over a connection of its
   * own, which a load balancer may lead anywhere.
   */
  joinPeers(calls: Calls): void {
    this.#peers = calls;
    calls.handle(cancelMethod, (_from, payload) => {
      const reader = new ByteReader(payload);
      this.#cancelHere(reader.varint(), reader.u32() | 0);
      return Promise.resolve(new Uint8Array());
    });
  }

  /** A wrong secret is ignored without a word, as the protocol asks. */
  cancel(processId: number, secret: number): void {
    const node = nodeOfProcess(processId);
    if (node === this.#options.nodeId) {
      this.#cancelHere(processId, secret);
      return;
    }
    const request = new ByteWriter(16)
      .varint(processId)
      .u32(secret >>> 0)
      .finish();
    this.#peers
      ?.call(node, cancelMethod, request, { timeoutMs: cancelTimeoutMs })
      .catch((error: unknown) => {
        this.#runtime.log.debug("a client's cancellation did not reach its node", {
          peer: node,
          error,
        });
      });
  }

  #cancelHere(processId: number, secret: number): void {
    const connection = this.#connections.get(processId);
    if (connection?.secret === secret) connection.cancelStatement();
  }

  closed(connection: PgConnection): void {
    this.#connections.delete(connection.processId);
    this.#admitted.delete(connection);
    this.#gauge.set(this.#admitted.size);
    if (this.#connections.size === 0) this.#whenEmpty?.();
  }

  /**
   * Stops accepting, tells every client 57P01 as soon as it is between transactions, and those
   * that are not within `graceMs` anyway.
   */
  async close(graceMs: number): Promise<void> {
    this.#listener?.stop();
    for (const connection of [...this.#connections.values()]) connection.stopWhenIdle(shutdown);
    let cancelGrace: Cancel = () => {};
    if (this.#connections.size > 0) {
      await new Promise<void>((resolve) => {
        this.#whenEmpty = resolve;
        cancelGrace = this.#runtime.clock.after(graceMs, resolve);
      });
    }
    cancelGrace();
    for (const connection of [...this.#connections.values()]) connection.stopNow(shutdown);
    await this.#listener?.close();
  }
}
