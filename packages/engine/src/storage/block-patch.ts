import { assert } from "#base/assert.ts";
import { keyOf } from "#base/bytes.ts";
import { isBefore } from "#base/hlc.ts";
import type { Piece } from "./block-columns.ts";
import { BlockKeys } from "./block-keys.ts";
import { halvesOf, isAbove, type TimestampHalves } from "./deleted-runs.ts";
import { addWritten, hasKeysIn, type KeptBlock, type KeptColumn } from "./kept-blocks.ts";
import type { ScanResult, ScanSnapshot, StoreReader } from "./store-reader.ts";

const patchedBytesMax = 256 * 1024;

export interface ChangedRow {
  readonly name: string;
  readonly key: Uint8Array;
  /** Undefined: there is no such row. */
  readonly value: Uint8Array | undefined;
}

interface Changes {
  /** In key order. */
  readonly rows: readonly ChangedRow[];
  /** The block's changed keys, and its latest time, once it has these rows. */
  readonly left: ReadonlySet<string>;
  readonly newest: TimestampHalves;
}

/** Reads the rows in which a block may differ from the snapshot. Undefined if they are too many or too long. */
export function readChanges(
  reader: StoreReader,
  block: KeptBlock,
  { timestamp, uncertaintyLimit }: ScanSnapshot,
): Changes | Pick<ScanResult, "uncertain"> | undefined {
  const { start, end } = block;
  if (block.changed.size === 0 && !reader.layers.some((layer) => hasKeysIn(layer, start, end))) {
    return { rows: [], left: block.changed, newest: block.newest };
  }
  const unflushed = new Set<string>();
  if (!reader.layers.every((layer) => addWritten(unflushed, block, layer))) return undefined;
  const names = [...block.changed]
    .filter((name) => !unflushed.has(name))
    .concat(...unflushed)
    .sort();
  const rows: ChangedRow[] = [];
  const left = new Set(block.changed);
  let { newest } = block;
  let bytes = block.patchedBytes;
  for (const name of names) {
    const key = keyOf(name);
    const version = reader.newest(key);
    let value = version?.value;
    if (version !== undefined && isBefore(timestamp, version.timestamp)) {
      const read = reader.read(key, timestamp, uncertaintyLimit ?? timestamp);
      if (read.uncertain !== undefined) return { uncertain: { key, timestamp: read.uncertain } };
      ({ value } = read);
    } else if (!unflushed.has(name)) {
      left.delete(name);
      const written = version && halvesOf(version.timestamp);
      if (written !== undefined && isAbove(written, newest)) newest = written;
    }
    if ((bytes += value?.length ?? 0) > patchedBytesMax) return undefined;
    rows.push({ name, key, value });
  }
  return { rows, left, newest };
}

/** The block with these rows in place of those with their keys, in those of the named columns that it has. These are copies, since running scans have the others. */
export function patched(
  block: KeptBlock,
  rows: readonly ChangedRow[],
  names: readonly string[],
  scope: "alone" | "withOthers" = "alone",
): KeptBlock {
  if (rows.length === 0) return block;
  assert(block.keys !== undefined, "a block without keys is patched");
  const patchedBytes = rows.reduce(
    (sum, { value }) => sum + (value?.length ?? 0),
    block.patchedBytes,
  );
  const patch = new BlockPatch(block.keys, rows);
  const columns = new Map<string, KeptColumn>();
  for (const [name, column] of block.columns) {
    const isNamed = names.includes(name);
    try {
      if (isNamed || scope === "withOthers") columns.set(name, patch.column(column));
    } catch (error) {
      // Its extractor may be of a schema that was rolled back, which later rows do not fit. Whoever still wants it reads it anew.
      if (isNamed) throw error;
    }
  }
  return { ...block, rowCount: patch.rowCount, keys: patch.keys(), columns, patchedBytes };
}

export function keptColumn({ columns }: KeptBlock, name: string): KeptColumn {
  const column = columns.get(name);
  assert(column !== undefined, "a column was not made");
  return column;
}

class BlockPatch {
  readonly rowCount: number;
  readonly #keys: BlockKeys;
  readonly #rows: readonly ChangedRow[];
  readonly #pieces: Piece[] = [];
  readonly #hasSameKeys: boolean = true;

  /** The rows are in key order. */
  constructor(keys: BlockKeys, rows: readonly ChangedRow[]) {
    this.#keys = keys;
    this.#rows = rows;
    let old = 0;
    let fresh = 0;
    for (const { name, value } of rows) {
      const at = keys.from(name);
      const isThere = keys.isAt(at, name);
      if (at > old) this.#pieces.push({ source: "old", from: old, to: at });
      old = isThere ? at + 1 : at;
      if (value !== undefined) this.#pieces.push({ source: "fresh", from: fresh, to: ++fresh });
      if (isThere !== (value !== undefined)) this.#hasSameKeys = false;
    }
    this.#pieces.push({ source: "old", from: old, to: keys.count });
    this.rowCount = this.#pieces.reduce((count, { from, to }) => count + to - from, 0);
  }

  keys(): BlockKeys {
    if (this.#hasSameKeys) return this.#keys;
    const fresh = BlockKeys.of(this.#rows.flatMap(({ name, value }) => (value ? name : [])));
    return BlockKeys.spliced({
      old: this.#keys,
      fresh,
      pieces: this.#pieces,
      rowCount: this.rowCount,
    });
  }

  column({ column: old, extractor, place }: KeptColumn): KeptColumn {
    const builder = extractor.begin([place]);
    for (const { key, value } of this.#rows) if (value) builder.add(key, value, 0, value.length);
    const [fresh] = builder.finish();
    assert(fresh !== undefined, "an extractor makes all columns that it began");
    const splice = { old, fresh, pieces: this.#pieces, rowCount: this.rowCount };
    return { column: extractor.splice(place, splice), extractor, place };
  }
}
