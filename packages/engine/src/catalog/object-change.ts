import { virtualSchemas } from "./builtin-objects.ts";
import type { DatabaseDescriptor } from "./database.ts";
import type { SchemaDescriptor, TableDescriptor } from "./descriptor.ts";
import { databaseKey, schemaKey, sequenceKey, tableKey, typeKey, viewKey } from "./record.ts";
import type { StoredRelation } from "./relations.ts";
import type { SequenceDescriptor } from "./sequence.ts";
import type { CatalogSnapshot } from "./snapshot.ts";
import type { TypeDescriptor } from "./user-type.ts";
import type { ViewDescriptor } from "./view.ts";

interface Descriptors {
  readonly database: DatabaseDescriptor;
  readonly schema: SchemaDescriptor;
  readonly table: TableDescriptor;
  readonly sequence: SequenceDescriptor;
  readonly type: TypeDescriptor;
  readonly view: ViewDescriptor;
}

type ObjectKind = keyof Descriptors;

/** What becomes of one record of the catalog. A new one has no `before`, and a removed one no `after`. */
export type ObjectChange<Kind extends ObjectKind = ObjectKind> = {
  readonly [One in Kind]: {
    readonly kind: One;
    readonly id: number;
    readonly before?: Descriptors[One] | undefined;
    readonly after?: Descriptors[One] | undefined;
  };
}[Kind];

const keys = {
  database: databaseKey,
  schema: schemaKey,
  table: tableKey,
  sequence: sequenceKey,
  type: typeKey,
  view: viewKey,
} as const;

export function keyOfChange({ kind, id }: ObjectChange): Uint8Array {
  return keys[kind](id);
}

/** One change for each object, and none for one that was made and removed again. */
export function netChanges(changes: readonly ObjectChange[]): readonly ObjectChange[] {
  const net = new Map<number, ObjectChange>();
  for (const change of changes) {
    // No two objects have the same id, so both changes are of one kind.
    const { before } = net.get(change.id) ?? change;
    net.set(change.id, { ...change, before } as ObjectChange);
  }
  return [...net.values()].filter(({ before, after }) => (before ?? after) !== undefined);
}

/** What makes the second catalog of the first. */
export function changesBetween(
  from: CatalogSnapshot,
  to: CatalogSnapshot,
): readonly ObjectChange[] {
  const ids = [...to.relationChangesFrom(from).keys()].sort((one, other) => one - other);
  const among = <Found>(find: (snapshot: CatalogSnapshot, id: number) => Found | undefined) =>
    [ids.flatMap((id) => find(from, id) ?? []), ids.flatMap((id) => find(to, id) ?? [])] as const;
  const around = <Found>(list: (snapshot: CatalogSnapshot) => readonly Found[]) =>
    to.hasSurroundingsOf(from) ? ([[], []] as const) : ([list(from), list(to)] as const);
  return [
    ...changesOf(
      "database",
      around(({ databases }) => databases),
    ),
    ...changesOf(
      "schema",
      around(({ schemas }) => schemas),
    ),
    ...changesOf(
      "table",
      among((snapshot, id) => snapshot.findTableById(id)),
    ),
    ...changesOf(
      "sequence",
      among((snapshot, id) => snapshot.findSequenceById(id)),
    ),
    ...changesOf(
      "type",
      around(({ types }) => types),
    ),
    ...changesOf(
      "view",
      among((snapshot, id) => snapshot.findViewById(id)),
    ),
  ];
}

function* changesOf<Kind extends ObjectKind>(
  kind: Kind,
  [from, to]: readonly [readonly Descriptors[Kind][], readonly Descriptors[Kind][]],
): Generator<ObjectChange<Kind>> {
  const left = new Map(from.map((before) => [before.id, before]));
  for (const after of to) {
    const before = left.get(after.id);
    left.delete(after.id);
    // Two transactions that load a record at the same time each get an object of their own.
    if (before === after || JSON.stringify(before) === JSON.stringify(after)) continue;
    yield { kind, id: after.id, before, after };
  }
  for (const [id, before] of left) yield { kind, id, before };
}

/** The catalog of a transaction that has made these changes. It takes no longer if there are many relations. */
export function withChanges(
  snapshot: CatalogSnapshot,
  changes: readonly ObjectChange[],
): CatalogSnapshot {
  const relations = new Map<number, StoredRelation | undefined>();
  let { storedDatabases: databases, schemas, types } = snapshot;
  for (const { kind, id, after } of changes) {
    if (kind === "table") relations.set(id, after && { kind, table: after });
    else if (kind === "sequence") relations.set(id, after && { kind, sequence: after });
    else if (kind === "view") relations.set(id, after && { kind, view: after });
    else if (kind === "database") databases = replaced(databases, id, after);
    else if (kind === "schema") schemas = replaced(schemas, id, after);
    else types = replaced(types, id, after);
  }
  if (changes.every(({ id }) => relations.has(id))) return snapshot.with(undefined, relations);
  return snapshot.with(undefined, relations, {
    databaseId: snapshot.database.id,
    databases,
    schemas: schemas.filter((schema) => !virtualSchemas.includes(schema)),
    types: types.toSorted((one, other) => one.id - other.id),
  });
}

function replaced<Item extends { readonly id: number }>(
  items: readonly Item[],
  id: number,
  after: Item | undefined,
): readonly Item[] {
  const others = items.filter((item) => item.id !== id);
  return after === undefined ? others : [...others, after];
}

/** Whether the change is one of this schema, or of an object that lies in it before and after. */
export function staysIn({ kind, before, after }: ObjectChange, schemaName: string): boolean {
  if (kind === "database") return false;
  const sides = [before, after].filter((side) => side !== undefined);
  const nameOf = (side: (typeof sides)[number]) =>
    "schemaName" in side ? side.schemaName : side.name;
  return sides.length > 0 && sides.every((side) => nameOf(side) === schemaName);
}
