import { SqlError, notSupported } from "#base/errors.ts";
import { oneByOne, type Steps } from "#base/steps.ts";
import { isPrimaryKey, hasHiddenKey, indexesOf } from "#catalog/descriptor.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { constraintsOf } from "#catalog/table-constraints.ts";
import type { AlterTableCmd, AlterTableStmt } from "#sql/parse/ast.ts";
import type { KeyClause } from "#sql/parse/key-clause.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import { refuseItself } from "./composite-type.ts";
import { bindAlterConstraint, bindValidate } from "./alter-foreign-key.ts";
import { bindAlterIndex } from "./alter-index.ts";
import { bindAlterTypes } from "./alter-column-type.ts";
import { tableAfter, turnOf } from "./alter-order.ts";
import { bindAdoptIndex, refuseSecondKey } from "./adopt-index.ts";
import type { ConstraintNames } from "./constraint-name.ts";
import type { Environment } from "./environment.ts";
import { bindForeignKey, keyedTable } from "./foreign-key.ts";
import { bindGenerated, type Neighbour } from "./generated-column.ts";
import { areKeyProperties, keyBuckets, keyProperties } from "./hash-key.ts";
import { isMissingRelation, LateCommands } from "./late-commands.ts";
import { findRelation } from "./lookup-relation.ts";
import { bindRole } from "./role.ts";
import { bindIdentityChange, isIdentityColumn } from "./identity.ts";
import { bindSequenceOwner } from "./sequence.ts";
import type { AlterTableAction, AlterTableStatement } from "./alter-table-statement.ts";
import type { AlterSequenceStatement } from "./statement.ts";
import type { UniqueOptions } from "./table-elements.ts";
import { checkStorageParameters } from "./storage-parameters.ts";
import { refuseSystemName } from "./system-column.ts";
import {
  bindCheck,
  bindColumnDefinition,
  bindDefault,
  bindKey,
  keyColumns,
  requireColumnCount,
  uniqueOptions,
  unsupportedConstraint,
} from "./table-definition.ts";
import { isAboutStorage, requireTablespace } from "./storage-clause.ts";
import { declaredType } from "./type-ref.ts";
import { bindAlterView, isAboutView, refuseAction } from "./views/alter-view.ts";
import type { AlterViewStatement } from "./views/view-statement.ts";
import { findAlterTarget } from "./alter-target.ts";
import { objectKindName, tableActionName } from "./statement-name.ts";

/** ALTER TABLE with its actions in the order they happen, each checked against what those before it leave. */
export function bindAlterTable(
  environment: Environment,
  node: AlterTableStmt,
  statement: ParsedStatement,
): AlterTableStatement | AlterSequenceStatement | AlterViewStatement {
  if (node.relation === undefined) throw notSupported("ALTER TABLE without a name");
  if (isAboutView(environment, node.relation, node.objtype)) {
    return bindAlterView(environment, node);
  }
  if (
    node.objtype === "OBJECT_SEQUENCE" ||
    findRelation(environment, node.relation)?.kind === "sequence"
  ) {
    return bindSequenceOwner(environment, node);
  }
  if (node.objtype === "OBJECT_INDEX") return bindAlterIndex(environment, node);
  const isMaterialized = node.objtype === "OBJECT_MATVIEW";
  if (node.objtype !== undefined && node.objtype !== "OBJECT_TABLE" && !isMaterialized) {
    throw notSupported(`ALTER ${objectKindName(node.objtype)}`);
  }
  const found = findAlterTarget(
    environment,
    node.relation,
    node.missing_ok === true,
    isMaterialized,
  );
  const { table } = found;
  if (table === undefined) return { kind: "alterTable", actions: [], ...found };
  const bound = environment.longResult("actions", () =>
    bindActions(environment, node, statement, table),
  );
  return { kind: "alterTable", ...found, ...bound };
}

