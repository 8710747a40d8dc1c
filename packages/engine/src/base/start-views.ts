/** Longer views are seldom asked for twice, and cost little beside their bytes. */
const keptLengthMax = 1_024;

/** Views of a writer's first bytes, one for each length. To make a view takes as long as to write a short row. */
export class StartViews {
  #source: Buffer | undefined;
  #views: (Buffer | undefined)[] = [];

  of(source: Buffer, length: number): Buffer {
    if (length > keptLengthMax) return source.subarray(0, length);
    if (source !== this.#source) {
      this.#source = source;
      this.#views = [];
    }
    const views = this.#views;
    while (views.length <= length) views.push(undefined);
    return (views[length] ??= source.subarray(0, length));
  }
}
