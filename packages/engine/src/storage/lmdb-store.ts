import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type { Disk, DiskFile, Runtime } from "#runtime/ports.ts";
import { DataFolderError } from "./data-folder-error.ts";
import { LmdbCopy } from "./lmdb-copy.ts";
import { LmdbEnvironment } from "./lmdb-environment.ts";
import { checkLmdbFile } from "./lmdb-file.ts";
import type {
  OrderedBatch,
  OrderedRange,
  OrderedReader,
  OrderedStore,
  StoreSpace,
  TableName,
} from "./ordered-store.ts";

export const storeFileName = "store.mdb";
/** The file that compaction writes. If it exists at the start, compaction was interrupted. */
const copyName = "store.mdb.compact";

/**
 * An OrderedStore in one LMDB file, `store.mdb` in the data folder.
 *
 * - Commits are durable. lmdb writes on its own thread; only filling the batch uses this one.
 * - A commit without enough space changes nothing and rejects with `disk_full`. Any other failure ends the
 *   node: after an I/O error on its header, LMDB does not even serve reads.
 */
export class LmdbStore implements OrderedStore {
  readonly #disk: Disk;
  readonly #runtime: Pick<Runtime, "fatal">;
  #environment: LmdbEnvironment;
  #file: DiskFile;
  /** Settles when all that was asked for so far is done. Never rejects. */
  #work: Promise<void> = Promise.resolve();
  #closed: Promise<void> | undefined;
  /** While the store is being compacted. */
  #copy: LmdbCopy | undefined;

  private constructor(
    disk: Disk,
    runtime: Pick<Runtime, "fatal">,
    opened: { readonly environment: LmdbEnvironment; readonly file: DiskFile },
  ) {
    this.#disk = disk;
    this.#runtime = runtime;
    this.#environment = opened.environment;
    this.#file = opened.file;
  }

  /** Throws DataFolderError when the file is not LMDB's or cannot be read. */
  static async open(disk: Disk, runtime: Pick<Runtime, "fatal">): Promise<LmdbStore> {
    await checkLmdbFile(disk, storeFileName);
    for (const name of [copyName, `${copyName}-lock`]) await disk.remove(name);
    const path = `${disk.root}/${storeFileName}`;
    let environment: LmdbEnvironment;
    try {
      environment = new LmdbEnvironment(path);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      throw new DataFolderError(`${path} cannot be opened: ${reason}`, { cause: error });
    }
    const file = await disk.open(storeFileName, "existing");
    return new LmdbStore(disk, runtime, { environment, file });
  }

  get(table: TableName, key: Uint8Array): Buffer | undefined {
    return this.#environment.get(table, key);
  }

  scan(
    table: TableName,
    range: OrderedRange,
    visit: (key: Buffer, value: Buffer) => boolean,
  ): void {
    this.#environment.scan(table, range, visit);
  }

  openView(): OrderedReader & { close(): void } {
    return this.#environment.openView();
  }

  write(fill: (batch: OrderedBatch) => void): Promise<void> {
    return this.#inTurn(() => this.#commit(fill));
  }

