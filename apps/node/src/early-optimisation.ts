import { performance } from "node:perf_hooks";
import { setFlagsFromString } from "node:v8";
import type { Program } from "@holo-fusion/engine/node/main";

/** V8 considers a function for optimisation each time that it has run for so many bytes of bytecode. The larger figure is its own. */
const budgetBytes = { busy: 16_000, idle: 67_584 } as const;
/** That of heartbeats, so an idle node does not wake up for it. */
const lookMs = 500;
/** Of the event loop's time. Heartbeats take a hundredth, and a collection of garbage a tenth of one look. */
const busyShareMin = 0.2;
/** After so many looks without work it is idle. Clients come back within that time after a restart. */
const idleLooks = 8;

/**
 * Has V8 optimise early while the node is busy, for as long as the process lives. A statement passes through so much code that a node
 * which has just started would otherwise need twice the processor time for each, for most of a minute. An idle one would spend more on
 * compiling its timers than on running them.
 */
export const optimiseEarlyWhenBusy: Program["onStarted"] = (clock) => {
  // Later versions of V8 do not know the flag, and lower thresholds gain nothing there.
  if (!process.versions.node.startsWith("20.")) return;
  let before = performance.eventLoopUtilization();
  let quietLooks = 0;
  setBudget(budgetBytes.busy);
  clock.every(lookMs, () => {
    const now = performance.eventLoopUtilization();
    if (performance.eventLoopUtilization(now, before).utilization >= busyShareMin) {
      if (quietLooks >= idleLooks) setBudget(budgetBytes.busy);
      quietLooks = 0;
    } else if (++quietLooks === idleLooks) setBudget(budgetBytes.idle);
    before = now;
  });
};

function setBudget(bytes: number): void {
  setFlagsFromString(`--interrupt-budget=${bytes}`);
}
