import { zeroTimestamp } from "#base/hlc.ts";
import type { Isolation, KvTransaction, LockStrength } from "#kv/api.ts";
import type { KeyName, LockedKeyRecord, ReadRecord, Value } from "./kv-history.ts";
import { encodeKey } from "./sim-store-history.ts";

/** What is known of a transaction while it runs. */
export class Recorder {
  readonly number: number;
  readonly node: number;
  readonly startedAtMs: number;
  isolation: Isolation = "serializable";
  readonly reads: ReadRecord[] = [];
  readonly locked = new Map<KeyName, LockedKeyRecord>();
  writes = new Map<KeyName, Value>();
  inserts = new Set<KeyName>();
  /** Keys whose writes the transaction does not see any more. */
  readonly ahead = new Set<KeyName>();
  #valueCount = 0;
  #readsDone = 0;

  constructor(number: number, node: number, startedAtMs: number) {
    this.number = number;
    this.node = node;
    this.startedAtMs = startedAtMs;
  }

  /** What was read since the last one was read at the present snapshot. */
  endStatement({ readTimestamp }: KvTransaction): void {
    if (this.isolation !== "readCommitted") return;
    for (; this.#readsDone < this.reads.length; this.#readsDone++) {
      const read = this.reads[this.#readsDone];
      if (read !== undefined) this.reads[this.#readsDone] = { ...read, snapshot: readTimestamp };
    }
  }

  /** The first lock of a key counts, and the first that keeps others from changing it. */
  lock(key: KeyName, strength: LockStrength, { readTimestamp }: KvTransaction): void {
    const mayChange = strength === "keyShare";
    const known = this.locked.get(key);
    if (readTimestamp === undefined || (known !== undefined && mayChange >= known.mayChange))
      return;
    this.locked.set(key, { since: readTimestamp, mayChange });
  }

  /** A guess that commits has stayed as it was, as if its key had been locked. */
  guess(transaction: KvTransaction, key: KeyName, isWritten: boolean): void {
    const guess = transaction.guess(encodeKey(key), zeroTimestamp);
    if (guess === undefined) return;
    const value = guess[0] && Buffer.from(guess[0]).toString();
    this.reads.push({ kind: "get", key, value, own: this.own() });
    this.lock(key, "update", transaction);
    if (isWritten) transaction.put(encodeKey(key), this.nextValue(key));
  }

  own(): ReadonlyMap<KeyName, Value> {
    return new Map([...this.writes].filter(([key]) => !this.ahead.has(key)));
  }

  write(key: KeyName, value: Value): void {
    this.writes.set(key, value);
  }

  /** A value that nobody else writes, noted as this transaction's write. */
  nextValue(key: KeyName): Uint8Array {
    const value = `v${this.number}.${this.#valueCount++}`;
    this.write(key, value);
    return Buffer.from(value);
  }
}
