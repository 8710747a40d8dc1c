import { isSqlError, sqlStates } from "#base/errors.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { AttemptStart, BeginOptions, CommitOutcome, KvClient, KvTransaction } from "./api.ts";

export interface RetryLimits {
  readonly attemptsMax: number;
  readonly elapsedMsMax: number;
  readonly backoffMsBase: number;
  readonly backoffMsMax: number;
}

/** An attempt may wait through a failover, and so use up the time by itself. Its conflict says nothing of the next one. */
const attemptsMin = 3;

export const defaultRetryLimits: RetryLimits = {
  attemptsMax: 10,
  elapsedMsMax: 5_000,
  backoffMsBase: 1,
  backoffMsMax: 200,
};

/** True for an error after which the whole transaction may be run again from its start. */
export function mayRetryTransaction(error: unknown): boolean {
  return isSqlError(error) && sqlStates[error.condition].retry === "transaction";
}

/**
 * Runs the body in a transaction and commits it. Retries with random pauses after errors that a new attempt
 * may avoid, and throws the error of the last attempt. The body may have effects only through its
 * transaction. (Brooker, "Exponential Backoff and Jitter", 2015.)
 */
export async function retryTransaction<Result>(
  runtime: Runtime,
  kv: KvClient,
  body: (transaction: KvTransaction, attempt: number) => Promise<Result>,
  options: BeginOptions & { readonly limits?: RetryLimits } = {},
): Promise<{ readonly result: Result; readonly outcome: CommitOutcome }> {
  const limits = options.limits ?? defaultRetryLimits;
  const startMs = runtime.clock.monotonicMs();
  let { firstAttempt } = options;
  for (let attempt = 1; ; attempt++) {
    const transaction = kv.begin(
      firstAttempt === undefined ? options : { ...options, firstAttempt },
    );
    firstAttempt ??= attemptStart(transaction);
    try {
      const result = await body(transaction, attempt);
      return { result, outcome: await transaction.commit() };
    } catch (error) {
      if (!transaction.isFinished) transaction.rollback();
      const elapsedMs = runtime.clock.monotonicMs() - startMs;
      const isLate = attempt >= attemptsMin && elapsedMs >= limits.elapsedMsMax;
      const isSpent = attempt >= limits.attemptsMax || isLate;
      if (isSpent || !mayRetryTransaction(error)) throw error;
    }
    await runtime.clock.sleep(backoffMs(runtime, limits, attempt), options.signal);
  }
}

/** What later attempts need from this transaction, without keeping the rest of it in memory. */
export function attemptStart({ startTimestamp, statementTimestamp }: KvTransaction): AttemptStart {
  return { startTimestamp, statementTimestamp };
}

/** Uniform in [0, min(max, base · 2^attempt)). */
export function backoffMs(
  runtime: Runtime,
  limits: Pick<RetryLimits, "backoffMsBase" | "backoffMsMax">,
  attempt: number,
): number {
  return (
    runtime.random.float() * Math.min(limits.backoffMsMax, limits.backoffMsBase * 2 ** attempt)
  );
}
