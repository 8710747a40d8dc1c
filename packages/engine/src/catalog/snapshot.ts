import type { Changes } from "#base/persistent-map.ts";
import { publicSchema, virtualSchemas } from "./builtin-objects.ts";
import {
  databaseIdOf,
  firstDatabase,
  withBuiltinDatabases,
  type DatabaseDescriptor,
} from "./database.ts";
import type { SchemaDescriptor, TableDescriptor } from "./descriptor.ts";
import { RelationLookups, type KeysOfRelation } from "./relation-lookups.ts";
import {
  Relations,
  type OwnRelation,
  type Referrer,
  type Relation,
  type StoredRelation,
} from "./relations.ts";
import type { SequenceDescriptor } from "./sequence.ts";
import { EnumLabels, type TypeDescriptor } from "./user-type.ts";
import type { ViewDescriptor } from "./view.ts";
import type { VirtualTableDescriptor } from "./virtual-table.ts";

export interface CatalogContent {
  /** catalogVersion; undefined while a transaction holds schema changes that are not committed. */
  readonly version: number | undefined;
  /** Whose schemas these are. Absent: the first one's, and perhaps those of others. */
  readonly databaseId?: number | undefined;
  /** All that have a record, wherever the schemas are. */
  readonly databases?: readonly DatabaseDescriptor[] | undefined;
  readonly schemas: readonly SchemaDescriptor[];
  readonly tables: readonly TableDescriptor[];
  readonly sequences: readonly SequenceDescriptor[];
  readonly types: readonly TypeDescriptor[];
  /** Absent: none. */
  readonly views?: readonly ViewDescriptor[];
}

/** What a catalog has beside its relations. */
export type SurroundingContent = Pick<
  CatalogContent,
  "databaseId" | "databases" | "schemas" | "types"
>;

/** The virtual tables of one build, by schema and name. The same for every snapshot. */
export class VirtualTables {
  readonly all: readonly VirtualTableDescriptor[];
  readonly #byName = new Map<string, VirtualTableDescriptor>();
  readonly #byId = new Map<number, VirtualTableDescriptor>();

  constructor(tables: readonly VirtualTableDescriptor[]) {
    this.all = tables;
    for (const table of tables) {
      this.#byName.set(`${table.schemaName}.${table.name}`, table);
      this.#byId.set(table.id, table);
    }
  }

  find(schemaName: string, name: string): VirtualTableDescriptor | undefined {
    return this.#byName.get(`${schemaName}.${name}`);
  }

  findById(id: number): VirtualTableDescriptor | undefined {
    return this.#byId.get(id);
  }
}

/** The databases, schemas and types of a catalog, with their names. */
class Surroundings {
  /** The one that names are looked for in. */
  readonly database: DatabaseDescriptor;
  /** In the order of their oids. */
  readonly databases: readonly DatabaseDescriptor[];
  readonly schemas: readonly SchemaDescriptor[];
  readonly schemasByName = new Map<string, SchemaDescriptor>();
  readonly schemasById: ReadonlyMap<number, SchemaDescriptor>;
  readonly typesById: ReadonlyMap<number, TypeDescriptor>;
  readonly typesByName: ReadonlyMap<string, TypeDescriptor>;
  readonly enumLabels = new Map<number, EnumLabels>();
  readonly content: Pick<CatalogContent, "databases" | "types">;

  constructor(content: SurroundingContent) {
    const { databaseId = firstDatabase.id, databases = [], types } = content;
    this.content = { databases, types };
    this.databases = withBuiltinDatabases(databases).filter(({ isDropped }) => !isDropped);
    this.database = this.databases.find(({ id }) => id === databaseId) ?? {
      ...firstDatabase,
      id: databaseId,
    };
    this.schemas = [...virtualSchemas, ...content.schemas];
    this.schemasById = new Map(this.schemas.map((schema) => [schema.id, schema]));
    for (const schema of this.schemas) {
      const isHere = virtualSchemas.includes(schema) || databaseIdOf(schema) === databaseId;
      if (isHere) this.schemasByName.set(schema.name, schema);
    }
    this.typesById = new Map(types.map((type) => [type.id, type]));
    this.typesByName = new Map(
      types
        .filter((type) => this.schemasByName.get(type.schemaName)?.id === type.schemaId)
        .map((type) => [`${type.schemaName}.${type.name}`, type]),
    );
  }
}

