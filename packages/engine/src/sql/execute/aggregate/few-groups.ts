import type { Selection } from "#sql/execute/columns/selection.ts";

/** With fewer rows for each group, the work for the groups costs more than the loops over the rows save. */
const rowsPerGroupMin = 8;

/**
 * The rows of a block that fall into few groups. They are counted once for all aggregates, and summed in a loop without checks. An
 * aggregate then takes one count and one sum for each group.
 *
 * Where no row is left out, the loops take four at a time, for the reason that `GroupStates.addNumbers` gives.
 */
export class FewGroups {
  #selection: Selection | undefined;
  #groupOf: Uint32Array = new Uint32Array(0);
  #isCounted = false;
  #sizes = new Int32Array(0);
  #sums = new Float64Array(0);

  /** Call it for each block, once its rows have their groups. The selection must not change until the next call. */
  begin(selection: Selection, groupOf: Uint32Array, groupCount: number): void {
    const areFew = groupCount > 1 && groupCount * rowsPerGroupMin <= selection.count;
    this.#selection = areFew ? selection : undefined;
    this.#groupOf = groupOf;
    this.#isCounted = false;
    if (!areFew || groupCount === this.#sizes.length) return;
    this.#sizes = new Int32Array(groupCount);
    this.#sums = new Float64Array(groupCount);
  }

  /** Undefined if the groups are many, or if these are not all rows of the block's selection. */
  ofRows(selection: Selection): this | undefined {
    return selection === this.#selection ? this : undefined;
  }

  /** For each group, the number of its rows. */
  get sizes(): Int32Array {
    if (!this.#isCounted && this.#selection !== undefined) {
      countRows(this.#selection, this.#groupOf, this.#sizes.fill(0));
      this.#isCounted = true;
    }
    return this.#sizes;
  }

  /** For each group, the sum of its whole numbers, until the next call. Undefined if a sum might pass `magnitudeMax` on its way. */
  exactSums(values: Int32Array | Float64Array, magnitudeMax: number): Float64Array | undefined {
    return this.#addValues(values, this.#sums.fill(0)) <= magnitudeMax ? this.#sums : undefined;
  }

  /** For each group, its value in `before` plus those of its rows in their order, until the next call. Undefined unless all are finite. */
  finiteSums(
    values: Int32Array | Float64Array,
    before: readonly number[],
  ): Float64Array | undefined {
    const sums = this.#sums;
    for (let group = 0; group < sums.length; group++) sums[group] = before[group] ?? 0;
    this.#addValues(values, sums);
    // A sum that has left the finite numbers never comes back.
    for (let group = 0; group < sums.length; group++) {
      if (!Number.isFinite(sums[group])) return undefined;
    }
    return sums;
  }

  #addValues(values: Int32Array | Float64Array, sums: Float64Array): number {
    const selection = this.#selection;
    if (selection === undefined) return 0;
    const denseCount = denseFours(selection);
    return (
      addDenseValues(denseCount, this.#groupOf, values, sums) +
      addValues(selection, denseCount, this.#groupOf, values, sums)
    );
  }
}

/** So many of the first rows go to the loops without places. */
function denseFours({ isDense, count }: Selection): number {
  return isDense ? count & ~3 : 0;
}

function countRows(selection: Selection, groupOf: Uint32Array, sizes: Int32Array): void {
  const { rows, count } = selection;
  const denseCount = denseFours(selection);
  for (let row = 0; row < denseCount; row += 4) {
    const first = groupOf[row] ?? 0;
    const second = groupOf[row + 1] ?? 0;
    const third = groupOf[row + 2] ?? 0;
    const fourth = groupOf[row + 3] ?? 0;
    sizes[first] = (sizes[first] ?? 0) + 1;
    sizes[second] = (sizes[second] ?? 0) + 1;
    sizes[third] = (sizes[third] ?? 0) + 1;
    sizes[fourth] = (sizes[fourth] ?? 0) + 1;
  }
  for (let at = denseCount; at < count; at++) {
    const group = groupOf[rows[at] ?? 0] ?? 0;
    sizes[group] = (sizes[group] ?? 0) + 1;
  }
}

/** Returns the sum of the values' magnitudes. `count` is a multiple of four. */
function addDenseValues(
  count: number,
  groupOf: Uint32Array,
  values: Int32Array | Float64Array,
  sums: Float64Array,
): number {
  let magnitude = 0;
  for (let row = 0; row < count; row += 4) {
    const first = groupOf[row] ?? 0;
    const second = groupOf[row + 1] ?? 0;
    const third = groupOf[row + 2] ?? 0;
    const fourth = groupOf[row + 3] ?? 0;
    const firstValue = values[row] ?? 0;
    const secondValue = values[row + 1] ?? 0;
    const thirdValue = values[row + 2] ?? 0;
    const fourthValue = values[row + 3] ?? 0;
    sums[first] = (sums[first] ?? 0) + firstValue;
    sums[second] = (sums[second] ?? 0) + secondValue;
    sums[third] = (sums[third] ?? 0) + thirdValue;
    sums[fourth] = (sums[fourth] ?? 0) + fourthValue;
    magnitude +=
      Math.abs(firstValue) + Math.abs(secondValue) + Math.abs(thirdValue) + Math.abs(fourthValue);
  }
  return magnitude;
}

/** The same for the selected rows from `from` on. */
function addValues(
  { rows, count }: Selection,
  from: number,
  groupOf: Uint32Array,
  values: Int32Array | Float64Array,
  sums: Float64Array,
): number {
  let magnitude = 0;
  for (let at = from; at < count; at++) {
    const row = rows[at] ?? 0;
    const group = groupOf[row] ?? 0;
    const value = values[row] ?? 0;
    sums[group] = (sums[group] ?? 0) + value;
    magnitude += Math.abs(value);
  }
  return magnitude;
}
