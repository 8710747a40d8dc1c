/** Statements may take this many times as long beside jobs as without them. */
const slowdownMax = 1.5;
/** Below this, jobs may work harder. */
const slowdownMin = 1.25;
/** Weight of a statement in the mean: it follows the last fifty or so. */
const weight = 0.02;
/** After so long without a statement, nobody is there whom a job could disturb. */
const othersAwayMs = 250;
/** After so long without work, statements are without jobs again. */
const workOverMs = 1_000;
/** How long jobs work between two looks at how it is without them. */
const periodMs = 3_000;
const quietMsMin = 300;
const quietMsMax = 1_000;
const restMsMax = 1_000;
const restsMax = 8;
/** Pieces of work under way at a time. */
const tasksMax = 4;

/**
 * Decides how long jobs rest between pieces of their work, by how much longer clients' statements take beside them.
 *
 *   work, rest, work, rest … for three seconds ── keep quiet for a moment ── rest more, or less, from now on
 *
 * The means are of logarithms, so that a few long statements among short ones do not hide what happens to the others.
 */
export class JobThrottle {
  /** Mean logarithms of milliseconds; undefined before the first statement. */
  #alone: number | undefined;
  #beside: number | undefined;
  #finishedAtMs = -Infinity;
  #workedAtMs = -Infinity;
  #isQuiet = true;
  /** The present stretch, of quiet or of work. Statements from before it count for neither. */
  #sinceMs = -Infinity;
  /** Nobody works before this time. */
  #quietEndMs = -Infinity;
  /** Rest for each millisecond of work. */
  #rests = 1;
  /** More than one only where a job that does not rest disturbs nobody. */
  #tasks = 1;

  /** A client's statement is over. */
  finished(startMs: number, nowMs: number): void {
    if (!this.#isQuiet && nowMs - this.#workedAtMs > workOverMs) this.#turn(true, nowMs);
    this.#finishedAtMs = nowMs;
    if (startMs < this.#sinceMs) return;
    const took = Math.log(Math.max(0.1, nowMs - startMs));
    if (this.#isQuiet) this.#alone = follow(this.#alone, took);
    else this.#beside = follow(this.#beside, took);
  }

  /** How many pieces of its work a job may have under way. */
  tasks(nowMs: number): number {
    return this.#hasOthers(nowMs) ? this.#tasks : tasksMax;
  }

  /** Whether clients have statements run, as far as this node sees. */
  #hasOthers(nowMs: number): boolean {
    return nowMs - this.#finishedAtMs <= othersAwayMs;
  }

  /** How long to rest after so much work; 0 while nobody else is there. */
  restMs(workedMs: number, nowMs: number): number {
    this.#workedAtMs = nowMs;
    if (!this.#hasOthers(nowMs)) return 0;
    if (nowMs < this.#quietEndMs) return this.#quietEndMs - nowMs;
    if (this.#isQuiet) {
      this.#adjust();
      this.#turn(false, nowMs);
    } else if (nowMs - this.#sinceMs >= periodMs) {
      const statementMs = Math.exp(this.#beside ?? 0);
      const quietMs = Math.min(quietMsMax, Math.max(quietMsMin, 4 * statementMs));
      // What the work has left behind, such as writes to disk, is over by then.
      this.#turn(true, nowMs + quietMs / 2);
      this.#quietEndMs = nowMs + quietMs;
      return quietMs;
    }
    return Math.min(restMsMax, this.#rests * workedMs);
  }

  #turn(isQuiet: boolean, nowMs: number): void {
    this.#isQuiet = isQuiet;
    this.#sinceMs = nowMs;
  }

  #adjust(): void {
    if (this.#alone === undefined || this.#beside === undefined) return;
    const slowdown = Math.exp(this.#beside - this.#alone);
    if (slowdown > slowdownMax) {
      if (this.#tasks > 1) this.#tasks--;
      else this.#rests = Math.min(restsMax, this.#rests * 1.5 + 0.1);
    } else if (slowdown < slowdownMin) {
      if (this.#rests === 0) this.#tasks = Math.min(tasksMax, this.#tasks + 1);
      else this.#rests = Math.max(0, this.#rests / 2 - 0.05);
    }
  }
}

function follow(mean: number | undefined, value: number): number {
  return mean === undefined ? value : mean + weight * (value - mean);
}
