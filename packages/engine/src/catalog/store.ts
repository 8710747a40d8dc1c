import { isBefore, laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { KvTransaction, QuietSpan } from "#kv/api.ts";
import type { CatalogSource } from "./catalog-source.ts";
import { DatabaseCatalog } from "./database-catalog.ts";
import { changedKeysMax, journalPlaces, readJournal } from "./journal.ts";
import { LoadedCatalog } from "./loaded-catalog.ts";
import { decodeNumber, versionKey } from "./record.ts";
import type { CatalogSnapshot, VirtualTables } from "./snapshot.ts";

/** Snapshots kept for transactions that read in the past. */
const snapshotsMax = 8;

export interface CatalogStoreOptions {
  /** Absent: no schema is changed through this store. */
  readonly knobs?: { readonly clusterVersion: number };
  /** Called when the node has come upon a later version than those that it knew. */
  readonly onChange?: () => void;
}

/**
 * This node's view of the catalog: a cache of snapshots by catalogVersion. It is never told of
 * other nodes' changes; every transaction reads the version under its own timestamp and comes here when it is
 * not the one it was planned with.
 *
 * Transactions must be begun with `untracked: schemaRecordsSpan` and watch the descriptors they use.
 */
export class CatalogStore implements CatalogSource {
  readonly #virtualTables: VirtualTables;
  readonly #options: CatalogStoreOptions;
  /** Newest last. */
  readonly #loaded = new Map<number, LoadedCatalog>();
  #latest: LoadedCatalog;
  /** The last time at which the latest snapshot was confirmed to be current. */
  #latestSeenAt: Timestamp = zeroTimestamp;
  /** The keys of the last changes that this node has made, or found in the journal, by the version that each has made. */
  readonly #changes = new Map<number, readonly Uint8Array[]>();
  readonly #byDatabase = new Map<number, DatabaseCatalog>();

  constructor(virtualTables: VirtualTables, options: CatalogStoreOptions = {}) {
    this.#options = options;
    this.#virtualTables = virtualTables;
    this.#latest = LoadedCatalog.empty(virtualTables);
  }

  get latest(): CatalogSnapshot {
    return this.#latest.snapshot;
  }

  get virtualTables(): VirtualTables {
    return this.#virtualTables;
  }

  get hasJournal(): boolean {
    return (this.#options.knobs?.clusterVersion ?? 1) >= 12;
  }

  ofDatabase(databaseId: number): DatabaseCatalog {
    let catalog = this.#byDatabase.get(databaseId);
    if (catalog === undefined) {
      catalog = new DatabaseCatalog(this, databaseId);
      this.#byDatabase.set(databaseId, catalog);
    }
    return catalog;
  }

  async at(transaction: KvTransaction): Promise<CatalogSnapshot> {
    const version = readVersion(await transaction.get(versionKey));
    const snapshot = this.#known(version)?.snapshot ?? (await this.#load(transaction, version));
    this.seen(version, transaction);
    return snapshot;
  }

  seen(version: number | undefined, { readTimestamp }: Pick<KvTransaction, "readTimestamp">): void {
    if (version !== this.latest.version || readTimestamp === undefined) return;
    this.#latestSeenAt = laterTimestamp(this.#latestSeenAt, readTimestamp);
  }

  changed(version: number, keys: readonly Uint8Array[]): void {
    if (keys.length <= changedKeysMax) this.#changes.set(version, keys);
    const [oldest = version] = this.#changes.keys();
    if (this.#changes.size > journalPlaces) this.#changes.delete(oldest);
  }

  isPromised(version: number | undefined, { changedAt, until }: QuietSpan): boolean {
    const at = this.#latestSeenAt;
    return version === this.latest.version && !isBefore(at, changedAt) && !isBefore(until, at);
  }

  async #load(transaction: KvTransaction, version: number): Promise<CatalogSnapshot> {
    const previous = this.#latest;
    const keys = await this.#keysBetween(transaction, previous.snapshot.version ?? 0, version);
    const loaded =
      keys === undefined
        ? await previous.readAll(transaction, version)
        : await previous.readChanged(transaction, version, keys);
    // Another transaction may have been quicker, and plans may have been made with its objects.
    const known = this.#known(version);
    if (known === undefined) this.#keep(version, loaded);
    return (known ?? loaded).snapshot;
  }

  #known(version: number): LoadedCatalog | undefined {
    return version === this.latest.version ? this.#latest : this.#loaded.get(version);
  }

  /** Those of all records in which the transaction's version may differ from the known one; undefined if that cannot be told. */
  async #keysBetween(
    transaction: KvTransaction,
    known: number,
    version: number,
  ): Promise<readonly Uint8Array[] | undefined> {
    const [first, length] = [Math.min(known, version) + 1, Math.abs(version - known)];
    if (first === 1 || length > journalPlaces) return undefined;
    const versions = Array.from({ length }, (_, at) => first + at);
    const unknown = versions.filter((one) => !this.#changes.has(one));
    // A snapshot has no entries of the versions after its own.
    if (unknown.length > 0 && version > known) {
      for (const [one, keys] of await readJournal(transaction, unknown)) this.changed(one, keys);
    }
    const keys: Uint8Array[] = [];
    for (const one of versions) {
      const changed = this.#changes.get(one);
      if (changed === undefined || keys.push(...changed) > changedKeysMax) return undefined;
    }
    return keys;
  }

  #keep(version: number, loaded: LoadedCatalog): void {
    this.#loaded.set(version, loaded);
    const oldest = this.#loaded.keys().next();
    if (this.#loaded.size > snapshotsMax && oldest.done !== true) this.#loaded.delete(oldest.value);
    if (version < (this.latest.version ?? 0)) return;
    this.#latest = loaded;
    this.#latestSeenAt = zeroTimestamp;
    this.#options.onChange?.();
  }
}

export function readVersion(bytes: Uint8Array | undefined): number {
  return decodeNumber(bytes, 0);
}
