import type { Steps } from "#base/steps.ts";
import type { ColumnRef, Node } from "#sql/parse/ast.ts";

/** Parts of the tree that are looked at in one go. */
const stepParts = 8_192;

export interface RowNames {
  /** They may stand for a whole row: `t` by itself, and `t.*` anywhere but as an item of a SELECT list. */
  readonly whole: ReadonlySet<string>;
  /** For each `t`, all `x` of `t.x`. One that is no column may be a function of the whole row. */
  readonly selected: ReadonlyMap<string, ReadonlySet<string>>;
}

export function* wholeRowNames(statement: Node): Steps<RowNames> {
  const names = new Set<string>();
  const selected = new Map<string, Set<string>>();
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
        const owner = fields.at(-2);
        if (owner !== undefined && "String" in owner && last !== undefined && "String" in last) {
          const { sval: alias = "" } = owner.String;
          selected.set(
            alias,
            (selected.get(alias) ?? new Set<string>()).add(last.String.sval ?? ""),
          );
          // t.tableoid is null where t has no row.
          if (last.String.sval === "tableoid") names.add(alias);
        }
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
  return { whole: names, selected };
}