function changedComposites(from: Surroundings, to: Surroundings): Changes<number, OwnRelation> {
  const changes = new Map<number, OwnRelation | undefined>();
  for (const [id, { kind }] of from.typesById) {
    if (kind === "composite" && !to.typesById.has(id)) changes.set(id, undefined);
  }
  for (const [id, type] of to.typesById) {
    if (type.kind === "composite" && type !== from.typesById.get(id))
      changes.set(id, { kind: "composite", type });
  }
  return changes;
}

interface StoredRelations {
  readonly tables: readonly TableDescriptor[];
  readonly sequences: readonly SequenceDescriptor[];
  readonly views: readonly ViewDescriptor[];
}

/**
 * All names and descriptors at one moment. Immutable, so a statement that holds one sees one
 * catalog from parse to the last row.
 *
 * - Two snapshots share the descriptor objects that did not change between them.
 * - `version` names a committed catalog; it is undefined inside a transaction that changed schema,
 *   and what is derived from such a snapshot must not be used by another transaction.
 */
export class CatalogSnapshot {
  static #lastDraft = 0;

  readonly version: number | undefined;
  /** What plans are kept under: the version, or where that is undefined, a negative number that no other snapshot has. */
  readonly edition: number;
  readonly virtualTables: VirtualTables;
  readonly #surroundings: Surroundings;
  readonly #relations: Relations;
  readonly #lookups: RelationLookups;
  #stored: StoredRelations | undefined;

  private constructor(
    version: number | undefined,
    virtualTables: VirtualTables,
    surroundings: Surroundings,
    relations: Relations,
    lookups: RelationLookups,
  ) {
    this.version = version;
    this.edition = version ?? --CatalogSnapshot.#lastDraft;
    this.virtualTables = virtualTables;
    this.#surroundings = surroundings;
    this.#relations = relations;
    this.#lookups = lookups;
  }

  static of(content: CatalogContent, virtualTables: VirtualTables): CatalogSnapshot {
    const surroundings = new Surroundings(content);
    const relations = new Map<number, OwnRelation>();
    for (const table of virtualTables.all) {
      const schemaId = surroundings.schemasByName.get(table.schemaName)?.id;
      if (schemaId !== undefined) relations.set(table.id, { kind: "virtual", table, schemaId });
    }
    for (const table of content.tables) relations.set(table.id, { kind: "table", table });
    for (const view of content.views ?? []) relations.set(view.id, { kind: "view", view });
    for (const type of content.types) {
      if (type.kind === "composite") relations.set(type.id, { kind: "composite", type });
    }
    for (const sequence of content.sequences) {
      relations.set(sequence.id, { kind: "sequence", sequence });
    }
    return new CatalogSnapshot(
      content.version,
      virtualTables,
      surroundings,
      Relations.none.with(relations),
      new RelationLookups(),
    );
  }

