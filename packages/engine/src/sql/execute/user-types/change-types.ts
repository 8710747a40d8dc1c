import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { roleName } from "#catalog/builtin-objects.ts";
import type { AlterTypeStatement, CreateTypeStatement } from "#sql/bind/statement.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { firstRanks } from "#sql/types/enum-rank.ts";
import { userTypeOid } from "#sql/types/user-type.ts";

export async function createType(
  { schema: schemaName, name, labels }: CreateTypeStatement,
  { run: { catalog, reserveOids } }: SchemaChangeOptions,
): Promise<void> {
  const schema = catalog.snapshot.findSchema(schemaName);
  assert(schema !== undefined, `schema ${schemaName} was not checked by the binder`);
  const id = await reserveOids(1 + labels.length);
  requireDifferent(labels, userTypeOid("enum", id));
  const ranks = firstRanks(labels.length);
  catalog.putType({
    kind: "enum",
    id,
    schemaId: schema.id,
    schemaName,
    name,
    owner: roleName,
    comment: undefined,
    values: labels.map((label, at) => ({ oid: id + 1 + at, rank: ranks[at] ?? "", label })),
  });
}

/** 23505 in the words of the unique index of pg_enum, by which PostgreSQL finds out. */
function requireDifferent(labels: readonly string[], typeOid: number): void {
  const seen = new Set<string>();
  const repeated = labels.find((label) => seen.size === seen.add(label).size);
  if (repeated === undefined) return;
  const constraint = "pg_enum_typid_label_index";
  throw new SqlError(
    "unique_violation",
    `duplicate key value violates unique constraint "${constraint}"`,
    {
      detail: `Key (enumtypid, enumlabel)=(${typeOid}, ${repeated}) already exists.`,
      schema: "pg_catalog",
      table: "pg_enum",
      constraint,
    },
  );
}

/** Rows have the ranks of values, which stay: no row is ever rewritten here. */
export async function alterType(
  { type, change, values, newValue, presentLabel }: AlterTypeStatement,
  { run: { catalog, reserveOids }, notice }: SchemaChangeOptions,
): Promise<void> {
  if (presentLabel !== undefined) {
    notice(`enum label "${presentLabel}" already exists, skipping`, "duplicate_object");
    return;
  }
  if (type.kind !== "enum" || newValue === undefined) {
    catalog.putType({ ...type, ...change, ...(values && { values }) });
    return;
  }
  const { at, label, rank } = newValue;
  const oid = await reserveOids(1);
  catalog.putType({ ...type, values: type.values.toSpliced(at, 0, { oid, rank, label }) });
}
