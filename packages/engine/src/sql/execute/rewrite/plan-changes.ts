import { assert } from "#base/assert.ts";
import {
  changeColumn,
  changeForeignKey,
  generatedFrom,
  withoutColumn,
  withoutIndex,
} from "#catalog/changed-table.ts";
import { indexesOf, readsColumn } from "#catalog/descriptor.ts";
import type { ColumnConversion, TableDescriptor } from "#catalog/descriptor.ts";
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
import { foreignKeyOf } from "#sql/execute/foreign-keys/define-key.ts";
import { dependentsOnColumn } from "#sql/execute/foreign-keys/drop-referrers.ts";
import { Frame } from "#sql/execute/frame.ts";
import { evaluateOne } from "#sql/execute/operator.ts";
import { encodeMissing } from "#sql/execute/row-codec.ts";
import { takeOids, type SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { lostDefaults } from "#sql/execute/sequences/change-sequences.ts";
import {
  withCheck,
  withColumn,
  withNewIndexIds,
  withPrimaryKey,
  withUnique,
} from "#sql/execute/table-descriptors.ts";
import { containsNulls } from "#sql/execute/table-rewrite.ts";
import { columnsHolding } from "#sql/execute/user-types/composite-values.ts";
import { requireDomain } from "#sql/execute/user-types/domain-rules.ts";
import { lostPrimaryKey } from "#sql/execute/views/grouped-by-key.ts";
import { lostColumn, lostViews } from "#sql/execute/views/lost-views.ts";
import type { PlannedSuccessor } from "./plan-successor.ts";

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

/**
 * The actions of one ALTER TABLE as one successor, so that they take place together or not at all. Nothing is changed yet.
 * Undefined: one of them changes other objects than the table, or needs values that do not follow from the row.
 */
export async function planChanges(
  before: TableDescriptor,
  actions: readonly AlterTableAction[],
  options: SchemaChangeOptions,
): Promise<PlannedSuccessor | undefined> {
  if (columnsHolding(options.run.catalog.snapshot, before.id).length > 0) return undefined;
  // Copies take a column that is marked NOT NULL, and a check, for something that all rows satisfy.
  const isChecking =
    before.columns.some(({ isCheckingNulls }) => isCheckingNulls === true) ||
    before.checks.some((check) => check.isChecking === true);
  if (isChecking) return undefined;
  const changes = new Changes(before, options);
  for (const action of actions) if (!(await changes.add(action))) return undefined;
  return changes.finish();
}

/** Each method returns false if a successor cannot say what is asked for. */
class Changes {
  readonly #before: TableDescriptor;
  readonly #options: SchemaChangeOptions;
  #planned: PlannedSuccessor;
  /** Otherwise the rows stay where they are, and so do the indexes that they have. */
  #movesRows = false;
  /** The primary key is dropped, and no other one added yet. */
  #lacksKey = false;
  /** New columns in which the rows have something else than null. */
  readonly #filledIds: number[] = [];
  /** The defaults of those in `defaultedColumnIds` that can be made to follow from the row. */
  readonly #derivable = new Map<number, ColumnConversion>();

  constructor(before: TableDescriptor, options: SchemaChangeOptions) {
    this.#before = before;
    this.#options = options;
    this.#planned = { table: before, conversions: [], newKeyOids: [] };
  }

  async add(action: AlterTableAction): Promise<boolean> {
    const table = this.#table;
    switch (action.kind) {
      case "alterType":
        return this.#alterType(action);
      case "addColumn":
        return this.#addColumn(action);
      case "dropColumn":
        return this.#dropColumn(action.columnId);
      case "dropConstraint":
        return this.#dropConstraint(action.name);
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
        if (!this.#derive([action.columnId])) return false;
        const defaultSql = action.kind === "setDefault" ? action.defaultSql : undefined;
        return this.#set(changeColumn(table, action.columnId, { defaultSql }));
      }
      case "setOwner":
        return this.#set({ ...table, owner: action.owner });
      default:
        return false;
    }
  }

  finish(): PlannedSuccessor | undefined {
    if (this.#lacksKey) return undefined;
    const table = this.#movesRows ? withNewIndexIds(this.#table) : this.#table;
    const newKeyOids = indexesOf(table)
      .map(({ oid }) => oid)
      .filter((oid) => this.#planned.newKeyOids.includes(oid));
    return { ...this.#planned, table, newKeyOids };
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
    // A conversion is computed from the present row, and was bound to the columns as earlier actions leave them.
    const isAsBefore = (id: number): boolean =>
      table.columns.find((one) => one.id === id)?.type ===
      this.#before.columns.find((one) => one.id === id)?.type;
    if (![action.columnId, ...(action.conversion?.columnIds ?? [])].every(isAsBefore)) return false;
    const typed = withType(table, action, this.#options);
    if (action.value === undefined) return action.sequenceRules === undefined && this.#set(typed);
    const converted = changeColumn(typed, action.columnId, { missingValue: undefined });
    const own = copiesWithType(table, converted, action, this.#options);
    if (own === undefined || (own.sequence && sequence)) return false;
    this.#movesRows = true;
    return this.#set(converted, {
      ...own,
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
        return this.#derive(read.map((one) => one.id)) && this.#set(added);
      }
      const conversion = defaultConversion(id, column);
      if (conversion !== undefined) this.#derivable.set(id, conversion);
      return this.#set(added, { defaultedColumnIds: [...defaultedColumnIds, id] });
    }
    const frame = new Frame(run, undefined, []);
    const value = defaultValue ? await evaluateOne(compileScalar(defaultValue), [], frame) : null;
    if (type.domain !== undefined) requireDomain(type.domain, value, run);
    if (value === null && column.notNull) throw containsNulls(table, column.name);
    if (value !== null) this.#filledIds.push(id);
    return this.#set(withColumn(table, column, encodeMissing(type.type.oid, value)));
  }

  /** Writers have to find the entries of a row's copy again, so what keys are made of must follow from the row. */
  #derive(columnIds: readonly number[]): boolean {
    for (const id of columnIds) {
      const { table, conversions, defaultedColumnIds = [] } = this.#planned;
      if (!defaultedColumnIds.includes(id)) continue;
      const conversion = this.#derivable.get(id);
      if (conversion === undefined) return false;
      this.#set(table, {
        conversions: [...conversions, conversion],
        defaultedColumnIds: defaultedColumnIds.filter((other) => other !== id),
      });
    }
    return true;
  }

  #dropColumn(columnId: number): boolean {
    const [table, options] = [this.#table, this.#options];
    const sequences = options.run.catalog.snapshot.sequencesOf(table.id, columnId);
    const dependents = [
      ...generatedFrom(table, columnId),
      ...dependentsOnColumn(options, table, { id: columnId, name: "" }),
      ...lostViews(options, [lostColumn(table.id, columnId, "")]),
      ...lostDefaults(
        options,
        sequences,
        (use) => use.table.id === table.id && use.column.id === columnId,
      ),
    ];
    if (dependents.length > 0) return false;
    if (readsColumn(table.primaryIndex, columnId) && !this.#dropPrimaryKey()) return false;
    return this.#set(withoutColumn(this.#table, columnId));
  }

  /** Foreign keys to a dropped key are found when the successor is complete. */
  #dropConstraint(name: string): boolean {
    const table = this.#table;
    if (table.primaryIndex.name === name) return this.#dropPrimaryKey();
    const index = table.secondaryIndexes.find((one) => one.isConstraint && one.name === name);
    return this.#set({
      ...(index === undefined ? table : withoutIndex(table, index.id)),
      checks: table.checks.filter((check) => check.name !== name),
      foreignKeys: table.foreignKeys?.filter((key) => key.name !== name),
    });
  }

  #dropPrimaryKey(): boolean {
    const [table, options] = [this.#table, this.#options];
    if (lostViews(options, [lostPrimaryKey(options, this.#before, "")]).length > 0) return false;
    this.#lacksKey = true;
    return this.#set({ ...table, primaryIndex: { ...table.primaryIndex, columnIds: [] } });
  }

  async #addKey(key: KeyDefinition, isPrimary: boolean): Promise<boolean> {
    const hasKey = !this.#lacksKey && !this.#table.columns.some(({ hidden }) => hidden);
    // Entries do not tell whether a constraint that may be broken for a while holds.
    if (key.deferrable !== undefined || (isPrimary && hasKey)) return false;
    const nextOid = await takeOids(this.#options.run, 2);
    const table = (isPrimary ? withPrimaryKey : withUnique)(this.#table, key, nextOid);
    const index = isPrimary ? table.primaryIndex : table.secondaryIndexes.at(-1);
    assert(index !== undefined, "a key was added");
    if (isPrimary) [this.#movesRows, this.#lacksKey] = [true, false];
    this.#set(table, { newKeyOids: [...this.#planned.newKeyOids, index.oid] });
    return this.#derive([...index.columnIds, ...(index.includedColumnIds ?? [])]);
  }

  async #addCheck(check: CheckDefinition): Promise<boolean> {
    return this.#set(withCheck(this.#table, check, await takeOids(this.#options.run, 1)));
  }

  async #addForeignKey(definition: ForeignKeyDefinition): Promise<boolean> {
    const { run } = this.#options;
    const { table, conversions, newReferenceOids = [] } = this.#planned;
    const key = foreignKeyOf(run.catalog.snapshot, table, definition, await takeOids(run, 1));
    // Who removes a parent looks for its children among the present rows.
    const isChanged = (id: number): boolean =>
      this.#filledIds.includes(id) ||
      conversions.some(({ columnId, keepsValues }) => columnId === id && keepsValues !== true);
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
