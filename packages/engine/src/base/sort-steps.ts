/** A sort that stops after each millisecond or two, so that whoever does it can let others have their turn. */
export type SortSteps<Result> = Generator<undefined, Result, undefined>;

/** Items that are sorted or merged in one step. */
export const sortStepLength = 1_024;

/** Sorts stably, as Array.prototype.sort does. `stepLength` is for items that take long to compare. */
export function* sortSteps<Item>(
  items: readonly Item[],
  compare: (left: Item, right: Item) => number,
  stepLength = sortStepLength,
): SortSteps<readonly Item[]> {
  let runs: (readonly Item[])[] = [];
  for (let at = 0; at < items.length; at += stepLength) {
    runs.push(items.slice(at, at + stepLength).sort(compare));
    yield;
  }
  while (runs.length > 1) {
    const merged: (readonly Item[])[] = [];
    for (let at = 0; at < runs.length; at += 2) {
      merged.push(yield* mergeSteps(runs[at] ?? [], runs[at + 1] ?? [], compare, stepLength));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

function* mergeSteps<Item>(
  left: readonly Item[],
  right: readonly Item[],
  compare: (left: Item, right: Item) => number,
  stepLength: number,
): SortSteps<readonly Item[]> {
  const merged: Item[] = [];
  let [leftAt, rightAt] = [0, 0];
  const length = left.length + right.length;
  while (merged.length < length) {
    const takesRight =
      leftAt === left.length ||
      (rightAt < right.length && compare(left[leftAt] as Item, right[rightAt] as Item) > 0);
    merged.push((takesRight ? right[rightAt++] : left[leftAt++]) as Item);
    if (merged.length % stepLength === 0) yield;
  }
  return merged;
}

/**
 * The same, faster where a number says most about the order of an item: `compare` is asked only about items with equal
 * numbers. Arrays of numbers are quicker to go through than objects all over the memory. No number is NaN.
 */
export function* sortStepsByNumber<Item>(
  items: readonly Item[],
  numberOf: (item: Item) => number,
  compare: (left: Item, right: Item) => number,
  stepLength = sortStepLength,
): SortSteps<readonly Item[]> {
  const { length } = items;
  if (length < Math.min(numberedItemsMin, stepLength)) return items.toSorted(compare);
  const newList = () => ({ numbers: new Float64Array(length), places: new Uint32Array(length) });
  let [list, merged] = [newList(), newList()];
  for (let place = 0; place < length; place++) {
    list.numbers[place] = numberOf(items[place] as Item);
    list.places[place] = place;
    if (place % (8 * sortStepLength) === 0) yield;
  }
  for (let width = 1; width < length; width *= 2) {
    const stride = Math.max(2 * width, 64 * sortStepLength);
    for (let at = 0; at < length; at += stride) {
      mergeNumbers(list, merged, width, [at, Math.min(at + stride, length)]);
      yield;
    }
    [list, merged] = [merged, list];
  }
  const { numbers, places } = list;
  const sorted: Item[] = [];
  let tiesFrom = 0;
  let areTiesSorted = true;
  for (let at = 0; at < length; at++) {
    const item = items[places[at] as number] as Item;
    sorted.push(item);
    if (at % (2 * stepLength) === 0) yield;
    if (at > tiesFrom) areTiesSorted &&= compare(sorted[at - 1] as Item, item) <= 0;
    if (at + 1 < length && numbers[at + 1] === numbers[at]) continue;
    if (!areTiesSorted) {
      const ties = sorted.slice(tiesFrom);
      const ordered =
        ties.length < stepLength ? ties.sort(compare) : yield* sortSteps(ties, compare, stepLength);
      for (const tie of ordered) sorted[tiesFrom++] = tie;
    }
    tiesFrom = at + 1;
    areTiesSorted = true;
  }
  return sorted;
}

/** Fewer items are sorted in less time than it takes to make the arrays. */
const numberedItemsMin = 32;

/** The numbers of items, each beside its item's place in the unsorted list. */
interface Numbered {
  readonly numbers: Float64Array;
  readonly places: Uint32Array;
}

/** Merges each two neighbouring runs of `width` numbers, within a stretch of the list, into the same places of `to`. */
function mergeNumbers(
  { numbers, places }: Numbered,
  to: Numbered,
  width: number,
  [start, end]: readonly [number, number],
): void {
  for (let at = start; at < end;) {
    const leftEnd = Math.min(at + width, end);
    const rightEnd = Math.min(leftEnd + width, end);
    let left = at;
    let right = leftEnd;
    for (; at < rightEnd; at++) {
      const takesRight =
        left === leftEnd ||
        (right < rightEnd && (numbers[right] as number) < (numbers[left] as number));
      const taken = takesRight ? right++ : left++;
      to.numbers[at] = numbers[taken] as number;
      to.places[at] = places[taken] as number;
    }
  }
}
