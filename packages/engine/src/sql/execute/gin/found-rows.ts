import { assert } from "#base/assert.ts";
import type { TermSearch } from "#sql/bind/query-plan.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { evaluateOne, type Compiled } from "#sql/execute/operator.ts";
import type { IndexCodec } from "#sql/execute/row-codec.ts";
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
      const wanted = this.#terms.wantedBy(search, datum, frame.run.context);
      const { mode, terms, countMin = 1, standIns } = wanted;
      const cursorOf = (term: string): EntryCursor =>
        new TermCursor(Buffer.concat([this.#prefix, termPlace(search.column, term)]), scan);
      const found = Array.from(terms, (term) => {
        const other = standIns?.get(term);
        return other === undefined
          ? cursorOf(term)
          : new UnionCursor([term, other].map(cursorOf), 1);
      });
      if (mode === "all") cursors.push(...found);
      else cursors.push(new UnionCursor(found, countMin));
    }
    return cursors.length === 0 ? undefined : inBatches(cursors);
  }
}

async function* inBatches(cursors: readonly EntryCursor[]): AsyncGenerator<readonly Uint8Array[]> {
  const cursor = await intersect(cursors);
  let rowsMax = rowsFirst;
  let batch: Uint8Array[] = [];
  for (let from = ""; ;) {
    const found = await cursor.seek(from);
    if (found === undefined) break;
    batch.push(Buffer.from(found, "latin1"));
    from = `${found}\0`;
    if (batch.length < rowsMax) continue;
    yield batch;
    batch = [];
    rowsMax = Math.min(rowsMax * 4, rowsMost);
  }
  if (batch.length > 0) yield batch;
}
