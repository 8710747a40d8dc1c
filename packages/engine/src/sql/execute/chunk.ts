import { assert } from "#base/assert.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { equalBytes, pooledCopy } from "#base/bytes.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import type { EncodedWrites } from "#kv/api.ts";
import { WritesCollector } from "#kv/writes-collector.ts";
import type { Row } from "#sql/types/datum.ts";
import type { HeldEntries } from "./held-entries.ts";
import type { EntryWriters, IndexCodec, StoredRow } from "./row-codec.ts";
import type { StatementRun } from "./statement-run.ts";
import type { StoredKeys, TableWriter } from "./table-writer.ts";
import { TakenKey } from "./taken-key.ts";

/** So that a chunk like the one before needs no more memory on its way. */
const spareBytes = 16 * 1024;

/** What the chunks of one bulk insert have in common. */
export interface ChunkTarget {
  readonly run: StatementRun;
  readonly writer: TableWriter;
  readonly held: HeldEntries;
}

/** The writes of a chunk to one index. */
interface IndexWrites {
  readonly writes: WritesCollector;
  /** For each write, how many rows of the statement came before its own. */
  readonly rowNumbers: number[];
  /** The rows of the unique entries of a secondary index, by the entries' places. An error names their values. */
  readonly owners: Map<number, StoredRow>;
}

/**
 * Rows of a bulk insert that go to their ranges together. Keys that come out of order are held back instead.
 *
 * - A key is copied when it comes, so that its row's objects are gone before the next collection of garbage.
 * - Only unique keys can be refused. Where a second row has the same primary key, its equal entries are held back.
 */
export class Chunk {
  readonly #target: ChunkTarget;
  readonly #byIndex = new Map<IndexCodec, IndexWrites>();
  /** Of the chunk before, by index. */
  readonly #bytesExpected: ReadonlyMap<IndexCodec, number>;
  /** Rows of the statement before this chunk. */
  readonly #rowsBefore: number;
  /** For a row and for one of its entries at a time. All chunks of an insert have the same. */
  readonly #writers: { readonly row: EntryWriters; readonly entry: EntryWriters };
  rowCount = 0;
  /** Of its rows' keys and values, whether they are held back or not. */
  bytes = 0;

  constructor(target: ChunkTarget, before?: Chunk) {
    this.#target = target;
    const indexes = before === undefined ? [] : [...before.#byIndex];
    this.#bytesExpected = new Map(indexes.map(([codec, { writes }]) => [codec, writes.bytes]));
    this.#rowsBefore = before === undefined ? 0 : before.#rowsBefore + before.rowCount;
    this.#writers =
      before === undefined ? { row: newWriters(), entry: newWriters() } : before.#writers;
  }

  add({ primary, entries, terms }: StoredKeys): void {
    this.#add(this.#target.writer.codec.primary, primary, primary);
    for (const entry of entries)
      this.#add(entry.codec, entry, entry.isUnique ? primary : undefined);
    for (const term of terms) this.#add(term.codec, term, undefined);
    this.rowCount++;
  }

  /** The same for a row that `TableWriter.isPlain`. It is encoded here, without a buffer for any of its keys and values. */
  addPlain(row: Row): void {
    const { run, writer } = this.#target;
    const { codec } = writer;
    const writers = this.#writers;
    codec.writeRow(row, writers.row);
    const primary = { key: codec.primary.lend(writers.row.key), value: writers.row.value.lend() };
    this.#add(codec.primary, primary, primary);
    let owner: StoredRow | undefined;
    for (const index of codec.secondary) {
      const values = index.valuesOf(row, run);
      if (values === undefined) continue;
      const { key, value, isUnique } = codec.writeEntry(index, values, primary.key, writers.entry);
      if (isUnique) owner ??= { key: copyOf(primary.key), value: copyOf(primary.value) };
      this.#add(index, { key: index.lend(key), value: value.lend() }, isUnique ? owner : undefined);
    }
    this.rowCount++;
  }

  /** Resolves to the number of keys when the ranges have them. Throws TakenKey for one that exists. */
  async lay(): Promise<number> {
    const groups: EncodedWrites[] = [];
    for (const { writes } of this.#byIndex.values()) {
      const sorted = writes.sorted();
      if ("duplicate" in sorted) throw this.#taken(sorted.duplicate);
      groups.push(sorted);
    }
    const written = await this.#target.run.transaction.writeAhead(groups);
    if (written.kind === "keyExists") throw this.#taken(written.key);
    return groups.reduce((sum, { length }) => sum + length, 0);
  }

  /** `owner`: the entry's row, if no other may have its key. */
  #add(codec: IndexCodec, entry: StoredRow, owner: StoredRow | undefined): void {
    const number = this.#rowsBefore + this.rowCount;
    this.bytes += entry.key.length + entry.value.length;
    if (this.#target.held.takes(codec, entry, number, owner)) return;
    const { writes, rowNumbers, owners } = this.#writesTo(codec);
    if (owner !== undefined && owner !== entry) owners.set(writes.count, owner);
    writes.add(entry, owner !== undefined);
    rowNumbers.push(number);
  }

  #writesTo(codec: IndexCodec): IndexWrites {
    let index = this.#byIndex.get(codec);
    if (index === undefined) {
      const writes = new WritesCollector((this.#bytesExpected.get(codec) ?? 0) + spareBytes);
      this.#byIndex.set(codec, (index = { writes, rowNumbers: [], owners: new Map() }));
    }
    return index;
  }

  /** For the last row that has the key. */
  #taken(key: Uint8Array): TakenKey {
    for (const [codec, { writes, rowNumbers, owners }] of this.#byIndex) {
      const list = writes.list();
      const at = list.findLastIndex((write) => equalBytes(write.key, key));
      const [write, number] = [list[at], rowNumbers[at]];
      if (write === undefined || number === undefined) continue;
      assert(write.mustBeAbsent, "an entry that need not be unique is said to exist");
      return new TakenKey(codec, { row: owners.get(at) ?? write, number });
    }
    assert(false, "a key is said to exist that no row has");
  }
}

function newWriters(): EntryWriters {
  return { key: new KeyWriter(), value: new ByteWriter(256) };
}

function copyOf(bytes: Uint8Array): Uint8Array {
  return pooledCopy(bytes, bytes.length);
}
