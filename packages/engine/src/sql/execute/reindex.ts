import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { hasOpenParts } from "#catalog/successor.ts";
import type { ReindexStatement } from "#sql/bind/reindex.ts";
import { JobInTheWay, rewriteByJob } from "./rewrite/rewrite-by-job.ts";
import type { SchemaChangeOptions } from "./schema-change.ts";
import { fillIndexes } from "./table-rewrite.ts";

/**
 * Makes the entries of indexes anew from the rows, under other ids. Oids stay, and with them constraints, comments and foreign
 * keys. The primary index is the rows themselves, so there is nothing to make it from.
 */
export async function reindex(
  { tables, indexOid, isVerbose }: ReindexStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  for (const table of tables) {
    const indexes = table.secondaryIndexes.filter(
      ({ oid, isBuilding }) => isBuilding !== true && oid === (indexOid ?? oid),
    );
    if (indexes.length === 0) continue;
    await renew(table, indexes, options);
    for (const { name } of isVerbose ? indexes : [])
      options.notice(`index "${name}" was reindexed`);
  }
}

async function renew(
  before: TableDescriptor,
  indexes: readonly IndexDescriptor[],
  options: SchemaChangeOptions,
): Promise<void> {
  let { nextIndexId } = before;
  const secondaryIndexes = before.secondaryIndexes.map((index) =>
    indexes.includes(index) ? { ...index, id: nextIndexId++ } : index,
  );
  const table = { ...before, secondaryIndexes, nextIndexId };
  // REFRESH would not keep a job's entries up, and nobody else writes to a materialized view.
  if ((options.jobs?.clusterVersion ?? 0) >= 6 && before.materialized === undefined) {
    if (hasOpenParts(before) && before.successor === undefined) throw new JobInTheWay(before.id);
    // Duplicates may have got past a unique index that lacked entries.
    const newKeyOids = indexes.filter(({ unique }) => unique).map(({ oid }) => oid);
    if (await rewriteByJob(before, { table, conversions: [], newKeyOids }, options)) return;
  }
  const fresh = secondaryIndexes.filter((index) => !before.secondaryIndexes.includes(index));
  await fillIndexes(table, fresh, options);
  for (const { id } of indexes) options.run.catalog.addGarbage(before.id, id);
}
