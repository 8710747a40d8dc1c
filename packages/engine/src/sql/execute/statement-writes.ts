import { assert } from "#base/assert.ts";
import type { KvTransaction, WriteSpool } from "#kv/api.ts";
import type { MemoryAccount } from "./memory-account.ts";
import type { Pacer } from "./pacer.ts";

/**
 * Memory of a pending write in addition to its bytes: two buffers, its name, and its entries here and in the
 * transaction.
 */
export const writeOverheadBytes = 600;

/** The same in a spool: its head, its place, and its share of the arrays that find and sort it. */
const spooledOverheadBytes = 64;

/** Beyond so many, writes go to a spool. Objects that live for long are copied by every collection of garbage until they are old. */
const objectWritesMax = 2_048;

/** Of a statement's memory, how much its writes take before they go to the disk. */
export const writesShare = 1 / 4;

/** A key together with its name (`keyString`), which is made once per row. */
export interface NamedKey {
  readonly key: Uint8Array;
  readonly name: string;
}

interface PendingWrite extends NamedKey {
  /** Undefined: the key is removed. */
  value: Uint8Array | undefined;
  /** The statement has not checked whether the key exists: the commit will. */
  isBlind: boolean;
}

type Writable = Pick<KvTransaction, "put" | "remove" | "insert">;

/**
 * The writes of a statement so far. The transaction gets them when the statement ends. So the statement's own
 * scans keep reading the earlier state, and no row is updated twice because it moved ahead of the scan.
 * Uniqueness is checked against both. Those of a large statement wait in a spool of the transaction, and beyond its memory on disk.
 */
export class StatementWrites {
  /** A WITH query changes data, so two parts of the statement may meet at one key. */
  hasSeveralWriters = false;
  readonly #memory: MemoryAccount;
  /** Of several writes of a key, the last counts. */
  #writes: PendingWrite[] = [];
  /** The last write of each key. It is made for the first question: most UPDATEs and DELETEs have none. */
  #byName: Map<string, PendingWrite> | undefined;
  /** What they count for in the statement's memory. */
  #bytes = 0;
  /** What those count for that were handed over. */
  #flushedBytes = 0;
  /** Once there is one, it has all of them. */
  #spool: WriteSpool | undefined;
  #maySpill = true;

  constructor(memory: MemoryAccount) {
    this.#memory = memory;
  }

  /** The pending value; undefined when removed; null when the statement has not touched the key. */
  find({ key, name }: NamedKey): Uint8Array | undefined | null {
    const write = this.#spool === undefined ? this.#lastOf(name) : this.#spool.find(key);
    return write === undefined ? null : write.value;
  }

  has(key: NamedKey): boolean {
    return this.find(key) !== null;
  }

  /**
   * Whether another part of the statement has changed the row since its scans saw it. As in PostgreSQL, the first change is the only
   * one: a second would take the index entries of the row's earlier state for the present ones.
   */
  hasChanged(row: NamedKey): boolean {
    return this.hasSeveralWriters && this.has(row);
  }

  put(key: NamedKey, value: Uint8Array): void {
    this.#write(key, value, false);
  }

  /** A key that must not exist; false when this statement has written it already. */
  insertBlind(key: NamedKey, value: Uint8Array): boolean {
    const pending = this.find(key);
    if (pending !== null && pending !== undefined) return false;
    this.#write(key, value, pending === null);
    return true;
  }

  remove(key: NamedKey): void {
    this.#write(key, undefined, false);
  }

  get isSpooled(): boolean {
    return this.#spool !== undefined;
  }

