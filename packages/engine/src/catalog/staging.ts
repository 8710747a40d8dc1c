import { assert } from "#base/assert.ts";
import { equalBytes, keyAfter } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import type { Timestamp } from "#base/hlc.ts";
import { firstStagedIndexId } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { EncodedWrites, FilledEntry, KvClient, KvTransaction, Overwrite } from "#kv/api.ts";
import { fillWritesOf, overwritesOf } from "#kv/fill-builder.ts";
import { retryTransaction } from "#kv/retry-transaction.ts";
import type { Runtime } from "#runtime/ports.ts";
import { indexesOf } from "./descriptor.ts";
import {
  decodeNumber,
  decodeRecord,
  decodeTable,
  encodeRecord,
  garbageKey,
  nextStagedIdKey,
  stagingKey,
  stagingSpan,
  tableKey,
} from "./record.ts";
import type { CatalogSnapshot } from "./snapshot.ts";

const label = "staged indexes";

export interface StagedIds {
  readonly tableId: number;
  readonly indexIds: readonly number[];
}

interface StagingRecord extends StagedIds {
  /** Of the transaction that has taken them over last. Absent: they are those of the one that has begun them. */
  readonly owner?: string | undefined;
}

export interface StagingOptions {
  readonly runtime: Runtime;
  readonly kv: KvClient;
  /** Of the transaction's present statement. */
  readonly signal: () => AbortSignal;
}

/**
 * Indexes of one table that a transaction fills before it commits the descriptor that names them (decision 14). Their keys
 * are ordinary versions, which nobody else reads because nobody else knows their ids.
 *
 *   ids taken ── locked ── record written ── filled ──┬── the commit of the descriptor ──┬── anybody removes the record
 *                                  └── taken over ──┘ └──────────────────────────────────┘
 *
 * - No id is given out twice, whatever becomes of the transaction.
 * - Keys are written only while the record is there, and only by its owner. The same goes for the commit.
 * - Who removes the record makes garbage of the indexes that the table does not have. So they are published or collected, never both.
 * - The lock says that the transaction is alive. It is advice: if it is lost and the record is collected, the transaction
 *   gets 40001.
 */
export class Staging implements StagedIds {
  readonly tableId: number;
  readonly indexIds: readonly number[];
  readonly #owner: string | undefined;
  readonly #key: Uint8Array;
  readonly #options: StagingOptions;
  /** Has the lock. The staging transaction would lose it with ROLLBACK TO, and go on relying on the record. */
  readonly #holder: KvTransaction;
  /** When the record was there for the last time that somebody looked. */
  #seenAt: Timestamp;
  #publisher: KvTransaction | undefined;

  private constructor(record: StagingRecord, options: StagingOptions) {
    this.indexIds = record.indexIds;
    this.tableId = record.tableId;
    this.#owner = record.owner;
    this.#key = keyOf(record);
    this.#options = options;
    this.#holder = options.kv.begin({ label, isolation: "readCommitted" });
    this.#seenAt = options.kv.now();
  }

