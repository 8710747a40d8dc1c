import type { Eventual } from "#base/and-then.ts";
import { SqlError } from "#base/errors.ts";
import type { NodeId } from "#base/ids.ts";
import { isSystemKey, isWrittenBySql } from "#base/keys.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { Cancel, Disk, Runtime } from "#runtime/ports.ts";
import type { LogRoom } from "./log-room.ts";
import type { OrderedStore } from "./ordered-store.ts";

/** Which writes are accepted: all, only those that delete rows, or only the system's own. */
type WritesTaken = "all" | "removals" | "system";

export interface DiskRoom {
  readonly writes: WritesTaken;
  /** On the disk, for everybody. */
  readonly diskFreeBytes: number;
  readonly storeFileBytes: number;
  /** Of the store's file, what later writes can use. */
  readonly storeFreeBytes: number;
}

export interface HeldLog {
  readonly room: Pick<LogRoom, "isShort" | "isExhausted" | "isNearItsEnd" | "claim">;
}

/** A write as far as room matters: without a value, it removes a row. */
export interface RoomTaker {
  readonly key: Uint8Array;
  readonly value: unknown;
}

interface DiskReserveOptions {
  readonly runtime: Pick<Runtime, "clock" | "log">;
  readonly disk: Disk;
  readonly backend: OrderedStore;
  readonly log: HeldLog | undefined;
  readonly knobs: Pick<KnobValues, "diskReserveBytes">;
  readonly nodeId: NodeId | undefined;
}

export const removalsHint =
  "DELETE, TRUNCATE and DROP TABLE still work, and what they free can be written to some minutes later. Or make room on the disk.";

export function addsRows(writes: readonly RoomTaker[]): boolean {
  return writes.some(({ key, value }) => value !== undefined && !isSystemKey(key));
}

/** A figure is good for so long. */
const ageMsMax = 1_000;
const heldBytesMax = 32 * 2 ** 20;
/** Beside a load, flushes follow each other so fast that one look serves several, while there is plenty of room. */
const burstMs = 100;
/** Of the reserve: much more than is written in that time. */
const plentyFactor = 4;

/**
 * Keeps writes away from a disk that fills up while there is still room for what makes room.
 *
 *   free on the disk + free in the store ≥ reserve, a quarter of it on the disk   → all writes
 *   a sixteenth of the reserve, and half a segment held for the log               → those that remove rows
 *   less                                                                          → the system's own
 *   less than a quarter of a segment                                              → those that no statement writes
 *
 * The quarter is the log's, which cannot use free pages of the store. The last steps live on what is held as
 * files, and which another program cannot take: the log's next segment, and a length of the store's file. The figures of the disk
 * are up to a second old, so a log that finds it full is believed at once.
 */
