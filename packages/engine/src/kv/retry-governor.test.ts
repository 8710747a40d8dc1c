import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SqlError } from "#base/errors.ts";
import { defaultKnobValues, type KnobValues } from "#base/knobs.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { RetryGovernor } from "./retry-governor.ts";
import { RetryTokens } from "./retry-tokens.ts";

const conflict = new SqlError("serialization_failure", "lost");

function start() {
  const runtime = simRuntime(4);
  const knobs: { -readonly [Name in keyof KnobValues]: KnobValues[Name] } = defaultKnobValues();
  return { runtime, knobs, governor: new RetryGovernor(runtime, knobs) };
}

/** How many attempts a statement gets that always loses. */
function attempts(governor: RetryGovernor): number {
  const statement = governor.statement();
  let count = 1;
  while (statement.pauseAfter(conflict) !== undefined) count++;
  return count;
}

test("a statement has its attempts, and the knob counts at once", () => {
  const { knobs, governor, runtime } = start();
  expect(attempts(governor)).toBe(5);
  knobs.retryAttemptsMax = 2;
  expect(attempts(governor)).toBe(2);
  knobs.retryAttemptsMax = 5;
  knobs.retryGovernanceEnabled = false;
  expect(attempts(governor)).toBe(1);
  knobs.retryGovernanceEnabled = true;
  expect(attempts(governor)).toBe(5);
  expect(runtime.metrics.value("retries", { cause: "serialization_failure" })).toBe(9);
  expect(runtime.metrics.value("retries_refused", { reason: "disabled" })).toBe(1);
});

test("a statement that began without locks gets its second attempt, though the knobs are turned meanwhile", () => {
  const turns: Partial<KnobValues>[] = [
    { retryGovernanceEnabled: false },
    { retryAttemptsMax: 1 },
    { retryBudgetMs: 0 },
  ];
  for (const turn of turns) {
    const { knobs, governor } = start();
    expect(governor.repeatsStatements).toBe(true);
    const statement = governor.statement();
    Object.assign(knobs, turn);
    expect(statement.pauseAfter(conflict)).toBeDefined();
    expect(statement.pauseAfter(conflict)).toBeUndefined();
    // Those that begin now lock first.
    expect(governor.repeatsStatements).toBe(false);
    expect(attempts(governor)).toBe(1);
  }
});

test("only errors that another attempt may help are tried again", () => {
  const { governor } = start();
  expect(governor.statement().pauseAfter(new SqlError("division_by_zero", ""))).toBeUndefined();
  expect(governor.statement().pauseAfter(new Error("anything"))).toBeUndefined();
});

test("after its time a statement is not tried again, and the knob counts at once", async () => {
  const { runtime, knobs, governor } = start();
  const statement = governor.statement();
  expect(statement.pauseAfter(conflict)).toBeDefined();
  await runtime.clock.time.runFor(10_000);
  expect(statement.pauseAfter(conflict)).toBeUndefined();
  knobs.retryBudgetMs = 10_001;
  expect(statement.pauseAfter(conflict)).toBeDefined();
});

test("pauses stay below what the knobs allow", () => {
  const { knobs, governor } = start();
  knobs.retryBaseDelayMs = 3;
  knobs.retryMaxDelayMs = 5;
  for (let round = 0; round < 50; round++) {
    const statement = governor.statement();
    expect(statement.pauseAfter(conflict)).toBeLessThan(3);
    for (let attempt = 2; attempt < 5; attempt++) {
      expect(statement.pauseAfter(conflict)).toBeLessThan(5);
    }
  }
});

test("when nothing succeeds, requests are sent again at the tokens' rate", () => {
  const { knobs, governor } = start();
  const pauses = Array.from({ length: 300 }, () => governor.pauseAfterFailure("noAnswer"));
  expect(pauses.filter((ms) => ms === 0)).toHaveLength(100);
  const held = pauses.filter((ms) => ms > 0);
  expect(Math.min(...held)).toBeGreaterThanOrEqual(knobs.retryMaxDelayMs / 2);
  for (let answered = 0; answered < 50; answered++) governor.requestSucceeded();
  const later = Array.from({ length: 50 }, () => governor.pauseAfterFailure("noAnswer"));
  expect(later.filter((ms) => ms === 0)).toHaveLength(6);
  knobs.retryGovernanceEnabled = false;
  expect(governor.pauseAfterFailure("noAnswer")).toBe(0);
});

test("tokens: never more than reserve, time and successes have brought", async () => {
  const step = fc.oneof(
    fc.record({ kind: fc.constant("take" as const) }),
    fc.record({ kind: fc.constant("succeed" as const) }),
    fc.record({ kind: fc.constant("wait" as const), ms: fc.nat(500) }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 100 }), async (steps) => {
      const { clock } = simRuntime(1);
      const tokens = new RetryTokens(clock, { perSuccess: 0.25, perSecond: 4, reserve: 5 });
      let taken = 0;
      let brought = 5;
      for (const each of steps) {
        if (each.kind === "take") {
          if (tokens.take()) taken++;
          else expect(brought - taken).toBeLessThan(5);
        } else if (each.kind === "succeed") {
          tokens.succeeded();
          brought += 0.25;
        } else {
          await clock.time.runFor(each.ms);
          brought += each.ms * 0.004;
        }
        expect(taken).toBeLessThanOrEqual(brought + 1e-9);
      }
    }),
  );
});
