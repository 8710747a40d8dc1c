import { databaseName } from "#catalog/builtin-objects.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { CompositeDescriptor } from "#catalog/user-type.ts";
import { rowTypeOid } from "#sql/types/user-type.ts";
import { domainOf } from "./domain-rows.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

export function compositeTypes({ types }: RowSource): readonly CompositeDescriptor[] {
  return types.filter((type) => type.kind === "composite");
}

/** In pg_class: the relation that such a type is as well. */
export function* compositeClassRows(source: RowSource): Generator<NamedRow> {
  for (const { id, name, schemaId, lastAttributeId } of compositeTypes(source)) {
    yield {
      oid: id,
      relname: name,
      relnamespace: schemaId,
      reltype: rowTypeOid(id),
      relkind: "c",
      relreplident: "n",
      relnatts: lastAttributeId,
    };
  }
}

/** Those of information_schema. */
export function compositeRelationRows(
  typeFacts: (snapshot: CatalogSnapshot, typeOid: number, typmod: number) => NamedRow,
): RelationRows {
  return {
    *attributes(source) {
      for (const { schemaName, name, attributes } of compositeTypes(source)) {
        for (const attribute of attributes) {
          const { type, domain } = attribute;
          const { udt_catalog, udt_schema, udt_name, data_type } = typeFacts(
            source.snapshot,
            domain ?? type.oid,
            -1,
          );
          const notNull = domainOf(source.snapshot, domain)?.notNull === true;
          yield {
            // Lengths and precisions are those of the type below a domain.
            ...typeFacts(source.snapshot, type.oid, type.typmod),
            data_type: data_type ?? null,
            udt_catalog: databaseName,
            udt_schema: schemaName,
            udt_name: name,
            attribute_name: attribute.name,
            ordinal_position: attribute.id,
            is_nullable: notNull ? "NO" : "YES",
            attribute_udt_catalog: udt_catalog ?? null,
            attribute_udt_schema: udt_schema ?? null,
            attribute_udt_name: udt_name ?? null,
            dtd_identifier: String(attribute.id),
            is_derived_reference_attribute: "NO",
          };
        }
      }
    },
    *user_defined_types(source) {
      for (const { schemaName, name } of compositeTypes(source)) {
        yield {
          user_defined_type_catalog: databaseName,
          user_defined_type_schema: schemaName,
          user_defined_type_name: name,
          user_defined_type_category: "STRUCTURED",
          is_instantiable: "YES",
        };
      }
    },
  };
}
