import { compareBytes } from "#base/bytes.ts";
import { addMs, isBefore, laterTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { catalogSpan } from "#base/keys.ts";
import { containsKey, containsSpan } from "#base/spans.ts";
import type { Cancellation } from "#runtime/calls.ts";
import { promiseMsMax, type PromiseRequest, type WithholdRequest } from "./range-requests.ts";
import type { RangeResponse } from "./range-responses.ts";
import { intentsInSpans } from "./intent-checks.ts";
import type { ServedRange } from "./served-range.ts";

interface GivenPromise {
  readonly span: Span;
  until: Timestamp;
  /** No version in the span is later than this. */
  changedAt: Timestamp;
  /** No promise is given up to this time, unless the span is written before. */
  withheldUntil?: Timestamp | undefined;
}

/** Long enough for the last steps of a schema change. If it does not come, others commit the long way for this time. */
const withheldMs = 3_000;

/** Most different spans with a promise. More would be a mistake of the caller. */
const spansMax = 16;

type Keys = readonly { readonly key: Uint8Array }[];

/**
 * Promises that nothing in a span is written at or below a time in the near future. Writers wait until their
 * timestamp is above it. No promise is given meanwhile, so repeated renewals delay a writer by no more than one. Those
 * who ask are refused at once: their commits can do without, and would otherwise wait as long as the writer.
 *
 * - Promises are kept only in memory. A new leaseholder does not know those of the previous one. But they end
 *   at most promiseMsMax after its lease began, and until then it accepts no writes to the catalog.
 */
export class QuietSpans {
  readonly #range: ServedRange;
  #given: GivenPromise[] = [];
  /** The lease under which the promises in #given were made and kept. */
  #leaseSequence = 0;
  /** After a merge: the other range's leaseholder may have given promises until promiseMsMax after this. */
  #absorbedAt: Timestamp | undefined;
  /** The writers that wait for promises to run out. They may have no latch yet. */
  readonly #waits = new Set<{ readonly writes: Keys }>();

  constructor(range: ServedRange) {
    this.#range = range;
  }

  async promise(
    { span, until }: PromiseRequest,
    signal: Cancellation | undefined,
  ): Promise<RangeResponse> {
    const range = this.#range;
    const { hlc, store } = range.node;
    if (!containsSpan(catalogSpan, span)) return range.mismatch([span]);
    for (;;) {
      const now = hlc.now();
      const refusal = range.refusal(now);
      if (refusal !== undefined) return refusal;
      if (!range.holdsSpan(span)) return range.mismatch([span]);
      if (this.#isAwaited(span, now)) return { kind: "tooLate", timestamp: now };
      const writing = range.latches.findAnyWriterInSpan(span)?.released();
      if (writing !== undefined) {
        await writing;
        if (signal?.aborted === true) return { kind: "busy", reason: "deadline" };
        continue;
      }
      const undecided = intentsInSpans(store, [span]);
      if (undecided !== undefined) return undecided;
      const latest = addMs(now, promiseMsMax);
      const given = this.#find(span);
      const granted = isBefore(latest, until) ? latest : until;
      given.until = laterTimestamp(given.until, granted);
      return { kind: "promised", changedAt: given.changedAt, until: granted };
    }
  }

  #isAwaited(span: Span, now: Timestamp): boolean {
    const withheldUntil = this.#known(span)?.withheldUntil;
    if (withheldUntil !== undefined && isBefore(now, withheldUntil)) return true;
    return [...this.#waits].some(({ writes }) => writes.some(({ key }) => containsKey(span, key)));
  }

  async withhold({ span }: WithholdRequest): Promise<RangeResponse> {
    const range = this.#range;
    const { hlc } = range.node;
    if (!containsSpan(catalogSpan, span)) return range.mismatch([span]);
    const refusal = range.refusal(hlc.now());
    if (refusal !== undefined) return refusal;
    if (!range.holdsSpan(span)) return range.mismatch([span]);
    this.#find(span).withheldUntil = addMs(hlc.now(), withheldMs);
    // It waits as a writer does. A merge or another change forgets the time above, and renewals would then go on for ever.
    await this.clearance([{ key: span.start }]);
    return { kind: "withheld" };
  }

  /** Undefined if a writer of these keys need not wait for promises. That lasts only under the keys' latch. */
  clearance(writes: Keys): Promise<void> | undefined {
    if (!this.#concern(writes) || this.#leftMs(writes) === 0) return undefined;
    const wait = { writes };
    this.#waits.add(wait);
    return this.#runOut(writes).finally(() => this.#waits.delete(wait));
  }

  /** Whether any of these keys, which are in order, could lie in a promised span. */
  #concern(writes: Keys): boolean {
    const first = writes[0];
    const { end } = catalogSpan;
    return first !== undefined && end !== undefined && compareBytes(first.key, end) < 0;
  }

  /** Resolves when the clock is above every promise about the keys. */
  async #runOut(writes: Keys): Promise<void> {
    const { clock } = this.#range.node.runtime;
    for (let leftMs = this.#leftMs(writes); leftMs > 0; leftMs = this.#leftMs(writes)) {
      await clock.sleep(leftMs);
    }
  }

  #leftMs(writes: Keys): number {
    const until = this.#until(writes);
    const now = this.#range.node.hlc.now();
    if (until === undefined || isBefore(until, now)) return 0;
    return Math.max(1, until.wallMs - now.wallMs + 1);
  }

  /** Call it when the keys are written at or below the timestamp. */
  written(writes: Keys, timestamp: Timestamp): void {
    if (this.#given.length === 0 || !this.#concern(writes)) return;
    for (const promise of this.#given) {
      if (!writes.some(({ key }) => containsKey(promise.span, key))) continue;
      promise.changedAt = laterTimestamp(promise.changedAt, timestamp);
      promise.withheldUntil = undefined;
    }
  }

  /** Call it when the range takes over another, whose leaseholder gave promises up to this time. */
  absorb(timestamp: Timestamp): void {
    this.#absorbedAt = timestamp;
    this.#given = [];
  }

  #until(writes: Keys): Timestamp | undefined {
    if (!writes.some(({ key }) => containsKey(catalogSpan, key))) return undefined;
    this.#forgetOldLease();
    const { lease } = this.#range.replica;
    let until = lease === undefined ? undefined : addMs(lease.start, promiseMsMax);
    const raise = (other: Timestamp): void => {
      until = until === undefined ? other : laterTimestamp(until, other);
    };
    if (this.#absorbedAt !== undefined) raise(addMs(this.#absorbedAt, promiseMsMax));
    for (const promise of this.#given) {
      if (writes.some(({ key }) => containsKey(promise.span, key))) raise(promise.until);
    }
    return until;
  }

  #known(span: Span): GivenPromise | undefined {
    this.#forgetOldLease();
    return this.#given.find(
      (given) => containsSpan(given.span, span) && containsSpan(span, given.span),
    );
  }

  #find(span: Span): GivenPromise {
    const known = this.#known(span);
    if (known !== undefined) return known;
    const changedAt = this.#range.node.store.newestIn(span);
    const promise: GivenPromise = { span, until: changedAt, changedAt };
    // A dropped promise must still be kept, so the new entry includes its time.
    const dropped = this.#given.length < spansMax ? undefined : this.#given.shift();
    if (dropped !== undefined) this.absorb(this.#range.node.hlc.now());
    this.#given.push(promise);
    return promise;
  }

  /** Another leaseholder may have written since. */
  #forgetOldLease(): void {
    const sequence = this.#range.replica.lease?.sequence ?? 0;
    if (sequence === this.#leaseSequence) return;
    this.#leaseSequence = sequence;
    this.#given = [];
  }
}
