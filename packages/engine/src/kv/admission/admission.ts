import { ChurnMap } from "#base/churn-map.ts";
import { SqlError } from "#base/errors.ts";
import type { KnobValues } from "#base/knobs.ts";
import { onAbort } from "#base/quick-signal.ts";
import type { Cancel, Clock, Counter, Metrics } from "#runtime/ports.ts";
import {
  admissionClasses,
  AdmissionQueues,
  type AdmissionClass,
  type AdmissionKnobs,
  type Waiting,
} from "./admission-queues.ts";
import { RecentWaits } from "./recent-waits.ts";
import { BackgroundThrottle, restMsBesideOthers } from "./background-throttle.ts";
import { JobThrottle } from "./job-throttle.ts";
import { RetryPause } from "./retry-pause.ts";
import { SlotControl, slotsMin, type NodePressure, type Shortage } from "./slot-control.ts";
import { StatementMix } from "./statement-mix.ts";
import { TrafficGauge } from "./traffic-gauge.ts";

export interface AdmissionOptions {
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly knobs: AdmissionKnobs & Pick<KnobValues, "admissionWaitMsMax">;
  /** The node's condition, except for the event loop's delay, which is measured here. */
  readonly pressure: () => Omit<NodePressure, "loopDelayMs">;
}

/** Why a statement was refused with 53300, as metrics name it. */
export type RefusalReason = "queue_limit" | "queue_timeout" | "statement_timeout";

const reasons: readonly RefusalReason[] = ["queue_limit", "queue_timeout", "statement_timeout"];

/** Refused statements, counted by reason. */
export interface RefusalCount {
  readonly sqlstate: string;
  readonly reason: string;
  /** Empty if the statement belongs to no class. */
  readonly className: string;
  readonly count: number;
}

/** The present state of one class, and its counters since the node started. */
export interface ClassFigures {
  readonly class: AdmissionClass;
  readonly slotsMax: number;
  readonly running: number;
  readonly queued: number;
  readonly queuedPeak: number;
  readonly queueMax: number;
  readonly admitted: number;
  readonly rejected: number;
  /** Over all statements admitted during about the last minute. */
  readonly waitP50Ms: number;
  readonly waitP99Ms: number;
  /** The wait that a new statement should expect. */
  readonly predictedWaitMs: number;
}

export interface AdmissionFigures {
  readonly classes: readonly ClassFigures[];
  readonly shortage: Shortage | undefined;
  readonly slots: number;
  readonly slotsMax: number;
}

/** A running statement that waits for something other than this node's work. */
export interface Pause {
  readonly class: AdmissionClass;
  /** The wait has lasted long enough to lend the slot. */
  isLong: boolean;
  /** The slot is lent to another statement. */
  isAway: boolean;
}

class ClassCounts {
  admitted = 0;
  waited = 0;
  waitMs = 0;
  queuedPeak = 0;
  readonly refused: Record<RefusalReason, number> = {
    queue_limit: 0,
    queue_timeout: 0,
    statement_timeout: 0,
  };
  readonly recent = new RecentWaits();

  get rejected(): number {
    return reasons.reduce((sum, reason) => sum + this.refused[reason], 0);
  }
}

/** How often the number of slots is adjusted while the node has work. */
const controlPeriodMs = 20;

/**
 * Admits statements: at once if there is a free slot, otherwise in turn. Refuses those that would wait in
 * vain with 53300. There is one per node.
 *
 *   tryEnter ── true ─────────────┐
 *      └─ false ── wait ── resolved ┴─ runs ── leave
 *                   └─ rejected: it never ran
 */
