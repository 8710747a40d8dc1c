import { SqlError, notSupported } from "#base/errors.ts";
import type { ColumnDef, Constraint, Node } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatType } from "#sql/types/type.ts";
import { columnConstraints } from "./constraint-attributes.ts";
import { bindCondition, bindExpression } from "./expression-binding.ts";
import { coerce } from "./coerce.ts";
import { deparse, storedStyle } from "./deparse.ts";
import { acceptCollation, requireCollatable } from "./collation.ts";
import { nameParts } from "./environment.ts";
import type { Environment } from "./environment.ts";
import type { Expression, TypeRef } from "./expression.ts";
import { someExpression } from "./expression-walk.ts";
import { freeName, type ConstraintNames } from "./constraint-name.ts";
import { noOperatorClass } from "./operator-class.ts";
import { chooseRelationName } from "./new-relation.ts";
import { isOrderable } from "./orderable.ts";
import { Scope } from "./scope.ts";
import { clauses } from "./bind-context.ts";
import type {
  CheckDefinition,
  ColumnDefinition,
  KeyDefinition,
  UniqueOptions,
} from "./table-elements.ts";
import { bindNumbering, serialType } from "./numbering.ts";
import { bindTypeName } from "./type-name.ts";
import { sameDeclaredType, typeRef } from "./type-ref.ts";

/** As many columns as PostgreSQL's tables hold. */
export const columnsMax = 1600;

/** 54011. A wider table could not be restored from its own dump. */
export function requireColumnCount(count: number): void {
  if (count <= columnsMax) return;
  throw new SqlError("too_many_columns", `tables can have at most ${columnsMax} columns`);
}

/** A column as a check or key sees it while its table is being made. */
export interface NamedColumn {
  readonly name: string;
  readonly type: TypeRef;
  /** The row id of a table without a key. A stored expression that named it could not be bound again. */
  readonly hidden?: boolean;
}

interface NamedUnique {
  readonly name: string | undefined;
  readonly unique: UniqueOptions;
}

export interface BoundColumn {
  readonly column: ColumnDefinition;
  /** GENERATED ALWAYS AS (…): bound when all columns are known. */
  readonly generation: Constraint | undefined;
  readonly primaryKey:
    | {
        readonly name: string | undefined;
        readonly position: number | undefined;
        readonly options: readonly Node[];
        readonly unique: UniqueOptions;
      }
    | undefined;
  readonly uniques: readonly NamedUnique[];
  readonly checks: readonly Constraint[];
  /** REFERENCES. */
  readonly foreignKeys: readonly Constraint[];
}

/** A column definition with its own constraints; checks and foreign keys are bound later, when all columns are known. */
export function bindColumnDefinition(
  environment: Environment,
  node: ColumnDef,
  names: ConstraintNames,
): BoundColumn {
  acceptCollation(environment, node.collClause?.collname);
  const { table: tableName } = names;
  const name = node.colname ?? "";
  const position = environment.position(node.location);
  if (node.typeName === undefined) throw notSupported("a column without a type", { position });
  const serial = serialType(node.typeName);
  const type = serial ?? bindTypeName(environment, node.typeName);
  if (type.type.kind === "pseudo") {
    throw new SqlError(
      "invalid_table_definition",
      `column "${name}" has pseudo-type ${formatType(type.type.oid)}`,
      { position },
    );
  }
  if (node.collClause !== undefined) {
    requireCollatable(type.type.oid, environment.position(node.collClause.location));
  }
  const contradiction = (what: string, { location }: Constraint): SqlError =>
    new SqlError("syntax_error", `${what} for column "${name}" of table "${tableName}"`, {
      position: environment.position(location),
    });
  const conflictingNulls = "conflicting NULL/NOT NULL declarations";
  let nullability = node.is_not_null === true || serial !== undefined ? true : undefined;
  let identity: Constraint | undefined;
  let defaultNode: Node | undefined;
  let generation: Constraint | undefined;
  let primaryKey: BoundColumn["primaryKey"];
  const uniques: NamedUnique[] = [];
  const checks: Constraint[] = [];
  const foreignKeys: Constraint[] = [];
  for (const constraint of columnConstraints(environment, node.constraints)) {
    switch (constraint.contype) {
      case "CONSTR_NOTNULL":
      case "CONSTR_NULL": {
        const saysNotNull = constraint.contype === "CONSTR_NOTNULL";
        if (nullability !== undefined && nullability !== saysNotNull) {
          throw contradiction(conflictingNulls, constraint);
        }
        nullability = saysNotNull;
        break;
      }
      case "CONSTR_IDENTITY":
        if (identity !== undefined) {
          throw contradiction("multiple identity specifications", constraint);
        }
        if (nullability === false) throw contradiction(conflictingNulls, constraint);
        identity = constraint;
        nullability = true;
        break;
      case "CONSTR_GENERATED":
        if (generation !== undefined) {
          throw contradiction("multiple generation clauses specified", constraint);
        }
        if (constraint.generated_kind === "v") {
          throw new SqlError("syntax_error", `generated column "${name}" is not STORED`, {
            position: environment.position(constraint.location),
          });
        }
        generation = constraint;
        break;
      case "CONSTR_DEFAULT":
        if (defaultNode !== undefined) {
          throw contradiction("multiple default values specified", constraint);
        }
        defaultNode = constraint.raw_expr;
        break;
      case "CONSTR_CHECK":
        checks.push(constraint);
        break;
      case "CONSTR_FOREIGN":
        foreignKeys.push(constraint);
        break;
      case "CONSTR_PRIMARY":
        primaryKey = {
          name: constraint.conname,
          position: environment.position(constraint.location),
          options: constraint.options ?? [],
          unique: uniqueOptions(constraint),
        };
        break;
      case "CONSTR_UNIQUE":
        uniques.push({ name: constraint.conname, unique: uniqueOptions(constraint) });
        break;
      default:
        throw unsupportedConstraint(environment, constraint);
    }
  }
  if (defaultNode !== undefined && (serial !== undefined || identity !== undefined)) {
    const what = identity === undefined ? "multiple default values" : "both default and identity";
    throw new SqlError(
      "syntax_error",
      `${what} specified for column "${name}" of table "${tableName}"`,
      { position },
    );
  }
  if (generation !== undefined) {
    const other = identity !== undefined ? "identity" : "default";
    if (other === "identity" || defaultNode !== undefined || serial !== undefined) {
      throw new SqlError(
        "syntax_error",
        `both ${other} and generation expression specified for column "${name}" of table "${tableName}"`,
        { position },
      );
    }
  }
  const bound =
    defaultNode === undefined ? undefined : bindDefault(environment, { name, type }, defaultNode);
  return {
    column: {
      name,
      type,
      notNull: nullability === true,
      defaultSql: bound?.sql,
      defaultValue: bound?.value,
      ...(serial === undefined && identity === undefined
        ? {}
        : { numbering: bindNumbering(environment, { name, type }, names, identity) }),
    },
    generation,
    primaryKey,
    uniques,
    checks,
    foreignKeys,
  };
}

