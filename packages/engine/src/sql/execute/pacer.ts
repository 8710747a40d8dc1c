import type { Eventual } from "#base/and-then.ts";
import type { Errand, Steps } from "#base/steps.ts";
import type { GiveWay } from "#kv/api.ts";
import type { Clock, LoopShare, Runtime } from "#runtime/ports.ts";
import { overlongSliceMs } from "#runtime/slice-queue.ts";
import { batchRowsMax } from "./operator.ts";
import { lookTicksMax, lookTicksMin, ticksOfSize } from "./ticks.ts";

/** Longest stretch of work before other sessions get their turn, in milliseconds. */
const sliceMs = 2;
/** The same for statements that should not disturb others. */
const politeSliceMs = 0.5;
/** Rows that those work on in one go. */
const politeBatchRows = 128;
/** An answer to others takes several turns: those who waited longer than a slice get more than one, up to this many. */
const turnsMax = 16;
/** To read a request, to run it and to send its answer. */
const answerTurns = 3;
/** After this time a statement counts as long, and its client does not expect an immediate answer. */
const longMs = 50;
/** A statement that gives way rests for so many times its work. A slice may have waited for the client, so there is a limit. */
const rests = { factor: 2, msMax: 10 } as const;
/** So many waits for other nodes leave a statement a short one. */
const shortWaitsMax = 8;
const largeValueTicks = ticksOfSize(2 ** 20);

/** The statement's place among others, as far as it matters while it runs. */
export interface StatementPlace {
  /** The statement must not disturb others, from its beginning. */
  readonly isBackground: boolean;
  /** For background statements: how long to pause after so much work. */
  restMs(workedMs: number): number;
  /** For background work that knows how long a turn of it may take. */
  readonly sliceMs?: number;
  /** The statement has used up a slice, and is not done. */
  countSlice?(): void;
  /** Throws 53200 if the node has no memory for the statement to go on. */
  requireMemory?(isLarge: boolean): void;
  /** Waits for something that is no work of this node; others may use the statement's slot meanwhile. */
  releaseWhile<Result>(reason: AsideReason, wait: Promise<Result>): Promise<Result>;
}

/** How a transaction stands towards the other clients of its node. */
export interface Company {
  /** It has locked a table against its writers, or has changed or locked rows that were there before. */
  mayKeepOthersWaiting: boolean;
  giveWay(): GiveWay;
}

/** `time`: it, or its next attempt, sleeps. */
export type AsideReason = "lock" | "client" | "time";

/**
 * Keeps a long statement from blocking the event loop, and ends it when it is cancelled. Operators call
 * `pace` once per batch; `paceAfter` is cheap enough for each row and each expression. Long statements and background statements work
 * in smaller steps. Background statements also pause while others run.
 */
export class Pacer {
  readonly #clock: Clock;
  readonly #loop: LoopShare;
  readonly #onThread: Runtime["onThread"];
  readonly #signal: () => AbortSignal;
  /** Registers waits that are not work of this node. */
  readonly place: StatementPlace;
  #sliceStartMs: number;
  #sliceMs = sliceMs;
  #workedMs = 0;
  #shortWaitsLeft = shortWaitsMax;
  /** The node's, when this slice began. */
  #answerCount: number;
  /** From one look at the clock to the next, and what is left of them. */
  #lookTicks = lookTicksMin;
  #ticksLeft = lookTicksMin;
  #firstLookMs: number | undefined;
  #company: Company | undefined;
  /** Parts of a statement that run side by side share it. */
  #pause: Promise<void> | undefined;

  constructor(
    { clock, loop, onThread }: Runtime,
    signal: () => AbortSignal,
    place: StatementPlace,
  ) {
    this.#clock = clock;
    this.#loop = loop;
    this.#answerCount = loop.answerCount;
    this.#onThread = onThread;
    this.#signal = signal;
    this.place = place;
    this.#sliceStartMs = clock.monotonicMs();
    if (place.isBackground) this.#sliceMs = politeSliceMs;
  }

  /** Rows to work on before the next `pace`. */
  get batchRows(): number {
    return this.#sliceMs === sliceMs ? batchRowsMax : politeBatchRows;
  }

  /** Rows to read at a time. To read few takes longer where another node has them, which background work can wait for. */
  get readRows(): number {
    return this.place.isBackground ? politeBatchRows : batchRowsMax;
  }

