import { setFlagsFromString } from "node:v8";

/** V8 collects its young generation between two turns of the event loop once so much of it is in use. */
const triggerPercent = { usual: 80, early: 25 } as const;
const earlyMs = 1_000;

let timer: NodeJS.Timeout | undefined;

/**
 * Has young objects collected in smaller portions for the next second. A collection holds the event loop for as long as it takes to copy
 * those that are alive. Where a statement builds a large tree or array, all are, and that took 60 to 100 ms. To do so always would
 * cost short statements 3 % and sorts 10 %.
 */
export function collectYoungEarly(): void {
  if (timer !== undefined) return void timer.refresh();
  setTrigger(triggerPercent.early);
  timer = setTimeout(() => {
    timer = undefined;
    setTrigger(triggerPercent.usual);
  }, earlyMs).unref();
}

function setTrigger(percent: number): void {
  setFlagsFromString(`--minor-gc-task-trigger=${percent}`);
}