export function unsupportedConstraint(environment: Environment, constraint: Constraint): SqlError {
  const position = environment.position(constraint.location);
  switch (constraint.contype) {
    case "CONSTR_EXCLUSION":
      return notSupported("EXCLUDE", { position });
    default:
      return notSupported("a deferrable constraint", { position });
  }
}

/** What a key says besides its columns. */
export function uniqueOptions(constraint: Constraint): UniqueOptions {
  const included = nameParts(constraint.including);
  const isPrimary = constraint.contype === "CONSTR_PRIMARY";
  const isDeferrable = constraint.deferrable === true || constraint.initdeferred === true;
  return {
    deferrable: isDeferrable
      ? {
          initiallyDeferred: constraint.initdeferred === true,
          ...(isPrimary && { isPrimaryKey: true }),
        }
      : undefined,
    nullsNotDistinct: constraint.nulls_not_distinct === true ? true : undefined,
    included: included.length === 0 ? undefined : included,
  };
}

/** A DEFAULT: its canonical text, and its value as the column takes it. NULL is no default. */
export function bindDefault(
  environment: Environment,
  column: NamedColumn,
  node: Node,
): { readonly sql: string; readonly value: Expression } | undefined {
  const context = {
    environment,
    scope: new Scope(undefined, undefined),
    clause: clauses.columnDefault,
  };
  const bound = bindExpression(context, node);
  if (bound.kind === "constant" && bound.value === null) {
    const { type, typmod, domain } = column.type;
    const isOpen = bound.result.type.oid === oids.unknown;
    const isOfColumn = isOpen || sameDeclaredType(bound.result, column.type);
    // It keeps away the default that the domain has. PostgreSQL stores it for types with a length as well.
    if (isOfColumn && domain === undefined && typmod === -1) return undefined;
    if (isOpen) {
      const value = { ...bound, result: typeRef(type.oid) };
      return { sql: deparse(value, storedStyle), value };
    }
  }
  const value = coerce(environment, bound, column.type, "assignment");
  if (value === undefined) {
    throw new SqlError(
      "datatype_mismatch",
      `column "${column.name}" is of type ${formatType(column.type.type.oid)} but default expression is of type ${formatType(bound.result.type.oid)}`,
      { hint: "You will need to rewrite or cast the expression." },
    );
  }
  return { sql: storedText(bound, value), value };
}

/**
 * Implicit casts at the top are left out, since reading the text back adds them again. A
 * literal of unknown type is written as what it was read as.
 */