  async space(): Promise<StoreSpace> {
    const { usedBytes, endBytes } = this.#environment.pages();
    const fileBytes = Math.max(await this.#file.size(), endBytes);
    return { fileBytes, freeBytes: fileBytes - usedBytes };
  }

  async hold(bytes: number): Promise<void> {
    const { endBytes } = this.#environment.pages();
    let fileBytes = await this.#file.size();
    if (fileBytes >= endBytes + bytes / 2) return;
    while (fileBytes < endBytes + bytes) {
      const nextBytes = Math.min(fileBytes + holdStepBytes, endBytes + bytes);
      // In turn with the commits: LMDB may be about to write to the same place.
      await this.#inTurn(() => this.#file.allocate(nextBytes));
      fileBytes = nextBytes;
    }
  }

  /**
   * Copies the store to a new file without free pages, and continues with that, so the disk gets the unused
   * space back. Reads and writes continue meanwhile. One call at a time.
   *
   * The new file is complete and synced before it gets the old one's name, and nothing is written between its
   * last part and the sync of that name. So after a crash, either file is there, with the same content.
   */
  async compact(): Promise<{ readonly bytesBefore: number; readonly bytesAfter: number }> {
    assert(this.#copy === undefined, "the store is being compacted already");
    const disk = this.#disk;
    const bytesBefore = await this.#file.size();
    const { usedBytes } = this.#environment.pages();
    const { freeBytes } = await disk.space();
    if (freeBytes < usedBytes + copyMarginBytes) {
      throw new SqlError("disk_full", "could not compact the store: there is no room for a copy", {
        detail: `The copy takes ${mebibytes(usedBytes)} MiB; ${mebibytes(freeBytes)} MiB are free.`,
      });
    }
    await this.#removeCopy();
    // Under a name of its own, by which the lock file goes; that of the old one is in use.
    const copy = new LmdbCopy(`${disk.root}/${copyName}`);
    this.#copy = copy;
    try {
      while (!copy.isComplete) await this.#inTurn(() => copy.copySlice(this.#environment));
      return { bytesBefore, bytesAfter: await this.#inTurn(() => this.#moveTo(copy)) };
    } catch (error) {
      await copy.environment.close(Promise.resolve());
      await this.#removeCopy();
      throw new SqlError("io_error", "could not compact the store; it is as it was", {
        cause: error,
      });
    } finally {
      this.#copy = undefined;
    }
  }

  /** Returns the size of the file. */
  async #moveTo({ environment }: LmdbCopy): Promise<number> {
    const disk = this.#disk;
    const file = await disk.open(copyName, "existing");
    await file.sync();
    try {
      await disk.rename(copyName, storeFileName);
      await disk.syncDirectory("");
    } catch (error) {
      // Which of the two a restart would find is not known, so neither may be written to.
      this.#runtime.fatal("the compacted store could not take the place of the old one", error);
    }
    const old = { environment: this.#environment, file: this.#file };
    this.#environment = environment;
    this.#file = file;
    await this.#removeCopy();
    await old.file.close();
    void old.environment.closeAfterViews();
    return file.size();
  }

  async #removeCopy(): Promise<void> {
    await this.#disk.remove(copyName);
    await this.#disk.remove(`${copyName}-lock`);
  }

  /** May be called twice: by the store, and by the code that opened it. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    await this.#environment.close(this.#work);
    await this.#file.close();
  }

  #inTurn<Result>(task: () => Promise<Result>): Promise<Result> {
    const done = this.#work.then(task);
    this.#work = done.then(
      () => {},
      () => {},
    );
    return done;
  }

  async #commit(fill: (batch: OrderedBatch) => void): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const status = await this.#environment.commit(fill);
      if (status === 0) {
        await this.#copy?.follow(fill);
        return;
      }
      const isIoError = status === codes.EIO;
      // A write that reaches the end of the disk half way is an I/O error to LMDB.
      if (isFull(status) || (isIoError && !(await this.#hasRoom()))) {
        throw new SqlError("disk_full", `could not write ${storeFileName}: no space left`);
      }
      // There may be space again. A repeated write is correct, whatever became of the first one.
      if (isIoError && attempt === 1) continue;
      const error = new SqlError("io_error", `could not write ${storeFileName}: ${nameOf(status)}`);
      this.#runtime.fatal("the store could not be written", error);
    }
  }

  /** Checks by writing, because the file system's free space does not show quotas. */
  async #hasRoom(): Promise<boolean> {
    try {
      const file = await this.#disk.open(probeName, "create");
      try {
        await file.allocate(probeBytes);
      } finally {
        await file.close();
      }
      return true;
    } catch {
      return false;
    } finally {
      await this.#disk.remove(probeName);
    }
  }
}

const holdStepBytes = 4 * 2 ** 20;
/** Space for other writes during the copy. */
const copyMarginBytes = 16 * 2 ** 20;
const probeName = "space.probe";
const probeBytes = 2 ** 20;

/** Numbers of Linux, and LMDB's own. */
const codes = {
  EIO: 5,
  ENOSPC: 28,
  EDQUOT: 122,
  MDB_MAP_FULL: -30_792,
  MDB_PANIC: -30_795,
} as const;

function isFull(status: number): boolean {
  return status === codes.ENOSPC || status === codes.EDQUOT || status === codes.MDB_MAP_FULL;
}

function nameOf(status: number): string {
  const known = Object.entries(codes).find(([, code]) => code === status);
  return known === undefined ? `error ${status}` : known[0];
}

function mebibytes(bytes: number): number {
  return Math.ceil(bytes / 2 ** 20);
}
