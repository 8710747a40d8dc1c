import { assert } from "#base/assert.ts";
import type { WindowCall } from "#sql/bind/expression.ts";
import { newGroupStates } from "#sql/execute/aggregate/group-states.ts";
import type { GroupStates, PartialState } from "#sql/execute/aggregate/group-states.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { areLong } from "#sql/execute/ticks.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { AggregateFunction } from "#sql/types/function.ts";
import { stepLength, type Steps } from "#sql/types/steps.ts";

type SlidingCall = Pick<WindowCall, "result"> & { readonly fn: AggregateFunction };

/**
 * An aggregate over a frame whose start moves on, in a time that does not depend on the frame's width. The frame is cut in two
 * at a pivot. Each row before that has the partial state from itself to the pivot, and the rows behind it share one state. When
 * the start passes the pivot, the end becomes the next one. So each row is added twice at most, and none is ever taken out.
 */
export class SlidingFrame {
  readonly #call: SlidingCall;
  readonly #run: StatementRun;
  #pivot = 0;
  #end = 0;
  /** By the number of rows before the pivot that are in the state. */
  #heads: PartialState[] = [];
  #tail: GroupStates;

  /** The aggregate has partial states. */
  constructor(call: SlidingCall, run: StatementRun) {
    this.#call = call;
    this.#run = run;
    this.#tail = this.#newState();
  }

  /** Over the rows from `start` to before `end`. `argsAt` gives nothing for a row that does not count. */
  *result(start: number, end: number, argsAt: (row: number) => Row | undefined): Steps<Datum> {
    if (this.#heads[this.#pivot - start] === undefined || end < this.#end) {
      this.#pivot = this.#end = end;
      this.#tail = this.#newState();
      this.#heads = [partOf(this.#tail)];
      for (let row = end - 1; row >= start; row--) {
        const args = argsAt(row);
        if (row % stepLength === 0 || areLong(args)) yield;
        const state = this.#newState();
        this.#add(state, args);
        addPart(state, this.#heads.at(-1));
        this.#heads.push(partOf(state));
      }
    }
    for (; this.#end < end; this.#end++) {
      const args = argsAt(this.#end);
      if (this.#end % stepLength === 0 || areLong(args)) yield;
      this.#add(this.#tail, args);
    }
    const whole = this.#newState();
    addPart(whole, this.#heads[this.#pivot - start]);
    addPart(whole, partOf(this.#tail));
    const result = whole.result(0, this.#run);
    assert(!(result instanceof Promise), "an aggregate with partial states does not wait");
    return result;
  }

  #add(state: GroupStates, args: Row | undefined): void {
    if (args !== undefined) state.add(0, args, this.#run.context);
  }

  /** With one group. */
  #newState(): GroupStates {
    const state = newGroupStates(this.#call);
    state.addGroup();
    return state;
  }
}

function partOf({ parts }: GroupStates): PartialState {
  assert(parts !== undefined, "an aggregate has no partial states");
  return parts.of(0);
}

function addPart({ parts }: GroupStates, part: PartialState | undefined): void {
  assert(parts !== undefined && part !== undefined, "a partial state is missing");
  parts.add(0, part);
}
