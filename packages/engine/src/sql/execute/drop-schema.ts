import { assert } from "#base/assert.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { DropSchemaStatement } from "#sql/bind/statement.ts";
import { lostWith, usesOfExtension } from "./extensions.ts";
import { dependentsOf, dropDependents, shownRelation } from "./foreign-keys/drop-referrers.ts";
import { removeTables, type SchemaChangeOptions } from "./schema-change.ts";
import { lostDefaults, removeSequences, type DefaultUse } from "./sequences/change-sequences.ts";
import {
  describeUse,
  domainsOver,
  keysTo,
  lostColumns,
  lostUses,
  removeTypes,
  shownType,
  typeOids,
} from "./user-types/drop-types.ts";
import type { TypeUse } from "./user-types/type-uses.ts";
import {
  lostRelation,
  lostType,
  lostViews,
  removeOwner,
  shownOwner,
  type LostObject,
  type LostView,
} from "./views/lost-views.ts";

export async function dropSchemas(
  statement: DropSchemaStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  for (const message of statement.notices) options.notice(message);
  for (const name of new Set(statement.names)) await dropSchema(name, statement.cascade, options);
}

/** Something in the schema, with what depends on it elsewhere. */
interface DroppedObject {
  readonly id: number;
  readonly name: string;
  readonly users: readonly { readonly name: string; readonly needs: string }[];
  /** As views may need it. */
  readonly lost: readonly LostObject[];
}

function kindOf({ materialized }: TableDescriptor): string {
  return materialized === undefined ? "table" : "materialized view";
}

/** The views that are lost with an object, each before those that are lost with it in turn. */
function viewsWith(
  { name, lost }: DroppedObject,
  views: readonly LostView[],
  options: SchemaChangeOptions,
): DroppedObject["users"] {
  const own = new Set([name, ...lost.map((part) => part.name)]);
  return views.flatMap(({ owner, needs }) => {
    if (!own.has(needs)) return [];
    const shown = shownOwner(options, owner);
    own.add(shown);
    return [{ name: shown, needs }];
  });
}

async function dropSchema(
  name: string,
  cascade: boolean,
  options: SchemaChangeOptions,
): Promise<void> {
  const { catalog } = options.run;
  const schema = catalog.snapshot.findSchema(name);
  assert(schema !== undefined, `schema ${name} was not checked by the binder`);
  const isInSchema = ({ schemaId }: { readonly schemaId: number }) => schemaId === schema.id;
  const tables = catalog.snapshot.tables.filter(isInSchema);
  const sequences = catalog.snapshot.sequences.filter(
    (sequence) => isInSchema(sequence) && sequence.ownedBy === undefined,
  );
  const ownTypes = catalog.snapshot.types.filter(isInSchema);
  const domains = domainsOver(options, ownTypes);
  const types = [...domains.map(({ domain }) => domain), ...ownTypes];
  const needsOfDomain = new Map(domains.map(({ domain, needs }) => [domain.id, needs]));
  const views = catalog.snapshot.views.filter(isInSchema);
  const isInside = (user: Pick<DefaultUse, "table">) => isInSchema(user.table);
  const isUseInside = (use: TypeUse) => ("owner" in use ? isInSchema(use.owner) : isInside(use));
  const usesOfType = types.map((type) => ({ type, uses: lostUses(options, [type], isUseInside) }));
  const usesOfRows = new Map(
    [...tables, ...views].map((one) => [one.id, lostUses(options, [one], isUseInside)]),
  );
  const usesOf = (id: number) => (usesOfRows.get(id) ?? []).map((use) => describeUse(options, use));
  const relation = (id: number, name: string) => {
    const columns = lostColumns(options, usesOfRows.get(id) ?? []);
    return { id, name, lost: [lostRelation(id, name), ...columns] };
  };
  const uses = [...usesOfType.flatMap((one) => one.uses), ...[...usesOfRows.values()].flat()];
  const extensions = (schema.extensions ?? []).map((extension) => ({
    extension,
    uses: usesOfExtension({ schema, extension }, options).filter((use) => !isInside(use)),
  }));
  const objects: readonly DroppedObject[] = [
    ...extensions.map((one) => ({
      id: one.extension.oid,
      name: `extension ${one.extension.name}`,
      users: one.uses,
      lost: lostWith({ schema, extension: one.extension }, options),
    })),
    ...tables.map((table) => ({
      ...relation(table.id, `${kindOf(table)} ${shownRelation(options, table)}`),
      users: [
        ...usesOf(table.id),
        ...lostDefaults(options, catalog.snapshot.sequencesOf(table.id), isInside),
      ],
    })),
    ...views.map((view) => ({
      ...relation(view.id, `view ${shownRelation(options, view)}`),
      users: usesOf(view.id),
    })),
    ...sequences.map((one) => ({
      ...relation(one.id, `sequence ${shownRelation(options, one)}`),
      users: lostDefaults(options, [one], isInside),
    })),
    ...usesOfType.map((one) => ({
      id: one.type.id,
      name: `type ${shownType(options, one.type)}`,
      users: one.uses.map((use) => describeUse(options, use)),
      lost: [
        lostType(typeOids(one.type), `type ${shownType(options, one.type)}`),
        ...lostColumns(options, one.uses),
      ],
    })),
  ].sort((left, right) => left.id - right.id);
  const lost = lostViews(
    options,
    objects.toReversed().flatMap((one) => one.lost),
    ({ view }) => isInSchema(view),
  );
  const others = objects.flatMap((one) => [
    { name: one.name, needs: needsOfDomain.get(one.id) ?? `schema ${name}` },
    ...one.users,
    ...viewsWith(one, lost, options),
  ]);
  const request = { subject: `schema ${name}`, cascade, others };
  dropDependents(options, [...dependentsOf(options, tables), ...keysTo(uses, options)], request);
  for (const { owner } of lost) removeOwner(options, owner);
  for (const view of views) catalog.removeView(view);
  removeTables(tables, options.run);
  removeSequences(options.run, sequences);
  await removeTypes(types, uses, options);
  for (const use of extensions.flatMap((one) => one.uses)) await use.remove();
  catalog.removeSchema(schema);
}
