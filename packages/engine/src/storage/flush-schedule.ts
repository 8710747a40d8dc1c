import type { Cancel, Runtime } from "#runtime/ports.ts";
import type { BackendQueue } from "./backend-queue.ts";
import type { OverlayLayer } from "./overlay.ts";
import { isDiskFull, restFactor, retryMs } from "./room.ts";
import type { StoreOptions } from "./store-options.ts";

/** A flush starts after so many changes of intents, because one write must store all of them. */
const lockRowsMax = 3_000;
/** An overlay that grows by so much in each interval waits for up to so many of them. */
const busyBytesMin = 16 * 1024;
const busyIntervalsMax = 20;
/** So many times as many bytes may wait in runs. */
const runsPerSingle = 16;
/**
 * And so many times as many from small commits. Those lie all over their tables, so a flush writes most of the pages
 * whether it has 20,000 rows or three times that.
 */
const pointsPerSingle = 3;
/** A node that fills more of its overlay between two flushes needs its disk, and would lose a tenth of its rate to a leisurely one. */
const leisurelyFillMax = 2 / 3;
/** A read of one key looks into each. */
const layersMax = 12;
const overdueBytesPerLayer = 2 * 2 ** 20;
/** About what a statement writes in one interval. */
const runBytesPerInterval = 4 * 2 ** 20;
const calmIntervalsMax = 6;
/** After a flush that found no room. */
const restMsMax = 5_000;
/**
 * Of those limits, by the node's number. Replicas get the same writes, and would else all flush at the same time. Then a commit
 * finds no majority that answers quickly.
 */
const limitShares = [2 / 3, 1, 5 / 6] as const;

/**
 * `urgent`: the next flush, or other work on the backend, waits for this one. `leisurely`: it has become due by time alone, beside a
 * moderate stream of single writes, and nobody has asked for it.
 */
export type FlushPace = "urgent" | "gentle" | "leisurely";

interface Flushes {
  readonly flush: () => Promise<void>;
  /** Whether one waits for its turn. */
  readonly isQueued: () => boolean;
}

/** What has been applied. */
export interface Growth {
  /** Of versions and intents that lie by themselves, other than the versions of small commits. */
  readonly singleBytes: number;
  /** Of those versions. */
  readonly pointBytes: number;
  readonly runBytes: number;
  readonly layerCount: number;
}

/**
 * Starts the flushes that nobody asks for: when the overlay is large, when writes have calmed down, and after a full disk.
 *
 * Runs may wait in much larger amounts than single writes, since the garbage collector has nothing to trace in them. Intents that become
 * versions meanwhile are never written, and the next statements of their client need not share the processor with a flush.
 */
export class FlushSchedule {
  /** So many bytes of runs may wait on purpose. */
  readonly #runBytesMax: number;
  readonly #pointBytesMax: number;
  readonly #runtime: Runtime;
  readonly #flushes: Flushes;
  readonly #intervalMs: number;
  readonly #singleBytesMax: number;
  readonly #intervalsMax: number;
  /** Since the last flush began. */
  #waiting = { singleBytes: 0, pointBytes: 0, runBytes: 0, layerCount: 0 };
  #timer: Cancel | undefined;
  /** The last flush found no room. */
  #isStuck = false;
  /** The overlay is full, and waits for calm all the same. */
  #isPutOff = false;
  #isLeisurely = false;
  #isClosed = false;

  constructor(runtime: Runtime, options: StoreOptions, flushes: Flushes) {
    this.#runtime = runtime;
    this.#flushes = flushes;
    this.#intervalMs = options.flushIntervalMs ?? 500;
    const share = limitShares[(options.nodeId ?? 1) % limitShares.length] ?? 1;
    this.#singleBytesMax = share * (options.overlayBytesMax ?? 4 * 2 ** 20);
    this.#runBytesMax = runsPerSingle * this.#singleBytesMax;
    this.#pointBytesMax = pointsPerSingle * this.#singleBytesMax;
    this.#intervalsMax = Math.round(share * busyIntervalsMax);
  }

