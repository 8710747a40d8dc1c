import { assert } from "#base/assert.ts";
import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes, equalBytes } from "#base/bytes.ts";
import { getBucket } from "#base/key-bucket.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import type { EncodedWrites } from "#kv/api.ts";
import { EntrySorter } from "#kv/entry-sorter.ts";
import { fillWritesOf } from "#kv/fill-builder.ts";
import { inSteps } from "./pacer.ts";
import type { IndexCodec, StoredEntry, StoredRow } from "./row-codec.ts";
import { isWantOfRoom, type SpillFile } from "#runtime/spill-space.ts";
import { blocksOf, mergeEntries, spillEntries, type EntryBlocks } from "./spill/spilled-entries.ts";
import type { StatementRun } from "./statement-run.ts";
import type { TableWriter } from "./table-writer.ts";
import { TakenKey, type NumberedRow } from "./taken-key.ts";

/** Of the statement's memory. */
const shareMax = 0.25;
/** So many times the memory may be moved to the disk before the entries have to go. */
const spillsMax = 64;
/** A longer row costs more to copy than its unique keys cost as single intents. */
const rowBytesMax = 2_048;
/**
 * An index counts as ascending while no more than this share of its keys comes too late. Each of these cuts a run that has gone, and
 * costs the replicas as much as it does to hold some hundred keys back.
 */
const lateShareMax = 0.002;

/** The keys of one index. */
class HeldIndex {
  entries = new EntrySorter();
  spilled: EntryBlocks[] = [];
  readonly #codec: IndexCodec;
  /** The greatest key that was not held, in each bucket. */
  readonly #lastKeys: (KeyWriter | undefined)[] = [];
  #count = 0;
  #lateCount = 0;

  constructor(codec: IndexCodec) {
    this.#codec = codec;
  }

  /** Whether the key lies behind all that have gone, as most did. */
  takesTurn(key: Uint8Array): boolean {
    const { buckets, prefix } = this.#codec;
    const bucket = buckets === 0 ? 0 : getBucket(key, prefix.length);
    const last = (this.#lastKeys[bucket] ??= new KeyWriter());
    const wasAscending = this.#lateCount <= lateShareMax * this.#count++;
    const isNext = wasAscending && compareBytes(key, last.lend()) > 0;
    if (isNext) last.reset(key);
    else this.#lateCount++;
    return isNext;
  }
}

/** Writes in key order, and the error for one whose key is taken. */
export interface HeldPart {
  readonly writes: EncodedWrites;
  readonly violation: (key: Uint8Array) => TakenKey;
}

/**
 * The keys of a bulk insert that come out of order: it holds them back, and sends them sorted. Intents cost a tenth as
 * much where no earlier ones lie between them. What does not fit into memory waits in a temporary file.
 *
 * - A unique entry is held with its row and the row's number, which the error for a duplicate names.
 * - Indexes go in the order that they have in a row. Equal entries that need not be unique are of rows with the same
 *   primary key, so its error comes first.
 */
export class HeldEntries {
  readonly #run: StatementRun;
  readonly #writer: TableWriter;
  readonly #byIndex = new Map<IndexCodec, HeldIndex>();
  readonly #packer = new ByteWriter();
  #bytes = 0;
  #file: SpillFile | undefined;
  #spills = 0;

  constructor(run: StatementRun, writer: TableWriter) {
    this.#run = run;
    this.#writer = writer;
  }

