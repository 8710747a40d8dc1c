import type { Node } from "#sql/parse/ast.ts";
import type { SourceText } from "#sql/parse/source-text.ts";
import { placeFields } from "#sql/parse/tree-in-parts.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Whether two parts of a statement are written alike. Long lists are not in the tree, so they never are. */
export function sameSyntax(source: SourceText, one: Node, other: Node): boolean {
  const isStandIn = (node: Node): boolean =>
    "ParamRef" in node && source.longListAt(node.ParamRef.location) !== undefined;
  // Long chains of operators nest too deep for a recursion.
  const ahead: (readonly [unknown, unknown])[] = [[one, other]];
  for (let pair = ahead.pop(); pair !== undefined; pair = ahead.pop()) {
    const [left, right] = pair;
    if (left === right) continue;
    if (!hasFields(left) || !hasFields(right)) return false;
    if (isStandIn(left as Node) || isStandIn(right as Node)) return false;
    const names = Object.keys(left);
    if (names.length !== Object.keys(right).length) return false;
    for (const name of names) if (!placeFields.has(name)) ahead.push([left[name], right[name]]);
  }
  return true;
}

function hasFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}
