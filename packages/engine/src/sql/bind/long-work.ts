import type { Errand, Steps } from "#base/steps.ts";
import { KeptExpressions } from "./kept-expressions.ts";
import { KeptViews } from "./views/kept-views.ts";

/** Steps that a statement may take before others have their turn: some milliseconds. */
const stepsAtOnce = 4;

/** Nodes of expressions that are bound in one go: a few milliseconds. */
export const nodesAtOnce = 1_024;

/** Thrown to leave the binding of a statement until something in it is done. */
class UnfinishedWork {
  readonly rest: Steps<void>;

  constructor(rest: Steps<void>) {
    this.rest = rest;
  }
}

/**
 * Work on a statement that may take long, such as binding the values of a list of a million. Binding is one
 * recursion, which cannot stop and go on; so it ends where such work is not done yet, and begins anew when it
 * is, and finds the result here. It ends as well after many expressions, and finds those again. The rest is short, and
 * binds to the same again.
 */
export class LongWork {
  /** Undefined: the statement has few. */
  readonly expressions: KeptExpressions | undefined;
  /** Undefined: they are bound in one go. */
  readonly views: KeptViews | undefined;
  readonly #results = new Map<string, { readonly result: unknown }>();
  readonly #stepsAtOnce: number;
  #stepsLeft: number;

  constructor({
    steps = stepsAtOnce,
    nodes,
    viewNodes,
  }: {
    readonly steps?: number;
    readonly nodes?: number | undefined;
    readonly viewNodes?: number | undefined;
  } = {}) {
    this.#stepsAtOnce = steps;
    this.#stepsLeft = steps;
    this.expressions =
      nodes === undefined ? undefined : new KeptExpressions(nodes, () => endAttempt(oneStep()));
    this.views =
      viewNodes === undefined ? undefined : new KeptViews(viewNodes, () => endAttempt(oneStep()));
  }

  /** The result of the steps; `name` tells them from all others of the statement. */
  resultOf<Result>(name: string, start: () => Steps<Result>): Result {
    const known = this.#results.get(name);
    if (known !== undefined) return known.result as Result;
    const steps = start();
    for (; this.#stepsLeft > 0; this.#stepsLeft--) {
      const step = this.#next(steps);
      if (step.done === true) {
        this.#results.set(name, { result: step.value });
        return step.value;
      }
      // Without a limit of steps nobody takes the rest, so the work goes on without a thread.
      if (step.value !== undefined && this.#stepsAtOnce !== Infinity)
        return endAttempt(this.#finish(name, steps, step.value));
    }
    return endAttempt(this.#finish(name, steps));
  }

  /** Does what needs such results as often as it takes for all of them to be there. */
  *complete<Result>(work: () => Result): Steps<Result> {
    let rest: Steps<void> | undefined;
    for (;;) {
      try {
        this.expressions?.beginAttempt();
        this.views?.beginAttempt();
        if (rest === undefined) return work();
        yield* rest;
        rest = undefined;
      } catch (error) {
        // What is not done yet may need something else that is not.
        if (!(error instanceof UnfinishedWork)) throw error;
        rest = error.rest;
      }
      this.#stepsLeft = this.#stepsAtOnce;
    }
  }

  /** `errand`: what the last of its steps has asked for. */
  *#finish(name: string, steps: Steps<unknown>, errand?: Errand): Steps<void> {
    if (errand !== undefined) yield errand;
    let step = this.#next(steps);
    for (; step.done !== true; step = this.#next(steps)) {
      yield step.value;
      // Short work inside these steps is not to begin them anew.
      this.#stepsLeft = this.#stepsAtOnce;
    }
    this.#results.set(name, { result: step.value });
  }

  #next<Result>(steps: Steps<Result>): ReturnType<Steps<Result>["next"]> {
    return this.expressions?.without(() => steps.next()) ?? steps.next();
  }
}

function endAttempt(rest: Steps<void>): never {
  // Not an Error: nothing went wrong.
  // oxlint-disable-next-line typescript/only-throw-error
  throw new UnfinishedWork(rest);
}

function* oneStep(): Steps<void> {
  yield;
}
