import { assert, InvariantViolation } from "#base/assert.ts";
import type { AggregateCall, Expression, TypeRef } from "#sql/bind/expression.ts";
import { callsVolatile, childrenOf, someExpression } from "#sql/bind/expression-walk.ts";
import { typeRef } from "#sql/bind/type-ref.ts";
import { bindCast } from "#sql/types/cast.ts";
import type { Row } from "#sql/types/datum.ts";
import type { ScalarFunction, SqlFunction } from "#sql/types/function.ts";
import type { FunctionRegistry } from "#sql/types/registry.ts";

/** An expression as JSON, for another node. It is a format between nodes: see ARCHITECTURE.md before you change it. */
export interface SentExpression {
  readonly kind: SentKind;
  readonly typeOid: number;
  /** In the order of `childrenOf`. */
  readonly args?: readonly SentExpression[];
  /** The slot of a column, or the place of a constant among those of the task. */
  readonly at?: number;
  readonly fn?: SentFunction | undefined;
  /** NOT IN, IS NOT NULL, IS NOT DISTINCT FROM; ALL instead of ANY. */
  readonly isOpposite?: boolean;
}

export interface SentAggregate {
  readonly fn: SentFunction;
  readonly args: readonly SentExpression[];
  readonly filter?: SentExpression | undefined;
}

type SentKind =
  | "constant"
  | "column"
  | "call"
  | "and"
  | "or"
  | "not"
  | "coalesce"
  | "case"
  | "nullTest"
  | "distinct"
  | "in"
  | "arrayComparison";

interface SentFunction {
  readonly syntax: "function" | "operator" | "cast";
  readonly name: string;
  readonly argTypes: readonly number[];
  readonly returnType: number;
}

/** A larger expression would cost each request more than it may save. */
const nodesMax = 1_000;

/**
 * Turns expressions over a table's row into their JSON. What is the same for all rows, such as `now() - $1`, becomes a
 * constant, which the statement's node computes.
 */
export class ExpressionSender {
  readonly #functions: FunctionRegistry;
  /** What each of the constants is computed from. */
  readonly constants: Expression[] = [];
  #nodeCount = 0;

  constructor(functions: FunctionRegistry) {
    this.#functions = functions;
  }

