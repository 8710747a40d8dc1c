import { isSqlError } from "#base/errors.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { TransactionMeta, TransactionOutcome } from "#range/range-requests.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { isMoved } from "./over-ranges.ts";

const attemptPeriodMs = 500;

/**
 * Settles a commit whose client has got 40003, as soon as its anchor can be reached again. Others would wait for its intents until it
 * expires, which is over a minute away after slow renewals or in a congestion: they end a transaction early only if its node is gone.
 *
 * It asks for an expiration that has passed. That changes nothing if the transaction has committed, and otherwise no `end` that is
 * still on its way will do so. Undefined: it has expired by itself meanwhile, and whoever meets its intents settles it.
 */
export async function endEarly(
  { hlc, knobs, resolver, router, runtime }: TransactionNode,
  transaction: TransactionMeta,
  livesUntil: () => Timestamp,
): Promise<TransactionOutcome | undefined> {
  // Leaseholders of earlier releases would still commit what was ended early.
  if (knobs.clusterVersion < 3) return undefined;
  const expired = { ...transaction, expiration: hlc.now() };
  while (!resolver.isClosed && isBefore(hlc.now(), livesUntil())) {
    try {
      const request = { kind: "renew", transaction: expired } as const;
      if (isMoved(await router.execute(transaction.anchorKey, request))) continue;
      // The anchor's expiration counts. The one in the question only does where there is no anchor, so that is the true one.
      const outcome = await resolver.awaitDecision(transaction, attemptPeriodMs, undefined);
      if (outcome !== undefined) return outcome;
    } catch (error) {
      if (!isSqlError(error)) throw error;
    }
    await runtime.clock.sleep(attemptPeriodMs);
  }
  return undefined;
}
