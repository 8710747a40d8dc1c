import type { Splice } from "./block-columns.ts";

/** The keys of a block's rows, as `keyString` makes them, in their order. */
export class BlockKeys {
  readonly #joined: string;
  /** Where each begins, and where the last one ends. */
  readonly #starts: Uint32Array;

  constructor(joined: string, starts: Uint32Array) {
    this.#joined = joined;
    this.#starts = starts;
  }

  static of(names: readonly string[]): BlockKeys {
    const starts = new Uint32Array(names.length + 1);
    for (const [at, { length }] of names.entries()) starts[at + 1] = (starts[at] ?? 0) + length;
    return new BlockKeys(names.join(""), starts);
  }

  static spliced(splice: Splice<BlockKeys>): BlockKeys {
    const starts = new Uint32Array(splice.rowCount + 1);
    let row = 0;
    const parts = splice.pieces.map(({ source, from, to }) => {
      const before = splice[source].#starts;
      const shift = (starts[row] ?? 0) - (before[from] ?? 0);
      for (let at = from + 1; at <= to; at++) starts[++row] = (before[at] ?? 0) + shift;
      return splice[source].#joined.slice(before[from], before[to]);
    });
    return new BlockKeys(parts.join(""), starts);
  }

  get count(): number {
    return this.#starts.length - 1;
  }

  get bytes(): number {
    return this.#joined.length + this.#starts.byteLength;
  }

  /** The first row whose key is not below the name. */
  from(name: string): number {
    let low = 0;
    for (let high = this.count; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#compare(middle, name) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  isAt(row: number, name: string): boolean {
    return row < this.count && this.#compare(row, name) === 0;
  }

  #compare(row: number, name: string): number {
    const start = this.#starts[row] ?? 0;
    const length = (this.#starts[row + 1] ?? 0) - start;
    for (let at = 0; at < length && at < name.length; at++) {
      const order = this.#joined.charCodeAt(start + at) - name.charCodeAt(at);
      if (order !== 0) return order;
    }
    return length - name.length;
  }
}

/** Takes down the keys of one block after the other. */
export class KeyRecorder {
  readonly #bytes = Buffer.allocUnsafeSlow(256 * 1024);
  readonly #starts = new Uint32Array(4_096);
  /** Below zero once they were too many. */
  #count = 0;

  reset(): this {
    this.#count = 0;
    return this;
  }

  add(key: Uint8Array): void {
    if (this.#count < 0) return;
    const bytes = this.#bytes;
    const start = this.#starts[this.#count++] ?? 0;
    const { length } = key;
    if (start + length > bytes.length || this.#count === this.#starts.length) {
      this.#count = -1;
      return;
    }
    for (let at = 0; at < length; at++) bytes[start + at] = key[at] ?? 0;
    this.#starts[this.#count] = start + length;
  }

  finish(): BlockKeys | undefined {
    if (this.#count < 0) return undefined;
    const starts = this.#starts.slice(0, this.#count + 1);
    return new BlockKeys(this.#bytes.toString("latin1", 0, starts.at(-1)), starts);
  }
}
