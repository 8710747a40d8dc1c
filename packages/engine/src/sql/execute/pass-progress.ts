import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Pacer } from "./pacer.ts";
import type { Checkpoints } from "./unlocked/checkpoints.ts";

/** Hears how far a transaction's schema changes are with their passes over whole tables. Each call may wait, or throw 57014. */
export interface PassProgress {
  /** Undefined: no other node could go on with the work. */
  readonly checkpoints: Checkpoints | undefined;
  /** A pass begins. Call the result after each batch of rows. */
  begin(table: TableDescriptor, pacer: Pacer): (rows: number) => Promise<void>;
  /** So many of the rows that were read still have their entries in memory. */
  holdBack(rows: number): void;
  /** Waits while somebody has paused the work. */
  pause(pacer: Pacer): Promise<void>;
}
