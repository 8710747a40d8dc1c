import { expect, test } from "vitest";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SchemaCommits } from "./schema-commits.ts";

test("a commit waits for the answer to the last one, but not for one that waits in turn", async () => {
  const clock = new SimClock();
  const commits = new SchemaCommits(clock);
  const waitMs = async (): Promise<number> => {
    const beganMs = clock.monotonicMs();
    await clock.time.run(commits.answered());
    return clock.monotonicMs() - beganMs;
  };
  expect(await waitMs()).toBe(0);
  commits.add(clock.sleep(5).then(() => Promise.reject(new Error("a conflict"))));
  expect(await waitMs()).toBe(5);
  commits.add(clock.sleep(60_000));
  expect(await waitMs()).toBe(50);
});
