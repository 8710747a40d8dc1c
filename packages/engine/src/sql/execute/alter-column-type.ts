import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { changeColumn } from "#catalog/changed-table.ts";
import { readsColumn, indexesOf } from "#catalog/descriptor.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { AlterTableAction } from "#sql/bind/alter-table-statement.ts";
import { callsVolatile, hasEffects } from "#sql/bind/expression-walk.ts";
import type { Row } from "#sql/types/datum.ts";
import type { AlterTableOptions } from "./alter-table.ts";
import { compileScalar } from "./compile-plan.ts";
import type { DropOptions } from "./dependencies/drop-options.ts";
import { fieldReaders } from "./dependencies/field-readers.ts";
import { columnObject, relationObject, shownObject } from "./dependencies/schema-object.ts";
import { requireCheck, requireNoNulls } from "./existing-rows.ts";
import { validateForeignKey } from "./foreign-keys/validate-key.ts";
import { Frame } from "./frame.ts";
import { evaluateOne, type Compiled } from "./operator.ts";
import type { PlannedSuccessor } from "./rewrite/plan-successor.ts";
import { rewriteByJob } from "./rewrite/rewrite-by-job.ts";
import { alterSequence } from "./sequences/change-sequences.ts";
import { withNewIndexIds } from "./table-descriptors.ts";
import { rewriteTable, type Conversion } from "./table-rewrite.ts";
import { refuseRowHolders, refuseWrittenRows } from "./user-types/change-composites.ts";
import { viewOfColumn } from "./views/query-owners.ts";

/** Gives every row its values of the new types in one pass, and has all that speaks of the columns hold for them. */
export async function alterColumnTypes(
  before: TableDescriptor,
  actions: readonly (AlterTableAction & { readonly kind: "alterType" })[],
  options: AlterTableOptions,
): Promise<TableDescriptor> {
  const { run } = options;
  let typed = before;
  for (const action of actions) {
    await run.pacer.pace();
    typed = withType(typed, action, options);
  }
  const ids = new Set(actions.map(({ columnId }) => columnId));
  const rewritten = withNewIndexIds({
    ...typed,
    columns: typed.columns.map((one) =>
      ids.has(one.id) ? { ...one, missingValue: undefined } : one,
    ),
  });
  const [only] = actions.length === 1 ? actions : [];
  const planned = only && copiesWithType(before, rewritten, only, options);
  const copied = planned && (await rewriteByJob(before, planned, options));
  if (copied !== undefined) return copied;
  const values = new Map<number, Compiled>();
  for (const { columnId, value, sequenceRules: change } of actions) {
    const sequence = run.catalog.snapshot.identitySequenceOf(before.id, columnId);
    if (sequence !== undefined && change !== undefined) {
      await alterSequence({ kind: "alterSequence", sequence, change, notices: [] }, options);
    }
    if (value !== undefined) values.set(columnId, compileScalar(value));
  }
  if (values.size === 0) return run.catalog.putTable(typed);

  const bySlot = before.columns.map(({ id }) => values.get(id));
  const frame = new Frame(run, undefined, []);
  const convert = async (row: Row): Promise<Row> => {
    const converted = [...row];
    for (const [slot, value] of bySlot.entries()) {
      if (value !== undefined) converted[slot] = await evaluateOne(value, row, frame);
    }
    return converted;
  };
  const unsteadyIds = actions.filter((action) => !isSteady(action)).map(({ columnId }) => columnId);
  const hasSteadyKey = !before.primaryIndex.columnIds.some((id) => unsteadyIds.includes(id));
  const follows = unsteadyIds.length === 0 ? "row" : hasSteadyKey ? "key" : "nothing";
  const isEffective = actions.some(({ value }) => value !== undefined && hasEffects(value));
  const conversion = { convert, follows, hasEffects: isEffective } as const;
  const isCarried = follows === "nothing" && (await run.unlocked?.admit(before, run)) === true;
  const table = isCarried
    ? await rewriteUnderNewKeys(
        before,
        rewritten,
        { ...conversion, columnIds: [...values.keys()] },
        options,
      )
    : await rewriteTable(before, rewritten, conversion, options);
  for (const columnId of values.keys()) {
    await run.pacer.pace();
    await requireConstraints(table, columnId, options);
  }
  return table;
}

/**
 * Nothing says which key the copy of a changed row has got by chance. So beside writers it takes two steps: the rows get their new
 * values in further columns under the old key, and then move.
 */
