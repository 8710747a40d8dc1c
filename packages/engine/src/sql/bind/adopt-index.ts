import { SqlError, notSupported } from "#base/errors.ts";
import { indexesOf, isNamedIndex, isPrimaryKey } from "#catalog/descriptor.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { Constraint } from "#sql/parse/ast.ts";
import type { Environment } from "./environment.ts";
import type { AlterTableAction } from "./alter-table-statement.ts";
import type { ConstraintNames } from "./constraint-name.ts";
import { uniqueOptions } from "./table-definition.ts";

/**
 * ADD CONSTRAINT … USING INDEX: an index that is there becomes the constraint's, and takes its name. Rows lie in the order of
 * their primary key, and a deferrable constraint has other entries, so these two are made anew in the index's place.
 */
export function bindAdoptIndex(
  environment: Environment,
  constraint: Constraint,
  {
    table,
    notices,
    names,
  }: {
    readonly table: TableDescriptor;
    readonly notices: string[];
    readonly names: ConstraintNames;
  },
): readonly AlterTableAction[] {
  const from = constraint.indexname ?? "";
  const position = environment.position(constraint.location);
  const { snapshot } = environment.catalog;
  const index = table.secondaryIndexes.find(({ name }) => name === from);
  if (index === undefined) {
    const isElsewhere = snapshot.findRelation(table.schemaName, from)?.kind === "index";
    throw isElsewhere
      ? new SqlError(
          "object_not_in_prerequisite_state",
          `index "${from}" does not belong to table "${table.name}"`,
          { position },
        )
      : new SqlError("undefined_object", `index "${from}" does not exist`, { position });
  }
  const problem = unfitness(index);
  if (index.isConstraint) {
    throw new SqlError(
      "object_not_in_prerequisite_state",
      `index "${from}" is already associated with a constraint`,
      { position },
    );
  }
  if (index.isBuilding === true) {
    throw new SqlError("object_not_in_prerequisite_state", `index "${from}" is not valid`, {
      position,
    });
  }
  if (problem !== undefined) {
    throw new SqlError("wrong_object_type", problem, {
      detail: "Cannot create a primary key or unique constraint using such an index.",
      position,
    });
  }
  const name = constraint.conname ?? from;
  if (name !== from) {
    if (names.freed?.has(name) !== true && snapshot.findRelation(table.schemaName, name)) {
      throw new SqlError("duplicate_table", `relation "${name}" already exists`);
    }
    notices.push(
      `ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index "${from}" to "${name}"`,
    );
  }
  const isPrimary = constraint.contype === "CONSTR_PRIMARY";
  const { deferrable } = uniqueOptions(constraint);
  if (isPrimary) refuseSecondKey(table);
  else if (deferrable === undefined) return [{ kind: "adoptIndex", indexOid: index.oid, name }];
  const namesOf = (ids: readonly number[]): readonly string[] =>
    ids.map((id) => table.columns.find((column) => column.id === id)?.name ?? "");
  const { oid: replacesOid, columnIds, includedColumnIds, nullsNotDistinct } = index;
  const included = includedColumnIds && namesOf(includedColumnIds);
  const key = { name, columns: namesOf(columnIds), replacesOid };
  if (deferrable === undefined) return [{ kind: "addPrimaryKey", key }];
  if (snapshot.referrersOf(table.id).some((one) => one.key.parentIndexOid === replacesOid)) {
    throw notSupported("a deferrable constraint USING INDEX that a foreign key refers to");
  }
  return [
    ...(isPrimary ? columnIds : []).map((columnId) => ({ kind: "setNotNull" as const, columnId })),
    { kind: "addUnique", key: { ...key, deferrable, included, nullsNotDistinct } },
  ];
}

export function refuseSecondKey(table: TableDescriptor): void {
  if (!indexesOf(table).some((one) => isNamedIndex(table, one) && isPrimaryKey(one))) return;
  throw new SqlError(
    "invalid_table_definition",
    `multiple primary keys for table "${table.name}" are not allowed`,
  );
}

function unfitness({
  name,
  unique,
  columnOrders = [],
  expressions,
  predicate,
}: IndexDescriptor): string | undefined {
  if (!unique) return `"${name}" is not a unique index`;
  if (expressions !== undefined) return `index "${name}" contains expressions`;
  if (predicate !== undefined) return `"${name}" is a partial index`;
  const at = columnOrders.findIndex(({ descending, nullsFirst }) => descending || nullsFirst);
  if (at === -1) return undefined;
  return `index "${name}" column number ${at + 1} does not have default sorting behavior`;
}
