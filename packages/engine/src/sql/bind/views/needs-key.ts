import { isSqlError } from "#base/errors.ts";
import { hiddenRowId } from "#catalog/builtin-objects.ts";
import { hasHiddenKey, type TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { StoredQuery } from "#catalog/view.ts";
import type { BindCatalog } from "#sql/bind/bind-catalog.ts";
import { withoutText } from "#sql/bind/without-text.ts";
import { bindStoredQuery } from "./view-item.ts";

/**
 * Whether a query cannot be bound under this catalog, in which a table has lost its primary key: it groups by the key and
 * reads other columns, and only the key says that these have one value in each group.
 */
export function needsKey(catalog: BindCatalog, query: StoredQuery): boolean {
  try {
    bindStoredQuery(withoutText(catalog), 0, query);
    return false;
  } catch (error) {
    if (isSqlError(error) && error.condition === "grouping_error") return true;
    throw error;
  }
}

/** The tables whose primary keys a query cannot be without. */
export function tablesWithNeededKeys(
  catalog: BindCatalog,
  query: StoredQuery,
): readonly TableDescriptor[] {
  // Binding takes time, and most queries have no groups.
  if (!/group by/i.test(query.sql)) return [];
  return [...new Set(query.reads.map(({ relationId }) => relationId))].flatMap((id) => {
    const table = catalog.snapshot.findTableById(id);
    if (table === undefined || hasHiddenKey(table)) return [];
    const snapshot = withoutKey(catalog.snapshot, table);
    return needsKey({ ...catalog, snapshot }, query) ? [table] : [];
  });
}

/** The catalog as it would be if the table had no primary key. */
export function withoutKey(snapshot: CatalogSnapshot, table: TableDescriptor): CatalogSnapshot {
  const changed: TableDescriptor = {
    ...table,
    columns: [...table.columns, hiddenRowId],
    primaryIndex: { ...table.primaryIndex, columnIds: [hiddenRowId.id] },
  };
  return snapshot.with(undefined, new Map([[table.id, { kind: "table", table: changed }]]));
}