export class DiskReserve {
  readonly #options: DiskReserveOptions;
  readonly #unflushedBytes: () => number;
  #room: Omit<DiskRoom, "writes"> = {
    diskFreeBytes: Infinity,
    storeFileBytes: 0,
    storeFreeBytes: 0,
  };
  #lookedAtMs = -Infinity;
  #looking: Promise<void> | undefined;

  /** The bytes that are not flushed yet were taken in, and are still to take their room. */
  constructor(options: DiskReserveOptions, unflushedBytes: () => number) {
    this.#options = options;
    this.#unflushedBytes = unflushedBytes;
  }

  /** Up to a second old; asking starts the next look. */
  get room(): DiskRoom {
    this.#lookIfOld();
    return { ...this.#figures, writes: this.#writesTaken(0) };
  }

  /** By the last look. */
  get isUsedUp(): boolean {
    return this.#writesTaken(0) === "system";
  }

  #lookIfOld(): void {
    if (this.#options.runtime.clock.monotonicMs() - this.#lookedAtMs > ageMsMax) void this.look();
  }

  /** Concurrent callers share one check. Never rejects; figures that cannot be read keep their old value. */
  look(): Promise<void> {
    this.#looking ??= this.#look()
      .catch((error: unknown) => {
        this.#options.runtime.log.warn("free space cannot be measured", { error });
      })
      .finally(() => {
        this.#looking = undefined;
      });
    return this.#looking;
  }

  /** Throws 53100 when there is no room for so many bytes more. */
  ensureBytes(bytes: number): void {
    if (this.#writesTaken(bytes) !== "all") throw this.#refusal();
  }

  /** Call it before `ensure`, which refuses a write whose claim was not met. See LogRoom. */
  claimLog(bytes: number): Eventual<Cancel | undefined> {
    const { log, knobs } = this.#options;
    return knobs.diskReserveBytes === 0 ? undefined : log?.room.claim(bytes);
  }

  /** What is left of the log is the system's. */
  get isLogExhausted(): boolean {
    const { log, knobs } = this.#options;
    return knobs.diskReserveBytes > 0 && log?.room.isExhausted === true;
  }

  /** Throws 53100 then. For work that takes no other room, and can wait. */
  ensureLog(): void {
    if (this.isLogExhausted) throw this.#refusal();
  }

  /** Throws 53100 when these writes are to wait until there is more room. */
  ensure(writes: readonly RoomTaker[]): void {
    this.#lookIfOld();
    const taken = this.#writesTaken(0);
    if (taken === "all") return;
    if (addsRows(writes)) throw this.#refusal();
    // The system's own records are small, and what makes room needs them: DROP TABLE, settings, moves of replicas.
    if (taken === "removals") return;
    const isNearItsEnd = this.#options.log?.room.isNearItsEnd === true;
    if (writes.some(({ key }) => !isSystemKey(key) || (isNearItsEnd && isWrittenBySql(key)))) {
      throw this.#refusal();
    }
  }

  /** Looks, and takes from a disk that has plenty what will be needed when it has none. */
  async refill(): Promise<void> {
    const { diskReserveBytes } = this.#options.knobs;
    const lookedMsAgo = this.#options.runtime.clock.monotonicMs() - this.#lookedAtMs;
    const isPlenty = this.#room.diskFreeBytes >= plentyFactor * diskReserveBytes;
    if (isPlenty && lookedMsAgo < burstMs) return;
    await this.look();
    const heldBytes = Math.min(heldBytesMax, Math.floor(diskReserveBytes / 8));
    if (heldBytes === 0 || this.#room.diskFreeBytes < diskReserveBytes / 2 + heldBytes) return;
    await this.#options.backend.hold(heldBytes);
  }

  async #look(): Promise<void> {
    const { runtime, disk, backend } = this.#options;
    this.#lookedAtMs = runtime.clock.monotonicMs();
    const [{ freeBytes }, store] = await Promise.all([disk.space(), backend.space()]);
    this.#room = {
      diskFreeBytes: freeBytes,
      storeFileBytes: store.fileBytes,
      storeFreeBytes: store.freeBytes,
    };
  }

  #writesTaken(moreBytes: number): WritesTaken {
    const reserveBytes = this.#options.knobs.diskReserveBytes;
    if (reserveBytes === 0) return "all";
    if (this.isLogExhausted) return "system";
    const { diskFreeBytes, storeFreeBytes } = this.#figures;
    const freeBytes = diskFreeBytes + storeFreeBytes - this.#unflushedBytes() - moreBytes;
    if (freeBytes >= reserveBytes && diskFreeBytes >= reserveBytes / 4) return "all";
    return freeBytes >= reserveBytes / 16 ? "removals" : "system";
  }

  get #figures(): Omit<DiskRoom, "writes"> {
    const room = this.#options.log?.room;
    const isFull = room !== undefined && (room.isShort || room.isExhausted);
    const isStale = isFull && this.#room.diskFreeBytes >= this.#options.knobs.diskReserveBytes / 4;
    return isStale ? { ...this.#room, diskFreeBytes: 0 } : this.#room;
  }

  #refusal(): SqlError {
    const { diskFreeBytes, storeFreeBytes } = this.#figures;
    const [disk, store, reserve] = [
      diskFreeBytes,
      storeFreeBytes,
      this.#options.knobs.diskReserveBytes,
    ].map((bytes) => Math.floor(bytes / 2 ** 20));
    const node = this.#options.nodeId === undefined ? "the node" : `node ${this.#options.nodeId}`;
    return new SqlError("disk_full", `could not write: the disk of ${node} is full`, {
      detail: `${disk} MiB are free on the disk and ${store} MiB within the store; ${reserve} MiB are kept in reserve, a quarter of them on the disk.`,
      hint: this.isUsedUp
        ? "Make room on the disk; not even rows can be deleted before that."
        : removalsHint,
    });
  }
}
