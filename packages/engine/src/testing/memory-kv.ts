import { equalBytes } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type {
  BeginOptions,
  EncodedWrites,
  FillOptions,
  FillOutcome,
  KvClient,
  KvTransaction,
  WrittenKeysOptions,
  WrittenPart,
} from "#kv/api.ts";
import type { Clock } from "#runtime/ports.ts";
import { MemoryLocks } from "./memory-locks.ts";
import { MemoryTransaction, type SharedMemory } from "./memory-transaction.ts";
import type { Version } from "./memory-versions.ts";
import { keyText, SortedStringMap, spanText } from "./sorted-strings.ts";

/**
 * A KvClient in one process's memory, for tests of what stands above kv: snapshots, write buffers,
 * savepoints, row locks, the three isolation levels, and the same checks at commit that a leaseholder
 * makes. Time is a counter; only lock timeouts need a clock.
 */
export class MemoryKv implements KvClient, SharedMemory {
  readonly versions = new SortedStringMap<Version[]>();
  readonly locks: MemoryLocks;
  sequence = 1;
  #transactionCount = 0;

  constructor(clock?: Pick<Clock, "after">) {
    this.locks = new MemoryLocks(clock);
  }

  begin(options: BeginOptions = {}): KvTransaction {
    return new MemoryTransaction(this, ++this.#transactionCount, options);
  }

  /** Everything is in one range. */
  promiseOn(): undefined {
    return undefined;
  }

  /** There are no promises to do without. */
  sawChange(): void {}

  withholdPromises(): Promise<void> {
    return Promise.resolve();
  }

  /** No node can be missing. */
  newestWithoutMajority(): undefined {
    return undefined;
  }

  /** There is no other node. */
  takeScanTasks(): void {}

  groupCommitsWhile(): void {}

  readonly writeTravelMs = 0;

  now(): Timestamp {
    return { wallMs: this.sequence, logical: 0 };
  }

  fill(
    writes: EncodedWrites,
    { since, unchanged }: Pick<FillOptions, "since" | "unchanged">,
  ): Promise<FillOutcome> {
    const { start, end } = spanText(unchanged.span);
    for (const [, versions] of this.versions.entries(start, end)) {
      const changed = versions.at(-1)?.sequence ?? 0;
      if (changed > unchanged.at.wallMs) return Promise.resolve({ kind: "changed" });
    }
    const entries = writes.list();
    const missing = entries.filter(({ key }) => {
      const newest = this.versions.get(keyText(key))?.at(-1);
      return newest === undefined || newest.sequence <= since.wallMs;
    });
    const taken = entries.find(({ key, value, mustBeAbsent }) => {
      const there = this.versions.get(keyText(key))?.at(-1)?.value;
      if (!mustBeAbsent || there === undefined) return false;
      return value === undefined || !equalBytes(there, value);
    });
    if (taken !== undefined) return Promise.resolve({ kind: "keyExists", key: taken.key });
    this.write(missing.map(({ key, value }) => [keyText(key), value]));
    return Promise.resolve({ kind: "filled" });
  }

  writtenKeys(span: Span, { from }: Pick<WrittenKeysOptions, "from">): Promise<WrittenPart> {
    const { start, end } = spanText(span);
    const keys = [...this.versions.entries(start, end)]
      .filter(([, versions]) => (versions.at(-1)?.sequence ?? 0) > from.wallMs)
      .map(([key]) => Buffer.from(key, "latin1"));
    return Promise.resolve({ keys, rest: undefined });
  }

  write(writes: Iterable<readonly [key: string, value: Uint8Array | undefined]>): void {
    const sequence = ++this.sequence;
    for (const [key, value] of writes) {
      const versions = this.versions.get(key);
      if (versions === undefined) this.versions.set(key, [{ sequence, value }]);
      else versions.push({ sequence, value });
    }
  }
}
