import type { Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import type { Cancel, Disk, DiskFile, Runtime } from "#runtime/ports.ts";
import { reserveSegment, segmentPath } from "./log-segment.ts";
import { fits, retryMs } from "./room.ts";

interface LogRoomOptions {
  readonly runtime: Pick<Runtime, "clock" | "fatal">;
  readonly disk: Disk;
  readonly directory: string;
  readonly segmentBytes: number;
  /** Of the segment that is written to. */
  readonly leftBytes: () => number;
  /** Of the records that wait to be written. */
  readonly queuedBytes: () => number;
}

export interface HeldSegment {
  readonly file: DiskFile;
  readonly bytes: number;
}

/** So many writes that claim nothing fit into the margin together. */
const unclaimedWritesMax = 128;
/** Between the steps in which a segment is reserved. All replicas do that at the same time, right behind a large write. */
const restMs = 8;

/**
 * The disk space that the log holds as files, and that no other program can take: the rest of its segment, and the next one.
 *
 * A log that waits for room stops all ranges of its node, and every reader of the keys that wait in it. So a large write claims its room
 * before it is proposed, while it can still be refused.
 *
 * - A claim is met if it fits behind the queued records and the other claims, and half a segment is left. That margin is for small writes
 *   and the system's own. The next segment is made as long as it takes.
 * - The next segment's file is worked on by one task at a time. That takes its time until somebody waits for it.
 */
export class LogRoom {
  readonly #options: LogRoomOptions;
  readonly #marginBytes: number;
  readonly #shortHandlers: (() => void)[] = [];
  #nextNumber = 0;
  #next: HeldSegment | undefined;
  #task: Promise<void> | undefined;
  /** Somebody waits for the task. */
  #isAwaited = false;
  #cancelRetry: Cancel | undefined;
  #claimedBytes = 0;
  #unmetCount = 0;
  #isShort = false;
  #isClosed = false;

  constructor(options: LogRoomOptions) {
    this.#options = options;
    this.#marginBytes = options.segmentBytes / 2;
  }

  /** The disk had no room for the next segment, last time. */
  get isShort(): boolean {
    return this.#isShort;
  }

  /** Called each time that the disk has no room for the next segment. */
  onShort(handler: () => void): void {
    this.#shortHandlers.push(handler);
  }

  /** The disk is full, and the margin is reached or a write is under way whose claim was not met. */
  get isExhausted(): boolean {
    return this.#unmetCount > 0 || (this.#isShort && !this.holds(0));
  }

  /** The same, where half the margin is gone, too. */
  get isNearItsEnd(): boolean {
    return this.#unmetCount > 0 || (this.#isShort && this.spareBytes < this.#marginBytes / 2);
  }

  /** What is left of the segment that is written to, and is promised to nobody. */
  get spareBytes(): number {
    return this.#options.leftBytes() - this.#dueBytes;
  }

  get #dueBytes(): number {
    return this.#options.queuedBytes() + this.#claimedBytes;
  }

  /** A record does not span segments, so the rest of one may go unused. */
  holds(bytes: number): boolean {
    const next = this.#next;
    if (next === undefined) return bytes + this.#marginBytes <= this.spareBytes;
    return bytes <= this.spareBytes || this.#dueBytes + bytes + this.#marginBytes <= next.bytes;
  }

  /** Returns what gives the claim up, or undefined for a small write. If the disk is full, the log is exhausted until then. */
  claim(bytes: number): Eventual<Cancel | undefined> {
    if (bytes * unclaimedWritesMax <= this.#marginBytes) return undefined;
    if (this.holds(bytes)) {
      this.#claimedBytes += bytes;
      return () => void (this.#claimedBytes -= bytes);
    }
    return this.grow(bytes).then((hasRoom) => {
      if (hasRoom) return this.claim(bytes);
      this.#unmetCount++;
      return () => {
        this.#unmetCount--;
      };
    });
  }

  /** Takes from the disk what so many more bytes need. False if it is full; otherwise ask `holds` again, since others may have been quicker. */
  async grow(bytes: number): Promise<boolean> {
    while (this.#task !== undefined) await this.#hurried();
    if (this.holds(bytes)) return true;
    if (this.#isShort || this.#isClosed) return false;
    const margins = Math.ceil((this.#dueBytes + bytes) / this.#marginBytes) + 1;
    return this.#run(fits(this.#allocate(Math.max(margins, 2) * this.#marginBytes)));
  }

  /** Begins to reserve this segment, and keeps trying while the disk is full. */
  reserve(number: number): void {
    assert(this.#task === undefined && this.#next === undefined, "a segment is reserved already");
    this.#nextNumber = number;
    void this.#run(this.#reserve());
  }

  /** Hands the next segment to `begin`, and reserves the one after it. False if the disk had no room for it. */
  async advance(begin: (segment: HeldSegment) => Promise<void>): Promise<boolean> {
    while (this.#task !== undefined) await this.#hurried();
    const next = this.#next;
    if (next === undefined) return false;
    const begun = begin(next);
    const reserveLater = (): Promise<void> => {
      this.#next = undefined;
      this.#nextNumber++;
      return this.#reserve();
    };
    // The caller hears of a failure.
    void this.#run(begun.then(reserveLater, () => {}));
    await begun;
    return true;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    while (this.#task !== undefined) await this.#hurried();
    this.#cancelRetry?.();
    await this.#next?.file.close();
  }

  #hurried(): Promise<void> | undefined {
    this.#isAwaited = true;
    return this.#task;
  }

  #run<Result>(task: Promise<Result>): Promise<Result> {
    this.#isAwaited = false;
    this.#task = task.then(
      () => void (this.#task = undefined),
      (error: unknown) =>
        this.#options.runtime.fatal("no new segment for the write-ahead log", error),
    );
    return task;
  }

  async #reserve(): Promise<void> {
    const { runtime, segmentBytes } = this.#options;
    // An attempt on a full disk holds its last bytes, which a flush may need.
    const rest = () => (this.#isAwaited || this.#isShort ? undefined : runtime.clock.sleep(restMs));
    this.#isShort = !(await fits(this.#allocate(segmentBytes, rest)));
    if (!this.#isShort || this.#isClosed) return;
    for (const handler of this.#shortHandlers) handler();
    this.#cancelRetry = runtime.clock.after(retryMs, () => this.reserve(this.#nextNumber));
  }

  async #allocate(bytes: number, rest?: () => Promise<void> | undefined): Promise<void> {
    const { disk, directory } = this.#options;
    const path = segmentPath(directory, this.#nextNumber);
    await this.#next?.file.allocate(bytes);
    const file = this.#next?.file ?? (await reserveSegment(disk, directory, path, bytes, rest));
    this.#next = { file, bytes };
  }
}
