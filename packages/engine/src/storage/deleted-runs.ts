import { keyAfter, keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import type { OverlayLayer } from "./overlay.ts";
import { overlapping, stretchFrom, writtenStretches, type Stretch } from "./stretches.ts";
import { timestampHigh, timestampLow } from "./version-codec.ts";

/** The halves of a timestamp, which compare without an object. */
export interface TimestampHalves {
  readonly high: number;
  readonly low: number;
}

export function isAbove(one: TimestampHalves, other: TimestampHalves): boolean {
  return one.high > other.high || (one.high === other.high && one.low > other.low);
}

/** Keys in a row whose versions in `newest` are all tombstones. */
interface DeletedRun extends Stretch {
  /** The latest time of a tombstone: to readers from there on, the run is empty. */
  readonly newest: TimestampHalves;
}

/** To pass over fewer costs as little as to remember them. */
const runKeysMin = 32;
/** With more runs than this, all are forgotten. Those that matter are found again. */
const runsMax = 2_000;

/**
 * Where keys were deleted, so that scans need not pass their tombstones one by one: these stay for hours, and a table
 * that is used as a queue has one for each row that went through it.
 *
 * - A run says what the backend holds. Versions of the overlay inside it are found as anywhere else.
 * - When garbage collection removes tombstones, the run stays as true as it was.
 */
export class DeletedRuns {
  /** By their starts. No two overlap. */
  readonly #runs = new OrderedMap<DeletedRun>();

  /** The run that the key lies in. */
  find(key: Uint8Array): DeletedRun | undefined {
    if (this.#runs.size === 0) return undefined;
    const name = keyString(key);
    const run = stretchFrom(this.#runs, name);
    return run !== undefined && run.start <= name ? run : undefined;
  }

  add(run: DeletedRun): void {
    if (this.#runs.size >= runsMax) this.#runs.clear();
    for (const { start } of overlapping(this.#runs, run)) this.#runs.delete(start);
    this.#runs.set(run.start, run);
  }

  /** The backend has taken over what the layer held. */
  forgetWritten(layer: OverlayLayer): void {
    if (this.#runs.size === 0 || layer.keyCount === 0) return;
    for (const { start } of writtenStretches(this.#runs, layer)) this.#runs.delete(start);
  }

  clear(): void {
    this.#runs.clear();
  }
}

/** The tombstones that one scan meets: it jumps over those that are known, and remembers the others. */
export class TombstoneWalk {
  readonly #runs: DeletedRuns;
  readonly #snapshot: TimestampHalves;
  readonly #isReverse: boolean;
  /** Tombstones in a row up to now; a run that was jumped over is worth remembering again, with what follows. */
  #count = 0;
  /** Where they began, in the direction of the scan. */
  #first = "";
  #newest: TimestampHalves = { high: 0, low: 0 };

  constructor(runs: DeletedRuns, snapshot: TimestampHalves, isReverse: boolean) {
    this.#runs = runs;
    this.#snapshot = snapshot;
    this.#isReverse = isReverse;
  }

  get isInRun(): boolean {
    return this.#count > 0;
  }

  /** Call it for each intact tombstone. Returns the run that it lies in, if the scan may jump over it. */
  pass(key: Buffer, timestamp: TimestampHalves): DeletedRun | undefined {
    if (this.#count === 0) {
      this.#first = this.#isReverse ? keyString(keyAfter(key)) : keyString(key);
      this.#newest = timestamp;
    } else if (isAbove(timestamp, this.#newest)) this.#newest = timestamp;
    const run = this.#count++ % runKeysMin === 0 ? this.#runs.find(key) : undefined;
    if (run === undefined || isAbove(run.newest, this.#snapshot)) return undefined;
    this.#count = runKeysMin + 1;
    if (this.#isReverse ? run.end > this.#first : run.start < this.#first) {
      this.#first = this.#isReverse ? run.end : run.start;
    }
    if (isAbove(run.newest, this.#newest)) this.#newest = run.newest;
    return run;
  }

  /** The tombstones in a row end before this key, or at the bound of what was scanned. */
  end(bound: Uint8Array): void {
    const isLong = this.#count >= runKeysMin;
    this.#count = 0;
    if (!isLong) return;
    const [start, end] = this.#isReverse
      ? [keyString(bound), this.#first]
      : [this.#first, keyString(bound)];
    if (start < end) this.#runs.add({ start, end, newest: this.#newest });
  }
}

export function halvesOf(timestamp: Timestamp): TimestampHalves {
  return { high: timestampHigh(timestamp), low: timestampLow(timestamp) };
}
