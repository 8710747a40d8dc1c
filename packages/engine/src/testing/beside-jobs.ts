import { onTestFinished, vi } from "vitest";
import { QuietSpans } from "#range/quiet-spans.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { BackgroundWork } from "#sql/session/schema-jobs/background-work.ts";
import type { openSplitTable } from "./split-table.ts";

type SplitTable = Awaited<ReturnType<typeof openSplitTable>>;

/** Short enough for a job to notice that there are clients, and to rest for them. */
const pauseMs = 200;
/** Of all sessions together, before any job: some rows have a history then. */
const firstTexts = 12;
/** Texts of each session at each step of a job. */
const burst = 3;
/** About as long as those take. */
const burstMs = 6;

/**
 * Sessions that write all the time, and without any pause whenever a job takes a step: when it takes a snapshot, when it reads
 * or writes a piece, and when a change of the catalog takes effect. Returns what stops them, with the errors that they saw.
 *
 * In simulated time these steps take a few milliseconds, and the job is slowed down in between. Writers at an even pace would
 * spend nearly all of a test's time where nothing can go wrong, and hardly ever meet a step.
 */
export function writeBesideJobs(
  { time, keepWriting }: Pick<SplitTable, "time" | "keepWriting">,
  nodeIds: readonly number[],
  textOf: (number: number, session: number) => string,
): () => Promise<readonly string[]> {
  const { hurry, stop } = keepWriting(nodeIds, pauseMs, textOf);
  hurry(Math.ceil(firstTexts / nodeIds.length));
  let steps = 0;
  /** How long before a step the writers begin. It differs, so that steps meet statements at each of their stages. */
  const leadMs = () => (++steps * 1.3) % burstMs;
  const { inTurn, readPresent } = methodsOf(BackgroundWork.prototype);
  const { clearance } = methodsOf(QuietSpans.prototype);
  const { sleep } = methodsOf(SimClock.prototype);
  const amidWriters = (work: BackgroundWork): Promise<void> => {
    hurry(burst);
    return work.engine.runtime.clock.sleep(leadMs());
  };
  // A change of the catalog takes effect when the promises about it have run out, and sleeps until then.
  let isClearing = false;
  const spies = [
    vi.spyOn(BackgroundWork.prototype, "inTurn").mockImplementation(async function (
      this: BackgroundWork,
      ...given
    ) {
      await amidWriters(this);
      return inTurn.apply(this, given);
    }),
    vi.spyOn(BackgroundWork.prototype, "readPresent").mockImplementation(async function (
      this: BackgroundWork,
      read,
    ) {
      await amidWriters(this);
      return readPresent.call(this, read);
    }),
    vi.spyOn(QuietSpans.prototype, "clearance").mockImplementation(function (
      this: QuietSpans,
      writes,
    ) {
      isClearing = true;
      const waiting = clearance.call(this, writes);
      isClearing = false;
      return waiting;
    }),
    vi.spyOn(SimClock.prototype, "sleep").mockImplementation(function (
      this: SimClock,
      delayMs,
      signal,
    ) {
      if (isClearing) time.schedule(delayMs - leadMs(), () => hurry(burst));
      return sleep.call(this, delayMs, signal);
    }),
  ];
  const restore = () => {
    for (const spy of spies.splice(0)) spy.mockRestore();
  };
  onTestFinished(restore);
  return () => {
    restore();
    return stop();
  };
}

/** As they are now, apart from their object. */
function methodsOf<Methods extends object>(
  prototype: Methods,
): { [Name in keyof Methods]: Methods[Name] } {
  const methods = Object.entries(Object.getOwnPropertyDescriptors(prototype));
  return Object.fromEntries(methods.map(([name, { value }]) => [name, value])) as Methods;
}
