import { assert, unreachable } from "#base/assert.ts";
import { equalBytes, hex } from "#base/bytes.ts";
import { isSqlError, SqlError } from "#base/errors.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import { spansOverlap } from "#base/spans.ts";
import type { EncodedWrites } from "#range/encoded-writes.ts";
import type { LockStrength } from "#range/lock-owner.ts";
import type { CommitWrite } from "#range/range-requests.ts";
import { newTransactionId } from "#range/transaction-id.ts";
import { WriterLabels } from "#range/writer-labels.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import type {
  BeginOptions,
  CommitOutcome,
  Isolation,
  KvSavepoint,
  KvTransaction,
  ReadOptions,
  ScanChunk,
  ScanOptions,
  ShortScanOptions,
  SpanPart,
  QuietSpan,
  WriteSpool,
  WrittenAhead,
} from "./api.ts";
import { commitBasis, isCheckedAsWrite, type Seen } from "./commit-basis.ts";
import { tookTooLong } from "./commit-errors.ts";
import { CommitDependencies } from "./commit-dependencies.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { confirmLock } from "./confirm-lock.ts";
import type {
  GraceOptions,
  LockedKeys,
  LockOptions,
  LookOptions,
  NewestValue,
  TableLockOptions,
  LockStanding,
  CommitFence,
} from "./lock-options.ts";
import { LockingReads } from "./locking-reads.ts";
import { firstOf } from "./over-ranges.ts";
import { OwnValues } from "./own-writes.ts";
import { refreshBasis } from "./refresh.ts";
import { SearchTime } from "./search-time.ts";
import { sortedSpans, spansBetween } from "./span-set.ts";
import { Spool } from "./spill/spool.ts";
import { WriteStack } from "./spill/write-stack.ts";
import { tableLockKeys } from "./table-grace.ts";
import { TransactionCommit } from "./transaction-commit.ts";
import { TransactionLocks } from "./transaction-locks.ts";
import { TransactionSnapshot } from "./transaction-snapshot.ts";
import { groupsOf, WriteAhead, type WriteAheadOptions } from "./write-ahead.ts";

const labelLengthMax = 200;
/** Nobody would see the deadlock if the holder of a lock waited for the intents that were written ahead. */
const aheadWaitMsMax = 5_000;

const keepLayout = layoutKeeper();

/** The coordinator of one transaction, at the node where its client is. See KvTransaction. */
export class Transaction implements KvTransaction {
  readonly startTimestamp: Timestamp;
  readonly #isolation: Isolation;
  readonly #node: TransactionNode;
  readonly #options: BeginOptions;
  readonly #searchTime = new SearchTime();
  readonly #buffer = new WriteStack();
  readonly #snapshot: TransactionSnapshot;
  #idBytes: Uint8Array | undefined;
  #locks: TransactionLocks | undefined;
  #ahead: WriteAhead | undefined;
  #locking: LockingReads | undefined;
  #spools: WriteSpool[] | undefined;
  readonly #writers = new WriterLabels();
  #newest: { readonly key: Uint8Array; readonly timestamp: Timestamp }[] | undefined;
  #state: "open" | "committing" | "finished" = "open";

