import type { ThreadJob } from "./thread-job.ts";

/** Work that takes long, divided so that whoever does it can let others have their turn after each step. */
export type Steps<Result> = Generator<Errand | undefined, Result, undefined>;

/** What a step asks to have done on a thread. Whoever cannot wait for that goes on without an answer. */
export interface Errand<Request = unknown, Answer = unknown> {
  readonly job: ThreadJob<Request, Answer>;
  readonly request: Request;
  answer: Answer | undefined;
}

/** For work that cannot be divided. Undefined: no thread has done it. */
export function* onThread<Request, Answer>(
  job: ThreadJob<Request, Answer>,
  request: Request,
): Steps<Answer | undefined> {
  const errand: Errand<Request, Answer> = { job, request, answer: undefined };
  yield errand;
  return errand.answer;
}

/** Does all of it in one go, for whoever cannot wait. */
export function allSteps<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** `map` for items of which each may take a while. */
export function* oneByOne<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Result,
): Steps<Result[]> {
  const results: Result[] = [];
  for (const item of items) {
    results.push(work(item));
    yield;
  }
  return results;
}

/** Items that are worked on in one go: a millisecond or two. */
export const stepLength = 1_024;