/** A step is one command: each takes as long as the table is wide. */
function* bindActions(
  environment: Environment,
  node: AlterTableStmt,
  statement: ParsedStatement,
  before: TableDescriptor,
): Steps<Pick<AlterTableStatement, "actions" | "notices" | "rest">> {
  const notices: string[] = [];
  const freed = new Set<string>();
  const names: ConstraintNames = {
    schema: before.schemaName,
    table: before.name,
    taken: new Set(constraintNames(before)),
    freed,
  };
  const commands = (node.cmds ?? []).flatMap((command) =>
    "AlterTableCmd" in command ? [command.AlterTableCmd] : [],
  );
  if (before.materialized !== undefined) {
    for (const { subtype } of commands) refuseAction(before, subtype, "materialized views");
  }
  const actions: AlterTableAction[] = [];
  let table = before;
  const { keyClause } = statement;
  const late = new LateCommands(environment, names);
  const inTurn = commands.toSorted((left, right) => turnOf(left) - turnOf(right));
  const retyping = commands.filter(({ subtype }) => subtype === "AT_AlterColumnType");
  for (const [at, command] of inTurn.entries()) {
    const isRetyping = command.subtype === "AT_AlterColumnType";
    // All changes of types are bound with the first.
    if (isRetyping && command !== retyping[0]) continue;
    const context = { table, names, notices, keyClause, earlier: actions, late };
    const bound = isRetyping
      ? yield* bindRetyping(environment, retyping, table)
      : bindUnlessLate(environment, command, context);
    if (bound === undefined) {
      late.postpone(inTurn.slice(at));
      break;
    }
    for (const action of bound) {
      if (action.kind === "addColumn")
        refuseItself(environment, table, action.column.type.type.oid);
      if (action.kind === "alterType") refuseItself(environment, table, action.type.type.oid);
      const after = tableAfter(table, action);
      const left = new Set(constraintNames(after));
      for (const name of constraintNames(table)) {
        if (left.has(name)) continue;
        names.taken.delete(name);
        freed.add(name);
      }
      table = after;
      actions.push(action);
      yield;
    }
    yield;
  }
  return { actions, notices, rest: late.after(statement) };
}

function* bindRetyping(
  environment: Environment,
  commands: readonly AlterTableCmd[],
  table: TableDescriptor,
): Steps<readonly AlterTableAction[]> {
  const changes = yield* oneByOne(commands, (command) => ({
    command,
    column: findColumn(table, command.name ?? ""),
  }));
  return yield* bindAlterTypes(environment, changes, table);
}

/** Undefined when the command may name a sequence that an earlier one makes. */
function bindUnlessLate(
  environment: Environment,
  command: AlterTableCmd,
  context: AlterContext,
): readonly AlterTableAction[] | undefined {
  try {
    return bindCommand(environment, command, context);
  } catch (error) {
    if (isMissingRelation(error) && context.earlier.some(makesSequence)) return undefined;
    throw error;
  }
}

function makesSequence(action: AlterTableAction): boolean {
  if (action.kind === "addColumn") return action.column.numbering !== undefined;
  return action.kind === "addIdentity";
}

function constraintNames(table: TableDescriptor): readonly string[] {
  return [...indexesOf(table), ...table.checks, ...(table.foreignKeys ?? [])].map(
    (one) => one.name,
  );
}

interface AlterContext {
  readonly table: TableDescriptor;
  readonly names: ConstraintNames;
  readonly notices: string[];
  readonly keyClause: KeyClause | undefined;
  /** The actions that happen before this one. */
  readonly earlier: readonly AlterTableAction[];
  readonly late: LateCommands;
}

function findColumn(table: TableDescriptor, name: string): ColumnDescriptor {
  const column = table.columns.find((one) => one.name === name && !one.hidden);
  if (column !== undefined) return column;
  throw new SqlError(
    "undefined_column",
    `column "${name}" of relation "${table.name}" does not exist`,
  );
}

function namedColumns(table: TableDescriptor): readonly Neighbour[] {
  return table.columns.map((column) => ({
    name: column.name,
    type: declaredType(column),
    generated: column.generated,
    hidden: column.hidden,
  }));
}

