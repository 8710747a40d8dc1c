import type { Cancel, Runtime } from "#runtime/ports.ts";
import type { OverlayLayer } from "./overlay.ts";
import { isDiskFull } from "./room.ts";
import type { StoreOptions } from "./store-options.ts";

/** A flush starts after so many changes of intents, because one write must store all of them. */
const lockRowsMax = 3_000;
/** A layer that grows by so much in each interval waits for up to so many of them. */
const busyBytesMin = 16 * 1024;
const busyIntervalsMax = 20;
const flushRetryMs = 1_000;
/**
 * Of those limits, by the node's number. Replicas get the same writes, and would else all flush at the same time. Then a commit
 * finds no majority that answers quickly.
 */
const limitShares = [2 / 3, 1, 5 / 6] as const;

interface Flushes {
  readonly flush: () => Promise<void>;
  /** Whether one waits for its turn. */
  readonly isQueued: () => boolean;
}

/** Starts the flushes that nobody asks for: when a layer is large, when writes have calmed down, and after a full disk. */
export class FlushSchedule {
  readonly #runtime: Runtime;
  readonly #flushes: Flushes;
  readonly #intervalMs: number;
  readonly #overlayBytesMax: number;
  readonly #intervalsMax: number;
  #timer: Cancel | undefined;
  /** The last flush found no room. */
  #isStuck = false;
  /** A layer is full, and waits for calm all the same. */
  #isPutOff = false;
  #isClosed = false;

  constructor(runtime: Runtime, options: StoreOptions, flushes: Flushes) {
    this.#runtime = runtime;
    this.#flushes = flushes;
    this.#intervalMs = options.flushIntervalMs ?? 500;
    const share = limitShares[(options.nodeId ?? 1) % limitShares.length] ?? 1;
    this.#overlayBytesMax = share * (options.overlayBytesMax ?? 4 * 2 ** 20);
    this.#intervalsMax = Math.round(share * busyIntervalsMax);
  }

  /**
   * So many bytes were applied to the layer. A large commit fills one by itself. Its memory is taken anyway, so unless more comes, its
   * client's next statement goes before the flush.
   */
  grew(layer: OverlayLayer, bytes: number): void {
    if (this.#flushes.isQueued()) return;
    const bytesMax = this.#overlayBytesMax;
    const isFull = this.#isPutOff || (layer.bytes >= bytesMax && bytes < bytesMax);
    this.#isPutOff = bytes >= bytesMax;
    if (isFull || layer.intentCount >= lockRowsMax) this.#flush();
    else if (this.#timer === undefined) this.#flushWhenCalm(layer, this.#intervalsMax);
  }

  /** A flush has begun, whoever asked for it. */
  began(): void {
    this.#isPutOff = false;
    this.#timer?.();
    this.#timer = undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.();
  }

  /** Scattered writes share the store's pages only in large flushes, so a layer that grows fast may wait longer. */
  #flushWhenCalm(layer: OverlayLayer, intervalsLeft: number): void {
    const bytesBefore = layer.bytes;
    this.#timer = this.#runtime.clock.after(this.#intervalMs, () => {
      const isBusy = layer.bytes - bytesBefore >= busyBytesMin;
      if (isBusy && intervalsLeft > 1) this.#flushWhenCalm(layer, intervalsLeft - 1);
      else this.#flush();
    });
  }

  #flush(): void {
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
        this.#timer ??= this.#runtime.clock.after(flushRetryMs, () => this.#flush());
      },
    );
  }
}
