import type { ColumnRef, Node } from "#sql/parse/ast.ts";
import type { Steps } from "#sql/types/steps.ts";

/** Parts of the tree that are looked at in one go. */
const stepParts = 8_192;

/** Names that may stand for a whole row: `t` by itself, and `t.*` anywhere but as an item of a SELECT list. */
export function* wholeRowNames(statement: Node): Steps<ReadonlySet<string>> {
  const names = new Set<string>();
  // Long chains of operators nest too deep for a recursion.
  const ahead: { readonly value: unknown; readonly isTarget: boolean }[] = [
    { value: statement, isTarget: false },
  ];
  for (let count = 1, next = ahead.pop(); next !== undefined; next = ahead.pop()) {
    if (count++ % stepParts === 0) yield;
    const { value, isTarget } = next;
    if (typeof value !== "object" || value === null) continue;
    if (Array.isArray(value)) {
      for (const item of value) ahead.push({ value: item, isTarget });
      continue;
    }
    for (const [key, part] of Object.entries(value)) {
      if (key === "ColumnRef") {
        const { fields = [] } = part as ColumnRef;
        const last = fields.at(-1);
        // t.tableoid is null where t has no row.
        const isOid = last !== undefined && "String" in last && last.String.sval === "tableoid";
        const owner = isOid ? fields.at(-2) : undefined;
        if (owner !== undefined && "String" in owner) names.add(owner.String.sval ?? "");
        const isStar = last !== undefined && "A_Star" in last;
        const named = isStar ? fields.at(-2) : last;
        if (named === undefined || !("String" in named) || (isStar && isTarget)) continue;
        names.add(named.String.sval ?? "");
      } else {
        ahead.push({
          value: part,
          isTarget: key === "ResTarget" || (isTarget && key === "val"),
        });
      }
    }
  }
  return names;
}
