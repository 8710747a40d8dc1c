import { Chain } from "#base/chain.ts";
import { bigintOf } from "#base/int64.ts";
import type { Cancel, Clock } from "#runtime/ports.ts";

/** The longest delay that setTimeout takes; longer ones would fire at once. */
const delayMsMax = 2 ** 31 - 1;

const beatMs = 100;

/** Rhythms of a second or longer meet once a second. */
const beatsPerMeeting = 10;

/**
 * Timeouts from this length on get a timer only if they are still there at the next look. Each statement sets several and ends
 * them within a millisecond, and Node.js would make and remove a list of timers for each.
 */
const distantMsMin = 2_000;
const distantLookMs = 500;

interface DistantTimeout {
  readonly dueMs: number;
  readonly run: () => void;
  timer: NodeJS.Timeout | undefined;
}

interface Rhythm {
  readonly beats: number;
  readonly run: () => void;
  /** The beat at which it runs next. */
  due: number;
}

/**
 * Time of this machine. What is to run every so many tenths of a second runs in common beats: waking up is most
 * of what an idle node does, so its dozens of timers wake it together, and only at beats at which one is due.
 */
export class RealClock implements Clock {
  /** Wall clock at performance.now() = 0, in milliseconds with a fraction. */
  #originMs = performance.timeOrigin;
  readonly #rhythms = new Set<Rhythm>();
  /** Wakes for the next beat at which something is due. */
  #timer: NodeJS.Timeout | undefined;
  #timerBeat = Infinity;
  /** Those without a timer. */
  readonly #distant = new Chain<DistantTimeout>();
  #stopLooking: Cancel | undefined;

  wallMs(): number {
    return Date.now();
  }

  /** Takes its fraction from the monotonic clock, and follows the wall clock when that is adjusted. */
  wallMicros(): bigint {
    const monotonicMs = performance.now();
    const coarseMs = Date.now();
    if (Math.abs(this.#originMs + monotonicMs - coarseMs) > 2) {
      this.#originMs = coarseMs - monotonicMs;
    }
    return bigintOf(Math.floor((this.#originMs + monotonicMs) * 1_000));
  }

  monotonicMs(): number {
    return performance.now();
  }

  after(delayMs: number, run: () => void): Cancel {
    if (delayMs >= distantMsMin) return this.#afterLong(delayMs, run);
    const timer = setTimeout(run, Math.max(1, delayMs));
    return () => {
      clearTimeout(timer);
    };
  }

  #afterLong(delayMs: number, run: () => void): Cancel {
    const timeout: DistantTimeout = { dueMs: performance.now() + delayMs, run, timer: undefined };
    const place = this.#distant.add(timeout);
    this.#stopLooking ??= this.every(distantLookMs, () => {
      this.#setDistantTimers();
    });
    return () => {
      place.leave();
      if (timeout.timer !== undefined) clearTimeout(timeout.timer);
    };
  }

  #setDistantTimers(): void {
    this.#stopLooking?.();
    this.#stopLooking = undefined;
    const nowMs = performance.now();
    for (let each = this.#distant.shift(); each !== undefined; each = this.#distant.shift()) {
      const leftMs = Math.max(1, Math.ceil(each.dueMs - nowMs));
      each.timer = setTimeout(each.run, Math.min(leftMs, delayMsMax));
    }
  }

  every(periodMs: number, run: () => void): Cancel {
    if (periodMs % beatMs !== 0) {
      const timer = setInterval(run, periodMs);
      return () => {
        clearInterval(timer);
      };
    }
    const beats = periodMs / beatMs;
    // Nothing runs before its time, and all meet at the same beats.
    const unit = Math.min(beats, beatsPerMeeting);
    const earliest = Math.ceil((performance.now() + periodMs) / beatMs);
    const rhythm = { beats, run, due: Math.ceil(earliest / unit) * unit };
    this.#rhythms.add(rhythm);
    this.#wakeAt(rhythm.due);
    return () => {
      this.#rhythms.delete(rhythm);
      if (this.#rhythms.size === 0) this.#sleep();
    };
  }

  #sleep(): void {
    clearTimeout(this.#timer);
    this.#timerBeat = Infinity;
  }

  #wakeAt(beat: number): void {
    if (beat >= this.#timerBeat) return;
    clearTimeout(this.#timer);
    this.#timerBeat = beat;
    // The beat may have passed during a long turn, and Node.js writes a warning into the log for a negative delay.
    const delayMs = Math.max(1, Math.ceil(beat * beatMs - performance.now()));
    this.#timer = setTimeout(() => {
      this.#onBeat();
    }, delayMs);
  }

  #onBeat(): void {
    this.#timerBeat = Infinity;
    // A timer may come a moment early.
    const beat = Math.round(performance.now() / beatMs);
    try {
      for (const rhythm of this.#rhythms) {
        const { beats, run } = rhythm;
        if (rhythm.due > beat) continue;
        // Missed beats are not repeated.
        rhythm.due += beats * (1 + Math.floor((beat - rhythm.due) / beats));
        run();
      }
    } finally {
      // Do this even if a callback has thrown, so that the others still run.
      for (const { due } of this.#rhythms) this.#wakeAt(due);
    }
  }

  soon(run: () => void): void {
    setImmediate(run);
  }

  sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) {
        reject(signal.reason);
        return;
      }
      const onAbort = () => {
        cancel();
        reject(signal?.reason);
      };
      const cancel = this.after(delayMs, () => {
        signal?.removeEventListener("abort", onAbort);
        resolve();
      });
      signal?.addEventListener("abort", onAbort, { once: true });
    });
  }

  yield(): Promise<void> {
    return new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
}
