import type { TableDescriptor } from "#catalog/descriptor.ts";
import { succeeded } from "#catalog/successor.ts";
import type { AlterTableAction } from "#sql/bind/alter-table-statement.ts";
import type { KeyDefinition } from "#sql/bind/table-elements.ts";
import { takeOids, type SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { withPrimaryKey } from "#sql/execute/table-descriptors.ts";
import { needsVersion5, planSuccessor, type PlannedSuccessor } from "./plan-successor.ts";

/**
 * Has a job write all rows of a large table anew, while others change them. Returns the table as it is then; undefined: the
 * statement has to do it.
 */
export async function rewriteByJob(
  before: TableDescriptor,
  planned: PlannedSuccessor,
  { jobs, run, spread }: SchemaChangeOptions,
): Promise<TableDescriptor | undefined> {
  if (jobs === undefined) return undefined;
  const successor = planSuccessor(before, planned, run);
  if (successor === undefined || (jobs.clusterVersion < 5 && needsVersion5(before, successor)))
    return undefined;
  if (!(await jobs.suit(before))) return undefined;
  await spread(successor.table);
  await jobs.copyRows(before, successor);
  return succeeded(successor);
}

/** Under another primary key, which the rows may not satisfy. */
export function withNewKey(table: TableDescriptor): PlannedSuccessor {
  return { table, conversions: [], newKeyOids: [table.primaryIndex.oid] };
}

/**
 * DROP CONSTRAINT of the primary key together with ADD PRIMARY KEY, as one change. Undefined: the actions are others, or have
 * to be done one after the other.
 */
export async function replacePrimaryKey(
  before: TableDescriptor,
  actions: readonly AlterTableAction[],
  options: SchemaChangeOptions,
): Promise<TableDescriptor | undefined> {
  const key = replacedKey(before, actions);
  if (key === undefined || (await options.jobs?.suit(before)) !== true) return undefined;
  const table = withPrimaryKey(before, key, await takeOids(options.run, 2));
  return rewriteByJob(before, withNewKey(table), options);
}

export function replacedKey(
  { primaryIndex }: TableDescriptor,
  [drop, add, ...others]: readonly AlterTableAction[],
): KeyDefinition | undefined {
  const isDropped = drop?.kind === "dropConstraint" && drop.name === primaryIndex.name;
  return isDropped && add?.kind === "addPrimaryKey" && others.length === 0 ? add.key : undefined;
}
