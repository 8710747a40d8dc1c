import type { SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import type { Row } from "#sql/types/datum.ts";
import type { ClientEncoding } from "#sql/types/client-encoding.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import type { Notification } from "./notifications/notification.ts";

/**
 * The interface between a wire protocol and a SQL session. There is one session per connection. Calls come
 * one at a time, except `cancel`, which may come at any moment.
 *
 *   simple protocol:    simpleQuery(text) → results of each statement in turn
 *   extended protocol:  parse → bind → describe → execute… → sync
 *
 * - Errors are SqlErrors. After one, the wire layer skips to the next sync, as PostgreSQL does.
 * - simpleQuery, bind, execute and sync return or throw synchronously if there is nothing to wait for, and return a
 *   promise otherwise. So a read by primary key creates no promise between the socket and the store.
 */
export interface Session {
  /**
   * Settings that affect the text form of values. `format` stays the same object until a SET changes it, so
   * the wire layer may cache column writers made for it.
   */
  readonly inputContext: InputContext;
  /** What the client reads and writes; undefined: UTF-8. */
  readonly clientEncoding: ClientEncoding | undefined;
  readonly transactionStatus: TransactionStatus;

  /**
   * Runs every statement of the text. A text of several statements is one implicit transaction.
   * Events reach the sink in order; the promise resolves after the last, or rejects with the
   * error that ended the text.
   */
  simpleQuery(text: string, sink: ResultSink): Promise<void> | undefined;

  parse(name: string, text: string, parameterTypeOids: readonly number[]): Promise<void>;
  describeStatement(name: string): StatementDescription;
  bind(request: BindRequest): Promise<void> | undefined;
  describePortal(name: string): readonly OutputColumn[] | undefined;
  /**
   * rowsMax 0: all. The answer is false when the portal was suspended with rows left.
   * `syncFollows`: the client's next message is known to be Sync, so an implicit transaction may
   * commit inside this call, where a conflict can still be met with another attempt.
   */
  execute(
    portal: string,
    rowsMax: number,
    sink: ResultSink,
    syncFollows?: boolean,
  ): boolean | Promise<boolean>;
  closeStatement(name: string): void;
  closePortal(name: string): void;
  /** Ends the implicit transaction of an extended batch: commits, or rolls back after an error. The sink hears of settings that this restores. */
  sync(sink?: ResultSink): Promise<void> | undefined;
  /** The client's next notification. The client is told between transactions only. */
  takeNotification(): Notification | undefined;
  /** Tells the session that an error ended a batch or text, which fails its transaction. `sync` undoes what is left of that. */
  failed(): void;

  /** Ends what is running with the reason (57014, 57P01 …). Nothing running: no effect. */
  cancel(reason: SqlError): void;
  close(): Promise<void>;
}

/** ReadyForQuery's letter: idle, in a transaction block, in a failed block. */
export type TransactionStatus = "I" | "T" | "E";

export interface StatementDescription {
  readonly parameterTypeOids: readonly number[];
  /** Undefined when the statement returns no rows. */
  readonly columns: readonly OutputColumn[] | undefined;
}

export interface BindRequest {
  readonly portal: string;
  readonly statement: string;
  /** One per parameter: 0 text, 1 binary; already expanded from the wire's short forms. */
  readonly parameterFormats: readonly (0 | 1)[];
  readonly parameters: SentValues;
}

export type SentValues = Pick<readonly (Uint8Array | null)[], "length" | "at">;

/** Where results go. Synchronous; when `row` returns false the session waits for `drained()`. */
export interface ResultSink {
  /** Before the first row of each statement that returns rows, in the simple protocol only. */
  columns(columns: readonly OutputColumn[], isBinary?: boolean): void;
  row(row: Row): boolean;
  /** Its rows, and those of `copyRow`, may have places in a stored row instead of values (`sql/types/stored-text.ts`). */
  readonly takesPlaces?: boolean;
  /** Call it before `row` if writing this row takes long; undefined if it does not. */
  prepareRow(row: Row): Steps<void> | undefined;
  drained(): Promise<void>;
  /**
   * Asks the client for the lines of a COPY of so many columns. Each `next` gives a piece of them,
   * undefined at their end; it rejects with 57014 when the client gives up or the signal is aborted.
   */
  copyIn(columnCount: number, isBinary: boolean, signal: AbortSignal): CopyPieces;
  /** Lines of a COPY follow, until `copyDone`. */
  copyOut(columns: readonly OutputColumn[], isBinary: boolean): void;
  /**
   * Sends one line, as text or in the client's bytes, which are only lent. Like `row`, returns false if the caller must wait for
   * `drained()`.
   */
  copyData(line: string | Uint8Array): boolean;
  /** The same for a row of the binary format, which follows `before` in one message. `prepareRow` serves it, too. */
  copyRow(row: Row, before: Uint8Array | undefined): boolean;
  copyDone(): void;
  /** `INSERT 0 5`, `SELECT 3`, `BEGIN` … */
  complete(commandTag: string): void;
  /** The text held no statement. */
  empty(): void;
  notice(notice: Notice): void;
  /** Reports a changed setting that clients follow (client_encoding, TimeZone, application_name …). */
  parameterStatus(name: string, value: string): void;
  /** Bytes have left for the client since the present call began, so it can no longer be retried inside. */
  readonly hasFlushed: boolean;
  /** The present call's commit may lose a conflict. A sink that sends rows as they come keeps more of them for that long, or all. */
  holdBack?(extent?: "all"): void;
  /**
   * Removes everything that the present call has sent, so that the statement can be retried. Only while
   * `hasFlushed` is false.
   */
  restart(): void;
  /**
   * The portal cannot be run as it was bound, which its client is to hear in place of Bind's answer: whether
   * the catalog has changed shows here only when a statement reads. No effect when that answer has left.
   */
  takeBackBind(): void;
}

export interface CopyPieces {
  next(): Promise<Uint8Array | undefined>;
}

export interface Notice {
  readonly severity: "WARNING" | "NOTICE" | "INFO" | "LOG" | "DEBUG";
  readonly error: SqlError;
}

export interface SessionOptions {
  readonly user: string;
  readonly database: string;
  /** Startup parameters such as application_name, DateStyle, options. */
  readonly parameters: ReadonlyMap<string, string>;
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** The node's side of the connection. */
  readonly reachedAt?: { readonly address: string; readonly port: number } | undefined;
  /** BackendKeyData's process number, shown in pg_stat_activity. */
  readonly processId: number;
  /** Ends the connection from within with this as its last, FATAL, error (timeouts, pg_terminate_backend). */
  readonly terminate?: (reason: SqlError) => void;
  /** As `terminate`, once the session runs nothing and is in no transaction. */
  readonly terminateWhenIdle?: (reason: SqlError) => void;
  /** There is a notification to take. */
  readonly notified?: () => void;
  /** Asks the client whether it is still there after so much silence. 0: the default. */
  readonly keepAlive?: (idleMs: number) => void;
}

/** Opens sessions; the one thing pgwire takes from the SQL engine. */
export interface SessionFactory {
  /** Rejects with 3D000 for an unknown database, 28000 for an unknown role, 53300 when full. */
  open(options: SessionOptions): Promise<Session>;
  /** Settings reported to the client at start-up, in order. */
  initialParameterStatus(session: Session): readonly (readonly [name: string, value: string])[];
  /** Whether the node has the memory to take in another message of megabytes. */
  hasRoomForMessage(): boolean;
}
