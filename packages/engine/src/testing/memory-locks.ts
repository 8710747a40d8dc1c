import { SqlError } from "#base/errors.ts";
import type { LockStrength } from "#kv/api.ts";
import type { LockOptions } from "#kv/lock-options.ts";
import type { LockRecord } from "#kv/lock-reader.ts";
import type { LockView } from "#sql/execute/lock-view.ts";
import type { Clock } from "#runtime/ports.ts";
import { keyBytes } from "./sorted-strings.ts";

/** From the weakest to the strongest; each excludes what the next line says (PostgreSQL, table 13.3). */
const ranks: Readonly<Record<LockStrength, number>> = {
  keyShare: 0,
  share: 1,
  noKeyUpdate: 2,
  update: 3,
  table: 3,
  tableShare: 3,
};

/** Two strengths exclude each other when their ranks add up to this. */
const exclusiveRanks = 3;

export interface LockOwner {
  readonly id: string;
  readonly processId: number | undefined;
}

interface Wait {
  readonly owner: LockOwner;
  readonly key: string;
  readonly strength: LockStrength;
  readonly grant: () => void;
}

/** One lock that is held, or waited for. */
export interface MemoryLock {
  readonly owner: LockOwner;
  readonly key: string;
  readonly strength: LockStrength;
  readonly isGranted: boolean;
}

function shownOwner({ id, processId }: LockOwner): LockRecord["owner"] {
  return { transactionId: Buffer.from(id, "hex"), nodeId: 1, processId: processId ?? 0, label: "" };
}

/**
 * The locks of all transactions of a MemoryKv: who holds what, and one queue in the order of arrival.
 * Who would close a circle of waits does not begin to wait.
 */
export class MemoryLocks {
  readonly #held = new Map<string, Map<LockOwner, LockStrength>>();
  readonly #clock: Pick<Clock, "after"> | undefined;
  /** What each owner took, in its order, and what it had of the key before. */
  readonly #taken = new Map<
    LockOwner,
    { readonly key: string; readonly before: LockStrength | undefined }[]
  >();
  #waits: readonly Wait[] = [];

  constructor(clock: Pick<Clock, "after"> | undefined) {
    this.#clock = clock;
  }

  /** Nobody holds a lock or waits for one. */
  get isIdle(): boolean {
    return this.#held.size === 0 && this.#waits.length === 0;
  }

  /** False: the key was left out. Errors as KvTransaction.lock. */
  async acquire(
    owner: LockOwner,
    key: string,
    options: LockOptions,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const { strength, conflict } = options;
    if (this.#blockers({ owner, key, strength }, this.#waits).length === 0) {
      this.#hold(owner, key, strength);
      return true;
    }
    if (conflict === "skip") return false;
    if (conflict === "fail") {
      throw new SqlError("lock_not_available", "could not obtain lock on a key");
    }
    await this.#wait(owner, key, options, signal);
    return true;
  }

  holds(owner: LockOwner, key: string): boolean {
    return this.#held.get(key)?.has(owner) === true;
  }

  /** How many locks the owner has taken or strengthened. */
  takenBy(owner: LockOwner): number {
    return this.#taken.get(owner)?.length ?? 0;
  }

  /** Takes back all but the first so many. */
  undo(owner: LockOwner, count: number): void {
    const undone = this.#taken.get(owner)?.splice(count) ?? [];
    for (const { key, before } of undone.reverse()) {
      const holders = this.#held.get(key);
      if (before !== undefined) holders?.set(owner, before);
      else holders?.delete(owner);
      if (holders?.size === 0) this.#held.delete(key);
    }
    this.#grant();
  }

  release(owner: LockOwner): void {
    this.#taken.delete(owner);
    for (const [key, holders] of this.#held) {
      holders.delete(owner);
      if (holders.size === 0) this.#held.delete(key);
    }
    this.#grant();
  }

  *all(): Generator<MemoryLock> {
    for (const [key, holders] of this.#held) {
      for (const [owner, strength] of holders) yield { owner, key, strength, isGranted: true };
    }
    for (const { owner, key, strength } of this.#waits) {
      yield { owner, key, strength, isGranted: false };
    }
  }

