import { compareBytes, keyOf, keyString, prefixEnd } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { KeyValue, ScanChunk } from "#kv/api.ts";

/** If at least one of so many rows is wanted, reading all of them is cheaper than looking up each. */
const rowsPerPrefixMax = 8;

export interface PrefixReader {
  readonly reverse: boolean;
  /** A prefix is a whole key, and has one entry at most. */
  readonly areWholeKeys: boolean;
  scan(span: Span): Promise<ScanChunk>;
  /** The entries of a few prefixes, which are in the order of the scan; at most `findMax`. */
  find(prefixes: readonly Uint8Array[]): AsyncIterable<readonly KeyValue[]>;
  readonly findMax: number;
}

/**
 * Returns the entries whose keys begin with one of many prefixes, in order. Single look-ups are expensive
 * where one read would find a thousand neighbours; reading everything is expensive where little of it is
 * wanted. The result of each read decides how to continue. The prefixes must be in key order, without
 * duplicates, and none may be a prefix of another. They are strings as keyString creates them, because a
 * million byte arrays would occupy the garbage collector for seconds.
 */
export async function* scanPrefixes(
  prefixes: readonly string[],
  reader: PrefixReader,
): AsyncGenerator<readonly KeyValue[]> {
  const { reverse, areWholeKeys, findMax } = reader;
  /**
   * The prefixes from `from` to `to` are left. The outermost one may be partly done: `rest` says where to
   * continue.
   */
  let [from, to] = [0, prefixes.length];
  let rest: Span | undefined;
  for (;;) {
    const [first, last] = [prefixes[from], prefixes[to - 1]];
    if (from >= to || first === undefined || last === undefined) return;
    const chunk = await reader.scan(within(keyOf(first), keyOf(last), rest));
    const wanted = chunk.rows.filter(({ key }) => beginsWithOne(keyString(key), prefixes));
    if (wanted.length > 0) yield wanted;
    if (chunk.rest === undefined) return;
    const left = to - from;
    rest = chunk.rest;
    let isPartial = false;
    if (reverse) {
      const end = rest.end === undefined ? undefined : keyString(rest.end);
      if (end !== undefined) to = countBelow(end, prefixes);
      isPartial = end !== undefined && !areWholeKeys && beginsWith(end, prefixes[to - 1]);
    } else {
      const start = keyString(rest.start);
      from = countBelow(start, prefixes);
      isPartial = !areWholeKeys && beginsWith(start, prefixes[from - 1]);
      if (isPartial) from--;
    }
    const passed = left - (to - from);
    if (isPartial || passed * rowsPerPrefixMax >= chunk.rows.length) continue;
    const next = reverse
      ? prefixes.slice(Math.max(from, to - findMax), to).reverse()
      : prefixes.slice(from, Math.min(to, from + findMax));
    yield* reader.find(next.map(keyOf));
    if (reverse) to -= next.length;
    else from += next.length;
  }
}

/** The span of these prefixes and everything between them, as far as it is left. */
function within(first: Uint8Array, last: Uint8Array, rest: Span | undefined): Span {
  const end = prefixEnd(last);
  if (rest === undefined) return { start: first, end };
  const endsEarlier =
    rest.end !== undefined && (end === undefined || compareBytes(rest.end, end) < 0);
  return {
    start: compareBytes(rest.start, first) > 0 ? rest.start : first,
    end: endsEarlier ? rest.end : end,
  };
}

function beginsWithOne(key: string, prefixes: readonly string[]): boolean {
  const at = countBelow(key, prefixes);
  return beginsWith(key, prefixes[at]) || beginsWith(key, prefixes[at - 1]);
}

function beginsWith(key: string, prefix: string | undefined): boolean {
  return prefix !== undefined && key.startsWith(prefix);
}

/** How many of these sorted keys are smaller. */
function countBelow(key: string, sorted: readonly string[]): number {
  let [from, to] = [0, sorted.length];
  while (from < to) {
    const middle = (from + to) >>> 1;
    if ((sorted[middle] ?? "") < key) from = middle + 1;
    else to = middle;
  }
  return from;
}
