import { assert } from "#base/assert.ts";
import type { Pause } from "#kv/admission/admission.ts";
import type { AdmissionClass } from "#kv/admission/admission-queues.ts";
import type { AsideReason, StatementPlace } from "#sql/execute/pacer.ts";
import type { SessionState } from "./session-state.ts";
import { needOf, type StatementNeed } from "./statement-need.ts";

/**
 * A session's admission slot.
 *
 *   take ── (waits) ── runs, sometimes lends its slot ── end
 *
 * - A slot covers one message of the client, including retries after conflicts.
 * - A statement does not queue if its transaction has written or locked something, because others may be
 *   waiting for it.
 * - Between two messages a session has no slot, even inside a transaction block.
 */
export class AdmissionSlot implements StatementPlace {
  readonly #state: SessionState;
  #class: AdmissionClass | undefined;
  #startMs = 0;
  #hasPaused = false;
  #isShort = true;
  #isWrite = false;
  /** Its transaction had written or locked before it began: others may wait for its end. */
  #holds = false;
  #pause: Pause | undefined;
  /** Several parts of a statement may wait at a time. */
  #waitCount = 0;
  /** What the statement waits for, other than its own work. */
  waitsFor: "admission" | AsideReason | undefined;

  constructor(state: SessionState) {
    this.#state = state;
  }

  get isBackground(): boolean {
    return this.#class === "background";
  }

  /** A statement runs that may change rows. */
  get isWriting(): boolean {
    return this.#class !== undefined && this.#isWrite;
  }

  restMs(workedMs: number): number {
    return this.#holds ? 0 : this.#state.engine.admission.restMs(workedMs);
  }

  countSlice(): void {
    this.#isShort = false;
    this.#state.engine.admission.mix.others++;
  }

  requireMemory(isLarge: boolean): void {
    this.#state.engine.memory.requireHeapFor(isLarge ? "largeStatements" : "shortStatements");
  }

  /** Undefined: it runs at once. Rejects with 53300, or with what ended the statement while it waited. */
  take(asked: StatementNeed): Promise<void> | undefined {
    assert(this.#class === undefined, "a session has one slot at a time");
    const { engine, transaction, prepared, settings } = this.#state;
    const body = asked.kind === "execute" ? prepared.get(asked.name)?.parsed : undefined;
    const { kind, goesAhead } = body === undefined ? asked : needOf(body);
    if (kind === "nothing" || transaction?.isFailed === true) return undefined;
    this.#startMs = engine.runtime.clock.monotonicMs();
    this.#hasPaused = false;
    // The COMMIT of a long statement is no reason for others to work in short slices.
    this.#isShort = !goesAhead;
    this.#isWrite = kind === "write";
    if (this.#isWrite) engine.admission.mix.writes++;
    else engine.admission.mix.others++;
    const of = settings.isBackground ? "background" : this.#foreground();
    const holds = transaction !== undefined && (transaction.isHolding || transaction.hasWritten);
    this.#holds = holds;
    if (goesAhead || holds) engine.admission.enterAhead(of);
    else if (!engine.admission.tryEnter(of)) return this.#wait(of);
    this.#class = of;
    return undefined;
  }

  /** Call it after every message, whether or not it took a slot. */
  end(): void {
    const of = this.#class;
    if (of === undefined) return;
    this.#class = undefined;
    const { engine, transaction } = this.#state;
    if (this.#isWrite && transaction !== undefined) {
      transaction.isHolding = true;
      transaction.memory.keepWrites(transaction.kv.writeBytes);
    }
    // How long others' locks or the client took says nothing about the node.
    if (of !== "background" && !this.#hasPaused) {
      engine.admission.jobs.finished(this.#startMs, engine.runtime.clock.monotonicMs());
    }
    if (this.#isShort) engine.runtime.loop.countAnswer();
    this.#resume();
    engine.admission.leave(of);
  }

  async releaseWhile<Result>(reason: AsideReason, wait: Promise<Result>): Promise<Result> {
    const of = this.#class;
    if (of === undefined) return wait;
    this.waitsFor = reason;
    this.#hasPaused = true;
    const pause = (this.#pause ??= this.#state.engine.admission.pause(of));
    this.#waitCount++;
    try {
      return await wait;
    } finally {
      // The statement may have ended by another part's failure.
      if (this.#pause === pause && --this.#waitCount === 0) this.#resume();
    }
  }

  #resume(): void {
    if (this.#pause === undefined) return;
    this.#state.engine.admission.resume(this.#pause);
    this.#pause = undefined;
    this.#waitCount = 0;
    this.waitsFor = undefined;
  }

  #foreground(): AdmissionClass {
    if (this.#state.transaction?.isBlock === true) return "transaction";
    return this.#isWrite ? "write" : "read";
  }

  async #wait(of: AdmissionClass): Promise<void> {
    const { engine, statementTimeoutMs, signal } = this.#state;
    const startMs = engine.runtime.clock.monotonicMs();
    this.waitsFor = "admission";
    try {
      await engine.admission.wait(
        of,
        statementTimeoutMs === 0 ? Infinity : statementTimeoutMs,
        signal,
      );
    } finally {
      this.waitsFor = undefined;
      this.#state.trace.add("admission wait", startMs);
    }
    this.#class = of;
    signal.throwIfAborted();
  }
}
