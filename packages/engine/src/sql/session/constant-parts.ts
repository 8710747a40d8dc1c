import { isSqlError } from "#base/errors.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { childrenOf, mapChildren, someExpression } from "#sql/bind/expression-walk.ts";
import { mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { asConstantArray, foldExpression, isShortArray } from "#sql/optimise/fold-constants.ts";
import { visitNodes } from "#sql/plan/visit-nodes.ts";
import { quickValue } from "#sql/types/call-size.ts";
import { SqlArray, type Datum, type Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { coefficientBytes, Numeric } from "#sql/types/numeric.ts";

/**
 * A part of a bound plan that is made of parameters and constants alone, such as a cast. With constants for the parameters, the
 * planner would compute it. If that fails, it is an error even where no row is found.
 */
export interface ConstantPart {
  readonly expression: Expression;
  /** Of a condition: the value with which it does not spare the query those beside it, and their errors. */
  readonly neutral: boolean | undefined;
}

/** What the planner computes, beside calls, once it knows all parts of it. */
const foldedKinds: ReadonlySet<Expression["kind"]> = new Set([
  "and",
  "or",
  "not",
  "nullTest",
  "booleanTest",
  "case",
  "coalesce",
  "minMax",
  "in",
] as const);

/** Of all that is computed for one text, in characters or bytes. More is left to the planner, which lets others run in between. */
const sizeMax = 64 * 1024;

export function constantParts(plan: QueryPlan): readonly ConstantPart[] {
  const found: ConstantPart[] = [];
  const note = (expression: Expression, neutral: boolean | undefined): void => {
    const { kind } = expression;
    if (!isFixed(expression)) {
      const ofChildren = kind === "and" || kind === "or" ? kind === "and" : undefined;
      for (const child of childrenOf(expression)) note(child, ofChildren);
    } else if (kind === "parameter" ? neutral !== undefined : hasParameter(expression)) {
      found.push({ expression, neutral });
    }
  };
  // These are computed anyway.
  const inserted = new Set<QueryPlan>();
  visitNodes(plan, (node) => {
    if (node.kind === "modify" && node.modify.kind === "insert") inserted.add(node.modify.source);
    if (node.kind === "values" && inserted.has(node)) return;
    const condition = node.kind === "filter" || node.kind === "join" ? node.condition : undefined;
    mapOwnExpressions(node, (one) => (note(one, one === condition ? true : undefined), one));
  });
  return found;
}

function isFixed(expression: Expression): boolean {
  const { kind } = expression;
  if (kind === "constant" || kind === "parameter") return true;
  if (kind === "call") {
    const isFixedArgument = (arg: Expression) =>
      isShortArray(arg) ? arg.items.every(isFixed) : isFixed(arg);
    return expression.fn.volatility === "immutable" && expression.args.every(isFixedArgument);
  }
  return foldedKinds.has(kind) && childrenOf(expression).every(isFixed);
}

function hasParameter(expression: Expression): boolean {
  return someExpression(expression, ({ kind }) => kind === "parameter");
}

/** Whether all parts take these values, quickly, and leave the query as it is. */
export function takeValues(
  parts: readonly ConstantPart[],
  values: Row,
  context: EvalContext,
): boolean {
  const computer = new PartComputer(values, context);
  try {
    for (const { expression, neutral } of parts) {
      const value = computer.valueOf(expression);
      if (value === undefined || (neutral !== undefined && value !== neutral)) return false;
    }
    return true;
  } catch (error) {
    if (isSqlError(error)) return false;
    throw error;
  }
}

class PartComputer {
  readonly #values: Row;
  readonly #context: EvalContext;
  #size = 0;

  constructor(values: Row, context: EvalContext) {
    this.#values = values;
    this.#context = context;
  }

  /** Undefined if it would take long, or if a call fails. */
  valueOf(expression: Expression): Datum | undefined {
    if (expression.kind === "parameter") return this.#values[expression.index - 1] ?? null;
    if (expression.kind === "constant") return expression.value;
    if (expression.kind !== "call") return this.#folded(expression);
    const { fn } = expression;
    const args = expression.args.map((arg) => this.valueOf(arg));
    if (!args.every((arg) => arg !== undefined) || this.#size > sizeMax) return undefined;
    const value = quickValue(fn, args, this.#context);
    this.#size += value === undefined ? Infinity : sizeOf(value);
    return this.#size > sizeMax ? undefined : value;
  }

  #folded(expression: Expression): Datum | undefined {
    const ofConstants = mapChildren(expression, (child) => {
      const value = this.valueOf(child);
      return value === undefined ? child : { kind: "constant", value, result: child.result };
    });
    if (childrenOf(ofConstants).some(({ kind }) => kind !== "constant")) return undefined;
    const folded = asConstantArray(foldExpression(ofConstants, this.#context));
    return folded.kind === "constant" ? folded.value : undefined;
  }
}

function sizeOf(value: Datum): number {
  if (typeof value === "string" || value instanceof Uint8Array) return value.length;
  if (value instanceof SqlArray) return value.itemCount;
  return value instanceof Numeric ? coefficientBytes(value) : 0;
}
