import { assert } from "#base/assert.ts";
import type { IndexDescriptor } from "#catalog/descriptor.ts";
import type { TermSearch } from "#sql/bind/query-plan.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { noRow, termClass } from "#sql/types/index-terms.ts";
import type { TermClass, WantedTerms } from "#sql/types/index-terms.ts";

interface TermColumn {
  /** In the row of `IndexCodec.valuesOf`. */
  readonly slot: number;
  readonly terms: TermClass;
}

/**
 * The keys of a GIN index: one for each term of a row.
 *
 *   prefix ‖ column, from 0 ‖ term ‖ primary key   → primary key
 *
 * So the rows that have a term are found in the order of their primary keys.
 */
export class TermEntries {
  readonly columns: readonly TermColumn[];

  constructor(
    { columnOrders }: IndexDescriptor,
    columns: readonly { readonly slot: number; readonly typeOid: number }[],
  ) {
    this.columns = columns.map(({ slot, typeOid }, at) => ({
      slot,
      terms: termClass(typeOid, columnOrders?.[at]?.operatorClass),
    }));
  }

  /** Null satisfies no condition. */
  wantedBy(
    search: Pick<TermSearch, "column" | "operator">,
    value: Datum,
    context: EvalContext,
  ): WantedTerms {
    const column = this.columns[search.column];
    assert(column !== undefined, `a GIN index has a column ${search.column}`);
    return value === null ? noRow : column.terms.wantedBy(search.operator, value, context);
  }

  /**
   * What follows the index's prefix, and is followed by the primary key, for each term of the row. Undefined stands for a
   * term that was there before: however often terms repeat, whoever asks for them gets to pause.
   */
  *of(values: Row): Generator<Uint8Array | undefined> {
    for (const [at, { slot, terms }] of this.columns.entries()) {
      const value = values[slot] ?? null;
      if (value === null) continue;
      const seen = new Set<string>();
      for (const term of terms.termsIn(value)) {
        if (seen.has(term)) {
          yield undefined;
          continue;
        }
        seen.add(term);
        yield termPlace(at, term);
      }
    }
  }
}

/** Where the entries with this term of this column lie, behind the index's prefix. */
export function termPlace(column: number, term: string): Uint8Array {
  const place = Buffer.allocUnsafe(1 + term.length);
  place[0] = column;
  // Terms are short, and a loop beats the call out of JavaScript.
  for (let at = 0; at < term.length; at++) place[1 + at] = term.charCodeAt(at);
  return place;
}
