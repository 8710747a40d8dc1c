import { addMs, isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { containsKey } from "#base/spans.ts";
import { promiseMsMax } from "#range/range-requests.ts";
import { clockOffsetMsMax, type HlcClock } from "#range/hlc-clock.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { QuietSpan } from "./api.ts";
import type { Router } from "./router.ts";

/** A promise that is in use is renewed when less than this is left of it. */
const renewalMs = 100;
/** Pause after a promise was refused. */
const pauseMs = 50;
/**
 * A node that has changed the span is likely to do so again, as in a migration, and would wait for its own promise each time. So
 * for this long it asks only once it has had so many uses for one.
 */
const afterChange = { ms: 3_000, uses: 100 } as const;
/**
 * Changes that follow each other this closely are a series, as in a restore, even if each has waited for a promise. No node asks
 * during one, however busy it is: each promise would hold up the next change for longer than it serves.
 */
const seriesGapMs = promiseMsMax + 200;

/**
 * Where the span shares a range with the rows, a promise only saves a round trip to another node. It also holds up changes of the
 * span, so a node asks for one only while it has so many uses in so long.
 */
const busy = { uses: 100, ms: 1_000 } as const;

interface Held {
  readonly span: Span;
  promise: QuietSpan | undefined;
  /** Under way: the request for the next promise. */
  asking: Promise<void> | undefined;
  notBeforeMs: number;
  /** Uses that are to go without a promise, up to this time. */
  usesToSkip: number;
  skipsUntilMs: number;
  /** When this node last came upon a change. */
  changeSeenAtMs: number;
  /** All uses go without a promise up to this time. */
  seriesUntilMs: number;
}

/**
 * Promises of leaseholders that a span will not change for a fraction of a second. So transactions need not
 * all read it again. They are requested while transactions use them.
 *
 * A promise serves transactions that begin at least one largest clock offset before its end. Writers to the
 * span wait until the promise has ended. So a transaction that begins after such a write was acknowledged, by
 * whatever clock, cannot use a promise from before it.
 */
export class QuietSpans {
  readonly #runtime: Runtime;
  readonly #hlc: HlcClock;
  readonly #router: Router;
  readonly #held: Held[] = [];
  #granted = 0;
  #uses = { count: 0, sinceMs: -Infinity };
  #busyUntilMs = 0;

  constructor(runtime: Runtime, hlc: HlcClock, router: Router) {
    this.#runtime = runtime;
    this.#hlc = hlc;
    this.#router = router;
    runtime.metrics.observeCounter(
      "span_promises",
      "Promises that a span does not change for a while",
      () => this.#granted,
    );
  }

  /**
   * The promise for the span, if a transaction that began at this time may use it. Where the span's range holds the key, there is one only
   * for a busy node without the lease.
   */
  find(span: Span, besides: Uint8Array, startTimestamp: Timestamp): QuietSpan | undefined {
    const location = this.#router.find(span.start);
    if (location === undefined) return undefined;
    const isShared = containsKey(location.descriptor.span, besides);
    if (isShared && (this.#router.isHere(location) || !this.#countUse())) return undefined;
    const promise = this.latest(span);
    return promise !== undefined && lastsFor(promise, startTimestamp) ? promise : undefined;
  }

  /**
   * The latest promise for the span. Also undefined if the span's range holds the key, because one request
   * then reads or checks both.
   */
  heldBesides(span: Span, besides: Uint8Array): QuietSpan | undefined {
    const location = this.#router.find(span.start);
    if (location === undefined || containsKey(location.descriptor.span, besides)) return undefined;
    return this.latest(span);
  }

  /** The promise that lasts longest; it may have ended. */
  latest(span: Span): QuietSpan | undefined {
    const held = this.#heldOn(span);
    this.#renew(held);
    return held.promise;
  }

  /** Call it when a transaction of this node is about to commit a change of the span. */
  changing(span: Span): void {
    const held = this.#heldOn(span);
    held.usesToSkip = afterChange.uses;
    held.skipsUntilMs = this.#runtime.clock.monotonicMs() + afterChange.ms;
  }

  /** A large commit had to lay intents for want of a promise. Two of those lose more time than a change would wait for one. */
  missedByLargeCommit(): void {
    for (const held of this.#held) held.usesToSkip -= afterChange.uses / 2;
  }

  /** Call it once for each change of the span that this node comes upon, whoever has made it. A single one has no effect. */
  sawChange(span: Span): void {
    const held = this.#heldOn(span);
    const nowMs = this.#runtime.clock.monotonicMs();
    const gapMs = nowMs - held.changeSeenAtMs;
    held.changeSeenAtMs = nowMs;
    if (gapMs < afterChange.ms) this.changing(span);
    if (gapMs < seriesGapMs) held.seriesUntilMs = nowMs + seriesGapMs;
  }

  /** Resolves when `latest` gives a promise that lasts, or when there is none to be had. `isNeeded`: the caller cannot do without. */
  async renewed(span: Span, { isNeeded = false } = {}): Promise<void> {
    const held = this.#heldOn(span);
    if (isNeeded) {
      held.usesToSkip = 0;
      held.seriesUntilMs = 0;
    }
    this.#renew(held);
    await held.asking;
  }

  /** Returns whether the node is busy. */
  #countUse(): boolean {
    const nowMs = this.#runtime.clock.monotonicMs();
    if (nowMs - this.#uses.sinceMs > busy.ms) this.#uses = { count: 0, sinceMs: nowMs };
    if (++this.#uses.count >= busy.uses) this.#busyUntilMs = nowMs + busy.ms;
    return nowMs < this.#busyUntilMs;
  }

  #heldOn(span: Span): Held {
    const known = this.#held.find((each) => each.span === span);
    if (known !== undefined) return known;
    const held = {
      span,
      promise: undefined,
      asking: undefined,
      notBeforeMs: 0,
      usesToSkip: 0,
      skipsUntilMs: 0,
      changeSeenAtMs: -Infinity,
      seriesUntilMs: 0,
    };
    this.#held.push(held);
    return held;
  }

  #renew(held: Held): void {
    if (held.asking !== undefined) return;
    const now = this.#hlc.present;
    const isFresh = held.promise !== undefined && lastsFor(held.promise, addMs(now, renewalMs));
    if (isFresh) return;
    const nowMs = this.#runtime.clock.monotonicMs();
    if (nowMs < held.notBeforeMs || nowMs < held.seriesUntilMs) return;
    if (nowMs < held.skipsUntilMs && held.usesToSkip-- > 0) return;
    held.asking = this.#ask(held.span)
      .then((promise) => {
        if (promise !== undefined) held.promise = promise;
        else this.#pause(held);
      })
      .catch((error: unknown) => {
        this.#runtime.log.debug("no promise to be had", { error });
        this.#pause(held);
      })
      .finally(() => {
        held.asking = undefined;
      });
  }

  #pause(held: Held): void {
    held.notBeforeMs = this.#runtime.clock.monotonicMs() + pauseMs;
  }

  async #ask(span: Span): Promise<QuietSpan | undefined> {
    // The leaseholder grants `promiseMsMax` from when it is asked. None of that is to be lost on the way there.
    const until = addMs(this.#hlc.present, 2 * promiseMsMax);
    const answer = await this.#router.execute(
      span.start,
      { kind: "promise", span, until },
      { searchMs: promiseMsMax },
    );
    if (answer.kind !== "promised") return undefined;
    this.#granted++;
    return { span, changedAt: answer.changedAt, until: answer.until };
  }
}

function lastsFor({ until }: QuietSpan, startTimestamp: Timestamp): boolean {
  return !isBefore(until, addMs(startTimestamp, clockOffsetMsMax));
}