  /** Undefined when there is nothing to wait for: `const pause = pacer.pace(); if (pause) await pause`. */
  pace(): Promise<void> | undefined {
    this.#signal().throwIfAborted();
    const nowMs = this.#clock.monotonicMs();
    const lengthMs = this.place.sliceMs ?? this.#sliceMs;
    if (nowMs - this.#sliceStartMs < lengthMs) return undefined;
    this.#leaveOutWait();
    const workedMs = nowMs - this.#sliceStartMs;
    return workedMs < lengthMs ? undefined : (this.#pause ??= this.#endSlice(workedMs));
  }

  /**
   * A reply from another node may take longer than a slice. If that counted as work, a short query would pause and queue with the long ones,
   * and most of all on a busy node. Background statements do rest for what other nodes have done for them.
   */
  #leaveOutWait(): void {
    const { repliedAtMs } = this.#loop;
    if (repliedAtMs <= this.#sliceStartMs || this.#shortWaitsLeft === 0 || this.place.isBackground)
      return;
    this.#shortWaitsLeft--;
    this.#sliceStartMs = repliedAtMs;
  }

  #endSlice(workedMs: number): Promise<void> {
    this.#ticksLeft = this.#lookTicks = lookTicksMin;
    this.#workedMs += workedMs;
    const isLong = this.#workedMs >= longMs;
    this.place.countSlice?.();
    this.place.requireMemory?.(isLong);
    const ownMs = isLong || this.place.isBackground ? politeSliceMs : sliceMs;
    this.#sliceMs = this.#isShared ? Math.min(ownMs, this.#sliceMs) : ownMs;
    if (this.place.isBackground) {
      const restMs = this.place.restMs(workedMs);
      if (restMs > 0) return this.#continueAfter(this.#clock.sleep(restMs, this.#signal()));
    }
    if (this.#company?.giveWay() === "rests") return this.#continueAfter(this.#rest(workedMs));
    return this.#continueAfter(this.#letOthersRun(workedMs));
  }

  /** From now on the statement rests whenever that is asked of it. */
  restFor(company: Company): void {
    this.#company = company;
  }

  /** Counts work, by whoever cannot wait; the next `paceAfter` makes up for it. See ticks.ts. */
  count(ticks: number): void {
    this.#ticksLeft -= ticks;
    // One expression may make many large values before there is a pause.
    if (ticks > largeValueTicks) this.place.requireMemory?.(true);
  }

  /** Counts work, and does what `pace` does once enough of it has come together. */
  paceAfter(ticks: number): Promise<void> | undefined {
    return (this.#ticksLeft -= ticks) <= 0 && this.#look() ? this.pace() : undefined;
  }

  #look(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (this.#firstLookMs === undefined) this.#firstLookMs = nowMs;
    else this.#lookTicks = Math.min(2 * this.#lookTicks, lookTicksMax);
    this.#ticksLeft = this.#lookTicks;
    // A statement about one row may have spent its slice waiting for that row's lock, and is not to pause while it has it.
    const workedMs = nowMs - Math.max(this.#sliceStartMs, this.#firstLookMs);
    return workedMs >= (this.place.sliceMs ?? this.#sliceMs);
  }

  /** A wait that the statement itself asks for. */
  sleep(delayMs: number): Promise<void> {
    return this.waitFor((signal) => this.#clock.sleep(delayMs, signal));
  }

  /** For what takes time, but none of the event loop's. Others may use the statement's slot meanwhile. */
  async waitFor<Result>(begin: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const result = await this.place.releaseWhile("time", begin(this.#signal()));
    this.#sliceStartMs = this.#clock.monotonicMs();
    return result;
  }

  /** Has a thread answer it. */
  async send(errand: Errand): Promise<void> {
    errand.answer = await this.waitFor((signal) =>
      this.#onThread(errand.job, errand.request, signal),
    );
  }

  /** A timer of a millisecond may be due at once: the event loop counts from the beginning of its turn. */
  async #rest(workedMs: number): Promise<void> {
    const endMs = this.#clock.monotonicMs() + Math.min(rests.msMax, workedMs * rests.factor);
    while (this.#clock.monotonicMs() < endMs) await this.#clock.sleep(1, this.#signal());
  }

  get #isShared(): boolean {
    return this.#loop.isSharedAt(this.#sliceStartMs);
  }

  async #letOthersRun(workedMs: number): Promise<void> {
    let turns = Math.min(turnsMax, Math.floor(workedMs / sliceMs));
    if (this.#isShared) {
      if (this.#loop.answerCount === this.#answerCount) {
        this.#sliceMs = await this.#loop.nextSlice(workedMs);
        return;
      }
      // Others were answered during the slice, so the statement has waited, and is not to queue behind those that work.
      // It may have held the loop for long after that, though.
      turns = workedMs < overlongSliceMs ? 1 : answerTurns;
    }
    await this.#clock.yield();
    for (let turn = 1; turn < turns; turn++) await this.#clock.yield();
  }

  async #continueAfter(pause: Promise<void>): Promise<void> {
    try {
      await pause;
    } finally {
      this.#pause = undefined;
    }
    this.#signal().throwIfAborted();
    this.#sliceStartMs = this.#clock.monotonicMs();
    const { answerCount } = this.#loop;
    if (answerCount !== this.#answerCount) this.#loop.noteOverlap(this.#workedMs >= longMs);
    this.#answerCount = answerCount;
  }
}

/** Does the work to its end, and lets others have their turn in between. */
export async function inSteps<Result>(
  steps: Steps<Result>,
  pacer: Pick<Pacer, "pace" | "send">,
): Promise<Result> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    const pause = step.value === undefined ? pacer.pace() : pacer.send(step.value);
    if (pause !== undefined) await pause;
  }
}

/** The same for work that mostly has a single step, and then needs no promise. */
export function inStepsIfLong<Result>(
  steps: Steps<Result>,
  pacer: Pick<Pacer, "pace" | "send">,
): Eventual<Result> {
  const step = steps.next();
  return step.done === true ? step.value : inSteps(continued(step.value, steps), pacer);
}

/** Steps of which the first has been taken, with the errand that it has asked for. */
export function* continued<Result>(first: Errand | undefined, rest: Steps<Result>): Steps<Result> {
  yield first;
  return yield* rest;
}
