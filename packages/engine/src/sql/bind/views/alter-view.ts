import { SqlError, notSupported } from "#base/errors.ts";
import type { ViewColumn, ViewDescriptor } from "#catalog/view.ts";
import type {
  AlterObjectSchemaStmt,
  AlterTableCmd,
  AlterTableStmt,
  Node,
  RangeVar,
  RenameStmt,
} from "#sql/parse/ast.ts";
import type { Environment } from "#sql/bind/environment.ts";
import { findRelation, lookupRelation, shownName } from "#sql/bind/lookup-relation.ts";
import { refuseTakenType, refuseTypeInSchema } from "#sql/bind/named-type.ts";
import { refuseTaken, refuseTakenInSchema, schemaToMoveTo } from "#sql/bind/new-relation.ts";
import { bindRole } from "#sql/bind/role.ts";
import { bindDefault } from "#sql/bind/table-definition.ts";
import { typeRef } from "#sql/bind/type-ref.ts";
import { requireUpdatable } from "./create-view.ts";
import { optionNames, viewOptions } from "./view-options.ts";
import type { AlterViewStatement } from "./view-statement.ts";

/** Whether a statement that says VIEW or TABLE is about a view. */
export function isAboutView(
  environment: Environment,
  relation: RangeVar | undefined,
  objectType: string | undefined,
): boolean {
  if (objectType === "OBJECT_VIEW") return true;
  if (relation === undefined || objectType === "OBJECT_MATVIEW") return false;
  return findRelation(environment, relation)?.kind === "view";
}

type Target = Pick<AlterViewStatement, "view" | "notices" | "command">;

function findTarget(
  environment: Environment,
  relation: RangeVar | undefined,
  { missingOk, isView }: { readonly missingOk: boolean; readonly isView: boolean },
): Target {
  if (relation === undefined) throw notSupported("ALTER VIEW without a name");
  const name = { ...relation, location: -1 };
  const command = isView ? "ALTER VIEW" : "ALTER TABLE";
  if (missingOk && findRelation(environment, name) === undefined) {
    const notices = [`relation "${shownName(name)}" does not exist, skipping`];
    return { view: undefined, notices, command };
  }
  const found = lookupRelation(environment, name);
  if (found.kind === "view") return { view: found.view, notices: [], command };
  throw new SqlError("wrong_object_type", `"${relation.relname ?? ""}" is not a view`);
}

/** ALTER VIEW, or ALTER TABLE of a view: defaults of columns, options, owner. */
export function bindAlterView(environment: Environment, node: AlterTableStmt): AlterViewStatement {
  const target = findTarget(environment, node.relation, {
    missingOk: node.missing_ok === true,
    isView: node.objtype === "OBJECT_VIEW",
  });
  let { view } = target;
  for (const command of node.cmds ?? []) {
    if (view === undefined || !("AlterTableCmd" in command)) continue;
    view = { ...view, ...changeOf(environment, view, command.AlterTableCmd) };
  }
  return { kind: "alterView", ...target, change: view ?? {} };
}

const refusedActions: Readonly<Record<string, string>> = {
  AT_AddColumn: "ADD COLUMN",
  AT_DropColumn: "DROP COLUMN",
  AT_AlterColumnType: "ALTER COLUMN ... SET DATA TYPE",
  AT_SetNotNull: "ALTER COLUMN ... SET NOT NULL",
  AT_DropNotNull: "ALTER COLUMN ... DROP NOT NULL",
  AT_AddConstraint: "ADD CONSTRAINT",
  AT_DropConstraint: "DROP CONSTRAINT",
  AT_ValidateConstraint: "VALIDATE CONSTRAINT",
  AT_AlterConstraint: "ALTER CONSTRAINT",
  AT_AddIdentity: "ALTER COLUMN ... ADD IDENTITY",
};

function changeOf(
  environment: Environment,
  view: ViewDescriptor,
  command: AlterTableCmd,
): Partial<ViewDescriptor> {
  const { subtype = "", def, name = "" } = command;
  switch (subtype) {
    case "AT_ColumnDefault": {
      const { type } = findViewColumn(view, name);
      const column = { name, type: typeRef(type.oid, type.typmod) };
      const defaultSql = def && bindDefault(environment, column, def)?.sql;
      return { columns: changeViewColumn(view, name, { defaultSql }) };
    }
    case "AT_ChangeOwner":
      return { owner: bindRole(environment, command.newowner) };
    case "AT_SetRelOptions":
      return withOptions(environment, view, listItems(def));
    case "AT_ResetRelOptions":
      return withoutOptions(view, optionNames(listItems(def)));
    default:
      refuseAction(view, subtype, "views");
      throw notSupported("ALTER VIEW of this kind");
  }
}

