import { compareBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { KeyValue, ScanChunk, ScanOptions } from "#kv/api.ts";

/** Approximate number of rows kept for all searches together. */
const rowsHeldMax = 16_384;
const bytesHeldMax = 16 * 1024 * 1024;
/**
 * The first read is small and each later one larger, so that a statement that stops early, as with LIMIT, has
 * not read much more than it needs.
 */
const rowsFirst = 1_024;
const growth = 4;
const chunkRowsMin = 8;
const chunkBytesMin = 8 * 1024;

const readsAtOnceMax = 64;

export interface MergeOptions {
  /** Where the part of a key begins that is compared. That is one place for all keys of a span. */
  readonly comparedFrom: (key: Uint8Array) => number;
  readonly reverse: boolean;
  /** The number of rows needed, if it is known. */
  readonly rowsWanted: number | undefined;
  readonly scan: (
    span: Span,
    options: Required<Pick<ScanOptions, "rowsMax" | "bytesMax" | "reverse">>,
  ) => Promise<ScanChunk>;
  readonly pace: () => Promise<void> | undefined;
}

interface Entry {
  readonly compared: Uint8Array;
  readonly entry: KeyValue;
}

/** Entries that were read but not returned yet, and the spans still to be read. */
interface Search {
  entries: Entry[];
  spans: readonly Span[];
}

/**
 * Returns the entries of several searches in one order: those in each bucket of a key USING HASH, or those for each value of a list.
 * It reads the searches in parallel, and returns entries up to the position that all of them have reached.
 */
export async function* mergeSearches(
  spansOfEach: readonly (readonly Span[])[],
  options: MergeOptions,
): AsyncGenerator<readonly KeyValue[]> {
  const { reverse, rowsWanted = rowsFirst } = options;
  let searches = spansOfEach.map((spans): Search => ({
    entries: [],
    spans: reverse ? [...spans].reverse() : spans,
  }));
  const bytesMax = Math.max(chunkBytesMin, Math.floor(bytesHeldMax / searches.length));
  const inOrder = (a: Uint8Array, b: Uint8Array): number =>
    reverse ? compareBytes(b, a) : compareBytes(a, b);
  for (let rows = rowsWanted; searches.length > 0; rows *= growth) {
    // Keys fall into searches by chance: with room for more than the share one round mostly does.
    const share = (Math.min(rows, rowsHeldMax) / searches.length) * 1.5;
    const rowsMax = Math.max(chunkRowsMin, Math.ceil(share));
    const low = searches.filter(
      ({ entries, spans }) =>
        spans.length > 0 && entries.length < rowsMax / 2 && bytesOf(entries) < bytesMax / 2,
    );
    for (let at = 0; at < low.length; at += readsAtOnceMax) {
      const some = low.slice(at, at + readsAtOnceMax);
      await Promise.all(some.map((search) => fill(search, { rowsMax, bytesMax }, options)));
      await options.pace();
    }
    const reached = searches
      .filter(({ spans }) => spans.length > 0)
      .map(({ entries }) => entries.at(-1)?.compared ?? emptyKey)
      .reduce<Uint8Array | undefined>(
        (first, last) => (first === undefined || inOrder(last, first) < 0 ? last : first),
        undefined,
      );
    const ready = searches.flatMap((search) => takeUpTo(search, reached, inOrder));
    ready.sort((one, other) => inOrder(one.compared, other.compared));
    searches = searches.filter(({ entries, spans }) => entries.length > 0 || spans.length > 0);
    yield ready.map(({ entry }) => entry);
  }
}

const emptyKey = new Uint8Array(0);

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { entry }) => sum + entry.value.length, 0);
}

/** Reads on until there is an entry, or the search is at its end. */
async function fill(
  search: Search,
  { rowsMax, bytesMax }: { readonly rowsMax: number; readonly bytesMax: number },
  { scan, reverse, comparedFrom }: MergeOptions,
): Promise<void> {
  let isRead = false;
  while (!isRead || search.entries.length === 0) {
    const [span, ...others] = search.spans;
    if (span === undefined) return;
    const { rows, rest } = await scan(span, { rowsMax, bytesMax, reverse });
    search.spans = rest === undefined ? others : [rest, ...others];
    const from = rows[0] && comparedFrom(rows[0].key);
    for (const entry of rows) search.entries.push({ compared: entry.key.subarray(from), entry });
    isRead = true;
  }
}

/** Takes the entries that come no later than this; undefined: all. */
function takeUpTo(
  search: Search,
  reached: Uint8Array | undefined,
  inOrder: (a: Uint8Array, b: Uint8Array) => number,
): readonly Entry[] {
  const { entries } = search;
  const next =
    reached === undefined
      ? -1
      : entries.findIndex(({ compared }) => inOrder(compared, reached) > 0);
  if (next < 0) {
    search.entries = [];
    return entries;
  }
  if (next > 0) search.entries = entries.slice(next);
  return entries.slice(0, next);
}
