import { SqlError, notSupported } from "#base/errors.ts";
import { oneByOne, type Steps } from "#base/steps.ts";
import { changeColumn, generatedFrom } from "#catalog/changed-table.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { AlterTableCmd } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatType } from "#sql/types/type.ts";
import { clauses } from "./bind-context.ts";
import { indexesWithTypes, requireClasses } from "./changed-indexes.ts";
import { coerce } from "./coerce.ts";
import { storedConversion } from "./copied-rows.ts";
import { acceptCollation } from "./collation.ts";
import type { Environment } from "./environment.ts";
import type { Expression, TypeRef } from "./expression.ts";
import { bindExpression } from "./expression-binding.ts";
import { writtenGeneration } from "./generated-column.ts";
import type { Scope } from "./scope.ts";
import { bindSequenceOptions } from "./sequence-options.ts";
import type { AlterTableAction } from "./alter-table-statement.ts";
import { bindWrittenDefault, checkAsStoredNow, tableScope } from "./stored-expression.ts";
import { bindTypeName } from "./type-name.ts";

/** All of one statement. Each reads the row as it was, and checks and indexes get all new types at once. */
export function* bindAlterTypes(
  environment: Environment,
  changes: readonly { readonly command: AlterTableCmd; readonly column: ColumnDescriptor }[],
  before: TableDescriptor,
): Steps<readonly AlterTableAction[]> {
  let table = before;
  const scope = tableScope(environment, before);
  const seen = new Set<ColumnDescriptor>();
  const bound = yield* oneByOne(changes, ({ command, column }) => {
    if (seen.has(column)) {
      throw new SqlError(
        "feature_not_supported",
        `cannot alter type of column "${column.name}" twice`,
      );
    }
    seen.add(column);
    const action = bindAlterType(environment, command, { table: before, scope }, column);
    const { type, typmod, domain } = action.type;
    table = changeColumn(table, column.id, { type: { oid: type.oid, typmod }, domain });
    return { action, column };
  });
  return yield* oneByOne(bound, ({ action, column }) => {
    const dependents = dependentsOf(environment, table, column);
    table = { ...table, checks: dependents.checks, secondaryIndexes: dependents.secondaryIndexes };
    return { ...action, ...dependents };
  });
}

/** ALTER COLUMN … TYPE … [USING …]. */
function bindAlterType(
  environment: Environment,
  command: AlterTableCmd,
  { table, scope }: { readonly table: TableDescriptor; readonly scope: Scope },
  column: ColumnDescriptor,
): Omit<AlterTableAction & { readonly kind: "alterType" }, keyof Dependents> {
  const definition =
    command.def !== undefined && "ColumnDef" in command.def ? command.def.ColumnDef : undefined;
  if (definition?.typeName === undefined) throw notSupported("ALTER COLUMN TYPE without a type");
  const type = bindTypeName(environment, definition.typeName);
  if (type.type.kind === "pseudo") {
    throw new SqlError(
      "invalid_table_definition",
      `column "${column.name}" has pseudo-type ${formatType(type.type.oid)}`,
    );
  }
  acceptCollation(environment, definition.collClause?.collname);
  const context = { environment, scope, clause: clauses.alterType };
  const using = definition.raw_default;
  if (column.generated !== undefined && using !== undefined) {
    throw new SqlError(
      "invalid_column_definition",
      "cannot specify USING when altering type of generated column",
      { detail: `Column "${column.name}" is a generated column.` },
    );
  }
  const source = bindExpression(
    context,
    using ?? { ColumnRef: { fields: [{ String: { sval: column.name } }], location: -1 } },
  );
  const value = coerce(environment, source, type, "assignment");
  if (value === undefined) throw notCastable(column, type, using !== undefined);
  requireDefault(environment, table, column, type);
  const sequence =
    column.identity && environment.catalog.snapshot.identitySequenceOf(table.id, column.id);
  const isAsStored =
    isStoredAlike(column, type) &&
    isColumnItself(source, column) &&
    keepsEntries(environment, table, column, type);
  return {
    kind: "alterType",
    columnId: column.id,
    type,
    value: isAsStored ? undefined : value,
    conversion: isAsStored ? undefined : storedConversion(table, column, type, { source, value }),
    sequenceRules:
      sequence === undefined
        ? undefined
        : bindSequenceOptions(environment, [], {
            before: sequence,
            typeOid: type.type.oid,
            isIdentity: true,
          }).rules,
  };
}