/** 42809 for what only tables can be asked for. */
export function refuseAction(
  { name }: { readonly name: string },
  subtype: string | undefined,
  kinds: string,
): void {
  const action = refusedActions[subtype ?? ""];
  if (action === undefined) return;
  throw new SqlError(
    "wrong_object_type",
    `ALTER action ${action} cannot be performed on relation "${name}"`,
    { detail: `This operation is not supported for ${kinds}.` },
  );
}

function listItems(node: Node | undefined): readonly Node[] {
  return node !== undefined && "List" in node ? (node.List.items ?? []) : [];
}

function withOptions(
  environment: Environment,
  view: ViewDescriptor,
  nodes: readonly Node[],
): Partial<ViewDescriptor> {
  const { checkOption, texts = [] } = viewOptions(nodes, undefined);
  if (checkOption !== undefined) requireUpdatable(environment, view);
  const { options = [] } = withoutOptions(view, optionNames(nodes));
  const all = [...options, ...texts];
  return {
    checkOption: checkOption ?? view.checkOption,
    options: all.length === 0 ? undefined : all,
  };
}

function withoutOptions(view: ViewDescriptor, names: readonly string[]): Partial<ViewDescriptor> {
  const left = view.options?.filter((text) => !names.includes(text.split("=")[0] ?? ""));
  return {
    checkOption: names.includes("check_option") ? undefined : view.checkOption,
    options: left === undefined || left.length === 0 ? undefined : left,
  };
}

function findViewColumn(view: ViewDescriptor, name: string): ViewColumn {
  const column = view.columns.find((one) => one.name === name);
  if (column !== undefined) return column;
  throw new SqlError(
    "undefined_column",
    `column "${name}" of relation "${view.name}" does not exist`,
  );
}

function changeViewColumn(
  { columns }: ViewDescriptor,
  name: string,
  change: Partial<ViewColumn>,
): readonly ViewColumn[] {
  return columns.map((column) => (column.name === name ? { ...column, ...change } : column));
}

/** RENAME of a view or of its column. */
export function bindViewRename(environment: Environment, node: RenameStmt): AlterViewStatement {
  const { renameType, relationType, newname: to = "", subname: from = "" } = node;
  const isColumn = renameType === "OBJECT_COLUMN";
  const target = findTarget(environment, node.relation, {
    missingOk: node.missing_ok === true,
    isView: (isColumn ? relationType : renameType) === "OBJECT_VIEW",
  });
  const { view } = target;
  if (view === undefined) return { kind: "alterView", ...target, change: {} };
  if (renameType === "OBJECT_TABCONSTRAINT") {
    throw new SqlError(
      "undefined_object",
      `constraint "${from}" for table "${view.name}" does not exist`,
    );
  }
  if (!isColumn) {
    refuseTaken(environment, view.schemaName, to);
    refuseTakenType(environment, view.schemaName, to);
    return { kind: "alterView", ...target, change: { name: to } };
  }
  if (!view.columns.some(({ name }) => name === from)) {
    throw new SqlError("undefined_column", `column "${from}" does not exist`);
  }
  if (view.columns.some(({ name }) => name === to)) {
    throw new SqlError(
      "duplicate_column",
      `column "${to}" of relation "${view.name}" already exists`,
    );
  }
  const columns = changeViewColumn(view, from, { name: to });
  return { kind: "alterView", ...target, change: { columns } };
}

export function bindViewSchema(
  environment: Environment,
  node: AlterObjectSchemaStmt,
): AlterViewStatement {
  const target = findTarget(environment, node.relation, {
    missingOk: node.missing_ok === true,
    isView: node.objectType === "OBJECT_VIEW",
  });
  const { view } = target;
  if (view === undefined) return { kind: "alterView", ...target, change: {} };
  const { id, name: schema } = schemaToMoveTo(environment, node.newschema ?? "", view.schemaName);
  if (schema !== view.schemaName) {
    refuseTakenInSchema(environment, schema, view.name);
    refuseTypeInSchema(environment, schema, view.name);
  }
  return { kind: "alterView", ...target, change: { schemaId: id, schemaName: schema } };
}

/** 42809 when it is something else. */
export function commentedView(
  environment: Environment,
  relation: RangeVar,
): { readonly view: ViewDescriptor } {
  const found = lookupRelation(environment, relation);
  if (found.kind === "view") return found;
  throw new SqlError("wrong_object_type", `"${relation.relname ?? ""}" is not a view`);
}

export function commentedColumn(
  view: ViewDescriptor,
  name: string,
  comment: string | undefined,
): readonly ViewColumn[] {
  findViewColumn(view, name);
  return changeViewColumn(view, name, { comment });
}