function bindCommand(
  environment: Environment,
  command: AlterTableCmd,
  context: AlterContext,
): readonly AlterTableAction[] {
  const { table } = context;
  const name = command.name ?? "";
  const cascade = command.behavior === "DROP_CASCADE";
  switch (command.subtype) {
    case "AT_AddColumn":
      return bindAddColumn(environment, command, context);
    case "AT_DropColumn": {
      const column = table.columns.find((one) => one.name === name && !one.hidden);
      if (column === undefined && command.missing_ok === true) {
        context.notices.push(
          `column "${name}" of relation "${table.name}" does not exist, skipping`,
        );
        return [];
      }
      return [{ kind: "dropColumn", columnId: findColumn(table, name).id, cascade }];
    }
    case "AT_ColumnDefault": {
      const column = findColumn(table, name);
      if (column.identity !== undefined) {
        const hint = "Use ALTER TABLE ... ALTER COLUMN ... DROP IDENTITY instead.";
        throw isIdentityColumn(table, column, command.def === undefined ? hint : undefined);
      }
      if (column.generated !== undefined) {
        throw new SqlError(
          "syntax_error",
          `column "${name}" of relation "${table.name}" is a generated column`,
          command.def === undefined
            ? { hint: "Use ALTER TABLE ... ALTER COLUMN ... DROP EXPRESSION instead." }
            : {},
        );
      }
      const type = declaredType(column);
      const bound =
        command.def === undefined
          ? undefined
          : bindDefault(environment, { name, type }, command.def);
      return bound === undefined
        ? [{ kind: "dropDefault", columnId: column.id }]
        : [{ kind: "setDefault", columnId: column.id, defaultSql: bound.sql }];
    }
    case "AT_AddIdentity":
    case "AT_SetIdentity":
    case "AT_DropIdentity":
      return bindIdentityChange(environment, command, findColumn(table, name), context);
    case "AT_DropExpression": {
      const column = findColumn(table, name);
      if (column.generated !== undefined) return [{ kind: "dropExpression", columnId: column.id }];
      const problem = `column "${name}" of relation "${table.name}" is not a stored generated column`;
      if (command.missing_ok !== true) {
        throw new SqlError("object_not_in_prerequisite_state", problem);
      }
      context.notices.push(`${problem}, skipping`);
      return [];
    }
    case "AT_SetNotNull":
      return [{ kind: "setNotNull", columnId: findColumn(table, name).id }];
    case "AT_DropNotNull": {
      const column = findColumn(table, name);
      const keys = indexesOf(table).filter(isPrimaryKey);
      if (keys.some(({ columnIds }) => columnIds.includes(column.id))) {
        throw new SqlError("invalid_table_definition", `column "${name}" is in a primary key`);
      }
      if (column.identity !== undefined) throw isIdentityColumn(table, column);
      return [{ kind: "dropNotNull", columnId: column.id }];
    }
    case "AT_AddConstraint":
      return bindAddConstraint(environment, command, context);
    case "AT_DropConstraint": {
      const exists = constraintsOf(table).some((one) => one.name === name);
      if (exists) return [{ kind: "dropConstraint", name, cascade }];
      if (command.missing_ok === true) {
        context.notices.push(
          `constraint "${name}" of relation "${table.name}" does not exist, skipping`,
        );
        return [];
      }
      throw new SqlError(
        "undefined_object",
        `constraint "${name}" of relation "${table.name}" does not exist`,
      );
    }
    case "AT_ValidateConstraint":
      return bindValidate(table, name);
    case "AT_AlterConstraint":
      return bindAlterConstraint(table, command.def);
    case "AT_SetTableSpace":
      requireTablespace(name);
      return [];
    case "AT_SetLogged":
    case "AT_SetUnLogged":
      if (table.schemaName === environment.catalog.temporarySchema) {
        throw new SqlError(
          "invalid_table_definition",
          `cannot change logged status of table "${table.name}" because it is temporary`,
        );
      }
      return [{ kind: "setLogged", isLogged: command.subtype === "AT_SetLogged" }];
    case "AT_ChangeOwner":
      return [{ kind: "setOwner", owner: bindRole(environment, command.newowner) }];
    case "AT_SetRelOptions": {
      const properties =
        command.def !== undefined && "List" in command.def ? (command.def.List.items ?? []) : [];
      if (!areKeyProperties(properties)) {
        checkStorageParameters("table", properties);
        return [];
      }
      const hashBuckets = keyProperties(command.def);
      if (!hasHiddenKey(table)) return distributeKey(table, hashBuckets);
      throw notSupported(`a distribution of table "${table.name}", which has no primary key,`);
    }
    case "AT_ResetRelOptions":
      return [];
    case "AT_SetStatistics":
    case "AT_SetStorage":
    case "AT_SetCompression":
    case "AT_SetOptions":
    case "AT_ResetOptions":
      findColumn(table, name);
      return [];
    case "AT_DisableTrigAll":
      return switchForeignKeys(environment, table, false);
    case "AT_EnableTrigAll":
      return switchForeignKeys(environment, table, true);
    case "AT_DisableTrigUser":
    case "AT_EnableTrigUser":
      return [];
    case "AT_DisableTrig":
    case "AT_EnableTrig":
      throw new SqlError(
        "undefined_object",
        `trigger "${name}" for table "${table.name}" does not exist`,
      );
    default:
      if (isAboutStorage(table, command)) return [];
      throw notSupported(`ALTER TABLE ${tableActionName(command.subtype)}`);
  }
}

