import { isSqlError } from "#base/errors.ts";
import type { Span } from "#base/ids.ts";
import { indexSpan } from "#base/keys.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { isOfRows } from "#catalog/statistics.ts";
import type { JobRun } from "#jobs/job-run.ts";
import { countKeys } from "#sql/execute/count-keys.ts";
import type { BackgroundWork, SchemaTarget } from "./background-work.ts";

/** To count so many rows takes less than a tenth of a second. */
const countedRowsMax = 50_000;
/** A table that ANALYZE has found so large will hardly be counted to its end. */
const uncountedRowsMin = 4 * countedRowsMax;
const batchRows = 500;

/** Tells those who wait for a job how many rows it has to go through. */
export async function estimateRows(work: BackgroundWork, job: JobRun): Promise<void> {
  if (job.record.rowsTotal !== undefined) return;
  const rows = await expectedRows(work, (job.record.target as SchemaTarget).tableId);
  if (rows !== undefined) job.expects(rows);
}

/**
 * A small table is counted, because its range holds other things, too, and learns of new rows late. For a larger one, the first
 * figure counts that the count does not prove wrong. Right after a load there is none, and all rows are counted.
 */
export async function expectedRows(
  work: BackgroundWork,
  tableId: number,
): Promise<number | undefined> {
  try {
    const table = (await work.presentCatalog()).findTableById(tableId);
    if (table === undefined) return undefined;
    const analysed = await analysedRows(work, table);
    if (analysed !== undefined && analysed >= uncountedRowsMin) return analysed;
    const { rows, areAll } = await countRows(work, table);
    const figures = areAll ? [rows] : [analysed, await rangeRows(work, table)];
    return figures.find((one) => one !== undefined && one >= rows) ?? (await countAll(work, table));
  } catch (error) {
    // The job can do without.
    if (!isSqlError(error)) throw error;
    return undefined;
  }
}

async function countRows(
  work: BackgroundWork,
  { id, primaryIndex }: TableDescriptor,
): Promise<{ readonly rows: number; readonly areAll: boolean }> {
  const { transaction } = work.begin({ readOnly: true });
  try {
    let rows = 0;
    let rest: Span | undefined = indexSpan(id, primaryIndex.id);
    while (rest !== undefined && rows < countedRowsMax) {
      const options = { rowsMax: batchRows, isLong: rows > 0, isCertain: true };
      const chunk = await transaction.scan(rest, options);
      rows += chunk.rows.length;
      ({ rest } = chunk);
      await work.pacer.pace();
    }
    return { rows, areAll: rest === undefined };
  } finally {
    transaction.rollback();
  }
}

async function countAll(
  work: BackgroundWork,
  { id, primaryIndex }: TableDescriptor,
): Promise<number> {
  const { transaction } = work.begin({ readOnly: true });
  try {
    return await countKeys(transaction, indexSpan(id, primaryIndex.id), work.pacer);
  } finally {
    transaction.rollback();
  }
}

async function analysedRows(
  { engine: { statistics } }: BackgroundWork,
  table: TableDescriptor,
): Promise<number | undefined> {
  const summary = statistics.isEnabled ? await statistics.summaryOf(table.id) : undefined;
  return summary !== undefined && isOfRows(summary, table) ? summary.rowCount : undefined;
}

/** Ranges know how many records they hold, and not of which index. */
async function rangeRows(
  { engine: { ranges } }: BackgroundWork,
  { id, primaryIndex, secondaryIndexes }: TableDescriptor,
): Promise<number | undefined> {
  const found = (await ranges?.rangesIn(indexSpan(id, primaryIndex.id))) ?? [];
  const records = found.reduce((sum, { recordCount }) => sum + recordCount, 0);
  const others = secondaryIndexes.filter(({ isBuilding }) => isBuilding !== true).length;
  // A table in one range has its indexes there, too.
  return found.length > 1 ? records : records / (1 + others);
}
