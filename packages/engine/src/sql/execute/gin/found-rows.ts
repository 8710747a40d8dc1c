import { assert } from "#base/assert.ts";
import type { TermSearch } from "#sql/bind/query-plan.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { evaluateOne, type Compiled } from "#sql/execute/operator.ts";
import type { Pacer } from "#sql/execute/pacer.ts";
import type { IndexCodec } from "#sql/execute/row-codec.ts";
import type { Datum } from "#sql/types/datum.ts";
import { isLongArray, searchedParts } from "#sql/types/index-terms.ts";
import { intersect, TermCursor, UnionCursor } from "./key-cursor.ts";
import type { EntryCursor, ScanEntries } from "./key-cursor.ts";
import { termPlace, type TermEntries } from "./term-entries.ts";

/** Rows are looked up in batches, the first of which is small for the sake of LIMIT. */
const rowsFirst = 32;
const rowsMost = 1_024;

/** Finds the rows that may satisfy conditions on the columns of a GIN index. Their conditions must be checked again. */
export class FoundRows {
  readonly #prefix: Uint8Array;
  readonly #terms: TermEntries;
  readonly #searches: readonly { readonly search: TermSearch; readonly value: Compiled }[];

  constructor(
    { prefix, terms }: IndexCodec,
    searches: readonly TermSearch[],
    compile: (expression: Expression) => Compiled,
  ) {
    assert(terms !== undefined, "only a GIN index has terms");
    this.#prefix = prefix;
    this.#terms = terms;
    this.#searches = searches.map((search) => ({ search, value: compile(search.value) }));
  }

  /**
   * What follows the table's prefix in the rows' primary keys, in their order; undefined: the conditions ask for no terms,
   * so that any row may satisfy them.
   */
  async keys(
    frame: Frame,
    scan: ScanEntries,
  ): Promise<AsyncGenerator<readonly Uint8Array[]> | undefined> {
    const cursors: EntryCursor[] = [];
    for (const { search, value } of this.#searches) {
      const datum = await evaluateOne(value, frame.row, frame);
      const parts = isLongArray(datum) ? searchedParts(search.operator, datum) : [datum];
      if (parts === undefined) continue;
      const alternatives: EntryCursor[][] = [];
      for (const part of parts) {
        if (alternatives.length > 0) await frame.run.pacer.pace();
        alternatives.push(this.#cursorsFor(search, part, frame, scan));
      }
      // Where there are several, each is one union.
      if (parts.length > 1) cursors.push(new UnionCursor(alternatives.flat(), 1));
      else for (const cursor of alternatives.flat()) cursors.push(cursor);
    }
    return cursors.length === 0 ? undefined : inBatches(cursors, frame.run.pacer);
  }

  /** A row must be found by all of them. */
  #cursorsFor(search: TermSearch, value: Datum, frame: Frame, scan: ScanEntries): EntryCursor[] {
    const wanted = this.#terms.wantedBy(search, value, frame.run.context);
    const { mode, terms, countMin = 1, standIns } = wanted;
    const cursorOf = (term: string): EntryCursor =>
      new TermCursor(Buffer.concat([this.#prefix, termPlace(search.column, term)]), scan);
    const found = Array.from(terms, (term) => {
      const other = standIns?.get(term);
      return other === undefined ? cursorOf(term) : new UnionCursor([term, other].map(cursorOf), 1);
    });
    return mode === "all" ? found : [new UnionCursor(found, countMin)];
  }
}

async function* inBatches(
  cursors: readonly EntryCursor[],
  pacer: Pacer,
): AsyncGenerator<readonly Uint8Array[]> {
  const cursor = await intersect(cursors);
  let rowsMax = rowsFirst;
  let batch: Uint8Array[] = [];
  for (let from = ""; ;) {
    const found = await cursor.seek(from);
    if (found === undefined) break;
    batch.push(Buffer.from(found, "latin1"));
    from = `${found}\0`;
    // A union looks at all its terms for each row.
    if (batch.length % rowsFirst === 0) await pacer.pace();
    if (batch.length < rowsMax) continue;
    yield batch;
    batch = [];
    rowsMax = Math.min(rowsMax * 4, rowsMost);
  }
  if (batch.length > 0) yield batch;
}
