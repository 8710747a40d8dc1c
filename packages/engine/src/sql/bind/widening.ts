import type { Expression } from "./expression.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";

/** The expression under casts that give every value one that compares like it. */
export function withoutWidening(expression: Expression): Expression {
  if (expression.kind !== "call") return expression;
  const [arg] = expression.args;
  if (arg === undefined || expression.args.length !== 1) return expression;
  const from = arg.result.type.oid;
  const to = expression.result.type.oid;
  // As a char(n), a text is compared without its trailing blanks.
  if (to === oids.bpchar && from !== to) return expression;
  if (expression.syntax === "relabel") return withoutWidening(arg);
  const isWidening =
    expression.syntax === "cast" &&
    isInteger(from) &&
    isInteger(to) &&
    integerBytes(from) < integerBytes(to);
  return isWidening ? withoutWidening(arg) : expression;
}

export function integerBytes(oid: number): number {
  return oid === oids.int2 ? 2 : oid === oids.int4 ? 4 : 8;
}