  /** Undefined: another node could not be sure to compute the same. */
  expression(expression: Expression): SentExpression | undefined {
    const isLarge = someExpression(expression, () => ++this.#nodeCount > nodesMax);
    return isLarge || callsVolatile(expression) ? undefined : this.#send(expression);
  }

  aggregate(call: AggregateCall): SentAggregate | undefined {
    const fn = this.#function(call.fn);
    const args = allDefined(call.args.map((arg) => this.expression(arg)));
    const filter = call.filter && this.expression(call.filter);
    const hasLostFilter = call.filter !== undefined && filter === undefined;
    return fn && args && !hasLostFilter ? { fn, args, filter } : undefined;
  }

  #send(expression: Expression): SentExpression | undefined {
    const typeOid = expression.result.type.oid;
    if (!someExpression(expression, ({ kind }) => kind === "column")) {
      return { kind: "constant", typeOid, at: this.constants.push(expression) - 1 };
    }
    if (expression.kind === "column") return { kind: "column", typeOid, at: expression.slot };
    // Before its parts, which may refer to its operand.
    if (expression.kind === "case" && expression.operand !== undefined) return undefined;
    const args = allDefined(childrenOf(expression).map((child) => this.#send(child)));
    if (args === undefined) return undefined;
    const calling = (kind: SentKind, fn: ScalarFunction, isOpposite = false) => {
      const sent = this.#function(fn);
      return sent && { kind, typeOid, args, fn: sent, isOpposite };
    };
    switch (expression.kind) {
      case "call":
        if (expression.syntax === "relabel") return args[0] && { ...args[0], typeOid };
        return expression.syntax === "domain" ? undefined : calling("call", expression.fn);
      case "and":
      case "or":
      case "not":
      case "coalesce":
      case "case":
        return { kind: expression.kind, typeOid, args };
      case "nullTest":
        if (expression.isOfWhole === true) return undefined;
        return { kind: "nullTest", typeOid, args, isOpposite: expression.negated };
      case "distinct":
      case "in":
        return calling(expression.kind, expression.equals, expression.negated);
      case "arrayComparison":
        return calling("arrayComparison", expression.operator, expression.quantifier === "all");
      default:
        return undefined;
    }
  }

  /** Undefined unless its name and types say all about it. The binder makes others for one call. */
  #function(fn: SqlFunction): SentFunction | undefined {
    const { name, argTypes, returnType } = fn;
    const named = (syntax: SentFunction["syntax"]) => ({ syntax, name, argTypes, returnType });
    if (fn.readsCatalog === true) return undefined;
    if (this.#functions.functions(name).includes(fn)) return named("function");
    if (fn.kind !== "scalar") return undefined;
    if (fn.isPlainCast === true) return named("cast");
    return this.#functions.operators(name).includes(fn) ? named("operator") : undefined;
  }
}

export function allDefined<Item>(
  items: readonly (Item | undefined)[],
): readonly Item[] | undefined {
  return items.every((item) => item !== undefined) ? items : undefined;
}

/** The way back. It throws where this release lacks a function or a type. */
export class ExpressionReceiver {
  readonly #functions: FunctionRegistry;
  readonly #constants: Row;

  constructor(functions: FunctionRegistry, constants: Row) {
    this.#functions = functions;
    this.#constants = constants;
  }

  readonly expression = (sent: SentExpression): Expression => {
    const { kind, at = 0 } = sent;
    const result = typeRef(sent.typeOid);
    if (kind === "constant") return { kind, value: this.#constants[at] ?? null, result };
    if (kind === "column") return { kind, slot: at, name: "", result };
    return this.#compound(sent, (sent.args ?? []).map(this.expression), result);
  };

  aggregate(sent: SentAggregate): AggregateCall {
    const fn = this.#function(sent.fn);
    assert(fn?.kind === "aggregate", "there is no aggregate %", sent.fn.name);
    const args = sent.args.map(this.expression);
    const filter = sent.filter && this.expression(sent.filter);
    return { fn, args, filter, distinct: false, orderBy: [], result: typeRef(fn.returnType) };
  }

  #compound(sent: SentExpression, args: readonly Expression[], result: TypeRef): Expression {
    const { kind, isOpposite: negated = false } = sent;
    const arg = (at: number): Expression => {
      const found = args.at(at);
      assert(found !== undefined, "% lacks an operand", kind);
      return found;
    };
    const fn = (): ScalarFunction => {
      const found = sent.fn && this.#function(sent.fn);
      assert(found?.kind === "scalar", "there is no function %", sent.fn?.name);
      return found;
    };
    switch (kind) {
      case "call":
        return { kind, fn: fn(), args, syntax: sent.fn?.syntax ?? "function", result };
      case "and":
      case "or":
      case "coalesce":
        return { kind, args, result };
      case "not":
        return { kind, arg: arg(0), result };
      case "case": {
        const branches = Array.from({ length: args.length >> 1 }, (_, at) => ({
          when: arg(2 * at),
          then: arg(2 * at + 1),
        }));
        return { kind, branches, otherwise: arg(-1), result };
      }
      case "nullTest":
        return { kind, arg: arg(0), negated, result };
      case "distinct":
        return { kind, left: arg(0), right: arg(1), equals: fn(), negated, result };
      case "in":
        return { kind, arg: arg(0), items: args.slice(1), equals: fn(), negated, result };
      case "arrayComparison": {
        const quantifier = negated ? "all" : "any";
        return { kind, left: arg(0), array: arg(1), operator: fn(), quantifier, result };
      }
      default:
        throw new InvariantViolation(`there is no expression ${kind}`);
    }
  }

  #function({ syntax, name, argTypes, returnType }: SentFunction): SqlFunction | undefined {
    if (syntax === "cast") {
      const cast = bindCast(argTypes[0] ?? 0, { oid: returnType, typmod: -1 }, "explicit");
      return cast === "same" ? undefined : cast;
    }
    const functions = this.#functions;
    const named = syntax === "operator" ? functions.operators(name) : functions.functions(name);
    return named.find(
      (fn) => fn.returnType === returnType && fn.argTypes.join() === argTypes.join(),
    );
  }
}
