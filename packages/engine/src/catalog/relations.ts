import { PersistentMap, type Changes } from "#base/persistent-map.ts";
import { indexesOf, isNamedIndex } from "./descriptor.ts";
import type { ForeignKeyDescriptor, IndexDescriptor, TableDescriptor } from "./descriptor.ts";
import type { SequenceDescriptor } from "./sequence.ts";
import type { CompositeDescriptor } from "./user-type.ts";
import type { ViewDescriptor } from "./view.ts";
import type { VirtualTableDescriptor } from "./virtual-table.ts";

/** What has a record, or a place in the build, of its own, and a name in pg_class. */
export type OwnRelation =
  | { readonly kind: "table"; readonly table: TableDescriptor }
  | {
      readonly kind: "virtual";
      readonly table: VirtualTableDescriptor;
      readonly schemaId: number;
    }
  | { readonly kind: "sequence"; readonly sequence: SequenceDescriptor }
  | { readonly kind: "view"; readonly view: ViewDescriptor }
  | { readonly kind: "composite"; readonly type: CompositeDescriptor };

/** One whose record is that of a relation. Composite types have theirs as types. */
export type StoredRelation = Extract<OwnRelation, { readonly kind: "table" | "sequence" | "view" }>;

export function descriptorOf(
  relation: StoredRelation,
): TableDescriptor | SequenceDescriptor | ViewDescriptor {
  if (relation.kind === "table") return relation.table;
  return relation.kind === "view" ? relation.view : relation.sequence;
}

/** Something a name in FROM, DROP or regclass may mean. Indexes and sequences share the name space of tables. */
export type Relation =
  | OwnRelation
  | { readonly kind: "index"; readonly table: TableDescriptor; readonly index: IndexDescriptor };

/** A foreign key as the table sees it that it refers to. */
export interface Referrer {
  readonly child: TableDescriptor;
  readonly key: ForeignKeyDescriptor;
}

const noReferrers: readonly Referrer[] = [];
const noSequences: readonly SequenceDescriptor[] = [];

interface Entry {
  readonly name: string;
  readonly oid: number;
  readonly relation: Relation;
}

/**
 * The relations of a catalog by name and oid, and how they belong together. Immutable; one with changes takes as long to
 * make as there are changes.
 */
export class Relations {
  static readonly none = new Relations(
    PersistentMap.of(new Map()),
    PersistentMap.of(new Map()),
    PersistentMap.of(new Map()),
    PersistentMap.of(new Map()),
  );

  readonly #byName: PersistentMap<string, Relation>;
  readonly #byOid: PersistentMap<number, Relation>;
  readonly #referrers: PersistentMap<number, readonly Referrer[]>;
  /** By the table that they go with. */
  readonly #ownedSequences: PersistentMap<number, readonly SequenceDescriptor[]>;

  private constructor(
    byName: PersistentMap<string, Relation>,
    byOid: PersistentMap<number, Relation>,
    referrers: PersistentMap<number, readonly Referrer[]>,
    ownedSequences: PersistentMap<number, readonly SequenceDescriptor[]>,
  ) {
    this.#byName = byName;
    this.#byOid = byOid;
    this.#referrers = referrers;
    this.#ownedSequences = ownedSequences;
  }

  /** By schema and name. */
  find(schemaId: number, name: string): Relation | undefined {
    return this.#byName.get(nameKey(schemaId, name));
  }

  /** By its oid in pg_class. */
  findByOid(oid: number): Relation | undefined {
    return this.#byOid.get(oid);
  }

  /** The foreign keys that refer to a table, in the order of their oids. */
  referrersOf(tableId: number): readonly Referrer[] {
    return this.#referrers.get(tableId) ?? noReferrers;
  }

  /** The sequences that go with a table, in the order of their oids. */
  sequencesOf(tableId: number): readonly SequenceDescriptor[] {
    return this.#ownedSequences.get(tableId) ?? noSequences;
  }

  all(): readonly Relation[] {
    return this.#byOid.values();
  }

  /** What `with` needs to make these tables, sequences and views of the other ones. */
  changesFrom(other = Relations.none): Changes<number, StoredRelation> {
    const changes = new Map<number, StoredRelation | undefined>();
    for (const oid of this.#byOid.keysApartFrom(other.#byOid)) {
      const [before, after] = [other.findStored(oid), this.findStored(oid)];
      if ((before && descriptorOf(before)) !== (after && descriptorOf(after)))
        changes.set(oid, after);
    }
    return changes;
  }

  /** By their ids: what takes the place of the relation, or undefined when it is gone. */
  with(changes: Changes<number, OwnRelation>): Relations {
    const byName = new Map<string, Relation | undefined>();
    const byOid = new Map<number, Relation | undefined>();
    // One may get the name that another gives up, so all go before the new ones come.
    for (const id of changes.keys()) {
      const previous = this.#byOid.get(id);
      if (previous === undefined) continue;
      for (const { name, oid } of entriesOf(previous)) {
        byName.set(name, undefined);
        byOid.set(oid, undefined);
      }
    }
    for (const next of changes.values()) {
      if (next === undefined) continue;
      for (const { name, oid, relation } of entriesOf(next)) {
        byName.set(name, relation);
        byOid.set(oid, relation);
      }
    }
    return new Relations(
      this.#byName.with(byName),
      this.#byOid.with(byOid),
      this.#referrers.with(this.#changedReferrers(changes)),
      this.#ownedSequences.with(this.#changedSequences(changes)),
    );
  }