/** The only triggers of a table are those that PostgreSQL has for foreign keys. Loads of data turn them off. */
function switchForeignKeys(
  { catalog }: Environment,
  { id, foreignKeys = [], ignoresForeignKeys }: TableDescriptor,
  enabled: boolean,
): readonly AlterTableAction[] {
  const hasKeys = foreignKeys.length > 0 || catalog.snapshot.referrersOf(id).length > 0;
  // They may have been dropped while they were off, and the next ones must be checked.
  return (hasKeys || enabled) && (ignoresForeignKeys === true) === enabled
    ? [{ kind: "checkForeignKeys", enabled }]
    : [];
}

function distributeKey(
  table: TableDescriptor,
  hashBuckets: number | undefined,
): readonly AlterTableAction[] {
  const isThere = table.primaryIndex.hashBuckets === hashBuckets;
  return isThere ? [] : [{ kind: "distributeKey", hashBuckets }];
}

function bindAddColumn(
  environment: Environment,
  command: AlterTableCmd,
  context: AlterContext,
): readonly AlterTableAction[] {
  const { table, names, notices, keyClause } = context;
  if (command.def === undefined || !("ColumnDef" in command.def)) {
    throw notSupported("ADD COLUMN without a definition");
  }
  // First, so that IF NOT EXISTS does not mind what the definition names.
  const { colname = "" } = command.def.ColumnDef;
  if (table.columns.some((one) => one.name === colname)) {
    if (command.missing_ok === true) {
      notices.push(`column "${colname}" of relation "${table.name}" already exists, skipping`);
      return [];
    }
    throw new SqlError(
      "duplicate_column",
      `column "${colname}" of relation "${table.name}" already exists`,
    );
  }
  refuseSystemName(colname);
  requireColumnCount(table.columns.filter(({ hidden }) => !hidden).length + 1);
  const bound = bindColumnDefinition(environment, command.def.ColumnDef, names);
  if (bound.primaryKey !== undefined) refuseSecondKey(table);
  const { generation } = bound;
  let { column } = bound;
  const columns = [...namedColumns(table), column];
  if (generation !== undefined) {
    // The rows that are there get their values without a look at the domain.
    if (column.type.domain !== undefined) {
      throw notSupported("ADD COLUMN of a generated column with a domain");
    }
    const generated = bindGenerated(environment, column, generation, columns, names);
    column = { ...column, generated };
  }
  const key = (kind: "primary" | "unique", name: string | undefined, unique?: UniqueOptions) =>
    bindKey(environment, {
      kind,
      name,
      ...(unique && { unique }),
      columnNames: [column.name],
      columns,
      names,
      position: undefined,
    });
  const [unique] = bound.uniques;
  const mayNameNewSequence = column.numbering !== undefined || context.earlier.some(makesSequence);
  return [
    {
      kind: "addColumn",
      column: bound.primaryKey === undefined ? column : { ...column, notNull: true },
      unique: unique && key("unique", unique.name, unique.unique),
      primaryKey:
        bound.primaryKey === undefined
          ? undefined
          : {
              ...key("primary", bound.primaryKey.name),
              hashBuckets: keyBuckets(keyClause, bound.primaryKey.options),
            },
      checks: mayNameNewSequence
        ? context.late.bindChecks(bound.checks, columns)
        : bound.checks.map((check) => bindCheck(environment, check, columns, names).check),
      foreignKeys: bound.foreignKeys.map((constraint) => {
        const { id, schemaName: schema } = table;
        const own = keyedTable(table);
        // It may refer to the key that the column itself brings.
        const isKey = [unique, bound.primaryKey].some((one) => one && !one.unique.deferrable);
        const uniques = isKey ? [...own.uniques, [column.name]] : own.uniques;
        const child = { ...own, uniques, columns, id, schema };
        return bindForeignKey(environment, constraint, child, names, column.name);
      }),
    },
  ];
}