async function rewriteUnderNewKeys(
  before: TableDescriptor,
  after: TableDescriptor,
  { columnIds, ...conversion }: Conversion & { readonly columnIds: readonly number[] },
  options: AlterTableOptions,
): Promise<TableDescriptor> {
  const slots = before.columns.flatMap(({ id }, slot) => (columnIds.includes(id) ? slot : []));
  const carriers = after.columns
    .filter(({ id }) => columnIds.includes(id))
    .map((column, at) => ({ ...column, id: before.nextColumnId + at }));
  const columns = [...before.columns, ...carriers];
  const carry = async (row: Row): Promise<Row> => {
    const converted = await conversion.convert(row);
    return [...row, ...slots.map((slot) => converted[slot] ?? null)];
  };
  const carrying = await rewriteTable(
    before,
    withNewIndexIds({ ...before, columns, secondaryIndexes: [] }),
    { ...conversion, convert: carry, follows: "key" },
    options,
  );
  const { length } = before.columns;
  const move = (row: Row): Row => {
    const moved = row.slice(0, length);
    for (const [at, slot] of slots.entries()) moved[slot] = row[length + at] ?? null;
    return moved;
  };
  return rewriteTable(carrying, after, { convert: move, follows: "row" }, options);
}

/** Whether a row gets the same value however often it is converted. */
function isSteady({
  value,
  conversion,
}: AlterTableAction & { readonly kind: "alterType" }): boolean {
  return value === undefined || (conversion !== undefined && !callsVolatile(value));
}

/** The descriptor alone. Throws where something needs the column as it is. */
export function withType(
  before: TableDescriptor,
  action: AlterTableAction & { readonly kind: "alterType" },
  options: DropOptions,
): TableDescriptor {
  refuseUnderView(before, action.columnId, options);
  if (action.refusal !== undefined) throw action.refusal;
  refuseRowHolders(options.run.catalog.snapshot, before);
  refuseWrittenRows(options.run.catalog.snapshot, before);
  const { columnId, type, checks, secondaryIndexes } = action;
  return {
    ...changeColumn(before, columnId, {
      type: { oid: type.type.oid, typmod: type.typmod },
      domain: type.domain,
    }),
    checks,
    secondaryIndexes: before.secondaryIndexes.map((index) => {
      const now = secondaryIndexes.find(({ name }) => name === index.name);
      if (now === undefined) return index;
      const { columnIds, expressions, predicate } = now;
      return { ...index, columnIds, expressions, predicate };
    }),
  };
}

/** Undefined: the statement has to give every row its new value. */
export function copiesWithType(
  before: TableDescriptor,
  table: TableDescriptor,
  { columnId, conversion, sequenceRules }: AlterTableAction & { readonly kind: "alterType" },
  { run: { catalog } }: DropOptions,
): PlannedSuccessor | undefined {
  if (conversion === undefined) return undefined;
  const { keepsValues = false } = conversion;
  const sequence = catalog.snapshot.identitySequenceOf(before.id, columnId);
  const newKeys = indexesOf(table).filter(
    (index) => index.unique && !keepsValues && readsColumn(index, columnId),
  );
  return {
    table,
    conversions: [conversion],
    newKeyOids: newKeys.map(({ oid }) => oid),
    ...(sequence &&
      sequenceRules &&
      // The numbers that a sequence has given out may be too large for a smaller type.
      (keepsValues
        ? { sequence: { id: sequence.id, ...sequenceRules } }
        : { sequenceChanges: [{ kind: "alter", id: sequence.id, rules: sequenceRules }] })),
  };
}

/** 0A000: the columns of views keep their types. */
function refuseUnderView(table: TableDescriptor, columnId: number, options: DropOptions): void {
  const name = table.columns.find(({ id }) => id === columnId)?.name ?? "";
  const { catalog, context } = options.run;
  const owner = viewOfColumn(catalog.snapshot, table.id, columnId);
  const [reader] =
    owner === undefined
      ? fieldReaders(catalog.snapshot, context, columnObject(table.id, columnId)).filter(
          ({ kind }) => kind === "relation",
        )
      : [relationObject(owner.view.id)];
  if (reader === undefined) return;
  const shown = shownObject(reader, catalog.snapshot, context.catalog);
  throw new SqlError(
    "feature_not_supported",
    "cannot alter type of a column used by a view or rule",
    { detail: `rule _RETURN on ${shown} depends on column "${name}"` },
  );
}

/** As if each constraint on the column had just been added. */
async function requireConstraints(
  table: TableDescriptor,
  columnId: number,
  { run, bindStored }: AlterTableOptions,
): Promise<void> {
  const column = table.columns.find(({ id }) => id === columnId);
  assert(column !== undefined, `table ${table.name} has no column ${columnId}`);
  if (column.notNull) await requireNoNulls(table, column, run);
  const { checks: bound } = await bindStored(table);
  for (const { name, columnIds, validated } of table.checks) {
    const check = bound.find((one) => one.name === name);
    if (check === undefined || validated === false || !columnIds.includes(columnId)) continue;
    await requireCheck(table, name, check.condition, run);
  }
  for (const key of table.foreignKeys ?? []) {
    if (key.validated && key.columnIds.includes(columnId)) {
      await validateForeignKey(run, table, key.name);
    }
  }
  for (const { child, key } of run.catalog.snapshot.referrersOf(table.id)) {
    if (key.validated && key.parentColumnIds.includes(columnId)) {
      await validateForeignKey(run, child, key.name);
    }
  }
}
