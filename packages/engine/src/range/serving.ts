import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { Cancellation } from "#runtime/calls.ts";
import type { ClosedPlace } from "./closed-place.ts";
import type { LeasePosition } from "./closed-timestamp-frames.ts";
import type { RangeRequest } from "./range-requests.ts";
import type { RangeResponse } from "./range-responses.ts";
import type { Conflict } from "./conflict-history.ts";
import { LatchesStuck } from "./latches.ts";
import {
  ServedRange,
  type ServedFigures,
  type ServedReplica,
  type ServingNode,
} from "./served-range.ts";
import { serveChanges } from "./serving-changes.ts";
import { ServingCommits } from "./serving-commits.ts";
import { ServingFills } from "./serving-fills.ts";
import { ServingLocks } from "./serving-locks.ts";
import { ServingPrewrites } from "./serving-prewrites.ts";
import { ServingReads } from "./serving-reads.ts";
import { ServingResolves } from "./serving-resolves.ts";
import { ServingTransactions } from "./serving-transactions.ts";
import { QuietSpans } from "./quiet-spans.ts";

export interface SpanClaim {
  /** Above every read and write in the span. */
  readonly timestamp: Timestamp;
  /** Call it once, when the command is applied or given up. */
  release(): void;
}

/** Answers requests to one replica. There is one class for each kind of request; they share a ServedRange. */
export class Serving {
  readonly #range: ServedRange;
  readonly #reads: ServingReads;
  readonly #commits: ServingCommits;
  readonly #fills: ServingFills;
  readonly #prewrites: ServingPrewrites;
  readonly #transactions: ServingTransactions;
  readonly #resolves: ServingResolves;
  readonly #promises: QuietSpans;
  readonly #locks: ServingLocks;

  constructor(node: ServingNode, replica: ServedReplica) {
    const range = new ServedRange(node, replica);
    this.#range = range;
    this.#promises = new QuietSpans(range);
    this.#reads = new ServingReads(range);
    this.#commits = new ServingCommits(range, this.#promises);
    this.#fills = new ServingFills(range);
    this.#locks = new ServingLocks(range);
    this.#resolves = new ServingResolves(range, this.#promises);
    this.#prewrites = new ServingPrewrites(range, this.#promises, this.#resolves);
    this.#transactions = new ServingTransactions(range);
  }

  get figures(): ServedFigures {
    return this.#range.figures;
  }

  /** The range makes no progress: ends the waits of all requests here. */
  endWaits(): void {
    this.#range.latches.endWaits();
  }

  /** The lowest timestamp of the writes under way; undefined if none has one yet. */
  get lowestTimestamp(): Timestamp | undefined {
    return this.#range.latches.lowestTimestamp;
  }

  /** The latest conflicts, oldest first. */
  get conflicts(): readonly Conflict[] {
    return this.#range.conflicts.entries;
  }

  /** See ServingReads. */
  closeFor(follower: LeasePosition, timestamp: Timestamp): ClosedPlace | undefined {
    return this.#reads.closeFor(follower, timestamp);
  }

  /** Returns an answer without a promise if nothing is in the way, as for most reads. */
  execute(request: RangeRequest, signal?: Cancellation): RangeResponse | Promise<RangeResponse> {
    switch (request.kind) {
      case "get":
      case "scan":
        return this.#reads.read(request, signal);
      case "close":
        return this.#reads.close(request, signal);
      case "refresh":
        return this.#reads.refresh(request, signal);
      case "changes":
        return serveChanges(this.#range, request, signal);
      case "commit":
        return this.#commits.commit(request, signal);
      case "fill":
        return this.#fills.fill(request, signal);
      case "prewrite":
        return this.#prewrites.prewrite(request, signal);
      case "renew":
        return this.#transactions.renew(request);
      case "end":
        return this.#transactions.end(request, signal);
      case "resolve":
        return this.#resolves.resolve(request, signal);
      case "forget":
        return this.#transactions.forget(request);
      case "push":
        return this.#transactions.push(request, signal);
      case "promise":
        return this.#promises.promise(request, signal);
      case "withhold":
        return this.#promises.withhold(request);
      case "lock":
        return this.#locks.lock(request, signal);
      case "unlock":
        return this.#locks.unlock(request);
    }
  }

  /**
   * Closes the span for a command that takes it away. Waits for the writes in it; from then on, new writes
   * and all reads wait until `release`. Then they are checked again and may find a smaller range. (Reads
   * below the timestamp must wait too. A client whose clock is behind must still see what the span's next
   * leaseholder writes before the client begins.)
   */
  async claimSpan(span: Span): Promise<SpanClaim> {
    const latch = this.#range.latches.acquire({ writeSpans: [span], stopsReaders: true });
    // This is not a client's request, so it continues when the range does.
    while (!latch.isGranted) await latch.granted().catch(unlessStuck);
    const timestamp = this.#range.node.hlc.now();
    latch.evaluatedAt(timestamp);
    return {
      timestamp,
      release: () => {
        this.#range.latches.release(latch);
      },
    };
  }

  /**
   * Call it when the range takes over another, which was served elsewhere up to this time. Promises about
   * that range stay valid here.
   */
  absorb(timestamp: Timestamp): void {
    this.#promises.absorb(timestamp);
  }
}

function unlessStuck(error: unknown): void {
  if (!(error instanceof LatchesStuck)) throw error;
}
