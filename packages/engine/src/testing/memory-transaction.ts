import { assert } from "#base/assert.ts";
import { hex, keyAfter } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { containsKey } from "#base/spans.ts";
import type {
  BeginOptions,
  CommitOutcome,
  EncodedWrites,
  KeyValue,
  Isolation,
  KvSavepoint,
  KvTransaction,
  ReadOptions,
  ScanChunk,
  ScanOptions,
  SpanPart,
  WrittenAhead,
} from "#kv/api.ts";
import type { LockedKeys, LockOptions, NewestValue } from "#kv/lock-options.ts";
import { ValueAllowance } from "#kv/value-allowance.ts";
import type { LockOwner, MemoryLocks } from "./memory-locks.ts";
import { visible, visibleRows, type Version } from "./memory-versions.ts";
import { keyBytes, keyText, SortedStringMap, spanText } from "./sorted-strings.ts";

/** So small that ordinary rows are withheld. */
const smallAllowance = { totalBytes: 2_000, shortBytes: 100 };

/** What the transactions of one MemoryKv share. */
export interface SharedMemory {
  /** Versions of a key, oldest first. Keys are latin1 strings, which sort like their bytes. */
  readonly versions: SortedStringMap<Version[]>;
  readonly locks: MemoryLocks;
  readonly sequence: number;
  now(): Timestamp;
  /** Gives all of the keys a new version at one time. */
  write(writes: Iterable<readonly [key: string, value: Uint8Array | undefined]>): void;
}

interface Write {
  readonly key: string;
  readonly value: Uint8Array | undefined;
  /** What the buffer held for the key before, to undo it. */
  readonly before: Buffered | undefined;
}

function bufferedOf({
  key,
  value,
  mustBeAbsent,
}: ReturnType<EncodedWrites["at"]>): readonly [string, Buffered] {
  return [keyText(key), { value, mustBeAbsent, since: Infinity }];
}

interface Buffered {
  readonly value: Uint8Array | undefined;
  readonly mustBeAbsent: boolean;
  /** The snapshot that the value was made from: nobody may write the key after it. Infinity: from none. */
  readonly since: number;
}

/** Something that was read, or is watched, as it was at a snapshot. */
interface Seen {
  readonly start: string;
  readonly end: string | undefined;
  readonly since: number;
}

/**
 * Everything that is read is remembered. Serializable transactions check it when they commit; for all
 * levels it decides whether a lock may move the snapshot: it may while nothing that was read has
 * changed, under READ COMMITTED by the present statement.
 */
export class MemoryTransaction implements KvTransaction, LockOwner {
  readonly id: string;
  readonly startTimestamp: Timestamp;
  readonly #kv: SharedMemory;
  readonly #options: BeginOptions;
  readonly #buffer = new SortedStringMap<Buffered>();
  /** Written ahead: not seen by its own reads any more. */
  readonly #ahead = new Map<string, Buffered>();
  readonly #log: Write[] = [];
  readonly #isolation: Isolation;
  readonly #points = new Set<string>();
  readonly #spans: Omit<Seen, "since">[] = [];
  /** Reads that only hold the snapshot where it is. */
  readonly #untrackedReads: Omit<Seen, "since">[] = [];
  readonly #watched: (Seen & { readonly isUndoable: boolean })[] = [];
  /** Where its writes are not checked. */
  readonly #overruled: { start: string; end: string | undefined }[] = [];
  /** Keys that must not be removed, with the number of writes before. */
  #kept: { readonly key: string; readonly since: number; readonly writes: number }[] = [];
  readonly #untracked: { start: string; end: string | undefined } | undefined;
  #readSequence: number | undefined;
  #isFinished = false;
  #writeBytes = 0;

  constructor(kv: SharedMemory, number: number, options: BeginOptions) {
    this.#kv = kv;
    this.startTimestamp = kv.now();
    this.#options = options;
    this.#isolation = options.isolation ?? "serializable";
    this.#readSequence = options.asOf?.wallMs;
    this.id = number.toString(16).padStart(32, "0");
    this.#untracked = options.untracked === undefined ? undefined : spanText(options.untracked);
  }

  get statementTimestamp(): Timestamp {
    return this.startTimestamp;
  }

