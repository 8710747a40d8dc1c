import { assert } from "#base/assert.ts";
import { isBefore } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { EncodedWrites } from "#range/encoded-writes.ts";
import { commitTagBytes, promiseMsMax } from "#range/range-requests.ts";
import type { FillOptions, FillOutcome, QuietSpan } from "./api.ts";
import type { TransactionNode } from "./commit-plan.ts";
import type { Moved } from "./router.ts";
import { isMoved, overRanges, partsOfWrites, type RangePart } from "./over-ranges.ts";

/** Pause when a promise or somebody's lock stands in the way. */
const pauseMs = 20;
/** So many promises in a row that run out on the way are no accident. */
const lateCountToWarn = 20;
/** A request that came too late is sent again in halves, which take less time on a thin link, down to this size. */
const halvedBytesMin = 16 * 1024;

/** See KvClient. */
export async function fill(
  node: TransactionNode,
  writes: EncodedWrites,
  options: FillOptions,
): Promise<FillOutcome> {
  const outcomes = await overRanges(
    [writes],
    (items) => partsOfWrites(node.router, items, options.signal),
    (part) => fillInOneRange(node, part, options),
  );
  await node.pace.rest(options.signal);
  return outcomes.find(({ kind }) => kind !== "filled") ?? filled;
}

const filled: FillOutcome = { kind: "filled" };

async function fillInOneRange(
  node: TransactionNode,
  { items: [writes], location }: RangePart<EncodedWrites>,
  { since, unchanged, label, signal }: FillOptions,
): Promise<FillOutcome | Moved> {
  const { router, resolver, runtime } = node;
  assert(writes !== undefined, "nothing to fill");
  let tag = runtime.random.bytes(commitTagBytes);
  let countMax = writes.length;
  for (let lateCount = 0, from = 0; from < writes.length;) {
    const piece =
      countMax === writes.length
        ? writes
        : writes.slice(from, Math.min(from + countMax, writes.length));
    const within = piece.run.span;
    const { changedAt, until } = await lastingPromise(node, unchanged.span, signal);
    if (isBefore(unchanged.at, changedAt)) return { kind: "changed" };
    const request = { kind: "fill", tag, since, writes: piece, notAfter: until, label } as const;
    const answer = await router.execute(within.start, request, { signal, location });
    if (isMoved(answer)) return answer;
    switch (answer.kind) {
      case "committed":
        from += piece.length;
        lateCount = 0;
        if (from < writes.length) tag = runtime.random.bytes(commitTagBytes);
        break;
      case "keyExists":
        return answer;
      case "tooLate":
        if (piece.run.encodedBytes > halvedBytesMin) countMax = Math.ceil(piece.length / 2);
        if (++lateCount === lateCountToWarn) {
          runtime.log.warn(
            "a schema change gets no further: a leaseholder is too far away or too slow",
            {
              range: location.descriptor.rangeId,
              roundTripMsMax: promiseMsMax,
            },
          );
        }
        break;
      case "blocked":
        await runtime.clock.sleep(pauseMs, signal);
        break;
      case "intents":
        await resolver.resolveIntents(
          answer.intents,
          { kind: "writer", holds: undefined },
          { signal, within },
        );
        break;
      default:
        assert(false, `a fill was answered with ${answer.kind}`);
    }
  }
  return filled;
}

/** A promise that the span does not change for some time yet. */
async function lastingPromise(
  { promises, hlc, runtime }: TransactionNode,
  span: Span,
  signal: AbortSignal,
): Promise<QuietSpan> {
  for (;;) {
    const promise = promises.latest(span);
    if (promise !== undefined && isBefore(hlc.now(), promise.until)) return promise;
    await promises.renewed(span, { isNeeded: true });
    const renewed = promises.latest(span);
    if (renewed !== undefined && isBefore(hlc.now(), renewed.until)) return renewed;
    await runtime.clock.sleep(pauseMs, signal);
  }
}
