import { andThen, type Eventual } from "#base/and-then.ts";
import { SqlError, isSqlError } from "#base/errors.ts";
import type { NodeId, Span } from "#base/ids.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import { versionKey } from "#catalog/record.ts";
import type { LockOptions, LockedKeys, TableLockStrength } from "#kv/lock-options.ts";
import type { EarlierPasses } from "./lock-pass.ts";
import type { RangeSizes } from "./relation-size.ts";
import type { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { VirtualTableDescriptor } from "#catalog/virtual-table.ts";
import type {
  KvTransaction,
  ReadOptions,
  ScanChunk,
  ScanOptions,
  ShortScanOptions,
} from "#kv/api.ts";
import type { TableLockMode } from "#sql/bind/statement.ts";
import type { Clock } from "#runtime/ports.ts";
import type { ModifyPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import type { BoundTableExpressions } from "#sql/bind/table-expressions.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import type { AdvisoryLocks } from "./advisory/advisory-locks.ts";
import type { BulkInsert } from "./bulk-insert.ts";
import type { DeferredKeys } from "./foreign-keys/deferred-keys.ts";
import { KeyChanges } from "./foreign-keys/key-changes.ts";
import type { TableChanges } from "./foreign-keys/key-changes.ts";
import { referencesOf } from "./foreign-keys/reference.ts";
import type { ClusterLocks } from "./lock-view.ts";
import type { MemoryAccount } from "./memory-account.ts";
import type { NodeMeasure } from "./node-measure.ts";
import type { Company, Pacer } from "./pacer.ts";
import type { PassProgress } from "./pass-progress.ts";
import type { RowIds } from "./row-ids.ts";
import { StaleRows } from "./stale-rows.ts";
import { statementContext, type ServerFacts } from "./statement-context.ts";
import type { RowLimits, StagedRows } from "./row-limits.ts";
import type { SessionSequences } from "./sequences/session-sequences.ts";
import type { SeenSessions } from "./session-view.ts";
import type { KeptResults } from "./subquery-results.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import type { StatementWrites } from "./statement-writes.ts";
import type { UnlockedTables } from "./unlocked/unlocked-tables.ts";
import type { Usage } from "./usage/usage.ts";
import type { SeenUsage } from "./usage/usage-view.ts";

/** A scan's filter wants a column to equal one of these. They differ from each other, and from null. */
export interface WantedValues {
  readonly slot: number;
  readonly values: readonly Datum[];
}

/** Where virtual tables get their rows. */
export interface VirtualRows {
  /** Some rows, among which are all that have these values. Undefined: a search in `rows` is the better way. */
  rowsAround(
    wanted: readonly WantedValues[],
    table: VirtualTableDescriptor,
    run: StatementRun,
  ): Promise<readonly Row[]> | undefined;
  /** The same array for each scan of a statement, unless the statement itself can change the rows. */
  rows(table: VirtualTableDescriptor, run: StatementRun): Promise<readonly Row[]>;
}

/** Says of an error in which row of the source it arose. */
export interface RowSource {
  /**
   * `number`: how many rows came before it. `isStored`: the row itself was in order, and one of its keys, or its
   * size, is not.
   */
  explain(error: unknown, number: number, isStored: boolean): unknown;
}

/** Follows what a statement reads, and may end it by an error. */
export interface ReadWatcher {
  /** `keyCount`: 0 for a scan. */
  beforeRead(keyCount: number): void;
  scanned(chunk: ScanChunk): void;
}

export interface StatementRunOptions {
  readonly transaction: KvTransaction;
  readonly catalog: TransactionCatalog;
  readonly context: EvalContext;
  readonly parameters: Row;
  readonly memory: MemoryAccount;
  /** Undefined: the node has no files for rows that memory does not hold. */
  readonly spill: SpillSpace | undefined;
  readonly pacer: Pacer;
  readonly writes: StatementWrites;
  /**
   * Takes over the rows that the statement inserts. If undefined, all of them wait in `writes` until it ends.
   */
  readonly bulk: BulkInsert | undefined;
  readonly rowLimits: RowLimits;
  /** The transaction block that it belongs to; undefined: none. */
  readonly block: StagedRows | undefined;
  readonly virtualRows: VirtualRows;
  readonly rowIds: RowIds;
  /** Returns the first of so many oids for new objects. */
  readonly reserveOids: (count: number) => Promise<number>;
  /** Where it counts what it reads and writes. */
  readonly usage: Usage;
  readonly sequences: SessionSequences;
  readonly advisoryLocks: AdvisoryLocks;
  /** The transaction is to change nothing. */
  readonly isReadOnly: boolean;
  /** Filled when present, with times by this clock. */
  readonly measures: Map<QueryPlan, NodeMeasure> | undefined;
  readonly measureClock: Clock | undefined;
  /**
   * The statement is the whole transaction, so an INSERT may leave it to the commit to find that a
   * key exists; the session then runs the statement again without this, for the exact error.
   */
  readonly mayInsertBlind: boolean;
  /**
   * Whether what the statement is about to write is locked first. Without it the commit finds conflicts.
   * SELECT … FOR UPDATE locks in any case.
   */
  readonly locksWrites: boolean;
  readonly company: Company;
  /** How long to wait for one lock; 0: as long as it takes. */
  readonly lockTimeoutMs: number;
  /** The source of the inserted rows, so that errors can name it; undefined if there is none. */
  readonly rowSource?: RowSource | undefined;
  /** Defaults and checks of tables that foreign keys reach. */
  readonly expressionsOf: (table: TableDescriptor) => BoundTableExpressions;
  readonly deferredKeys: DeferredKeys;
  /** False under session_replication_role = replica. */
  readonly checksForeignKeys: boolean;
  /** Absent: a schema change locks each table whose rows it reads. */
  readonly unlocked?: UnlockedTables | undefined;
  /** Absent: nobody sees how far a schema change is. */
  readonly progress?: PassProgress | undefined;
}

/** How a statement locks a row. */
export interface LockRequest extends Pick<
  LockOptions,
  | "strength"
  | "conflict"
  | "onlyExistence"
  | "takesPending"
  | "skipsChanged"
  | "isOrdered"
  | "mustLast"
  | "isWithoutValues"
  | "mayWithhold"
  | "wantsMark"
  | "givesBack"
> {
  readonly table: TableDescriptor;
  /** The keys are locked only because the statement writes them. */
  readonly isImplicit?: boolean;
}

/** SHARE UPDATE EXCLUSIVE is a lock that those who write to the table do not look for. */
const tableLocks = {
  exclusive: "table",
  share: "tableShare",
  shareUpdateExclusive: "noKeyUpdate",
} as const satisfies Record<TableLockMode, TableLockStrength>;

/** One for each key; undefined where it has none. */
type Values = readonly (Uint8Array | undefined)[];

interface TableLockOptions extends Pick<LockOptions, "mayStay" | "mustLast"> {
  readonly mayWait?: boolean;
  readonly mode?: TableLockMode;
}

/** A statement that can keep no more locks of rows locks their table after so many. */
const passedKeysMax = 1_000;

/** More keys gain nothing from a read without a promise, and would be read once more if it fails. */
const keysNowMax = 64;

const keepLayout = layoutKeeper();

/**
 * One execution of one statement: everything that operators and expressions share.
 *
 * - Reads use the transaction's snapshot. The statement's own writes wait in `writes` until it has ended, so
 *   no part of a statement sees changes of another part.
 * - The first read also reads the catalog version. StaleCatalog means that nothing was returned yet: plan the
 *   statement again.
 */
export class StatementRun {
  readonly transaction: KvTransaction;
  readonly catalog: TransactionCatalog;
  readonly context: EvalContext;
  readonly parameters: Row;
  readonly memory: MemoryAccount;
  /** Undefined: the node has no files for rows that memory does not hold. */
  readonly spill: SpillSpace | undefined;
  readonly pacer: Pacer;
  readonly writes: StatementWrites;
  /**
   * Takes over the rows that the statement inserts. If undefined, all of them wait in `writes` until it ends.
   */
  readonly bulk: BulkInsert | undefined;
  readonly rowLimits: RowLimits;
  /** The transaction block that it belongs to; undefined: none. */
  readonly block: StagedRows | undefined;
  readonly virtualRows: VirtualRows;
  readonly rowIds: RowIds;
  readonly reserveOids: (count: number) => Promise<number>;
  readonly usage: Usage;
  readonly sequences: SessionSequences;
  readonly advisoryLocks: AdvisoryLocks;
  readonly isReadOnly: boolean;
  readonly measures: Map<QueryPlan, NodeMeasure> | undefined;
  readonly measureClock: Clock | undefined;
  readonly mayInsertBlind: boolean;
  readonly locksWrites: boolean;
  readonly company: Company;
  readonly rowSource: RowSource | undefined;
  readonly expressionsOf: (table: TableDescriptor) => BoundTableExpressions;
  readonly deferredKeys: DeferredKeys;
  readonly checksForeignKeys: boolean;
  readonly unlocked: UnlockedTables | undefined;
  readonly progress: PassProgress | undefined;
  /** As in the options. */
  readonly lockTimeoutMs: number;
  /** See Waves. */
  searchesUnderWay = 0;
  readWatcher: ReadWatcher | undefined;
  /** After a conflict it is run again in the same transaction, which keeps its locks. */
  mayStartAgain = false;
  /** Its first read may be `KvTransaction.guess`. */
  mayGuess = false;
  /** By operator. Each such run hands it on to the next. */
  earlierPasses: Map<object, EarlierPasses> | undefined;
  /** It is such a run under READ COMMITTED, and the statement `locksRowsByOwnValues`. */
  mayKeepToRows = false;
  #keyChanges: KeyChanges | undefined;
  #watchedSpans = 0;
  #lockedTables: Set<number> | undefined;
  /** By table, how many keys were locked in passing. */
  #passedKeys: Map<number, number> | undefined;
  #subqueryResults: KeptResults | undefined;
  #affected: Map<ModifyPlan, number> | undefined;
  #locks: Promise<ClusterLocks> | undefined;
  #rangeSizes: Promise<RangeSizes> | undefined;
  #sessions: Promise<SeenSessions> | undefined;
  #seenUsage: Promise<SeenUsage> | undefined;

  constructor(options: StatementRunOptions) {
    this.transaction = options.transaction;
    this.catalog = options.catalog;
    this.context = options.context;
    this.parameters = options.parameters;
    this.memory = options.memory;
    this.spill = options.spill;
    this.pacer = options.pacer;
    this.writes = options.writes;
    this.bulk = options.bulk;
    this.rowLimits = options.rowLimits;
    this.block = options.block;
    this.virtualRows = options.virtualRows;
    this.rowIds = options.rowIds;
    this.reserveOids = options.reserveOids;
    this.usage = options.usage;
    this.sequences = options.sequences;
    this.advisoryLocks = options.advisoryLocks;
    this.isReadOnly = options.isReadOnly;
    this.measures = options.measures;
    this.measureClock = options.measureClock;
    this.mayInsertBlind = options.mayInsertBlind;
    this.locksWrites = options.locksWrites;
    this.company = options.company;
    this.rowSource = options.rowSource;
    this.expressionsOf = options.expressionsOf;
    this.deferredKeys = options.deferredKeys;
    this.checksForeignKeys = options.checksForeignKeys;
    this.unlocked = options.unlocked;
    this.progress = options.progress;
    this.lockTimeoutMs = options.lockTimeoutMs;
    keepLayout(this);
  }

  /** Undefined as long as the statement has changed nothing that foreign keys speak of. */
  get keyChanges(): KeyChanges | undefined {
    return this.#keyChanges;
  }

  /** Takes down changes of the table's rows; undefined if no foreign key has to do with them. */
  changesOf(table: TableDescriptor): TableChanges | undefined {
    const references = referencesOf(this.catalog.snapshot, table);
    if (references === undefined) return undefined;
    this.#keyChanges ??= new KeyChanges(this.context, this.memory);
    return this.#keyChanges.of(
      this.checksForeignKeys ? references : { ...references, incoming: [], outgoing: [] },
      this.transaction,
    );
  }

  /** Call it between batches of rows that are written. Returns undefined if there is no need to wait. */
  makeRoom(): Eventual<void> {
    this.writes.compact(this.transaction);
    const spilling = this.bulk === undefined ? this.writes.makeRoom(this.pacer) : undefined;
    if (this.#keyChanges === undefined) return spilling;
    return andThen(spilling, () => this.#keyChanges?.makeRoom(this.spill, this.pacer));
  }

  /** The same where the statement has handed its writes to the transaction. */
  async makeRoomAfterFlush(): Promise<void> {
    await this.writes.makeRoomAfterFlush(this.transaction);
    await this.#keyChanges?.makeRoom(this.spill, this.pacer);
  }

  /** The statement is over. */
  close(): void {
    this.writes.close();
    this.#keyChanges?.close();
    this.memory.close();
  }

  /** The transaction keeps no further locks for what it writes. Each takes memory here and at its leaseholder. */
  get hasManyLocks(): boolean {
    return this.transaction.lockCount >= this.rowLimits.rowLocksMax;
  }

  /** Whether the commit may be given so many more spans to check one by one. Otherwise it is to check their whole index. */
  mayWatch(spans: number): boolean {
    return (this.#watchedSpans += spans) <= this.rowLimits.rowLocksMax;
  }

  /** See SubqueryResult. */
  get subqueryResults(): KeptResults {
    return (this.#subqueryResults ??= new Map());
  }

  /** Rows changed so far by this INSERT, UPDATE or DELETE. */
  affectedBy(modify: ModifyPlan): number {
    return this.#affected?.get(modify) ?? 0;
  }

  /** More rows were changed, or are about to be. 54000 when these are too many for a statement or a block. */
  countAffected(modify: ModifyPlan, rows: number): void {
    const sum = this.affectedBy(modify) + rows;
    this.#affected ??= new Map();
    this.#affected.set(modify, sum);
    if (modify.kind !== "insert") this.rowLimits.checkFound(sum);
    if (this.block !== undefined) this.rowLimits.stage(this.block, rows);
  }

  /** A table was searched for one row by its whole primary key. */
  countPointRead({ id, primaryIndex }: TableDescriptor, isFound: boolean): void {
    const reads = this.usage.index(id, primaryIndex.id);
    reads.scans++;
    if (isFound) reads.rows++;
  }

  /** What the sessions of the whole cluster have done, the same for all of the statement. */
  readUsage(): Promise<SeenUsage> {
    return (this.#seenUsage ??= this.#warnOfSilent("counts", ({ usage }) => usage.read()));
  }

  /** Row locks of the whole cluster, the same for all of the statement. */
  readLocks(): Promise<ClusterLocks> {
    return (this.#locks ??= this.#warnOfSilent("sessions and locks", ({ locks }) => locks.read()));
  }

  /** Sessions of the whole cluster, the same for all of the statement. */
  readSessions(): Promise<SeenSessions> {
    return (this.#sessions ??= this.#warnOfSilent("sessions and locks", ({ sessions }) =>
      sessions.read(),
    ));
  }

  /** Like readSessions, but asked for anew. */
  readSessionsNow(): Promise<SeenSessions> {
    this.#sessions = undefined;
    return this.readSessions();
  }

  /** What each range of the cluster holds, the same for all of the statement. */
  readRangeSizes(): Promise<RangeSizes> {
    return (this.#rangeSizes ??= statementContext(this.context).server.rangeSizes());
  }

  async #warnOfSilent<Seen extends { readonly silentNodes: readonly NodeId[] }>(
    what: string,
    read: (server: ServerFacts) => Promise<Seen>,
  ): Promise<Seen> {
    const { server, warn } = statementContext(this.context);
    const seen = await read(server);
    for (const node of seen.silentNodes) {
      warn(`node ${node} does not answer: its ${what} are missing`);
    }
    return seen;
  }

  get(key: Uint8Array): Eventual<Uint8Array | undefined> {
    const values = this.getMany([key]);
    return values instanceof Promise ? values.then(([value]) => value) : values[0];
  }

  /** Like `getMany` for one key, if the answer is available without waiting; otherwise undefined. */
  getNow(key: Uint8Array, options?: ReadOptions): Values | undefined {
    if (this.catalog.isVerified) return this.transaction.getManyNow([key], options);
    if (this.catalog.presumes(key)) {
      const values =
        this.transaction.getManyNow([key], options) ??
        (this.mayGuess ? this.catalog.guess(key) : undefined);
      return values === undefined || !this.catalog.confirm() ? undefined : values;
    }
    const values = this.transaction.getManyNow([versionKey, key], options);
    if (values === undefined) return undefined;
    this.catalog.verify(values[0]);
    return [values[1]];
  }

  getMany(keys: readonly Uint8Array[], options?: ReadOptions): Eventual<Values> {
    if (keys.length > 0) this.readWatcher?.beforeRead(keys.length);
    const only = keys.length === 1 ? keys[0] : undefined;
    if (only !== undefined) return this.getNow(only, options) ?? this.#getWaiting(keys, options);
    const isShort = this.catalog.isVerified && keys.length <= keysNowMax;
    const values = isShort ? this.transaction.getManyNow(keys, options) : undefined;
    return values ?? this.#getWaiting(keys, options);
  }

  async #getWaiting(keys: readonly Uint8Array[], options?: ReadOptions): Promise<Values> {
    const [first] = keys;
    if (this.catalog.isVerified || first === undefined) {
      return this.transaction.getMany(keys, options);
    }
    if (this.catalog.presumes(first)) {
      const values = await this.transaction.getMany(keys, options);
      await this.#confirmCatalog();
      return values;
    }
    if (options?.onlyExistence === true) {
      await this.#readVersion();
      return this.transaction.getMany(keys, options);
    }
    const [version, ...values] = await this.transaction.getMany([versionKey, ...keys], options);
    this.catalog.verify(version);
    return values;
  }

  /** As KvTransaction has it. Promises would cost a search in an index more than its rows do. */
  scanNow(span: Span, options: ShortScanOptions): ScanChunk | undefined {
    const { catalog } = this;
    if (!catalog.isVerified && !catalog.presumes(span.start) && !this.#readVersionNow()) {
      return undefined;
    }
    this.readWatcher?.beforeRead(0);
    const chunk = this.transaction.scanNow(span, options);
    if (chunk !== undefined) this.readWatcher?.scanned(chunk);
    return chunk !== undefined && (catalog.isVerified || catalog.confirm()) ? chunk : undefined;
  }

  async scan(span: Span, options: ScanOptions): Promise<ScanChunk> {
    this.readWatcher?.beforeRead(0);
    const isPresumed = !this.catalog.isVerified && this.catalog.presumes(span.start);
    if (!this.catalog.isVerified && !isPresumed) await this.#readVersion();
    const chunk = await this.transaction.scan(span, options);
    if (isPresumed) await this.#confirmCatalog();
    this.readWatcher?.scanned(chunk);
    return chunk;
  }

  /**
   * Locks keys until the transaction ends, and reads them as they are then. Errors as KvTransaction.lock;
   * StaleRows when the statement is to be run again.
   */
  lock(keys: readonly Uint8Array[], request: LockRequest): Eventual<LockedKeys> {
    if (request.isImplicit === true && this.hasManyLocks) return this.#lockInPassing(keys, request);
    const only = keys.length === 1 ? keys[0] : undefined;
    const locked = only && this.transaction.lockNow(only, request);
    if (locked === undefined) return this.#lockWaiting(keys, request);
    return this.verifyCatalog(only)?.then(() => locked) ?? locked;
  }

  /** Many rows without locks would hardly stay as they are until the commit, so their table is locked instead. */
  async #lockInPassing(keys: readonly Uint8Array[], request: LockRequest): Promise<LockedKeys> {
    const { table } = request;
    const before = (this.#passedKeys ??= new Map<number, number>()).get(table.id) ?? 0;
    this.#passedKeys.set(table.id, before + keys.length);
    if (before + keys.length >= passedKeysMax) await this.lockForWrites(table);
    return this.#lockWaiting(keys, request, true);
  }

  async #lockWaiting(
    keys: readonly Uint8Array[],
    request: LockRequest,
    isPassing = false,
  ): Promise<LockedKeys> {
    const { strength, conflict, table } = request;
    const { onlyExistence = false, takesPending = false, skipsChanged = false } = request;
    const timeoutMs = this.lockTimeoutMs;
    const options = {
      strength,
      conflict,
      timeoutMs,
      onlyExistence,
      takesPending,
      skipsChanged,
      isOrdered: request.isOrdered === true,
      mustLast: request.mustLast === true,
      isWithoutValues: request.isWithoutValues === true,
      mayWithhold: request.mayWithhold === true,
      wantsMark: request.wantsMark,
      givesBack: request.givesBack,
      isPassing,
      isUnderTableLock: isPassing && this.#lockedTables?.has(table.id) === true,
    };
    const [first] = keys;
    // An outdated plan may name the place from which a job has moved the row. Whoever holds that lock is not in the way.
    if (first !== undefined && this.transaction.isContended(first) && !this.catalog.presumes(first))
      await this.verifyCatalog();
    let locked: LockedKeys;
    try {
      const locking = this.transaction.lock(keys, options);
      locked = await this.pacer.place.releaseWhile("lock", locking);
    } catch (error) {
      const isRefused = isSqlError(error) && error.condition === "lock_not_available";
      if (!isRefused || conflict !== "fail") throw error;
      throw new SqlError(
        "lock_not_available",
        `could not obtain lock on row in relation "${table.name}"`,
        error.fields,
      );
    }
    if (locked.isStale) throw new StaleRows();
    await this.verifyCatalog(first);
    return locked;
  }

  /**
   * Makes others wait that want to change rows of the table, until the transaction ends. Errors as for
   * `lock`. Without waiting, a table that is locked is an error at once.
   */
  async lockTable(table: TableDescriptor, options: TableLockOptions = {}): Promise<void> {
    if (options.mode !== "shareUpdateExclusive") await this.unlocked?.beforeLock(table, this);
    await this.takeTableLock(table, options);
  }

  /** The lock alone, without a look at what schema changes have to catch up with. */
  async takeTableLock(
    table: TableDescriptor,
    { mayWait = true, mode = "exclusive", ...options }: TableLockOptions = {},
  ): Promise<void> {
    // Nobody else writes there. The lock would move the snapshot, which a changed row that was read before makes a conflict.
    if (this.catalog.isNew(table) || this.catalog.snapshot.isTemporary(table)) return;
    // It checks all that was read before, too, and a statement may lock thousands of tables.
    await this.pacer.pace();
    if (mode !== "shareUpdateExclusive") this.company.mayKeepOthersWaiting = true;
    const timeoutMs = mayWait ? this.lockTimeoutMs : 1;
    const locking = this.transaction.lockTable(table.id, {
      timeoutMs,
      strength: tableLocks[mode],
      ...options,
    });
    if (!(await this.pacer.place.releaseWhile("lock", locking))) throw new StaleRows();
  }

  /** Like `lockTable`, for a statement that can do with its snapshot, and may ask again and again. */
  async lockForWrites(table: TableDescriptor): Promise<void> {
    if (this.#lockedTables?.has(table.id) === true) return;
    await this.lockTable(table, { mayStay: true });
    (this.#lockedTables ??= new Set()).add(table.id);
  }

  /**
   * Await it before a statement that names relations sends anything to its client. `besides` is a key of one
   * of the relations.
   */
  verifyCatalog(besides?: Uint8Array): Promise<void> | undefined {
    if (this.catalog.isVerified) return undefined;
    const isPresumed = besides !== undefined && this.catalog.presumes(besides);
    return isPresumed ? this.#confirmCatalog() : this.#readVersion();
  }

  #confirmCatalog(): Promise<void> | undefined {
    // Another read of this statement may have been faster.
    return this.catalog.isVerified || this.catalog.confirm() ? undefined : this.#readVersion();
  }

  /** False if that needs waiting. */
  #readVersionNow(): boolean {
    const now = this.transaction.getManyNow([versionKey]);
    if (now !== undefined) this.catalog.verify(now[0]);
    return now !== undefined;
  }

  #readVersion(): Promise<void> | undefined {
    if (this.#readVersionNow()) return undefined;
    return this.transaction.get(versionKey).then((version) => {
      this.catalog.verify(version);
    });
  }
}
