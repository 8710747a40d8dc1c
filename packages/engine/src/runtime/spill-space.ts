import { assert } from "#base/assert.ts";
import { isSqlError, SqlError } from "#base/errors.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { Disk, DiskFile } from "./ports.ts";

/** Below the data folder. Only the node's own user may read it, as all of that folder. */
const folder = "temporary";

/** The node's own writes keep this many times the reserve below which they are refused. */
const reservesLeft = 4;

interface SpillSpaceOptions {
  readonly disk: Disk;
  readonly knobs: Pick<KnobValues, "spillBytesMax" | "diskReserveBytes">;
  /** On the disk, for everybody; not older than some seconds. */
  readonly freeBytes: () => number;
}

/**
 * Where the statements of a node keep rows for which they have no memory, and its transactions their writes. A file goes with its
 * operator or transaction. What a killed node has left is removed at the next start.
 */
export class SpillSpace {
  readonly #options: SpillSpaceOptions;
  #bytes = 0;
  #filesMade = 0;

  private constructor(options: SpillSpaceOptions) {
    this.#options = options;
  }

  static async open(options: SpillSpaceOptions): Promise<SpillSpace> {
    const { disk } = options;
    // The folder may be a volume of its own, with a `lost+found`.
    const leftBehind = (await disk.list(folder)).filter((name) => /^\d+$/.test(name));
    for (const name of leftBehind) await disk.remove(`${folder}/${name}`);
    return new SpillSpace(options);
  }

  /** Of all files together. */
  get bytes(): number {
    return this.#bytes;
  }

  /** False where operators have to do with memory alone. */
  get isOpen(): boolean {
    return this.#options.knobs.spillBytesMax > 0;
  }

  async createFile(): Promise<SpillFile> {
    const path = `${folder}/${++this.#filesMade}`;
    const { disk } = this.#options;
    // Not at the start, which a full disk must not prevent.
    await disk.makeDirectory(folder);
    return new SpillFile(await disk.open(path, "create"), {
      take: (bytes) => this.#take(bytes),
      remove: async (bytes) => {
        this.#bytes -= bytes;
        await disk.remove(path);
      },
    });
  }

  #take(bytes: number): void {
    const { knobs, freeBytes } = this.#options;
    if (this.#bytes + bytes > knobs.spillBytesMax) {
      throw new SqlError(
        "configuration_limit_exceeded",
        "temporary files exceed the limit of the node",
        {
          detail: `All statements of this node together may keep ${knobs.spillBytesMax} bytes in temporary files.`,
          hint: "Read or write fewer rows at a time, or raise HOLO_FUSION_SPILL_BYTES_MAX.",
        },
      );
    }
    if (freeBytes() - bytes < knobs.diskReserveBytes * reservesLeft) {
      throw new SqlError("disk_full", "no room on the disk for temporary files", {
        hint: "Read or write fewer rows at a time, or make room on the disk of this node.",
      });
    }
    this.#bytes += bytes;
  }
}

interface FileRoom {
  /** Throws where there is no room for so much more. */
  readonly take: (bytes: number) => void;
  readonly remove: (bytes: number) => Promise<void>;
}

/** Bytes that are written behind one another, and read in any order. Nothing of it has to survive the process. */
export class SpillFile {
  readonly #file: DiskFile;
  readonly #room: FileRoom;
  #length = 0;
  #isClosed = false;

  constructor(file: DiskFile, room: FileRoom) {
    this.#file = file;
    this.#room = room;
  }

  /** Resolves to where they are. They must not change until then. */
  async append(bytes: Uint8Array): Promise<number> {
    this.#room.take(bytes.length);
    const offset = this.#length;
    this.#length += bytes.length;
    await this.#file.write(offset, [bytes]);
    return offset;
  }

  read(offset: number, length: number): Promise<Uint8Array> {
    return this.#file.read(offset, length);
  }

  readNow(offset: number, length: number): Uint8Array {
    // Its descriptor may be another file's by now.
    assert(!this.#isClosed, "a temporary file is read after its removal");
    return this.#file.readNow(offset, length);
  }

  /** Removes the file. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#file.close();
    await this.#room.remove(this.#length);
  }
}

/** Whether a temporary file could not grow, for the node's limit or the disk's. */
export function isWantOfRoom(error: unknown): boolean {
  const condition = isSqlError(error) ? error.condition : undefined;
  return condition === "disk_full" || condition === "configuration_limit_exceeded";
}
