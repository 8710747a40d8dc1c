import { SqlError } from "#base/errors.ts";
import type { SequenceDescriptor } from "#catalog/sequence.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type {
  AlterObjectSchemaStmt,
  AlterSeqStmt,
  AlterTableStmt,
  CreateSeqStmt,
  RangeVar,
  RenameStmt,
} from "#sql/parse/ast.ts";
import type { Environment } from "./environment.ts";
import {
  findRelation,
  lookupRelation,
  lookupTable,
  shownName,
  withoutPosition,
} from "./lookup-relation.ts";
import {
  placeNewRelation,
  refuseTaken,
  refuseTakenInSchema,
  schemaToMoveTo,
} from "./new-relation.ts";
import { bindRole } from "./role.ts";
import { bindSequenceOptions } from "./sequence-options.ts";
import type { AlterSequenceStatement, CreateSequenceStatement } from "./statement.ts";

export function bindCreateSequence(
  environment: Environment,
  node: CreateSeqStmt,
): CreateSequenceStatement {
  const ifNotExists = node.if_not_exists === true;
  const place = placeNewRelation(environment, node.sequence ?? {}, ifNotExists);
  const { rules, ownedBy, restart } = bindSequenceOptions(environment, node.options ?? [], {
    before: undefined,
  });
  return {
    kind: "createSequence",
    ...place,
    rules,
    restart,
    ownedBy: ownedBy === undefined ? undefined : bindOwner(environment, ownedBy, place.schema),
  };
}

export function bindAlterSequence(
  environment: Environment,
  node: AlterSeqStmt,
): AlterSequenceStatement {
  const found = findSequence(environment, node.sequence ?? {}, node.missing_ok === true);
  if (found.sequence === undefined) return { kind: "alterSequence", change: {}, ...found };
  const { sequence } = found;
  const options = bindSequenceOptions(environment, node.options ?? [], { before: sequence });
  if (options.ownedBy !== undefined) refuseIdentity(environment.catalog.snapshot, sequence);
  return {
    kind: "alterSequence",
    ...found,
    change: {
      ...options.rules,
      ...(options.ownedBy === undefined
        ? {}
        : { ownedBy: bindOwner(environment, options.ownedBy, sequence.schemaName) }),
    },
    restart: options.restart,
  };
}

/** The sequence that ALTER names; with IF EXISTS, a notice where there is none. */
export function findSequence(
  environment: Environment,
  name: RangeVar,
  missingOk: boolean,
): Pick<AlterSequenceStatement, "sequence" | "notices"> {
  if (missingOk && findRelation(environment, name) === undefined) {
    const notice = `relation "${shownName(name)}" does not exist, skipping`;
    return { sequence: undefined, notices: [notice] };
  }
  const relation = lookupRelation(environment, withoutPosition(name));
  if (relation.kind === "sequence") return { sequence: relation.sequence, notices: [] };
  throw new SqlError("wrong_object_type", `"${shownName(name)}" is not a sequence`);
}

/** 0A000 for what an identity column decides. */
export function refuseIdentity(snapshot: CatalogSnapshot, sequence: SequenceDescriptor): void {
  const { name, ownedBy } = sequence;
  if (ownedBy?.isIdentity !== true) return;
  const table = snapshot.findTableById(ownedBy.tableId);
  throw new SqlError("feature_not_supported", "cannot change ownership of identity sequence", {
    detail: `Sequence "${name}" is linked to table "${table?.name ?? ""}".`,
  });
}

function bindOwner(
  environment: Environment,
  words: readonly string[],
  schema: string,
): SequenceDescriptor["ownedBy"] {
  const columnName = words.at(-1) ?? "";
  if (words.length === 1) {
    if (columnName === "none") return undefined;
    throw new SqlError("syntax_error", "invalid OWNED BY option", {
      hint: "Specify OWNED BY table.column or OWNED BY NONE.",
    });
  }
  const schemaname = words.at(-3);
  const table = lookupTable(environment, {
    relname: words.at(-2) ?? "",
    location: -1,
    ...(schemaname === undefined ? {} : { schemaname }),
  });
  if (table.schemaName !== schema) {
    throw new SqlError(
      "object_not_in_prerequisite_state",
      "sequence must be in same schema as table it is linked to",
    );
  }
  const column = table.columns.find((one) => one.name === columnName && !one.hidden);
  if (column === undefined) {
    throw new SqlError(
      "undefined_column",
      `column "${columnName}" of relation "${table.name}" does not exist`,
    );
  }
  return { tableId: table.id, columnId: column.id, isIdentity: false };
}

/** ALTER SEQUENCE … RENAME TO. */
export function bindSequenceRename(
  environment: Environment,
  node: RenameStmt,
): AlterSequenceStatement {
  const found = findSequence(environment, node.relation ?? {}, node.missing_ok === true);
  const name = node.newname ?? "";
  if (found.sequence !== undefined) refuseTaken(environment, found.sequence.schemaName, name);
  return { kind: "alterSequence", ...found, change: { name } };
}

/** ALTER SEQUENCE … SET SCHEMA. */
export function bindSequenceSchema(
  environment: Environment,
  node: AlterObjectSchemaStmt,
): AlterSequenceStatement {
  const found = findSequence(environment, node.relation ?? {}, node.missing_ok === true);
  const { sequence } = found;
  if (sequence === undefined) return { kind: "alterSequence", ...found, change: {} };
  if (sequence.ownedBy !== undefined) {
    const table = environment.catalog.snapshot.findTableById(sequence.ownedBy.tableId);
    throw new SqlError(
      "feature_not_supported",
      "cannot move an owned sequence into another schema",
      {
        detail: `Sequence "${sequence.name}" is linked to table "${table?.name ?? ""}".`,
      },
    );
  }
  const schema = schemaToMoveTo(environment, node.newschema ?? "", sequence.schemaName);
  if (schema.id !== sequence.schemaId) refuseTakenInSchema(environment, schema.name, sequence.name);
  const change = { schemaId: schema.id, schemaName: schema.name };
  return { kind: "alterSequence", ...found, change };
}

/** ALTER SEQUENCE … OWNER TO. Dumps say ALTER TABLE there. */
export function bindSequenceOwner(
  environment: Environment,
  node: AlterTableStmt,
): AlterSequenceStatement {
  const found = findSequence(environment, node.relation ?? {}, node.missing_ok === true);
  const [command, ...others] = node.cmds ?? [];
  const action =
    command !== undefined && "AlterTableCmd" in command ? command.AlterTableCmd : undefined;
  // Every sequence survives a crash.
  const isAboutLog = action?.subtype === "AT_SetLogged" || action?.subtype === "AT_SetUnLogged";
  if (isAboutLog && others.length === 0) return { kind: "alterSequence", ...found, change: {} };
  if (action?.subtype !== "AT_ChangeOwner" || others.length > 0) {
    throw new SqlError(
      "wrong_object_type",
      `ALTER action cannot be performed on relation "${node.relation?.relname ?? ""}"`,
      { detail: "This operation is not supported for sequences." },
    );
  }
  const change = { owner: bindRole(environment, action.newowner) };
  return { kind: "alterSequence", ...found, change };
}
