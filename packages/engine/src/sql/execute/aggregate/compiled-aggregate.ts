import { once } from "#base/once.ts";
import type { AggregateCall, Expression } from "#sql/bind/expression.ts";
import {
  compileColumnAggregate,
  type ColumnAggregate,
} from "#sql/execute/columns/column-aggregates.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { BlockMaker } from "#sql/execute/columns/compute/compile-columns.ts";
import { RowMaker, type Compiled } from "#sql/execute/operator.ts";
import { slotKey, slotOrder, type SlotOrder } from "#sql/execute/row-order.ts";
import { RowKey } from "#sql/execute/row-table.ts";
import { compilePercentile } from "./percentiles.ts";

/**
 * One aggregate of a plan; it has no state of a run. What DISTINCT and ORDER BY hold back are entries:
 *
 *   arguments ‖ number of the group ‖ keys of ORDER BY
 *
 * Those of an aggregate WITHIN GROUP have no arguments, because its keys are what it aggregates.
 */
export interface CompiledAggregate {
  readonly call: AggregateCall;
  readonly args: RowMaker;
  /** The arguments before WITHIN GROUP, which have one value for a whole group. */
  readonly direct: RowMaker | undefined;
  readonly filter: Compiled | undefined;
  readonly orderKeys: RowMaker;
  /** Tells entries apart; undefined without DISTINCT. */
  readonly distinct: RowKey | undefined;
  /** Puts entries together by their groups, and those of a group in the order that the aggregate takes them in. */
  readonly order: SlotOrder;
  /** The same for a run without groups, where the first key would tell no entries apart. */
  readonly orderInGroup: SlotOrder;
  /** Its result depends on that order within a group. */
  readonly isOrdered: boolean;
  /** Undefined if it needs rows. */
  readonly overBlocks: () => ColumnAggregate | undefined;
  readonly percentile: BlockMaker | undefined;
}

export function compileAggregate(
  call: AggregateCall,
  compile: (expression: Expression) => Compiled,
): CompiledAggregate {
  const { fn, orderBy, distinct, filter } = call;
  const maker = (expressions: readonly Expression[]) => new RowMaker(expressions.map(compile));
  const isOrderedSet = fn.orderedSet !== undefined;
  const args = isOrderedSet ? [] : call.args;
  const typeOids = [...args.map(({ result }) => result.type.oid), oids.int4];
  const ascending = typeOids.map((typeOid, slot) => ({
    slot,
    typeOid,
    descending: false,
    nullsFirst: false,
  }));
  // PostgreSQL finds distinct values by sorting them, and clients rely on the order. Only results that keep their
  // arguments show it.
  const isSortedByArguments = distinct && fn.keepsArguments;
  const keys = [
    ...orderBy.map((key, at) => slotKey(key, typeOids.length + at)),
    ...(isSortedByArguments ? ascending.slice(0, -1) : []),
  ];
  return {
    call,
    args: maker(args),
    direct: isOrderedSet ? maker(call.args.slice(0, -orderBy.length)) : undefined,
    filter: filter && compile(filter),
    orderKeys: maker(orderBy.map(({ expression }) => expression)),
    distinct: distinct ? new RowKey(typeOids) : undefined,
    order: slotOrder([...ascending.slice(-1), ...keys]),
    orderInGroup: slotOrder(keys),
    isOrdered: orderBy.length > 0 || isSortedByArguments,
    percentile: compilePercentile(call, compile),
    overBlocks: once(() => compileColumnAggregate(call, compile)),
  };
}
