import { InvariantViolation } from "#base/assert.ts";
import { SqlError, notSupported } from "#base/errors.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import type { BegunTls, Cancel, Connection, Runtime, TlsServerOptions } from "#runtime/ports.ts";
import type { Session, SessionFactory } from "#sql/session/protocol.ts";
import { tooManyClients } from "#sql/session/refusals.ts";
import { authenticate } from "./authenticate.ts";
import type { Authenticator } from "./authentication.ts";
import {
  writeBackendKeyData,
  writeError,
  writeNegotiateProtocolVersion,
  writeParameterStatus,
  writeReadyForQuery,
} from "./backend-messages.ts";
import type { ConnectionTurns } from "./connection-turns.ts";
import { readCopyMessage } from "./copy-messages.ts";
import { ExtendedMessages } from "./extended-messages.ts";
import { frontend, readQuery } from "./frontend-messages.ts";
import { Input } from "./input.ts";
import { MalformedMessage, MessageReader } from "./message-reader.ts";
import { sendNotifications } from "./notifications.ts";
import { Output } from "./output.ts";
import { ResultWriter } from "./result-writer.ts";
import { messageTooLong, noRoomForMessage } from "./refused-messages.ts";
import { toSqlError } from "./to-sql-error.ts";
import type { StatementCounts } from "./statement-counts.ts";
import {
  protocolVersion,
  readStartupPacket,
  requireNoReplication,
  type StartupPacket,
} from "./startup-packet.ts";

export interface PgConnectionOptions {
  /** Names the connection in logs, in pg_stat_activity and in CancelRequest. */
  readonly processId: number;
  readonly authenticator: Authenticator;
  /** Undefined: encryption is answered with a refusal. */
  readonly tls: TlsServerOptions | undefined;
  /** Whether SCRAM under TLS is also offered with channel binding. */
  readonly offersChannelBinding: boolean;
  /** Time from accept to the first ReadyForQuery. */
  readonly startupTimeoutMs: number;
  /** A statement or a bind longer than this gets 54000. */
  readonly messageBytesMax: number;
}

/** What a connection asks of the server it belongs to. */
export interface PgConnectionOwner {
  /** False when the node is full. Called once, after a good start-up packet. */
  admit(connection: PgConnection): boolean;
  cancel(processId: number, secret: number): void;
  readonly counts: StatementCounts;
  readonly turns: ConnectionTurns;
  closed(connection: PgConnection): void;
}

/** How long a socket stays open after its last message, for the client to read it. */
const lingerMs = 2_000;

/** Until a client has said who it is. PostgreSQL has this bound on the messages of an authentication. */
const strangerLimits = { messageBytesMax: 65_535 };

const knownTypes = new Set<number>(Object.values(frontend));
const copyTypes = new Set<number>([frontend.copyData, frontend.copyDone, frontend.copyFail]);
const connectionLost = new SqlError("connection_failure", "connection to client lost");

const keepLayout = layoutKeeper();

/**
 * One client's connection, from its first byte to its last.
 *
 *   startup ── (TLS) ── (SCRAM) ── session open ── ready … ── closed
 *
 * - Messages are handled one after another in the order they came; several may be queued.
 * - After an error in the extended protocol everything up to the next Sync is dropped.
 * - Whatever goes wrong ends in an error message and, when the stream can no longer be followed,
 *   in the end of this connection; never of another one, or of the node.
 */
export class PgConnection {
  readonly processId: number;
  readonly secret: number;
  readonly #runtime: Runtime;
  readonly #sessions: SessionFactory;
  readonly #owner: PgConnectionOwner;
  readonly #options: PgConnectionOptions;
  readonly #reader: MessageReader;
  readonly #input: Input;
  readonly #output: Output;
  readonly #results: ResultWriter;
  readonly #extendedMessages: ExtendedMessages;
  readonly #cancelStartupTimeout: Cancel;
  #connection: Connection;
  #session: Session | undefined;
  #hasBegun = false;
  #isReady = false;
  #isPumping = false;
  #isClosed = false;
  #isSkippingToSync = false;
  /** Something was sent since the last ReadyForQuery, or a statement runs. */
  #isBusy = false;
  #stopReason: SqlError | undefined;

