import type { KvTransaction } from "#kv/api.ts";
import type { Pacer } from "./pacer.ts";

/** A key together with its name (`keyName`), which is made once per row. */
export interface NamedKey {
  readonly key: Uint8Array;
  readonly name: string;
}

interface PendingWrite {
  readonly key: Uint8Array;
  /** Undefined: the key is removed. */
  readonly value: Uint8Array | undefined;
  /** The statement has not checked whether the key exists: the commit will. */
  readonly isBlind: boolean;
}

/**
 * The writes of a statement so far. The transaction gets them when the statement ends. So the statement's own
 * scans keep reading the earlier state, and no row is updated twice because it moved ahead of the scan.
 * Uniqueness is checked against both.
 */
export class StatementWrites {
  /** By key as latin1 text. */
  #writes: Map<string, PendingWrite> | undefined;

  get size(): number {
    return this.#writes?.size ?? 0;
  }

  /** The pending value; undefined when removed; null when the statement has not touched the key. */
  find(name: string): Uint8Array | undefined | null {
    const write = this.#writes?.get(name);
    return write === undefined ? null : write.value;
  }

  put(key: NamedKey, value: Uint8Array): void {
    this.#write(key, value, false);
  }

  /** A key that must not exist; false when this statement has written it already. */
  insertBlind(key: NamedKey, value: Uint8Array): boolean {
    const pending = this.#writes?.get(key.name);
    if (pending?.value !== undefined) return false;
    this.#write(key, value, pending === undefined);
    return true;
  }

  remove(key: NamedKey): void {
    this.#write(key, undefined, false);
  }

  /** Forgets everything: it reaches the ranges in another way. */
  clear(): void {
    this.#writes = undefined;
  }

  /** Hands everything over, in the order of first writing. */
  flush(transaction: KvTransaction, pacer: Pacer): Promise<void> | undefined {
    const writes = this.#writes;
    if (writes === undefined) return undefined;
    if (writes.size > pacer.batchRows) return this.#flushMany(writes.values(), transaction, pacer);
    for (const write of writes.values()) handOver(write, transaction);
    this.#writes = undefined;
    return undefined;
  }

  async #flushMany(
    writes: Iterable<PendingWrite>,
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
    this.#writes = undefined;
  }

  #write(key: NamedKey, value: Uint8Array | undefined, isBlind: boolean): void {
    this.#writes ??= new Map();
    this.#writes.set(key.name, { key: key.key, value, isBlind });
  }
}

function handOver({ key, value, isBlind }: PendingWrite, transaction: KvTransaction): void {
  if (value === undefined) transaction.remove(key);
  else if (isBlind) transaction.insert(key, value);
  else transaction.put(key, value);
}
