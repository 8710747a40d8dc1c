import { expect, test } from "vitest";
import { keyOf } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import { zeroTimestamp } from "#base/hlc.ts";
import { PendingCommit } from "#range/pending-commit.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { CommitDependencies } from "./commit-dependencies.ts";
import type { Router } from "./router.ts";

/** The lease has moved, and its new holder answers reads at once. */
function afterMove() {
  const clock = new SimClock();
  const router: Pick<Router, "execute"> = { execute: () => Promise.resolve({ kind: "finished" }) };
  const statement = new AbortController();
  const dependencies = new CommitDependencies(router, clock, { signal: statement.signal });
  const batch = { timestamp: zeroTimestamp, tag: keyOf("tag"), writes: [] };
  const commit = new PendingCommit(batch, { rangeId: 1, term: 1 });
  dependencies.add(keyOf("row"), commit);
  const outcome = async (): Promise<unknown> => {
    const startMs = clock.monotonicMs();
    const code = await clock.run(
      dependencies.settle().catch((error: unknown) => (error as SqlError).code),
    );
    return [code, clock.monotonicMs() - startMs];
  };
  return { clock, commit, statement, outcome };
}

test.each([
  ["applied", undefined],
  ["lost", "40001"],
] as const)("a replica that is behind is asked whether a commit was %s", async (end, code) => {
  const { clock, commit, outcome } = afterMove();
  clock.after(30, () => commit.end(end));
  expect(await outcome()).toEqual([code, 30]);
});

test("a replica that never finds out is not waited for for ever", async () => {
  expect(await afterMove().outcome()).toEqual(["40001", 5_000]);
});

test("a cancel ends the wait for it", async () => {
  const { clock, statement, outcome } = afterMove();
  clock.after(30, () => statement.abort(new SqlError("query_canceled", "canceled")));
  expect(await outcome()).toEqual(["57014", 30]);
});
