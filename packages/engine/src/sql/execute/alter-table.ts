import { assert, unreachable } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { hasHiddenKey, indexesOf } from "#catalog/descriptor.ts";
import type {
  ColumnDescriptor,
  ForeignKeyDescriptor,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import { changeColumn, changeForeignKey } from "#catalog/changed-table.ts";
import { constraintsOf } from "#catalog/table-constraints.ts";
import { tableAfter } from "#sql/bind/alter-order.ts";
import { columnsWithNames } from "#sql/bind/generated-column.ts";
import { callsVolatile, hasEffects } from "#sql/bind/expression-walk.ts";
import { indexesWithNames } from "#sql/bind/changed-indexes.ts";
import type { AlterTableAction, AlterTableStatement } from "#sql/bind/alter-table-statement.ts";
import { checksWithNames } from "#sql/bind/stored-expression.ts";
import type { ForeignKeyDefinition } from "#sql/bind/table-elements.ts";
import type { BoundTableExpressions } from "#sql/bind/table-expressions.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { alterColumnTypes } from "./alter-column-type.ts";
import { compileScalar } from "./compile-plan.ts";
import { dropIdentitySequence } from "./dependencies/drop-dependents.ts";
import { dropObjects } from "./dependencies/drop-objects.ts";
import { requireRenamable } from "./dependencies/field-readers.ts";
import { columnObject, type SchemaObject } from "./dependencies/schema-object.ts";
import { putForeignKey, requireReferableTypes } from "./foreign-keys/define-key.ts";
import { validateForeignKey } from "./foreign-keys/validate-key.ts";
import { requireCheck, requireNoNulls } from "./existing-rows.ts";
import { Frame } from "./frame.ts";
import { GeneratedColumns } from "./generated-columns.ts";
import { evaluateOne } from "./operator.ts";
import { encodeMissing } from "./row-codec.ts";
import { alterSequence, numberColumns } from "./sequences/change-sequences.ts";
import { changeByJob } from "./rewrite/change-by-job.ts";
import { dropsPrimaryKey } from "./rewrite/plan-changes.ts";
import { rewriteByJob, withNewKey } from "./rewrite/rewrite-by-job.ts";
import { putWithNewIndex, takeOids } from "./schema-change.ts";
import type { SchemaChangeOptions } from "./schema-change.ts";
import {
  withCheck,
  withColumn,
  withNewIndexIds,
  withPrimaryKey,
  withUnique,
} from "./table-descriptors.ts";
import type { OidSource } from "./table-descriptors.ts";
import { refuseRowHolders } from "./user-types/change-composites.ts";
import { requireDomain } from "./user-types/domain-rules.ts";
import { containsNulls, fillLastIndex, rewriteTable, type Conversion } from "./table-rewrite.ts";
import { hasRows } from "./table-rows.ts";

export interface AlterTableOptions extends SchemaChangeOptions {
  /** The defaults and checks of a table version. */
  readonly bindStored: (table: TableDescriptor) => Promise<BoundTableExpressions>;
}

/** Runs the actions in order, each on what the one before left. */
export async function alterTable(
  statement: AlterTableStatement,
  options: AlterTableOptions,
): Promise<void> {
  for (const message of statement.notices) options.notice(message);
  let { table } = statement;
  if (table === undefined) return;
  await requireTypesOfKeys(table, statement.actions, options);
  const actions = withoutNeedless(table, statement.actions);
  const isOne = isOneChange(actions) && !dropsPrimaryKey(table, actions);
  if (!isOne && (await changeByJob(table, actions, options))) return;
  // A job for one of the changes would commit what those before it have done.
  const rest = isOne ? options : { ...options, jobs: undefined };
  const retyped = actions.filter((action) => action.kind === "alterType");
  for (const action of actions) {
    await options.run.pacer.pace();
    if (action.kind !== "alterType") table = await apply(table, action, rest);
    else if (action === retyped[0]) table = await alterColumnTypes(table, retyped, rest);
  }
}

/** As in PostgreSQL, foreign keys are looked at when all columns have their new types, and before any row is. */
async function requireTypesOfKeys(
  before: TableDescriptor,
  actions: readonly AlterTableAction[],
  { run }: SchemaChangeOptions,
): Promise<void> {
  const ids = actions.flatMap((action) => (action.kind === "alterType" ? action.columnId : []));
  if (ids.length === 0) return;
  const end = actions.findLastIndex(({ kind }) => kind === "alterType") + 1;
  let typed = before;
  for (const action of actions.slice(0, end)) {
    await run.pacer.pace();
    typed = tableAfter(typed, action);
  }
  requireReferableTypes(run.catalog.snapshot, typed, ids);
}

/** A deferrable primary key comes with SET NOT NULL for each of its columns. Where they are so already, it is one change. */
function withoutNeedless(
  table: TableDescriptor,
  actions: readonly AlterTableAction[],
): readonly AlterTableAction[] {
  const filled = table.columns.filter((one) => one.notNull && !one.isCheckingNulls);
  const ids = new Set(filled.map(({ id }) => id));
  const left = actions.filter((one) => one.kind !== "setNotNull" || !ids.has(one.columnId));
  return left.length === 1 && left[0]?.kind === "addUnique" ? left : actions;
}

/** A column with constraints other than NOT NULL is several. */
function isOneChange([action, ...others]: readonly AlterTableAction[]): boolean {
  if (action?.kind !== "addColumn" || others.length > 0) return others.length === 0;
  const { unique, primaryKey, checks, foreignKeys } = action;
  return (unique ?? primaryKey) === undefined && checks.length + foreignKeys.length === 0;
}

async function apply(
  table: TableDescriptor,
  action: Exclude<AlterTableAction, { readonly kind: "alterType" }>,
  options: AlterTableOptions,
): Promise<TableDescriptor> {
  const { catalog } = options.run;
  switch (action.kind) {
    case "addColumn":
      return addColumn(table, action, options);
    case "dropColumn":
      return dropPart(columnObject(table.id, action.columnId), action.cascade, options);
    case "renameColumn":
      requireRenamable(options, columnObject(table.id, action.columnId));
      return catalog.putTable(await renameColumn(table, action, options));
    case "renameTable":
      return catalog.putTable({ ...table, name: action.name });
    case "renameIndex":
      return catalog.putTable(renameIndex(table, action.indexId, action.name));
    case "renameConstraint":
      return catalog.putTable(renameConstraint(table, action.from, action.to));
    case "setDefault":
      return catalog.putTable(
        changeColumn(table, action.columnId, { defaultSql: action.defaultSql }),
      );
    case "dropDefault":
      return catalog.putTable(changeColumn(table, action.columnId, { defaultSql: undefined }));
    case "addIdentity": {
      const { name } = requireColumn(table, action.columnId);
      const { numbering } = action;
      return catalog.putTable(await numberColumns(table, [{ name, numbering }], options.run));
    }
    case "setIdentity": {
      const { columnId, identity, rules, restart } = action;
      const sequence = catalog.snapshot.identitySequenceOf(table.id, columnId);
      await alterSequence(
        { kind: "alterSequence", sequence, change: rules, restart, notices: [] },
        options,
      );
      return catalog.putTable(changeColumn(table, columnId, { identity }));
    }
    case "dropIdentity": {
      const sequence = catalog.snapshot.identitySequenceOf(table.id, action.columnId);
      if (sequence !== undefined) dropIdentitySequence(options, sequence);
      const without = { identity: undefined, defaultSql: undefined };
      return catalog.putTable(changeColumn(table, action.columnId, without));
    }
    case "dropExpression":
      return catalog.putTable(changeColumn(table, action.columnId, { generated: undefined }));
    case "setNotNull": {
      const { jobs, run } = options;
      const { columnId } = action;
      const column = requireColumn(table, columnId);
      const changed = changeColumn(table, columnId, { notNull: true, isCheckingNulls: undefined });
      if (jobs !== undefined && !column.notNull && (await jobs.suit(table))) {
        const checking = changeColumn(changed, columnId, { isCheckingNulls: true });
        await jobs.checkRows(checking, { kind: "notNull", columnId });
        return changed;
      }
      await requireNoNulls(table, column, run);
      return catalog.putTable(changed);
    }
    case "dropNotNull": {
      const without = { notNull: false, isCheckingNulls: undefined };
      return catalog.putTable(changeColumn(table, action.columnId, without));
    }
    case "addUnique": {
      const nextOid = await takeOids(options.run, 2);
      const replaced = table.secondaryIndexes.find(({ oid }) => oid === action.key.replacesOid);
      const changed = withUnique(table, action.key, nextOid);
      if (replaced === undefined) return putWithNewIndex(changed, options);
      // A job that fails could not bring the replaced index back.
      catalog.addGarbage(table.id, replaced.id);
      return fillLastIndex(changed, options);
    }
    case "adoptIndex": {
      const nextOid = await takeOids(options.run, 1);
      const { indexOid, name } = action;
      const secondaryIndexes = table.secondaryIndexes.map((index) =>
        index.oid === indexOid
          ? { ...index, name, isConstraint: true, constraintOid: nextOid() }
          : index,
      );
      return catalog.putTable({ ...table, secondaryIndexes });
    }
    case "addPrimaryKey": {
      const keyed = withPrimaryKey(table, action.key, await takeOids(options.run, 2));
      return (
        (await rewriteByJob(table, withNewKey(keyed), options)) ??
        rewriteTable(table, keyed, rekeying, options)
      );
    }
    case "distributeKey": {
      const { hashBuckets } = action;
      const primaryIndex = { ...table.primaryIndex, hashBuckets };
      const spread = withNewIndexIds({ ...table, primaryIndex });
      const planned = { table: spread, conversions: [], newKeyOids: [] };
      return (
        (await rewriteByJob(table, planned, options)) ??
        rewriteTable(table, spread, { convert: (row) => row, follows: "row" }, options)
      );
    }
    case "addCheck": {
      const { jobs } = options;
      const nextOid = await takeOids(options.run, 1);
      const changed = withCheck(table, action.check, nextOid);
      if (action.check.validated === false) return catalog.putTable(changed);
      const check = changed.checks.at(-1);
      if (jobs !== undefined && check !== undefined && (await jobs.suit(table))) {
        const checks = [...table.checks, { ...check, isChecking: true as const }];
        await jobs.checkRows({ ...changed, checks }, { kind: "check", oid: check.oid });
        return changed;
      }
      await requireCheck(table, action.check.name, action.condition, options.run);
      return catalog.putTable(changed);
    }
    case "validateCheck": {
      const { name } = action;
      const oid = table.checks.find((one) => one.name === name)?.oid ?? 0;
      if (options.jobs !== undefined && (await options.jobs.suit(table))) {
        await options.jobs.checkRows(table, { kind: "check", oid });
        return table;
      }
      const known = (await options.bindStored(table)).checks.find((one) => one.name === name);
      assert(known !== undefined, `table ${table.name} has no check ${name}`);
      await requireCheck(table, name, known.condition, options.run);
      const checks = table.checks.map((one) =>
        one.name === name ? { ...one, validated: undefined } : one,
      );
      return catalog.putTable({ ...table, checks });
    }
    case "addForeignKey": {
      const nextOid = await takeOids(options.run, 1);
      return addForeignKey(table, action.foreignKey, nextOid, options);
    }
    case "validateForeignKey":
      if (options.jobs !== undefined && (await options.jobs.suit(table))) {
        const { oid } = requireForeignKey(table, action.name);
        await options.jobs.checkRows(table, { kind: "foreignKey", oid, isNew: false });
        return table;
      }
      await validateForeignKey(options.run, table, action.name);
      return catalog.putTable(changeForeignKey(table, action.name, { validated: true }));
    case "deferForeignKey": {
      const { name, deferrable, initiallyDeferred } = action;
      return catalog.putTable(changeForeignKey(table, name, { deferrable, initiallyDeferred }));
    }
    case "dropConstraint": {
      const id = constraintsOf(table).find(({ name }) => name === action.name)?.oid;
      // The CASCADE of an earlier action may have taken it.
      if (id === undefined) return table;
      return dropPart({ kind: "constraint", ownerId: table.id, id }, action.cascade, options);
    }
    case "setSchema": {
      const schema = catalog.snapshot.findSchema(action.schema);
      assert(schema !== undefined, `schema ${action.schema} was not checked by the binder`);
      const place = { schemaId: schema.id, schemaName: schema.name };
      for (const sequence of catalog.snapshot.sequencesOf(table.id)) {
        catalog.putSequence({ ...sequence, ...place });
      }
      return catalog.putTable({ ...table, ...place });
    }
    case "setLogged":
      return catalog.putTable({ ...table, isUnlogged: action.isLogged ? undefined : true });
    case "checkForeignKeys":
      return catalog.putTable({
        ...table,
        ignoresForeignKeys: action.enabled ? undefined : true,
      });
    case "setOwner":
      return catalog.putTable({ ...table, owner: action.owner });
    default:
      return unreachable(action);
  }
}

function requireForeignKey(table: TableDescriptor, name: string): ForeignKeyDescriptor {
  const key = table.foreignKeys?.find((one) => one.name === name);
  assert(key !== undefined, `table ${table.name} has no foreign key ${name}`);
  return key;
}

function requireColumn(table: TableDescriptor, columnId: number): ColumnDescriptor {
  const column = table.columns.find((one) => one.id === columnId);
  assert(column !== undefined, `table ${table.name} has no column ${columnId}`);
  return column;
}

/** Removes the hidden row id, which is the last column. */
const rekeying: Conversion = { convert: (row) => row.slice(0, -1), follows: "row" };

async function addColumn(
  before: TableDescriptor,
  action: AlterTableAction & { readonly kind: "addColumn" },
  options: AlterTableOptions,
): Promise<TableDescriptor> {
  const { run } = options;
  const { column } = action;
  const frame = new Frame(run, undefined, []);
  let table = withColumn(before, column, undefined);
  let { defaultValue } = column;
  if (column.numbering !== undefined) {
    table = await numberColumns(table, [column], run);
    defaultValue = (await options.bindStored(table)).defaults.get(lastVisible(table).id);
  }
  const { domain } = column.type;
  if (domain !== undefined && column.generated === undefined) {
    defaultValue ??= (await options.bindStored(table)).defaults.get(lastVisible(table).id);
  }
  const value = defaultValue === undefined ? undefined : compileScalar(defaultValue);
  const givesValues = value !== undefined || column.generated !== undefined;
  if (givesValues) refuseRowHolders(run.catalog.snapshot, before);
  if (column.generated !== undefined) {
    table = await addGenerated(before, withNewIndexIds(table), options);
  } else if (value !== undefined && defaultValue !== undefined && callsVolatile(defaultValue)) {
    // Every row gets a value of its own.
    const filled = withNewIndexIds(table);
    const isHidden = hasHiddenKey(before);
    const defaultedColumnIds = [lastVisible(table).id];
    const planned = { table: filled, conversions: [], newKeyOids: [], defaultedColumnIds };
    const copied = await rewriteByJob(before, planned, options);
    if (copied !== undefined) return copied;
    const convert = async (row: Row): Promise<Row> => {
      // Each row is new to the expression, which may have to wait for its value.
      const added = await evaluateOne(value, [], frame);
      if (domain !== undefined) await requireDomain(domain, added, run);
      return isHidden ? [...row.slice(0, -1), added, ...row.slice(-1)] : [...row, added];
    };
    const conversion = { convert, follows: "key", hasEffects: hasEffects(defaultValue) } as const;
    table = await rewriteTable(before, filled, conversion, options);
    if (column.notNull) await requireNoNulls(table, lastVisible(table), run);
  } else {
    const missing: Datum = value === undefined ? null : await evaluateOne(value, [], frame);
    if (domain !== undefined && (await hasRows(before, run)))
      await requireDomain(domain, missing, run);
    if (missing === null && column.notNull && (await hasRows(before, run))) {
      throw containsNulls(before, column.name);
    }
    table = run.catalog.putTable(
      withColumn(before, column, encodeMissing(column.type.type.oid, missing)),
    );
  }
  if (action.unique !== undefined) {
    const nextOid = await takeOids(run, 2);
    table = await putWithNewIndex(withUnique(table, action.unique, nextOid), options);
  }
  if (action.primaryKey !== undefined) {
    const nextOid = await takeOids(run, 2);
    table = await rewriteTable(
      table,
      withPrimaryKey(table, action.primaryKey, nextOid),
      rekeying,
      options,
    );
  }
  table = await addChecks(table, action.checks, options);
  for (const foreignKey of action.foreignKeys) {
    const nextOid = await takeOids(run, 1);
    table = putForeignKey(run, table, foreignKey, nextOid);
    // Without a default, all rows have null there, which refers to nothing.
    if (!givesValues || !foreignKey.validated) continue;
    const areAlike = defaultValue !== undefined && !callsVolatile(defaultValue);
    await validateForeignKey(run, table, foreignKey.name, { areAlike });
  }
  return table;
}

/** Every row gets the value that follows from it. */
async function addGenerated(
  before: TableDescriptor,
  changed: TableDescriptor,
  options: AlterTableOptions,
): Promise<TableDescriptor> {
  const { run } = options;
  const planned = { table: changed, conversions: [], newKeyOids: [] };
  const copied = await rewriteByJob(before, planned, options);
  if (copied !== undefined) return copied;
  const slot = changed.columns.findIndex(({ id }) => id === lastVisible(changed).id);
  const generated = GeneratedColumns.of(changed);
  const fill = (row: Row): Row | Promise<Row> => {
    const filled = row.toSpliced(slot, 0, null);
    return generated?.fillInSteps(filled, run)?.then(() => filled) ?? filled;
  };
  const table = await rewriteTable(before, changed, { convert: fill, follows: "row" }, options);
  if (lastVisible(table).notNull) await requireNoNulls(table, lastVisible(table), run);
  return table;
}

async function addForeignKey(
  before: TableDescriptor,
  foreignKey: ForeignKeyDefinition,
  nextOid: OidSource,
  { run, jobs }: SchemaChangeOptions,
): Promise<TableDescriptor> {
  if (foreignKey.validated && jobs !== undefined && (await jobs.suit(before))) {
    const open = putForeignKey(run, before, { ...foreignKey, validated: false }, nextOid);
    const { oid } = requireForeignKey(open, foreignKey.name);
    const checking =
      jobs.clusterVersion < 6
        ? open
        : changeForeignKey(open, foreignKey.name, { isChecking: true });
    await jobs.checkRows(checking, { kind: "foreignKey", oid, isNew: true });
    return open;
  }
  const table = putForeignKey(run, before, foreignKey, nextOid);
  if (foreignKey.validated) await validateForeignKey(run, table, foreignKey.name);
  return table;
}

async function addChecks(
  before: TableDescriptor,
  checks: (AlterTableAction & { readonly kind: "addColumn" })["checks"],
  options: AlterTableOptions,
): Promise<TableDescriptor> {
  let table = before;
  for (const check of checks) {
    const nextOid = await takeOids(options.run, 1);
    table = options.run.catalog.putTable(withCheck(table, check, nextOid));
    const bound = (await options.bindStored(table)).checks.find((one) => one.name === check.name);
    assert(bound !== undefined, `check ${check.name} was just added`);
    await requireCheck(table, check.name, bound.condition, options.run);
  }
  return table;
}

function lastVisible(table: TableDescriptor): ColumnDescriptor {
  const column = table.columns.filter((one) => !one.hidden).at(-1);
  assert(column !== undefined, "a column was added");
  return column;
}

async function renameColumn(
  table: TableDescriptor,
  { columnId, name }: AlterTableAction & { readonly kind: "renameColumn" },
  { bindStored }: AlterTableOptions,
): Promise<TableDescriptor> {
  const { checks } = await bindStored(table);
  const renamed = changeColumn(table, columnId, { name });
  return {
    ...renamed,
    columns: columnsWithNames(table, renamed),
    secondaryIndexes: indexesWithNames(table, renamed),
    checks: checksWithNames(renamed, columnId, checks),
  };
}

/** The constraint of an index has its name, and gets the new one too. */
function renameIndex(table: TableDescriptor, id: number, name: string): TableDescriptor {
  const index = indexesOf(table).find((one) => one.id === id);
  assert(index !== undefined, `table ${table.name} has no index ${id}`);
  if (index.isConstraint) return renameConstraint(table, index.name, name);
  const secondaryIndexes = table.secondaryIndexes.map((one) =>
    one.id === id ? { ...one, name } : one,
  );
  return { ...table, secondaryIndexes };
}

function renameConstraint(table: TableDescriptor, from: string, to: string): TableDescriptor {
  const names = constraintsOf(table).map(({ name }) => name);
  if (names.includes(from) && names.includes(to)) {
    throw new SqlError(
      "duplicate_object",
      `constraint "${to}" for relation "${table.name}" already exists`,
    );
  }
  if (!names.includes(from)) {
    throw new SqlError(
      "undefined_object",
      `constraint "${from}" for table "${table.name}" does not exist`,
    );
  }
  const rename = <Named extends { readonly name: string }>(one: Named): Named =>
    one.name === from ? { ...one, name: to } : one;
  return {
    ...table,
    checks: table.checks.map(rename),
    foreignKeys: table.foreignKeys?.map(rename),
    primaryIndex: rename(table.primaryIndex),
    secondaryIndexes: table.secondaryIndexes.map((one) => (one.isConstraint ? rename(one) : one)),
  };
}

async function dropPart(
  part: SchemaObject,
  cascade: boolean,
  options: SchemaChangeOptions,
): Promise<TableDescriptor> {
  await dropObjects([part], cascade, options);
  const table = options.run.catalog.snapshot.findTableById(part.ownerId);
  assert(table !== undefined, "no table goes with a part of itself");
  return table;
}
