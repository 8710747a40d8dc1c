import type { TableDescriptor, TableSuccessor } from "#catalog/descriptor.ts";
import { succeeded } from "#catalog/successor.ts";
import type { SchemaChangeOptions, SchemaJobs } from "#sql/execute/schema-change.ts";
import { planSuccessor, type PlannedSuccessor } from "./plan-successor.ts";

/** The statement can be a job once the table's other jobs are over. It waits for them without any lock, and begins anew. */
export class JobInTheWay extends Error {
  override readonly name = "JobInTheWay";
  readonly tableId: number;

  constructor(tableId: number) {
    super("a job works on the table");
    this.tableId = tableId;
  }
}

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
  const { clusterVersion } = jobs;
  const { context, catalog } = run;
  const successor = planSuccessor(before, planned, {
    snapshot: catalog.snapshot,
    context,
    clusterVersion,
  });
  if (successor === undefined || !(await jobs.suit(before))) return undefined;
  if (before.secondaryIndexes.some(({ isBuilding }) => isBuilding))
    throw new JobInTheWay(before.id);
  await copyRows(before, successor, { jobs, spread });
  return succeeded(successor);
}

/** Ends when the job does. */
export async function copyRows(
  before: TableDescriptor,
  successor: TableSuccessor,
  { jobs, spread }: Pick<SchemaChangeOptions, "spread"> & { readonly jobs: SchemaJobs },
): Promise<void> {
  if (successor.table.primaryIndex.id !== before.primaryIndex.id) await spread(successor.table);
  if (successor.next !== undefined) await spread(successor.next.table);
  await jobs.copyRows(before, successor);
}

/** Under another primary key, which the rows may not satisfy. */
export function withNewKey(table: TableDescriptor): PlannedSuccessor {
  return { table, conversions: [], newKeyOids: [table.primaryIndex.oid] };
}
