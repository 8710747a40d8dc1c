import type { RelationUse, StoredQuery } from "#catalog/view.ts";
import type { Node } from "#sql/parse/ast.ts";

/** A column as the text of a stored query calls it, and as it is called now. */
export interface StoredColumnName {
  readonly name: string;
  readonly shown: string;
}

/** The names that the text of a stored query has for what it reads. */
export class StoredNames {
  readonly #uses: ReadonlyMap<number, RelationUse>;
  readonly #statement: Node;
  #merged: ReadonlySet<string> | undefined;

  constructor({ reads }: StoredQuery, statement: Node) {
    this.#uses = new Map(reads.map((use) => [use.relationId, use]));
    this.#statement = statement;
  }

  relationName(relationId: number): string | undefined {
    return this.#uses.get(relationId)?.name;
  }

  /** By column id; columns that are newer than the query are left out. Undefined: the relation is built in. */
  columnsOf(
    relationId: number,
    aliases: readonly string[],
    currentNames: ReadonlyMap<number, string>,
  ): ReadonlyMap<number, StoredColumnName> | undefined {
    const use = this.#uses.get(relationId);
    if (use === undefined) return undefined;
    // A column that has since got a name which USING goes by would be taken for the one that had it.
    const keepsAll = use.columns.some(({ id, name }) => {
      const current = currentNames.get(id) ?? name;
      return current !== name && this.#mergedNames.has(current);
    });
    return new Map(
      use.columns.map(({ id, name }, at) => {
        const alias = aliases[at];
        const current = currentNames.get(id) ?? name;
        // USING needs the name that both sides had.
        const shown = alias ?? (keepsAll || this.#mergedNames.has(name) ? name : current);
        return [id, { name: alias ?? name, shown }];
      }),
    );
  }

  /** Whatever stands in a USING clause anywhere. */
  get #mergedNames(): ReadonlySet<string> {
    if (this.#merged !== undefined) return this.#merged;
    const names = new Set<string>();
    const ahead: unknown[] = [this.#statement];
    while (ahead.length > 0) {
      const value = ahead.pop();
      if (typeof value !== "object" || value === null) continue;
      for (const [key, part] of Object.entries(value) as [string, unknown][]) {
        if (key === "usingClause") {
          for (const node of part as readonly Node[]) {
            if ("String" in node) names.add(node.String.sval ?? "");
          }
        } else ahead.push(part);
      }
    }
    this.#merged = names;
    return names;
  }
}
