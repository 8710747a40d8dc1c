import { keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { NodeId } from "#base/ids.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import { isTableLock, type LockStrength } from "#range/lock-owner.ts";
import type { LockRequest } from "#range/range-requests.ts";
import type { LockedResponse } from "#range/range-responses.ts";
import type { Clock } from "#runtime/ports.ts";
import type { LockOptions } from "./lock-options.ts";

/** A failover takes longer than this. So a transaction that has paused asks again, and gets back a lock that was lost. */
const lifeMs = 1_000;
const grantsMax = 256;
/** Only so many grants keep their values. */
const valuesMax = 64;
const valueBytesMax = 4_096;

/** Each conflicts with all that those before it conflict with. */
const rowStrengths: readonly LockStrength[] = ["keyShare", "share", "noKeyUpdate", "update"];

/** What a leaseholder has answered about one key. */
export interface Grant extends Pick<LockedResponse, "timestamp"> {
  /** The key's value, as the only item. Undefined: it is not kept. */
  readonly values: LockedResponse["values"] | undefined;
  /** The key has no version between this time and `timestamp`. */
  readonly writtenAt: Timestamp;
  readonly location: RangeLocation;
  readonly leaseholder: NodeId;
  readonly strength: LockStrength;
  readonly untilMs: number;
}

/**
 * The row locks that other nodes have lately granted to one transaction, some with the values that they found. An UPDATE after
 * SELECT … FOR UPDATE, the DELETE of the jobs that a worker has picked, or a second reference to a parent, needs no round trip then.
 *
 * A value is the newest one only if the lock has lasted. Whoever uses it has the commit check the key from the grant's timestamp on.
 */
export class GrantedLocks {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #grants = new Map<string, Grant>();
  /** No fewer than the grants that have a value. */
  #valueCount = 0;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  add(location: RangeLocation, request: LockRequest, answer: LockedResponse): void {
    const { keys, strength, knownAt, isUnderTableLock } = request;
    const isPlain = knownAt === undefined && isUnderTableLock !== true && !isTableLock(strength);
    if (!isPlain || answer.pending !== undefined || !this.#makeRoom(keys.length)) return;
    const bare = this.#bareGrant(location, strength, answer.timestamp, answer.writtenAt);
    const keepsValues = keys.length <= valuesMax;
    if (keepsValues && (this.#valueCount += keys.length) > valuesMax) {
      this.#grants.clear();
      this.#valueCount = keys.length;
    }
    for (const [at, key] of keys.slice(0, answer.values.length).entries()) {
      if (answer.skipped.includes(at)) continue;
      const value = answer.values[at];
      const isKept = keepsValues && (value?.length ?? 0) <= valueBytesMax;
      // The value is a view of a message, which may be long.
      const grant = isKept ? { ...bare, values: [value && Buffer.from(value)] } : bare;
      this.#grants.set(keyString(key), grant);
    }
  }

  /** The keys that a look has locked. See `LockPick`. */
  addPicked(
    location: RangeLocation,
    keys: readonly Uint8Array[],
    strength: LockStrength,
    { timestamp, writtenAt }: LockedResponse,
  ): void {
    if (!this.#makeRoom(keys.length)) return;
    const grant = this.#bareGrant(location, strength, timestamp, writtenAt);
    for (const key of keys) this.#grants.set(keyString(key), grant);
  }

  /** False if there are too many. */
  #makeRoom(count: number): boolean {
    if (count > grantsMax) return false;
    if (this.#grants.size + count > grantsMax) this.#grants.clear();
    return true;
  }

  #bareGrant(
    location: RangeLocation,
    strength: LockStrength,
    timestamp: Timestamp,
    writtenAt: Timestamp,
  ): Grant {
    // The directory changes a location in place.
    const { leaseholder } = location;
    const untilMs = this.#clock.monotonicMs() + lifeMs;
    return { values: undefined, timestamp, writtenAt, location, strength, leaseholder, untilMs };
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
      grant.strength !== "keyShare" || (onlyExistence === true && grant.values?.[0] !== undefined);
    return isStillSo ? grant : undefined;
  }
}
