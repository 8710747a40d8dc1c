import type { Expression } from "#sql/bind/expression.ts";
import { childrenOf } from "#sql/bind/expression-walk.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { Evaluator } from "./frame.ts";
import type { StatementRun } from "./statement-run.ts";
import { isOfAnySize } from "./ticks.ts";

/** Each level of an expression asks about its parts, so larger ones are not looked into. */
const partsMax = 24;

/**
 * `$1::text::jsonb` or `now() - interval '1 day'`: a call that gives the same for all rows of a run, and takes longer than to look its
 * value up. Those on constants alone have been folded, unless they depend on settings.
 */
export function isWorthKeeping(part: Expression): boolean {
  if (part.kind !== "call" || part.syntax === "relabel" || part.args.length === 0) return false;
  const isCostly =
    part.fn.volatility === "stable" || isOfAnySize(part) || part.args.some(isOfAnySize);
  return isCostly && isFixedForRun(part);
}

function isFixedForRun(expression: Expression): boolean {
  let partsLeft = partsMax;
  const isFixed = (one: Expression): boolean => {
    if (--partsLeft < 0) return false;
    if (one.kind === "constant" || one.kind === "parameter") return true;
    // Another call of the statement may change the setting from row to row.
    const isSteady =
      one.kind === "call"
        ? one.fn.volatility !== "volatile" && one.fn.name !== "current_setting"
        : one.kind === "array" || one.kind === "coalesce";
    return isSteady && childrenOf(one).every(isFixed);
  };
  return isFixed(expression);
}

const valuesOfRuns = new WeakMap<StatementRun, Map<Evaluator, Datum>>();

export function keptForRun(call: Evaluator): Evaluator {
  return (row, frame) => {
    if (!frame.hasRun) return call(row, frame);
    let kept = valuesOfRuns.get(frame.run);
    if (kept === undefined) valuesOfRuns.set(frame.run, (kept = new Map<Evaluator, Datum>()));
    const known = kept.get(call);
    if (known !== undefined) return known;
    const value = call(row, frame);
    kept.set(call, value);
    return value;
  };
}
