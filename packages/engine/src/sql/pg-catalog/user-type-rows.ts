import { builtinOids } from "#catalog/builtin-objects.ts";
import { getType } from "#sql/types/type.ts";
import { rowArrayOid, rowTypeOid, userArrayOid, userTypeOid } from "#sql/types/user-type.ts";
import { catalogOids } from "./catalog-oids.ts";
import { domainTypeRows } from "./domain-rows.ts";
import { arrayNameOf, typeRow } from "./type-row.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

/** In pg_type: each type, and that of arrays of it. */
export function* userTypeRows({ types }: RowSource): Generator<NamedRow> {
  for (const type of types) {
    const { kind, id, name, schemaId } = type;
    if (kind === "composite") {
      yield* rowTypeRows(id, name, schemaId);
      continue;
    }
    const own = { typnamespace: schemaId, typowner: builtinOids.role };
    if (type.kind === "domain") {
      yield* domainTypeRows(type, own);
      continue;
    }
    yield { ...typeRow(getType(userTypeOid(kind, id))), ...own, typname: name };
    yield { ...typeRow(getType(userArrayOid(kind, id))), ...own, typname: arrayNameOf(name) };
  }
}

/** The type of a relation's rows, be the relation no more than this type, and that of arrays of them. */
export function* rowTypeRows(
  relationOid: number,
  name: string,
  schemaId: number,
): Generator<NamedRow> {
  const own = { typnamespace: schemaId, typowner: builtinOids.role };
  const type = getType(rowTypeOid(relationOid));
  const array = getType(rowArrayOid(relationOid));
  yield { ...typeRow(type), ...own, typname: name, typrelid: relationOid };
  yield { ...typeRow(array), ...own, typname: arrayNameOf(name) };
}

function* enumRows({ snapshot }: RowSource): Generator<NamedRow> {
  for (const type of snapshot.types) {
    if (type.kind !== "enum") continue;
    for (const [at, { oid, label }] of type.values.entries()) {
      const enumtypid = userTypeOid("enum", type.id);
      yield { oid, enumtypid, enumsortorder: at + 1, enumlabel: label };
    }
  }
}

export function* typeDescriptionRows({ snapshot }: RowSource): Generator<NamedRow> {
  for (const type of snapshot.types) {
    const { kind, id, comment } = type;
    if (type.kind === "composite") {
      for (const { id: objsubid, comment: description } of type.attributes) {
        if (description === undefined) continue;
        yield { objoid: id, classoid: catalogOids.pgClass, objsubid, description };
      }
    }
    for (const { oid, comment: description } of type.kind === "domain" ? type.checks : []) {
      if (description === undefined) continue;
      yield { objoid: oid, classoid: catalogOids.pgConstraint, description };
    }
    if (comment === undefined) continue;
    yield { objoid: userTypeOid(kind, id), classoid: catalogOids.pgType, description: comment };
  }
}

/** Types need their schemas, those of arrays the types of their elements, and columns, defaults and checks all these. */
export function* typeDependRows({ snapshot }: RowSource): Generator<NamedRow> {
  for (const type of snapshot.types) {
    const { kind, id, schemaId } = type;
    const oid = userTypeOid(kind, id);
    if (kind === "composite") {
      yield {
        classid: catalogOids.pgClass,
        objid: id,
        refclassid: catalogOids.pgType,
        refobjid: oid,
        deptype: "i",
      };
    }
    yield {
      classid: catalogOids.pgType,
      objid: oid,
      refclassid: catalogOids.pgNamespace,
      refobjid: schemaId,
      deptype: "n",
    };
    yield {
      classid: catalogOids.pgType,
      objid: userArrayOid(kind, id),
      refclassid: catalogOids.pgType,
      refobjid: oid,
      deptype: "i",
    };
  }
}

export const userTypeRelationRows: RelationRows = { pg_enum: enumRows };