  /** They have to be spilled or to go before more are held. */
  get isFull(): boolean {
    const { memory } = this.#run;
    const isCrowded = [...this.#byIndex.values()].some(({ entries }) => entries.isFull);
    return (
      isCrowded || this.#bytes >= memory.bytesMax * shareMax || memory.shouldSpill(this.#bytes)
    );
  }

  /** Copies the entry if it has to wait; false if it is to go now. `owner`: its row, if the entry is unique. */
  takes(
    codec: IndexCodec,
    entry: StoredRow,
    rowNumber: number,
    owner: StoredRow | undefined,
  ): boolean {
    const index = this.#indexOf(codec);
    const isUnique = owner !== undefined;
    if (index.takesTurn(entry.key) || (isUnique && owner.value.length > rowBytesMax)) return false;
    const before = index.entries.bytes;
    const value = isUnique ? this.#pack(entry, owner, rowNumber) : entry.value;
    index.entries.add({ key: entry.key, value, isUnique });
    this.#bytes += index.entries.bytes - before;
    this.#run.memory.grow(index.entries.bytes - before);
    return true;
  }

  /** Moves what is in memory to the disk. False if there is no room. */
  async spill(): Promise<boolean> {
    const { spill, pacer } = this.#run;
    if (spill?.isOpen !== true || this.#spills++ >= spillsMax) return false;
    try {
      this.#file ??= await spill.createFile();
      for (const index of this.#byIndex.values()) {
        index.spilled.push(await spillEntries(await this.#sorted(index), this.#file, pacer));
        this.#forget(index);
      }
      return true;
    } catch (error) {
      if (isWantOfRoom(error)) return false;
      throw error;
    }
  }

  /** Gives all of them away, index by index, in parts of the size that `limits` has at the time. */
  *indexes(
    limits: () => { readonly count: number; readonly bytes: number },
  ): Generator<AsyncIterable<HeldPart>> {
    for (const [codec, index] of this.#byIndex) yield this.#parts(codec, index, limits);
  }

  /** Removes the temporary file. More may be held afterwards. */
  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    this.#spills = 0;
    await file?.close();
  }

  async *#parts(
    codec: IndexCodec,
    index: HeldIndex,
    limits: () => { readonly count: number; readonly bytes: number },
  ): AsyncGenerator<HeldPart> {
    const runs = [...index.spilled.splice(0), blocksOf(await this.#sorted(index))];
    let part: StoredEntry[] = [];
    let last: StoredEntry | undefined;
    let bytes = 0;
    let most = limits();
    for await (const block of mergeEntries(runs)) {
      for (const entry of block) {
        if (last !== undefined && equalBytes(last.key, entry.key)) {
          const later = unpack(last).number > unpack(entry).number ? last : entry;
          throw await this.#writer.violationAt(new TakenKey(codec, unpack(later)), this.#run);
        }
        last = entry;
        part.push(entry);
        bytes += entry.key.length + entry.value.length;
        if (part.length < most.count && bytes < most.bytes) continue;
        yield this.#partOf(codec, part);
        [part, bytes, most] = [[], 0, limits()];
      }
    }
    if (part.length > 0) yield this.#partOf(codec, part);
    this.#forget(index);
  }

  #partOf(codec: IndexCodec, entries: readonly StoredEntry[]): HeldPart {
    return {
      writes: fillWritesOf(
        entries.map(({ key, value, isUnique }) => ({
          key,
          value: isUnique ? new ByteReader(value).bytes() : value,
          isUnique,
        })),
      ),
      violation: (taken) => {
        const entry = entries.find(({ key }) => equalBytes(key, taken));
        assert(entry !== undefined, "a key is said to exist that was not sent");
        return new TakenKey(codec, unpack(entry));
      },
    };
  }

  /** value ‖ the row's number ‖ the row's key and value, unless the entry is the row */
  #pack(entry: StoredRow, row: StoredRow, number: number): Uint8Array {
    const packer = this.#packer.reset().bytes(entry.value).varint(number);
    return (entry === row ? packer : packer.bytes(row.key).bytes(row.value)).view();
  }

  #indexOf(codec: IndexCodec): HeldIndex {
    let index = this.#byIndex.get(codec);
    if (index === undefined) this.#byIndex.set(codec, (index = new HeldIndex(codec)));
    return index;
  }

  async #sorted({ entries }: HeldIndex): Promise<Iterable<StoredEntry>> {
    return entries.inOrder(await inSteps(entries.sort(), this.#run.pacer));
  }

  #forget(index: HeldIndex): void {
    this.#bytes -= index.entries.bytes;
    this.#run.memory.shrink(index.entries.bytes);
    index.entries = new EntrySorter();
  }
}

function unpack({ key, value, isUnique }: StoredEntry): NumberedRow {
  assert(isUnique, "an entry that need not be unique is said to exist");
  const reader = new ByteReader(value);
  const own = reader.bytes();
  const number = reader.varint();
  const row = reader.isAtEnd ? { key, value: own } : { key: reader.bytes(), value: reader.bytes() };
  return { row, number };
}
