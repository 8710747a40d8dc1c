import type { KvTransaction, QuietSpan } from "#kv/api.ts";
import type { CatalogSnapshot, VirtualTables } from "./snapshot.ts";

/** Where transactions get their catalog from: a node's cache of snapshots, or the part of one database in it. */
export interface CatalogSource {
  /**
   * The catalog to plan with before a transaction has read anything. Probably current, but it must be
   * verified.
   */
  readonly latest: CatalogSnapshot;
  readonly virtualTables: VirtualTables;
  /** Whether commits write the journal. Only from cluster version 12 on. */
  readonly hasJournal: boolean;
  /** The catalog as the transaction's snapshot has it. */
  at(transaction: KvTransaction): Promise<CatalogSnapshot>;
  /** The transaction has found this version to be the catalog's at its own snapshot. */
  seen(version: number | undefined, transaction: Pick<KvTransaction, "readTimestamp">): void;
  /** A commit has made this version from the one before, and has written no other descriptors than those at these keys. */
  changed(version: number, keys: readonly Uint8Array[]): void;
  /** Whether this version is the catalog's for as long as the promise: it was seen since the last change. */
  isPromised(version: number | undefined, promise: QuietSpan): boolean;
  /** The same for another database. */
  ofDatabase(databaseId: number): CatalogSource;
}
