import { ByteWriter } from "#base/byte-writer.ts";
import { keyString } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import type { Span } from "#base/ids.ts";
import { wholeSpan } from "#base/keys.ts";
import { xxh32 } from "#base/xxh32.ts";
import type { CommitWrite } from "#range/range-requests.ts";
import type { SpillFile, SpillSpace } from "#runtime/spill-space.ts";
import { EncodedPage, type WritePage } from "./encoded-page.ts";
import { KeyFilter, hashKey, type KeyHash } from "./key-filter.ts";
import { MergedWrites, type WriteLayer } from "./write-layer.ts";

/** One key is found by reading a whole block. */
const blockWritesMax = 256;
const blockBytesMax = 16 * 1024;
/** So many go to the file at a time, and others get their turn in between. */
const blocksPerWrite = 12;
/** What a block takes in memory besides its two keys. */
const blockOverheadBytes = 120;
/** A statement mostly reads a table and its indexes side by side. */
const recentBlocksMax = 3;

interface Block {
  /** Keys, as `keyString` has them. */
  readonly first: string;
  readonly last: string;
  readonly offset: number;
  readonly length: number;
  readonly checksum: number;
}

/**
 * A layer of writes in a temporary file, in blocks. Memory has the blocks' places and a filter of the keys: some three bytes for
 * each write. Blocks have checksums, because a changed byte would otherwise be committed.
 *
 * Reads do not wait, since a transaction looks among its own writes in the middle of any other read. They mostly come from the
 * system's cache, as those of the store do.
 */
export class SpilledWrites implements WriteLayer {
  count = 0;
  bytes = 0;
  memoryBytes: number;
  readonly #file: SpillFile;
  readonly #filter: KeyFilter;
  readonly #blocks: Block[] = [];
  /** The one that was read last is the first. */
  #recent: { readonly block: Block; readonly page: EncodedPage }[] = [];

  private constructor(file: SpillFile, countMax: number) {
    this.#file = file;
    this.#filter = new KeyFilter(countMax);
    this.memoryBytes = this.#filter.bytes;
  }

  /** Writes what the layers add up to. `goOn` is called after each wait, and throws to end the work. */
  static async of(
    layers: readonly WriteLayer[],
    space: SpillSpace,
    goOn: () => void,
  ): Promise<SpilledWrites> {
    const countMax = layers.reduce((sum, { count }) => sum + count, 0);
    const spilled = new SpilledWrites(await space.createFile(), countMax);
    try {
      goOn();
      await spilled.#fill(new MergedWrites(layers, wholeSpan), goOn);
      return spilled;
    } catch (error) {
      await spilled.close();
      throw error;
    }
  }

  find(key: Uint8Array, hash: KeyHash): CommitWrite | undefined {
    if (!this.#filter.mayHave(hash)) return undefined;
    const name = keyString(key);
    const block = this.#blocks[this.#placeFrom(name)];
    if (block === undefined || name < block.first) return undefined;
    const page = this.#read(block);
    return page.at(page.writes.run.indexOf(name));
  }

  *pages(span: Span, reverse: boolean): Generator<WritePage, void> {
    const blocks = this.#blocks;
    const start = keyString(span.start);
    const end = span.end && keyString(span.end);
    const from = this.#placeFrom(start);
    let to = end === undefined ? blocks.length : this.#placeFrom(end);
    if (end !== undefined && (blocks[to]?.first ?? end) < end) to++;
    for (let done = 0; done < to - from; done++) {
      const block = blocks[reverse ? to - 1 - done : from + done];
      if (block !== undefined) yield this.#read(block);
    }
  }

  /** Removes the file. */
  close(): Promise<void> {
    this.#recent = [];
    return this.#file.close();
  }

  async #fill(writes: MergedWrites, goOn: () => void): Promise<void> {
    const writer = new ByteWriter(2 * blocksPerWrite * blockBytesMax);
    for (let offset = 0; !writes.isDone; offset += writer.length) {
      writer.reset();
      for (let count = 0; count < blocksPerWrite && !writes.isDone; count++) {
        this.#addBlock(writes.page(blockWritesMax, blockBytesMax), writer, offset);
        if (writer.length >= blocksPerWrite * blockBytesMax) break;
      }
      await this.#file.append(writer.view());
      goOn();
    }
  }

  /** `writerOffset`: where the writer's bytes will lie in the file. */
  #addBlock(page: EncodedPage, writer: ByteWriter, writerOffset: number): void {
    const start = writer.length;
    page.write(writer);
    const { run } = page.writes;
    const { source, first, last } = run;
    for (let at = 0; at < run.count; at++) {
      const keyStart = run.keyStart(at);
      this.#filter.add(hashKey(source, keyStart, keyStart + run.keyLength(at)));
      this.bytes += run.keyLength(at) + run.valueLength(at);
    }
    const checksum = xxh32(writer.view(), start, writer.length, 0);
    const length = writer.length - start;
    this.#blocks.push({ first, last, offset: writerOffset + start, length, checksum });
    this.count += page.length;
    this.memoryBytes += blockOverheadBytes + first.length + last.length;
  }

  /** The first block that ends at or behind the key. */
  #placeFrom(name: string): number {
    let [low, high] = [0, this.#blocks.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#blocks[middle]?.last ?? name) < name) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #read(block: Block): EncodedPage {
    for (const recent of this.#recent) if (recent.block === block) return recent.page;
    const bytes = this.#file.readNow(block.offset, block.length);
    if (bytes.length < block.length || xxh32(bytes, 0, bytes.length, 0) !== block.checksum) {
      throw new SqlError("data_corrupted", "a temporary file of the transaction is damaged", {
        hint: "Nothing of the transaction is stored. Check the disk of this node.",
      });
    }
    const page = EncodedPage.read(bytes);
    // A long value is not worth its memory.
    if (block.length <= 4 * blockBytesMax) {
      this.#recent = [{ block, page }, ...this.#recent.slice(0, recentBlocksMax - 1)];
    }
    return page;
  }
}
