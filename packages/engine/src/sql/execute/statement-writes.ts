import type { KvTransaction, WriteSpool } from "#kv/api.ts";
import type { MemoryAccount } from "./memory-account.ts";
import type { Pacer } from "./pacer.ts";

/**
 * Memory of a pending write in addition to its bytes: two buffers, its name, and its entries here and in the
 * transaction.
 */
export const writeOverheadBytes = 600;

/**
 * Of a statement's memory, how much its writes take before they go to the disk. Those that stay in memory have a cheaper commit.
 * Once that is out of reach, small pieces cost the least collection of garbage.
 */
export const writesShare = { first: 1 / 4, later: 1 / 16 } as const;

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
 * Uniqueness is checked against both. Those for which the statement has no memory wait in a spool of the transaction.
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
  /** Writes from before those above. */
  #spool: WriteSpool | undefined;
  #maySpill = true;

  constructor(memory: MemoryAccount) {
    this.#memory = memory;
  }

  /** The pending value; undefined when removed; null when the statement has not touched the key. */
  find({ key, name }: NamedKey): Uint8Array | undefined | null {
    const write = this.#lastOf(name) ?? this.#spool?.find(key);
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

  /** Those in memory have taken their share of it. */
  get isFull(): boolean {
    const memory = this.#memory;
    const share = this.#spool === undefined ? writesShare.first : writesShare.later;
    return this.#bytes >= memory.bytesMax * share || memory.shouldSpill(this.#bytes);
  }

  /** Call it between batches of rows. Returns undefined while the writes may stay in memory. */
  makeRoom(transaction: KvTransaction, pacer: Pacer): Promise<void> | undefined {
    if (!this.#maySpill || !this.isFull) return undefined;
    const spool = (this.#spool ??= transaction.openSpool());
    return spool && this.#spill(spool, pacer);
  }

  async #spill(spool: WriteSpool, pacer: Pacer): Promise<void> {
    await handOverMany(this.#writes, spool, pacer);
    const bytes = this.#forget();
    this.#maySpill = await spool.spill();
    // Where there was no room, they go on counting.
    if (this.#maySpill) this.#memory.shrink(bytes);
  }

  /** Forgets those in memory: they reach the ranges in another way. */
  clear(): void {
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
    this.#spool?.publish();
    this.#spool = undefined;
    if (writes.length === 0) return undefined;
    this.#flushedBytes += this.#forget();
    if (writes.length > pacer.batchRows) return handOverMany(writes, transaction, pacer);
    for (const write of writes) handOver(write, transaction);
    return undefined;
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

  #write({ key, name }: NamedKey, value: Uint8Array | undefined, isBlind: boolean): void {
    const bytes = key.length + (value?.length ?? 0) + writeOverheadBytes;
    this.#bytes += bytes;
    this.#memory.grow(bytes);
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
  for (const write of writes) {
    handOver(write, target);
    if (--left > 0) continue;
    left = pacer.batchRows;
    const pause = pacer.pace();
    if (pause !== undefined) await pause;
  }
}

function handOver({ key, value, isBlind }: PendingWrite, target: Writable): void {
  if (value === undefined) target.remove(key);
  else if (isBlind) target.insert(key, value);
  else target.put(key, value);
}
