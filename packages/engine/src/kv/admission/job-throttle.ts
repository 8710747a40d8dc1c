/**
 * Work that only reads takes turns with the statements of its node, which makes all of them a little slower. Writes also fill the
 * logs and stores of all replicas, which makes a few statements of any node much slower.
 */
export type JobWork = "reading" | "writing";

/** Statements should take about this many times as long beside jobs as without them. */
const slowdownWanted = { reading: 1.8, writing: 1.65 } as const;
const firstEfforts = { reading: 1, writing: 1 / 2 } as const;
/** Weight of a statement in the mean: it follows the last hundred or so. */
const weight = 0.01;
/** After so long without a statement, nobody is there whom a job could disturb. */
const othersAwayMs = 250;
/** After so long without work, statements are without jobs again. */
const workOverMs = 1_000;
/** How long jobs work between two looks at how it is without them: at first, and at most. */
const periodMsMin = 750;
const periodMsMax = 6_000;
const quietMsMin = 300;
const quietMsMax = 1_000;
const restMsMax = 1_000;
const effort = { min: 1 / 9, max: 4 } as const;
/** One look changes the effort by no more than these factors. */
const change = { min: 1 / 2, max: 3 } as const;
/** How long a job holds the event loop, up to an effort of 1. */
const sliceMs = 0.5;
/** Pieces of work under way at a time. */
const tasksMax = 4;

/**
 * Decides how hard jobs work, by how much longer clients' statements take beside them.
 *
 *   work, rest, work, rest … for some seconds ── keep quiet for a moment ── more effort, or less, from now on
 *
 * Below 1, the effort is the share of the time in which a job works. Above, it takes longer turns and has several pieces under way:
 * on a busy node it mostly waits for its turn.
 *
 * Reading and writing each have their effort: what clients bear of the one says nothing of the other.
 *
 * The means are of logarithms, so that a few long statements among short ones do not hide what happens to the others.
 */
export class JobThrottle {
  /** Mean logarithms of milliseconds; undefined before the first statement. */
  #alone: number | undefined;
  /** Of the last stretch of work. */
  #beside = { sum: 0, count: 0 };
  #finishedAtMs = -Infinity;
  #workedAtMs = -Infinity;
  #isQuiet = true;
  /** The present stretch, of quiet or of work. Statements from before it count for neither. */
  #sinceMs = -Infinity;
  /** Nobody works before this time. */
  #quietEndMs = -Infinity;
  readonly #efforts: Record<JobWork, number> = { ...firstEfforts };
  /** Of the present stretch of work, or the last one: writing, if any job has written in it. */
  #work: JobWork = "writing";
  #periodMs = periodMsMin;

  /** A client's statement is over. */
  finished(startMs: number, nowMs: number): void {
    if (!this.#isQuiet && nowMs - this.#workedAtMs > workOverMs) {
      this.#turn(true, nowMs);
      // The next job may be of another kind.
      for (const work of ["reading", "writing"] as const) {
        this.#efforts[work] = Math.min(this.#efforts[work], firstEfforts[work]);
      }
      this.#periodMs = periodMsMin;
      this.#beside = { sum: 0, count: 0 };
    }
    this.#finishedAtMs = nowMs;
    if (startMs < this.#sinceMs) return;
    const took = Math.log(Math.max(0.1, nowMs - startMs));
    if (this.#isQuiet) this.#alone = follow(this.#alone, took);
    else {
      this.#beside.sum += took;
      this.#beside.count++;
    }
  }

  /** How many writes a job may have under way. */
  tasks(nowMs: number): number {
    if (!this.hasOthers(nowMs)) return tasksMax;
    return clamp(Math.round(this.#efforts.writing), 1, tasksMax);
  }

  get #effort(): number {
    return this.#efforts[this.#work];
  }

  /** How long a job may hold the event loop. */
  get sliceMs(): number {
    return sliceMs * Math.max(1, this.#effort);
  }

  /** Whether clients have statements run, as far as this node sees. */
  hasOthers(nowMs: number): boolean {
    return nowMs - this.#finishedAtMs <= othersAwayMs;
  }

  /** How long to rest after so much work; 0 while nobody else is there. */
  restMs(workedMs: number, nowMs: number, work: JobWork = "writing"): number {
    this.#workedAtMs = nowMs;
    if (!this.hasOthers(nowMs)) return 0;
    if (nowMs < this.#quietEndMs) return this.#quietEndMs - nowMs;
    if (this.#isQuiet) {
      this.#adjust();
      this.#work = work;
      this.#turn(false, nowMs);
    } else if (work === "writing" && this.#work === "reading") {
      this.#work = work;
      this.#beside = { sum: 0, count: 0 };
      this.#periodMs = 2 * periodMsMin;
      this.#turn(false, nowMs);
    } else if (nowMs - this.#sinceMs >= this.#periodMs) {
      const statementMs = Math.exp(this.#beside.sum / Math.max(1, this.#beside.count));
      const quietMs = Math.min(quietMsMax, Math.max(quietMsMin, 4 * statementMs));
      // What the work has left behind, such as writes to disk, is over by then.
      this.#turn(true, nowMs + quietMs / 2);
      this.#quietEndMs = nowMs + quietMs;
      return quietMs;
    }
    return clamp((1 / this.#effort - 1) * workedMs, 0, restMsMax);
  }

  #turn(isQuiet: boolean, nowMs: number): void {
    this.#isQuiet = isQuiet;
    this.#sinceMs = nowMs;
  }

  /** Takes the harm to grow with the effort. */
  #adjust(): void {
    const { sum, count } = this.#beside;
    this.#beside = { sum: 0, count: 0 };
    if (this.#alone === undefined || count === 0) return;
    const harm = Math.exp(sum / count - this.#alone) - 1;
    const factor = harm <= 0 ? change.max : (slowdownWanted[this.#work] - 1) / harm;
    const wanted = this.#effort * clamp(factor, change.min, change.max);
    this.#efforts[this.#work] = clamp(wanted, effort.min, effort.max);
    this.#periodMs = Math.min(periodMsMax, this.#periodMs * 2);
  }
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, value));
}

function follow(mean: number | undefined, value: number): number {
  return mean === undefined ? value : mean + weight * (value - mean);
}