export function storedText(written: Expression, coerced: Expression): string {
  if (written.kind === "row" && coerced.kind === "row") return deparse(coerced, storedStyle);
  if (written.result.type.name !== "unknown") return deparse(written, storedStyle);
  let shown = coerced;
  while (shown.kind === "call" && (shown.syntax === "cast" || shown.syntax === "domain")) {
    shown = shown.args[0] ?? written;
  }
  // The modifier is the column's. Rails takes a default that has one for an expression.
  if (shown.kind === "constant" && shown.result.type.oid !== oids.interval) {
    shown = { ...shown, result: typeRef(shown.result.type.oid) };
  }
  return deparse(shown, storedStyle);
}

/** The names of a table that is being made or changed. */
export function newTableScope(columns: readonly NamedColumn[], names: ConstraintNames): Scope {
  const scope = new Scope(undefined, undefined);
  scope.columns = columns.map((column, slot) => ({
    name: column.name,
    expression: { kind: "column", slot, name: column.name, result: column.type },
    tableId: 0,
    attributeNumber: 0,
    hidden: column.hidden === true,
  }));
  scope.relations = [
    { alias: names.table, schema: names.schema, columns: scope.columns, table: undefined },
  ];
  return scope;
}

/** A CHECK over the columns of one table. */
export function bindCheck(
  environment: Environment,
  constraint: Constraint,
  columns: readonly NamedColumn[],
  names: ConstraintNames,
): { readonly check: CheckDefinition; readonly condition: Expression } {
  const { raw_expr: node } = constraint;
  if (node === undefined) throw notSupported("CHECK without a condition");
  const scope = newTableScope(columns, names);
  const condition = bindCondition({ environment, scope, clause: clauses.check }, node, "CHECK");
  const used = columnsOf(condition, columns);
  const [only] = used;
  const name =
    constraint.conname ??
    freeName([names.table, used.length === 1 ? (only ?? "") : "", "check"], (one) =>
      names.taken.has(one),
    );
  takeName(names, name, constraint.conname !== undefined);
  return {
    check: { name, conditionSql: deparse(condition, storedStyle), columns: used },
    condition,
  };
}

function columnsOf(condition: Expression, columns: readonly NamedColumn[]): readonly string[] {
  const slots = new Set<number>();
  someExpression(condition, (one) => {
    if (one.kind === "column") slots.add(one.slot);
    return false;
  });
  return columns.filter((_, slot) => slots.has(slot)).map((column) => column.name);
}

/** 42710 for a given name that another constraint of the table has. */
export function takeName(names: ConstraintNames, name: string, isGiven: boolean): void {
  if (isGiven && names.taken.has(name)) {
    throw new SqlError(
      "duplicate_object",
      `constraint "${name}" for relation "${names.table}" already exists`,
    );
  }
  names.taken.add(name);
}

/** A PRIMARY KEY or UNIQUE constraint over columns of the table. */
export function bindKey(
  environment: Environment,
  request: {
    readonly kind: "primary" | "unique";
    readonly name: string | undefined;
    readonly columnNames: readonly string[];
    readonly columns: readonly NamedColumn[];
    readonly names: ConstraintNames;
    readonly position: number | undefined;
    readonly unique?: UniqueOptions;
  },
): KeyDefinition {
  const { kind, columnNames, columns, names, position, unique = {} } = request;
  const { included = [] } = unique;
  const missing = included.find((name) => !columns.some((column) => column.name === name));
  if (missing !== undefined) {
    throw new SqlError("undefined_column", `column "${missing}" named in key does not exist`, {
      position,
    });
  }
  const word = kind === "primary" ? "primary key" : "unique";
  columnNames.forEach((columnName, index) => {
    const column = columns.find((one) => one.name === columnName);
    if (column === undefined) {
      throw new SqlError("undefined_column", `column "${columnName}" named in key does not exist`, {
        position,
      });
    }
    if (columnNames.indexOf(columnName) !== index) {
      throw new SqlError(
        "duplicate_column",
        `column "${columnName}" appears twice in ${word} constraint`,
        { position },
      );
    }
    checkKeyType(column);
  });
  const base =
    kind === "primary"
      ? ([names.table, "", "pkey"] as const)
      : ([names.table, [...columnNames, ...included].join("_"), "key"] as const);
  const name =
    request.name ?? chooseRelationName(environment, names.schema, base, names.taken, names.freed);
  if (
    request.name !== undefined &&
    names.freed?.has(name) !== true &&
    environment.catalog.snapshot.findRelation(names.schema, name) !== undefined
  ) {
    throw new SqlError("duplicate_table", `relation "${name}" already exists`);
  }
  takeName(names, name, request.name !== undefined);
  return { name, columns: columnNames, ...unique };
}

/** Keys need an order for their type. */
export function checkKeyType(column: NamedColumn): void {
  const { type } = column.type;
  if (isOrderable(type.oid)) return;
  throw noOperatorClass(formatType(type.oid));
}

/** The columns of a table constraint. */
export function keyColumns(constraint: Constraint): readonly string[] {
  if (constraint.indexname !== undefined) throw notSupported("a key USING INDEX");
  if (constraint.without_overlaps === true) throw notSupported("WITHOUT OVERLAPS");
  return nameParts(constraint.keys);
}
