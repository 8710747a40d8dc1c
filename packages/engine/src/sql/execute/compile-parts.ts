import { isSqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { partsOf } from "#sql/bind/expression-parts.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { childrenOf, someExpression } from "#sql/bind/expression-walk.ts";
import { inputsOf, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { compileExpression } from "./compile-expression.ts";
import { compilePlan, type CompiledParts } from "./compile-plan.ts";
import type { Evaluator } from "./frame.ts";

/** Does most of the work of `compilePlan` beforehand for a statement that has thousands of parts, one in each step. */
export function* compileParts(plan: QueryPlan): Steps<CompiledParts> {
  const parts: CompiledParts = { operators: new Map(), evaluators: new Map() };
  try {
    yield* compileInner(plan, parts);
  } catch (error) {
    // A constant that cannot be computed matters when the query runs, and only if it is the first.
    if (!isSqlError(error)) throw error;
  }
  return parts;
}

function* compileInner(plan: QueryPlan, parts: CompiledParts): Steps<void> {
  const inner: QueryPlan[] = [];
  const expressions: Expression[] = [];
  const noteSubquery = (one: Expression): boolean => {
    if (one.kind === "subquery") inner.push(one.plan);
    return false;
  };
  const branches: QueryPlan[] = [];
  const ahead = [plan];
  for (let next = ahead.pop(); next !== undefined; next = ahead.pop()) {
    mapOwnExpressions(next, (expression) => (expressions.push(expression), expression));
    if (next.kind === "with") for (const cte of next.ctes) inner.push(cte.plan);
    const inputs = next.kind === "with" ? [next.body] : inputsOf(next);
    if (next.kind === "setOperation") branches.push(...inputs.filter(isBranch));
    ahead.push(...inputs);
  }
  for (const expression of expressions) {
    // An operator may compile it in several ways, and a long CASE or list is much work even when its parts are done.
    const large = partsOf(expression, true);
    if (large.length > 0) yield;
    someExpression(expression, noteSubquery);
    for (const part of large) {
      compileAhead(part, parts.evaluators);
      yield;
    }
  }
  for (const part of inner) {
    if (parts.operators.has(part)) continue;
    yield* compileInner(part, parts);
    parts.operators.set(part, compilePlan(part, parts));
    yield;
  }
  // Inner ones come first. Their subqueries are among the parts above.
  for (const branch of branches.length > branchesMax ? branches.reverse() : []) {
    parts.operators.set(branch, compilePlan(branch, parts));
    yield;
  }
}

/** Fewer branches of set operations are compiled with the operators above them, for which their scans may read kept columns. */
const branchesMax = 256;

const isBranch = ({ kind }: QueryPlan): boolean => kind !== "setOperation";

/** Leaves the part alone if it needs something of the expression around it, or has to tell it something. */
function compileAhead(part: Expression, compiled: Map<Expression, Evaluator>): void {
  const isBound = (one: Expression): boolean =>
    !compiled.has(one) && (one.kind === "caseOperand" || childrenOf(one).some(isBound));
  if (isBound(part)) return;
  let isAlone = true;
  const tell = (): false => (isAlone = false);
  const subquery = (): Evaluator => (tell(), () => null);
  const compiler = {
    compiled,
    subquery,
    noteSuspension: tell,
    keepsVolatile: tell,
  };
  const evaluator = compileExpression(part, compiler);
  if (isAlone) compiled.set(part, evaluator);
}