export class Admission {
  readonly #options: AdmissionOptions;
  readonly #queues: AdmissionQueues;
  readonly #control = new SlotControl();
  readonly #pauses = new Set<Pause>();
  readonly #counts: Readonly<Record<AdmissionClass, ClassCounts>> = {
    read: new ClassCounts(),
    write: new ClassCounts(),
    transaction: new ClassCounts(),
    background: new ClassCounts(),
  };
  readonly #wakers = new ChurnMap<Waiting, () => void>();
  readonly #rejects: Counter;
  readonly #retryPause = new RetryPause();
  readonly #throttle = new BackgroundThrottle();
  readonly #traffic = new TrafficGauge();
  /** For the jobs of this node, which feels how they disturb its clients. */
  readonly jobs = new JobThrottle();
  readonly mix = new StatementMix();
  #isWanted = false;
  #stopControl: Cancel | undefined;
  #controlledAtMs = 0;

  constructor(options: AdmissionOptions) {
    this.#options = options;
    this.#queues = new AdmissionQueues(options.knobs);
    this.#rejects = options.metrics.counter(
      "admission_rejects",
      "Statements refused with 53300 before they ran, by class and reason",
      ["class", "reason"],
    );
    this.#observe(options.metrics);
  }

  /** Returns true if the statement runs from now on; it must then call `leave`. */
  tryEnter(of: AdmissionClass): boolean {
    if (!this.#queues.tryEnter(of)) return false;
    this.#entered(of);
    return true;
  }

  /** For statements that others wait for, and for those that help operators: they never queue. */
  enterAhead(of: AdmissionClass): void {
    this.#queues.enterAhead(of);
    this.#entered(of);
  }

  /** Counts a read that finishes before other work can run. It takes no slot. */
  countRead(): void {
    this.#counts.read.admitted++;
    this.mix.others++;
  }

  /**
   * Waits for a slot. `leftMs` is the rest of the statement's timeout; Infinity if it has none.
   *
   * Rejects with 53300, whose DETAIL names class and reason, or with the signal's reason.
   */
  wait(of: AdmissionClass, leftMs: number, signal: AbortSignal): Promise<void> {
    const { clock, knobs } = this.#options;
    const nowMs = clock.monotonicMs();
    this.#isWanted = true;
    this.#watch();
    if (signal.aborted) return Promise.reject(signal.reason as Error);
    const predictedMs = this.#queues.predictedWaitMs(of, nowMs);
    if (predictedMs > leftMs) return this.#refuse(of, "statement_timeout", predictedMs);
    const waiting = this.#queues.queue(of, nowMs);
    if (waiting === undefined) return this.#refuse(of, "queue_limit", predictedMs);
    const counts = this.#counts[of];
    counts.queuedPeak = Math.max(counts.queuedPeak, this.#queues.depthOf(of));

    return new Promise((resolve, reject) => {
      const settle = (): void => {
        this.#wakers.delete(waiting);
        stopTimer();
        forgetSignal();
      };
      const forgetSignal = onAbort(signal, () => {
        this.#queues.giveUp(waiting);
        settle();
        reject(signal.reason as Error);
      });
      const expire = (): void => {
        if (!this.#queues.giveUp(waiting)) this.#queues.leave(of);
        settle();
        const againMs = this.#queues.predictedWaitMs(of, clock.monotonicMs());
        this.#refuse(of, "queue_timeout", againMs).catch(reject);
      };
      const waitMsMax = knobs.admissionWaitMsMax === 0 ? Infinity : knobs.admissionWaitMsMax;
      const stopTimer = waitMsMax === Infinity ? () => {} : clock.after(waitMsMax, expire);
      this.#wakers.set(waiting, () => {
        const waitedMs = clock.monotonicMs() - waiting.sinceMs;
        // Under overload a turn of the event loop takes milliseconds, and frees slots before its timers run.
        if (waitedMs > waitMsMax) return expire();
        settle();
        counts.waited++;
        counts.waitMs += waitedMs;
        this.#entered(of);
        counts.recent.add(waitedMs, counts.admitted, clock.monotonicMs());
        resolve();
      });
    });
  }

  /** How long a background statement must pause after so much work. */
  restMs(workedMs: number): number {
    const others = this.#foregroundAdmitted;
    const sharers = this.#queues.runningOf("background");
    return this.#throttle.restMs(workedMs, { others, sharers }, this.#options.clock.monotonicMs());
  }

  /** The same for work in a slot that nobody waits for. That also gives way to a single long statement, such as a load. */
  upkeepRestMs(workedMs: number): number {
    const restMs = this.restMs(workedMs);
    return restMs === 0 && this.#queues.running > 1 ? restMsBesideOthers(workedMs, 1) : restMs;
  }

  /** Whether clients have many statements run on this node. */
  isBusy(): boolean {
    return this.#traffic.isBusy(this.#foregroundAdmitted, this.#options.clock.monotonicMs());
  }

  get #foregroundAdmitted(): number {
    const { read, write, transaction } = this.#counts;
    return read.admitted + write.admitted + transaction.admitted;
  }

  leave(of: AdmissionClass): void {
    this.#queues.leave(of);
    if (this.#queues.waiting > 0) this.#wakeNext();
  }

  /**
   * Call it when a running statement begins to wait for its client, a lock or a timer. If the wait takes long
   * and others are queued, they get its slot. Not at once: otherwise each of many short waits would let in
   * one more.
   */
  pause(of: AdmissionClass): Pause {
    const pause = { class: of, isLong: false, isAway: false };
    this.#pauses.add(pause);
    return pause;
  }

  /** The statement continues, without queueing again. */
  resume(pause: Pause): void {
    this.#pauses.delete(pause);
    if (pause.isAway) this.#queues.enterAhead(pause.class);
  }

  figures(): AdmissionFigures {
    const { clock, knobs } = this.#options;
    const nowMs = clock.monotonicMs();
    return {
      shortage: this.#control.shortage,
      slots: this.#slots,
      slotsMax: knobs.inflightStatementsMax,
      classes: admissionClasses.map((of) => {
        const counts = this.#counts[of];
        return {
          class: of,
          slotsMax: this.#queues.budgetOf(of),
          running: this.#queues.runningOf(of),
          queued: this.#queues.depthOf(of),
          queuedPeak: counts.queuedPeak,
          queueMax: knobs.admissionQueueMax,
          admitted: counts.admitted,
          rejected: counts.rejected,
          waitP50Ms: counts.recent.quantileMs(0.5, counts.admitted, nowMs),
          waitP99Ms: counts.recent.quantileMs(0.99, counts.admitted, nowMs),
          predictedWaitMs: this.#queues.predictedWaitMs(of, nowMs),
        };
      }),
    };
  }

  refusals(): readonly RefusalCount[] {
    return admissionClasses.flatMap((of) =>
      reasons.map((reason) => ({
        sqlstate: "53300",
        reason: reasonWords[reason],
        className: of,
        count: this.#counts[of].refused[reason],
      })),
    );
  }

  close(): void {
    this.#stopControl?.();
    this.#stopControl = undefined;
  }

  #entered(of: AdmissionClass): void {
    this.#counts[of].admitted++;
    if (this.#queues.running >= slotsMin) this.#watch();
  }

  get #total(): { readonly admitted: number; readonly refused: number } {
    let [admitted, refused] = [0, 0];
    for (const of of admissionClasses) {
      admitted += this.#counts[of].admitted;
      refused += this.#counts[of].rejected;
    }
    return { admitted, refused };
  }

  get #slots(): number {
    return Math.min(this.#control.slots, this.#options.knobs.inflightStatementsMax);
  }

  #wakeNext(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (;;) {
      const next = this.#queues.next(nowMs);
      if (next === undefined) return;
      this.#wakers.get(next)?.();
    }
  }

  #refuse(of: AdmissionClass, reason: RefusalReason, againMs: number): Promise<never> {
    this.#counts[of].refused[reason]++;
    this.#rejects.add(1, { class: of, reason });
    const pauseMs = Math.max(
      againMs,
      this.#retryPause.pauseMsAt(this.#options.clock.monotonicMs()),
    );
    return Promise.reject(refusal(of, reason, { againMs, pauseMs }, this.#options.knobs));
  }

  // Adjusts the slots to the node's condition. Stops when the node has almost nothing to do.

  #watch(): void {
    if (this.#stopControl !== undefined) return;
    const { clock } = this.#options;
    this.#controlledAtMs = clock.monotonicMs();
    this.#stopControl = clock.every(controlPeriodMs, () => {
      this.#adjust();
    });
  }

  #adjust(): void {
    const { clock, knobs, pressure } = this.#options;
    const nowMs = clock.monotonicMs();
    const loopDelayMs = Math.max(0, nowMs - this.#controlledAtMs - controlPeriodMs);
    this.#controlledAtMs = nowMs;
    this.#control.step(
      { ...pressure(), loopDelayMs },
      {
        running: this.#queues.running,
        isWanted: this.#isWanted,
        slotsMax: knobs.inflightStatementsMax,
      },
      nowMs,
    );
    this.#queues.slots = this.#control.slots;
    this.#retryPause.observe(this.#total, nowMs);
    if (this.#queues.waiting > 0) this.#lendSlots();
    this.#wakeNext();
    this.#isWanted = this.#queues.waiting > 0;
    const isBusy = this.#isWanted || this.#queues.running >= slotsMin;
    if (!isBusy && this.#control.shortage === undefined) this.close();
  }

  #lendSlots(): void {
    for (const pause of this.#pauses) {
      if (pause.isLong && !pause.isAway) {
        pause.isAway = true;
        this.#queues.leave(pause.class);
      }
      pause.isLong = true;
    }
  }

  #observe(metrics: Metrics): void {
    metrics.observeGauge(
      "admission_slots",
      "Statements that may run at the same time now",
      () => this.#slots,
    );
    const ofEachClass = (
      name: string,
      type: "counter" | "gauge",
      help: string,
      read: (of: AdmissionClass) => number,
    ): void => {
      metrics.observeFamily({
        name: `admission_${name}`,
        help,
        type,
        label: "class",
        flatName: `admission_<class>_${name}`,
        read: () => admissionClasses.map((of) => [of, read(of)] as const),
      });
    };
    const counts = this.#counts;
    ofEachClass("queue_depth", "gauge", "Statements that wait for their turn", (of) =>
      this.#queues.depthOf(of),
    );
    ofEachClass(
      "queue_depth_peak",
      "gauge",
      "Most that have waited at one time since the start",
      (of) => counts[of].queuedPeak,
    );
    ofEachClass("running", "gauge", "Statements that run", (of) => this.#queues.runningOf(of));
    ofEachClass(
      "wait_ns_total",
      "counter",
      "Time that admitted statements waited, nanoseconds",
      (of) => Math.round(counts[of].waitMs * 1e6),
    );
    ofEachClass(
      "wait_count",
      "counter",
      "Statements that waited and were admitted",
      (of) => counts[of].waited,
    );
    ofEachClass("admitted", "counter", "Statements admitted", (of) => counts[of].admitted);
    ofEachClass(
      "rejected",
      "counter",
      "Statements refused with 53300",
      (of) => counts[of].rejected,
    );
    for (const reason of reasons) {
      for (const of of admissionClasses) this.#rejects.add(0, { class: of, reason });
      ofEachClass(
        `rejected_${reason}`,
        "counter",
        `Statements refused with 53300: ${reasonWords[reason]}`,
        (of) => counts[of].refused[reason],
      );
    }
  }
}

const reasonWords: Readonly<Record<RefusalReason, string>> = {
  queue_limit: "the queue is full",
  queue_timeout: "its turn did not come in time",
  statement_timeout: "its turn would come after its timeout",
};

function refusal(
  of: AdmissionClass,
  reason: RefusalReason,
  { againMs, pauseMs }: { readonly againMs: number; readonly pauseMs: number },
  knobs: AdmissionOptions["knobs"],
): SqlError {
  const limits: Readonly<Record<RefusalReason, string>> = {
    queue_limit: `${knobs.admissionQueueMax} may wait`,
    queue_timeout: `it waited ${knobs.admissionWaitMsMax} ms`,
    statement_timeout: `about ${Math.ceil(againMs)} ms to wait`,
  };
  return new SqlError("too_many_connections", `server is overloaded: ${reasonWords[reason]}`, {
    detail: `Class ${of}, reason ${reason}: ${limits[reason]}.`,
    hint: `Retry after about ${Math.ceil(pauseMs)} ms.`,
  });
}
