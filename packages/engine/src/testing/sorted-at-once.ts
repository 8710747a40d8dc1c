import type { SortSteps } from "#base/sort-steps.ts";

export function sortedAtOnce<Result>(steps: SortSteps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
