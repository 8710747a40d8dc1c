interface Named {
  readonly name: string;
}

/** Up to here, a walk through the list is quicker than a table of its names. */
const walkedMax = 64;

const tables = new WeakMap<readonly Named[], ReadonlyMap<string, readonly Named[]>>();

/**
 * A part of the list, in its order, that has all items of this name, and maybe others. A statement may name each column of a wide
 * table. The list must not change afterwards.
 */
export function candidatesFor<Item extends Named>(
  items: readonly Item[],
  name: string,
): readonly Item[] {
  if (items.length <= walkedMax) return items;
  let byName = tables.get(items);
  if (byName === undefined) tables.set(items, (byName = tableOf(items)));
  return (byName.get(name) ?? []) as readonly Item[];
}

function tableOf(items: readonly Named[]): ReadonlyMap<string, readonly Named[]> {
  const byName = new Map<string, Named[]>();
  for (const item of items) {
    const same = byName.get(item.name);
    if (same === undefined) byName.set(item.name, [item]);
    else same.push(item);
  }
  return byName;
}

/** The first name that comes again later. */
export function firstRepeated(names: readonly string[]): string | undefined {
  const lastPlaces = new Map(names.map((name, at) => [name, at]));
  return names.find((name, at) => lastPlaces.get(name) !== at);
}
