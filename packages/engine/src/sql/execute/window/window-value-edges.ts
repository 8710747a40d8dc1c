import { stepLength, type Steps } from "#base/steps.ts";
import type { Expression, FrameBound } from "#sql/bind/expression.ts";
import type { SlotKey } from "#sql/execute/row-order.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { valueRangesOf } from "#sql/types/value-range.ts";

export interface EdgeSearch {
  /** What the partition's rows are ordered by, in that order. */
  readonly values: readonly Datum[];
  readonly key: SlotKey;
  readonly bound: Extract<FrameBound, { readonly offset: Expression }>;
  readonly offset: Datum;
  /** Looks for the rows after the frames' last ones, not for their first ones. */
  readonly isEnd: boolean;
}

/** RANGE 5 PRECEDING: for each row, where its frame begins or ends. Edges only move on from row to row. */
export function* edgeSteps(search: EdgeSearch, context: EvalContext): Steps<number[]> {
  const { values, key, bound, offset, isEnd } = search;
  const offsetOid = bound.offset.result.type.oid;
  const range = valueRangesOf(key.typeOid).find((one) => one.offsetOid === offsetOid);
  const edges: number[] = [];
  let at = 0;
  let steps = 0;
  const subtract = (bound.kind === "preceding") !== key.descending;
  // In descending order, the end of the frame is where its smallest values are.
  const isUpper = isEnd !== key.descending;
  const isBefore = (value: Datum, current: Datum): boolean => {
    if (value === null || current === null) {
      // Null is at no distance from anything, so only its peers are in its frame.
      if (isEnd) return key.nullsFirst ? value === null : current === null;
      return key.nullsFirst
        ? value === null && current !== null
        : value !== null && current === null;
    }
    const isWithin =
      range?.isWithin(value, { base: current, offset, subtract, isUpper }, context) === true;
    return isEnd ? isWithin : !isWithin;
  };
  for (const current of values) {
    while (at < values.length && isBefore(values[at] ?? null, current)) {
      at++;
      if (++steps % stepLength === 0) yield;
    }
    edges.push(at);
    if (++steps % stepLength === 0) yield;
  }
  return edges;
}
