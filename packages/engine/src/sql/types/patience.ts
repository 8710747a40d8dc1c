/*
 * The lengths of a text and a pattern do not say whether a match takes a microsecond or a second, nor does the size of a document
 * say how much of it a call looks at. So such a call is tried on the event loop with an allowance of steps, and is made anew on a
 * thread if that is used up. Steps are counted and not timed: the same call always goes the same way.
 */

/** A step is one of a search, some 20 ns. */
const allowedSteps = 500_000;

/** Of the call that is being tried. */
let stepsLeft = Infinity;

class OutOfPatience extends Error {}

/** The result of the work, or undefined if it takes long. It must have no effects. */
export function ifQuick<Result>(work: () => Result): Result | undefined {
  const before = stepsLeft;
  stepsLeft = allowedSteps;
  try {
    return work();
  } catch (error) {
    if (error instanceof OutOfPatience) return undefined;
    throw error;
  } finally {
    stepsLeft = before;
  }
}

/** Counts steps, and leaves `ifQuick` if they are too many. Anywhere else it does nothing. */
export function spendPatience(steps: number): void {
  if (stepsLeft !== Infinity && (stepsLeft -= steps) < 0) throw new OutOfPatience();
}

/** For so many members or items, each of which is put into a hash table or a new object. */
export function spendPatienceOnMembers(count: number): void {
  spendPatience(count * 25);
}

/** Leaves `ifQuick`. Anywhere else it does nothing. */
export function losePatience(): void {
  spendPatience(allowedSteps + 1);
}

/** For a loop that counts its steps itself, and spends them when it has taken more than these. */
export function patienceLeft(): number {
  return Math.floor(stepsLeft);
}
