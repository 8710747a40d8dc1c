import type { SetReturningFunction } from "#sql/types/function.ts";
import type {
  AggregateCall,
  Expression,
  FrameBound,
  SortKey,
  TypeRef,
  WindowCall,
} from "./expression.ts";
import {
  hashOfExpression,
  sameExpression,
  sameExpressions,
  sameFunction,
  someExpression,
} from "./expression-walk.ts";

/** What a negative slot stands for until the node that computes it is built: see Scope.pending. */
export type Pending =
  | { readonly kind: "aggregate"; readonly call: AggregateCall }
  | { readonly kind: "grouping"; readonly args: readonly Expression[] }
  | PendingWindow
  | PendingSet;

/** A window function call before its window has a node. */
export interface PendingWindow {
  readonly kind: "window";
  readonly call: WindowCall;
  /** What OVER names: a window, or in parentheses the one that it builds on. */
  readonly over: { readonly name: string | undefined; readonly base: string | undefined };
  readonly partitionBy: readonly Expression[];
  readonly orderBy: readonly SortKey[];
}

/** A set-returning function in a target list. */
export interface PendingSet {
  readonly kind: "set";
  readonly fn: SetReturningFunction;
  readonly args: readonly Expression[];
  readonly result: TypeRef;
}

/** The same number for those that are written alike. */
export function hashOfPending(pending: Pending): number {
  const parts = "call" in pending ? [...pending.call.args, pending.call.filter] : pending.args;
  return parts.reduce(withPart, pending.kind === "window" ? hashOfOrder(pending) : 0);
}

/** The same number for windows of the `sameOrder`. */
export function hashOfOrder({ partitionBy, orderBy }: PendingWindow): number {
  return [...partitionBy, ...orderBy.map(({ expression }) => expression)].reduce(withPart, 0);
}

function withPart(hash: number, part: Expression | undefined): number {
  return (Math.imul(hash, 31) + (part === undefined ? 0 : hashOfExpression(part))) | 0;
}

/** Whether both are written alike. */
export function samePending(left: Pending, right: Pending): boolean {
  switch (left.kind) {
    case "aggregate":
      return (
        right.kind === "aggregate" &&
        left.call.distinct === right.call.distinct &&
        sameCall(left.call, right.call) &&
        sameSortKeys(left.call.orderBy, right.call.orderBy)
      );
    case "grouping":
      return right.kind === "grouping" && sameExpressions(left.args, right.args);
    case "window":
      return (
        right.kind === "window" &&
        sameCall(left.call, right.call) &&
        sameNames(left, right) &&
        sameOrder(left, right) &&
        left.call.frame.mode === right.call.frame.mode &&
        left.call.frame.exclude === right.call.frame.exclude &&
        sameBound(left.call.frame.start, right.call.frame.start) &&
        sameBound(left.call.frame.end, right.call.frame.end)
      );
    case "set":
      return (
        right.kind === "set" &&
        sameFunction(left.fn, right.fn) &&
        sameExpressions(left.args, right.args)
      );
  }
}

function sameCall(left: AggregateCall | WindowCall, right: AggregateCall | WindowCall): boolean {
  return (
    left.fn.name === right.fn.name &&
    left.result.type.oid === right.result.type.oid &&
    sameExpressions(left.args, right.args) &&
    sameExpressions(
      left.filter === undefined ? [] : [left.filter],
      right.filter === undefined ? [] : [right.filter],
    )
  );
}

/** Two names are two windows, whatever they stand for. A window without one may be that of a name. */
function sameNames({ over: left }: PendingWindow, { over: right }: PendingWindow): boolean {
  const isNamed = left.name !== undefined && right.name !== undefined;
  return isNamed ? left.name === right.name : left.base === right.base;
}

/** Whether both windows have the same partitions, in the same order. */
export function sameOrder(left: PendingWindow, right: PendingWindow): boolean {
  return (
    sameExpressions(left.partitionBy, right.partitionBy) &&
    sameSortKeys(left.orderBy, right.orderBy)
  );
}

function sameSortKeys(left: readonly SortKey[], right: readonly SortKey[]): boolean {
  return (
    left.length === right.length &&
    left.every((key, index) => {
      const other = right[index];
      return (
        other !== undefined &&
        key.descending === other.descending &&
        key.nullsFirst === other.nullsFirst &&
        sameExpression(key.expression, other.expression)
      );
    })
  );
}

function sameBound(left: FrameBound, right: FrameBound): boolean {
  if (left.kind !== right.kind) return false;
  return !("offset" in left && "offset" in right) || sameExpression(left.offset, right.offset);
}

/**
 * Whether it may give something else each time it is computed. The order of a window does not count, since calls over
 * one window share it.
 */
export function isVolatilePending(pending: Pending): boolean {
  switch (pending.kind) {
    case "aggregate": {
      const { args, filter, orderBy } = pending.call;
      return someVolatile([...args, filter, ...orderBy.map((key) => key.expression)]);
    }
    case "window":
      return someVolatile([...pending.call.args, pending.call.filter]);
    case "set":
      return pending.fn.volatility === "volatile" || someVolatile(pending.args);
    case "grouping":
      return false;
  }
}

function someVolatile(expressions: readonly (Expression | undefined)[]): boolean {
  const isVolatile = (one: Expression): boolean =>
    one.kind === "call" && one.fn.volatility === "volatile";
  return expressions.some((one) => one !== undefined && someExpression(one, isVolatile));
}
