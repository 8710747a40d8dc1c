import { childrenOf } from "#sql/bind/expression-walk.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { lookTicksMax } from "./ticks.ts";

/** With more work for each row than this, a batch takes so long that others get their turn between its rows. */
const lightWorkMax = 256;

/**
 * The nodes of an expression that are evaluated for a row, as ticks. A heavy one is not counted to its end: it has the pacer look
 * after each row. A list of plain values is one look into a set.
 */
export function rowWorkOf(expression: Expression): number {
  const isList = expression.kind === "in" || expression.kind === "array";
  let work = 1;
  for (const child of childrenOf(expression)) {
    const isValue = child.kind === "constant" || child.kind === "parameter";
    if (!isList || !isValue) work += rowWorkOf(child);
    if (work > lightWorkMax) return lookTicksMax;
  }
  return work;
}

export function isHeavy({ rowWork }: { readonly rowWork: number }): boolean {
  return rowWork > lightWorkMax;
}
