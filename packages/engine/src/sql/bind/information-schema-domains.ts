import { oids } from "#sql/types/builtin-types.ts";
import type { TypeRef } from "./expression.ts";
import { typeRef } from "./type-ref.ts";

/**
 * Tools copy the definitions of PostgreSQL's information_schema into their queries, with the casts to its domains. The views here
 * have the types below those domains, and so do the casts.
 */
const baseTypes: ReadonlyMap<string, readonly [oid: number, typmod: number]> = new Map([
  ["cardinal_number", [oids.int4, -1]],
  ["character_data", [oids.varchar, -1]],
  ["sql_identifier", [oids.name, -1]],
  ["time_stamp", [oids.timestamptz, 2]],
  // The modifier of varchar(3) counts the four bytes of a length, too.
  ["yes_or_no", [oids.varchar, 7]],
]);

export function informationSchemaDomain(
  schema: string | undefined,
  name: string,
): TypeRef | undefined {
  const base = schema === "information_schema" ? baseTypes.get(name) : undefined;
  return base && typeRef(...base);
}
