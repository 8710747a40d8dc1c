import { assert } from "#base/assert.ts";
import type { Timestamp } from "#base/hlc.ts";
import { timestampToBigint } from "#base/hlc.ts";
import type { KnobValues } from "#base/knobs.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import type { CatalogSource } from "#catalog/catalog-source.ts";
import { TransactionCatalog, type CatalogMark } from "#catalog/transaction-catalog.ts";
import type { Admission } from "#kv/admission/admission.ts";
import type {
  AttemptStart,
  GiveWay,
  Isolation,
  KvClient,
  KvSavepoint,
  KvTransaction,
  StatementTrace,
} from "#kv/api.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import type { IsolationLevel } from "#sql/bind/session-statements.ts";
import { DeferredKeys, type DeferredMark } from "#sql/execute/foreign-keys/deferred-keys.ts";
import { TransactionMemory, type NodeMemory } from "#sql/execute/memory-account.ts";
import type { Company, StatementPlace } from "#sql/execute/pacer.ts";
import type { UnlockedTables } from "#sql/execute/unlocked/unlocked-tables.ts";
import type { SystemTime } from "#sql/parse/system-time.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { KvOptions } from "./kv-options.ts";
import type { TransactionNotifications } from "./notifications/transaction-notifications.ts";
import type { Portal } from "./portal.ts";
import type { TransactionJob } from "./schema-jobs/transaction-job.ts";
import type { SettingsMark } from "./settings.ts";
import type { StagedIndexes } from "./staged-indexes.ts";

export interface Savepoint {
  readonly name: string;
  readonly kv: KvSavepoint;
  readonly catalog: CatalogMark | undefined;
  readonly settings: SettingsMark;
  readonly isReadOnly: boolean;
  /** Those that were open then. The others end with a rollback to it. */
  readonly portals: readonly Portal[];
  readonly stagedRows: number;
  readonly deferredKeys: DeferredMark;
  readonly advisoryLocks: number;
  readonly notifications: number;
  readonly unlocked: number;
}

export interface TransactionOptions {
  readonly kv: KvClient;
  readonly memory: NodeMemory;
  readonly spill: SpillSpace | undefined;
  readonly admission: Pick<Admission, "isBusy">;
  readonly knobs: Pick<KnobValues, "queryMemoryBytesMax">;
  readonly catalogStore: CatalogSource;
  /** Another one after a rollback to a savepoint. */
  readonly signal: () => AbortSignal;
  readonly processId: number;
  /** Describes the transaction to others that conflict with it. */
  readonly label: () => string;
  readonly trace: StatementTrace;
  readonly slot: Pick<StatementPlace, "releaseWhile">;
  readonly firstAttempt: AttemptStart | undefined;
  /** now(), microseconds since 2000-01-01 UTC. */
  readonly startedAt: bigint;
  readonly settingsMark: SettingsMark;
  readonly isolation: IsolationLevel;
  readonly locksWrites: boolean;
  readonly isReadOnly: boolean;
  readonly isDeferrable: boolean;
  /** The snapshot, when it lies in the past, and how that was asked for. */
  readonly asOf: Timestamp | undefined;
  readonly systemTime: SystemTime | undefined;
  readonly protection: Promise<{ release(): Promise<void> }> | undefined;
  /** For showing key values in the DETAIL of conflicts. */
  readonly inputContext: InputContext;
}

const kvIsolation: Readonly<Record<IsolationLevel, Isolation>> = {
  // As in PostgreSQL, which does not have dirty reads either.
  "read uncommitted": "readCommitted",
  "read committed": "readCommitted",
  "repeatable read": "repeatableRead",
  serializable: "serializable",
};

const keepLayout = layoutKeeper();

/**
 * A SQL transaction: the kv transaction under it and what SQL adds.
 *
 *   implicit ── BEGIN in the same text ── block ── error ── failed block ── ROLLBACK
 */
