import type { OrderedMap } from "#base/ordered-map.ts";
import type { OverlayLayer } from "./overlay.ts";

/** Above the name of every key. */
export const aboveAllKeys = "\uffff";

/** All keys from `start` up to `end`, as keyString makes them. */
export interface Stretch {
  readonly start: string;
  readonly end: string;
}

export const allKeys: Stretch = { start: "", end: aboveAllKeys };

/** What is left of the stretches without the keys of another. */
export function withoutStretch(stretches: readonly Stretch[], cut: Stretch): readonly Stretch[] {
  return stretches
    .flatMap(({ start, end }) => [
      { start, end: end < cut.start ? end : cut.start },
      { start: start > cut.end ? start : cut.end, end },
    ])
    .filter(({ start, end }) => start < end);
}

/** Of stretches by their starts that do not overlap, the one that the key lies in, or the next one. */
export function stretchFrom<Item extends Stretch>(
  stretches: OrderedMap<Item>,
  key: string,
): Item | undefined {
  const before = stretches.before(key);
  if (before.previous() && before.value.end > key) return before.value;
  const after = stretches.from(key);
  return after.next() ? after.value : undefined;
}

/** Those that have a key in common with this one. */
export function overlapping<Item extends Stretch>(
  stretches: OrderedMap<Item>,
  { start, end }: Stretch,
): readonly Item[] {
  const found: Item[] = [];
  for (let from = start; from < end;) {
    const next = stretchFrom(stretches, from);
    if (next === undefined || next.start >= end) break;
    found.push(next);
    from = next.end;
  }
  return found;
}

/** Those in which the layer has versions. */
export function writtenStretches<Item extends Stretch>(
  stretches: OrderedMap<Item>,
  layer: OverlayLayer,
): readonly Item[] {
  const found: Item[] = [];
  // Of keys and stretches, whichever are fewer are passed in one step.
  for (let from = ""; ;) {
    const keys = layer.from(from);
    if (!keys.next()) break;
    const next = stretchFrom(stretches, keys.key);
    if (next === undefined) break;
    if (next.start <= keys.key) {
      found.push(next);
      from = next.end;
    } else from = next.start;
  }
  return found;
}
