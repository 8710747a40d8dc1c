import type { TableDescriptor } from "#catalog/descriptor.ts";
import { needsKey, withoutKey } from "#sql/bind/views/needs-key.ts";
import { bindCatalogOf } from "#sql/execute/bind-catalog-of.ts";
import type { DropOptions } from "#sql/execute/drop-options.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import type { LostObject } from "./lost-views.ts";

/** A primary key that is dropped, as views need it that group by it. */
export function lostPrimaryKey(
  { run: { catalog, context } }: DropOptions,
  table: TableDescriptor,
  name: string,
): LostObject {
  const present = bindCatalogOf(statementContext(context));
  const without = { ...present, snapshot: withoutKey(catalog.snapshot, table) };
  return {
    name,
    isNeededBy: (query) =>
      query.reads.some(({ relationId }) => relationId === table.id) && needsKey(without, query),
  };
}
