import { SqlError, notSupported } from "#base/errors.ts";
import { formatType, type RecordField } from "#sql/types/type.ts";
import { isComposite } from "#sql/types/user-type.ts";
import { attributesOf } from "./row-attributes.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { startOf } from "./start-of.ts";
import { typeRef } from "./type-ref.ts";

/** The fields that a value is known to have; undefined: it is no row, or one of any type. */
export function fieldsOf(
  environment: Environment,
  { result: { type } }: Expression,
): readonly RecordField[] | undefined {
  if (!isComposite(type.oid)) return type.fields;
  environment.readsLabels = true;
  const attributes = attributesOf(environment.catalog.snapshot, type.oid);
  // Indexes and domains are computed where there is no catalog.
  if (attributes === undefined) throw notSupported("a field of a composite type in this place");
  return attributes;
}

/** The same as `knownField` where the statement names the field, which a view then depends on. */
export function selectedField(
  { notes }: Environment,
  record: Expression,
  fields: readonly RecordField[],
  name: string,
): Expression {
  // The row of a relation in FROM has the names from when the view was made.
  if (record.kind !== "row") notes?.fields.push({ typeOid: record.result.type.oid, name });
  return knownField(record, fields, name);
}

/** (record).name, where the fields of the record are known. */
export function knownField(
  record: Expression,
  fields: readonly RecordField[],
  name: string,
): Expression {
  const index = fields.findIndex((field) => field.name === name);
  const field = fields[index];
  if (field !== undefined) {
    return {
      kind: "field",
      arg: record,
      index,
      name,
      result: { ...typeRef(field.typeOid, field.typmod), domain: field.domain },
    };
  }
  const { oid } = record.result.type;
  const owner = isComposite(oid) ? formatType(oid) : "record";
  throw new SqlError("undefined_column", `column "${name}" not found in data type ${owner}`, {
    position: startOf(record),
  });
}
