import type { ForeignKeyDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { postgresOperator } from "#sql/types/postgres-operators.ts";
import { arrayValue, type NamedRow } from "./virtual-relation.ts";

function equality(left: number, right: number): number | undefined {
  const argTypes = [left, right].map((oid) => (oid === oids.varchar ? oids.text : oid));
  return postgresOperator({ name: "=", argTypes })?.oid;
}

/** In pg_constraint: the operators that compare the parent's columns and the child's. 0 for types that users make. */
export function keyOperators(
  snapshot: CatalogSnapshot,
  child: TableDescriptor,
  { parentId, parentColumnIds, columnIds }: ForeignKeyDescriptor,
): NamedRow {
  const typeOf = (table: TableDescriptor | undefined, id: number | undefined): number =>
    table?.columns.find((column) => column.id === id)?.type.oid ?? 0;
  const parent = snapshot.findTableById(parentId);
  const listed = (find: (parentType: number, childType: number) => number | undefined) =>
    arrayValue(
      oids.oid,
      parentColumnIds.map((id, at) => {
        const type = typeOf(parent, id);
        return find(type, typeOf(child, columnIds[at])) ?? equality(type, type) ?? 0;
      }),
    );
  return {
    conpfeqop: listed(equality),
    conppeqop: listed((type) => equality(type, type)),
    conffeqop: listed((_parentType, type) => equality(type, type)),
  };
}
