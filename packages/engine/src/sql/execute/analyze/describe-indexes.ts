import { isSqlError } from "#base/errors.ts";
import { stepLength, type Steps } from "#base/steps.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { indexStatisticsId, type ColumnStatistics } from "#catalog/statistics.ts";
import { unpaced } from "#sql/execute/index-values.ts";
import { tableCodec, type IndexCodec } from "#sql/execute/row-codec.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { TermClass } from "#sql/types/index-terms.ts";
import { describeColumn, type Detail } from "./describe-column.ts";
import { keptValue, type RowSample, type SampledRow } from "./row-sample.ts";

/** Of one column of a GIN index. The rows behind those that had so many are left out. */
const countedTermsMax = 200_000;
/** A term that the sample has less often says too little of its share in the whole. */
const commonCountMin = 5;
/** With its share, as it is stored. */
const termBytes = 40;

/** The indexes whose keys are not the values of columns. One that is being built may fail on some rows. */
export function describedIndexes(table: TableDescriptor): readonly IndexDescriptor[] {
  return table.secondaryIndexes.filter(
    ({ expressions, method, isBuilding }) =>
      isBuilding !== true && (expressions !== undefined || method === "gin"),
  );
}

/** What a sample of stored rows, each a key and its value, says of the expressions of indexes and of the terms of GIN indexes. */
export function* describeIndexes(
  table: TableDescriptor,
  stored: Pick<RowSample, "rows" | "rowCount">,
  detail: Detail,
): Steps<readonly ColumnStatistics[]> {
  const described: ColumnStatistics[] = [];
  for (const index of describedIndexes(table)) {
    const codec = tableCodec(table).indexCodec(index.id);
    for (const [at, { slot, id, typeOid }] of codec.columns.entries()) {
      const columnId = indexStatisticsId(index, id);
      if (columnId === undefined || described.some((one) => one.columnId === columnId)) continue;
      const values = valuesAt(slot, table, codec, stored.rows);
      const terms = codec.terms?.columns[at]?.terms;
      const column = { id: columnId, type: { oid: typeOid } };
      const one = yield* terms === undefined
        ? describeExpression(column, values, stored, detail)
        : describeTerms(columnId, terms, values, detail);
      if (one !== undefined) described.push(one);
    }
  }
  return described;
}

/** Calls back with each value, until that returns false. */
type Values = (take: (value: Datum) => Steps<boolean>) => Steps<void>;

/** Of the rows that the index has. */
function valuesAt(
  slot: number,
  table: TableDescriptor,
  codec: IndexCodec,
  rows: readonly SampledRow[],
): Values {
  const decoder = tableCodec(table).decoder(table.columns.map(({ id }) => id));
  return function* (take) {
    for (const [key, value] of rows) {
      if (!(key instanceof Uint8Array && value instanceof Uint8Array)) continue;
      const row = decoder.decode(key, value);
      yield* codec.computed?.prepareSteps(row, unpaced) ?? [];
      const values = valuesOf(codec, row);
      if (values === undefined) yield;
      else if (!(yield* take(values[slot] ?? null))) return;
    }
  };
}

/** Statistics decide no result, so a row on which an expression fails is only left out. */
function valuesOf(codec: IndexCodec, row: Row): Row | undefined {
  try {
    return codec.valuesOf(row, unpaced);
  } catch (error) {
    if (isSqlError(error)) return undefined;
    throw error;
  }
}

function* describeExpression(
  column: Parameters<typeof describeColumn>[0],
  values: Values,
  stored: Pick<RowSample, "rows" | "rowCount">,
  detail: Detail,
): Steps<ColumnStatistics | undefined> {
  const rows: SampledRow[] = [];
  yield* values(function* (value) {
    rows.push([keptValue(value)]);
    yield;
    return true;
  });
  if (rows.length === 0) return undefined;
  const rowCount = Math.round((stored.rowCount * rows.length) / stored.rows.length);
  return yield* describeColumn(column, 0, { rows, rowCount }, detail);
}

function* describeTerms(
  columnId: number,
  terms: TermClass,
  values: Values,
  { target, bytesMax }: Detail,
): Steps<ColumnStatistics | undefined> {
  const counts = new Map<string, number>();
  let rowCount = 0;
  let termCount = 0;
  yield* values(function* (value) {
    const own = new Set<string>();
    for (const term of value === null ? [] : terms.termsIn(value)) {
      if (!own.has(term)) counts.set(term, (counts.get(term) ?? 0) + 1);
      own.add(term);
      if (++termCount % stepLength === 0) yield;
      if (termCount === countedTermsMax) break;
    }
    rowCount++;
    yield;
    return termCount < countedTermsMax;
  });
  if (rowCount === 0) return undefined;
  const frequent: (readonly [string, number])[] = [];
  let all = 0;
  for (const entry of counts) {
    all += entry[1];
    if (entry[1] >= commonCountMin) frequent.push(entry);
  }
  yield;
  const common = frequent
    .sort(([, one], [, other]) => other - one)
    .slice(0, Math.min(3 * target, bytesMax / termBytes));
  const others = all - common.reduce((sum, [, count]) => sum + count, 0);
  const otherCount = Math.max(1, others / Math.max(1, counts.size - common.length));
  return {
    columnId,
    typeOid: oids.bytea,
    nullShare: 0,
    averageBytes: 0,
    distinct: rowCount / otherCount,
    commonValues: common.map(([term]) => Buffer.from(term, "latin1")),
    commonShares: common.map(([, count]) => count / rowCount),
    bounds: [],
  };
}
