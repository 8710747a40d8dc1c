import { SqlError, notSupported } from "#base/errors.ts";
import { indexesOf, isNamedIndex } from "#catalog/descriptor.ts";
import type { AlterObjectSchemaStmt, ObjectType, RangeVar, RenameStmt } from "#sql/parse/ast.ts";
import type { Environment } from "./environment.ts";
import { findRelation } from "./lookup-relation.ts";
import { refuseTakenType, refuseTypeInSchema } from "./named-type.ts";
import { refuseTaken, refuseTakenInSchema, schemaToMoveTo } from "./new-relation.ts";
import { bindSequenceRename, bindSequenceSchema } from "./sequence.ts";
import type { AlterTableAction, AlterTableStatement } from "./alter-table-statement.ts";
import type { AlterSequenceStatement } from "./statement.ts";
import { refuseSystemName } from "./system-column.ts";
import { bindViewRename, bindViewSchema, isAboutView } from "./views/alter-view.ts";
import type { AlterViewStatement } from "./views/view-statement.ts";
import { findAlterTarget } from "./alter-target.ts";
import { objectKindName } from "./statement-name.ts";

/** ALTER TABLE … RENAME [COLUMN | CONSTRAINT] … TO …. */
export function bindRename(
  environment: Environment,
  node: RenameStmt,
): AlterTableStatement | AlterSequenceStatement | AlterViewStatement {
  const isColumn = node.renameType === "OBJECT_COLUMN";
  if (isAboutView(environment, node.relation, isColumn ? node.relationType : node.renameType)) {
    return bindViewRename(environment, node);
  }
  const to = node.newname ?? "";
  const from = node.subname ?? "";
  if (isAboutSequence(environment, node.relation, node.renameType)) {
    return bindSequenceRename(environment, node);
  }
  const relationType = isColumn ? node.relationType : node.renameType;
  const isMaterialized = relationType === "OBJECT_MATVIEW";
  const renamed = node.relation && bindIndexRename(environment, node, node.relation);
  if (renamed !== undefined) return renamed;
  const isRenameable =
    isMaterialized || relationType === "OBJECT_TABLE" || node.renameType === "OBJECT_TABCONSTRAINT";
  if (!isRenameable || node.relation === undefined) {
    const word = objectKindName(node.renameType);
    throw notSupported(`ALTER ${word} RENAME`);
  }
  const found = findAlterTarget(
    environment,
    node.relation,
    node.missing_ok === true,
    isMaterialized,
  );
  if (found.table === undefined) return { kind: "alterTable", actions: [], ...found };
  const { table } = found;
  const action = (): AlterTableAction => {
    switch (node.renameType) {
      case "OBJECT_TABLE":
      case "OBJECT_MATVIEW":
        refuseTaken(environment, table.schemaName, to);
        refuseTakenType(environment, table.schemaName, to);
        return { kind: "renameTable", name: to };
      case "OBJECT_TABCONSTRAINT":
        // The index of a key gets the name, too.
        if (indexesOf(table).some((index) => index.isConstraint && index.name === from)) {
          refuseTaken(environment, table.schemaName, to);
        }
        return { kind: "renameConstraint", from, to };
      default: {
        const column = table.columns.find((one) => one.name === from && !one.hidden);
        if (column === undefined) {
          throw new SqlError("undefined_column", `column "${from}" does not exist`);
        }
        if (table.columns.some((one) => one.name === to)) {
          throw new SqlError(
            "duplicate_column",
            `column "${to}" of relation "${table.name}" already exists`,
          );
        }
        refuseSystemName(to);
        return { kind: "renameColumn", columnId: column.id, name: to };
      }
    }
  };
  return { kind: "alterTable", ...found, actions: [action()] };
}

/**
 * ALTER INDEX … RENAME TO …. As in PostgreSQL, ALTER TABLE renames indexes too, and ALTER INDEX tables. Undefined: it is
 * no index.
 */
function bindIndexRename(
  environment: Environment,
  { renameType, newname: name = "", missing_ok }: RenameStmt,
  target: RangeVar,
): AlterTableStatement | undefined {
  const isAlterIndex = renameType === "OBJECT_INDEX";
  if (!isAlterIndex && renameType !== "OBJECT_TABLE") return undefined;
  const relation = findRelation(environment, target);
  const command = isAlterIndex ? { command: "ALTER INDEX" as const } : {};
  if (relation?.kind === "index") {
    const { table, index } = relation;
    refuseTaken(environment, table.schemaName, name);
    const action = { kind: "renameIndex", indexId: index.id, name } as const;
    return { kind: "alterTable", table, actions: [action], notices: [], ...command };
  }
  if (!isAlterIndex) return undefined;
  const found = findAlterTarget(environment, target, missing_ok === true, false);
  if (found.table === undefined) return { kind: "alterTable", actions: [], ...found, ...command };
  refuseTaken(environment, found.table.schemaName, name);
  refuseTakenType(environment, found.table.schemaName, name);
  return { kind: "alterTable", ...found, actions: [{ kind: "renameTable", name }], ...command };
}

/** ALTER TABLE changes sequences, too. */
function isAboutSequence(
  environment: Environment,
  relation: RangeVar | undefined,
  type: ObjectType | undefined,
): boolean {
  if (type === "OBJECT_SEQUENCE") return true;
  if (type !== "OBJECT_TABLE" || relation === undefined) return false;
  return findRelation(environment, relation)?.kind === "sequence";
}

/** ALTER TABLE … SET SCHEMA …. */
export function bindSetSchema(
  environment: Environment,
  node: AlterObjectSchemaStmt,
): AlterTableStatement | AlterSequenceStatement | AlterViewStatement {
  if (isAboutView(environment, node.relation, node.objectType)) {
    return bindViewSchema(environment, node);
  }
  if (isAboutSequence(environment, node.relation, node.objectType)) {
    return bindSequenceSchema(environment, node);
  }
  const isMaterialized = node.objectType === "OBJECT_MATVIEW";
  if ((node.objectType !== "OBJECT_TABLE" && !isMaterialized) || node.relation === undefined) {
    const object = objectKindName(node.objectType);
    throw notSupported(`ALTER ${object} SET SCHEMA`);
  }
  const found = findAlterTarget(
    environment,
    node.relation,
    node.missing_ok === true,
    isMaterialized,
  );
  if (found.table === undefined) return { kind: "alterTable", actions: [], ...found };
  const { name: schema } = schemaToMoveTo(
    environment,
    node.newschema ?? "",
    found.table.schemaName,
  );
  const isThere = schema === found.table.schemaName;
  if (!isThere) {
    const { table } = found;
    refuseTakenInSchema(environment, schema, table.name);
    refuseTypeInSchema(environment, schema, table.name);
    const indexes = indexesOf(table).filter((index) => isNamedIndex(table, index));
    for (const { name } of [...indexes, ...environment.catalog.snapshot.sequencesOf(table.id)]) {
      refuseTakenInSchema(environment, schema, name);
    }
  }
  return {
    kind: "alterTable",
    ...found,
    actions: isThere ? [] : [{ kind: "setSchema", schema }],
  };
}
