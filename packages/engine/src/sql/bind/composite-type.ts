import { SqlError, notSupported } from "#base/errors.ts";
import type { AttributeDescriptor, CompositeDescriptor } from "#catalog/user-type.ts";
import type {
  AlterTableCmd,
  AlterTableStmt,
  ColumnDef,
  CompositeTypeStmt,
  RangeVar,
  RenameStmt,
} from "#sql/parse/ast.ts";
import { formatType, itemTypeOf } from "#sql/types/type.ts";
import { rowTypeOid, userTypeOf } from "#sql/types/user-type.ts";
import type { AlterCompositeStatement, CreateCompositeStatement } from "./composite-statements.ts";
import { acceptCollation } from "./collation.ts";
import type { Environment } from "./environment.ts";
import type { TypeRef } from "./expression.ts";
import { findRelation, shownName } from "./lookup-relation.ts";
import { refuseTakenType } from "./named-type.ts";
import { creationSchema, refuseTaken } from "./new-relation.ts";
import { attributesOf } from "./row-attributes.ts";
import { bindTypeName } from "./type-name.ts";
import { requireColumnCount } from "./table-definition.ts";

/** CREATE TYPE … AS (…). */
export function bindCreateComposite(
  environment: Environment,
  { typevar = {}, coldeflist = [] }: CompositeTypeStmt,
): CreateCompositeStatement {
  const { relname: name = "", schemaname, location } = typevar;
  const position = environment.position(location);
  const schemaName = creationSchema(environment, schemaname, position);
  refuseTakenType(environment, schemaName, name);
  refuseTaken(environment, schemaName, name);
  requireColumnCount(coldeflist.length);
  const attributes: AttributeDescriptor[] = [];
  for (const node of coldeflist) {
    if (!("ColumnDef" in node)) throw notSupported("an attribute of this kind");
    const attribute = bindAttribute(environment, node.ColumnDef, attributes.length + 1);
    if (attributes.some((other) => other.name === attribute.name)) {
      throw new SqlError("duplicate_column", `column "${attribute.name}" specified more than once`);
    }
    attributes.push(attribute);
  }
  return { kind: "createComposite", type: { schemaName, name, attributes } };
}

function bindAttribute(
  environment: Environment,
  { colname: name = "", typeName, collClause }: ColumnDef,
  id: number,
): AttributeDescriptor {
  if (typeName === undefined) throw notSupported("an attribute without a type");
  const ref = bindTypeName(environment, typeName);
  if (collClause !== undefined && ref.type.category !== "S") {
    throw new SqlError(
      "datatype_mismatch",
      `collations are not supported by type ${formatType(ref.type.oid)}`,
      { position: environment.position(collClause.location) },
    );
  }
  acceptCollation(environment, collClause?.collname);
  return { id, name, ...attributeType(name, ref) };
}

function attributeType(
  name: string,
  { type, typmod, domain }: TypeRef,
): Pick<AttributeDescriptor, "type" | "domain"> {
  if (type.kind === "pseudo") {
    throw new SqlError(
      "invalid_table_definition",
      `column "${name}" has pseudo-type ${formatType(type.oid)}`,
    );
  }
  return { type: { oid: type.oid, typmod }, ...(domain !== undefined && { domain }) };
}

function findComposite(environment: Environment, name: RangeVar | undefined): CompositeDescriptor {
  const found = name && findRelation(environment, name);
  if (found?.kind === "composite") return found.type;
  const shown = shownName(name ?? {});
  if (found === undefined) {
    throw new SqlError("undefined_table", `relation "${shown}" does not exist`);
  }
  throw new SqlError("wrong_object_type", `"${shown}" is not a composite type`);
}

