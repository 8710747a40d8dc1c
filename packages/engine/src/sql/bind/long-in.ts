import type { Steps } from "#base/steps.ts";
import type { LongList } from "#sql/parse/long-list.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { SqlArray } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import { getType } from "#sql/types/type.ts";
import { coerceArgument } from "./coerce.ts";
import { commonScalarType } from "./in-type.ts";
import { bindExpression } from "./expression-binding.ts";
import type { Expression } from "./expression.ts";
import { computedValue, plainDatum } from "./long-values.ts";
import { booleanOperator } from "./operator-call.ts";
import type { BindContext } from "./bind-context.ts";
import { boolType, typeRef } from "./type-ref.ts";

export interface LongInRequest {
  readonly arg: Expression;
  readonly list: LongList;
  readonly negated: boolean;
  readonly position: number | undefined;
}

/**
 * IN with very many items is bound as what it means: `= ANY` of an array, `<> ALL` of it for NOT IN. Undefined
 * when the items have no type in common, or one that has no arrays.
 */
export function bindLongIn(context: BindContext, request: LongInRequest): Expression | undefined {
  const { environment } = context;
  const { arg, list, negated, position } = request;
  const name = `items at ${list.location(0)}`;
  const itemTypes = environment.longResult(`types of ${name}`, () => typesOf(context, list));
  const commonOid = commonScalarType([arg.result.type.oid, ...itemTypes]);
  if (commonOid === undefined) return undefined;
  const operator = booleanOperator(environment, {
    symbol: negated ? "<>" : "=",
    left: arg.result.type.oid,
    right: commonOid,
    position,
  });
  const itemOid = operator.argTypes[1] ?? commonOid;
  const { arrayOid } = getType(itemOid);
  if (arrayOid === 0) return undefined;
  const array = environment.longResult(`${name} as ${commonOid}, ${itemOid}`, () =>
    arrayOf(context, list, { commonOid, itemOid, arrayOid }),
  );
  return {
    kind: "arrayComparison",
    left: coerceArgument(environment, arg, operator.argTypes[0] ?? commonOid),
    array,
    operator: operator.function,
    quantifier: negated ? "all" : "any",
    result: boolType,
    position,
  };
}

/** The types among the items, in the order of their first. */
function* typesOf(context: BindContext, list: LongList): Steps<readonly number[]> {
  const found = new Set<number>();
  for (let at = 0; at < list.length; at++) {
    if (list.beginsStep(at)) yield;
    const item = list.item(at);
    if (typeof item === "number") found.add(oids.int4);
    else if (typeof item === "string" || item === null) found.add(oids.unknown);
    else found.add(bindExpression(context, list.node(at)).result.type.oid);
  }
  return [...found];
}

interface ItemTypes {
  readonly commonOid: number;
  readonly itemOid: number;
  readonly arrayOid: number;
}

function* arrayOf(
  context: BindContext,
  list: LongList,
  { commonOid, itemOid, arrayOid }: ItemTypes,
): Steps<Expression> {
  const { environment } = context;
  const itemType = typeRef(itemOid);
  // Room for all from the beginning: to move a million of them takes long.
  const values: Datum[] = [];
  values.length = list.length;
  /** From the first item on that has to be computed at run time. */
  let items: Expression[] | undefined;
  for (let at = 0; at < list.length; at++) {
    if (list.beginsStep(at)) yield;
    const plain = commonOid === itemOid ? plainDatum(list.item(at), itemType) : undefined;
    let value = plain;
    let item: Expression | undefined;
    if (plain === undefined) {
      const bound = bindExpression(context, list.node(at));
      item = coerceArgument(environment, coerceArgument(environment, bound, commonOid), itemOid);
      value = computedValue(item, environment.catalog.evalContext);
    }
    if (value === undefined && items === undefined) {
      items = values
        .slice(0, at)
        .map((datum) => ({ kind: "constant", value: datum, result: itemType }));
    }
    if (items === undefined) values[at] = value ?? null;
    else if (value === undefined && item !== undefined) items.push(withoutRelabel(item));
    else items.push({ kind: "constant", value: value ?? null, result: itemType });
  }
  const result = typeRef(arrayOid);
  if (items !== undefined) return { kind: "array", items, result };
  const dimensions = [{ length: values.length, lowerBound: 1 }];
  return { kind: "constant", value: new SqlArray(itemOid, values, dimensions), result };
}

/** Drivers send strings as `varchar`. A call around each would double the work of all later passes. */
function withoutRelabel(item: Expression): Expression {
  const [arg] = item.kind === "call" && item.syntax === "relabel" ? item.args : [];
  if (arg?.kind !== "parameter") return item;
  return { kind: "parameter", index: arg.index, result: item.result, position: arg.position };
}
