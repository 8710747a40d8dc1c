import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { NodeId, RangeId, Span } from "#base/ids.ts";
import { advisoryLocksSpan } from "#base/keys.ts";
import { spansOverlap } from "#base/spans.ts";
import type { Cancel, Network, Runtime } from "#runtime/ports.ts";
import type { Lease } from "./lease.ts";
import { readOwner, readStrength, writeOwner, writeStrength } from "./lock-owner.ts";
import type { LockTable } from "./lock-table.ts";
import type { RangeDescriptor } from "./range-descriptor.ts";
import { reclaimMs } from "./range-requests.ts";
import type { Replica } from "./replica.ts";

/** Locks beyond this number are lost when the lease moves. */
const locksMax = 10_000;
/** If a lease has not arrived by now, it will not come any more. */
const leaseAwaitedMs = 10_000;
/** A lease that comes later after its locks may follow a transfer that was given up, and further grants. */
const wholeMs = 1_000;
const formatVersion = 3;

export interface LockHandoverOptions {
  readonly runtime: Runtime;
  readonly network: Network;
  readonly locks: LockTable;
  readonly replica: (rangeId: RangeId) => Replica | undefined;
}

/**
 * Sends a range's row locks ahead of its lease, or of its merge into another. So planned changes lose
 * no locks. Waiting requests ask again at the new leaseholder. Correctness does not depend on the frame: if
 * it is late or missing, the locks are lost, as when a leaseholder dies.
 *
 * Format 3: version (u8), range id, sequence of the sender's lease, then until the end the locks: key, owner,
 * strength, savepoints, time of locking.
 */
export class LockHandover {
  readonly #options: LockHandoverOptions;
  /** For each range, the lease whose locks were received lately. */
  readonly #received = new Map<RangeId, number>();
  /** For each range, what ends the wait for the lease that is to follow its latest locks. */
  readonly #waits = new Map<RangeId, Cancel>();
  /** The last frame that had all locks of the range with the advisory ones. */
  #lastWhole:
    | { readonly rangeId: RangeId; readonly leaseSequence: number; readonly atMs: number }
    | undefined;

  constructor(options: LockHandoverOptions) {
    this.#options = options;
  }

  start(): void {
    this.#options.network.receive("locks", (_from, frame) => {
      this.#receive(frame);
    });
  }

  /** Sends the locks of the span to the node that will serve it as part of this range. */
  give(span: Span, to: NodeId, rangeId: RangeId): void {
    const { locks, network, replica } = this.#options;
    const held = locks.count === 0 ? [] : locks.grants([span], locksMax);
    // Only a frame tells the next leaseholder that it lacks no advisory lock.
    if (held.length === 0 && !spansOverlap(span, advisoryLocksSpan)) return;
    const writer = new ByteWriter(1_024).u8(formatVersion).varint(rangeId);
    writer.varint(replica(rangeId)?.lease?.sequence ?? 0);
    for (const { key, owner, strength, savepoints, sinceMs } of held.slice(0, locksMax)) {
      writeOwner(writer.bytes(key), owner);
      writeStrength(writer, strength);
      writer.varint(savepoints).varint(Math.floor(sinceMs));
    }
    network.send(to, "locks", writer.finish());
  }

  /**
   * Locks may arrive before the sender's lease is applied here, most often after a split. Applying that lease
   * must not drop them.
   */
  hasLocksOf(rangeId: RangeId, leaseSequence: number): boolean {
    return (this.#received.get(rangeId) ?? 0) >= leaseSequence;
  }

  /** This node's replica has got the lease after `before`. If advisory locks may not have come along, their holders get time to reclaim them. */
  tookLease({ rangeId, span }: RangeDescriptor, before: Lease): void {
    if (before.sequence === 0 || !spansOverlap(span, advisoryLocksSpan)) return;
    const { locks, runtime } = this.#options;
    const nowMs = runtime.clock.monotonicMs();
    const whole = this.#lastWhole;
    const hasAll =
      whole?.rangeId === rangeId &&
      whole.leaseSequence === before.sequence &&
      nowMs - whole.atMs < wholeMs;
    // The lease before may have been waiting for reclaims itself.
    const waitedMs = hasAll ? Math.max(0, runtime.clock.wallMs() - before.start.wallMs) : 0;
    locks.reclaimsUntilMs = nowMs + reclaimMs - waitedMs;
  }

  #receive(frame: Uint8Array): void {
    const { locks, runtime, replica } = this.#options;
    try {
      const reader = new ByteReader(frame);
      if (reader.u8() !== formatVersion) throw new MalformedBytes("format of locks");
      const rangeId = reader.varint();
      const leaseSequence = reader.varint();
      const { descriptor, lease } = replica(rangeId) ?? {};
      if (lease === undefined || lease.sequence < leaseSequence) {
        // Locks already here are from an earlier lease.
        if (descriptor !== undefined) locks.forget(descriptor.span);
        this.#received.set(rangeId, leaseSequence);
      }
      let count = 0;
      for (; !reader.isAtEnd; count++) {
        const place = {
          key: reader.bytes(),
          owner: readOwner(reader),
          strength: readStrength(reader),
          savepoints: reader.varint(),
        };
        // Do nothing if another transaction has locked the key first.
        locks.acquire(place, reader.varint());
      }
      if (count < locksMax && descriptor && spansOverlap(descriptor.span, advisoryLocksSpan)) {
        this.#lastWhole = { rangeId, leaseSequence, atMs: runtime.clock.monotonicMs() };
      }
      this.#awaitLease(rangeId);
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error;
      runtime.log.warn("malformed locks of another node", { reason: error.message });
    }
  }

  /** Drops the range's locks if no lease follows them. The wait for an earlier one must not drop these. */
  #awaitLease(rangeId: RangeId): void {
    const { locks, runtime, replica } = this.#options;
    this.#waits.get(rangeId)?.();
    const cancel = runtime.clock.after(leaseAwaitedMs, () => {
      this.#waits.delete(rangeId);
      this.#received.delete(rangeId);
      const { descriptor, isLeaseholder = false } = replica(rangeId) ?? {};
      if (descriptor !== undefined && !isLeaseholder) locks.forget(descriptor.span);
    });
    this.#waits.set(rangeId, cancel);
  }
}
