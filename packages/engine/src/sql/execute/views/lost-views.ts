import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { StoredQuery, ViewDescriptor } from "#catalog/view.ts";
import type { DropOptions } from "#sql/execute/drop-options.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { rowArrayOid, rowTypeOid, typeReference, typesIn } from "#sql/types/user-type.ts";

/** What has a stored query, and cannot be without what the query reads. */
export type QueryOwner =
  | { readonly kind: "view"; readonly view: ViewDescriptor }
  | { readonly kind: "materialized view"; readonly view: TableDescriptor };

/** A view that cannot stay when something is dropped. */
export interface LostView {
  readonly owner: QueryOwner;
  /** What it needs, as `table orders`. */
  readonly needs: string;
}

/** Something that is dropped, as a stored query may need it. */
export interface LostObject {
  /** In the words of PostgreSQL, as `column total of table orders`. */
  readonly name: string;
  readonly isNeededBy: (query: StoredQuery) => boolean;
}

export function queryOf({ view }: QueryOwner): StoredQuery {
  if ("query" in view) return view.query;
  return view.materialized ?? { sql: "", reads: [] };
}

export function queryOwners(snapshot: CatalogSnapshot): readonly QueryOwner[] {
  return [
    ...snapshot.views.map((view) => ({ kind: "view", view }) as const),
    ...snapshot.tables
      .filter(({ materialized }) => materialized !== undefined)
      .map((view) => ({ kind: "materialized view", view }) as const),
  ].sort((one, other) => one.view.id - other.view.id);
}

export function shownOwner({ run }: DropOptions, { kind, view: { id, name } }: QueryOwner): string {
  return `${kind} ${run.context.catalog.relationName(id) ?? quoteIdentifier(name)}`;
}

export function lostRelation(id: number, name: string): LostObject {
  return {
    name,
    isNeededBy: ({ sql, reads }) =>
      reads.some(({ relationId }) => relationId === id) ||
      sql.includes(`'${id}'::regclass`) ||
      [rowTypeOid(id), rowArrayOid(id)].some((oid) => sql.includes(typeReference(oid))),
  };
}

export function lostColumn(relationId: number, columnId: number, name: string): LostObject {
  return {
    name,
    isNeededBy: ({ reads }) =>
      reads.some((use) => use.relationId === relationId && use.columnIds.includes(columnId)),
  };
}

export function lostType(oids: readonly number[], name: string): LostObject {
  return { name, isNeededBy: ({ sql }) => typesIn(sql).some((oid) => oids.includes(oid)) };
}

/**
 * The views that need any of these, and those that need them in turn: each right before what it takes with it, as
 * PostgreSQL lists them. `isDropped` tells of views that go anyway.
 */
export function lostViews(
  options: DropOptions,
  objects: readonly LostObject[],
  isDropped: (owner: QueryOwner) => boolean = () => false,
): readonly LostView[] {
  const owners = queryOwners(options.run.catalog.snapshot);
  if (owners.length === 0) return [];
  const found = new Set<number>();
  const lost: LostView[] = [];
  const follow = (object: LostObject): void => {
    for (const owner of owners.toReversed()) {
      const { id } = owner.view;
      if (found.has(id) || !object.isNeededBy(queryOf(owner))) continue;
      found.add(id);
      follow(lostRelation(id, shownOwner(options, owner)));
      if (!isDropped(owner)) lost.push({ owner, needs: object.name });
    }
  };
  for (const object of objects) follow(object);
  return lost.reverse();
}

export function removeOwner({ run }: DropOptions, owner: QueryOwner): void {
  if (owner.kind === "view") run.catalog.removeView(owner.view);
  else run.catalog.removeTable(owner.view);
}
