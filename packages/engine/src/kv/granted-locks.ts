import { keyString } from "#base/bytes.ts";
import type { NodeId } from "#base/ids.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import { isTableLock, type LockStrength } from "#range/lock-owner.ts";
import type { LockRequest } from "#range/range-requests.ts";
import type { LockedResponse } from "#range/range-responses.ts";
import type { Clock } from "#runtime/ports.ts";
import type { LockOptions } from "./lock-options.ts";

/** A failover takes longer than this. So a transaction that has paused asks again, and gets back a lock that was lost. */
const lifeMs = 1_000;
const grantsMax = 64;
const valueBytesMax = 4_096;

/** Each conflicts with all that those before it conflict with. */
const rowStrengths: readonly LockStrength[] = ["keyShare", "share", "noKeyUpdate", "update"];

/** What a leaseholder has answered about one key. */
export interface Grant extends Pick<LockedResponse, "values" | "timestamp" | "writtenAt"> {
  readonly location: RangeLocation;
  readonly leaseholder: NodeId;
  readonly strength: LockStrength;
  readonly untilMs: number;
}

/**
 * The row locks that other nodes have lately granted to one transaction, with the values that they found. An UPDATE after
 * SELECT … FOR UPDATE, or a second reference to a parent, needs no round trip then.
 *
 * A value is the newest one only if the lock has lasted. Whoever uses it has the commit check the key from the grant's timestamp on.
 */
export class GrantedLocks {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #grants = new Map<string, Grant>();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  add(location: RangeLocation, request: LockRequest, answer: LockedResponse): void {
    const { keys, strength, knownAt, isUnderTableLock } = request;
    const { timestamp, writtenAt, skipped } = answer;
    const isPlain = knownAt === undefined && isUnderTableLock !== true && !isTableLock(strength);
    if (!isPlain || answer.pending !== undefined || keys.length > grantsMax) return;
    if (this.#grants.size + keys.length > grantsMax) this.#grants.clear();
    // The directory changes a location in place.
    const { leaseholder } = location;
    const untilMs = this.#clock.monotonicMs() + lifeMs;
    for (const [at, key] of keys.slice(0, answer.values.length).entries()) {
      const value = answer.values[at];
      if (skipped.includes(at) || (value?.length ?? 0) > valueBytesMax) continue;
      // The value is a view of a message, which may be long.
      const values = [value && Buffer.from(value)];
      const grant = { values, timestamp, writtenAt, location, strength, leaseholder, untilMs };
      this.#grants.set(keyString(key), grant);
    }
  }

  /** Undefined: the leaseholder has to be asked. */
  find(
    { leaseholder }: RangeLocation,
    key: Uint8Array,
    { strength, onlyExistence }: Pick<LockOptions, "strength" | "onlyExistence">,
  ): Grant | undefined {
    const grant = isTableLock(strength) ? undefined : this.#grants.get(keyString(key));
    if (grant?.leaseholder !== leaseholder || this.#clock.monotonicMs() > grant.untilMs)
      return undefined;
    if (rowStrengths.indexOf(grant.strength) < rowStrengths.indexOf(strength)) return undefined;
    // Under `keyShare` others may do anything but remove the key.
    const isStillSo =
      grant.strength !== "keyShare" || (onlyExistence === true && grant.values[0] !== undefined);
    return isStillSo ? grant : undefined;
  }
}
