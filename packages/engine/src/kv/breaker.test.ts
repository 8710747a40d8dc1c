import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Breaker, type ProbeOutcome } from "./breaker.ts";

const knobs = { breakerFailuresMax: 3, breakerOpenMs: 100 };

test("it opens after so many failures in a row, and a success begins the count anew", () => {
  const breaker = new Breaker(knobs, 0);
  expect([breaker.failed("failures", 1), breaker.failed("failures", 2)]).toEqual([false, false]);
  breaker.succeeded();
  expect([3, 4, 5].map((at) => breaker.failed("failures", at))).toEqual([false, false, true]);
  expect(breaker).toMatchObject({ state: "open", sinceMs: 5, nextProbeAtMs: 105 });
});

test("the probe decides, and a failed one is followed by another after the open time", () => {
  const breaker = new Breaker(knobs, 0);
  breaker.fellSilent(10);
  const first = breaker.startProbe(110);
  expect(breaker.state).toBe("halfOpen");
  expect(breaker.probed(first, "failed", 120)).toBe(true);
  expect(breaker).toMatchObject({ state: "open", sinceMs: 10, nextProbeAtMs: 220 });
  const second = breaker.startProbe(220);
  expect(breaker.probed(first, "answered", 221)).toBe(false);
  expect(breaker.state).toBe("halfOpen");
  expect(breaker.probed(second, "answered", 222)).toBe(true);
  expect(breaker).toMatchObject({ state: "closed", sinceMs: 222, failures: 0 });
});

test("a node that was silent is tried when it is heard again; one that fails has to wait", () => {
  const silent = new Breaker(knobs, 0);
  silent.fellSilent(0);
  silent.heard(20);
  silent.heard(30);
  expect(silent.nextProbeAtMs).toBe(20);
  const failing = new Breaker({ ...knobs, breakerFailuresMax: 1 }, 0);
  failing.failed("failures", 0);
  failing.heard(20);
  expect(failing.nextProbeAtMs).toBe(100);
});

test("held open by an operator it stays so until it is released", () => {
  const breaker = new Breaker(knobs, 0);
  const probe = breaker.startProbe(1);
  breaker.forceOpen(2);
  expect(breaker.probed(probe, "answered", 3)).toBe(false);
  breaker.heard(4);
  expect(breaker).toMatchObject({ state: "open", isForced: true, nextProbeAtMs: Infinity });
  breaker.release(5);
  expect(breaker).toMatchObject({ state: "open", isForced: false, nextProbeAtMs: 5 });
});

type Step =
  | { readonly kind: "fail" | "succeed" | "silence" | "hear" | "force" | "release" }
  | { readonly kind: "probe" }
  | { readonly kind: "probed"; readonly outcome: ProbeOutcome; readonly which: number }
  | { readonly kind: "wait"; readonly ms: number };

const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({
    kind: fc.constantFrom("fail", "succeed", "silence", "hear", "force", "release", "probe"),
  }),
  fc.record({
    kind: fc.constant("probed" as const),
    outcome: fc.constantFrom("answered", "failed", "silent"),
    which: fc.nat(3),
  }),
  fc.record({ kind: fc.constant("wait" as const), ms: fc.nat(150) }),
);

test("at most one probe counts at a time, and it is never shut for good", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const breaker = new Breaker(knobs, 0);
      const probes: number[] = [];
      let nowMs = 0;
      // The naive twin: the failures in a row while closed, and which probe counts.
      let inARow = 0;
      let counting: number | undefined;
      for (const each of steps) {
        const before = breaker.state;
        switch (each.kind) {
          case "fail":
            if (before === "closed") inARow++;
            expect(breaker.failed("failures", nowMs)).toBe(before === "closed" && inARow === 3);
            break;
          case "succeed":
            if (before === "closed") inARow = 0;
            breaker.succeeded();
            break;
          case "silence":
            expect(breaker.fellSilent(nowMs)).toBe(before === "closed");
            break;
          case "hear":
            breaker.heard(nowMs);
            break;
          case "force":
            breaker.forceOpen(nowMs);
            counting = undefined;
            break;
          case "release":
            breaker.release(nowMs);
            break;
          case "probe":
            if (before === "halfOpen") break;
            counting = breaker.startProbe(nowMs);
            probes.push(counting);
            break;
          case "probed": {
            const probe = probes.at(-1 - each.which);
            if (probe === undefined) break;
            expect(breaker.probed(probe, each.outcome, nowMs)).toBe(probe === counting);
            if (probe !== counting) break;
            counting = undefined;
            inARow = 0;
            expect(breaker.state).toBe(each.outcome === "answered" ? "closed" : "open");
            break;
          }
          case "wait":
            nowMs += each.ms;
        }
        // One that is not closed either has a probe under way or due, or is held by an operator.
        expect(breaker.state === "halfOpen").toBe(counting !== undefined);
        if (breaker.state === "open" && !breaker.isForced) {
          expect(breaker.nextProbeAtMs).toBeLessThanOrEqual(nowMs + knobs.breakerOpenMs);
        }
      }
    }),
  );
});
