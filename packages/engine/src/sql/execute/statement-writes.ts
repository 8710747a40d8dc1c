import type { KvTransaction } from "#kv/api.ts";
import type { Pacer } from "./pacer.ts";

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

/**
 * The writes of a statement so far. The transaction gets them when the statement ends. So the statement's own
 * scans keep reading the earlier state, and no row is updated twice because it moved ahead of the scan.
 * Uniqueness is checked against both.
 */
export class StatementWrites {
  /** A WITH query changes data, so two parts of the statement may meet at one key. */
  hasSeveralWriters = false;
  /** Of several writes of a key, the last counts. */
  #writes: PendingWrite[] = [];
  /** The last write of each key. It is made for the first question: most UPDATEs and DELETEs have none. */
  #byName: Map<string, PendingWrite> | undefined;

  /** The pending value; undefined when removed; null when the statement has not touched the key. */
  find(name: string): Uint8Array | undefined | null {
    const write = this.#lastOf(name);
    return write === undefined ? null : write.value;
  }

  /**
   * Whether another part of the statement has changed the row since its scans saw it. As in PostgreSQL, the first change is the only
   * one: a second would take the index entries of the row's earlier state for the present ones.
   */
  hasChanged(row: NamedKey): boolean {
    return this.hasSeveralWriters && this.#lastOf(row.name) !== undefined;
  }

  put(key: NamedKey, value: Uint8Array): void {
    this.#write(key, value, false);
  }

  /** A key that must not exist; false when this statement has written it already. */
  insertBlind(key: NamedKey, value: Uint8Array): boolean {
    const pending = this.#lastOf(key.name);
    if (pending?.value !== undefined) return false;
    this.#write(key, value, pending === undefined);
    return true;
  }

  remove(key: NamedKey): void {
    this.#write(key, undefined, false);
  }

  /** Forgets everything: it reaches the ranges in another way. */
  clear(): void {
    this.#writes = [];
    this.#byName = undefined;
  }

  /** Hands everything over, in the order of writing. */
  flush(transaction: KvTransaction, pacer: Pacer): Promise<void> | undefined {
    const writes = this.#writes;
    if (writes.length === 0) return undefined;
    if (writes.length > pacer.batchRows) return this.#flushMany(writes, transaction, pacer);
    for (const write of writes) handOver(write, transaction);
    this.clear();
    return undefined;
  }

  async #flushMany(
    writes: readonly PendingWrite[],
    transaction: KvTransaction,
    pacer: Pacer,
  ): Promise<void> {
    let left = pacer.batchRows;
    for (const write of writes) {
      handOver(write, transaction);
      if (--left > 0) continue;
      left = pacer.batchRows;
      const pause = pacer.pace();
      if (pause !== undefined) await pause;
    }
    this.clear();
  }

  #lastOf(name: string): PendingWrite | undefined {
    if (this.#byName === undefined) {
      this.#byName = new Map();
      for (const write of this.#writes) this.#byName.set(write.name, write);
    }
    return this.#byName.get(name);
  }

  #write({ key, name }: NamedKey, value: Uint8Array | undefined, isBlind: boolean): void {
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

function handOver({ key, value, isBlind }: PendingWrite, transaction: KvTransaction): void {
  if (value === undefined) transaction.remove(key);
  else if (isBlind) transaction.insert(key, value);
  else transaction.put(key, value);
}
