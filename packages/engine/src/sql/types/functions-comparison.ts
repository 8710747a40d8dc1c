import { oids } from "./builtin-types.ts";
import { commonOrder } from "./common-order.ts";
import { comparatorFor } from "./compare.ts";
import type { Comparator } from "./compare.ts";
import type { Datum } from "./datum.ts";
import {
  anyarray,
  anyenum,
  anyrange,
  bool,
  polymorphic,
  record,
  scalar,
  typeOf,
} from "./define.ts";
import type { EvalContext, ScalarFunction } from "./function.ts";
import { builtinTypes } from "./type.ts";
import type { SqlType } from "./type.ts";

const symbols = ["=", "<>", "<", "<=", ">", ">="] as const;
type ComparisonSymbol = (typeof symbols)[number];

function fromOrder(symbol: ComparisonSymbol, compare: Comparator): (a: Datum, b: Datum) => boolean {
  switch (symbol) {
    case "=":
      return (a, b) => compare(a, b) === 0;
    case "<>":
      return (a, b) => compare(a, b) !== 0;
    case "<":
      return (a, b) => compare(a, b) < 0;
    case "<=":
      return (a, b) => compare(a, b) <= 0;
    case ">":
      return (a, b) => compare(a, b) > 0;
    case ">=":
      return (a, b) => compare(a, b) >= 0;
  }
}

/** For datums that JavaScript orders as SQL does: numbers, bigints, booleans, and mixtures of the first two. */
function native(symbol: ComparisonSymbol, sameForm: boolean): (a: Datum, b: Datum) => boolean {
  switch (symbol) {
    case "=":
      return sameForm
        ? (a, b) => a === b
        : (a, b) => !((a as number) < (b as number)) && !((a as number) > (b as number));
    case "<>":
      return sameForm
        ? (a, b) => a !== b
        : (a, b) => (a as number) < (b as number) || (a as number) > (b as number);
    case "<":
      return (a, b) => (a as number) < (b as number);
    case "<=":
      return (a, b) => (a as number) <= (b as number);
    case ">":
      return (a, b) => (a as number) > (b as number);
    case ">=":
      return (a, b) => (a as number) >= (b as number);
  }
}

function operatorsOf(
  leftOid: number,
  rightOid: number,
  make: (symbol: ComparisonSymbol) => (a: Datum, b: Datum, context: EvalContext) => boolean,
): ScalarFunction[] {
  return symbols.map((symbol) =>
    scalar(symbol, [typeOf(leftOid), typeOf(rightOid)], bool, make(symbol)),
  );
}

/** Of each type with itself, as its order says. */
function ownOperators({ oid, order }: SqlType): ScalarFunction[] {
  if (order === undefined || order.operators === "none") return [];
  const { operators, compare } = order;
  return operatorsOf(oid, oid, (symbol) =>
    operators === "native" ? native(symbol, true) : fromOrder(symbol, compare),
  );
}

function textOperators(leftOid: number, rightOid: number): ScalarFunction[] {
  return operatorsOf(leftOid, rightOid, (symbol) => {
    if (symbol === "=") return (a, b) => a === b;
    if (symbol === "<>") return (a, b) => a !== b;
    return fromOrder(symbol, comparatorFor(oids.text));
  });
}

const integerOids = [oids.int2, oids.int4, oids.int8] as const;

function mixedIntegers(): ScalarFunction[] {
  const list: ScalarFunction[] = [];
  for (const left of integerOids) {
    for (const right of integerOids) {
      if (left === right) continue;
      const sameForm = left !== oids.int8 && right !== oids.int8;
      list.push(...operatorsOf(left, right, (symbol) => native(symbol, sameForm)));
    }
  }
  return list;
}

/** date, timestamp and timestamptz among one another, by way of the wider. */
function mixedTimes(): ScalarFunction[] {
  const types = [oids.date, oids.timestamp, oids.timestamptz] as const;
  const list: ScalarFunction[] = [];
  for (const left of types) {
    for (const right of types) {
      const common = commonOrder(left, right);
      if (common === undefined) continue;
      const { fromLeft, fromRight, volatility } = common;
      for (const symbol of symbols) {
        const compare = native(symbol, true);
        list.push(
          scalar(
            symbol,
            [typeOf(left), typeOf(right)],
            bool,
            (a, b, context) => compare(fromLeft(a, context), fromRight(b, context)),
            { volatility },
          ),
        );
      }
    }
  }
  return list;
}

function polymorphicComparisons(): ScalarFunction[] {
  return symbols.flatMap((symbol) => [
    polymorphic(symbol, [anyarray, anyarray], bool, (call) =>
      fromOrder(symbol, comparatorFor(call.argTypes[0] ?? 0)),
    ),
    polymorphic(symbol, [anyrange, anyrange], bool, (call) =>
      fromOrder(symbol, comparatorFor(call.argTypes[0] ?? 0)),
    ),
    polymorphic(symbol, [anyenum, anyenum], bool, () => native(symbol, true)),
    scalar(symbol, [record, record], bool, fromOrder(symbol, comparatorFor(oids.record))),
  ]);
}

export const comparisonOperators: readonly ScalarFunction[] = [
  ...builtinTypes.flatMap(ownOperators),
  ...textOperators(oids.text, oids.text),
  ...textOperators(oids.name, oids.text),
  ...textOperators(oids.text, oids.name),
  ...mixedIntegers(),
  ...operatorsOf(oids.float4, oids.float8, (symbol) =>
    fromOrder(symbol, comparatorFor(oids.float8)),
  ),
  ...operatorsOf(oids.float8, oids.float4, (symbol) =>
    fromOrder(symbol, comparatorFor(oids.float8)),
  ),
  ...mixedTimes(),
  scalar("=", [typeOf(oids.xid), typeOf(oids.xid)], bool, (a, b) => a === b),
  scalar("<>", [typeOf(oids.xid), typeOf(oids.xid)], bool, (a, b) => a !== b),
  scalar("=", [typeOf(oids.xid), typeOf(oids.int4)], bool, (a, b) => a === b),
  scalar("<>", [typeOf(oids.xid), typeOf(oids.int4)], bool, (a, b) => a !== b),
  scalar("=", [typeOf(oids.aclitem), typeOf(oids.aclitem)], bool, (a, b) => a === b),
  ...polymorphicComparisons(),
];

/** The `=` of exactly these types, with `varchar` as `text`. Undefined for arrays, rows, enums and others that share theirs. */
export function findEquality(leftOid: number, rightOid: number): ScalarFunction | undefined {
  const [left, right] = [leftOid, rightOid].map((oid) => (oid === oids.varchar ? oids.text : oid));
  return comparisonOperators.find(
    ({ name, argTypes }) => name === "=" && argTypes[0] === left && argTypes[1] === right,
  );
}
