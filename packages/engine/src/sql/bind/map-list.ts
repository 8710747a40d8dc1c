/** Maps each element; the same array comes back when none changed. Most passes change nothing, and then make no other. */
export function mapList<T>(items: readonly T[], map: (item: T) => T): readonly T[] {
  let mapped: T[] | undefined;
  for (let at = 0; at < items.length; at++) {
    const item = items[at] as T;
    const result = map(item);
    if (result !== item) (mapped ??= items.slice())[at] = result;
  }
  return mapped ?? items;
}
