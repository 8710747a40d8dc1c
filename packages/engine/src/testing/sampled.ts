/** Under `npm test`. A slow test that others mostly cover skips itself then. */
export const isSampling = process.env["HOLO_TEST_SAMPLE"] === "1";

/**
 * For slow cases that vary one test: every other one under `npm test`, which has 25 minutes on two cores. `--thorough`, and
 * vitest by itself, take them all. `turn` lets the lists of a loop alternate.
 */
export function sampled<const Case>(cases: readonly Case[], turn = 0): readonly Case[] {
  return isSampling ? cases.filter((_, at) => (at + turn) % 2 === 0) : cases;
}

/** Likewise for the runs of a slow property: `npm test` takes the first third. */
export function sampledCount(count: number): number {
  return isSampling ? Math.ceil(count / 3) : count;
}
