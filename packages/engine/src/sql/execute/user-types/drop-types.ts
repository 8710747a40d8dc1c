import { changeColumn } from "#catalog/changed-table.ts";
import type { DomainDescriptor, TypeDescriptor } from "#catalog/user-type.ts";
import type { DropTypeStatement } from "#sql/bind/statement.ts";
import { dropColumn } from "#sql/execute/alter-table.ts";
import {
  dependentsOnColumn,
  dropDependents,
  shownRelation,
  type Dependent,
} from "#sql/execute/foreign-keys/drop-referrers.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { lostWithColumn } from "#sql/execute/table-dependents.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { userArrayOid, userTypeOf, userTypeOid } from "#sql/types/user-type.ts";
import { lostType, lostViews, type LostObject } from "#sql/execute/views/lost-views.ts";
import { alterComposite } from "./change-composites.ts";
import { usesOfTypes, type OwnedTypeUse, type TypeUse } from "./type-uses.ts";

export async function dropTypes(
  { types, cascade, notices }: DropTypeStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  for (const message of notices) options.notice(message);
  const [only] = types.length === 1 ? types : [];
  const subject = only && `type ${shownType(options, only)}`;
  // Of what is dropped together, the last goes first.
  const domains = domainsOver(options, types);
  const all = [...domains.map(({ domain }) => domain), ...types.toReversed()];
  const uses = lostUses(options, all);
  const keys = keysTo(uses, options);
  const others = [...domains, ...uses.map((use) => describeUse(options, use))];
  const views = lostViews(options, [
    ...all.map((type) => lostType(typeOids(type), `type ${shownType(options, type)}`)),
    ...lostColumns(options, uses),
  ]);
  dropDependents(options, keys, { subject, cascade, others, views });
  await removeTypes(all, uses, options);
}

/** The domains that are over any of the types, and those over these, as `dropDependents` has them. */
export function domainsOver(
  options: SchemaChangeOptions,
  types: readonly TypeDescriptor[],
): readonly {
  readonly domain: DomainDescriptor;
  readonly name: string;
  readonly needs: string;
}[] {
  const { snapshot } = options.run.catalog;
  const found = snapshot.types.flatMap((domain) => {
    if (domain.kind !== "domain" || types.includes(domain)) return [];
    const below = types.find(({ id }) => id === userTypeOf(domain.over.oid)?.id);
    if (below === undefined) return [];
    const name = `type ${shownType(options, domain)}`;
    return [{ domain, name, needs: `type ${shownType(options, below)}` }];
  });
  if (found.length === 0) return found;
  const known = [...types, ...found.map(({ domain }) => domain)];
  return [...found, ...domainsOver(options, known)];
}

/** Of the type, and of arrays of it. */
export function typeOids({ kind, id }: TypeDescriptor): readonly number[] {
  return [userTypeOid(kind, id), userArrayOid(kind, id)];
}

/** A column goes with its type, and views of it go with the column. */
export function lostColumns(
  options: SchemaChangeOptions,
  uses: readonly TypeUse[],
): readonly LostObject[] {
  return uses.flatMap((use) =>
    use.kind === "column" ? lostWithColumn(options, use.table, use.column) : [],
  );
}

export function shownType(
  { run }: SchemaChangeOptions,
  { kind, id, name }: TypeDescriptor,
): string {
  return run.context.catalog.typeName(userTypeOid(kind, id)) ?? quoteIdentifier(name);
}

/**
 * What goes with the types, or with the rows of relations, but for what goes with a column or a domain of theirs, or is
 * dropped anyway.
 */
export function lostUses(
  { run }: SchemaChangeOptions,
  types: readonly { readonly id: number }[],
  isDropped: (use: TypeUse) => boolean = () => false,
): readonly TypeUse[] {
  const byType = usesOfTypes(run.catalog.snapshot);
  const uses = types.flatMap(({ id }) => byType.get(id) ?? []).filter((use) => !isDropped(use));
  const columnIdsOf = (use: Exclude<TypeUse, OwnedTypeUse>): readonly number[] =>
    use.kind === "check" ? use.check.columnIds : [use.column.id];
  const goesWithOther = (use: TypeUse): boolean => {
    if (use.kind === "column" || use.kind === "attribute") return false;
    if (use.kind === "domainCheck") return types.some(({ id }) => id === use.owner.id);
    return uses.some(
      (other) =>
        other.kind === "column" &&
        other.table === use.table &&
        columnIdsOf(use).includes(other.column.id),
    );
  };
  return uses.filter((use) => !goesWithOther(use));
}

/** The foreign keys to columns that are lost, but for those that are lost with a column of their own. */
export function keysTo(
  uses: readonly TypeUse[],
  options: SchemaChangeOptions,
): readonly Dependent[] {
  const isLost = ({ child, key }: Dependent): boolean =>
    uses.some(
      (use) =>
        use.kind === "column" && use.table.id === child.id && key.columnIds.includes(use.column.id),
    );
  return uses
    .flatMap((use) =>
      use.kind === "column" ? dependentsOnColumn(options, use.table, use.column) : [],
    )
    .filter((key) => !isLost(key));
}

/** As `dropDependents` has it. */
export function describeUse(
  options: SchemaChangeOptions,
  use: TypeUse,
): { readonly name: string; readonly needs: string } {
  const needs = `type ${options.run.context.catalog.typeName(use.typeOid) ?? "???"}`;
  if (use.kind === "attribute") {
    const owner = shownType(options, use.owner);
    return { name: `column ${use.attribute.name} of composite type ${owner}`, needs };
  }
  if (use.kind === "domainCheck") return { name: `constraint ${use.check.name}`, needs };
  const table = `table ${shownRelation(options, use.table)}`;
  switch (use.kind) {
    case "column":
      return { name: `column ${use.column.name} of ${table}`, needs };
    case "default":
      return { name: `default value for column ${use.column.name} of ${table}`, needs };
    case "check":
      return { name: `constraint ${use.check.name} on ${table}`, needs };
  }
}

export async function removeTypes(
  types: readonly TypeDescriptor[],
  uses: readonly TypeUse[],
  options: SchemaChangeOptions,
): Promise<void> {
  for (const use of uses) await removeUse(use, options);
  for (const type of types) options.run.catalog.removeType(type);
}

export async function removeUse(use: TypeUse, options: SchemaChangeOptions): Promise<void> {
  const { catalog } = options.run;
  if (use.kind === "attribute") {
    const owner = catalog.snapshot.findTypeById(use.owner.id);
    if (owner?.kind !== "composite") return;
    const attributes = owner.attributes.filter(({ id }) => id !== use.attribute.id);
    const { lastAttributeId } = owner;
    await alterComposite(
      { kind: "alterComposite", type: owner, attributes, lastAttributeId, notices: [] },
      options,
    );
    return;
  }
  if (use.kind === "domainCheck") {
    const owner = catalog.snapshot.findTypeById(use.owner.id);
    if (owner?.kind !== "domain") return;
    catalog.putType({ ...owner, checks: owner.checks.filter(({ oid }) => oid !== use.check.oid) });
    return;
  }
  // Those before it may have changed the table.
  const table = catalog.snapshot.findTableById(use.table.id);
  if (table === undefined) return;
  switch (use.kind) {
    case "column":
      await dropColumn(table, use.column.id, options);
      return;
    case "default":
      catalog.putTable(changeColumn(table, use.column.id, { defaultSql: undefined }));
      return;
    case "check": {
      const checks = table.checks.filter(({ oid }) => oid !== use.check.oid);
      catalog.putTable({ ...table, checks });
    }
  }
}
