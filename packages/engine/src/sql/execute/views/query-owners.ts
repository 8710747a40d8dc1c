import type { TableDescriptor } from "#catalog/descriptor.ts";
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
  return [
    ...snapshot.views.map((view) => ({ kind: "view", view }) as const),
    ...snapshot.tables
      .filter(({ materialized }) => materialized !== undefined)
      .map((view) => ({ kind: "materialized view", view }) as const),
  ].sort((one, other) => one.view.id - other.view.id);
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
