import type { Expression, FrameBound } from "#sql/bind/expression.ts";
import type { WindowPlan } from "#sql/bind/query-plan.ts";
import { windowOrder } from "#sql/bind/window-reach.ts";
import { ComputedColumns } from "#sql/execute/computed-columns.ts";
import type { Compiled, Operator } from "#sql/execute/operator.ts";
import { slotKey, slotOrder } from "#sql/execute/row-order.ts";
import { SortOperator } from "#sql/execute/sort-operator.ts";
import type { CompiledWindowCall } from "./window-calls.ts";
import { WindowOperator } from "./window-operator.ts";

/**
 * Keys are computed before the sort, and once, since they may be volatile. Arguments are computed after it, in the window's
 * order. Both stand behind the input's columns until the calls take their place.
 */
export function compileWindow(
  plan: WindowPlan,
  input: Operator,
  compile: (expression: Expression) => Compiled,
): Operator {
  const width = plan.input.columns.length;
  const keyed = new ComputedColumns(width, compile);
  const keys = windowOrder(plan).map((key) => slotKey(key, keyed.slotOf(key.expression)));
  const { presortedCount = 0 } = plan;
  const sorted =
    presortedCount === keys.length
      ? keyed.over(input)
      : new SortOperator(keyed.over(input), { keys, presortedCount });

  const given = new ComputedColumns(keyed.width, compile);
  const offsetOf = (bound: FrameBound) => ("offset" in bound ? compile(bound.offset) : undefined);
  const calls = plan.calls.map((call): CompiledWindowCall => ({
    call,
    argSlots: call.args.map((arg) => given.slotOf(arg)),
    filterSlot: call.filter && given.slotOf(call.filter),
    startOffset: offsetOf(call.frame.start),
    endOffset: offsetOf(call.frame.end),
  }));
  const orderKeys = keys.slice(plan.partitionBy.length);
  return new WindowOperator(given.over(sorted), {
    width,
    comparePartitions: slotOrder(keys.slice(0, plan.partitionBy.length)).compare,
    comparePeers: slotOrder(orderKeys).compare,
    firstKey: orderKeys[0],
    calls,
  });
}