  constructor(
    runtime: Runtime,
    connection: Connection,
    sessions: SessionFactory,
    owner: PgConnectionOwner,
    options: PgConnectionOptions,
  ) {
    this.processId = options.processId;
    this.secret = runtime.random.integer(2 ** 32) | 0;
    this.#runtime = runtime;
    this.#connection = connection;
    this.#sessions = sessions;
    this.#owner = owner;
    this.#options = options;
    this.#reader = new MessageReader(strangerLimits);
    this.#input = new Input(this.#reader, connection);
    this.#output = new Output(owner.turns, connection);
    this.#results = new ResultWriter(this.#output, {
      context: () => this.#requireSession().inputContext,
      adoptEncoding: () => {
        this.#adoptEncoding();
      },
      nextCopyPiece: (signal) => this.#nextCopyPiece(signal),
    });
    this.#extendedMessages = new ExtendedMessages(this.#reader, this.#output, this.#results, () =>
      this.#requireSession(),
    );
    this.#cancelStartupTimeout = runtime.clock.after(options.startupTimeoutMs, () => {
      this.#end(undefined);
    });
    keepLayout(this);
  }

  /** Reads from now on. */
  start(): void {
    this.#attach(this.#connection);
  }

  /** Ends what the client is running with 57014; nothing running, no effect. */
  cancelStatement(): void {
    this.#session?.cancel(
      new SqlError("query_canceled", "canceling statement due to user request"),
    );
  }

  /** Ends the connection as soon as it is between statements and outside a transaction. */
  stopWhenIdle(reason: SqlError): void {
    this.#stopReason = reason;
    if (this.#isReady) this.#stopIfIdle();
    else this.#end(reason);
  }

  /** Ends the connection now, with its statement. */
  stopNow(reason: SqlError): void {
    this.#session?.cancel(reason);
    this.#end(reason);
  }

  #attach(connection: Connection): void {
    connection.setHandler({
      onData: (bytes) => {
        if (this.#isClosed) return;
        this.#reader.push(bytes);
        if (!this.#input.wake()) {
          // A request to cancel comes before the start-up, and its sender hangs up at once.
          if (this.#isReady) this.#owner.turns.handle(this.#pump);
          else this.#pump();
        }
        this.#input.pauseWhenFull();
      },
      onDrain: () => {
        this.#output.onDrain();
        this.#notify();
      },
      onClose: () => {
        if (connection === this.#connection) this.#disposed();
      },
    });
  }

  readonly #pump = (): void => {
    if (this.#isPumping || this.#isClosed) return;
    this.#isPumping = true;
    void this.#run();
  };

  async #run(): Promise<void> {
    try {
      if (!this.#hasBegun) {
        this.#hasBegun = true;
        const handshake = this.#reader.takeTlsHandshake();
        if (handshake !== undefined) await this.#startDirectTls(handshake);
      }
      while (!this.#isClosed && !this.#isReady) {
        if (this.#reader.nextStartup() === "none") return;
        await this.#startup(readStartupPacket(this.#reader));
      }
      while (!this.#isClosed) {
        const outcome = this.#input.next();
        if (outcome === "none") return this.#owner.turns.handled(this.#pump);
        const step = outcome === "message" ? this.#handle() : this.#refuse(outcome);
        if (step !== undefined) await step;
        if (this.#output.isBehind) await this.#output.drained();
      }
    } catch (error) {
      this.#end(
        error instanceof MalformedMessage
          ? new SqlError("protocol_violation", error.message)
          : toSqlError(error, this.#runtime.log),
      );
    } finally {
      this.#isPumping = false;
      if (this.#isClosed) this.#closeSession();
    }
  }

  // Start-up

  async #startup(packet: StartupPacket): Promise<void> {
    switch (packet.kind) {
      case "ssl":
        return this.#startTls();
      case "gssEncryption":
        this.#connection.write(Buffer.from("N"));
        return;
      case "cancel":
        this.#owner.cancel(packet.processId, packet.secret);
        this.#end(undefined);
        return;
      case "unsupportedVersion":
        throw new SqlError(
          "feature_not_supported",
          `unsupported frontend protocol ${packet.major}.${packet.minor}: server supports 3.0 to 3.0`,
        );
      case "startup":
        return this.#open(packet);
    }
  }

  async #startTls(): Promise<void> {
    const { tls } = this.#options;
    if (tls === undefined || this.#connection.isEncrypted) {
      this.#connection.write(Buffer.from("N"));
      return;
    }
    if (this.#reader.bufferedBytes > 0) {
      // Bytes sent in the clear must not be taken for bytes sent under TLS.
      throw new MalformedMessage("received unencrypted data after SSL request");
    }
    this.#connection.write(Buffer.from("S"));
    await this.#encrypt(tls);
  }

  /** `sslnegotiation=direct`. Without a certificate there is no answer that the client could read. */
  async #startDirectTls(bytes: Uint8Array): Promise<void> {
    const { tls } = this.#options;
    if (tls === undefined) this.#end(undefined);
    else await this.#encrypt(tls, { bytes, protocol: "postgresql" });
  }

  async #encrypt(tls: TlsServerOptions, begun?: BegunTls): Promise<void> {
    try {
      this.#connection = await this.#connection.startTls(tls, begun);
    } catch (error) {
      this.#runtime.log.debug("tls handshake failed", { error });
      this.#disposed();
      return;
    }
    this.#input.replaceConnection(this.#connection);
    this.#output.replaceConnection(this.#connection);
    this.#attach(this.#connection);
  }

  async #open(packet: StartupPacket & { readonly kind: "startup" }): Promise<void> {
    const { writer } = this.#output;
    if (packet.minor > 0 || packet.unknownOptions.length > 0) {
      writeNegotiateProtocolVersion(writer, {
        newestVersion: protocolVersion,
        unknownOptions: packet.unknownOptions,
      });
    }
    const user = packet.parameters.get("user");
    if (user === undefined || user === "") {
      throw new SqlError(
        "invalid_authorization_specification",
        "no PostgreSQL user name specified in startup packet",
      );
    }
    requireNoReplication(packet.parameters.get("replication"));
    if (this.#stopReason !== undefined) {
      throw new SqlError("cannot_connect_now", "the database system is shutting down");
    }
    if (!this.#owner.admit(this)) {
      throw tooManyClients();
    }
    await authenticate(this.#options.authenticator, writer, {
      user,
      remoteAddress: this.#connection.remoteAddress,
      isEncrypted: this.#connection.isEncrypted,
      channelBinding: this.#options.offersChannelBinding
        ? this.#connection.certificateHash
        : undefined,
      serverNonce: () => Buffer.from(this.#runtime.random.bytes(18)).toString("base64"),
      nextAnswer: () => this.#nextAnswer(),
    });
    if (this.#isClosed) return;

    const session = await this.#sessions.open({
      user,
      // An empty name is none.
      database: packet.parameters.get("database") || user,
      parameters: packet.parameters,
      remoteAddress: this.#connection.remoteAddress,
      remotePort: this.#connection.remotePort,
      reachedAt: this.#connection.local,
      processId: this.processId,
      terminate: (reason) => {
        this.stopNow(reason);
      },
      terminateWhenIdle: (reason) => {
        this.stopWhenIdle(reason);
      },
      notified: () => {
        this.#notify();
      },
      keepAlive: (idleMs) => {
        this.#connection.setKeepAlive(idleMs);
      },
    });
    if (this.#isClosed) {
      await session.close();
      return;
    }
    this.#session = session;
    const { messageBytesMax } = this.#options;
    this.#reader.limits = { messageBytesMax, hasRoom: () => this.#sessions.hasRoomForMessage() };
    this.#adoptEncoding();
    for (const [name, value] of this.#sessions.initialParameterStatus(session)) {
      writeParameterStatus(writer, name, value);
    }
    writeBackendKeyData(writer, { processId: this.processId, secret: this.secret });
    this.#cancelStartupTimeout();
    this.#isReady = true;
    this.#readyForQuery();
  }

  /** Flushes, then waits for the client's next message of the exchange. Undefined: it went away. */
  async #nextAnswer(): Promise<MessageReader | undefined> {
    this.#output.flush();
    const outcome = await this.#input.nextOfExchange();
    if (outcome === "closed") return undefined;
    if (outcome !== "message") throw new MalformedMessage("invalid message length");
    if (this.#reader.messageType !== frontend.password) {
      const type = this.#reader.messageType;
      throw new MalformedMessage(`expected SASL response, got message type ${type}`);
    }
    return this.#reader;
  }

  /** What the client sends next of a COPY; undefined at its end. */
  async #nextCopyPiece(signal: AbortSignal): Promise<Uint8Array | undefined> {
    for (;;) {
      const outcome = await this.#input.nextOfExchange(signal);
      if (outcome === "closed") throw connectionLost;
      if (outcome === "tooLong") {
        throw new SqlError("program_limit_exceeded", "a message of COPY is too long");
      }
      if (outcome === "noRoom") throw noRoomForMessage();
      const piece = readCopyMessage(this.#reader);
      if (piece === "terminate") {
        this.#end(undefined);
        throw connectionLost;
      }
      if (piece === "end") return undefined;
      if (piece !== "nothing") return piece;
    }
  }

  // Ready

  #handle(): Promise<void> | undefined {
    const type = this.#reader.messageType;
    if (!knownTypes.has(type)) {
      throw new MalformedMessage(`invalid frontend message type ${type}`);
    }
    if (type === frontend.terminate) {
      this.#end(undefined);
      return undefined;
    }
    if (this.#isSkippingToSync && type !== frontend.sync) return undefined;
    // What a client still sends after its COPY was refused is dropped, as the protocol asks.
    if (copyTypes.has(type)) return undefined;
    // A Flush by itself begins no batch, and no ReadyForQuery would end one.
    if (type !== frontend.flush) this.#isBusy = true;
    switch (type) {
      case frontend.query:
        return this.#query();
      case frontend.sync:
        return this.#sync();
      case frontend.flush:
        this.#output.flush();
        return undefined;
      case frontend.functionCall:
        return this.#functionCall();
      case frontend.password:
        throw new MalformedMessage("unexpected password message");
      default:
        return this.#extended(type);
    }
  }

  #query(): Promise<void> | undefined {
    const session = this.#requireSession();
    try {
      const text = readQuery(this.#reader);
      this.#results.begin(undefined);
      const step = session.simpleQuery(text, this.#results);
      if (step !== undefined) return this.#finishQuery(step);
    } catch (error) {
      this.#report(error);
      this.#results.finish();
      return this.#endBatch();
    }
    this.#results.finish();
    this.#readyForQuery();
    return undefined;
  }

  async #finishQuery(step: Promise<void>): Promise<void> {
    try {
      await step;
    } catch (error) {
      this.#report(error);
    }
    this.#results.finish();
    this.#readyForQuery();
  }

  #extended(type: number): Promise<void> | undefined {
    try {
      const step = this.#extendedMessages.handle(type);
      if (step !== undefined) return this.#settle(step);
      this.#output.flushWhenFull();
    } catch (error) {
      this.#skipToSync(error);
    }
    return undefined;
  }

  async #settle(step: Promise<void>): Promise<void> {
    try {
      await step;
      this.#output.flushWhenFull();
    } catch (error) {
      this.#skipToSync(error);
    }
  }

  #skipToSync(error: unknown): void {
    this.#report(error);
    this.#isSkippingToSync = true;
    // A client that has asked with Flush sends its Sync only when it has seen the error.
    this.#output.flushSoon();
  }

  #sync(): Promise<void> | undefined {
    this.#reader.end();
    this.#isSkippingToSync = false;
    // A later error must not take back a Bind of this batch, and its ReadyForQuery with it.
    this.#output.endCall();
    return this.#endBatch();
  }

  #endBatch(): Promise<void> | undefined {
    const step = this.#requireSession().sync(this.#results);
    if (step !== undefined) return this.#finishBatch(step);
    this.#readyForQuery();
    return undefined;
  }

  async #finishBatch(step: Promise<void>): Promise<void> {
    try {
      await step;
    } catch (error) {
      this.#report(error);
    }
    this.#readyForQuery();
  }

  #functionCall(): Promise<void> | undefined {
    this.#report(notSupported("the function call protocol"));
    return this.#endBatch();
  }

  #refuse(reason: "tooLong" | "noRoom"): Promise<void> | undefined {
    const type = this.#reader.messageType;
    if (this.#isSkippingToSync) return undefined;
    this.#isBusy = true;
    const { messageBytesMax } = this.#options;
    this.#report(reason === "noRoom" ? noRoomForMessage() : messageTooLong(messageBytesMax));
    if (type === frontend.query) return this.#endBatch();
    this.#isSkippingToSync = true;
    this.#output.flushSoon();
    return undefined;
  }

  #readyForQuery(): void {
    const session = this.#requireSession();
    if (session.transactionStatus === "I") {
      this.#extendedMessages.forgetPortals();
      sendNotifications(this.#output, session);
    }
    writeReadyForQuery(this.#output.writer, session.transactionStatus);
    this.#isBusy = false;
    // A pipeline's answers share a write; and those of all connections leave together, so that a
    // program that serves several of them wakes once and not for each.
    this.#output.flushSoon();
    if (this.#stopReason !== undefined) this.#stopIfIdle();
  }

  /** Sends notifications without being asked, unless they have to wait for the end of a statement or transaction. */
  #notify(): void {
    const session = this.#session;
    if (this.#isClosed || this.#isBusy || session?.transactionStatus !== "I") return;
    sendNotifications(this.#output, session);
    this.#output.flushSoon();
  }

  /** An error that leaves the connection usable. */
  #report(error: unknown): void {
    if (error instanceof MalformedMessage) throw error;
    const reported = toSqlError(error, this.#runtime.log);
    this.#owner.counts.failed(reported);
    if (this.#isClosed) return;
    writeError(this.#output.writer, "ERROR", reported);
    this.#session?.failed();
  }

  // The end

  #stopIfIdle(): void {
    if (this.#stopReason === undefined || this.#isClosed) return;
    if (this.#isBusy || this.#session?.transactionStatus !== "I") return;
    this.#end(this.#stopReason);
  }

  /** Says why, when there is a reason to say, and closes. */
  #end(fatal: SqlError | undefined): void {
    if (this.#isClosed) return;
    if (fatal !== undefined) {
      writeError(this.#output.writer, "FATAL", fatal);
      this.#owner.counts.connectionFailed(fatal);
    }
    this.#output.endCall();
    this.#output.flush();
    const connection = this.#connection;
    connection.end();
    // A client that does not take its leave is not waited for.
    this.#runtime.clock.after(lingerMs, () => {
      connection.destroy();
    });
    this.#disposed();
  }

  #disposed(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancelStartupTimeout();
    this.#output.close();
    this.#input.close();
    this.#owner.closed(this);
    this.#session?.cancel(connectionLost);
    if (!this.#isPumping) this.#closeSession();
  }

  /** Calls of a session come one at a time: it is closed when what was running has ended. */
  #closeSession(): void {
    const session = this.#session;
    this.#session = undefined;
    session?.close().catch((error: unknown) => {
      this.#runtime.log.error("session did not close cleanly", { error });
    });
  }

  #adoptEncoding(): void {
    const encoding = this.#session?.clientEncoding;
    this.#reader.encoding = encoding;
    this.#output.writer.encoding = encoding;
  }

  #requireSession(): Session {
    if (this.#session === undefined) throw new InvariantViolation("no session is open yet");
    return this.#session;
  }
}
