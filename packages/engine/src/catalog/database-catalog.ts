import type { KvTransaction, QuietSpan } from "#kv/api.ts";
import { virtualSchemas } from "./builtin-objects.ts";
import type { CatalogSource } from "./catalog-source.ts";
import { databaseIdOf, maintenanceDatabase, maintenancePublicSchema } from "./database.ts";
import { CatalogSnapshot, type VirtualTables } from "./snapshot.ts";

/** A node's catalog as the sessions of one database see it. Snapshots keep the versions of those that they are cut from. */
export class DatabaseCatalog implements CatalogSource {
  readonly #all: CatalogSource;
  readonly #databaseId: number;
  #latest: { readonly all: CatalogSnapshot; readonly here: CatalogSnapshot } | undefined;

  constructor(all: CatalogSource, databaseId: number) {
    this.#all = all;
    this.#databaseId = databaseId;
  }

  get latest(): CatalogSnapshot {
    const all = this.#all.latest;
    if (this.#latest?.all !== all) this.#latest = { all, here: cutOut(all, this.#databaseId) };
    return this.#latest.here;
  }

  get virtualTables(): VirtualTables {
    return this.#all.virtualTables;
  }

  async at(transaction: KvTransaction): Promise<CatalogSnapshot> {
    const all = await this.#all.at(transaction);
    return all === this.#all.latest ? this.latest : cutOut(all, this.#databaseId);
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
}

/** What is in the database. The same snapshot when there is nothing else. */
function cutOut(all: CatalogSnapshot, databaseId: number): CatalogSnapshot {
  const stored = all.schemas.filter((schema) => !virtualSchemas.includes(schema));
  const schemas = stored.filter((schema) => databaseIdOf(schema) === databaseId);
  if (databaseId === all.database.id && schemas.length === stored.length) return all;
  const isStored = all.storedDatabases.some(({ id }) => id === databaseId);
  if (databaseId === maintenanceDatabase.id && !isStored) schemas.push(maintenancePublicSchema);
  const ids = new Set(schemas.map(({ id }) => id));
  const isHere = ({ schemaId }: { readonly schemaId: number }): boolean => ids.has(schemaId);
  return CatalogSnapshot.of(
    {
      version: all.version,
      databaseId,
      databases: all.storedDatabases,
      schemas,
      tables: all.tables.filter(isHere),
      sequences: all.sequences.filter(isHere),
      types: all.types.filter(isHere),
      views: all.views.filter(isHere),
    },
    all.virtualTables,
  );
}
