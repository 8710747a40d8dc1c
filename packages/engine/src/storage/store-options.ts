import type { NodeId } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { PackedTables, StorageFormat } from "#base/storage-format.ts";
import type { HeldLog } from "./disk-reserve.ts";

export interface StoreOptions {
  /** How long an applied batch waits for its flush, unless many follow it. Default 500 ms. */
  readonly flushIntervalMs?: number;
  /** A flush starts early when the overlay reaches this size, of which small commits count a third, and runs a sixteenth. Default 4 MiB. */
  readonly overlayBytesMax?: number;
  /** Rows in one write of a flush: 1 µs each on the event loop. Default 3,000; tests use few. */
  readonly flushRowsMax?: number;
  /** Rows in one block of columns: read in about a millisecond. Default 2,048; tests use few. */
  readonly blockRowsMax?: number;
  /**
   * Approximate memory limit for intents. Beyond it, flushed intents are only in the table. Default 8 MiB.
   */
  readonly intentBytesMax?: number;
  /** So many writes in key order are kept together, see WriteRun. Default 64; tests use few. */
  readonly runWritesMin?: number;
  /** A log entry with more writes is read in steps of so many. Default 32,768; simulations use few. */
  readonly readStepWrites?: number;
  /** Absent: the defaults. */
  readonly knobs?: Pick<KnobValues, "diskReserveBytes"> &
    Partial<Pick<KnobValues, "columnBytesMax">>;
  /** Named where a full disk refuses a write; the client may be on another node. Nodes also flush at different times. */
  readonly nodeId?: NodeId;
  /** The shared log, which needs disk space as well. */
  readonly log?: HeldLog;
  /** In which versions are written, as the data folder says. Default 1. */
  readonly format?: StorageFormat;
  /** As the cluster's version allows. Default: none. */
  readonly packedTables?: PackedTables;
}
