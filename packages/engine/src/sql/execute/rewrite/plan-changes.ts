import { assert } from "#base/assert.ts";
import { hiddenRowId } from "#catalog/builtin-objects.ts";
import {
  changeColumn,
  changeForeignKey,
  generatedFrom,
  withoutColumn,
  withoutIndex,
} from "#catalog/changed-table.ts";
import { hasHiddenKey, indexesOf, readsColumn } from "#catalog/descriptor.ts";
import type {
  ColumnConversion,
  ColumnDescriptor,
  SequenceChange,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import type { SequenceDescriptor } from "#catalog/sequence.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { openColumnIds } from "#catalog/successor.ts";
import type { AlterTableAction } from "#sql/bind/alter-table-statement.ts";
import { defaultConversion } from "#sql/bind/copied-rows.ts";
import { callsVolatile } from "#sql/bind/expression-walk.ts";
import type {
  CheckDefinition,
  ColumnDefinition,
  ForeignKeyDefinition,
  KeyDefinition,
} from "#sql/bind/table-elements.ts";
import { copiesWithType, withType } from "#sql/execute/alter-column-type.ts";
import { compileScalar } from "#sql/execute/compile-plan.ts";
import {
  dropDependents,
  dropIdentitySequence,
  keyObject,
} from "#sql/execute/dependencies/drop-dependents.ts";
import type { DropOptions } from "#sql/execute/dependencies/drop-options.ts";
import { columnObject, type SchemaObject } from "#sql/execute/dependencies/schema-object.ts";
import { foreignKeyOf } from "#sql/execute/foreign-keys/define-key.ts";
import { Frame } from "#sql/execute/frame.ts";
import { evaluateOne } from "#sql/execute/operator.ts";
import { encodeMissing } from "#sql/execute/row-codec.ts";
import { takeOids, type SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { planNumbering } from "#sql/execute/sequences/change-sequences.ts";
import {
  withCheck,
  withColumn,
  withNewIndexIds,
  withPrimaryKey,
  withUnique,
} from "#sql/execute/table-descriptors.ts";
import { containsNulls } from "#sql/execute/table-rewrite.ts";
import { columnsHolding } from "#sql/execute/user-types/composite-values.ts";
import { domainsBelow, requireDomain } from "#sql/execute/user-types/domain-rules.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import type { PlannedSuccessor } from "./plan-successor.ts";
import { TrialCatalog } from "./trial-catalog.ts";

type Action<Kind> = AlterTableAction & { readonly kind: Kind };

/** Whether the action has to look at each row that is there. */
export function readsRows(action: AlterTableAction): boolean {
  switch (action.kind) {
    case "addColumn": {
      const { column, unique, primaryKey, checks } = action;
      const hasOwnValues = column.numbering ?? column.generated ?? unique ?? primaryKey;
      return hasOwnValues !== undefined || checks.length > 0 || hasVolatileDefault(column);
    }
    case "alterType":
      return action.value !== undefined;
    case "addCheck":
      return action.check.validated !== false;
    case "addForeignKey":
      return action.foreignKey.validated;
    case "setNotNull":
    case "addUnique":
    case "addPrimaryKey":
    case "distributeKey":
    case "validateCheck":
    case "validateForeignKey":
      return true;
    default:
      return false;
  }
}

/** Whether the rows need another key than they have, if only the hidden one. */
export function dropsPrimaryKey(
  { primaryIndex }: TableDescriptor,
  actions: readonly AlterTableAction[],
): boolean {
  return actions.some(
    (action) =>
      (action.kind === "dropConstraint" && action.name === primaryIndex.name) ||
      (action.kind === "dropColumn" && primaryIndex.columnIds.includes(action.columnId)),
  );
}

export interface PlannedChanges {
  readonly planned: PlannedSuccessor;
  /** The catalog without what the actions drop. */
  readonly snapshot: CatalogSnapshot;
  /** Of new columns. They have to be there when the job begins. */
  readonly sequences: readonly SequenceDescriptor[];
  readonly notices: readonly Parameters<DropOptions["notice"]>[];
}

/**
 * The actions of one ALTER TABLE as one successor, so that they take place together or not at all. Nothing is changed yet.
 * Undefined: writers could not keep copies for one of them.
 */
export async function planChanges(
  before: TableDescriptor,
  actions: readonly AlterTableAction[],
  options: SchemaChangeOptions,
): Promise<PlannedChanges | undefined> {
  // Values of the table's row type, in other tables, would have to be written anew as well.
  const changesColumns = actions.some(({ kind }) => kind === "addColumn" || kind === "dropColumn");
  if (changesColumns && columnsHolding(options.run.catalog.snapshot, [before.id]).length > 0)
    return undefined;
  const changes = new Changes(before, options);
  for (const action of actions) {
    await options.run.pacer.pace();
    if (!(await changes.add(action))) return undefined;
  }
  return changes.finish();
}

/** Each method returns false if a successor cannot say what is asked for. */
class Changes {
  readonly #before: TableDescriptor;
  readonly #options: SchemaChangeOptions;
  #planned: PlannedSuccessor;
  /** Otherwise the rows stay where they are, and so do the indexes that they have. */
  #movesRows = false;
  /** Other objects are dropped here for now, and in the catalog at the job's end. */
  readonly #trial: DropOptions;
  readonly #notices: Parameters<DropOptions["notice"]>[] = [];
  readonly #sequences: SequenceDescriptor[] = [];
  /** New columns whose values the rows need before their copies are made, with the defaults that give them. */
  readonly #carried: ColumnDescriptor[] = [];
  /** New columns in which the rows have something else than null. */
  readonly #filledIds: number[] = [];
  /** The defaults of those in `defaultedColumnIds` that can be made to follow from the row. */
  readonly #derivable = new Map<number, ColumnConversion>();

  constructor(before: TableDescriptor, options: SchemaChangeOptions) {
    this.#before = before;
    this.#options = options;
    this.#planned = { table: before, conversions: [], newKeyOids: [] };
    const { catalog, context } = options.run;
    this.#trial = {
      run: { catalog: new TrialCatalog(catalog.snapshot), context },
      notice: (...notice) => this.#notices.push(notice),
    };
  }

  async add(action: AlterTableAction): Promise<boolean> {
    const table = this.#table;
    switch (action.kind) {
      case "alterType":
        return this.#alterType(action);
      case "addColumn":
        return this.#addColumn(action);
      case "dropColumn":
        return this.#dropColumn(action);
      case "dropConstraint":
        return this.#dropConstraint(action);
      case "addUnique":
      case "addPrimaryKey":
        return this.#addKey(action.key, action.kind === "addPrimaryKey");
      case "addCheck":
        return this.#addCheck(action.check);
      case "addForeignKey":
        return this.#addForeignKey(action.foreignKey);
      case "distributeKey": {
        this.#movesRows = true;
        const primaryIndex = { ...table.primaryIndex, hashBuckets: action.hashBuckets };
        return this.#set({ ...table, primaryIndex });
      }
      case "validateCheck": {
        const checks = table.checks.map((one) =>
          one.name === action.name ? { ...one, validated: undefined } : one,
        );
        return this.#set({ ...table, checks });
      }
      case "validateForeignKey":
        return this.#set(changeForeignKey(table, action.name, { validated: true }));
      case "setNotNull":
      case "dropNotNull": {
        const notNull = action.kind === "setNotNull";
        return this.#set(changeColumn(table, action.columnId, { notNull }));
      }
      case "setDefault":
      case "dropDefault": {
        // Copies take their values from the default that the column has in the end.
        this.#derive([action.columnId]);
        const defaultSql = action.kind === "setDefault" ? action.defaultSql : undefined;
        return this.#set(changeColumn(table, action.columnId, { defaultSql }));
      }
      case "addIdentity":
      case "setIdentity":
      case "dropIdentity":
        return this.#changeIdentity(action);
      case "dropExpression":
        return this.#set(changeColumn(table, action.columnId, { generated: undefined }));
      case "deferForeignKey": {
        const { name, deferrable, initiallyDeferred } = action;
        return this.#set(changeForeignKey(table, name, { deferrable, initiallyDeferred }));
      }
      case "setLogged":
        return this.#set({ ...table, isUnlogged: action.isLogged ? undefined : true });
      case "checkForeignKeys":
        return this.#set({ ...table, ignoresForeignKeys: action.enabled ? undefined : true });
      case "setOwner":
        return this.#set({ ...table, owner: action.owner });
      default:
        return false;
    }
  }

  finish(): PlannedChanges {
    const table = this.#movesRows ? withNewIndexIds(this.#table) : this.#table;
    const needsRowIds = hasHiddenKey(table) && !hasHiddenKey(this.#before);
    const carried = [...(needsRowIds ? [hiddenRowId] : []), ...this.#carried];
    const newKeyOids = indexesOf(table)
      .map(({ oid }) => oid)
      .filter((oid) => this.#planned.newKeyOids.includes(oid));
    const { cascadingColumnIds: _, cascadingIndexOids: __, ...plain } = this.#planned;
    // Earlier releases can do a CASCADE that finds nothing to drop.
    const isPlain = this.#notices.length === 0 && (this.#options.jobs?.clusterVersion ?? 0) < 6;
    return {
      planned: {
        ...(isPlain ? plain : this.#planned),
        table,
        newKeyOids,
        ...(carried.length > 0 && { carried }),
      },
      snapshot: this.#trial.run.catalog.snapshot,
      sequences: this.#sequences,
      notices: this.#notices,
    };
  }

  get #table(): TableDescriptor {
    return this.#planned.table;
  }

  #set(table: TableDescriptor, more: Partial<PlannedSuccessor> = {}): true {
    this.#planned = { ...this.#planned, ...more, table };
    return true;
  }

  #alterType(action: Action<"alterType">): boolean {
    const { table, conversions, newKeyOids, sequence } = this.#planned;
    const typed = withType(table, action, this.#trial);
    // The type of an identity column that is stored as before is the same, and so is its sequence.
    if (action.value === undefined) return this.#set(typed);
    const converted = changeColumn(typed, action.columnId, { missingValue: undefined });
    const own = copiesWithType(table, converted, action, this.#trial);
    if (own === undefined) return false;
    for (const change of own.sequenceChanges ?? []) this.#changeSequence(change);
    if (own.sequence !== undefined && sequence !== undefined) {
      this.#changeSequence({ kind: "alter", id: own.sequence.id, rules: own.sequence });
    }
    this.#movesRows = true;
    return this.#set(converted, {
      ...(sequence === undefined && own.sequence && { sequence: own.sequence }),
      conversions: [...conversions, ...own.conversions],
      newKeyOids: [...newKeyOids, ...own.newKeyOids],
    });
  }

  async #addColumn(action: Action<"addColumn">): Promise<boolean> {
    const { column, unique, primaryKey, checks, foreignKeys } = action;
    if (!(await this.#addValues(column))) return false;
    if (unique !== undefined && !(await this.#addKey(unique, false))) return false;
    if (primaryKey !== undefined && !(await this.#addKey(primaryKey, true))) return false;
    for (const check of checks) await this.#addCheck(check);
    for (const key of foreignKeys) if (!(await this.#addForeignKey(key))) return false;
    return true;
  }

  async #addValues(column: ColumnDefinition): Promise<boolean> {
    const { run } = this.#options;
    const { table, defaultedColumnIds = [] } = this.#planned;
    const { numbering, generated, type } = column;
    const id = table.nextColumnId;
    const added = withColumn(table, column, undefined);
    // The default may be the domain's.
    const defaultValue = column.defaultValue ?? run.expressionsOf(added).defaults.get(id);
    if ((generated ?? numbering) !== undefined || hasVolatileDefault({ defaultValue })) {
      this.#movesRows = true;
      this.#filledIds.push(id);
      if (generated !== undefined) {
        const read = added.columns.filter(({ name }) => generated.columns.includes(name));
        this.#derive(read.map((one) => one.id));
        return this.#set(added);
      }
      const numbered = await planNumbering(added, [column], run);
      this.#sequences.push(...numbered.sequences);
      const conversion = defaultConversion(id, column);
      if (conversion !== undefined) this.#derivable.set(id, conversion);
      return this.#set(numbered.table, { defaultedColumnIds: [...defaultedColumnIds, id] });
    }
    const frame = new Frame(run, undefined, []);
    const value = defaultValue ? await evaluateOne(compileScalar(defaultValue), [], frame) : null;
    if (type.domain !== undefined) await requireDomain(type.domain, value, run);
    if (value === null && column.notNull) throw containsNulls(table, column.name);
    if (value !== null) this.#filledIds.push(id);
    return this.#set(withColumn(table, column, encodeMissing(type.type.oid, value)));
  }

  /** Writers have to find the entries of a row's copy again, so what keys are made of must follow from the row. */
  #derive(columnIds: readonly number[]): void {
    for (const id of columnIds) {
      const { table, conversions, defaultedColumnIds = [] } = this.#planned;
      if (!defaultedColumnIds.includes(id)) continue;
      const conversion = this.#derivable.get(id);
      if (conversion === undefined) this.#carried.push(this.#withOwnDefault(this.#column(id)));
      this.#set(table, {
        conversions: conversion === undefined ? conversions : [...conversions, conversion],
        defaultedColumnIds: defaultedColumnIds.filter((other) => other !== id),
      });
    }
  }

  /** A carrier has no domain, whose rules would hold before it is filled. */
  #withOwnDefault(column: ColumnDescriptor): ColumnDescriptor {
    const { snapshot } = this.#options.run.catalog;
    const type = snapshot.findTypeById(userTypeOf(column.domain ?? 0)?.id ?? 0);
    const domains = type?.kind === "domain" ? domainsBelow(snapshot, type) : [];
    const { defaultSql } =
      [...domains, column].findLast((one) => one.defaultSql !== undefined) ?? {};
    assert(defaultSql !== undefined, `column ${column.name} has a default`);
    return { ...column, defaultSql };
  }

  #column(id: number): ColumnDescriptor {
    const column = this.#table.columns.find((one) => one.id === id);
    assert(column !== undefined, `table ${this.#table.name} has no column ${id}`);
    return column;
  }

  /** The table, for dropping what depends on it. */
  #inTrial(): TableDescriptor {
    return this.#trial.run.catalog.putTable(this.#table);
  }

  #dropDependents(part: SchemaObject, cascade: boolean): boolean {
    if (!dropDependents(this.#trial, this.#inTrial(), part, cascade)) return false;
    return this.#set(this.#trial.run.catalog.snapshot.findTableById(part.ownerId) ?? this.#table);
  }

  async #dropColumn({ columnId, cascade }: Action<"dropColumn">): Promise<boolean> {
    const ids = [...generatedFrom(this.#table, columnId).map(({ id }) => id), columnId];
    const { cascadingColumnIds = [] } = this.#planned;
    if (!this.#dropDependents(columnObject(this.#table.id, columnId), cascade)) return false;
    this.#set(this.#table, cascade ? { cascadingColumnIds: [...cascadingColumnIds, ...ids] } : {});
    for (const id of ids) {
      if (readsColumn(this.#table.primaryIndex, id)) await this.#dropPrimaryKey();
      this.#set(withoutColumn(this.#table, id));
    }
    return true;
  }

  async #dropConstraint({ name, cascade }: Action<"dropConstraint">): Promise<boolean> {
    const key = indexesOf(this.#table).find((one) => one.isConstraint && one.name === name);
    if (key === undefined) {
      const table = this.#table;
      return this.#set({
        ...table,
        checks: table.checks.filter((check) => check.name !== name),
        foreignKeys: table.foreignKeys?.filter((one) => one.name !== name),
      });
    }
    const { cascadingIndexOids = [] } = this.#planned;
    if (!this.#dropDependents(keyObject(this.#table, key), cascade)) return false;
    this.#set(this.#table, cascade ? { cascadingIndexOids: [...cascadingIndexOids, key.oid] } : {});
    return key.isPrimary ? this.#dropPrimaryKey() : this.#set(withoutIndex(this.#table, key.id));
  }

  /** Row ids are a new key like any other: a clock that was set back may give one twice. */
  async #dropPrimaryKey(): Promise<boolean> {
    const table = withPrimaryKey(this.#table, undefined, await takeOids(this.#options.run, 2));
    this.#movesRows = true;
    return this.#set(table, { newKeyOids: [...this.#planned.newKeyOids, table.primaryIndex.oid] });
  }

  /** Writers go by the present identity until the job's end, so its sequence changes only then. */
  async #changeIdentity(
    action: Action<"addIdentity" | "setIdentity" | "dropIdentity">,
  ): Promise<boolean> {
    const { columnId } = action;
    this.#derive([columnId]);
    if (action.kind === "addIdentity") {
      const column = { name: this.#column(columnId).name, numbering: action.numbering };
      const { table, sequences } = await planNumbering(this.#table, [column], this.#options.run);
      for (const sequence of sequences) this.#changeSequence({ kind: "create", sequence });
      return this.#set(table);
    }
    const sequence = this.#trial.run.catalog.snapshot.identitySequenceOf(this.#table.id, columnId);
    // The statement has made the identity itself.
    if (sequence === undefined) return false;
    if (action.kind === "setIdentity") {
      const { identity, rules, restart } = action;
      this.#changeSequence({
        kind: "alter",
        id: sequence.id,
        rules,
        restart: restart?.toString(),
      });
      return this.#set(changeColumn(this.#table, columnId, { identity }));
    }
    this.#inTrial();
    dropIdentitySequence(this.#trial, sequence);
    this.#changeSequence({ kind: "drop", id: sequence.id });
    return this.#set(
      changeColumn(this.#table, columnId, { identity: undefined, defaultSql: undefined }),
    );
  }

  #changeSequence(change: SequenceChange): void {
    const { sequenceChanges = [] } = this.#planned;
    this.#set(this.#table, { sequenceChanges: [...sequenceChanges, change] });
  }

  async #addKey(key: KeyDefinition, isPrimary: boolean): Promise<boolean> {
    const hasKey = !hasHiddenKey(this.#table);
    // Writers count the entries of deferrable keys in the present table only.
    if (key.deferrable !== undefined || (isPrimary && hasKey)) return false;
    const nextOid = await takeOids(this.#options.run, 2);
    const table = (isPrimary ? withPrimaryKey : withUnique)(this.#table, key, nextOid);
    const index = isPrimary ? table.primaryIndex : table.secondaryIndexes.at(-1);
    assert(index !== undefined, "a key was added");
    if (isPrimary) this.#movesRows = true;
    this.#set(table, { newKeyOids: [...this.#planned.newKeyOids, index.oid] });
    this.#derive([...index.columnIds, ...(index.includedColumnIds ?? [])]);
    return true;
  }

  async #addCheck(check: CheckDefinition): Promise<boolean> {
    return this.#set(withCheck(this.#table, check, await takeOids(this.#options.run, 1)));
  }

  async #addForeignKey(definition: ForeignKeyDefinition): Promise<boolean> {
    const { run } = this.#options;
    const { table, newReferenceOids = [] } = this.#planned;
    const key = foreignKeyOf(run.catalog.snapshot, table, definition, await takeOids(run, 1));
    // Who removes a parent looks for its children among the present rows.
    const isChanged = (id: number): boolean =>
      this.#filledIds.includes(id) || openColumnIds(this.#planned).includes(id);
    const newCount = key.columnIds.filter((id) => id >= this.#before.nextColumnId).length;
    const hasMixedNulls = key.match === "full" && newCount > 0 && newCount < key.columnIds.length;
    if (key.columnIds.some(isChanged) || hasMixedNulls) return false;
    const foreignKeys = [...(table.foreignKeys ?? []), key];
    return this.#set(
      { ...table, foreignKeys },
      { newReferenceOids: [...newReferenceOids, key.oid] },
    );
  }
}

function hasVolatileDefault({ defaultValue }: Pick<ColumnDefinition, "defaultValue">): boolean {
  return defaultValue !== undefined && callsVolatile(defaultValue);
}
