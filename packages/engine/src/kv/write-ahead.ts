import { assert } from "#base/assert.ts";
import { addMs, laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import { isSqlError } from "#base/errors.ts";
import { EncodedWrites } from "#range/encoded-writes.ts";
import type {
  CommitWrite,
  PrewriteWrites,
  TransactionId,
  TransactionMeta,
} from "#range/range-requests.ts";
import type { Cancel } from "#runtime/ports.ts";
import type { StatementTrace } from "./api.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { IntentWriter, type Laid } from "./intent-writer.ts";
import { isMoved } from "./over-ranges.ts";

/**
 * How long others consider the transaction alive without a renewal. Longer than a range has no leaseholder
 * after a node's death.
 */
const livesMs = 8_000;
const renewPeriodMs = 2_000;
/**
 * A renewal waits behind the insert's own rows, for seconds on a busy cluster. So others are given this many times
 * as long as the slowest one of late took, on top, but never more than the limit.
 */
const patienceFactor = 4;
const patienceMsMax = 60_000;
/** After a congestion, the next one is expected for so long. A renewal or a part that it catches needs the whole limit. */
const congestionExpectedMs = 60_000;
/**
 * Time that a long row on the anchor key needs to arrive. Each renewal sends the row again, so renewals are rarer
 * then.
 */
const arrivalMsPerKilobyte = 1;
/** Time limit of each request except the first, including all waits from its turn on. */
const partMs = 15_000;
/** How long to wait for a lock on a key to be written. Its holder may be waiting for this transaction. */
const lockPatienceMs = 2_000;

export interface WriteAheadOptions {
  readonly id: TransactionId;
  /** Start of the first attempt. It gives the transaction its age. */
  readonly firstTimestamp: Timestamp;
  readonly label: string;
  readonly signal: AbortSignal | undefined;
  readonly trace: StatementTrace | undefined;
}

/**
 * Writes a bulk insert's rows as intents before its commit (decision 12).
 *
 *   the intent on the first key: the anchor, renewed every few seconds ── all others, part by part ── end
 *
 * - The anchor's intent is laid before all others and represents the transaction: if it is not renewed in
 *   time, the transaction is aborted.
 * - Each request has its own expiration. This distinguishes a key that is written twice from a request that
 *   arrives twice.
 */
export class WriteAhead {
  readonly intents: IntentWriter;
  readonly #node: TransactionNode;
  readonly #options: WriteAheadOptions;
  readonly #underWay = new Set<Promise<Laid>>();
  /** The anchor as last renewed; undefined before anything was written. */
  #anchor: TransactionMeta | undefined;
  #first: Promise<Laid> | undefined;
  #arrivesMs = 0;
  /** How long the anchor's requests took of late. */
  #tookMs = 0;
  #latest = zeroTimestamp;
  #livesUntil = zeroTimestamp;
  #count = 0;
  #stopRenewing: Cancel | undefined;
  #expectsCongestion = false;
  #isOver = false;

  constructor(node: TransactionNode, options: WriteAheadOptions) {
    const { knobs } = node;
    this.#node = node;
    this.#options = options;
    this.intents = new IntentWriter(node, {
      ...options,
      batchSize: () => ({ rowsMax: knobs.bulkBatchEntriesMax, bytesMax: knobs.bulkBatchBytesMax }),
      depth: () => knobs.bulkPipelineDepth,
      lockPatienceMs,
    });
  }

  /** Number of keys passed to it. */
  get count(): number {
    return this.#count;
  }

  /** At or above the timestamp of every intent. */
  get latest(): Timestamp {
    return this.#latest;
  }

  /** The transaction with its present expiration, for the request that ends it. */
  get anchor(): TransactionMeta {
    assert(this.#anchor !== undefined, "nothing was written ahead");
    return this.#anchor;
  }

  /** Its anchor expires no later. A renewal may have been made although its answer was lost. */
  get livesUntil(): Timestamp {
    return laterTimestamp(this.anchor.expiration, this.#livesUntil);
  }

  /** The transaction with an expiration that no other part has. */
  nextPart(): TransactionMeta {
    return this.#part(this.anchor.anchorKey, partMs + this.#queuesMs);
  }

  /** Lays the writes of at least one group. Calls may overlap. */
  async lay(
    groups: readonly PrewriteWrites[],
    readTimestamp: Timestamp | undefined,
  ): Promise<Laid> {
    for (const { length } of groups) this.#count += length;
    const laying = this.#lay(groups, readTimestamp);
    this.#underWay.add(laying);
    try {
      const laid = await laying;
      if (laid.kind !== "laid") return laid;
      this.#latest = laterTimestamp(this.#latest, laid.timestamp);
      await this.#node.pace.rest(this.#options.signal);
      return laid;
    } finally {
      this.#underWay.delete(laying);
    }
  }

  async #lay(
    groups: readonly PrewriteWrites[],
    readTimestamp: Timestamp | undefined,
  ): Promise<Laid> {
    const [writes, ...behind] = groups;
    const first = writes?.at(0);
    assert(writes !== undefined && first !== undefined, "nothing to write ahead");
    const transaction = () => this.nextPart();
    if (this.#first !== undefined) {
      if ((await this.#first).kind !== "laid") return { kind: "stopped" };
      return this.intents.lay({ transaction, groups, readTimestamp });
    }
    // Send the anchor first and alone, so that it exists and is renewed however long the others take.
    this.#arrivesMs = Math.ceil(arrivalMsPerKilobyte * ((first.value?.length ?? 0) / 1024));
    const anchor = this.#part(first.key, livesMs + this.#arrivesMs + this.#queuesMs);
    this.#anchor = anchor;
    const startMs = this.#node.runtime.clock.monotonicMs();
    this.#first = this.intents.lay({ transaction: () => anchor, groups: [[first]], readTimestamp });
    const laid = await this.#first;
    this.#noteDuration(startMs);
    if (laid.kind !== "laid") return laid;
    // This tells the anchor's range that the transaction is a bulk insert.
    this.#renewAfter(0);
    const others = writes.length === 1 ? behind : [writes.slice(1), ...behind];
    if (others.length === 0) return laid;
    const rest = await this.intents.lay({ transaction, groups: others, readTimestamp });
    if (rest.kind !== "laid") return rest;
    return { kind: "laid", timestamp: laterTimestamp(laid.timestamp, rest.timestamp) };
  }

  #part(anchorKey: Uint8Array, allowedMs: number): TransactionMeta {
    const { id, firstTimestamp: startTimestamp, label } = this.#options;
    const expiration = addMs(this.#node.hlc.now(), allowedMs);
    return { id, anchorKey, startTimestamp, expiration, label };
  }

  /** Resolves when nothing is under way any more. */
  async settle(): Promise<void> {
    await Promise.allSettled(this.#underWay);
  }

  /** Call it when the transaction was decided, or when nobody can tell. */
  finish(): void {
    this.#isOver = true;
    this.#stopRenewing?.();
  }

  /** The transaction will not commit: removes its intents in the background. */
  abandon(): void {
    this.finish();
    this.intents.stop();
    const anchor = this.#anchor;
    if (anchor === undefined) return;
    this.#node.resolver.announce(anchor, { kind: "aborted" });
    void this.settle().then(() => this.intents.clearUp(anchor, { kind: "aborted" }));
  }

  /** How long a request may have to queue for the network. It never shrinks, or a later part could get the expiration of an earlier one. */
  get #queuesMs(): number {
    this.#expectsCongestion ||= this.#node.targets.sinceCongestionMs < congestionExpectedMs;
    return this.#expectsCongestion ? patienceMsMax : 0;
  }

  /** A single quick request does not make up for a slow one. */
  #noteDuration(startMs: number): number {
    const tookMs = this.#node.runtime.clock.monotonicMs() - startMs;
    this.#tookMs = Math.max(tookMs, this.#tookMs / 2);
    return tookMs;
  }

  #renewAfter(delayMs: number): void {
    if (this.#isOver) return;
    this.#stopRenewing = this.#node.runtime.clock.after(delayMs, () => {
      const startMs = this.#node.runtime.clock.monotonicMs();
      this.#renew()
        .catch((error: unknown) => {
          if (!isSqlError(error)) throw error;
          // Try again while others still consider the transaction alive.
          this.#node.runtime.log.debug("a transaction could not be renewed", {
            error: error.message,
          });
        })
        .finally(() => {
          const periodMs = renewPeriodMs + this.#arrivesMs / 2;
          this.#renewAfter(Math.max(0, periodMs - this.#noteDuration(startMs)));
        });
    });
  }

  /** Only the anchor's range knows whether it is too late: it may have renewed it, and the answer was lost. */
  async #renew(): Promise<void> {
    const { hlc, router } = this.#node;
    const anchor = this.#anchor;
    if (anchor === undefined) return;
    const patienceMs = Math.min(patienceMsMax, Math.ceil(patienceFactor * this.#tookMs));
    const allowedMs = livesMs + this.#arrivesMs + Math.max(patienceMs, this.#queuesMs);
    const transaction = { ...anchor, expiration: addMs(hlc.now(), allowedMs) };
    this.#livesUntil = laterTimestamp(this.#livesUntil, transaction.expiration);
    for (;;) {
      const answer = await router.execute(anchor.anchorKey, { kind: "renew", transaction });
      if (isMoved(answer)) continue;
      if (answer.kind === "prewritten") this.#anchor = transaction;
      // Another transaction has considered this one abandoned. Its commit will find out.
      else this.intents.stop();
      return;
    }
  }
}

/** Buffered writes, in key order, as `WriteAhead.lay` takes them. */
export function groupsOf(writes: readonly CommitWrite[]): readonly PrewriteWrites[] {
  if (writes.length === 0) return [];
  const arePlain = writes.every(({ value, since }) => value !== undefined && since === undefined);
  return [arePlain ? EncodedWrites.of(writes) : writes];
}
