import { expect, test, vi } from "vitest";
import { defaultKnobValues } from "#base/knobs.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { Admission } from "./admission.ts";

test("a statement that has waited too long is refused although its timer is late, and the next gets its slot", async () => {
  const { clock, metrics } = simRuntime(1);
  const knobs = { ...defaultKnobValues(), inflightStatementsMax: 1, admissionWaitMsMax: 3 };
  const admission = new Admission({ clock, metrics, knobs, pressure: vi.fn() });
  const nowMs = vi.spyOn(clock, "monotonicMs").mockReturnValue(0);
  const wait = () => admission.wait("read", Infinity, new AbortController().signal);
  expect(admission.tryEnter("read")).toBe(true);
  const first = wait();
  nowMs.mockReturnValue(2);
  const second = wait();
  nowMs.mockReturnValue(4);
  admission.leave("read");
  await expect(first).rejects.toMatchObject({ code: "53300" });
  await second;
  expect(admission.figures().classes[0]).toMatchObject({ running: 1, queued: 0, rejected: 1 });
});
