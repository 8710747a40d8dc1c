import { SqlError } from "#base/errors.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { AlterTableCmd, Node } from "#sql/parse/ast.ts";
import type { ConstraintNames } from "./constraint-name.ts";
import type { Environment } from "./environment.ts";
import { bindNumbering, identityKind } from "./numbering.ts";
import type { SequenceRules } from "./sequence-options.ts";
import { bindSequenceOptions } from "./sequence-options.ts";
import type { AlterTableAction } from "./alter-table-statement.ts";
import { typeRef } from "./type-ref.ts";

/** ALTER COLUMN … ADD GENERATED | SET … | DROP IDENTITY. */
export function bindIdentityChange(
  environment: Environment,
  command: AlterTableCmd,
  column: ColumnDescriptor,
  context: {
    readonly table: TableDescriptor;
    readonly names: ConstraintNames;
    readonly notices: string[];
    readonly earlier: readonly AlterTableAction[];
  },
): readonly AlterTableAction[] {
  const { table, names, notices } = context;
  const complaint = (what: string): SqlError =>
    new SqlError(
      "object_not_in_prerequisite_state",
      `column "${column.name}" of relation "${table.name}" ${what}`,
    );
  const { id: columnId, identity } = column;
  if (command.subtype === "AT_AddIdentity") {
    if (!column.notNull) throw complaint("must be declared NOT NULL before identity can be added");
    if (identity !== undefined) throw complaint("is already an identity column");
    if ((column.generated ?? column.defaultSql) !== undefined)
      throw complaint("already has a default value");
    const constraint =
      command.def !== undefined && "Constraint" in command.def ? command.def.Constraint : {};
    const named = { name: column.name, type: typeRef(column.type.oid, column.type.typmod) };
    const numbering = bindNumbering(environment, named, names, constraint);
    return [{ kind: "addIdentity", columnId, numbering }];
  }
  if (identity === undefined) {
    if (command.missing_ok !== true) throw complaint("is not an identity column");
    notices.push(`${complaint("is not an identity column").message}, skipping`);
    return [];
  }
  if (command.subtype === "AT_DropIdentity") return [{ kind: "dropIdentity", columnId }];
  const sequence = environment.catalog.snapshot.identitySequenceOf(table.id, columnId);
  const options =
    command.def !== undefined && "List" in command.def ? (command.def.List.items ?? []) : [];
  const { rules, restart } = bindSequenceOptions(
    environment,
    options.filter((option) => generatedKind(option) === undefined),
    { before: rulesLeftBy(context.earlier, column) ?? sequence, isIdentity: true },
  );
  const kind = options.map(generatedKind).find((one) => one !== undefined) ?? identity;
  return [{ kind: "setIdentity", columnId, identity: kind, rules, restart }];
}

/** Undefined: none of the actions makes or changes the column's sequence. */
function rulesLeftBy(
  actions: readonly AlterTableAction[],
  { id, name }: ColumnDescriptor,
): SequenceRules | undefined {
  const rulesOf = (action: AlterTableAction): SequenceRules | undefined => {
    if (action.kind === "addColumn") {
      return action.column.name === name ? action.column.numbering?.rules : undefined;
    }
    if (!("columnId" in action) || action.columnId !== id) return undefined;
    if (action.kind === "addIdentity") return action.numbering.rules;
    if (action.kind === "alterType") return action.sequenceRules;
    return action.kind === "setIdentity" ? action.rules : undefined;
  };
  return actions.map(rulesOf).findLast((rules) => rules !== undefined);
}

/** SET GENERATED comes as an option whose number is that of the letter. */
function generatedKind(node: Node): ColumnDescriptor["identity"] {
  if (!("DefElem" in node) || node.DefElem.defname !== "generated") return undefined;
  const { arg } = node.DefElem;
  const letter = arg !== undefined && "Integer" in arg ? (arg.Integer.ival ?? 0) : 0;
  return identityKind(String.fromCodePoint(letter));
}

/** 42601: what SET DEFAULT and DROP NOT NULL get there. */
export function isIdentityColumn(
  table: TableDescriptor,
  column: ColumnDescriptor,
  hint?: string,
): SqlError {
  return new SqlError(
    "syntax_error",
    `column "${column.name}" of relation "${table.name}" is an identity column`,
    hint === undefined ? {} : { hint },
  );
}