export class SqlTransaction implements Company {
  kv: KvTransaction;
  catalog: TransactionCatalog;
  /**
   * Locks the rows that it changes when a statement finds them, so that others wait and the commit meets no
   * conflict. What the session can run again, unseen by the client, does without at first.
   */
  readonly locksWrites: boolean;
  /**
   * Locks the whole tables of a writing statement. With very many rows, some would otherwise change before
   * they are locked, in every attempt.
   */
  locksTables = false;
  readonly startedAt: bigint;
  /** Reads the past: for ever read-only. */
  readonly asOf: Timestamp | undefined;
  readonly systemTime: SystemTime | undefined;
  /** Settings to go back to on rollback. */
  settingsMark: SettingsMark;
  readonly savepoints: Savepoint[] = [];
  /** Opened by BEGIN, so it lasts beyond the statement. */
  isBlock = false;
  /**
   * The transaction belongs to a text of several statements, which counts as a block for SET LOCAL and
   * cursors.
   */
  isTextBlock = false;
  isFailed = false;
  /** The transaction has locked or written something, so others may be waiting for it. */
  isHolding = false;
  mayKeepOthersWaiting = false;
  /** Rows that a block has changed. */
  stagedRows = 0;
  /** Checks of foreign keys that wait for the commit. */
  readonly deferredKeys = new DeferredKeys();
  /** Undefined until LISTEN, UNLISTEN or NOTIFY. */
  notifications: TransactionNotifications | undefined;
  /** Undefined until a schema change writes more than the commit should carry. */
  staged: StagedIndexes | undefined;
  /** Undefined until a schema change. */
  unlocked: UnlockedTables | undefined;
  /** The same. */
  job: TransactionJob | undefined;
  readonly memory: TransactionMemory;
  isReadOnly: boolean;
  isDeferrable: boolean;
  /** What it has run so far. After `locks`, which is LOCK TABLE, the client has still seen nothing of its snapshot. */
  hasRun: "nothing" | "locks" | "queries" = "nothing";
  /** Protects the versions that a read of the past needs. Await it before the first read. */
  readonly protection: Promise<{ release(): Promise<void> }> | undefined;
  readonly #options: TransactionOptions;
  #isolation: IsolationLevel;
  #number: bigint | undefined;

  constructor(options: TransactionOptions) {
    this.#options = options;
    this.#isolation = options.isolation;
    this.locksWrites = options.locksWrites;
    this.kv = this.#begin();
    this.catalog = new TransactionCatalog(options.catalogStore, this.kv, options.kv);
    this.memory = new TransactionMemory(options.memory);
    this.startedAt = options.startedAt;
    this.asOf = options.asOf;
    this.systemTime = options.systemTime;
    this.settingsMark = options.settingsMark;
    this.isReadOnly = options.isReadOnly || options.asOf !== undefined;
    this.isDeferrable = options.isDeferrable;
    this.protection = options.protection;
    keepLayout(this);
  }

  get isolation(): IsolationLevel {
    return this.#isolation;
  }

  /** Whether objects such as cursors may last until the end of the transaction. */
  get isInBlock(): boolean {
    return this.isBlock || this.isTextBlock;
  }

  /** It does not rest with locks that others may be waiting for. */
  giveWay(): GiveWay {
    if (!this.#options.admission.isBusy()) return "no";
    return this.mayKeepOthersWaiting ? "smallSteps" : "rests";
  }

  /** Its statement was tried before, in another transaction. */
  get isLaterAttempt(): boolean {
    return this.#options.firstAttempt !== undefined;
  }

  get hasWritten(): boolean {
    return this.kv.writeCount > 0 || this.catalog.isChanged;
  }

  /** Each statement sees what was committed when it began. */
  get isReadCommitted(): boolean {
    return kvIsolation[this.#isolation] === "readCommitted";
  }

  /** Only before anything was read or written. */
  setIsolation(isolation: IsolationLevel): void {
    assert(!this.hasRunQuery, "a snapshot was taken under another isolation level");
    this.#isolation = isolation;
    this.kv.rollback();
    this.kv = this.#begin();
    const { kv, catalogStore } = this.#options;
    this.catalog = new TransactionCatalog(catalogStore, this.kv, kv);
  }

  /** A statement that reads, writes or locks has run: the isolation level can no longer be set. */
  get hasRunQuery(): boolean {
    return this.hasRun !== "nothing";
  }

  /** Gives a statement of its own snapshot what was committed by now, rows and schema. */
  beginStatement(): void {
    this.kv.beginStatement();
    this.catalog.beginStatement();
  }

  #begin(): KvTransaction {
    const isolation = kvIsolation[this.#isolation];
    return this.#options.kv.begin(new KvOptions(this, this.#options, isolation));
  }

  /** For txid_current(): unique, and larger for later transactions. */
  get number(): bigint {
    this.#number ??= timestampToBigint(this.#options.kv.now());
    return this.#number;
  }
}