  /**
   * `layer` is the one that has grown. A large commit fills the overlay by itself. Its memory is taken anyway, so unless more comes, its
   * client's next statement goes before the flush.
   */
  grew(layer: Pick<OverlayLayer, "intentCount">, growth: Growth): void {
    if (this.#flushes.isQueued() || (this.#isStuck && this.#timer !== undefined)) return;
    const waiting = this.#waiting;
    waiting.singleBytes += growth.singleBytes;
    waiting.pointBytes += growth.pointBytes;
    waiting.runBytes += growth.runBytes;
    waiting.layerCount += growth.layerCount;
    const fillsIt = this.#fillOf(growth) >= 1;
    const isFull = this.#isPutOff || (this.#fillOf(waiting) >= 1 && !fillsIt);
    this.#isPutOff = fillsIt;
    if (isFull || waiting.layerCount >= layersMax || layer.intentCount >= lockRowsMax)
      this.#flush();
    else if (this.#timer === undefined) this.#flushWhenCalm(this.#intervalsMax, 0);
  }

  /**
   * The bytes of the layers, without what runs and small commits may have beyond the limit for others. Layers beyond those of two
   * flushes count for more, since they slow every read.
   */
  overdueBytes(layers: readonly Pick<OverlayLayer, "bytes" | "pointBytes" | "runBytes">[]): number {
    let bytes = Math.max(0, layers.length - 2 * layersMax) * overdueBytesPerLayer;
    let [pointBytes, runBytes] = [0, 0];
    for (const layer of layers) {
      bytes += layer.bytes;
      pointBytes += layer.pointBytes;
      runBytes += layer.runBytes;
    }
    const extraPointBytes = Math.min(pointBytes, this.#pointBytesMax) * (1 - 1 / pointsPerSingle);
    return bytes - Math.floor(extraPointBytes) - Math.min(runBytes, this.#runBytesMax);
  }

  /** Of the flush that has its turn in this queue. */
  paceOf({ hasWaiting }: Pick<BackendQueue, "hasWaiting">): FlushPace {
    if (hasWaiting) return "urgent";
    return this.#isLeisurely ? "leisurely" : "gentle";
  }

  /** Call it whenever a flush is asked for. */
  asked(): void {
    this.#isLeisurely = false;
  }

  /** A flush has begun, whoever asked for it. */
  began(): void {
    this.#waiting = { singleBytes: 0, pointBytes: 0, runBytes: 0, layerCount: 0 };
    this.#isPutOff = false;
    this.#timer?.();
    this.#timer = undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.();
  }

  #fillOf({ singleBytes, pointBytes, runBytes }: Growth): number {
    return (
      singleBytes / this.#singleBytesMax +
      pointBytes / this.#pointBytesMax +
      runBytes / this.#runBytesMax
    );
  }

  /**
   * Scattered writes share the store's pages only in large flushes, so an overlay that grows fast may wait longer. A client that has written
   * much may be working on as much again, and writes nothing meanwhile. So the calm has to last longer after that.
   */
  #flushWhenCalm(intervalsLeft: number, calmIntervals: number): void {
    const waiting = this.#waiting;
    const bytesBefore = bytesOf(waiting);
    this.#timer = this.#runtime.clock.after(this.#intervalMs, () => {
      const isBusy = bytesOf(waiting) - bytesBefore >= busyBytesMin;
      const calm = isBusy ? 0 : calmIntervals + 1;
      const isCalm = calm > waiting.runBytes / runBytesPerInterval || calm >= calmIntervalsMax;
      if (isCalm) this.#flush();
      else if (intervalsLeft <= 1) this.#flushBesideWriters();
      else this.#flushWhenCalm(intervalsLeft - 1, calm);
    });
  }

  #flushBesideWriters(): void {
    const waiting = this.#waiting;
    const isLeisurely =
      !this.#flushes.isQueued() &&
      waiting.runBytes === 0 &&
      this.#fillOf(waiting) <= leisurelyFillMax;
    this.#flush();
    this.#isLeisurely = isLeisurely;
  }

  #flush(): void {
    const { clock } = this.#runtime;
    const startMs = clock.monotonicMs();
    this.#flushes.flush().then(
      () => {
        this.#isStuck = false;
      },
      (error: unknown) => {
        if (this.#isClosed) return;
        if (!isDiskFull(error)) this.#runtime.fatal("the store could not be flushed", error);
        // Nothing is lost: the layers stay in memory, and the shared log keeps their entries.
        if (!this.#isStuck) {
          this.#runtime.log.error("the store waits for room on the disk", { error });
        }
        this.#isStuck = true;
        const restMs = Math.min(restMsMax, retryMs + restFactor * (clock.monotonicMs() - startMs));
        this.#timer?.();
        this.#timer = clock.after(restMs, () => this.#flush());
      },
    );
  }
}

function bytesOf({ singleBytes, pointBytes, runBytes }: Growth): number {
  return singleBytes + pointBytes + runBytes;
}