  /** Call `end` when the transaction is over, whatever became of it. */
  static async begin(tableId: number, count: number, options: StagingOptions): Promise<Staging> {
    const { runtime, kv, signal } = options;
    const transact = <Result>(body: (transaction: KvTransaction) => Promise<Result>) =>
      retryTransaction(runtime, kv, body, { label, signal: signal() });
    const { result: first } = await transact(async (transaction) => {
      const next = decodeNumber(await transaction.get(nextStagedIdKey), firstStagedIndexId);
      transaction.put(nextStagedIdKey, encodeRecord(next + count));
      return next;
    });
    const record = { tableId, indexIds: Array.from({ length: count }, (_, at) => first + at) };
    const staging = new Staging(record, options);
    try {
      const isLocked = await tryLock(staging.#holder, staging.#key);
      assert(isLocked, "somebody else knows a new id");
      await transact((transaction) =>
        Promise.resolve(transaction.put(staging.#key, encodeRecord(record))),
      );
    } catch (error) {
      staging.#holder.rollback();
      throw error;
    }
    staging.#seenAt = kv.now();
    return staging;
  }

  /**
   * Goes on with what another transaction has staged, which writes no more of it afterwards. Undefined: it was collected. No lock keeps the
   * collector away: see `collectStagings`.
   */
  static async takeOver(ids: StagedIds, options: StagingOptions): Promise<Staging | undefined> {
    const { runtime, kv, signal } = options;
    const record = { tableId: ids.tableId, indexIds: ids.indexIds, owner: runtime.random.uuid() };
    const key = keyOf(record);
    const { result: isThere } = await retryTransaction(
      runtime,
      kv,
      async (transaction) => {
        if ((await transaction.get(key)) === undefined) return false;
        transaction.put(key, encodeRecord(record));
        return true;
      },
      { label, signal: signal() },
    );
    return isThere ? new Staging(record, options) : undefined;
  }

  get isTakenOver(): boolean {
    return this.#owner !== undefined;
  }

  /** Writes keys that have no value. Returns the key of a unique entry that has another one. */
  async fill(entries: readonly FilledEntry[]): Promise<Uint8Array | undefined> {
    return entries.length === 0 ? undefined : this.#write(fillWritesOf(entries));
  }

  /** Gives keys these values, or none, whatever they had. They are in order. */
  async overwrite(writes: readonly Overwrite[]): Promise<void> {
    if (writes.length > 0) await this.#write(overwritesOf(writes));
  }

  async #write(writes: EncodedWrites): Promise<Uint8Array | undefined> {
    const { kv } = this.#options;
    const signal = this.#options.signal();
    for (;;) {
      const unchanged = { span: stagingSpan, at: this.#seenAt };
      const outcome = await kv.fill(writes, { since: kv.now(), unchanged, label, signal });
      if (outcome.kind !== "changed") return outcome.kind === "filled" ? undefined : outcome.key;
      await this.#reading(async (transaction) => {
        await this.requireKept(transaction);
        this.#seenAt = transaction.readTimestamp ?? this.#seenAt;
      });
    }
  }

  /** The first of these keys that was filled. */
  findFilled(keys: readonly Uint8Array[]): Promise<Uint8Array | undefined> {
    return this.#reading(async (transaction) => {
      const values = await transaction.getMany(keys, { onlyExistence: true });
      return keys.find((_, at) => values[at] !== undefined);
    });
  }

  /** 40001 unless the transaction's snapshot has the record, and with it all keys that were filled before. */
  async requireKept(transaction: KvTransaction): Promise<void> {
    if (this.#isOwn(await readRecord(transaction, this.#key))) return;
    throw new SqlError(
      "serialization_failure",
      "could not serialize access: what a schema change of this transaction had written was removed",
      { detail: "Its lock was lost, as when a node dies, so the transaction seemed to be over." },
    );
  }

  /** False after a rollback to a savepoint from before them, and when all were dropped again. */
  isNamedBy(snapshot: CatalogSnapshot): boolean {
    const table = snapshot.findTableById(this.tableId);
    return table !== undefined && indexesOf(table).some(({ id }) => this.indexIds.includes(id));
  }

  #isOwn(record: StagingRecord | undefined): record is StagingRecord {
    return record !== undefined && record.owner === this.#owner;
  }

  /**
   * The indexes are the table's if this transaction commits. To remove the record, it would have to wait for the promises that its last fills
   * have got, and writers with it. But releases before cluster version 14 take the indexes of any record for garbage.
   */
  async publish(transaction: KvTransaction, clusterVersion: number): Promise<void> {
    await this.requireKept(transaction);
    if (clusterVersion < 14) transaction.remove(this.#key);
    else transaction.watch({ start: this.#key, end: keyAfter(this.#key) });
    this.#publisher = transaction;
  }

  isPublishedBy(transaction: KvTransaction): boolean {
    return this.#publisher === transaction;
  }

  /** Makes garbage of what was not published. That is also right when nobody can tell whether the commit took place. */
  async end(): Promise<void> {
    const { runtime, kv } = this.#options;
    const remove = async (transaction: KvTransaction): Promise<void> => {
      const record = await readRecord(transaction, this.#key);
      if (this.#isOwn(record)) await removeRecord(transaction, record);
    };
    try {
      await retryTransaction(runtime, kv, remove, { label });
    } finally {
      this.leave();
    }
  }

  /** In place of `end`: another transaction may take them over. */
  leave(): void {
    this.#holder.rollback();
  }

  async #reading<Result>(read: (transaction: KvTransaction) => Promise<Result>): Promise<Result> {
    const { kv, signal } = this.#options;
    const transaction = kv.begin({ label, readOnly: true, signal: signal() });
    try {
      await transaction.catchUp();
      return await read(transaction);
    } finally {
      transaction.rollback();
    }
  }
}

/** Makes garbage of what transactions have staged whose nodes have died. `awaited` tells of those that a job will take over. */
export async function collectStagings(
  kv: KvClient,
  signal: AbortSignal,
  awaited: () => Promise<readonly StagedIds[]> = () => Promise.resolve([]),
): Promise<void> {
  for (let span: Span | undefined = stagingSpan; span !== undefined;) {
    const reader = kv.begin({ label, readOnly: true, signal });
    const chunk = await reader.scan(span);
    reader.rollback();
    for (const { key } of chunk.rows) {
      const transaction = kv.begin({ label, signal });
      try {
        if (!(await tryLock(transaction, key))) continue;
        if ((await awaited()).some((ids) => equalBytes(keyOf(ids), key))) continue;
        const record = await readRecord(transaction, key);
        if (record !== undefined) await removeRecord(transaction, record);
        await transaction.commit();
      } finally {
        transaction.rollback();
      }
    }
    span = chunk.rest;
  }
}

function keyOf({ indexIds: [first = 0] }: StagedIds): Uint8Array {
  return stagingKey(first);
}

/** The lock is beside the record, so that it is not in the way of the commit that removes it. */
async function tryLock(transaction: KvTransaction, key: Uint8Array): Promise<boolean> {
  const options = { strength: "update", conflict: "skip", timeoutMs: 0 } as const;
  const { skipped } = await transaction.lock([keyAfter(key)], options);
  return skipped.size === 0;
}

async function readRecord(
  transaction: KvTransaction,
  key: Uint8Array,
): Promise<StagingRecord | undefined> {
  const bytes = await transaction.get(key);
  return bytes && (decodeRecord(bytes) as StagingRecord);
}

/** An index that was published and dropped since has had its garbage record. Another one does no harm. */
async function removeRecord(transaction: KvTransaction, record: StagingRecord): Promise<void> {
  const { tableId, indexIds } = record;
  const bytes = await transaction.get(tableKey(tableId));
  const indexes = bytes === undefined ? [] : indexesOf(decodeTable(bytes));
  for (const id of indexIds) {
    if (indexes.some((index) => index.id === id)) continue;
    transaction.put(garbageKey(tableId, id), new Uint8Array(0));
  }
  transaction.remove(keyOf(record));
}
