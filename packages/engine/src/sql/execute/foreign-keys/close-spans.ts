import { compareBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { spansOverlap } from "#base/spans.ts";
import type { KeyValue } from "#kv/api.ts";
import { lowerBound } from "#kv/sorted-writes.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";

/** Fewer spans are searched one by one: of a whole statement, and of one call. */
const allSpansMin = 64;
const spansMin = 16;
/** To pass so many rows takes about as long as one more search. */
const rowsPerSpanMax = 8;

/**
 * Searches many spans of one index with a single scan, where they lie close together, as the keys of a load or of a purge mostly do.
 *
 * - After each try that meets too many rows, it leaves out twice as many tries as before.
 * - No key is passed twice. Deleted rows do not count as met, and keys in no order would pass all of them with each try.
 */
export class CloseSpans {
  readonly #run: Pick<StatementRun, "scan" | "transaction">;
  #skips: number;
  /** Around all scans so far. */
  #passed: Span | undefined;
  #nextSkips = 1;

  constructor(run: Pick<StatementRun, "scan" | "transaction">, spanCount: number) {
    this.#run = run;
    this.#skips = spanCount < allSpansMin ? Infinity : 0;
  }

  /**
   * All rows of each span. These spans are watched then, until a rollback to an earlier savepoint, and the keys between them are not.
   * Undefined: the caller has to search for itself.
   */
  async read(spans: readonly Span[]): Promise<readonly (readonly KeyValue[])[] | undefined> {
    if (spans.length < spansMin || this.#skips-- > 0) return undefined;
    const cover = coverOf(spans);
    if (cover === undefined) return undefined;
    const passed = this.#passed;
    if (passed !== undefined && spansOverlap(cover, passed)) return undefined;
    this.#passed = coverOf([cover, passed ?? cover]);
    const options = { rowsMax: spans.length * rowsPerSpanMax, isUnchecked: true, mayBeEmpty: true };
    const { rows, rest } = await this.#run.scan(cover, options);
    if (rest !== undefined) {
      this.#skips = this.#nextSkips;
      this.#nextSkips *= 2;
      return undefined;
    }
    [this.#skips, this.#nextSkips] = [0, 1];
    return spans.map((span) => {
      this.#run.transaction.watch(span, { isUndoable: true });
      return rows.slice(lowerBound(rows, span.start), span.end && lowerBound(rows, span.end));
    });
  }
}

function coverOf(spans: readonly Span[]): Span | undefined {
  let { start, end } = spans[0] ?? {};
  for (const span of spans) {
    if (start === undefined || end === undefined || span.end === undefined) return undefined;
    if (compareBytes(span.start, start) < 0) start = span.start;
    if (compareBytes(span.end, end) > 0) end = span.end;
  }
  return start && { start, end };
}
