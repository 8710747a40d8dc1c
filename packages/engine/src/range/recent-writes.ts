import { assert } from "#base/assert.ts";
import { compareBytes } from "#base/bytes.ts";
import type { ClosedPlace } from "./closed-place.ts";
import type { LeasePosition } from "./closed-timestamp-frames.ts";
import type { Latch, Latches } from "./latches.ts";

/** Of the keys that are kept, and once more of those that are under way. */
export const recentBytesMax = 4_096;
const keyOverheadBytes = 16;
/** After so many writes without a question, none is kept until the next one. */
export const unaskedWritesMax = 1_000;

interface RecentWrite {
  /** It was applied at this index of the lease, or before. */
  readonly index: number;
  readonly keys: readonly Uint8Array[];
  readonly bytes: number;
}

/**
 * The keys of a leaseholder's last writes. A follower that lacks only those can answer for all other keys
 * ([why](../../../../docs/decisions/0029-followers-answer-further-reads.md)).
 *
 * Invariant: while `#floor` is set, each write that its lease has after that position is among `#writes` or still has its latch.
 */
export class RecentWrites {
  readonly #latches: Latches;
  readonly #replica: { readonly appliedPosition: LeasePosition };
  #floor: LeasePosition | undefined;
  #writes: RecentWrite[] = [];
  #bytes = 0;
  #unaskedCount = 0;

  constructor(latches: Latches, replica: { readonly appliedPosition: LeasePosition }) {
    this.#latches = latches;
    this.#replica = replica;
    latches.onWritten = (latch) => this.#add(latch);
  }

  /** The keys that are written after the position, or else after the first one for which they are known. Undefined during a large write. */
  after(wanted: LeasePosition): Required<Omit<ClosedPlace, "timestamp">> | undefined {
    const applied = this.#replica.appliedPosition;
    if (this.#floor?.leaseSequence !== applied.leaseSequence) this.#forget();
    const floor = (this.#floor ??= applied);
    this.#unaskedCount = 0;
    const openKeys: Uint8Array[] = [];
    let bytes = 0;
    for (const latch of this.#latches.evaluated) {
      bytes += bytesOf(latch);
      if (bytes > recentBytesMax) return undefined;
      openKeys.push(...latch.writeKeys);
    }
    const isKnown =
      wanted.leaseSequence === floor.leaseSequence &&
      wanted.leaseAppliedIndex >= floor.leaseAppliedIndex;
    const position = isKnown ? wanted : floor;
    for (const { index, keys } of this.#writes) {
      if (index > position.leaseAppliedIndex) openKeys.push(...keys);
    }
    return { position, openKeys: openKeys.sort(compareBytes) };
  }

  #add(latch: Latch): void {
    if (this.#floor === undefined) return;
    const { leaseSequence, leaseAppliedIndex: index } = this.#replica.appliedPosition;
    const bytes = bytesOf(latch);
    const isOfUse =
      leaseSequence === this.#floor.leaseSequence && ++this.#unaskedCount <= unaskedWritesMax;
    if (!isOfUse || bytes > recentBytesMax) return this.#forget();
    // A view would keep its whole request in memory.
    this.#writes.push({ index, keys: latch.writeKeys.map((key) => new Uint8Array(key)), bytes });
    for (this.#bytes += bytes; this.#bytes > recentBytesMax;) {
      const oldest = this.#writes.shift();
      assert(oldest !== undefined, "bytes are counted for no write");
      this.#bytes -= oldest.bytes;
      this.#floor = { leaseSequence, leaseAppliedIndex: oldest.index };
    }
  }

  #forget(): void {
    this.#floor = undefined;
    this.#writes = [];
    this.#bytes = 0;
  }
}

/** Infinite where the latch does not list its keys, as that of a load or a split. */
function bytesOf({ writeKeys, writeSpans, paged }: Latch): number {
  if (writeSpans.length > 0 || paged !== undefined) return Infinity;
  let bytes = keyOverheadBytes * (writeKeys.length + 1);
  if (bytes <= recentBytesMax) for (const key of writeKeys) bytes += key.length;
  return bytes;
}