/** ALTER TYPE … ADD, DROP and ALTER ATTRIBUTE: as in PostgreSQL, first those that drop, and last those that add. */
export function bindAlterComposite(
  environment: Environment,
  { relation, cmds = [] }: AlterTableStmt,
): AlterCompositeStatement {
  const type = findComposite(environment, relation);
  const notices: string[] = [];
  let { attributes, lastAttributeId } = type;
  const missing = (name: string): string =>
    `column "${name}" of relation "${type.name}" does not exist`;
  const commands = cmds
    .flatMap((node) => ("AlterTableCmd" in node ? [node.AlterTableCmd] : []))
    .toSorted((one, other) => turnOf(one) - turnOf(other));
  for (const { subtype, name = "", def, missing_ok } of commands) {
    const column = def !== undefined && "ColumnDef" in def ? def.ColumnDef : {};
    const known = attributes.find((one) => one.name === name);
    switch (subtype) {
      case "AT_AddColumn": {
        const added = bindAttribute(environment, column, lastAttributeId + 1);
        requireFree(type, attributes, added.name);
        requireColumnCount(attributes.length + 1);
        refuseItself(environment, type, added.type.oid);
        attributes = [...attributes, added];
        lastAttributeId++;
        break;
      }
      case "AT_DropColumn":
        if (known !== undefined) attributes = attributes.filter((one) => one !== known);
        else if (missing_ok === true) notices.push(`${missing(name)}, skipping`);
        else throw new SqlError("undefined_column", missing(name));
        break;
      case "AT_AlterColumnType": {
        if (known === undefined) throw new SqlError("undefined_column", missing(name));
        const changed = bindAttribute(environment, { ...column, colname: name }, known.id);
        refuseItself(environment, type, changed.type.oid);
        const { comment } = known;
        attributes = attributes.map((one) => (one === known ? { ...changed, comment } : one));
        break;
      }
      default:
        throw notSupported("ALTER TYPE with this action");
    }
  }
  return { kind: "alterComposite", type, attributes, lastAttributeId, notices };
}

function turnOf({ subtype }: AlterTableCmd): number {
  return subtype === "AT_DropColumn" ? 0 : subtype === "AT_AlterColumnType" ? 1 : 2;
}

function requireFree(
  type: CompositeDescriptor,
  attributes: readonly AttributeDescriptor[],
  name: string,
): void {
  if (!attributes.some((one) => one.name === name)) return;
  throw new SqlError(
    "duplicate_column",
    `column "${name}" of relation "${type.name}" already exists`,
  );
}

/** 42P16 for an attribute, or a column, that would have the type of its own row in it. */
export function refuseItself(
  environment: Environment,
  { id }: { readonly id: number },
  typeOid: number,
): void {
  if (!contains(environment, typeOid, id)) return;
  throw new SqlError(
    "invalid_table_definition",
    `composite type ${formatType(rowTypeOid(id))} cannot be made a member of itself`,
  );
}

function contains(
  environment: Environment,
  typeOid: number,
  id: number,
  seen = new Set<number>(),
): boolean {
  const oid = itemTypeOf(typeOid) ?? typeOid;
  const user = userTypeOf(oid);
  if (user?.kind !== "composite" || seen.has(user.id)) return false;
  if (user.id === id) return true;
  seen.add(user.id);
  const attributes = attributesOf(environment.catalog.snapshot, oid) ?? [];
  return attributes.some((attribute) => contains(environment, attribute.typeOid, id, seen));
}

/** ALTER TYPE … RENAME ATTRIBUTE, for which ALTER TABLE … RENAME COLUMN does as well. */
export function bindRenameAttribute(
  environment: Environment,
  { relation, subname: from = "", newname: to = "" }: RenameStmt,
): AlterCompositeStatement {
  const type = findComposite(environment, relation);
  const { attributes, lastAttributeId } = type;
  if (!attributes.some(({ name }) => name === from)) {
    throw new SqlError("undefined_column", `column "${from}" does not exist`);
  }
  requireFree(type, attributes, to);
  return {
    kind: "alterComposite",
    type,
    attributes: attributes.map((one) => (one.name === from ? { ...one, name: to } : one)),
    lastAttributeId,
    notices: [],
  };
}

export function isCompositeType(environment: Environment, name: RangeVar | undefined): boolean {
  return name !== undefined && findRelation(environment, name)?.kind === "composite";
}
