import { equalBytes, keyString } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { Cancel } from "#runtime/ports.ts";
import type { Intent, TransactionId } from "#storage/intent.ts";
import { findWrite } from "#storage/write-batch.ts";
import type { Writer } from "./evaluate.ts";
import type { Latch } from "./latches.ts";
import {
  intentsMax,
  type FoundIntent,
  type IntentsResponse,
  type RangeResponse,
} from "./range-responses.ts";
import type { ServedRange } from "./served-range.ts";
import {
  intentsPerCommand,
  writeTransactionCommand,
  type CommittedKeys,
} from "./transaction-command.ts";

/** How long the first request of an entry waits for others. */
export const gatherMs = 20;
/** The work of so many transactions goes along with the range's next write, and so needs no round of consensus of its own. */
const worthSendingMin = 8;
/** A transaction with more intents in the range has a log entry of its own. Not many more would be stored as a run. */
export const gatheredIntentsMax = 50;

/** One log entry, from its first request until it is applied. */
interface Entry {
  readonly term: number;
  readonly latch: Latch;
  readonly resolves: CommittedKeys[];
  readonly forgets: TransactionId[];
  /** Of the keys in `resolves`. */
  readonly names: string[];
  /** Undefined if it was applied. */
  readonly failure: Promise<RangeResponse | undefined>;
  readonly end: (failure: RangeResponse | undefined) => void;
  readonly cancelTimer: Cancel;
}

interface Gathered {
  readonly committed: CommittedKeys;
  readonly entry: Entry;
}

/**
 * Resolves the intents of many small committed transactions, and removes their records, in one log entry. Nobody waits for it:
 * readers and lockers take a gathered intent for the version that it will be, and the next writer of its key has the entry proposed
 * right before its own. From cluster version 11 on.
 *
 * - An entry holds no key, because applying it changes only intents that are still there, and into what they stand for already.
 * - Its latch keeps splits and freezes away, and it is proposed only in the term in which it was begun. So the range still has its keys.
 * - A command that the same leader proposes later takes effect only if the entry has, as with a PendingCommit.
 * - A request is answered when its entry is applied. So a record still outlasts its intents.
 */
export class GatheredCleanUp {
  readonly #range: ServedRange;
  /** Not proposed yet. */
  #open: Entry | undefined;
  /** By the name of the key; of the open entry, and of those that are in the log and not applied. */
  readonly #byKey = new Map<string, Gathered>();
  /** What `hasIntentsBesides` has found last. It holds until an entry is applied, or more is gathered. */
  #looked: { readonly appliedIndex: number; readonly hasOthers: boolean } | undefined;

  constructor(range: ServedRange) {
    this.#range = range;
  }

