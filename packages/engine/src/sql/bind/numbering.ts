import { SqlError, notSupported } from "#base/errors.ts";
import type { Constraint, Node, TypeName } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { nameParts, type Environment } from "./environment.ts";
import type { TypeRef } from "./expression.ts";
import type { ConstraintNames } from "./constraint-name.ts";
import { chooseRelationName, refuseTaken } from "./new-relation.ts";
import { bindSequenceOptions } from "./sequence-options.ts";
import type { ColumnNumbering } from "./table-elements.ts";
import type { NamedColumn } from "./table-definition.ts";
import { typeRef } from "./type-ref.ts";

const serialTypes: ReadonlyMap<string, number> = new Map([
  ["serial", oids.int4],
  ["serial4", oids.int4],
  ["bigserial", oids.int8],
  ["serial8", oids.int8],
  ["smallserial", oids.int2],
  ["serial2", oids.int2],
]);

/** The type of a serial column. Only definitions of columns know these names. */
export function serialType({ names, arrayBounds = [] }: TypeName): TypeRef | undefined {
  const parts = nameParts(names);
  const oid = parts.length === 1 ? serialTypes.get(parts[0] ?? "") : undefined;
  if (oid === undefined) return undefined;
  if (arrayBounds.length > 0) {
    throw new SqlError("feature_not_supported", "array of serial is not implemented");
  }
  return typeRef(oid);
}

/** The sequence of a serial or identity column; `identity` is its constraint. */
export function bindNumbering(
  environment: Environment,
  column: NamedColumn,
  names: ConstraintNames,
  identity: Constraint | undefined,
): ColumnNumbering {
  const { rules } = bindSequenceOptions(environment, identity?.options ?? [], {
    before: undefined,
    typeOid: column.type.type.oid,
    isIdentity: identity !== undefined,
  });
  const sequenceName =
    givenName(environment, identity?.options ?? [], names) ??
    chooseRelationName(environment, names.schema, [names.table, column.name, "seq"], names.taken);
  names.taken.add(sequenceName);
  return { sequenceName, rules, identity: identity && identityKind(identity.generated_when) };
}

/** SEQUENCE NAME, as dumps say it. The sequence of a column is always in the schema of its table. */
function givenName(
  environment: Environment,
  options: readonly Node[],
  { schema, taken }: ConstraintNames,
): string | undefined {
  const option = options.find((one) => "DefElem" in one && one.DefElem.defname === "sequence_name");
  const value = option !== undefined && "DefElem" in option ? option.DefElem.arg : undefined;
  if (value === undefined || !("List" in value)) return undefined;
  const parts = nameParts(value.List.items);
  const name = parts.at(-1) ?? "";
  if (parts.length > 1 && parts.at(-2) !== schema) {
    throw notSupported("the sequence of an identity column in another schema than its table");
  }
  if (taken.has(name)) throw new SqlError("duplicate_table", `relation "${name}" already exists`);
  refuseTaken(environment, schema, name);
  return name;
}

export function identityKind(letter: string | undefined): "always" | "byDefault" {
  return letter === "a" ? "always" : "byDefault";
}