function bindAddConstraint(
  environment: Environment,
  command: AlterTableCmd,
  context: AlterContext,
): readonly AlterTableAction[] {
  const { table, names, keyClause } = context;
  if (command.def === undefined || !("Constraint" in command.def)) {
    throw notSupported("ADD CONSTRAINT without a definition");
  }
  const constraint = command.def.Constraint;
  const columns = namedColumns(table);
  switch (constraint.contype) {
    case "CONSTR_CHECK": {
      const bound = bindCheck(environment, constraint, columns, names);
      if (constraint.skip_validation !== true) return [{ kind: "addCheck", ...bound }];
      return [{ kind: "addCheck", ...bound, check: { ...bound.check, validated: false } }];
    }
    case "CONSTR_FOREIGN": {
      const child = { ...keyedTable(table), id: table.id, schema: table.schemaName };
      const foreignKey = bindForeignKey(environment, constraint, child, names);
      return [{ kind: "addForeignKey", foreignKey }];
    }
    case "CONSTR_UNIQUE":
    case "CONSTR_PRIMARY": {
      if (constraint.indexname !== undefined) {
        return bindAdoptIndex(environment, constraint, context);
      }
      const isPrimary = constraint.contype === "CONSTR_PRIMARY";
      const hashBuckets = isPrimary ? keyBuckets(keyClause, constraint.options) : undefined;
      const hasKey = !hasHiddenKey(table);
      if (isPrimary && hasKey && keyClause?.alters === true) {
        requireSameColumns(table, keyColumns(constraint));
        return distributeKey(table, hashBuckets);
      }
      if (isPrimary) refuseSecondKey(table);
      const key = bindKey(environment, {
        kind: isPrimary ? "primary" : "unique",
        name: constraint.conname,
        columnNames: keyColumns(constraint),
        unique: uniqueOptions(constraint),
        columns,
        names,
        position: environment.position(constraint.location),
      });
      if (key.deferrable?.isPrimaryKey === true) {
        const notNull = keyColumns(constraint).map((name) => findColumn(table, name).id);
        return [
          ...notNull.map((columnId) => ({ kind: "setNotNull" as const, columnId })),
          { kind: "addUnique", key },
        ];
      }
      return isPrimary
        ? [{ kind: "addPrimaryKey", key: { ...key, hashBuckets } }]
        : [{ kind: "addUnique", key }];
    }
    default:
      throw unsupportedConstraint(environment, constraint);
  }
}

/** ALTER PRIMARY KEY changes how a key lies, not what it says. 42703, 0A000. */
function requireSameColumns(table: TableDescriptor, names: readonly string[]): void {
  const ids = names.map((name) => findColumn(table, name).id);
  if (ids.join() === table.primaryIndex.columnIds.join()) return;
  throw notSupported("ALTER PRIMARY KEY with other columns than it has", {
    hint: `DROP CONSTRAINT "${table.primaryIndex.name}" and ADD PRIMARY KEY with the new ones.`,
  });
}
