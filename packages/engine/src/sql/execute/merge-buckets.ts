import { compareBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { KeyValue, ScanChunk, ScanOptions } from "#kv/api.ts";

/** Approximate number of rows kept for all buckets together. */
const rowsHeldMax = 16_384;
const bytesHeldMax = 16 * 1024 * 1024;
/**
 * The first read is small and each later one larger, so that a statement that stops early, as with LIMIT, has
 * not read much more than it needs.
 */
const rowsFirst = 1_024;
const growth = 4;
const chunkRowsMin = 8;
const chunkBytesMin = 64 * 1024;

export interface MergeOptions {
  /** Where the key columns begin, behind the bucket. */
  readonly columnsAt: number;
  readonly reverse: boolean;
  /** The number of rows needed, if it is known. */
  readonly rowsWanted: number | undefined;
  readonly scan: (
    span: Span,
    options: Required<Pick<ScanOptions, "rowsMax" | "bytesMax" | "reverse">>,
  ) => Promise<ScanChunk>;
}

/** An entry with its key columns, which are what is compared. */
interface Entry {
  readonly columns: Uint8Array;
  readonly entry: KeyValue;
}

/** Rows of a bucket that were read but not returned yet, and the span still to be read. */
interface Bucket {
  entries: Entry[];
  spans: readonly Span[];
}

/**
 * Returns the entries of all buckets in the order of their key columns. It reads the buckets in parallel, and
 * returns entries up to the position that all of them have reached.
 */
export async function* mergeBuckets(
  bucketSpans: readonly (readonly Span[])[],
  options: MergeOptions,
): AsyncGenerator<readonly KeyValue[]> {
  const { reverse, rowsWanted = rowsFirst } = options;
  let buckets = bucketSpans.map((spans): Bucket => ({
    entries: [],
    spans: reverse ? [...spans].reverse() : spans,
  }));
  const bytesMax = Math.max(chunkBytesMin, Math.floor(bytesHeldMax / buckets.length));
  const inOrder = (a: Uint8Array, b: Uint8Array): number =>
    reverse ? compareBytes(b, a) : compareBytes(a, b);
  for (let rows = rowsWanted; buckets.length > 0; rows *= growth) {
    // Keys fall into buckets by chance: with room for more than the share one round mostly does.
    const share = (Math.min(rows, rowsHeldMax) / buckets.length) * 1.5;
    const rowsMax = Math.max(chunkRowsMin, Math.ceil(share));
    const low = buckets.filter(({ entries }) => entries.length < rowsMax / 2);
    await Promise.all(low.map((bucket) => fill(bucket, { rowsMax, bytesMax }, options)));
    const reached = buckets
      .filter(({ spans }) => spans.length > 0)
      .map(({ entries }) => entries.at(-1)?.columns ?? emptyKey)
      .reduce<Uint8Array | undefined>(
        (first, last) => (first === undefined || inOrder(last, first) < 0 ? last : first),
        undefined,
      );
    const ready = buckets.flatMap((bucket) => takeUpTo(bucket, reached, inOrder));
    ready.sort((one, other) => inOrder(one.columns, other.columns));
    buckets = buckets.filter(({ entries, spans }) => entries.length > 0 || spans.length > 0);
    yield ready.map(({ entry }) => entry);
  }
}

const emptyKey = new Uint8Array(0);

/** Reads on until there is an entry, or the bucket is at its end. */
async function fill(
  bucket: Bucket,
  { rowsMax, bytesMax }: { readonly rowsMax: number; readonly bytesMax: number },
  { scan, reverse, columnsAt }: MergeOptions,
): Promise<void> {
  let isRead = false;
  while (!isRead || bucket.entries.length === 0) {
    const [span, ...others] = bucket.spans;
    if (span === undefined) return;
    const { rows, rest } = await scan(span, { rowsMax, bytesMax, reverse });
    bucket.spans = rest === undefined ? others : [rest, ...others];
    for (const entry of rows) {
      bucket.entries.push({ columns: entry.key.subarray(columnsAt), entry });
    }
    isRead = true;
  }
}

/** Takes the entries that come no later than this; undefined: all. */
function takeUpTo(
  bucket: Bucket,
  reached: Uint8Array | undefined,
  inOrder: (a: Uint8Array, b: Uint8Array) => number,
): readonly Entry[] {
  const { entries } = bucket;
  const next =
    reached === undefined ? -1 : entries.findIndex(({ columns }) => inOrder(columns, reached) > 0);
  if (next < 0) {
    bucket.entries = [];
    return entries;
  }
  bucket.entries = entries.slice(next);
  return entries.slice(0, next);
}