  /** `put`, `remove` or `insertBlind` of a new key, for bytes that are only lent. It needs a spool. */
  spoolCopy(key: Uint8Array, value: Uint8Array | undefined, isBlind = false): void {
    assert(this.#spool !== undefined, "lent bytes would be kept");
    this.#count(key, value, spooledOverheadBytes);
    handOver(this.#spool, key, value, isBlind);
  }

  /** Those in memory have taken their share of it. */
  get isFull(): boolean {
    const memory = this.#memory;
    const isLarge = this.#bytes >= memory.bytesMax * writesShare || this.#spool?.isFull === true;
    return isLarge || memory.shouldSpill(this.#bytes);
  }

  /** Call it between batches of rows. Moves the writes to a spool once they are many. */
  compact(transaction: KvTransaction): void {
    if (this.#spool !== undefined) return;
    if (this.#writes.length <= objectWritesMax && !this.isFull) return;
    this.#spool = transaction.openSpool();
    if (this.#spool === undefined) return;
    const writes = this.#writes;
    this.#memory.shrink(this.#forget());
    for (const write of writes) this.#write(write, write.value, write.isBlind);
  }

  /** Call it after `compact`. Returns undefined while the writes may stay in memory. */
  makeRoom(pacer: Pacer): Promise<void> | undefined {
    const spool = this.#spool;
    if (spool === undefined) return undefined;
    return (this.#maySpill ? this.isFull : spool.isFull) ? this.#spill(spool, pacer) : undefined;
  }

  async #spill(spool: WriteSpool, pacer: Pacer): Promise<void> {
    this.#maySpill = await spool.spill(() => pacer.pace());
    // Where there was no room, they go on counting.
    if (this.#maySpill) this.#memory.shrink(this.#forget());
  }

  /** Forgets them: they reach the ranges in another way. */
  clear(): void {
    this.close();
    this.#spool = undefined;
    this.#memory.shrink(this.#forget());
  }

  /** Returns what they count for. */
  #forget(): number {
    const bytes = this.#bytes;
    this.#writes = [];
    this.#byName = undefined;
    this.#bytes = 0;
    return bytes;
  }

  /** The statement is over. What it has not handed over is dropped. */
  close(): void {
    this.#spool?.discard();
  }

  /** Hands everything over, in the order of writing. They go on counting in the statement's memory. */
  flush(transaction: KvTransaction, pacer: Pacer): Promise<void> | undefined {
    const writes = this.#writes;
    if (this.#spool !== undefined) return this.#publish(this.#spool, pacer);
    if (writes.length === 0) return undefined;
    this.#flushedBytes += this.#forget();
    if (writes.length > pacer.batchRows) return handOverMany(writes, transaction, pacer);
    for (const { key, value, isBlind } of writes) handOver(transaction, key, value, isBlind);
    return undefined;
  }

  async #publish(spool: WriteSpool, pacer: Pacer): Promise<void> {
    await spool.publish(() => pacer.pace());
    this.#spool = undefined;
    this.#flushedBytes += this.#forget();
  }

  /** For the actions of foreign keys, which hand their writes over piece by piece. */
  async makeRoomAfterFlush(transaction: KvTransaction): Promise<void> {
    if ((await transaction.makeRoom()) !== true) return;
    this.#memory.shrink(this.#flushedBytes);
    this.#flushedBytes = 0;
  }

  #lastOf(name: string): PendingWrite | undefined {
    if (this.#byName === undefined) {
      this.#byName = new Map();
      for (const write of this.#writes) this.#byName.set(write.name, write);
    }
    return this.#byName.get(name);
  }

  #count(key: Uint8Array, value: Uint8Array | undefined, overheadBytes: number): void {
    const bytes = key.length + (value?.length ?? 0) + overheadBytes;
    this.#bytes += bytes;
    this.#memory.grow(bytes);
  }

  #write({ key, name }: NamedKey, value: Uint8Array | undefined, isBlind: boolean): void {
    const spool = this.#spool;
    this.#count(key, value, spool === undefined ? writeOverheadBytes : spooledOverheadBytes);
    if (spool !== undefined) {
      handOver(spool, key, value, isBlind);
      return;
    }
    const last = this.#byName?.get(name);
    if (last !== undefined) {
      last.value = value;
      last.isBlind = isBlind;
      return;
    }
    const write = { key, name, value, isBlind };
    this.#writes.push(write);
    this.#byName?.set(name, write);
  }
}

async function handOverMany(
  writes: readonly PendingWrite[],
  target: Writable,
  pacer: Pacer,
): Promise<void> {
  let left = pacer.batchRows;
  for (const { key, value, isBlind } of writes) {
    handOver(target, key, value, isBlind);
    if (--left > 0) continue;
    left = pacer.batchRows;
    const pause = pacer.pace();
    if (pause !== undefined) await pause;
  }
}

function handOver(
  target: Writable,
  key: Uint8Array,
  value: Uint8Array | undefined,
  isBlind: boolean,
): void {
  if (value === undefined) target.remove(key);
  else if (isBlind) target.insert(key, value);
  else target.put(key, value);
}
