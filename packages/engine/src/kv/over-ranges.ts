import { assert } from "#base/assert.ts";
import { compareBytes, keyAfter } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { clip, containsKey, isEmptySpan } from "#base/spans.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import type { EncodedWrites } from "#range/encoded-writes.ts";
import type { SpanPart } from "./api.ts";
import { KeyedLimiter } from "./keyed-limiter.ts";
import type { Moved, Router } from "./router.ts";

/** The part of a request that lies in one range, as far as this node knows. */
export interface RangePart<Item> {
  readonly location: RangeLocation;
  readonly items: readonly Item[];
}

/**
 * Names a range and its generation. Known descriptors may be from different times: an old one may fill a gap
 * that newer bounds left. Such parts are sent separately. Otherwise the range would only report that it lacks
 * the rest, and nobody would learn where that is.
 */
function accountOf({ descriptor: { rangeId, generation } }: RangeLocation): string {
  return `${rangeId}/${generation}`;
}

/** Divides items by the range of their keys, and keeps their order within each range. */
export async function partsOfKeys<Item>(
  router: Router,
  items: readonly Item[],
  keyOf: (item: Item) => Uint8Array,
  signal?: AbortSignal,
): Promise<readonly RangePart<Item>[]> {
  const parts = new Map<string, { readonly location: RangeLocation; readonly items: Item[] }>();
  let last: { readonly location: RangeLocation; readonly items: Item[] } | undefined;
  for (const item of items) {
    const key = keyOf(item);
    if (last === undefined || !containsKey(last.location.descriptor.span, key)) {
      const location = router.find(key) ?? (await router.locate(key, signal));
      const account = accountOf(location);
      const known = parts.get(account);
      last = known ?? { location, items: [] };
      if (known === undefined) parts.set(account, last);
    }
    last.items.push(item);
  }
  return [...parts.values()];
}

/** The same for encoded writes. Each part has one item. */
export async function partsOfWrites(
  router: Router,
  items: readonly EncodedWrites[],
  signal?: AbortSignal,
): Promise<readonly RangePart<EncodedWrites>[]> {
  const parts: RangePart<EncodedWrites>[] = [];
  for (const writes of items) {
    for (let from = 0; from < writes.length;) {
      const { key } = writes.at(from);
      const location = router.find(key) ?? (await router.locate(key, signal));
      const { end } = location.descriptor.span;
      const to = end === undefined ? writes.length : writes.countBelow(end);
      parts.push({ location, items: [writes.slice(from, to)] });
      from = to;
    }
  }
  return parts;
}

/** Divides spans at the bounds of ranges. The spans must be sorted and must not overlap. */
export async function partsOfSpans(
  router: Router,
  spans: readonly Span[],
  signal?: AbortSignal,
): Promise<readonly RangePart<Span>[]> {
  const parts = new Map<string, { readonly location: RangeLocation; readonly items: Span[] }>();
  for (const span of spans) {
    let left: Span | undefined = span;
    while (left !== undefined && !isEmptySpan(left)) {
      const location: RangeLocation =
        router.find(left.start) ?? (await router.locate(left.start, signal));
      const piece = clip(left, location.descriptor.span);
      const account = accountOf(location);
      const part = parts.get(account) ?? { location, items: [] };
      part.items.push(piece);
      parts.set(account, part);
      left = piece.end === undefined ? undefined : { start: piece.end, end: left.end };
    }
  }
  return [...parts.values()];
}

/** The parts of one span in the order of their keys, and whether the node has to ask another for each. */
export async function partsInOrder(
  router: Router,
  span: Span,
  signal?: AbortSignal,
): Promise<readonly SpanPart[]> {
  const parts = (await partsOfSpans(router, [span], signal)).flatMap(({ location, items }) => {
    const isFar = router.isFar(location);
    const isLedElsewhere = !router.isHere(location);
    return items.map((item) => ({ span: item, isFar, isLedElsewhere }));
  });
  return parts.sort((one, other) => compareBytes(one.span.start, other.span.start));
}

/** Requests of one statement that are under way to ranges. Thousands would fill the nodes' queues, and others would wait for seconds. */
export const rangesAtOnce = { reads: 128, writes: 32 } as const;

/**
 * Sends each range its part, so many at once. Divides a part again if its range was split or merged. The answers
 * are in no particular order. Rejects as soon as one request does; the others continue.
 */
export async function overRanges<Item, Answer extends object>(
  items: readonly Item[],
  divide: (items: readonly Item[]) => Promise<readonly RangePart<Item>[]>,
  send: (part: RangePart<Item>) => Promise<Answer | Moved>,
  atOnce: number = rangesAtOnce.reads,
): Promise<readonly Answer[]> {
  const parts = await divide(items);
  const answersOf = async (part: RangePart<Item>): Promise<readonly Answer[]> => {
    const answer = await send(part);
    return isMoved(answer) ? overRanges(part.items, divide, send, atOnce) : [answer];
  };
  const only = parts.length === 1 ? parts[0] : undefined;
  if (only !== undefined) return await answersOf(only);
  if (parts.length <= atOnce) return (await Promise.all(parts.map(answersOf))).flat();
  const limiter = new KeyedLimiter<void>(() => atOnce);
  return (
    await Promise.all(parts.map((part) => limiter.run(undefined, () => answersOf(part))))
  ).flat();
}

export function firstOf<Item>(items: readonly Item[]): Item {
  const [first] = items;
  assert(first !== undefined, "nothing to send");
  return first;
}

export function isMoved(answer: object): answer is Moved {
  return "kind" in answer && answer.kind === "moved";
}

/** The smallest span that contains these keys, which must be in order. */
export function spanCovering(
  keys: readonly { readonly key: Uint8Array }[] | EncodedWrites,
): Span | undefined {
  const first = keys.at(0);
  const last = keys.at(keys.length - 1);
  if (first === undefined || last === undefined) return undefined;
  return { start: first.key, end: keyAfter(last.key) };
}
