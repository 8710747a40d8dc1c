import type { Row } from "#sql/types/datum.ts";
import type { IndexCodec, StoredEntry } from "#sql/execute/row-codec.ts";

/**
 * Takes what a schema change writes into new indexes of a table, the primary one included. Any call may throw 23505 for two
 * rows with one key.
 */
export interface NewEntries {
  add(codec: IndexCodec, entry: StoredEntry, row: Row): void;
  /** Call it after each row. Returns undefined if there is no need to wait. */
  endRow(): Promise<void> | undefined;
  /** All that was added is in its ranges. */
  readonly isAllStaged?: boolean;
  /** From then on the transaction reads all entries, and may change them. */
  finish(): Promise<void>;
}
