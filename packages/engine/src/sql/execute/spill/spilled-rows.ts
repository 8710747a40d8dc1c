import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { SqlError } from "#base/errors.ts";
import type { Row } from "#sql/types/datum.ts";
import type { SpillFile } from "#runtime/spill-space.ts";
import { writeSpilledRow } from "#sql/types/spilled-datum.ts";

/** Rows are written and read in blocks of about this size, each of one row at least. */
const blockBytes = 32 * 1024;

type Block =
  | Uint8Array
  | { readonly file: SpillFile; readonly offset: number; readonly length: number };

/**
 * A list of rows as bytes, in blocks. These are in memory until they are moved to a spill file, which may hold others
 * beside them.
 */
export class SpilledRows {
  readonly #blocks: Block[] = [];
  #writer: ByteWriter | undefined;
  #movedCount = 0;

  get blockCount(): number {
    return this.#blocks.length;
  }

  /** Whether the block is full: `endBlock` before more rows are added. */
  add(row: Row): boolean {
    const writer = (this.#writer ??= new ByteWriter(1_024));
    writeSpilledRow(writer, row);
    return writer.length >= blockBytes;
  }

  /** Returns its length. `isLast`: no rows will follow. */
  endBlock(isLast = false): number {
    const writer = this.#writer;
    if (isLast) this.#writer = undefined;
    if (writer === undefined || writer.length === 0) return 0;
    const block = Buffer.from(writer.view());
    writer.reset();
    this.#blocks.push(block);
    return block.length;
  }

  /** Writes the blocks that have ended and are still in memory. */
  async moveTo(file: SpillFile): Promise<void> {
    for (; this.#movedCount < this.#blocks.length; this.#movedCount++) {
      const block = this.#blocks[this.#movedCount];
      if (!(block instanceof Uint8Array)) continue;
      const offset = await file.append(block);
      this.#blocks[this.#movedCount] = { file, offset, length: block.length };
    }
  }

  /** For `readSpilledRow`; undefined after the last block. */
  async readBlock(at: number): Promise<ByteReader | undefined> {
    const block = this.#blocks[at];
    if (block === undefined || block instanceof Uint8Array) return block && new ByteReader(block);
    const bytes = await block.file.read(block.offset, block.length);
    if (bytes.length < block.length) {
      throw new SqlError("io_error", "a temporary file of the statement is cut off");
    }
    return new ByteReader(bytes);
  }
}
