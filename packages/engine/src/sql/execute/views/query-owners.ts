import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { StoredRelation } from "#catalog/relations.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { StoredQuery, ViewDescriptor } from "#catalog/view.ts";

/** What has a stored query, and cannot be without what the query reads. */
export type QueryOwner =
  | { readonly kind: "view"; readonly view: ViewDescriptor }
  | { readonly kind: "materialized view"; readonly view: TableDescriptor };

export function queryOf({ view }: QueryOwner): StoredQuery {
  if ("query" in view) return view.query;
  return view.materialized ?? { sql: "", reads: [] };
}

export function queryOwners(snapshot: CatalogSnapshot): readonly QueryOwner[] {
  return snapshot.relationsBy(hasQuery, true).flatMap((relation) => ownerOf(relation) ?? []);
}

function ownerOf(relation: StoredRelation): QueryOwner | undefined {
  if (relation.kind === "view") return relation;
  if (relation.kind !== "table" || relation.table.materialized === undefined) return undefined;
  return { kind: "materialized view", view: relation.table };
}

function hasQuery(relation: StoredRelation): readonly true[] {
  return ownerOf(relation) === undefined ? [] : [true];
}

/** The first view that mentions the column. */
export function viewOfColumn(
  snapshot: CatalogSnapshot,
  tableId: number,
  columnId: number,
): QueryOwner | undefined {
  return queryOwners(snapshot).find((owner) =>
    queryOf(owner).reads.some(
      (use) => use.relationId === tableId && use.columnIds.includes(columnId),
    ),
  );
}