type Dependents = Pick<
  AlterTableAction & { readonly kind: "alterType" },
  "checks" | "secondaryIndexes" | "refusal"
>;

/** What else the table has over the column, for its new type. */
function dependentsOf(
  environment: Environment,
  table: TableDescriptor,
  column: ColumnDescriptor,
): Dependents {
  try {
    const [dependent] = generatedFrom(table, column.id);
    if (dependent !== undefined) {
      throw new SqlError(
        "feature_not_supported",
        "cannot alter type of a column used by a generated column",
        { detail: `Column "${column.name}" is used by generated column "${dependent.name}".` },
      );
    }
    requireClasses(environment, table, table.primaryIndex);
    const checks = table.checks.map((check) =>
      check.columnIds.includes(column.id)
        ? { ...check, conditionSql: checkAsStoredNow(environment, table, check) }
        : check,
    );
    return { checks, secondaryIndexes: indexesWithTypes(environment, table, column.id) };
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    return { checks: table.checks, secondaryIndexes: table.secondaryIndexes, refusal: error };
  }
}

function notCastable(column: ColumnDescriptor, type: TypeRef, hasUsing: boolean): SqlError {
  const name = formatType(type.type.oid, type.typmod);
  return hasUsing
    ? new SqlError(
        "datatype_mismatch",
        `result of USING clause for column "${column.name}" cannot be cast automatically to type ${formatType(type.type.oid)}`,
        { hint: "You might need to add an explicit cast." },
      )
    : new SqlError(
        "datatype_mismatch",
        `column "${column.name}" cannot be cast automatically to type ${formatType(type.type.oid)}`,
        { hint: `You might need to specify "USING ${column.name}::${name}".` },
      );
}

/** The default stays as it is written, and must suit the new type. USING is not for it. */
function requireDefault(
  environment: Environment,
  table: TableDescriptor,
  column: ColumnDescriptor,
  type: TypeRef,
): void {
  if (column.identity !== undefined) return;
  const bound =
    column.defaultSql === undefined
      ? writtenGeneration(table, column)
      : bindWrittenDefault(environment, column.defaultSql);
  if (bound === undefined || coerce(environment, bound, type, "assignment") !== undefined) return;
  const what = column.generated === undefined ? "default" : "generation expression";
  throw new SqlError(
    "datatype_mismatch",
    `${what} for column "${column.name}" cannot be cast automatically to type ${formatType(type.type.oid)}`,
  );
}

const texts: ReadonlySet<number> = new Set([oids.text, oids.varchar]);

/** Whether all values of the column are values of the new type as they are stored: the same type, or texts that may get longer. */
function isStoredAlike(
  { type: from }: ColumnDescriptor,
  { type, typmod, domain }: TypeRef,
): boolean {
  if (domain !== undefined) return false;
  if (from.oid === type.oid && from.typmod === typmod) return true;
  if (!texts.has(from.oid) || !texts.has(type.oid)) return false;
  return typmod < 0 || (from.typmod >= 0 && typmod >= from.typmod);
}

/** An index on `(name::text)` becomes one on the column, whose entries have other values in them. */
function keepsEntries(
  environment: Environment,
  table: TableDescriptor,
  column: ColumnDescriptor,
  { type, typmod }: TypeRef,
): boolean {
  const changed = changeColumn(table, column.id, { type: { oid: type.oid, typmod } });
  return dependentsOf(environment, changed, column).secondaryIndexes.every(
    ({ columnIds }, at) => columnIds.join() === table.secondaryIndexes[at]?.columnIds.join(),
  );
}

/** A cast to a shorter `varchar` cuts values. */
function isColumnItself(source: Expression, column: ColumnDescriptor): boolean {
  if (source.kind === "column") return source.name === column.name;
  const [only] = source.kind === "call" && source.syntax === "cast" ? source.args : [];
  return only !== undefined && isStoredAlike(column, source.result) && isColumnItself(only, column);
}