  constructor(node: TransactionNode, options: BeginOptions) {
    this.#node = node;
    this.#options = options;
    this.#isolation = options.isolation ?? "serializable";
    this.startTimestamp = node.hlc.now();
    this.#snapshot = new TransactionSnapshot(node, options, {
      searchTime: this.#searchTime,
      buffer: this.#buffer,
      startTimestamp: this.startTimestamp,
      ownIntents: () => (this.#ahead === undefined ? undefined : this.#idBytes),
      label: () => this.#label(),
    });
    keepLayout(this);
  }

  get id(): string {
    return hex(this.#idAsBytes);
  }

  get statementTimestamp(): Timestamp {
    return this.#snapshot.presentAtBegin;
  }

  get #firstTimestamp(): Timestamp {
    return (this.#options.firstAttempt ?? this).startTimestamp;
  }

  get readTimestamp(): Timestamp | undefined {
    return this.#snapshot.timestamp;
  }

  get isFinished(): boolean {
    return this.#state === "finished";
  }

  get writeCount(): number {
    return this.#buffer.count + (this.#ahead?.count ?? 0);
  }

  get writeBytes(): number {
    return this.#buffer.bytes;
  }

  get scannedRowCount(): number {
    return this.#snapshot.scannedRowCount;
  }

  get remoteReads(): KvTransaction["remoteReads"] {
    return this.#snapshot.remoteReads;
  }

  get lockCount(): number {
    return this.#locks?.count ?? 0;
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    this.#expectOpen();
    const own = this.#buffer.find(key);
    if (own !== undefined) return (this.settle() ?? Promise.resolve()).then(() => own.value);
    const now = this.#snapshot.getNow([key]);
    if (now !== undefined) return Promise.resolve(now[0]);
    return this.#snapshot.get([key]).then(([value]) => value);
  }

  async getMany(
    keys: readonly Uint8Array[],
    options?: ReadOptions,
  ): Promise<readonly (Uint8Array | undefined)[]> {
    this.#expectOpen();
    const snapshot = this.#snapshot;
    if (this.#buffer.count === 0)
      return snapshot.getNow(keys, options) ?? snapshot.get(keys, options);
    const own = new OwnValues(keys, this.#buffer, options);
    const { missing } = own;
    if (own.hasAny && this.#unsettled !== undefined) await this.settle();
    if (missing.length === 0) return own.with([]);
    return own.with(snapshot.getNow(missing, options) ?? (await snapshot.get(missing, options)));
  }

  getManyNow(
    keys: readonly Uint8Array[],
    options?: ReadOptions,
  ): readonly (Uint8Array | undefined)[] | undefined {
    this.#expectOpen();
    for (const key of keys) {
      const own = this.#buffer.find(key);
      if (own !== undefined)
        return keys.length === 1 && this.#unsettled === undefined ? [own.value] : undefined;
    }
    return this.#snapshot.getNow(keys, options);
  }

  guess(key: Uint8Array, notBefore: Timestamp): readonly [Uint8Array | undefined] | undefined {
    this.#expectWritable("write");
    return this.writeCount === 0 ? this.#snapshot.guess(key, notBefore) : undefined;
  }

  get hasGuessed(): boolean {
    return this.#snapshot.guessed !== undefined;
  }

  async scan(span: Span, options?: ScanOptions): Promise<ScanChunk> {
    this.#expectOpen();
    if (this.#unsettled?.isSettledIn(span) === false) await this.settle();
    return this.#snapshot.scan(span, options);
  }

  scanNow(span: Span, options: ShortScanOptions): ScanChunk | undefined {
    this.#expectOpen();
    return this.#snapshot.scanNow(span, options);
  }

  expectScans(spans: readonly Span[]): Promise<void> | undefined {
    this.#expectOpen();
    return this.#snapshot.choice.expectScans(spans);
  }

  endUncertainty(): Promise<void> | undefined {
    return this.#snapshot.choice.endUncertainty();
  }

  async divide(span: Span): Promise<readonly SpanPart[]> {
    this.#expectOpen();
    return this.#snapshot.divide(span);
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#write(key, value, false);
  }

  remove(key: Uint8Array): void {
    this.#write(key, undefined, false);
  }

  insert(key: Uint8Array, value: Uint8Array): void {
    assert(this.#buffer.find(key) === undefined, "insert of a key that was written before");
    this.#write(key, value, true);
  }

  ownWrite(key: Uint8Array): boolean | undefined {
    const own = this.#buffer.find(key);
    return own === undefined ? undefined : own.value !== undefined;
  }

  hasWritten(span: Span): boolean {
    return this.#buffer.hasWithin(span);
  }

  makeRoom(): Promise<boolean> | undefined {
    const { writeMemoryBytesMax = Infinity } = this.#options;
    const space = this.#buffer.needsRoom(writeMemoryBytesMax) ? this.#spillSpace : undefined;
    return space && this.#buffer.spill(space, this.#options.signal);
  }

  openSpool(): WriteSpool | undefined {
    const space = this.#spillSpace;
    if (space === undefined) return undefined;
    const spool = new Spool(this.#buffer, space, this.#options, (key) => this.#beforeWrite(key));
    (this.#spools ??= []).push(spool);
    return spool;
  }

  /** Writes in files are committed as a bulk insert is, so its switch counts for them, too. */
  get #spillSpace(): SpillSpace | undefined {
    const { spill } = this.#options;
    const mayStream = this.#node.knobs.bulkIngestEnabled && this.#ahead === undefined;
    return mayStream && spill?.isOpen === true ? spill : undefined;
  }

  watch(span: Span, options?: { readonly isUndoable: boolean }): void {
    this.#expectOpen();
    this.#snapshot.watch(span, options?.isUndoable);
  }

  keep(keys: readonly Uint8Array[]): void {
    this.#expectWritable("keep rows");
    const since = this.#snapshot.timestamp;
    assert(since !== undefined, "the keys were read");
    this.#lockTable().expect(keys, "keyShare", since);
  }

  overrule(span: Span): void {
    this.#expectOpen();
    this.#buffer.overrule(span);
  }

  leaveOut(spans: readonly Span[]): void {
    this.#expectOpen();
    this.#buffer.leaveOut(spans);
  }

  relyOn(promise: QuietSpan): void {
    this.#expectOpen();
    this.#snapshot.relyOn(promise);
  }

  async lock(keys: readonly Uint8Array[], options: LockOptions): Promise<LockedKeys> {
    this.#expectWritable("lock rows");
    const startMs = this.#node.runtime.clock.monotonicMs();
    const locked = await this.#lockingReads().lock(keys, options);
    if (!locked.isStale) this.#options.trace?.add("lock wait", startMs, keys.length);
    return locked;
  }

  lockNow(key: Uint8Array, options: Omit<LockOptions, "timeoutMs">): LockedKeys | undefined {
    this.#expectWritable("lock rows");
    return this.#lockingReads().lockNow(key, options);
  }

  settle(): Promise<void> | undefined {
    return this.#unsettled?.settle();
  }

  /** Undefined once all commits that it has built on are applied. */
  get #unsettled(): CommitDependencies | undefined {
    const dependencies = this.#locking?.dependencies;
    return dependencies?.isSettled === false ? dependencies : undefined;
  }

  isContended(key: Uint8Array): boolean {
    return this.#node.locks.has(key);
  }

  findHeld(keys: readonly Uint8Array[], options: LookOptions): Promise<ReadonlySet<number>> {
    this.#expectWritable("lock rows");
    return this.#lockingReads().findHeld(keys, options);
  }

  confirmLock(key: Uint8Array, strength: LockStrength, signal: AbortSignal): Promise<LockStanding> {
    return confirmLock(this.#node, key, { owner: this.#lockTable().owner, strength }, signal);
  }

  async lockNewest(key: Uint8Array, timeoutMs: number): Promise<NewestValue> {
    this.#expectWritable("lock rows");
    const isCut = this.#ahead !== undefined && (timeoutMs === 0 || timeoutMs > aheadWaitMsMax);
    try {
      const { values, seen } = await this.#lockTable().lockSome([key], {
        strength: "update",
        conflict: "wait",
        timeoutMs: isCut ? aheadWaitMsMax : timeoutMs,
      });
      assert(seen !== undefined, "a key that was waited for is skipped");
      (this.#newest ??= []).unshift({ key, timestamp: seen.timestamp });
      return { value: values[0], timestamp: seen.timestamp };
    } catch (error) {
      if (!isCut || !isSqlError(error) || error.condition !== "lock_not_available") throw error;
      throw this.#snapshot.choice.conflict({ key, timestamp: undefined, other: "" });
    }
  }

  async lockTable(
    tableId: number,
    { timeoutMs, strength = "table", ...rest }: TableLockOptions,
  ): Promise<boolean> {
    this.#expectWritable("lock rows");
    if (strength !== "noKeyUpdate") {
      await this.#lockTable().letWritersFinish([tableId], { strength, timeoutMs });
    }
    const places = await tableLockKeys(this.#node.router, tableId, this.#options.signal);
    const keys = places.map(({ key }) => key);
    // This one leaves the rows to others. As a read in the table, it would keep the snapshot behind the change that it waited for.
    const isUnread = strength === "noKeyUpdate";
    const options = { strength, conflict: "wait", timeoutMs, isUnread, ...rest } as const;
    return !(await this.lock(keys, options)).isStale;
  }

  letWritersFinish(tableIds: readonly number[], options: GraceOptions): Promise<void> {
    this.#expectWritable("lock rows");
    return this.#lockTable().letWritersFinish(tableIds, { ...options, strength: "table" });
  }

  async catchUp(): Promise<void> {
    this.#expectOpen();
    await this.#snapshot.choice.catchUp();
  }

  nameNextWriter(): void {
    this.#writers.next();
  }

  beginStatement(): void {
    this.#expectOpen();
    const isRenewed = this.#isolation === "readCommitted" && this.#options.asOf === undefined;
    if (isRenewed) this.#snapshot.renew();
  }

  forgetReads(): void {
    this.#expectOpen();
    assert(this.writeCount === 0, "a transaction with writes forgets what they rest on");
    this.#snapshot.renew();
  }

  discardReads(): void {
    if (this.writeCount === 0) this.#snapshot.discardReads();
  }

  keepPrivate(spans: readonly Span[]): void {
    if (this.#isolation !== "serializable") return;
    const laid = this.#ahead?.intents.writtenSpans ?? [];
    const isWritten = (span: Span): boolean =>
      this.#buffer.hasWithin(span) || laid.some((one) => spansOverlap(one, span));
    if (!spansBetween(sortedSpans(spans)).some(isWritten)) this.#snapshot.uncheckReads();
  }

  copyFrom(spans: readonly Span[] | undefined): void {
    this.#snapshot.copyFrom(spans);
  }

  forgetOutdated(): void {
    this.#snapshot.forgetOutdated();
  }

  savepoint(): KvSavepoint {
    this.#expectOpen();
    const watches = this.#snapshot.savepoint();
    return { writes: this.#buffer.savepoint(), locks: this.#locks?.savepoint() ?? 0, watches };
  }

  rollbackTo({ writes, locks, watches }: KvSavepoint, writesMax?: number): boolean {
    assert(this.#state === "open", "the transaction is %", this.#state);
    if (!this.#buffer.rollbackTo(writes, writesMax)) return false;
    this.#locks?.rollbackTo(locks);
    this.#snapshot.rollbackTo(watches);
    return true;
  }

  releaseAfter(savepoint: KvSavepoint | undefined): void {
    this.#buffer.releaseAfter(savepoint?.writes);
  }

  async writeAhead(what: Span | readonly EncodedWrites[]): Promise<WrittenAhead> {
    this.#expectWritable("write");
    const groups = "start" in what ? groupsOf(this.#buffer.take(what)) : what;
    if (groups.length === 0) return { kind: "laid" };
    const ahead = (this.#ahead ??= new WriteAhead(this.#node, this.#asWriter(this.#label())));
    // Under READ COMMITTED, buffered writes say for themselves since when their keys must be unchanged.
    const isSnapshotChecked = this.#isolation !== "readCommitted" || !("start" in what);
    const laid = await ahead.lay(groups, isSnapshotChecked ? this.#snapshot.timestamp : undefined);
    switch (laid.kind) {
      case "laid":
        return laid;
      case "keyExists": {
        // Report the existing key only if the snapshot is still valid.
        const to = this.#node.hlc.now();
        const { signal } = this.#options;
        const options = { to, holds: undefined, own: this.#idBytes, label: this.#label(), signal };
        const seen = this.#seen;
        const basis = commitBasis(seen, laid.key, (key) =>
          isCheckedAsWrite(seen, this.#buffer, key),
        );
        const changed = await refreshBasis(this.#node, basis, options);
        if (changed !== undefined) throw this.#snapshot.choice.conflict(changed);
        return laid;
      }
      case "conflict":
        throw this.#snapshot.choice.conflict(laid);
      case "blocked":
        throw this.#snapshot.choice.conflict({
          key: firstOf(laid.keys),
          timestamp: undefined,
          other: "",
        });
      case "expired":
      case "stopped":
        throw tookTooLong();
    }
  }

  async commit(fence?: CommitFence): Promise<CommitOutcome> {
    this.#expectOpen();
    if (this.writeCount === 0) {
      this.#finish();
      const { guessed, choice } = this.#snapshot;
      if (guessed) throw choice.conflict({ key: guessed.key, timestamp: undefined, other: "" });
      return { kind: "committed", timestamp: this.#snapshot.timestamp ?? this.startTimestamp };
    }
    this.#state = "committing";
    const startMs = this.#node.runtime.clock.monotonicMs();
    let written: readonly CommitWrite[] = [];
    let resting: Promise<void> | undefined;
    try {
      const { untracked, signal } = this.#options;
      const changesSchema = untracked !== undefined && this.#buffer.hasWithin(untracked);
      const size = { rows: this.#buffer.count, bytes: this.#buffer.totalBytes };
      if (changesSchema) this.#node.promises.changing(untracked);
      const commit = this.#newCommit(fence);
      const result = await commit.run();
      switch (result.kind) {
        case "committed":
          written = commit.planned;
          this.#snapshot.endGuess(true);
          if (!changesSchema) resting = this.#node.pace.restAfter(size, signal);
          return result;
        case "keyExists":
          return result;
        case "conflict":
          throw this.#snapshot.choice.conflict(result);
        case "expired":
          throw tookTooLong();
        default:
          return unreachable(result);
      }
    } finally {
      this.#finish(written);
      // Its locks are free by now.
      if (resting !== undefined) await (this.#options.waitAside?.(resting) ?? resting);
      this.#options.trace?.add("commit", startMs);
    }
  }

  #newCommit(fence: CommitFence | undefined): TransactionCommit {
    return new TransactionCommit({
      node: this.#node,
      options: this.#options,
      writer: this.#asWriter(this.#writers.text(this.#label())),
      seen: this.#seen,
      buffer: this.#buffer,
      ahead: this.#ahead,
      dependencies: this.#unsettled,
      fence,
      locks: () => this.#lockTable(),
    });
  }

  rollback(): void {
    if (this.#state !== "open") return;
    this.#ahead?.abandon();
    this.#finish();
  }

  get #idAsBytes(): Uint8Array {
    this.#idBytes ??= newTransactionId(this.#node.runtime.random, this.#node.coordinator);
    return this.#idBytes;
  }

  /** `written` has the committed writes. */
  #finish(written: readonly CommitWrite[] = []): void {
    this.#state = "finished";
    this.#buffer.close();
    for (const spool of this.#spools ?? []) spool.discard();
    this.#locks?.release(written);
    this.#snapshot.endGuess(false);
  }

  #expectOpen(): void {
    assert(this.#state === "open", "the transaction is %", this.#state);
    this.#options.signal?.throwIfAborted();
  }

  #expectWritable(what: string): void {
    this.#expectOpen();
    if (this.#options.readOnly === true || this.#options.asOf !== undefined) {
      throw new SqlError("read_only_sql_transaction", `cannot ${what} in a read-only transaction`);
    }
  }

  /** The snapshot may have moved when the transaction commits. */
  #sinceOf(key: Uint8Array): Timestamp | undefined {
    const newest = this.#newest?.find((one) => equalBytes(key, one.key));
    if (newest !== undefined) return newest.timestamp;
    return this.#isolation === "readCommitted"
      ? (this.#locks?.lockedSince(key) ?? this.#snapshot.timestamp)
      : undefined;
  }

  #write(key: Uint8Array, value: Uint8Array | undefined, mustBeAbsent: boolean): void {
    this.#buffer.set(key, value, mustBeAbsent, this.#beforeWrite(key));
  }

  /** Returns the write's `since`. */
  #beforeWrite(key: Uint8Array): Timestamp | undefined {
    this.#expectWritable("write");
    this.#writers.wrote(key, this.#label);
    return this.#sinceOf(key);
  }

  #lockingReads(): LockingReads {
    return (this.#locking ??= new LockingReads({
      isolation: this.#isolation,
      node: this.#node,
      locks: this.#lockTable(),
      snapshot: this.#snapshot,
      buffer: this.#buffer,
      dependencies: new CommitDependencies(
        this.#node.router,
        this.#node.runtime.clock,
        this.#options,
      ),
    }));
  }

  #lockTable(): TransactionLocks {
    if (this.#locks === undefined) {
      const { processId = 0 } = this.#options;
      const owner = {
        transactionId: this.#idAsBytes,
        nodeId: this.#node.coordinator.nodeId,
        processId,
        label: this.#label(),
      };
      const transaction = { owner, firstTimestamp: this.#firstTimestamp };
      this.#locks = new TransactionLocks(this.#node, transaction, this.#searchTime, this.#options);
    }
    return this.#locks;
  }

  #asWriter(label: string): WriteAheadOptions {
    const { signal, trace } = this.#options;
    return { id: this.#idAsBytes, firstTimestamp: this.#firstTimestamp, label, signal, trace };
  }

  get #seen(): Seen {
    return { isolation: this.#isolation, snapshot: this.#snapshot, locks: this.#locks };
  }

  readonly #label = (): string => {
    const { label = "" } = this.#options;
    return (typeof label === "string" ? label : label()).slice(0, labelLengthMax);
  };
}
