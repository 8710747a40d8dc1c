import { SqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { formatText } from "#sql/types/text-format.ts";
import type { Reference } from "./reference.ts";

/** 23503 for a row that refers to nothing. */
export function missingParent(
  reference: Reference,
  childValues: Row,
  context: InputContext,
): SqlError {
  const { child, childSlots, parent } = reference;
  const shown = shownKey(child, childSlots, childValues, context);
  return childViolation(reference, `Key ${shown} is not present in table "${parent.name}".`);
}

/** 23503 for a row of a MATCH FULL key with nulls in some columns. */
export function mixedNulls(reference: Reference): SqlError {
  return childViolation(
    reference,
    "MATCH FULL does not allow mixing of null and nonnull key values.",
  );
}

function childViolation({ key, child }: Reference, detail: string): SqlError {
  return new SqlError(
    "foreign_key_violation",
    `insert or update on table "${child.name}" violates foreign key constraint "${key.name}"`,
    { detail, schema: child.schemaName, table: child.name, constraint: key.name },
  );
}

/** 23503 for a row that goes away although others refer to it. */
export function stillReferenced(
  { key, child, parent, parentSlots }: Reference,
  parentValues: Row,
  context: InputContext,
): SqlError {
  const shown = shownKey(parent, parentSlots, parentValues, context);
  return new SqlError(
    "foreign_key_violation",
    `update or delete on table "${parent.name}" violates foreign key constraint "${key.name}" on table "${child.name}"`,
    {
      detail: `Key ${shown} is still referenced from table "${child.name}".`,
      schema: child.schemaName,
      table: child.name,
      constraint: key.name,
    },
  );
}

/** The same where the key's action would change those rows, if the job that adds the key were over. */
export function cannotActYet(
  reference: Reference,
  parentValues: Row,
  context: InputContext,
): SqlError {
  const { message, fields } = stillReferenced(reference, parentValues, context);
  return new SqlError("foreign_key_violation", message, {
    ...fields,
    hint: "A job is adding the constraint, and its actions begin when that is over. SHOW JOBS tells how far it is.",
  });
}

function shownKey(
  table: TableDescriptor,
  slots: readonly number[],
  values: Row,
  context: InputContext,
): string {
  const columns = slots.map((slot) => table.columns[slot]);
  const texts = columns.map((column, at) => {
    const datum = values[at] ?? null;
    return datum === null ? "null" : formatText(column?.type.oid ?? 0, datum, context);
  });
  return `(${columns.map((column) => column?.name ?? "").join(", ")})=(${texts.join(", ")})`;
}
