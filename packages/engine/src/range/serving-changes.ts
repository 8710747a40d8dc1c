import type { Eventual } from "#base/and-then.ts";
import { keyAfter } from "#base/bytes.ts";
import { isBefore, laterTimestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { Cancellation } from "#runtime/calls.ts";
import type { Intent } from "#storage/intent.ts";
import { WrittenKeys } from "#storage/written-keys.ts";
import { answer } from "./intent-checks.ts";
import type { ChangesRequest } from "./range-requests.ts";
import { intentsMax, type RangeResponse } from "./range-responses.ts";
import type { ServedRange } from "./served-range.ts";

/** Lists the keys that were written in a stretch of time. As after a refresh, nothing is written at or below its end any more. */
export function serveChanges(
  range: ServedRange,
  request: ChangesRequest,
  signal: Cancellation | undefined,
): Eventual<RangeResponse> {
  const { hlc, store } = range.node;
  const { span, from, to } = request;
  if (!hlc.receive(to)) return { kind: "busy", reason: "clock" };
  const refusal =
    range.refusal(laterTimestamp(hlc.now(), to)) ??
    (range.holdsSpan(span) ? range.tooOld(from) : range.mismatch([span]));
  if (refusal !== undefined) return refusal;
  const writer = range.latches.findWriterInSpan(span, to);
  if (writer !== undefined) {
    return writer
      .released()
      .then(() =>
        signal?.aborted === true
          ? { kind: "busy", reason: "deadline" }
          : serveChanges(range, request, signal),
      );
  }
  const written = new WrittenKeys(span);
  store.changes.listNewer(from, written);
  const undecided = store.intentCount === 0 ? [] : listIntents(range, request, written);
  range.count("reads");
  return answer(undecided) ?? { kind: "changes", ...written.finish() };
}

/** Adds the keys of intents that are committed in the stretch of time. Returns some of those that still may be. */
function listIntents(
  { node: { store }, finished }: ServedRange,
  { from, to, later }: ChangesRequest,
  written: WrittenKeys,
): readonly Intent[] {
  const passedOver = [...later];
  const undecided: Intent[] = [];
  for (let left: Span = written.nextSource(); undecided.length === 0;) {
    const some = store.intentsIn(left, intentsMax, passedOver);
    const last = some.at(-1);
    for (const intent of some) {
      const { id } = intent.transaction;
      const outcome = finished.outcomeOf(id);
      const isWritten =
        outcome?.kind === "committed" &&
        isBefore(from, outcome.timestamp) &&
        !isBefore(to, outcome.timestamp);
      if (outcome === undefined && !isBefore(to, intent.timestamp)) undecided.push(intent);
      // It may have a million more of them.
      else if (outcome !== undefined && !isWritten && intent === last) passedOver.push(id);
      if (!written.look(intent.key, isWritten)) return undecided;
    }
    if (last === undefined || some.length < intentsMax) break;
    left = { start: keyAfter(last.key), end: left.end };
  }
  return undecided;
}
