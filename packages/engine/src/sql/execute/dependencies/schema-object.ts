import { unreachable } from "#base/assert.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { constraintsOf } from "#catalog/table-constraints.ts";
import type { TypeDescriptor } from "#catalog/user-type.ts";
import { extensions } from "#sql/types/extensions.ts";
import type { CatalogLookup } from "#sql/types/format-settings.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { userTypeOid } from "#sql/types/user-type.ts";

/** Something that can be dropped, or that something else can need. It consists of ids, so it outlasts changes of descriptors. */
export interface SchemaObject {
  /** A `relation` is a table, view or sequence. The attributes of composite types are `column`s. */
  readonly kind:
    | "schema"
    | "extension"
    | "relation"
    | "type"
    | "column"
    | "default"
    | "index"
    | "constraint";
  /** Of the descriptor that defines it. */
  readonly ownerId: number;
  /** Its oid; for a column or its default, the column's id. */
  readonly id: number;
}

export function schemaObject(id: number): SchemaObject {
  return { kind: "schema", ownerId: id, id };
}

export function relationObject(id: number): SchemaObject {
  return { kind: "relation", ownerId: id, id };
}

export function columnObject(ownerId: number, id: number): SchemaObject {
  return { kind: "column", ownerId, id };
}

export function typeObject({ kind, id }: Pick<TypeDescriptor, "kind" | "id">): SchemaObject {
  return { kind: "type", ownerId: id, id: userTypeOid(kind, id) };
}

/** Stored expressions do not know an extension's oid, so it goes by a negative number that follows from its name. */
export function extensionObject(name: string): SchemaObject {
  const id = -1 - extensions.findIndex((one) => one.name === name);
  return { kind: "extension", ownerId: id, id };
}

export function extensionName({ id }: SchemaObject): string {
  return extensions[-1 - id]?.name ?? "";
}

export function keyOf({ kind, ownerId, id }: SchemaObject): string {
  return `${kind} ${ownerId} ${id}`;
}

/** Whether it is all of its descriptor, so that the other objects of that go with it. */
export function isWhole({ kind, ownerId, id }: SchemaObject, snapshot: CatalogSnapshot): boolean {
  if (kind !== "type") return kind === "relation" || kind === "schema" || kind === "extension";
  const type = snapshot.findTypeById(ownerId);
  return type !== undefined && typeObject(type).id === id;
}

export function columnsOf(
  snapshot: CatalogSnapshot,
  ownerId: number,
): readonly { readonly id: number; readonly name: string }[] {
  const type = snapshot.findTypeById(ownerId);
  if (type?.kind === "composite") return type.attributes;
  return (snapshot.findTableById(ownerId) ?? snapshot.findViewById(ownerId))?.columns ?? [];
}

/** In the words of PostgreSQL, as `column total of table orders`. A name has its schema if that is not in the search path. */
export function shownObject(
  object: SchemaObject,
  snapshot: CatalogSnapshot,
  names: CatalogLookup,
): string {
  const { kind, ownerId, id } = object;
  const table = snapshot.findTableById(ownerId);
  const type = snapshot.findTypeById(ownerId);
  const owner = (): string => shownObject(relationObject(ownerId), snapshot, names);
  switch (kind) {
    case "schema":
      return `schema ${snapshot.findSchemaById(id)?.name ?? ""}`;
    case "extension":
      return `extension ${extensionName(object)}`;
    case "relation": {
      const word = type === undefined ? snapshot.findRelationById(id)?.kind : "composite type";
      return `${table?.materialized ? "materialized view" : word} ${names.relationName(id)}`;
    }
    case "type":
      return `type ${names.typeName(id)}`;
    case "column":
      return `column ${columnsOf(snapshot, ownerId).find((one) => one.id === id)?.name ?? id} of ${owner()}`;
    case "default":
      return `default value for ${shownObject(columnObject(ownerId, id), snapshot, names)}`;
    case "index": {
      // At a job's end, `names` no longer knows the indexes that the job drops.
      const found = snapshot.findRelationById(id);
      const name = found?.kind === "index" ? found.index.name : "";
      return `index ${names.relationName(id) ?? quoteIdentifier(name)}`;
    }
    case "constraint": {
      const all = type?.kind === "domain" ? type.checks : table && constraintsOf(table);
      const shown = `constraint ${all?.find(({ oid }) => oid === id)?.name ?? ""}`;
      return table === undefined ? shown : `${shown} on ${owner()}`;
    }
    default:
      return unreachable(kind);
  }
}
