import { childrenOf } from "./expression-walk.ts";
import type { Expression } from "./expression.ts";

/** Nodes that a pass goes over in one step. */
const stepNodes = 256;

/**
 * Divides a large expression, so that a pass over it can go in steps: it works on the parts in this order and remembers each
 * result. What is left of any part, and of the whole, is then about `stepNodes` nodes or one long list of finished parts.
 * A small expression has none. With `withWhole`, a large one is the last of its own parts.
 */
export function partsOf(expression: Expression, withWhole = false): readonly Expression[] {
  const parts: Expression[] = [];
  const nodesLeft = (node: Expression): number => {
    const children = childrenOf(node);
    let size = 1;
    for (const child of children) size += nodesLeft(child);
    if (size <= stepNodes) return size;
    for (const child of children) if (childrenOf(child).length > 0) parts.push(child);
    return Math.min(stepNodes, children.length + 1);
  };
  const isLarge = nodesLeft(expression) >= stepNodes || parts.length > 0;
  if (withWhole && isLarge) parts.push(expression);
  return parts;
}
