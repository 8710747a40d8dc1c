import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Row } from "#sql/types/datum.ts";
import { takeOids, type SchemaChangeOptions } from "./schema-change.ts";
import { withNewIndexIds, withPrimaryKey } from "./table-descriptors.ts";
import { rewriteTable } from "./table-rewrite.ts";

/**
 * Stores the rows under hidden row ids. Nothing says which id the copy of a changed row has got, so beside writers it takes two steps:
 * the rows get their ids under the old key, and then move.
 */
export async function dropPrimaryKey(
  table: TableDescriptor,
  options: SchemaChangeOptions,
): Promise<void> {
  const { run } = options;
  const keyless = withPrimaryKey(table, undefined, await takeOids(run, 2));
  const convert = (row: Row): Row => [...row, run.rowIds.next()];
  if ((await run.unlocked?.admit(table, run)) !== true) {
    await rewriteTable(table, keyless, { convert, follows: "nothing" }, options);
    return;
  }
  const bare = withNewIndexIds({ ...table, columns: keyless.columns, secondaryIndexes: [] });
  const numbered = await rewriteTable(table, bare, { convert, follows: "key" }, options);
  const moved = withNewIndexIds({ ...keyless, nextIndexId: numbered.nextIndexId });
  await rewriteTable(numbered, moved, { convert: (row) => row, follows: "row" }, options);
}
