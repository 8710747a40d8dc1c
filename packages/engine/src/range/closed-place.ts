import type { Timestamp } from "#base/hlc.ts";
import type { LeasePosition } from "./closed-timestamp-frames.ts";

/** The position in a range's log after which nothing is written at or below the timestamp. */
export interface ClosedPlace {
  readonly timestamp: Timestamp;
  readonly position: LeasePosition;
  /** The keys for which that does not hold, in order. */
  readonly openKeys?: readonly Uint8Array[];
}
