import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { AlterTableAction } from "#sql/bind/alter-table-statement.ts";
import { renewParents } from "#sql/execute/foreign-keys/define-key.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { numberColumns } from "#sql/execute/sequences/change-sequences.ts";
import { planChanges, readsRows } from "./plan-changes.ts";
import { planSuccessor } from "./plan-successor.ts";

/** Has one job do all the actions of an ALTER TABLE on a large table. False: the statement has to do them. */
export async function changeByJob(
  before: TableDescriptor,
  actions: readonly AlterTableAction[],
  options: SchemaChangeOptions,
): Promise<boolean> {
  const { jobs, run, spread } = options;
  if (jobs === undefined || jobs.clusterVersion < 5 || !actions.some(readsRows)) return false;
  if (!(await jobs.suit(before))) return false;
  const planned = await planChanges(before, actions, options);
  const successor = planned && planSuccessor(before, planned, run);
  if (successor === undefined) return false;
  const columns = actions.flatMap((action) => (action.kind === "addColumn" ? action.column : []));
  const table = await numberColumns(successor.table, columns, run);
  const isNew = ({ oid }: { readonly oid: number }) => successor.newReferenceOids?.includes(oid);
  renewParents(run.catalog, table, table.foreignKeys?.filter(isNew) ?? []);
  if (table.primaryIndex.id !== before.primaryIndex.id) await spread(table);
  await jobs.copyRows(before, { ...successor, table });
  return true;
}
