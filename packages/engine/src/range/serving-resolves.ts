import { assert } from "#base/assert.ts";
import { compareBytes, equalBytes, keyAfter } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { isSystemKey } from "#base/keys.ts";
import type { Cancellation } from "#runtime/calls.ts";
import type { Intent, TransactionId } from "#storage/intent.ts";
import { transactionTagBytes } from "#storage/write-batch.ts";
import type { QuietSpans } from "./quiet-spans.ts";
import type { ResolveRequest } from "./range-requests.ts";
import type { RangeRefusal, RangeResponse } from "./range-responses.ts";
import type { ServedRange } from "./served-range.ts";
import { ownIntent } from "./evaluate.ts";
import { gatheredIntentsMax } from "./gathered-clean-up.ts";
import { intentsPerCommand, writeTransactionCommand } from "./transaction-command.ts";
import { underLatch } from "./under-latch.ts";

/** Intents that are read in one go while those of one command are looked for. */
const intentsPerLook = 50;
/** Intents that are looked at, whoever's they are, to find the few of a small transaction. */
const gatheredLookMax = 256;
/** A command that resolves them takes about so many of their bytes. */
const bytesPerCommand = 1024 * 1024;
/** In runs they cost next to nothing, but a replica that got them by a snapshot has them one by one. */
const intentsPerSpanCommand = 2 * intentsPerCommand;
/** A writer waits for the rounds of consensus, so its commands are larger, and several share a round. */
const intentsPerAwaitedCommand = 8 * intentsPerCommand;
const awaitedRound = { commandsMax: 8, bytesMax: 2 * bytesPerCommand };
/** Of the single intents in the span of a command for runs. */
const singlesAlong = { countMax: 256, bytesMax: 256 * 1024 };
/** How long one request resolves intents. The caller asks again for the rest, at its own pace. */
const resolveMsMax = 100;
/** Runs become versions much faster than these are flushed. Above this, the next command waits for the flush. */
const overdueBytesMax = 8 * 2 ** 20;
const flushWaitMs = 5;

/** A request under way. */
interface Resolving extends Pick<ResolveRequest, "transactionId" | "outcome" | "isAwaited"> {
  readonly refuse: () => RangeRefusal | undefined;
  readonly signal: Cancellation | undefined;
}

/** What came of one round of commands, and what is left of its span. */
interface Step {
  readonly failure: RangeResponse | undefined;
  readonly rest: Span | undefined;
}

interface FoundRuns {
  readonly end: Uint8Array;
  /** Of the transaction's own intents. */
  readonly count: number;
  readonly bytes: number;
  readonly label: string;
}

interface SinglesAlong {
  /** The first single intents of a span, whoever's they are. */
  readonly intents: readonly Intent[];
  /** The first key whose single intent is too much for the command. */
  readonly bound: Uint8Array | undefined;
}

const resolved: RangeResponse = { kind: "resolved", rest: [] };

/** Turns the intents of decided transactions into versions, or removes them. */
export class ServingResolves {
  readonly #range: ServedRange;
  readonly #promises: QuietSpans;

  constructor(range: ServedRange, promises: QuietSpans) {
    this.#range = range;
    this.#promises = promises;
  }

  /** Resolves in slices. Each is one log entry and waits for requests on its keys. Stops after some time. */
  async resolve(request: ResolveRequest, signal: Cancellation | undefined): Promise<RangeResponse> {
    const range = this.#range;
    const { transactionId, outcome, isAwaited = false } = request;
    const spans = isAwaited ? this.#widened(request) : request.spans;
    const { hlc } = range.node;
    if (outcome.kind === "committed" && !hlc.receive(outcome.timestamp)) {
      return { kind: "busy", reason: "clock" };
    }
    const refuse = (): RangeRefusal | undefined => {
      const refusal = range.refusal(hlc.now());
      if (refusal !== undefined) return refusal;
      return spans.every((span) => range.holdsSpan(span)) ? undefined : range.mismatch(spans);
    };
    const early = refuse();
    if (early !== undefined) return early;
    range.finished.finished(transactionId, outcome);
    if (spans.length === 0) return { kind: "finished" };
    const { clearing } = range.node.memory;
    const resolving = { transactionId, outcome, isAwaited, refuse, signal };
    const answer =
      this.#gather(resolving, spans) ?? clearing.shared(() => this.#resolveSpans(resolving, spans));
    // The next holder of a lock goes by the outcome, so it need not wait for the log. An aborted transaction may be about to
    // retry, with another id and the same locks.
    if (outcome.kind === "committed") range.unlock(transactionId, range.replica.descriptor?.span);
    return answer;
  }

