import { assert } from "#base/assert.ts";
import type { Span } from "#base/ids.ts";
import { clip } from "#base/spans.ts";
import type { TransactionId, TransactionMeta } from "#range/range-requests.ts";
import type { WrittenKeysOptions, WrittenPart } from "./api.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { isMoved } from "./over-ranges.ts";
import { joinRest } from "./scan-rest.ts";

/** See KvClient. Running loads are pushed above the stretch of time, as by any reader. */
export async function writtenKeys(
  { router, resolver }: TransactionNode,
  whole: Span,
  { from, to, signal }: WrittenKeysOptions,
): Promise<WrittenPart> {
  const later: TransactionId[] = [];
  const pushAbove = { above: to, onPushed: ({ id }: TransactionMeta) => later.push(id) };
  for (;;) {
    const location = await router.locate(whole.start, signal);
    const span = clip(whole, location.descriptor.span);
    const request = { kind: "changes", span, from, to, later: [...later] } as const;
    const answer = await router.execute(span.start, request, { signal, location });
    if (isMoved(answer)) continue;
    if (answer.kind === "changes") {
      return { keys: answer.keys, rest: joinRest(whole, span, answer.rest, false) };
    }
    assert(answer.kind === "intents", `a question for changes was answered with ${answer.kind}`);
    const options = { signal, within: span, goesByOutcome: true, pushAbove };
    await resolver.resolveIntents(answer.intents, { kind: "reader", timestamp: to }, options);
  }
}
