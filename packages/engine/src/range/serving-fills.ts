import { equalBytes } from "#base/bytes.ts";
import { isBefore } from "#base/hlc.ts";
import { hasStagedIndexId } from "#base/keys.ts";
import type { Cancellation } from "#runtime/calls.ts";
import type { Store } from "#storage/store.ts";
import { encodeWriteBatch, type KeyWrite } from "#storage/write-batch.ts";
import { encodeWriteCommand } from "./command.ts";
import { hasIntentsAmong } from "./evaluate.ts";
import { intentsOnKeys } from "./intent-checks.ts";
import type { Latch } from "./latches.ts";
import type { CommitWrite, FillRequest, RangeResponse } from "./range-requests.ts";
import { spanOfKeys, type ServedRange } from "./served-range.ts";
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

  fill(request: FillRequest, signal: Cancellation | undefined): Promise<RangeResponse> {
    const range = this.#range;
    const writeKeys = request.writes.map(({ key }) => key);
    return underLatch(
      range,
      { keys: { writeKeys }, refuse: () => this.#refuse(request, writeKeys), signal },
      (latch) => this.#fillUnderLatch(request, latch),
    );
  }

  #refuse(
    { since, writes }: FillRequest,
    writeKeys: readonly Uint8Array[],
  ): RangeResponse | undefined {
    const range = this.#range;
    const { hlc } = range.node;
    if (!hlc.receive(since)) return { kind: "busy", reason: "clock" };
    const refusal = range.refusal(hlc.now());
    if (refusal !== undefined) return refusal;
    if (!writes.every(({ key }) => range.holdsKey(key))) {
      return range.mismatch(spanOfKeys(writeKeys));
    }
    // A deletion since then may have been forgotten.
    return range.tooOld(since);
  }

  async #fillUnderLatch(request: FillRequest, latch: Latch): Promise<RangeResponse> {
    const range = this.#range;
    const { store, hlc } = range.node;
    const { tag, label, writes, notAfter } = request;
    const intents = hasIntentsAmong(store, writes)
      ? intentsOnKeys(store, writes, undefined)
      : undefined;
    if (intents !== undefined) return intents;
    const missing: KeyWrite[] = [];
    const mayHaveVersions = store.mayHaveVersions(latch.writeKeys);
    for (const [at, write] of writes.entries()) {
      const state = mayHaveVersions[at] === 0 ? "missing" : stateOf(write, request, store);
      if (state === "taken") {
        return range.refuse({ kind: "keyExists", key: write.key }, { id: tag, label });
      }
      if (state === "missing") missing.push(write);
    }
    const timestamp = hlc.now();
    // The next leaseholder may serve above the end of this lease.
    const refusal = range.refusal(timestamp);
    if (refusal !== undefined) return refusal;
    if (isBefore(notAfter, timestamp)) return { kind: "tooLate", timestamp };
    if (missing.length === 0) return { kind: "committed", timestamp };
    // Whoever stages an index has locked its table, and nobody else knows these keys.
    const isStaged = writes.every(({ key }) => hasStagedIndexId(key));
    const blocked = isStaged ? undefined : range.blocked(tag, writes);
    if (blocked !== undefined) return blocked;
    store.ensureSpace(missing);
    latch.evaluatedAt(timestamp);
    const batch = { timestamp, tag, writes: missing };
    const encoded = encodeWriteBatch(batch);
    const failure = await range.propose((place) => encodeWriteCommand(place, encoded), batch);
    if (failure !== undefined) return failure;
    range.count("writes");
    range.count("rowsWritten", missing.length);
    const response: RangeResponse = { kind: "committed", timestamp };
    range.recent.remember(tag, response, label);
    return response;
  }
}

function stateOf(
  { key, value, mustBeAbsent }: CommitWrite,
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