  get readTimestamp(): Timestamp | undefined {
    return this.#readSequence === undefined
      ? undefined
      : { wallMs: this.#readSequence, logical: 0 };
  }

  get processId(): number | undefined {
    return this.#options.processId;
  }

  get isFinished(): boolean {
    return this.#isFinished;
  }

  get writeCount(): number {
    return this.#buffer.size + this.#ahead.size;
  }

  get writeBytes(): number {
    return this.#writeBytes;
  }

  /** Locks take no memory worth counting here. */
  readonly lockCount = 0;
  readonly scannedRowCount = 0;
  /** Whatever has to wait counts as asked of another node. */
  readonly remoteReads = { count: 0, bytes: 0 };

  /** There are no replicas. */
  readonly hasGuessed = false;

  guess(): undefined {
    return undefined;
  }

  /** All writes stay in memory. */
  makeRoom(): undefined {
    return undefined;
  }

  openSpool(): undefined {
    return undefined;
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#async(() => this.#read(keyText(key)));
  }

  getMany(
    keys: readonly Uint8Array[],
    options?: ReadOptions,
  ): Promise<readonly (Uint8Array | undefined)[]> {
    return this.#async(() => {
      const values: (Uint8Array | undefined)[] = [];
      // So few that ordinary rows make for shortened answers.
      let bytesLeft = options?.mayShorten === true ? 2_000 : Infinity;
      const allowance = new ValueAllowance(options, smallAllowance);
      for (const key of keys) {
        const value = this.#read(keyText(key), options);
        values.push(allowance.keep(value));
        if ((bytesLeft -= value?.length ?? 0) <= 0) break;
      }
      return values;
    });
  }

  getManyNow(
    keys: readonly Uint8Array[],
    options?: ReadOptions,
  ): readonly (Uint8Array | undefined)[] | undefined {
    assert(!this.#isFinished, "the transaction is finished");
    this.#options.signal?.throwIfAborted();
    return this.#buffer.size > 0 ? undefined : keys.map((key) => this.#read(keyText(key), options));
  }

  /** Now and then it has to wait, as a node's does. */
  scanNow(span: Span, options: ScanOptions): ScanChunk | undefined {
    assert(!this.#isFinished, "the transaction is finished");
    this.#options.signal?.throwIfAborted();
    return this.#buffer.size > 0 || this.#spans.length % 5 === 4
      ? undefined
      : this.#scan(span, options);
  }

  /** Commits take effect at once here. */
  settle(): undefined {
    return undefined;
  }

  /** Each key is tried by itself here. */
  findHeld(): Promise<ReadonlySet<number>> {
    return Promise.resolve(new Set());
  }

  readonly confirmLock = () => Promise.resolve("held" as const);

  isContended(): boolean {
    return false;
  }

  lockNow(): undefined {
    return undefined;
  }

  endUncertainty(): undefined {}

  copyFrom(): void {}

  expectScans(): undefined {}

  divide(span: Span): Promise<readonly SpanPart[]> {
    return Promise.resolve([{ span, isFar: false, isLedElsewhere: false }]);
  }

  scan(span: Span, options: ScanOptions = {}): Promise<ScanChunk> {
    return this.#async(() => this.#scan(span, options));
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#write(keyText(key), value, false);
  }

  remove(key: Uint8Array): void {
    this.#write(keyText(key), undefined, false);
  }

  insert(key: Uint8Array, value: Uint8Array): void {
    const text = keyText(key);
    assert(this.#buffer.get(text) === undefined, "insert of a key that was written before");
    this.#write(text, value, true);
  }

  ownWrite(key: Uint8Array): boolean | undefined {
    const own = this.#buffer.get(keyText(key));
    return own === undefined ? undefined : own.value !== undefined;
  }

  hasWritten(span: Span): boolean {
    const { start, end } = spanText(span);
    return [...this.#buffer.entries(start, end)].length > 0;
  }

  watch(span: Span, options?: { readonly isUndoable: boolean }): void {
    const isUndoable = options?.isUndoable === true && this.#isolation !== "serializable";
    this.#watched.push({ ...spanText(span), since: this.#snapshot(), isUndoable });
  }

  keep(keys: readonly Uint8Array[]): void {
    const since = this.#snapshot();
    for (const key of keys) this.#kept.push({ key: keyText(key), since, writes: this.#log.length });
  }

  overrule(span: Span): void {
    this.#overruled.push(spanText(span));
  }

  /** Here all writes are made. */
  leaveOut(): void {}

  relyOn(): void {
    throw new Error("no promise is made here");
  }

  async lock(keys: readonly Uint8Array[], options: LockOptions): Promise<LockedKeys> {
    await this.#async(() => undefined);
    const { locks } = this.#kv;
    const texts = keys.map(keyText);
    const skipped = new Set<number>();
    for (const [place, key] of texts.entries()) {
      if (!(await locks.acquire(this, key, options, this.#options.signal))) skipped.add(place);
    }
    const locked = texts.filter((_, place) => !skipped.has(place));
    if (options.onlyExistence === true) return this.#keepLocked(texts, skipped);
    const isStale = !this.#moveSnapshotFor(locked);
    if (isStale && this.#isolation !== "readCommitted") {
      throw this.#conflict(locked.find((key) => this.#hasChanged(key, this.#snapshot())) ?? "");
    }
    const snapshot = this.#snapshot();
    for (const key of locked) if (!this.#isUntracked(key)) this.#points.add(key);
    const allowance = new ValueAllowance(options, smallAllowance);
    const values = texts.map((key, place) => {
      if (skipped.has(place)) return undefined;
      const own = this.#buffer.get(key);
      return allowance.keep(own ? own.value : visible(this.#kv.versions.get(key), snapshot));
    });
    return { values, skipped, isStale };
  }

  /** Shows the newest values, whatever the snapshot. */
  #keepLocked(keys: readonly string[], skipped: ReadonlySet<number>): LockedKeys {
    const since = this.#kv.sequence;
    const values = keys.map((key, place) => {
      if (skipped.has(place)) return undefined;
      this.#kept.push({ key, since, writes: this.#log.length });
      const own = this.#buffer.get(key);
      return own === undefined ? this.#kv.versions.get(key)?.at(-1)?.value : own.value;
    });
    return { values, skipped, isStale: false };
  }

  /** No lock is lost here, so nobody can write the key after this. */
  async lockNewest(key: Uint8Array, timeoutMs: number): Promise<NewestValue> {
    const options = { strength: "update", conflict: "wait", timeoutMs } as const;
    const { values } = await this.lock([key], { ...options, onlyExistence: true });
    this.overrule({ start: key, end: keyAfter(key) });
    return { value: values[0], timestamp: { wallMs: this.#kv.sequence, logical: 0 } };
  }

  /** The snapshot never moves past a change of what was read. */
  forgetOutdated(): void {}

  /** Nobody is kept waiting here: who comes second finds a conflict. */
  lockTable(): Promise<boolean> {
    return this.#async(() => true);
  }

  async letWritersFinish(): Promise<void> {}

  nameNextWriter(): void {}

  beginStatement(): void {
    assert(!this.#isFinished, "the transaction is finished");
    if (this.#isolation === "readCommitted") this.forgetReads();
  }

  forgetReads(): void {
    this.#readSequence = undefined;
    this.#clearReads();
  }

  discardReads(): void {
    if (this.writeCount === 0) this.#clearReads();
  }

  keepPrivate(spans: readonly Span[]): void {
    const written = [...this.#log.map(({ key }) => key), ...this.#ahead.keys()];
    const isPrivate = (key: string) => spans.some((span) => containsKey(span, keyBytes(key)));
    if (written.every(isPrivate)) this.#clearReads();
  }

  #clearReads(): void {
    this.#points.clear();
    this.#spans.length = 0;
    this.#untrackedReads.length = 0;
  }

  /** Makes the newest versions of the keys visible. False when what was read does not allow it. */
  #moveSnapshotFor(keys: readonly string[]): boolean {
    const snapshot = this.#snapshot();
    return !keys.some((key) => this.#hasChanged(key, snapshot)) || this.#moveSnapshot();
  }

  catchUp(): Promise<void> {
    return this.#async(() => {
      if (!this.#moveSnapshot()) throw this.#conflict("");
    });
  }

  #moveSnapshot(): boolean {
    const snapshot = this.#snapshot();
    const reads = [...this.#spans, ...this.#untrackedReads];
    const mayMove =
      !reads.some(({ start, end }) => this.#changedWithin(start, end, snapshot) !== undefined) &&
      ![...this.#points].some((key) => this.#hasChanged(key, snapshot));
    if (mayMove) this.#readSequence = this.#kv.sequence;
    return mayMove;
  }

  #takeWithin(span: Span): readonly (readonly [string, Buffered])[] {
    const { start, end } = spanText(span);
    const writes = [...this.#buffer.entries(start, end)];
    for (const [key] of writes) this.#buffer.delete(key);
    this.#log.length = 0;
    return writes;
  }

  async writeAhead(what: Span | readonly EncodedWrites[]): Promise<WrittenAhead> {
    const writes =
      "start" in what
        ? this.#takeWithin(what)
        : what.flatMap((group) => group.list().map(bufferedOf));
    await this.#async(() => undefined);
    for (const [key, buffered] of writes) {
      const isThere = this.#kv.versions.get(key)?.at(-1)?.value !== undefined;
      if (this.#ahead.has(key) || (buffered.mustBeAbsent && isThere)) {
        return { kind: "keyExists", key: keyBytes(key) };
      }
      this.#ahead.set(key, buffered);
    }
    return { kind: "laid" };
  }

  savepoint(): KvSavepoint {
    return {
      writes: this.#log.length,
      locks: this.#kv.locks.takenBy(this),
      watches: this.#watched.length,
    };
  }

  /** Its log is all that it has, so it keeps it. */
  releaseAfter(): void {}

  rollbackTo({ writes, locks, watches }: KvSavepoint): true {
    this.#watched.push(...this.#watched.splice(watches).filter(({ isUndoable }) => !isUndoable));
    this.#kv.locks.undo(this, locks);
    this.#kept = this.#kept.filter((each) => each.writes <= writes);
    while (this.#log.length > writes) {
      const write = this.#log.pop();
      assert(write !== undefined, "the log is shorter than the savepoint");
      if (write.before === undefined) this.#buffer.delete(write.key);
      else this.#buffer.set(write.key, write.before);
    }
    return true;
  }

  async commit(): Promise<CommitOutcome> {
    await this.#async(() => undefined);
    this.#isFinished = true;
    try {
      if (!this.#kv.locks.isIdle) await this.#lockWrites();
      return this.#commit();
    } finally {
      this.#kv.locks.release(this);
    }
  }

  rollback(): void {
    this.#isFinished = true;
    this.#kv.locks.release(this);
  }

  /** What was written without a lock waits for those who have one. */
  async #lockWrites(): Promise<void> {
    for (const [key, { value, mustBeAbsent }] of [...this.#buffer.entries("", undefined)]) {
      const strength = value === undefined || mustBeAbsent ? "update" : "noKeyUpdate";
      const options: LockOptions = { strength, conflict: "wait", timeoutMs: 0 };
      await this.#kv.locks.acquire(this, key, options, this.#options.signal);
    }
  }

  /** Answers a turn later, as a network would, and never after the signal has aborted. */
  async #async<Result>(run: () => Result): Promise<Result> {
    assert(!this.#isFinished, "the transaction is finished");
    const { signal } = this.#options;
    signal?.throwIfAborted();
    await Promise.resolve();
    signal?.throwIfAborted();
    this.remoteReads.count++;
    return run();
  }

  #snapshot(): number {
    this.#readSequence ??= this.#kv.sequence;
    return this.#readSequence;
  }

  #read(
    key: string,
    { isUnchecked = false, isTentative = false }: ReadOptions = {},
  ): Uint8Array | undefined {
    const snapshot = this.#snapshot();
    const own = this.#buffer.get(key);
    if (own !== undefined && !own.mustBeAbsent) return own.value;
    if (isUnchecked || this.#isUntracked(key))
      this.#untrackedReads.push({ start: key, end: `${key}\0` });
    else if (!isTentative) this.#points.add(key);
    if (own !== undefined) return own.value;
    return visible(this.#kv.versions.get(key), snapshot);
  }

  #scan(span: Span, options: ScanOptions): ScanChunk {
    const snapshot = this.#snapshot();
    const { start, end } = spanText(span);
    const rowsMax =
      options.rowsMax === undefined || options.rowsMax === 0 ? Infinity : options.rowsMax;
    const bytesMax = options.bytesMax ?? 2 ** 20;
    const reverse = options.reverse ?? false;
    const rows: KeyValue[] = [];
    let bytes = 0;
    let last = "";
    let isComplete = true;
    const stored = this.#kv.versions.entries(start, end, reverse);
    const own = this.#buffer.entries(start, end, reverse);
    for (const [key, value] of visibleRows(stored, own, { reverse, snapshot })) {
      if (rows.length >= rowsMax || bytes >= bytesMax) {
        isComplete = false;
        break;
      }
      rows.push({ key: keyBytes(key), value });
      bytes += key.length + value.length;
      last = key;
    }
    const rest = isComplete
      ? undefined
      : reverse
        ? { start, end: last }
        : { start: `${last}\0`, end };
    const covered =
      rest === undefined
        ? { start, end }
        : reverse
          ? { start: last, end }
          : { start, end: `${last}\0` };
    const isUnchecked = options.isUnchecked === true || this.#isUntracked(covered.start);
    (isUnchecked ? this.#untrackedReads : this.#spans).push(covered);
    return {
      rows,
      rest:
        rest === undefined
          ? undefined
          : {
              start: keyBytes(rest.start),
              end: rest.end === undefined ? undefined : keyBytes(rest.end),
            },
    };
  }

  #write(key: string, value: Uint8Array | undefined, insists: boolean): void {
    assert(!this.#isFinished, "the transaction is finished");
    if (this.#options.readOnly === true) {
      throw new SqlError("read_only_sql_transaction", "cannot write in a read-only transaction");
    }
    const before = this.#buffer.get(key);
    const mustBeAbsent = insists || (before?.mustBeAbsent ?? false);
    const since = before?.since ?? this.#readSequence ?? Infinity;
    this.#log.push({ key, value, before });
    this.#buffer.set(key, { value, mustBeAbsent, since });
    this.#writeBytes += key.length + (value?.length ?? 0);
  }

  #commit(): CommitOutcome {
    const kv = this.#kv;
    for (const [key, buffered] of this.#ahead) this.#buffer.set(key, buffered);
    if (this.#buffer.size === 0) return { kind: "committed", timestamp: kv.now() };
    for (const [key, buffered] of this.#buffer.entries("", undefined)) {
      const newest = kv.versions.get(key)?.at(-1);
      if (newest === undefined) continue;
      if (buffered.mustBeAbsent && newest.value !== undefined) {
        return { kind: "keyExists", key: keyBytes(key) };
      }
      const isChecked = !this.#overruled.some(
        ({ start, end }) => key >= start && (end === undefined || key < end),
      );
      if (isChecked && newest.sequence > buffered.since) throw this.#conflict(key);
    }
    for (const { start, end, since } of this.#watched) this.#checkUnchanged(start, end, since);
    for (const { key, since } of this.#kept) {
      const newest = kv.versions.get(key)?.at(-1);
      const isWritten = this.#buffer.get(key) !== undefined;
      const isRemoved = newest !== undefined && newest.value === undefined;
      if (!isWritten && isRemoved && newest.sequence > since) throw this.#conflict(key);
    }
    if (this.#isolation === "serializable") {
      const snapshot = this.#snapshot();
      for (const key of this.#points) this.#checkUnchanged(key, `${key}\0`, snapshot);
      for (const span of this.#spans) this.#checkUnchanged(span.start, span.end, snapshot);
    }
    const written = [...this.#buffer.entries("", undefined)];
    kv.write(written.map(([key, { value }]) => [key, value]));
    return { kind: "committed", timestamp: kv.now() };
  }

  #checkUnchanged(start: string, end: string | undefined, snapshot: number): void {
    const changed = this.#changedWithin(start, end, snapshot);
    if (changed !== undefined) throw this.#conflict(changed);
  }

  #changedWithin(start: string, end: string | undefined, snapshot: number): string | undefined {
    for (const [key, versions] of this.#kv.versions.entries(start, end)) {
      if ((versions.at(-1)?.sequence ?? 0) > snapshot) return key;
    }
    return undefined;
  }

  #hasChanged(key: string, snapshot: number): boolean {
    return (this.#kv.versions.get(key)?.at(-1)?.sequence ?? 0) > snapshot;
  }

  #conflict(key: string): SqlError {
    const bytes = keyBytes(key);
    const what = this.#options.describeKey?.(bytes) ?? `Key \\x${hex(bytes)}`;
    return new SqlError(
      "serialization_failure",
      "could not serialize access due to concurrent update",
      { detail: `${what} changed after the snapshot.` },
    );
  }

  #isUntracked(key: string): boolean {
    const span = this.#untracked;
    return span !== undefined && key >= span.start && (span.end === undefined || key < span.end);
  }
}
