import { expect, test } from "vitest";
import { SqlError } from "#base/errors.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { retryTransaction } from "./retry-transaction.ts";

/** Each attempt takes so long, and the first ones end in a conflict. Resolves to how many there were, and whether the last one failed. */
async function attempts(attemptMs: number, conflictCount: number) {
  const runtime = simRuntime(1);
  const { clock } = runtime;
  let count = 0;
  const retried = retryTransaction(runtime, new MemoryKv(clock), async () => {
    await clock.sleep(attemptMs);
    if (++count <= conflictCount) throw new SqlError("serialization_failure", "conflict");
  });
  const [{ status }] = await clock.time.run(Promise.allSettled([retried]));
  return [count, status];
}

test("an attempt that has waited through an outage is not the last one", async () => {
  expect(await attempts(6_000, 1)).toEqual([2, "fulfilled"]);
});

test("conflicts that go on end the attempts, by their time or by their number", async () => {
  expect(await attempts(6_000, Infinity)).toEqual([3, "rejected"]);
  expect(await attempts(1_100, Infinity)).toEqual([5, "rejected"]);
  expect(await attempts(1, Infinity)).toEqual([10, "rejected"]);
});
