import type { KvTransaction, QuietSpan } from "#kv/api.ts";
import { virtualSchemas } from "./builtin-objects.ts";
import type { CatalogSource } from "./catalog-source.ts";
import { databaseIdOf, maintenanceDatabase, maintenancePublicSchema } from "./database.ts";
import { descriptorOf, type StoredRelation } from "./relations.ts";
import {
  emptyCatalog,
  type CatalogSnapshot,
  type SurroundingContent,
  type VirtualTables,
} from "./snapshot.ts";

/** The catalog of all databases, and one database's part of it. */
interface Cut {
  readonly all: CatalogSnapshot;
  readonly here: CatalogSnapshot;
}

/** A node's catalog as the sessions of one database see it. Snapshots keep the versions of those that they are cut from. */
export class DatabaseCatalog implements CatalogSource {
  readonly #all: CatalogSource;
  readonly #databaseId: number;
  #latest: Cut | undefined;

  constructor(all: CatalogSource, databaseId: number) {
    this.#all = all;
    this.#databaseId = databaseId;
  }

  get latest(): CatalogSnapshot {
    const all = this.#all.latest;
    if (this.#latest?.all !== all) this.#latest = { all, here: this.#cutOut(all) };
    return this.#latest.here;
  }

  get virtualTables(): VirtualTables {
    return this.#all.virtualTables;
  }

  get hasJournal(): boolean {
    return this.#all.hasJournal;
  }

  async at(transaction: KvTransaction): Promise<CatalogSnapshot> {
    const all = await this.#all.at(transaction);
    return all === this.#all.latest ? this.latest : this.#cutOut(all);
  }

  seen(version: number | undefined, transaction: Pick<KvTransaction, "readTimestamp">): void {
    this.#all.seen(version, transaction);
  }

  changed(version: number, keys: readonly Uint8Array[]): void {
    this.#all.changed(version, keys);
  }

  isPromised(version: number | undefined, promise: QuietSpan): boolean {
    return this.#all.isPromised(version, promise);
  }

  ofDatabase(databaseId: number): CatalogSource {
    return this.#all.ofDatabase(databaseId);
  }

  /**
   * What is in the database, and the same snapshot when there is nothing else. It is made of the last one, because a restore or a
   * migration brings thousands of versions that differ by one table.
   */
  #cutOut(all: CatalogSnapshot): CatalogSnapshot {
    const last = this.#latest;
    const isAlike = last !== undefined && all.hasSurroundingsOf(last.all);
    const content = isAlike ? undefined : surroundingsIn(all, this.#databaseId);
    if (isAlike ? last.here === last.all : content === undefined) return all;
    const base = last?.here ?? emptyCatalog(all.virtualTables);
    const schemaIds = content && new Set(content.schemas.map(({ id }) => id));
    const hasSchema = (id: number) => schemaIds?.has(id) ?? base.findSchemaById(id) !== undefined;
    const changes = new Map<number, StoredRelation | undefined>();
    for (const [id, next] of all.relationChangesFrom(last?.all ?? base)) {
      const isHere = next !== undefined && hasSchema(descriptorOf(next).schemaId);
      if (isHere) changes.set(id, next);
      else if (base.findRelationById(id) !== undefined) changes.set(id, undefined);
    }
    return base.with(all.version, changes, content);
  }
}

/** Undefined when no other database has anything. */
function surroundingsIn(all: CatalogSnapshot, databaseId: number): SurroundingContent | undefined {
  const stored = all.schemas.filter((schema) => !virtualSchemas.includes(schema));
  const schemas = stored.filter((schema) => databaseIdOf(schema) === databaseId);
  if (databaseId === all.database.id && schemas.length === stored.length) return undefined;
  const isStored = all.storedDatabases.some(({ id }) => id === databaseId);
  if (databaseId === maintenanceDatabase.id && !isStored) schemas.push(maintenancePublicSchema);
  const ids = new Set(schemas.map(({ id }) => id));
  const types = all.types.filter(({ schemaId }) => ids.has(schemaId));
  return { databaseId, databases: all.storedDatabases, schemas, types };
}
