import type { Span } from "#base/ids.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { EncodedWrites, KvTransaction } from "#kv/api.ts";
import type { SortedEntries } from "./spill/sorted-entries.ts";

/** Where a job reads some rows at one snapshot, and where the entries go that it makes of them. */
export interface PieceReading {
  readonly transaction: KvTransaction;
  /** The transaction's. */
  readonly snapshot: CatalogSnapshot;
  /** They are written when the piece is read. */
  readonly entries: SortedEntries;
  /** For entries that need no sorting. Resolves when there is room for more. */
  readonly sendEarly: (writes: EncodedWrites) => Promise<void>;
  readonly onProgress: (rows: number) => void;
}

export interface ReadRows {
  readonly rows: number;
  /** Undefined: there are no more rows. */
  readonly rest: Span | undefined;
}