  /**
   * The catalog with other relations, by their ids, and perhaps with other databases, schemas and types. The relations that stay
   * add nothing to the time that this takes.
   */
  with(
    version: number | undefined,
    changes: Changes<number, StoredRelation>,
    content?: SurroundingContent,
  ): CatalogSnapshot {
    const surroundings = content === undefined ? this.#surroundings : new Surroundings(content);
    const all =
      content === undefined
        ? changes
        : new Map<number, OwnRelation | undefined>([
            ...changedComposites(this.#surroundings, surroundings),
            ...changes,
          ]);
    return new CatalogSnapshot(
      version,
      this.virtualTables,
      surroundings,
      this.#relations.with(all),
      this.#lookups,
    );
  }

  /** The tables, sequences and views that are other objects here than there. Quick if both have come from one snapshot by `with`. */
  relationChangesFrom(other: CatalogSnapshot): Changes<number, StoredRelation> {
    return this.#relations.changesFrom(other.#relations);
  }

  /** True: the databases, schemas and types are the same. False: they may differ. */
  hasSurroundingsOf(other: CatalogSnapshot): boolean {
    return this.#surroundings === other.#surroundings;
  }

  /** The one that names are looked for in. */
  get database(): DatabaseDescriptor {
    return this.#surroundings.database;
  }

  /** In the order of their oids. */
  get databases(): readonly DatabaseDescriptor[] {
    return this.#surroundings.databases;
  }

  get storedDatabases(): readonly DatabaseDescriptor[] {
    return this.#surroundings.content.databases ?? [];
  }

  get schemas(): readonly SchemaDescriptor[] {
    return this.#surroundings.schemas;
  }

  /** Those that users have made, without the types of rows. */
  get types(): readonly TypeDescriptor[] {
    return this.#surroundings.content.types;
  }

  get tables(): readonly TableDescriptor[] {
    return this.#storedRelations().tables;
  }

  get sequences(): readonly SequenceDescriptor[] {
    return this.#storedRelations().sequences;
  }

  get views(): readonly ViewDescriptor[] {
    return this.#storedRelations().views;
  }

  /**
   * Those that have the key, in the order of their oids. For what each schema change asks: `tables`, `sequences` and `views` are
   * made anew for every snapshot.
   */
  relationsBy<Key>(keysOf: KeysOfRelation<Key>, key: Key): readonly StoredRelation[] {
    return this.#lookups.find(this.#relations, keysOf, key);
  }

  /** Those that `relationsBy` has yet to ask for their keys. */
  relationsNewTo(keysOf: KeysOfRelation<unknown>): readonly StoredRelation[] {
    return this.#lookups.newTo(this.#relations, keysOf);
  }

  tablesBy<Key>(keysOf: KeysOfRelation<Key>, key: Key): readonly TableDescriptor[] {
    return this.relationsBy(keysOf, key).flatMap((one) => (one.kind === "table" ? one.table : []));
  }

  findSchema(name: string): SchemaDescriptor | undefined {
    return this.#surroundings.schemasByName.get(name);
  }

  findSchemaById(id: number): SchemaDescriptor | undefined {
    return this.#surroundings.schemasById.get(id);
  }

  findRelation(schemaName: string, name: string): Relation | undefined {
    const schema = this.findSchema(schemaName);
    return schema === undefined ? undefined : this.#relations.find(schema.id, name);
  }

  findTable(schemaName: string, name: string): TableDescriptor | undefined {
    const relation = this.findRelation(schemaName, name);
    return relation?.kind === "table" ? relation.table : undefined;
  }

  findTableById(id: number): TableDescriptor | undefined {
    const relation = this.#relations.findByOid(id);
    return relation?.kind === "table" ? relation.table : undefined;
  }

  findViewById(id: number): ViewDescriptor | undefined {
    const relation = this.#relations.findByOid(id);
    return relation?.kind === "view" ? relation.view : undefined;
  }

  /** The foreign keys that refer to a table, in the order of their oids. */
  referrersOf(tableId: number): readonly Referrer[] {
    return this.#relations.referrersOf(tableId);
  }

  findSequenceById(id: number): SequenceDescriptor | undefined {
    const relation = this.#relations.findByOid(id);
    return relation?.kind === "sequence" ? relation.sequence : undefined;
  }

  /** Those that go with the table or, if given, with its column. */
  sequencesOf(tableId: number, columnId?: number): readonly SequenceDescriptor[] {
    const owned = this.#relations.sequencesOf(tableId);
    return columnId === undefined
      ? owned
      : owned.filter(({ ownedBy }) => ownedBy?.columnId === columnId);
  }

  /** A column that was `serial` before may still own that sequence as well. */
  identitySequenceOf(tableId: number, columnId: number): SequenceDescriptor | undefined {
    return this.sequencesOf(tableId, columnId).find(({ ownedBy }) => ownedBy?.isIdentity === true);
  }

  findType(schemaName: string, name: string): TypeDescriptor | undefined {
    return this.#surroundings.typesByName.get(`${schemaName}.${name}`);
  }

  /** By the id of its descriptor, which its oids follow from. */
  findTypeById(id: number): TypeDescriptor | undefined {
    return this.#surroundings.typesById.get(id);
  }

  /** The type that an unqualified name means. Built-in types come before these. */
  resolveType(name: string, searchPath: readonly string[]): TypeDescriptor | undefined {
    for (const schemaName of searchPath) {
      const type = this.findType(schemaName, name);
      if (type !== undefined) return type;
    }
    return undefined;
  }

  /** The values of an enum, by the id of its descriptor. */
  enumLabels(id: number): EnumLabels | undefined {
    const { enumLabels } = this.#surroundings;
    const known = enumLabels.get(id);
    if (known !== undefined) return known;
    const type = this.findTypeById(id);
    if (type?.kind !== "enum") return undefined;
    const labels = new EnumLabels(type);
    enumLabels.set(id, labels);
    return labels;
  }

  /** By its oid in pg_class. */
  findRelationById(oid: number): Relation | undefined {
    return this.#relations.findByOid(oid);
  }

  /**
   * The relation an unqualified name means. pg_catalog is looked at first unless the path says
   * where; names on the path that are no schemas are passed over.
   */
  resolveRelation(name: string, searchPath: readonly string[]): Relation | undefined {
    if (!searchPath.includes("pg_catalog")) {
      const builtin = this.findRelation("pg_catalog", name);
      if (builtin !== undefined) return builtin;
    }
    for (const schemaName of searchPath) {
      const relation = this.findRelation(schemaName, name);
      if (relation !== undefined) return relation;
    }
    return undefined;
  }

  /** Whether it lies in the schema of some session, and so is dropped when that ends. */
  isTemporary({ schemaName }: { readonly schemaName: string }): boolean {
    return this.findSchema(schemaName)?.temporaryOn !== undefined;
  }

  /** The schema for an unqualified CREATE: the first one in the path that exists, and is there for more than a session. */
  creationSchema(searchPath: readonly string[]): SchemaDescriptor | undefined {
    for (const name of searchPath) {
      const schema = this.findSchema(name);
      if (schema !== undefined && schema.temporaryOn === undefined) return schema;
    }
    return undefined;
  }

  #storedRelations(): StoredRelations {
    if (this.#stored !== undefined) return this.#stored;
    const tables: TableDescriptor[] = [];
    const sequences: SequenceDescriptor[] = [];
    const views: ViewDescriptor[] = [];
    for (const relation of this.#relations.all()) {
      if (relation.kind === "table") tables.push(relation.table);
      else if (relation.kind === "sequence") sequences.push(relation.sequence);
      else if (relation.kind === "view") views.push(relation.view);
    }
    const byId = (one: { readonly id: number }, other: { readonly id: number }) =>
      one.id - other.id;
    this.#stored = {
      tables: tables.sort(byId),
      sequences: sequences.sort(byId),
      views: views.sort(byId),
    };
    return this.#stored;
  }
}

/** The catalog of a new cluster. */
export function emptyCatalog(virtualTables: VirtualTables): CatalogSnapshot {
  return CatalogSnapshot.of(
    { version: 0, schemas: [publicSchema], tables: [], sequences: [], types: [] },
    virtualTables,
  );
}
