import { equalBytes } from "#base/bytes.ts";
import { isBefore } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { hasStagedIndexId } from "#base/keys.ts";
import type { Cancellation } from "#runtime/calls.ts";
import type { Store } from "#storage/store.ts";
import { encodeRunsAsBatch } from "#storage/write-batch.ts";
import { encodeWriteCommand } from "./command.ts";
import { EncodedWrites, type CheckedWrite } from "./encoded-writes.ts";
import { intentsOnKeys } from "./intent-checks.ts";
import type { Latch } from "./latches.ts";
import type { FillRequest } from "./range-requests.ts";
import type { RangeResponse } from "./range-responses.ts";
import { ensureRoom } from "./room-for-writes.ts";
import type { ServedRange } from "./served-range.ts";
import { underLatch } from "./under-latch.ts";

/**
 * Fills keys that follow from other data, such as the entries of a new index from its rows. Whoever changes that data
 * writes these keys, too, from some time on, and `since` is not before that time. Then:
 *
 * - A key with a version after `since` is right, and stays. Any other key should be what follows from the data at
 *   `since`.
 *
 * So a fill needs no snapshot, intents or locks, and never makes a transaction fail that it meets. It may come late, or
 * repeatedly, or from two nodes at once. Its versions have the present time, like those of a commit: what was read
 * before stays as it was.
 */
export class ServingFills {
  readonly #range: ServedRange;

  constructor(range: ServedRange) {
    this.#range = range;
  }

  /** Latches the keys between its own, too: those are few, and one span costs far less than a thousand keys. */
  fill(request: FillRequest, signal: Cancellation | undefined): Promise<RangeResponse> {
    const writes = EncodedWrites.of(request.writes);
    const { span, encodedBytes: logBytes } = writes.run;
    return underLatch(
      this.#range,
      { keys: { writeSpans: [span] }, logBytes, refuse: () => this.#refuse(request, span), signal },
      (latch) => this.#fillUnderLatch(request, writes, latch),
    );
  }

  #refuse({ since }: FillRequest, span: Span): RangeResponse | undefined {
    const range = this.#range;
    const { hlc } = range.node;
    if (!hlc.receive(since)) return { kind: "busy", reason: "clock" };
    const refusal = range.refusal(hlc.now());
    if (refusal !== undefined) return refusal;
    if (!range.holdsSpan(span)) return range.mismatch([span]);
    // A deletion since then may have been forgotten.
    return range.tooOld(since);
  }

  async #fillUnderLatch(
    request: FillRequest,
    writes: EncodedWrites,
    latch: Latch,
  ): Promise<RangeResponse> {
    const range = this.#range;
    const { store, hlc } = range.node;
    const { tag, label, notAfter } = request;
    const hasIntents = store.intentCount > 0 && store.intentsIn(writes.run.span, 1).length > 0;
    const intents = hasIntents ? intentsOnKeys(store, writes.list(), undefined) : undefined;
    if (intents !== undefined) return intents;
    const missing: EncodedWrites[] = [];
    const marks = store.mayHaveVersions(writes.run);
    let from = 0;
    for (let at = marks.indexOf(1); at !== -1; at = marks.indexOf(1, at + 1)) {
      const write = writes.at(at);
      const state = stateOf(write, request, store);
      if (state === "taken") {
        return range.refuse({ kind: "keyExists", key: write.key }, { id: tag, label });
      }
      if (state === "missing") continue;
      if (from < at) missing.push(writes.slice(from, at));
      from = at + 1;
    }
    if (from < writes.length) missing.push(writes.slice(from));
    const timestamp = hlc.now();
    // The next leaseholder may serve above the end of this lease.
    const refusal = range.refusal(timestamp);
    if (refusal !== undefined) return refusal;
    if (isBefore(notAfter, timestamp)) return { kind: "tooLate", timestamp };
    if (missing.length === 0) return { kind: "committed", timestamp };
    const blocked = this.#blocked(tag, missing);
    if (blocked !== undefined) return blocked;
    ensureRoom(
      range,
      missing.map((part) => part.at(0)),
    );
    latch.evaluatedAt(timestamp);
    const runs = missing.map(({ run }) => run);
    const encoded = encodeRunsAsBatch({ timestamp, tag }, runs);
    const failure = await range.propose((place) => encodeWriteCommand(place, encoded));
    if (failure !== undefined) return failure;
    range.count("writes");
    for (const { count } of runs) range.count("rowsWritten", count);
    const response: RangeResponse = { kind: "committed", timestamp };
    range.recent.remember(tag, response, label);
    return response;
  }

  #blocked(tag: Uint8Array, parts: readonly EncodedWrites[]): RangeResponse | undefined {
    if (this.#range.locks.count === 0) return undefined;
    const list = parts.flatMap((part) => part.list());
    // Whoever stages an index has locked its table, and nobody else knows these keys.
    const isStaged = list.every(({ key }) => hasStagedIndexId(key));
    return isStaged ? undefined : this.#range.blocked(tag, list);
  }
}

function stateOf(
  { key, value, mustBeAbsent }: CheckedWrite,
  { since }: FillRequest,
  store: Store,
): "right" | "missing" | "taken" {
  const newest = store.newest(key);
  if (newest === undefined) return "missing";
  const isThere = newest.value !== undefined;
  if (isThere && value !== undefined && equalBytes(newest.value, value)) return "right";
  if (isThere && mustBeAbsent) return "taken";
  return isBefore(since, newest.timestamp) ? "right" : "missing";
}
