import { assert } from "#base/assert.ts";
import { isBefore, laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { NodeId } from "#base/ids.ts";
import { EncodedWrites } from "#range/encoded-writes.ts";
import type {
  CommitWrite,
  PrewriteWrites,
  TransactionMeta,
  TransactionOutcome,
} from "#range/range-requests.ts";
import { labelOfWriter } from "#range/writer-labels.ts";
import type { StatementTrace } from "./api.ts";
import type { BatchSize } from "./batch-size.ts";
import type { CommitResult, TransactionNode } from "./commit-plan.ts";
import { partsOfKeys, partsOfWrites, spanCovering } from "./over-ranges.ts";
import { KeyedLimiter } from "./keyed-limiter.ts";
import { SpanSet } from "./span-set.ts";

/** Others have locked keys of these writes. */
export interface Blocked {
  readonly kind: "blocked";
  readonly keys: readonly Uint8Array[];
}

/** The result for a part of the writes: laid as intents, or the reason why not. */
export type Laid =
  | { readonly kind: "laid"; readonly timestamp: Timestamp }
  | Exclude<CommitResult, { readonly kind: "committed" }>
  | Blocked
  /** Another part was refused before. */
  | { readonly kind: "stopped" };

/** If several parts were refused, the first reason in this list is reported. */
const refusals = ["conflict", "keyExists", "expired", "blocked", "stopped"] as const;

/** With more spans than this, neighbouring ones are merged for the clean-up. */
const writtenSpansMax = 1_024;

export interface IntentWriterOptions {
  readonly signal: AbortSignal | undefined;
  readonly trace: StatementTrace | undefined;
  /** Size limits of one request to the node. */
  readonly batchSize: (node: NodeId) => Pick<BatchSize, "rowsMax" | "bytesMax">;
  /** Requests under way to one node at the same time. */
  readonly depth: () => number;
  /** How long to wait for others' locks. Their holders may be waiting for this transaction's intents. */
  readonly lockPatienceMs: number;
}

/** The part of a transaction's writes that one request carries. */
export interface Part {
  /** The transaction as the intents name it. */
  readonly transaction: TransactionMeta;
  /** Undefined for a transaction that read nothing. */
  readonly readTimestamp: Timestamp | undefined;
  readonly writes: PrewriteWrites;
}

/**
 * The writes for several requests. The transaction's state is read when each of them is sent, however late
 * that is.
 */
export interface Share extends Pick<Part, "readTimestamp"> {
  readonly transaction: () => TransactionMeta;
  /** No key is in two of them. They go side by side; of equal refusals, that of the first one is reported. */
  readonly groups: readonly PrewriteWrites[];
}

interface Slice {
  readonly leaseholder: NodeId;
  readonly slice: PrewriteWrites;
}

/**
 * Lays a transaction's writes as intents in all ranges concerned, and knows where to clean up afterwards.
 *
 * - If one part is refused, the transaction cannot commit. The other parts then stop as soon as they can.
 */
export class IntentWriter {
  readonly #node: TransactionNode;
  readonly #options: IntentWriterOptions;
  readonly #limiter: KeyedLimiter<NodeId>;
  /** Spans that may contain intents. */
  readonly #written = new SpanSet(writtenSpansMax);
  #isRefused = false;
  #older: TransactionMeta | undefined;

  constructor(node: TransactionNode, options: IntentWriterOptions) {
    this.#node = node;
    this.#options = options;
    this.#limiter = new KeyedLimiter(options.depth);
  }

  /** An older transaction that was in the way and goes first. */
  get older(): TransactionMeta | undefined {
    return this.#older;
  }

  get writtenSpans() {
    return this.#written.condensed();
  }

  /** A part was refused or the writer was stopped, so the transaction cannot commit any more. */
  get isStopped(): boolean {
    return this.#isRefused;
  }

  /** Lays no more intents. */
  stop(): void {
    this.#isRefused = true;
  }

  /** Resolves when nothing is under way any more, with the latest timestamp if every write was laid. */
  lay(share: Share): Promise<Laid> {
    return this.#lay(share, false);
  }

  /**
   * Cleans up in the background. Call it when nothing is under way. About the returned promise, see
   * IntentResolver.
   */
  clearUp(
    { id, anchorKey }: TransactionMeta,
    outcome: TransactionOutcome,
    { isLargeMigration = false } = {},
  ): Promise<void> | undefined {
    const { writtenSpans } = this;
    return this.#node.resolver.clearUp({
      transactionId: id,
      anchorKey,
      outcome,
      writtenSpans,
      isLargeMigration,
    });
  }

  async #lay(
    { groups, transaction, readTimestamp }: Share,
    isPartOfEarlier: boolean,
  ): Promise<Laid> {
    const slices: Slice[] = [];
    for (const writes of groups) slices.push(...(await this.#slicesOf(writes)));
    const laySlice = (slice: PrewriteWrites) =>
      this.#laySlice({ transaction: transaction(), readTimestamp, writes: slice }, isPartOfEarlier);
    const answers = await Promise.allSettled(
      slices.map(({ leaseholder, slice }) =>
        // Writes that were divided again already have their place in the lane.
        isPartOfEarlier ? laySlice(slice) : this.#limiter.run(leaseholder, () => laySlice(slice)),
      ),
    );
    let latest = zeroTimestamp;
    const found: Laid[] = [];
    for (const answer of answers) {
      if (answer.status === "rejected") throw answer.reason;
      if (answer.value.kind === "laid") latest = laterTimestamp(latest, answer.value.timestamp);
      else found.push(answer.value);
    }
    for (const kind of refusals) {
      const refusal = found.find((each) => each.kind === kind);
      if (refusal !== undefined) return refusal;
    }
    return { kind: "laid", timestamp: latest };
  }

  /** Divides the writes by their ranges, and into what one request takes. */
  async #slicesOf(writes: PrewriteWrites): Promise<readonly Slice[]> {
    const { router } = this.#node;
    const { signal, batchSize } = this.#options;
    if (writes instanceof EncodedWrites) {
      const parts = await partsOfWrites(router, [writes], signal);
      return parts.flatMap(({ location: { leaseholder }, items }) => {
        const { rowsMax, bytesMax } = batchSize(leaseholder);
        const slices = items.flatMap((item) => [...item.parts(rowsMax, bytesMax)]);
        return slices.map((slice) => ({ leaseholder, slice }));
      });
    }
    const parts = await partsOfKeys(router, writes, ({ key }) => key, signal);
    return parts.flatMap(({ location: { leaseholder }, items }) =>
      slicesOf(items, batchSize(leaseholder)).map((slice) => ({ leaseholder, slice })),
    );
  }

  async #laySlice(part: Part, isPartOfEarlier: boolean): Promise<Laid> {
    try {
      const laid = await this.#layInOneRange(part, isPartOfEarlier);
      if (laid.kind !== "laid") this.#isRefused = true;
      return laid;
    } catch (error) {
      this.#isRefused = true;
      throw error;
    }
  }

  async #layInOneRange(part: Part, isPartOfEarlier: boolean): Promise<Laid> {
    const { router, resolver, hlc, runtime } = this.#node;
    const { signal, trace, lockPatienceMs } = this.#options;
    const { transaction, readTimestamp, writes } = part;
    const { expiration } = transaction;
    const hull = spanCovering(writes);
    assert(hull !== undefined, "a prewrite without writes");
    // A copy, since the first key is a view that would keep all of its chunk in memory.
    if (!isPartOfEarlier) this.#written.add({ start: new Uint8Array(hull.start), end: hull.end });
    const patientUntilMs = runtime.clock.monotonicMs() + lockPatienceMs;
    for (;;) {
      signal?.throwIfAborted();
      if (this.#isRefused) return { kind: "stopped" };
      const now = hlc.now();
      if (!isBefore(now, expiration)) return { kind: "expired" };
      const answer = await router.execute(
        hull.start,
        { kind: "prewrite", ...part, deadline: expiration, isRepeated: false },
        { searchMs: expiration.wallMs - now.wallMs, untilSent: signal, trace },
      );
      switch (answer.kind) {
        case "prewritten":
          return { kind: "laid", timestamp: answer.timestamp };
        case "moved":
          return this.#lay(
            { groups: [writes], readTimestamp, transaction: () => transaction },
            true,
          );
        case "keyExists":
        case "conflict":
          return answer;
        case "blocked":
          if (runtime.clock.monotonicMs() >= patientUntilMs) return answer;
          await runtime.clock.sleep(lockPauseMs, signal);
          break;
        case "finished":
          return { kind: "expired" };
        case "intents": {
          const way = await resolver.resolveIntents(
            answer.intents,
            { kind: "writer", holds: transaction },
            { signal, within: hull, isPointless: () => this.#isRefused },
          );
          if (way.kind === "cleared") break;
          if (this.#isRefused) return { kind: "stopped" };
          this.#older = way.to;
          return {
            kind: "conflict",
            key: way.key,
            timestamp: undefined,
            other: labelOfWriter(way.to.label, way.key),
          };
        }
        default:
          assert(false, `a prewrite was answered with ${answer.kind}`);
      }
    }
  }
}

const lockPauseMs = 100;

/** Divides the writes into parts that each fit into one request. */
function slicesOf(
  writes: readonly CommitWrite[],
  { rowsMax, bytesMax }: Pick<BatchSize, "rowsMax" | "bytesMax">,
): readonly (readonly CommitWrite[])[] {
  const slices: CommitWrite[][] = [];
  let slice: CommitWrite[] = [];
  let bytes = 0;
  for (const write of writes) {
    const writeBytes = write.key.length + (write.value?.length ?? 0);
    const isFull = bytes + writeBytes > bytesMax || slice.length >= rowsMax;
    if (slice.length > 0 && isFull) {
      slices.push(slice);
      slice = [];
      bytes = 0;
    }
    slice.push(write);
    bytes += writeBytes;
  }
  if (slice.length > 0) slices.push(slice);
  return slices;
}
