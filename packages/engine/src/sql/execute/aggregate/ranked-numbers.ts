/** So many are sorted in about a millisecond. */
const runLengthDefault = 16_384;

/** Numbers of which a few are wanted by their ranks, as for a median. They are sorted in runs, which are never merged. None is NaN. */
export class RankedNumbers {
  readonly #runLength: number;
  readonly #runs: Float64Array[] = [];
  #unsorted: number[] = [];
  count = 0;

  constructor(runLength = runLengthDefault) {
    this.#runLength = runLength;
  }

  /** True if it has sorted a run. */
  add(value: number): boolean {
    this.count++;
    if (this.#unsorted.push(value) < this.#runLength) return false;
    this.runs();
    return true;
  }

  /** All numbers, each run in ascending order. */
  runs(): readonly Float64Array[] {
    if (this.#unsorted.length > 0) this.#runs.push(new Float64Array(this.#unsorted).sort());
    this.#unsorted = [];
    return this.#runs;
  }

  /** The number that so many others come before. Each round rules out a half of at least half of the runs that are left. */
  at(rank: number): number {
    let runs = this.runs();
    let before = rank;
    while (runs.length > 1) {
      const middles = Float64Array.from(runs, (run) => run[run.length >> 1] ?? 0).sort();
      const pivot = middles[middles.length >> 1] ?? 0;
      const lower = runs.map((run) =>
        run.subarray(
          0,
          countWhile(run, (one) => one < pivot),
        ),
      );
      const higher = runs.map((run) => run.subarray(countWhile(run, (one) => one <= pivot)));
      const notHigher = lengthOf(runs) - lengthOf(higher);
      const isHigher = before >= notHigher;
      if (!isHigher && before >= lengthOf(lower)) return pivot;
      if (isHigher) before -= notHigher;
      runs = (isHigher ? higher : lower).filter(({ length }) => length > 0);
    }
    return runs[0]?.[before] ?? NaN;
  }
}

function lengthOf(runs: readonly Float64Array[]): number {
  return runs.reduce((sum, { length }) => sum + length, 0);
}

function countWhile(run: Float64Array, holds: (value: number) => boolean): number {
  let low = 0;
  for (let high = run.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (holds(run[middle] ?? 0)) low = middle + 1;
    else high = middle;
  }
  return low;
}
