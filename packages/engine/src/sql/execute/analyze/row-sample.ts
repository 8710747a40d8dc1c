import type { Random } from "#runtime/ports.ts";
import { datumBytes, type MemoryAccount } from "#sql/execute/memory-account.ts";
import type { Datum, Row } from "#sql/types/datum.ts";

/** Longer values are seldom compared with anything, and would leave no room for other rows. */
const valueBytesMax = 1_024;

/** Stands in a sample for a value that is too long to be kept. */
export class LongValue {
  readonly bytes: number;

  constructor(bytes: number) {
    this.bytes = bytes;
  }
}

export function keptValue(datum: Datum, bytesMax = valueBytesMax): Datum | LongValue {
  const bytes = datumBytes(datum);
  return bytes > bytesMax ? new LongValue(bytes) : datum;
}

export type SampledRow = readonly (Datum | LongValue)[];

interface SampleOptions {
  readonly rowsMax: number;
  /** If the rows take more, the sample has fewer. */
  readonly bytesMax: number;
  readonly valueBytesMax?: number;
  readonly random: Pick<Random, "float">;
  readonly memory: Pick<MemoryAccount, "grow" | "shrink">;
}

/**
 * Some of the rows that pass by, each as likely as any other, without knowing how many will come. (Vitter, "Random
 * Sampling with a Reservoir", 1985, algorithm R.)
 */
export class RowSample {
  readonly rows: SampledRow[] = [];
  /** Of all that have passed by, as its reader counts them. */
  rowCount = 0;
  readonly #options: SampleOptions;
  #rowsMax: number;
  #bytes = 0;

  constructor(options: SampleOptions) {
    this.#options = options;
    this.#rowsMax = options.rowsMax;
  }

  /** The lot of the row with this number, counted from 1. Undefined: the sample will not want it. */
  drawFor(number: number): number | undefined {
    const lot = this.#draw(number);
    return lot < this.#rowsMax ? lot : undefined;
  }

  /** For a lot that a larger sample has drawn. */
  wants(lot: number): boolean {
    return this.rows.length < this.#rowsMax || lot < this.#rowsMax;
  }

  /** Rows come in their order. The sample may have shrunk since their lots were drawn. */
  offer(lot: number, row: Row): void {
    if (this.rows.length < this.#rowsMax) this.#put(this.rows.length, row);
    else if (lot < this.#rowsMax) this.#put(lot, row);
  }

  #put(place: number, row: Row): void {
    const { rows } = this;
    const kept = row.map((datum) => keptValue(datum, this.#options.valueBytesMax));
    this.#count(bytesOf(kept) - bytesOf(rows[place]));
    rows[place] = kept;
    // A random part of a random sample is one as well.
    while (this.#bytes > this.#options.bytesMax && rows.length > 1) {
      const dropped = this.#draw(rows.length);
      this.#count(-bytesOf(rows[dropped]));
      rows[dropped] = rows.at(-1) ?? [];
      rows.pop();
      this.#rowsMax = rows.length;
    }
  }

  release(): void {
    this.#count(-this.#bytes);
  }

  #draw(bound: number): number {
    return Math.floor(this.#options.random.float() * bound);
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    if (bytes > 0) this.#options.memory.grow(bytes);
    else this.#options.memory.shrink(-bytes);
  }
}

function bytesOf(row: SampledRow | undefined): number {
  if (row === undefined) return 0;
  let bytes = 48;
  for (const value of row) bytes += value instanceof LongValue ? 24 : datumBytes(value);
  return bytes;
}
