import { SqlError } from "#base/errors.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { Row } from "#sql/types/datum.ts";
import { compileScalar } from "./compile-plan.ts";
import { Frame } from "./frame.ts";
import { evaluateOne } from "./operator.ts";
import type { StatementRun } from "./statement-run.ts";
import { containsNulls } from "./table-rewrite.ts";
import { passOver, type PassWork } from "./table-rows.ts";

/** Throws when one of these rows, which are older than a constraint, does not satisfy it. */
export type RowCheck = (rows: readonly { readonly row: Row }[]) => Promise<void> | void;

/** 23502 when a row has no value in the column. */
export function noNullsCheck(table: TableDescriptor, column: ColumnDescriptor): RowCheck {
  const slot = table.columns.findIndex((one) => one.id === column.id);
  return (rows) => {
    if (rows.some(({ row }) => (row[slot] ?? null) === null)) {
      throw containsNulls(table, column.name);
    }
  };
}

/** 23514 when a row does not satisfy the check. */
export function conditionCheck(
  table: TableDescriptor,
  name: string,
  condition: Expression,
  run: StatementRun,
): RowCheck {
  const compiled = compileScalar(condition);
  const frame = new Frame(run, undefined, []);
  return async (rows) => {
    for (const { row } of rows) {
      if ((await evaluateOne(compiled, row, frame)) !== false) continue;
      throw violatedCheck(table, name);
    }
  };
}

export function violatedCheck(table: TableDescriptor, name: string): SqlError {
  return new SqlError(
    "check_violation",
    `check constraint "${name}" of relation "${table.name}" is violated by some row`,
    { schema: table.schemaName, table: table.name, constraint: name },
  );
}

/** Has all rows of the table checked, also those that others write until the commit. */
export async function checkRows(
  table: TableDescriptor,
  check: RowCheck,
  run: StatementRun,
): Promise<void> {
  const isUnlocked = await run.unlocked?.admit(table, run);
  const take: PassWork["take"] = async (rows, done) => {
    await check(rows);
    for (const last of rows.slice(-1)) done(last);
  };
  await passOver(table, { take }, run);
  if (isUnlocked !== true) return;
  run.unlocked?.follow(table, async (changes) => {
    for await (const rows of changes.rows("after", table)) await check(rows);
  });
}

export function requireNoNulls(
  table: TableDescriptor,
  column: ColumnDescriptor,
  run: StatementRun,
): Promise<void> {
  return checkRows(table, noNullsCheck(table, column), run);
}

export function requireCheck(
  table: TableDescriptor,
  name: string,
  condition: Expression,
  run: StatementRun,
): Promise<void> {
  return checkRows(table, conditionCheck(table, name, condition, run), run);
}
