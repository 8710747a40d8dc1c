import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { RangeId } from "#base/ids.ts";
import { findHeir, type Freeze } from "#range/merge.ts";
import type { Replica } from "#range/replica.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import type { LeaseholderCalls } from "./leaseholder-calls.ts";

export interface FrozenRangesOptions {
  readonly runtime: Runtime;
  readonly stores: NodeReplicas;
  readonly leaseholders: LeaseholderCalls;
  /** A merge of that left range is under way on this node. */
  readonly isBusyWith: (leftRangeId: RangeId) => boolean;
}

type Fate = "merged" | "notMerged" | "open";

const settleMethod = "merge.settle";
const fates: readonly Fate[] = ["merged", "notMerged", "open"];
const periodMs = 500;
/** Most merges are over by then. To ask about one that is still under way does it no harm, and clients wait for one that is not. */
const graceMs = 200;

/**
 * Sees to it that no range stays frozen: when a merge does not come to its end, the frozen range's
 * leaseholder asks the range that holds the left one's first key. That one knows whether it took the
 * other over, and if it did not, makes sure that it never will.
 */
export class FrozenRanges {
  readonly #options: FrozenRangesOptions;
  readonly #frozenSinceMs = new Map<Replica, number>();
  readonly #asking = new Set<RangeId>();

  constructor(options: FrozenRangesOptions) {
    this.#options = options;
    options.leaseholders.handle(settleMethod, (left, payload) => this.#settle(left, payload));
  }

  start(): Cancel {
    const { runtime, stores } = this.#options;
    for (const replica of stores.unsorted()) this.#note(replica);
    const stops = [
      stores.onChange((replica) => {
        this.#note(replica);
      }),
      runtime.clock.every(periodMs, () => {
        this.#look();
      }),
    ];
    return () => {
      for (const stop of stops) stop();
    };
  }

  #note(replica: Replica): void {
    if (replica.freeze === undefined || this.#frozenSinceMs.has(replica)) return;
    this.#frozenSinceMs.set(replica, this.#options.runtime.clock.monotonicMs());
  }

  #look(): void {
    const now = this.#options.runtime.clock.monotonicMs();
    for (const [replica, sinceMs] of this.#frozenSinceMs) {
      const { rangeId, freeze, isClosed } = replica;
      if (freeze === undefined || isClosed) {
        this.#frozenSinceMs.delete(replica);
      } else if (now - sinceMs > graceMs && !this.#asking.has(rangeId)) {
        this.#asking.add(rangeId);
        void this.#resolve(replica, freeze).finally(() => {
          this.#asking.delete(rangeId);
        });
      }
    }
  }

  async #resolve(replica: Replica, freeze: Freeze): Promise<void> {
    const { leaseholders, runtime, stores } = this.#options;
    const { rangeId, replicaId } = replica;
    try {
      const payload = new ByteWriter(32)
        .varint(rangeId)
        .varint(freeze.leftRangeId)
        .varint(freeze.leftGeneration)
        .finish();
      const answer = await leaseholders.callByKey(freeze.leftStart, settleMethod, payload);
      const fate = fates[new ByteReader(answer.payload).u8()];
      if (fate === "notMerged" && replica.holdsLeaseEvenFrozen && replica.freeze === freeze) {
        runtime.log.info("merge undone", { left: freeze.leftRangeId, right: rangeId });
        await replica.reshaping.unfreeze();
      }
      // A replica of the left range, here now or later, takes this one's keys over when it applies the merge.
      const isInherited =
        stores.replica(freeze.leftRangeId) !== undefined ||
        findHeir(freeze, stores.unsorted()) !== undefined;
      if (fate === "merged" && !isInherited) stores.removeReplica(rangeId, replicaId);
    } catch (error) {
      runtime.log.debug("a frozen range waits", { range: rangeId, error });
    }
  }

  /** Asks the range that holds the left range's first key. */
  async #settle(left: Replica, payload: Uint8Array): Promise<Uint8Array | undefined> {
    const reader = new ByteReader(payload);
    const rightRangeId = reader.varint();
    const leftRangeId = reader.varint();
    const leftGeneration = reader.varint();
    if (left.absorbed.includes(rightRangeId)) return encodeFate("merged");
    // Another range, or a later generation of this one: the merge can take place no more.
    const isOpen =
      left.rangeId === leftRangeId &&
      left.descriptor !== undefined &&
      left.descriptor.generation <= leftGeneration;
    if (!isOpen) return encodeFate("notMerged");
    if (this.#options.isBusyWith(leftRangeId)) return encodeFate("open");
    const { kind } = await left.reshaping.bump(leftGeneration);
    if (kind === "notLeaseholder") return undefined;
    // Whether the bump or the merge came first: the one that did leaves no room for the other.
    if (left.absorbed.includes(rightRangeId)) return encodeFate("merged");
    return encodeFate(kind === "applied" ? "notMerged" : "open");
  }
}

function encodeFate(fate: Fate): Uint8Array {
  return Uint8Array.of(fates.indexOf(fate));
}
