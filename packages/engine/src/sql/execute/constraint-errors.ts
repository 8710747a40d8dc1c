import { SqlError } from "#base/errors.ts";
import type { ColumnDescriptor, IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { indexPartText } from "#sql/bind/index-text.ts";
import type { Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { textExcerpt } from "#sql/types/text-excerpt.ts";
import { formatText } from "#sql/types/text-format.ts";
import { nameTypesInSql } from "#sql/types/type-names.ts";
import { tableCodec } from "./row-codec.ts";
import type { StatementRun } from "./statement-run.ts";

/** Longest value that a failing row shows, as in PostgreSQL. */
const shownBytesMax = 64;

export function uniqueViolation(
  table: TableDescriptor,
  index: IndexDescriptor,
  row: Row,
  run: StatementRun,
): SqlError {
  return new SqlError(
    "unique_violation",
    `duplicate key value violates unique constraint "${index.name}"`,
    {
      detail: `Key ${keyText(table, index, row, run)} already exists.`,
      schema: table.schemaName,
      table: table.name,
      constraint: index.name,
    },
  );
}

/** `(a, lower(b))=(1, x)` for a row of the table. */
export function keyText(
  table: TableDescriptor,
  index: IndexDescriptor,
  row: Row,
  run: StatementRun,
): string {
  const codec = tableCodec(table).indexCodec(index.id);
  const values = codec.valuesOf(row, run) ?? row;
  const names = codec.columns.map((_, at) =>
    nameTypesInSql(indexPartText(table, index, at, true), run.context),
  );
  const texts = codec.columns.map(({ slot, typeOid }) => {
    const datum = values[slot] ?? null;
    return datum === null ? "null" : formatText(typeOid, datum, run.context);
  });
  return `(${names.join(", ")})=(${texts.join(", ")})`;
}

export function notNullViolation(
  table: TableDescriptor,
  column: ColumnDescriptor,
  row: Row,
  context: InputContext,
): SqlError {
  return new SqlError(
    "not_null_violation",
    `null value in column "${column.name}" of relation "${table.name}" violates not-null constraint`,
    {
      detail: failingRow(table, row, context),
      schema: table.schemaName,
      table: table.name,
      column: column.name,
    },
  );
}

export function checkViolation(
  table: TableDescriptor,
  constraint: string,
  row: Row,
  context: InputContext,
): SqlError {
  return new SqlError(
    "check_violation",
    `new row for relation "${table.name}" violates check constraint "${constraint}"`,
    {
      detail: failingRow(table, row, context),
      schema: table.schemaName,
      table: table.name,
      constraint,
    },
  );
}

export function viewCheckViolation(
  table: TableDescriptor,
  view: string,
  row: Row,
  context: InputContext,
): SqlError {
  return new SqlError(
    "with_check_option_violation",
    `new row violates check option for view "${view}"`,
    { detail: failingRow(table, row, context) },
  );
}

function failingRow(table: TableDescriptor, row: Row, context: InputContext): string {
  const values: string[] = [];
  for (const [slot, column] of table.columns.entries()) {
    if (column.hidden) continue;
    const datum = row[slot] ?? null;
    values.push(
      datum === null ? "null" : textExcerpt(column.type.oid, datum, context, shownBytesMax),
    );
  }
  return `Failing row contains (${values.join(", ")}).`;
}
