import * as fc from "fast-check";
import { expect, test } from "vitest";
import { onAbort, QuickSignal } from "./quick-signal.ts";

type Step = "wait" | "abort" | { readonly ends: number };

/** What a program sees that takes these steps. Each waiter also ends the wait of the next but one. */
function seenWith(signal: AbortSignal, abort: (reason: Error) => void, steps: readonly Step[]) {
  const seen: unknown[] = [];
  const cancels: (() => void)[] = [];
  let heardCount = 0;
  signal.addEventListener("abort", () => heardCount++);
  for (const [at, step] of steps.entries()) {
    if (step === "wait") {
      const number = cancels.length;
      const run = (): void => {
        seen.push(`waiter ${number} finds ${String(signal.reason)}`);
        cancels[number + 2]?.();
      };
      cancels.push(onAbort(signal, run));
    } else if (step === "abort") abort(new Error(`step ${at}`));
    else cancels[step.ends]?.();
    try {
      signal.throwIfAborted();
    } catch (error) {
      seen.push(String(error));
    }
    seen.push(signal.aborted, heardCount);
  }
  return seen;
}

test("it behaves as the signal of an AbortController does", async () => {
  const step = fc.oneof(
    { arbitrary: fc.constant<Step>("wait"), weight: 5 },
    { arbitrary: fc.record({ ends: fc.nat(6) }), weight: 3 },
    fc.constant<Step>("abort"),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 20, size: "max" }), (steps) => {
      const [quick, controller] = [new QuickSignal(), new AbortController()];
      expect(seenWith(quick, (reason) => quick.abort(reason), steps)).toEqual(
        seenWith(controller.signal, (reason) => controller.abort(reason), steps),
      );
    }),
    { seed: 1, numRuns: 300 },
  );
});
