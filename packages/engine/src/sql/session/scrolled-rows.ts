import type { FetchStatement } from "#sql/bind/statement.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import type { Row } from "#sql/types/datum.ts";

const passedBytesMax = 65_536;

/**
 * The rows that a cursor has given so far, in case somebody wants to go back. Those who read large tables in order never
 * do, so there are only a few.
 */
export class PassedRows {
  #rows: Row[] | undefined = [];
  #bytes = 0;
  #isAtEnd = false;

  add(row: Row): void {
    if (this.#rows === undefined) return;
    this.#bytes += rowBytes(row);
    if (this.#bytes > passedBytesMax) this.#rows = undefined;
    else this.#rows.push(row);
  }

  end(): void {
    this.#isAtEnd = true;
  }

  /** All rows, at the present place; undefined: too many have passed. */
  async scrolled(rest: () => Promise<readonly Row[]>): Promise<ScrolledRows | undefined> {
    const passed = this.#rows;
    if (passed === undefined) return undefined;
    const at = passed.length + (this.#isAtEnd ? 1 : 0);
    return new ScrolledRows([...passed, ...(await rest())], at);
  }
}

/** The rows of a SCROLL cursor, and where it stands: before the first, on one of them, or after the last. */
export class ScrolledRows {
  readonly #rows: readonly Row[];
  /** Counted from 1. */
  #at = 0;

  constructor(rows: readonly Row[], at = 0) {
    this.#rows = rows;
    this.#at = at;
  }

  get currentRow(): Row | undefined {
    return this.#rows[this.#at - 1];
  }

  fetch({ direction, count }: Pick<FetchStatement, "direction" | "count">): readonly Row[] {
    const end = this.#rows.length + 1;
    switch (direction) {
      case "absolute":
        return this.#go(count < 0 ? end + count : count);
      case "relative":
        return this.#go(this.#at + count);
      case "forward":
        return this.#walk(count);
      case "backward":
        return this.#walk(-count);
    }
  }

  #go(to: number): readonly Row[] {
    this.#at = Math.min(Math.max(to, 0), this.#rows.length + 1);
    const row = this.#rows[this.#at - 1];
    return row === undefined ? [] : [row];
  }

  /** Moves by so many rows; a negative number moves backwards. */
  #walk(count: number): readonly Row[] {
    const from = this.#at;
    if (count === 0) return this.#go(from);
    this.#go(from + count);
    if (count > 0) return this.#rows.slice(from, this.#at);
    return this.#rows.slice(Math.max(this.#at - 1, 0), Math.max(from - 1, 0)).toReversed();
  }
}
