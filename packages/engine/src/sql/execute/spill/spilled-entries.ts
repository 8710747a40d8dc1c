import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import type { Pacer } from "#sql/execute/pacer.ts";
import type { StoredEntry } from "#sql/execute/row-codec.ts";
import type { SpillFile } from "#runtime/spill-space.ts";

/** A merge has one block of each run in memory, and sorts them in one go. */
const blockBytes = 64 * 1024;

/** Entries in the order of their keys, some at a time; never none. */
export type EntryBlocks = Iterator<StoredEntry[], void> | AsyncIterator<StoredEntry[], void>;

/** Writes sorted entries to the file. What is returned reads them, once. */
export async function spillEntries(
  entries: Iterable<StoredEntry>,
  file: SpillFile,
  pacer: Pick<Pacer, "pace">,
): Promise<EntryBlocks> {
  const places: { readonly offset: number; readonly length: number }[] = [];
  const writer = new ByteWriter(2 * blockBytes);
  for (const block of blocksOf(entries)) {
    writer.reset();
    for (const { key, value, isUnique } of block) writer.bytes(key).bytes(value).boolean(isUnique);
    places.push({ offset: await file.append(writer.view()), length: writer.length });
    await pacer.pace();
  }
  return (async function* () {
    for (const { offset, length } of places) yield decode(await file.read(offset, length), length);
  })();
}

function decode(bytes: Uint8Array, length: number): StoredEntry[] {
  if (bytes.length < length) {
    throw new SqlError("io_error", "a temporary file of the statement is cut off");
  }
  const reader = new ByteReader(bytes);
  const entries: StoredEntry[] = [];
  while (!reader.isAtEnd) {
    entries.push({ key: reader.bytes(), value: reader.bytes(), isUnique: reader.boolean() });
  }
  return entries;
}

export function* blocksOf(entries: Iterable<StoredEntry>): Generator<StoredEntry[], void> {
  let block: StoredEntry[] = [];
  let bytes = 0;
  for (const entry of entries) {
    block.push(entry);
    bytes += entry.key.length + entry.value.length;
    if (bytes < blockBytes) continue;
    yield block;
    [block, bytes] = [[], 0];
  }
  if (block.length > 0) yield block;
}

/** All in one order. No run has anything left that lies below the least of the last keys of their present blocks. */
export async function* mergeEntries(runs: readonly EntryBlocks[]): AsyncGenerator<StoredEntry[]> {
  let open = runs.map((run) => ({ run, block: [] as StoredEntry[] }));
  for (;;) {
    for (const each of open) {
      if (each.block.length === 0) each.block = (await each.run.next()).value ?? [];
    }
    open = open.filter(({ block }) => block.length > 0);
    const [limit] = open.flatMap(({ block }) => block.slice(-1)).sort(byKey);
    if (limit === undefined) return;
    const parts = open.map(({ block }) => block.splice(0, countUpTo(block, limit)));
    const [only = []] = parts;
    // The sort finds the parts in order, and only merges them.
    yield parts.length === 1 ? only : ([] as StoredEntry[]).concat(...parts).sort(byKey);
  }
}

function byKey(one: StoredEntry, other: StoredEntry): number {
  return compareBytes(one.key, other.key);
}

function countUpTo(block: readonly StoredEntry[], limit: StoredEntry): number {
  let [low, high] = [0, block.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (byKey(block[middle] ?? limit, limit) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
