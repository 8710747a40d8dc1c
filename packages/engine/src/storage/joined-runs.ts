import { assert } from "#base/assert.ts";
import { equalBytes, keyAfter } from "#base/bytes.ts";
import { compareTimestamps } from "#base/hlc.ts";
import type { OverlayBatch } from "./overlay.ts";
import type { VersionRun } from "./version-runs.ts";
import { WriteRun } from "./write-run.ts";

export interface JoinOptions {
  /** What is shorter gets the writes that follow, as long as it has fewer bytes than `bytesMax`. */
  readonly countMin: number;
  readonly bytesMax: number;
  /** No pack should reach across such keys, which would have to be stored by themselves. */
  readonly expectsKeysIn: (span: {
    readonly start: Uint8Array;
    readonly end: Uint8Array;
  }) => boolean;
}

/**
 * Walks the runs of a layer, and joins short neighbours of one commit. The intents of a large one become versions by the hundred,
 * and these pieces would neither fill new packs nor cover old ones.
 */
export class JoinedRuns {
  readonly #runs: Iterator<VersionRun>;
  readonly #options: JoinOptions;
  #present: VersionRun | undefined;
  #following: VersionRun | undefined;
  /** Of the last writes that have joined the present run. Those of one log entry share it, and have no other intents between them. */
  #lastTag: Uint8Array | undefined;

  constructor(runs: Iterable<VersionRun>, options: JoinOptions) {
    this.#runs = runs[Symbol.iterator]();
    this.#options = options;
    this.#following = this.#pull();
  }

  get present(): VersionRun {
    assert(this.#present !== undefined, "there is no run");
    return this.#present;
  }

  /** False when all writes have been passed. */
  next(): boolean {
    if (this.#present === undefined) {
      this.#present = this.#following;
      this.#lastTag = this.#present?.batch.tag;
      this.#following = this.#pull();
    }
    if (this.#present === undefined) return false;
    const { countMin, bytesMax, expectsKeysIn } = this.#options;
    const { batch, writes } = this.#present;
    if (writes.count >= countMin) return true;
    const parts = [writes];
    let { count, encodedBytes: bytes } = writes;
    while (count < 2 * countMin && bytes < bytesMax) {
      const following = this.#following;
      if (following === undefined || !isSameCommit(batch, following.batch)) break;
      if (following.batch.tag !== this.#lastTag) {
        const last = parts.at(-1) ?? writes;
        const start = keyAfter(last.keyAt(last.count - 1));
        if (expectsKeysIn({ start, end: following.writes.keyAt(0) })) break;
        this.#lastTag = following.batch.tag;
      }
      const [part = following.writes] = following.writes.parts(countMin, bytesMax);
      const rest = following.writes.slice(part.count);
      this.#following =
        rest === undefined ? this.#pull() : { batch: following.batch, writes: rest };
      parts.push(part);
      count += part.count;
      bytes += part.encodedBytes;
    }
    if (parts.length > 1) this.#present = { batch, writes: WriteRun.join(parts) };
    return true;
  }

  /** So many writes of the present run are done. */
  pass(count: number): void {
    const { batch, writes: all } = this.present;
    const writes = all.slice(count);
    this.#present = writes && { batch, writes };
  }

  #pull(): VersionRun | undefined {
    const next = this.#runs.next();
    return next.done === true ? undefined : next.value;
  }
}

function isSameCommit(one: OverlayBatch, other: OverlayBatch): boolean {
  return (
    one.rangeId === other.rangeId &&
    compareTimestamps(one.timestamp, other.timestamp) === 0 &&
    equalBytes(one.tag, other.tag)
  );
}