  /** Undefined unless these are a few intents of a committed transaction, and nobody waits for them. */
  #gather(resolving: Resolving, spans: readonly Span[]): Promise<RangeResponse> | undefined {
    const { node, cleanUp } = this.#range;
    const { transactionId, outcome, isAwaited } = resolving;
    if (outcome.kind !== "committed" || isAwaited === true) return undefined;
    if (spans.length > gatheredIntentsMax) return undefined;
    const own: Intent[] = [];
    for (const span of spans) {
      // Promises are about keys of the system.
      if (isSystemKey(span.start)) return undefined;
      const { intents, last } = node.store.intentSlice(span, gatheredLookMax);
      if (last !== undefined) return undefined;
      for (const intent of intents) {
        if (!equalBytes(intent.transaction.id, transactionId)) continue;
        // One that came late will be no version.
        if (isBefore(outcome.timestamp, intent.timestamp)) return undefined;
        if (own.push(intent) > gatheredIntentsMax) return undefined;
      }
    }
    const [first] = own;
    if (first === undefined) return undefined;
    this.#expectAbove(own, outcome.timestamp);
    const applied = cleanUp.resolve(transactionId, outcome.timestamp, own);
    if (applied === undefined) return undefined;
    this.#noteWritten(resolving, { count: own.length, label: first.transaction.label });
    return applied.then((failure) => failure ?? resolved);
  }

  /**
   * A writer of one row has the whole run around it resolved. To cut a key out of a run costs about as much, leaves rows that
   * cannot be packed, and has the writers of the others each wait for a log entry, too.
   */
  #widened({ spans, transactionId }: ResolveRequest): readonly Span[] {
    const [only] = spans;
    if (only?.end === undefined || spans.length > 1 || !this.#range.holdsSpan(only)) return spans;
    const run = this.#range.node.store.intentRunAround(only.start);
    if (run === undefined || !equalBytes(run.transaction.id, transactionId)) return spans;
    const { start, end = only.end } = run.writes.span;
    return [{ start, end: compareBytes(end, only.end) > 0 ? end : only.end }];
  }

  async #resolveSpans(resolving: Resolving, spans: readonly Span[]): Promise<RangeResponse> {
    const { clock } = this.#range.node.runtime;
    const untilMs = clock.monotonicMs() + resolveMsMax;
    for (const [at, span] of spans.entries()) {
      let left: Span | undefined = span;
      while (left !== undefined) {
        const startMs = clock.monotonicMs();
        if (startMs > untilMs) return { kind: "resolved", rest: [left, ...spans.slice(at + 1)] };
        const { failure, rest }: Step = await this.#step(resolving, left);
        if (failure !== undefined) return failure;
        left = rest;
        // A request that waits to write one of a few intents' keys is served by the first entry.
        if (left !== undefined) await this.#pause(resolving, startMs, untilMs);
      }
    }
    return resolved;
  }

  /** Runs are resolved whole wherever they can be: what is resolved key by key is not packed. */
  async #step(resolving: Resolving, left: Span): Promise<Step> {
    const { store, knobs, runtime } = this.#range.node;
    // Promises are about single keys of the system.
    if (knobs.clusterVersion < 4 || isSystemKey(left.start)) {
      return this.#resolveKeys(resolving, left);
    }
    const [single, further] = store.singleIntentsIn(left, 2);
    const runs = this.#findRuns(left, resolving, single?.key);
    if (runs !== undefined && runs.count > 0) {
      const takesMore = resolving.isAwaited === true && single === undefined;
      const round = takesMore ? this.#roundFrom(runs, left, resolving) : [runs];
      return this.#resolveRuns(resolving, left, round);
    }
    if (runs !== undefined) {
      await runtime.clock.yield();
      return { failure: undefined, rest: behind(runs.end, left) };
    }
    if (single === undefined) return { failure: undefined, rest: undefined };
    if (further !== undefined) return this.#resolveKeys(resolving, left);
    // Runs may lie far behind it.
    const end = keyAfter(single.key);
    const { failure, rest } = await this.#resolveKeys(resolving, { start: left.start, end });
    return { failure, rest: rest === undefined ? behind(end, left) : { ...rest, end: left.end } };
  }

  /**
   * The first runs of the span, of which either all or none are the transaction's. Those of others end before the single intent. Its own
   * take a few single ones along, such as keys that came late. Undefined: there are no such.
   */
  #findRuns(
    left: Span,
    { transactionId: id, isAwaited }: Resolving,
    single: Uint8Array | undefined,
  ): FoundRuns | undefined {
    const countMax = isAwaited === true ? intentsPerAwaitedCommand : intentsPerSpanCommand;
    let found: FoundRuns | undefined;
    let along: SinglesAlong = { intents: [], bound: single };
    let bytes = 0;
    for (const { transaction, writes } of this.#range.node.store.intentRunsIn(left)) {
      const end = keyAfter(writes.keyAt(writes.count - 1));
      const isOwn = equalBytes(transaction.id, id);
      if (found === undefined && isOwn && single !== undefined) along = this.#singlesAlong(left);
      if (along.bound !== undefined && compareBytes(along.bound, end) < 0) break;
      const wereOwn = found === undefined ? isOwn : found.count > 0;
      if (isOwn !== wereOwn) break;
      const count = isOwn ? (found?.count ?? 0) + writes.count : 0;
      bytes += writes.bytes;
      found = { end, label: transaction.label, count, bytes };
      if (count >= countMax || bytes >= bytesPerCommand) break;
    }
    if (found === undefined) return undefined;
    const { end, count } = found;
    const own = along.intents.filter(
      ({ key, transaction }) => equalBytes(transaction.id, id) && compareBytes(key, end) < 0,
    );
    return { ...found, count: count + own.length };
  }

  /** These runs, and those of the transaction right behind them, for a command each. The span has no single intents. */
  #roundFrom(first: FoundRuns, left: Span, resolving: Resolving): readonly FoundRuns[] {
    const round = [first];
    for (let { end, bytes } = first; round.length < awaitedRound.commandsMax;) {
      const rest = bytes < awaitedRound.bytesMax ? behind(end, left) : undefined;
      const next = rest && this.#findRuns(rest, resolving, undefined);
      if (next === undefined || next.count === 0) break;
      round.push(next);
      end = next.end;
      bytes += next.bytes;
    }
    return round;
  }

  #singlesAlong(left: Span): SinglesAlong {
    const { countMax, bytesMax } = singlesAlong;
    const intents = this.#range.node.store.singleIntentsIn(left, countMax + 1, bytesMax);
    let bytes = 0;
    const first = intents.find(
      ({ value }, at) => at === countMax || (bytes += value?.length ?? 0) >= bytesMax,
    );
    return { intents, bound: first?.key };
  }

  async #resolveRuns(resolving: Resolving, left: Span, round: readonly FoundRuns[]): Promise<Step> {
    const range = this.#range;
    const { transactionId, outcome, refuse, signal } = resolving;
    let { start } = left;
    const answers = round.map(async (runs) => {
      const span = { start, end: runs.end };
      start = runs.end;
      const command = { kind: "resolveSpan", transactionId, outcome, span } as const;
      return underLatch(range, { keys: { writeSpans: [span] }, refuse, signal }, async () => {
        this.#noteWritten(resolving, runs);
        const failure = await range.propose((place) =>
          writeTransactionCommand({ ...command, ...place }),
        );
        return failure ?? resolved;
      });
    });
    const failure = (await Promise.all(answers)).find(({ kind }) => kind !== "resolved");
    return { failure, rest: behind(start, left) };
  }

  async #resolveKeys(resolving: Resolving, left: Span): Promise<Step> {
    const range = this.#range;
    const { store, runtime } = range.node;
    const { transactionId, refuse, signal } = resolving;
    const { intents, rest } = this.#ownIntents(left, transactionId);
    if (intents.length === 0) {
      // There may be many intents of other transactions in between.
      if (rest !== undefined) await runtime.clock.yield();
      return { failure: undefined, rest };
    }
    // The keys of a load could fill what is left of the log. Readers go by the outcome meanwhile.
    if (resolving.isAwaited !== true && intents.length > gatheredIntentsMax)
      store.reserve.ensureLog();
    const keys = { writeKeys: intents.map(({ key }) => key) };
    const answer = await underLatch(range, { keys, refuse, signal }, (_, hasWaited) => {
      // Another request may have resolved them during the wait.
      const present = hasWaited
        ? intents.flatMap(({ key }) => ownIntent(store, key, transactionId) ?? [])
        : intents;
      return this.#resolveUnderLatch(resolving, present);
    });
    return { failure: answer.kind === "resolved" ? undefined : answer, rest };
  }

  async #resolveUnderLatch(
    resolving: Resolving,
    intents: readonly Intent[],
  ): Promise<RangeResponse> {
    const [first] = intents;
    if (first === undefined) return resolved;
    const { transactionId, outcome } = resolving;
    if (outcome.kind === "committed") {
      this.#expectAbove(intents, outcome.timestamp);
      this.#promises.written(intents, outcome.timestamp);
    }
    this.#noteWritten(resolving, { count: intents.length, label: first.transaction.label });
    const keys = intents.map(({ key }) => key);
    const command = { kind: "resolve", transactionId, outcome, keys } as const;
    const failure = await this.#range.propose((place) =>
      writeTransactionCommand({ ...command, ...place }),
    );
    return failure ?? resolved;
  }

  async #pause({ isAwaited }: Resolving, startMs: number, untilMs: number): Promise<void> {
    const { memory, runtime, store } = this.#range.node;
    const { clock } = runtime;
    while (store.overdueBytes > overdueBytesMax && clock.monotonicMs() <= untilMs) {
      await clock.sleep(flushWaitMs);
    }
    if (isAwaited === true) return;
    const nowMs = clock.monotonicMs();
    const pauseMs = memory.clearing.pauseMs(nowMs - startMs, nowMs);
    if (pauseMs > 0) await clock.sleep(pauseMs);
  }

  /**
   * The transaction's intents in the span, as many as one command may carry, or as can be searched in one go.
   */
  #ownIntents(
    span: Span,
    id: TransactionId,
  ): { readonly intents: readonly Intent[]; readonly rest: Span | undefined } {
    const { store } = this.#range.node;
    const intents: Intent[] = [];
    let rest: Span | undefined = span;
    let bytes = 0;
    for (let seen = 0; rest !== undefined && seen < intentsPerCommand && bytes < bytesPerCommand;) {
      const { intents: some, last } = store.intentSlice(rest, intentsPerLook);
      for (const intent of some) {
        bytes += intent.value?.length ?? 0;
        if (equalBytes(intent.transaction.id, id)) intents.push(intent);
      }
      seen += some.length;
      rest = last === undefined ? undefined : { start: keyAfter(last.key), end: rest.end };
    }
    return { intents, rest };
  }

  /**
   * Every replica would detect this when it writes the version. It is better to stop before the command is in
   * the log.
   */
  #expectAbove(intents: readonly Intent[], timestamp: Timestamp): void {
    const { store } = this.#range.node;
    for (const { key, timestamp: laidAt } of intents) {
      if (isBefore(timestamp, laidAt)) continue;
      assert(
        !store.changes.hasNewer(key, timestamp),
        "an intent would become a version below another",
      );
    }
  }

  #noteWritten(
    { transactionId, outcome }: Resolving,
    { count, label }: Pick<FoundRuns, "count" | "label">,
  ): void {
    if (outcome.kind === "aborted") return;
    const range = this.#range;
    const tag = transactionId.subarray(0, transactionTagBytes);
    range.recent.remember(tag, { kind: "committed", timestamp: outcome.timestamp }, label);
    range.count("writes");
    range.count("rowsWritten", count);
  }
}

/** What the span has from the key on; undefined: nothing. */
function behind(start: Uint8Array, { end }: Span): Span | undefined {
  return end !== undefined && compareBytes(start, end) >= 0 ? undefined : { start, end };
}
