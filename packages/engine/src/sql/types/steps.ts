import type { ThreadJob } from "#base/thread-job.ts";

/** Work that takes long, divided so that whoever does it can let others have their turn after each step. */
export type Steps<Result> = Generator<Errand | undefined, Result, undefined>;

/** What a step asks to have done on a thread. Whoever cannot wait for that goes on without an answer. */
export interface Errand<Request = unknown, Answer = unknown> {
  readonly job: ThreadJob<Request, Answer>;
  readonly request: Request;
  answer: Answer | undefined;
}

/** For work that cannot be divided. Undefined: no thread has done it. */
export function* onThread<Request, Answer>(
  job: ThreadJob<Request, Answer>,
  request: Request,
): Steps<Answer | undefined> {
  const errand: Errand<Request, Answer> = { job, request, answer: undefined };
  yield errand;
  return errand.answer;
}

/** Does all of it in one go, for whoever cannot wait. */
export function allSteps<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Items that are worked on in one go: a millisecond or two. */
export const stepLength = 1_024;

/** Sorts stably, as Array.prototype.sort does. */
export function* sortSteps<Item>(
  items: readonly Item[],
  compare: (left: Item, right: Item) => number,
): Steps<readonly Item[]> {
  let runs: (readonly Item[])[] = [];
  for (let at = 0; at < items.length; at += stepLength) {
    runs.push(items.slice(at, at + stepLength).sort(compare));
    yield;
  }
  while (runs.length > 1) {
    const merged: (readonly Item[])[] = [];
    for (let at = 0; at < runs.length; at += 2) {
      merged.push(yield* mergeSteps(runs[at] ?? [], runs[at + 1] ?? [], compare));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

function* mergeSteps<Item>(
  left: readonly Item[],
  right: readonly Item[],
  compare: (left: Item, right: Item) => number,
): Steps<readonly Item[]> {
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
): Steps<readonly Item[]> {
  const { length } = items;
  if (length < numberedItemsMin) return items.toSorted(compare);
  const newList = () => ({ numbers: new Float64Array(length), places: new Uint32Array(length) });
  let [list, merged] = [newList(), newList()];
  for (let place = 0; place < length; place++) {
    list.numbers[place] = numberOf(items[place] as Item);
    list.places[place] = place;
    if (place % (8 * stepLength) === 0) yield;
  }
  for (let width = 1; width < length; width *= 2) {
    const stride = Math.max(2 * width, 64 * stepLength);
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
        ties.length < stepLength ? ties.sort(compare) : yield* sortSteps(ties, compare);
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