  /** As SQL sees them. Of the times only their order counts. */
  readonly view: LockView = {
    read: () =>
      Promise.resolve({
        locks: [...this.#records()],
        waits: this.view.waitsHere(),
        silentNodes: [],
      }),
    readWaits: () => Promise.resolve(this.view.waitsHere()),
    waitsHere: () =>
      this.#waits.map(({ owner, key, strength }, at) => ({
        waiter: shownOwner(owner),
        key: keyBytes(key),
        strength,
        sinceMs: at,
        blockers: this.blockersOf(owner).map(shownOwner),
      })),
  };

  *#records(): Generator<LockRecord> {
    const places = new Map<string, number>();
    for (const { owner, key, strength, isGranted } of this.all()) {
      const queuePlace = isGranted ? 0 : (places.get(key) ?? 0) + 1;
      places.set(key, queuePlace);
      const common = { rangeId: 1, key: keyBytes(key), owner: shownOwner(owner), sinceMs: 0 };
      yield { ...common, strength, isGranted, queuePlace };
    }
  }

  /** Whom the owner waits for now. */
  blockersOf(owner: LockOwner): readonly LockOwner[] {
    const at = this.#waits.findIndex((wait) => wait.owner === owner);
    const wait = this.#waits[at];
    return wait === undefined ? [] : this.#blockers(wait, this.#waits.slice(0, at));
  }

  #wait(
    owner: LockOwner,
    key: string,
    { strength, timeoutMs }: LockOptions,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const leave = (reason: unknown): void => {
        this.#waits = this.#waits.filter((one) => one !== wait);
        stop();
        this.#grant();
        reject(reason instanceof Error ? reason : new Error(String(reason)));
      };
      const abort = (): void => {
        leave(signal?.reason);
      };
      const stopTimer =
        timeoutMs === 0
          ? undefined
          : this.#clock?.after(timeoutMs, () => {
              leave(new SqlError("lock_not_available", "canceling statement due to lock timeout"));
            });
      const stop = (): void => {
        stopTimer?.();
        signal?.removeEventListener("abort", abort);
      };
      const wait: Wait = {
        owner,
        key,
        strength,
        grant: () => {
          stop();
          resolve();
        },
      };
      signal?.addEventListener("abort", abort);
      this.#waits = [...this.#waits, wait];
      const circle = this.#circle(owner, owner, []);
      if (circle === undefined) return;
      const detail = circle.map(({ id }) => `Transaction ${id} waits for the next.`).join("\n");
      leave(new SqlError("deadlock_detected", "deadlock detected", { detail }));
    });
  }

  /** Who must end, or get its turn, before this lock can be had. */
  #blockers(
    { owner, key, strength }: Pick<Wait, "owner" | "key" | "strength">,
    ahead: readonly Wait[],
  ): readonly LockOwner[] {
    const excludes = (other: LockOwner, its: LockStrength): boolean =>
      other !== owner && ranks[strength] + ranks[its] >= exclusiveRanks;
    const blockers: LockOwner[] = [];
    for (const [other, its] of this.#held.get(key) ?? []) {
      if (excludes(other, its)) blockers.push(other);
    }
    // Who has a part in the key already would wait for those who wait for it.
    if (this.holds(owner, key)) return blockers;
    for (const wait of ahead) {
      if (wait.key === key && excludes(wait.owner, wait.strength)) blockers.push(wait.owner);
    }
    return blockers;
  }

  /** The owners along a circle of waits from the owner back to itself. */
  #circle(
    start: LockOwner,
    from: LockOwner,
    path: readonly LockOwner[],
  ): readonly LockOwner[] | undefined {
    if (path.includes(from)) return undefined;
    for (const next of this.blockersOf(from)) {
      if (next === start) return [...path, from];
      const circle = this.#circle(start, next, [...path, from]);
      if (circle !== undefined) return circle;
    }
    return undefined;
  }

  #hold(owner: LockOwner, key: string, strength: LockStrength): void {
    const holders = this.#held.get(key) ?? new Map<LockOwner, LockStrength>();
    const before = holders.get(owner);
    if (before !== undefined && ranks[before] >= ranks[strength]) return;
    holders.set(owner, strength);
    this.#held.set(key, holders);
    const taken = this.#taken.get(owner) ?? [];
    taken.push({ key, before });
    this.#taken.set(owner, taken);
  }

  #grant(): void {
    const left: Wait[] = [];
    for (const wait of this.#waits) {
      if (this.#blockers(wait, left).length > 0) {
        left.push(wait);
        continue;
      }
      this.#hold(wait.owner, wait.key, wait.strength);
      wait.grant();
    }
    this.#waits = left;
  }
}
