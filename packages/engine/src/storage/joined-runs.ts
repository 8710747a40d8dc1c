import { assert } from "#base/assert.ts";
import { equalBytes } from "#base/bytes.ts";
import { compareTimestamps } from "#base/hlc.ts";
import type { OverlayBatch } from "./overlay.ts";
import type { VersionRun } from "./version-runs.ts";
import { WriteRun } from "./write-run.ts";

/**
 * Walks the runs of a layer, and joins short neighbours of one commit. The intents of a large one become versions by the hundred,
 * and these pieces would neither fill new packs nor cover old ones.
 */
export class JoinedRuns {
  readonly #runs: Iterator<VersionRun>;
  readonly #countMin: number;
  readonly #bytesMax: number;
  #present: VersionRun | undefined;
  #following: VersionRun | undefined;

  /** What is shorter than `countMin` gets the writes that follow, as long as it has fewer bytes than `bytesMax`. */
  constructor(runs: Iterable<VersionRun>, countMin: number, bytesMax: number) {
    this.#runs = runs[Symbol.iterator]();
    this.#countMin = countMin;
    this.#bytesMax = bytesMax;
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
      this.#following = this.#pull();
    }
    if (this.#present === undefined) return false;
    const { batch, writes } = this.#present;
    if (writes.count >= this.#countMin) return true;
    const parts = [writes];
    let { count, encodedBytes: bytes } = writes;
    while (count < 2 * this.#countMin && bytes < this.#bytesMax) {
      const following = this.#following;
      if (following === undefined || !isSameCommit(batch, following.batch)) break;
      const [part = following.writes] = following.writes.parts(this.#countMin, this.#bytesMax);
      const rest = following.writes.slice(part.count);
      this.#following = rest === undefined ? this.#pull() : { batch, writes: rest };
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
