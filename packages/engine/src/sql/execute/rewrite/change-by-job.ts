import type { TableDescriptor } from "#catalog/descriptor.ts";
import { hasOpenParts } from "#catalog/successor.ts";
import type { AlterTableAction } from "#sql/bind/alter-table-statement.ts";
import { renewParents } from "#sql/execute/foreign-keys/define-key.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { dropsPrimaryKey, planChanges, readsRows } from "./plan-changes.ts";
import { planSuccessor } from "./plan-successor.ts";
import { copyRows, JobInTheWay } from "./rewrite-by-job.ts";

/** Has one job do all the actions of an ALTER TABLE on a large table. False: the statement has to do them. */
export async function changeByJob(
  before: TableDescriptor,
  actions: readonly AlterTableAction[],
  options: SchemaChangeOptions,
): Promise<boolean> {
  const { jobs, run, spread } = options;
  if (jobs === undefined) return false;
  const { clusterVersion } = jobs;
  if (clusterVersion < 5 && !replacesPrimaryKey(before, actions)) return false;
  if (!actions.some(readsRows) && !dropsPrimaryKey(before, actions)) return false;
  if (!(await jobs.suit(before))) return false;
  // Copies take a column that is marked NOT NULL, and a check, for something that all rows satisfy. Where a successor is there,
  // the marks stay as long as it does, and the statement gets 55006.
  if (hasOpenParts(before) && before.successor === undefined) throw new JobInTheWay(before.id);
  const changes = await planChanges(before, actions, options);
  if (changes === undefined) return false;
  const { planned, snapshot, sequences, notices } = changes;
  const successor = planSuccessor(before, planned, {
    snapshot,
    context: run.context,
    clusterVersion,
  });
  if (successor === undefined) return false;
  for (const notice of notices) options.notice(...notice);
  for (const sequence of sequences) run.catalog.putSequence(sequence);
  const { table, newReferenceOids = [] } = planned;
  const newKeys = table.foreignKeys?.filter(({ oid }) => newReferenceOids.includes(oid));
  renewParents(run.catalog, table, newKeys ?? []);
  await copyRows(before, successor, { jobs, spread });
  return true;
}

/** DROP CONSTRAINT of the primary key together with ADD PRIMARY KEY, and nothing else. Every release with jobs can do that. */
export function replacesPrimaryKey(
  { primaryIndex }: TableDescriptor,
  [drop, add, ...others]: readonly AlterTableAction[],
): boolean {
  const isDropped = drop?.kind === "dropConstraint" && drop.name === primaryIndex.name;
  return isDropped && add?.kind === "addPrimaryKey" && others.length === 0;
}
