import type { Call, Expression } from "#sql/bind/expression.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import { quickValue } from "#sql/types/call-size.ts";
import { SqlArray, type Datum, type Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";

/** What is known of a run while it is planned. */
export interface KnownRun {
  readonly evalContext: EvalContext;
  /** The values of the parameters, if they are known. They steer estimates only: the plan is right for all values. */
  readonly parameters?: Row | undefined;
}

/**
 * The value that an expression is going to have, for estimates; undefined if that cannot be said. `column` stands for
 * every column that it reads.
 */
export function knownValue(
  expression: Expression,
  run: KnownRun,
  column?: Datum,
): Datum | undefined {
  if (expression.kind === "constant") return expression.value;
  if (expression.kind === "parameter") return run.parameters?.[expression.index - 1];
  if (expression.kind === "column") return column;
  if (expression.kind !== "call" || !isCheap(expression)) return undefined;
  const args: Datum[] = [];
  for (const arg of expression.args) {
    const value = knownValue(arg, run, column);
    if (value === undefined) return undefined;
    args.push(value);
  }
  if (expression.syntax === "relabel") return args[0];
  return quickValue(expression.fn, args, run.evalContext);
}

/** The elements of an array, each as `knownValue` has it; undefined if not even their number is known. */
export function knownItems(
  array: Expression,
  run: KnownRun,
): readonly (Datum | undefined)[] | undefined {
  if (array.kind === "array") {
    const isFlat = array.items[0]?.result.type.oid !== array.result.type.oid;
    return isFlat ? array.items.map((item) => knownValue(item, run)) : undefined;
  }
  const value = knownValue(array, run);
  if (value instanceof SqlArray) return value.items;
  // The cast of a long array is not worked out, but it keeps the length.
  const [cast] = array.kind === "call" && array.syntax === "cast" ? array.args : [];
  return cast && knownItems(cast, run)?.map(() => undefined);
}

/** Whether `knownValue` cannot work it out whatever the parameters are. */
export function isNeverKnown(expression: Expression): boolean {
  return someExpression(expression, (one) =>
    one.kind === "call" ? !isCheap(one) : one.kind === "subquery" || one.kind === "outer",
  );
}

/** `CAST($1::text AS status)`, as Prisma writes each label. What it gives changes only with the schema, which no plan outlives. */
export function isCastToEnum({ syntax, result }: Call): boolean {
  return syntax === "cast" && result.type.category === "E";
}

/** What patterns are made with, and the bounds of keys. */
const cheapFunctions: ReadonlySet<string> = new Set([
  "lower",
  "upper",
  "like_escape",
  "prefix_start",
  "prefix_end",
  "network_start",
  "network_end",
  "floor",
  "ceil",
]);

/** Operators and casts, and what tells the time, as in `now() - interval '1 day'`. Most other functions may take long. */
function isCheap(call: Call): boolean {
  const { fn, syntax, result, args } = call;
  if (fn.volatility === "volatile" || fn.readsCatalog === true) return false;
  if (result.type.category === "D" || isCastToEnum(call)) return true;
  if (syntax === "domain" || (syntax === "function" && !cheapFunctions.has(fn.name))) return false;
  return fn.volatility === "immutable" || args.every((arg) => arg.result.type.category === "D");
}
