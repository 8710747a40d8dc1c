import type { ReadOptions } from "./api.ts";

/** Stands for a value that has come without its bytes. */
export const someValue: Uint8Array = new Uint8Array(0);

export interface AllowanceLimits {
  /** Of all values of an answer, from which on long ones are withheld. */
  readonly totalBytes: number;
  /** No value up to this length is. */
  readonly shortBytes: number;
}

const usualLimits: AllowanceLimits = { totalBytes: 8 * 1024 * 1024, shortBytes: 2 * 1024 };

/** Decides which values of one answer keep their bytes. A thousand keys may stand for gigabytes. */
export class ValueAllowance {
  #bytesLeft: number;
  readonly #shortBytes: number;

  constructor(
    { onlyExistence, mayWithhold }: Pick<ReadOptions, "onlyExistence" | "mayWithhold"> = {},
    limits = usualLimits,
  ) {
    if (onlyExistence === true) this.#bytesLeft = 0;
    else this.#bytesLeft = mayWithhold === true ? limits.totalBytes : Infinity;
    this.#shortBytes = onlyExistence === true ? -1 : limits.shortBytes;
  }

  /** What the answer has in place of the value. */
  keep(value: Uint8Array | undefined): Uint8Array | undefined {
    if (value === undefined) return undefined;
    if (this.#bytesLeft <= 0 && value.length > this.#shortBytes) return someValue;
    this.#bytesLeft -= value.length;
    return value;
  }
}