  findStored(oid: number): StoredRelation | undefined {
    const relation = this.#byOid.get(oid);
    const kind = relation?.kind;
    return kind === "table" || kind === "sequence" || kind === "view" ? relation : undefined;
  }

  #changedReferrers(changes: Changes<number, OwnRelation>): Changes<number, readonly Referrer[]> {
    const lists = new ChangedLists<Referrer>(
      (parentId) => this.referrersOf(parentId).filter(({ child }) => !changes.has(child.id)),
      (one, other) => one.key.oid - other.key.oid,
    );
    for (const [id, next] of changes) {
      const previous = this.#byOid.get(id);
      if (previous?.kind === "table") {
        for (const { parentId } of previous.table.foreignKeys ?? []) lists.of(parentId);
      }
      if (next?.kind !== "table") continue;
      const { table: child } = next;
      for (const key of child.foreignKeys ?? []) lists.of(key.parentId).push({ child, key });
    }
    return lists.sorted();
  }

  #changedSequences(
    changes: Changes<number, OwnRelation>,
  ): Changes<number, readonly SequenceDescriptor[]> {
    const lists = new ChangedLists<SequenceDescriptor>(
      (tableId) => this.sequencesOf(tableId).filter(({ id }) => !changes.has(id)),
      (one, other) => one.id - other.id,
    );
    for (const [id, next] of changes) {
      const previous = this.#byOid.get(id);
      if (previous?.kind === "sequence" && previous.sequence.ownedBy !== undefined) {
        lists.of(previous.sequence.ownedBy.tableId);
      }
      if (next?.kind !== "sequence" || next.sequence.ownedBy === undefined) continue;
      lists.of(next.sequence.ownedBy.tableId).push(next.sequence);
    }
    return lists.sorted();
  }
}

/** New lists for those tables that something has changed for. */
class ChangedLists<Item> {
  readonly #lists = new Map<number, Item[]>();
  readonly #rest: (tableId: number) => Item[];
  readonly #compare: (one: Item, other: Item) => number;

  /** `rest` makes a new list of what has not changed. */
  constructor(rest: (tableId: number) => Item[], compare: (one: Item, other: Item) => number) {
    this.#rest = rest;
    this.#compare = compare;
  }

  of(tableId: number): Item[] {
    let list = this.#lists.get(tableId);
    if (list === undefined) {
      list = this.#rest(tableId);
      this.#lists.set(tableId, list);
    }
    return list;
  }

  sorted(): Changes<number, readonly Item[]> {
    const changes = new Map<number, readonly Item[] | undefined>();
    for (const [tableId, list] of this.#lists) {
      changes.set(tableId, list.length === 0 ? undefined : list.sort(this.#compare));
    }
    return changes;
  }
}

function nameKey(schemaId: number, name: string): string {
  return `${schemaId}.${name}`;
}

/** The relation itself, and the indexes of a table. */
function entriesOf(relation: Relation): readonly Entry[] {
  switch (relation.kind) {
    case "table": {
      const { table } = relation;
      const entries: Entry[] = [
        { name: nameKey(table.schemaId, table.name), oid: table.id, relation },
      ];
      for (const index of indexesOf(table)) {
        if (!isNamedIndex(table, index)) continue;
        entries.push({
          name: nameKey(table.schemaId, index.name),
          oid: index.oid,
          relation: { kind: "index", table, index },
        });
      }
      return entries;
    }
    case "virtual": {
      const { table, schemaId } = relation;
      return [{ name: nameKey(schemaId, table.name), oid: table.id, relation }];
    }
    case "sequence":
      return [ownEntry(relation.sequence, relation)];
    case "view":
      return [ownEntry(relation.view, relation)];
    case "composite":
      return [ownEntry(relation.type, relation)];
    case "index":
      return [];
  }
}

function ownEntry(
  { schemaId, name, id }: { readonly schemaId: number; readonly name: string; readonly id: number },
  relation: Relation,
): Entry {
  return { name: nameKey(schemaId, name), oid: id, relation };
}

/** The name of the relation, and of the schema that it is in. */
export function namesOf(relation: Relation): { readonly schema: string; readonly name: string } {
  if (relation.kind === "sequence") {
    return { schema: relation.sequence.schemaName, name: relation.sequence.name };
  }
  if (relation.kind === "view") {
    return { schema: relation.view.schemaName, name: relation.view.name };
  }
  if (relation.kind === "composite") {
    return { schema: relation.type.schemaName, name: relation.type.name };
  }
  const { schemaName } = relation.table;
  return relation.kind === "index"
    ? { schema: schemaName, name: relation.index.name }
    : { schema: schemaName, name: relation.table.name };
}

/** Its oid in pg_class. */
export function oidOf(relation: Relation): number {
  if (relation.kind === "sequence") return relation.sequence.id;
  if (relation.kind === "view") return relation.view.id;
  if (relation.kind === "composite") return relation.type.id;
  return relation.kind === "index" ? relation.index.oid : relation.table.id;
}
