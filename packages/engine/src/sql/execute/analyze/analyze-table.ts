import type { Span } from "#base/ids.ts";
import { prefixSpan } from "#base/keys.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { ColumnStatistics } from "#catalog/statistics.ts";
import { rowCountOf, type KvTransaction, type ScanChunk } from "#kv/api.ts";
import type { Random } from "#runtime/ports.ts";
import type { MemoryAccount } from "#sql/execute/memory-account.ts";
import { inSteps, type Pacer } from "#sql/execute/pacer.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import { rowTicks } from "#sql/execute/ticks.ts";
import { describeColumn } from "./describe-column.ts";
import { describedIndexes, describeIndexes } from "./describe-indexes.ts";
import { drawnRowsOf, samplingExtractor } from "./drawn-rows.ts";
import { RowSample } from "./row-sample.ts";

/** As default_statistics_target has it at first. */
export const defaultTarget = 100;
const targetMax = 1_000;

/**
 * Sampled rows for each part of a histogram. (Chaudhuri, Motwani and Narasayya, "Random Sampling for Histogram
 * Construction", 1998: so many are enough, whatever the size of the table.)
 */
const rowsPerTarget = 300;
/** The same for the expressions and terms of indexes, which take far longer for each row. */
const storedRowsPerTarget = 30;
const storedRowBytesMax = 64 * 1024;
const sampleBytesMax = 32 * 1024 * 1024;
/** Of the values of all columns together, which every node keeps in memory and decodes in one go. */
const keptBytesMax = 256 * 1024;

export interface AnalyzeOptions {
  /** Its commit does not mind changes of the rows. */
  readonly transaction: KvTransaction;
  readonly pacer: Pacer;
  readonly memory: MemoryAccount;
  readonly random: Random;
  readonly target: number;
  /** Undefined: all. */
  readonly columns: readonly ColumnDescriptor[] | undefined;
}

export interface Analysis {
  readonly rowCount: number;
  readonly sampledRows: number;
  readonly columns: readonly ColumnStatistics[];
}

/** Counts all rows of the table, and describes its columns by a sample. Only the sampled rows are decoded. */
export async function analyzeTable(
  table: TableDescriptor,
  options: AnalyzeOptions,
): Promise<Analysis> {
  const { pacer, memory, random } = options;
  const columns = options.columns ?? table.columns.filter(({ hidden }) => !hidden);
  const target = Math.min(options.target, targetMax);
  const bytesMax = Math.min(sampleBytesMax, memory.bytesMax / 2);
  const sample = new RowSample({ rowsMax: target * rowsPerTarget, bytesMax, random, memory });
  const indexes = options.columns === undefined ? describedIndexes(table) : [];
  // The sample has no long documents or arrays, which are what expressions and terms are mostly made of.
  const stored = new RowSample({
    rowsMax: indexes.length === 0 ? 0 : target * storedRowsPerTarget,
    bytesMax: bytesMax / 4,
    valueBytesMax: storedRowBytesMax,
    random,
    memory,
  });
  try {
    await readInto({ sample, stored }, table, columns, options);
    const detail = { target, bytesMax: keptBytesMax / (table.columns.length + indexes.length) };
    const described: ColumnStatistics[] = [];
    for (const [slot, column] of sample.rowCount === 0 ? [] : columns.entries()) {
      described.push(await inSteps(describeColumn(column, slot, sample, detail), pacer));
    }
    if (stored.rows.length > 0) {
      stored.rowCount = sample.rowCount;
      described.push(...(await inSteps(describeIndexes(table, stored, detail), pacer)));
    }
    return { rowCount: sample.rowCount, sampledRows: sample.rows.length, columns: described };
  } finally {
    sample.release();
    stored.release();
  }
}

async function readInto(
  { sample, stored }: { readonly sample: RowSample; readonly stored: RowSample },
  table: TableDescriptor,
  columns: readonly ColumnDescriptor[],
  { transaction, pacer }: AnalyzeOptions,
): Promise<void> {
  const codec = tableCodec(table);
  const decoder = codec.decoder(columns.map(({ id }) => id));
  const span = prefixSpan(codec.primary.prefix);
  const extractor = samplingExtractor(sample);
  await transaction.expectScans([span]);
  for (let rest: Span | undefined = span; rest !== undefined;) {
    const options = { rowsMax: pacer.readRows, isUnchecked: true, isLong: rest !== span };
    const chunk: ScanChunk = await transaction.scan(rest, { ...options, extractor });
    ({ rest } = chunk);
    for (const { lot, key, value } of drawnRowsOf(chunk, sample)) {
      sample.offer(lot, decoder.decode(key, value));
      if (stored.wants(lot)) stored.offer(lot, [Buffer.from(key), Buffer.from(value)]);
      const turn = pacer.paceAfter(rowTicks);
      if (turn !== undefined) await turn;
    }
    sample.rowCount += rowCountOf(chunk);
    const pause = pacer.pace();
    if (pause !== undefined) await pause;
  }
}