  /**
   * The intents are the transaction's, and none is above the timestamp. Call it while the range is served and has their keys.
   * Undefined: they cannot be gathered now.
   */
  resolve(
    transactionId: TransactionId,
    timestamp: Timestamp,
    intents: readonly Intent[],
  ): Entry["failure"] | undefined {
    const entry = this.#entryWithRoom();
    if (entry === undefined) return undefined;
    this.#looked = undefined;
    const keys: Uint8Array[] = [];
    const committed = { transactionId, timestamp, keys };
    for (const intent of intents) {
      // A repeated request must not have an intent become a version twice.
      if (this.#find(intent)?.entry === entry) continue;
      const name = keyString(intent.key);
      keys.push(intent.key);
      entry.names.push(name);
      this.#byKey.set(name, { committed, entry });
    }
    if (keys.length > 0) entry.resolves.push(committed);
    return entry.failure;
  }

  /** As `resolve`, for the record of a transaction whose anchor key the range has. */
  forget(transactionId: TransactionId): Entry["failure"] | undefined {
    const entry = this.#entryWithRoom();
    entry?.forgets.push(transactionId);
    return entry?.failure;
  }

  /** Whether these are all intents that were looked for, and all gathered. */
  hasAll({ intents }: IntentsResponse): boolean {
    return intents.length < intentsMax && intents.every((each) => this.#find(each) !== undefined);
  }

  /**
   * Whether the range, whose span this is, may have intents that are not gathered; undefined if none is. The clock has passed the commits
   * of gathered ones. If they counted, a single steady writer would leave all readers of the range uncertain.
   */
  hasIntentsBesides(span: Span): boolean | undefined {
    const { size } = this.#byKey;
    if (size === 0) return undefined;
    const { node, replica } = this.#range;
    const appliedIndex = node.store.appliedIndex(replica.rangeId);
    if (this.#looked?.appliedIndex !== appliedIndex) {
      const { intents, last } = node.store.intentSlice(span, Math.min(size + 1, intentsMax));
      const hasOthers =
        last !== undefined || intents.some((each) => this.#find(each) === undefined);
      this.#looked = { appliedIndex, hasOthers };
    }
    return this.#looked.hasOthers;
  }

  /** What a gathered intent on the key will be. */
  versionAt(key: Uint8Array): Pick<Intent, "timestamp" | "value"> | undefined {
    const intent = this.#byKey.size === 0 ? undefined : this.#range.node.store.intentAt(key);
    const gathered = intent && this.#find(intent);
    return gathered && { timestamp: gathered.committed.timestamp, value: intent?.value };
  }

  /**
   * True if the writer may take the intents on its keys for resolved: it could overwrite the versions that they will be, and the
   * entries that resolve them are in the log now. It must propose its own command in this term.
   */
  readonly makeWay = (found: IntentsResponse, { writes, readTimestamp }: Writer): boolean => {
    if (found.intents.length >= intentsMax) return false;
    let isOpen = false;
    for (const intent of found.intents) {
      const gathered = this.#find(intent);
      const write = findWrite(writes, intent.key);
      if (gathered === undefined || write === undefined || write.mustBeAbsent) return false;
      const since = write.since ?? readTimestamp;
      if (since !== undefined && isBefore(since, gathered.committed.timestamp)) return false;
      isOpen ||= gathered.entry === this.#open;
    }
    if (!isOpen) return true;
    this.#propose();
    // An entry that Raft has refused is gone.
    return this.hasAll(found);
  };

  /** Call it when the range is about to propose something else. */
  goAlong(): void {
    const open = this.#open;
    if (open === undefined || open.resolves.length + open.forgets.length < worthSendingMin) return;
    this.#propose();
  }

  #find({ key, transaction }: FoundIntent): Gathered | undefined {
    const gathered = this.#byKey.get(keyString(key));
    if (gathered?.entry.term !== this.#range.replica.raft.term) return undefined;
    return equalBytes(gathered.committed.transactionId, transaction.id) ? gathered : undefined;
  }

  #entryWithRoom(): Entry | undefined {
    const { node, replica, latches } = this.#range;
    if (node.knobs.clusterVersion < 11) return undefined;
    const { term } = replica.raft;
    const open = this.#open;
    if (open !== undefined) {
      const count = open.names.length + open.forgets.length;
      if (open.term === term && count + gatheredIntentsMax <= intentsPerCommand) return open;
      this.#propose();
    }
    const latch = latches.acquire({ keepsBounds: true });
    if (!latch.isGranted) {
      latches.release(latch);
      return undefined;
    }
    const { promise: failure, resolve: end } = Promise.withResolvers<Awaited<Entry["failure"]>>();
    const cancelTimer = node.runtime.clock.after(gatherMs, () => this.#propose());
    this.#open = { term, latch, resolves: [], forgets: [], names: [], failure, end, cancelTimer };
    return this.#open;
  }

  #propose(): void {
    const range = this.#range;
    const { replica, node } = range;
    const entry = this.#open;
    if (entry === undefined) return;
    this.#open = undefined;
    entry.cancelTimer();
    const refusal =
      entry.term === replica.raft.term ? range.refusal(node.hlc.now()) : range.notLeaseholder();
    if (refusal !== undefined) {
      this.#end(entry, refusal);
      return;
    }
    const { resolves, forgets } = entry;
    const countBefore = replica.proposals.count;
    const proposed = range.propose((place) =>
      writeTransactionCommand({ kind: "cleanUp", ...place, resolves, forgets }),
    );
    // Raft has refused it, so later commands would take effect without it.
    if (replica.proposals.count <= countBefore) this.#dropKeys(entry);
    void proposed.then((failure) => this.#end(entry, failure));
  }

  #end(entry: Entry, failure: RangeResponse | undefined): void {
    this.#dropKeys(entry);
    this.#range.latches.release(entry.latch);
    entry.end(failure);
  }

  #dropKeys(entry: Entry): void {
    for (const name of entry.names) {
      if (this.#byKey.get(name)?.entry === entry) this.#byKey.delete(name);
    }
  }
}
