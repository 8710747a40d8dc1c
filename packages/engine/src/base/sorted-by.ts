/** Up to so many items, inserting each in its place is faster than the built-in sort, which first takes a kilobyte. */
const insertedMax = 8;

/** A sorted copy, in which equal items keep their order. */
export function sortedBy<Item>(
  items: Iterable<Item>,
  compare: (a: Item, b: Item) => number,
): Item[] {
  const sorted = [...items];
  if (sorted.length > insertedMax) return sorted.sort(compare);
  for (let next = 1; next < sorted.length; next++) {
    const item = sorted[next] as Item;
    let at = next;
    for (; at > 0 && compare(sorted[at - 1] as Item, item) > 0; at--)
      sorted[at] = sorted[at - 1] as Item;
    sorted[at] = item;
  }
  return sorted;
}
