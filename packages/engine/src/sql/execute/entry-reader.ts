import type { Span } from "#base/ids.ts";
import { prefixSpan } from "#base/keys.ts";
import { once } from "#base/once.ts";
import type { KeyValue, ReadOptions, ScanChunk } from "#kv/api.ts";
import { mergedSearchesMax, type ScanPlan } from "#sql/bind/query-plan.ts";
import { columnsEnd } from "./entry-decoder.ts";
import { mergeSearches, type MergeOptions } from "./merge-searches.ts";
import { batchRowsMax } from "./operator.ts";
import type { IndexCodec } from "./row-codec.ts";
import type { RowFetcher } from "./row-fetcher.ts";
import { scanPrefixes } from "./scan-prefixes.ts";
import type { ScanRange } from "./scan-range.ts";
import { sortEntries } from "./sort-entries.ts";
import type { StatementRun } from "./statement-run.ts";
import { Waves } from "./waves.ts";

/** After so many single look-ups, the scan checks whether they are still worthwhile. */
const prefixesFoundMax = 64;

/** The entries of several spans are gathered up to these bounds. The operator above may want only the first row. */
export const gatheredSpansMax = 64;
export const gatheredBytesMax = 256 * 1024;

type Entries = AsyncIterable<readonly KeyValue[]>;
type RangeOf<Kind> = Extract<ScanRange, { readonly kind: Kind }>;

/** Reads the entries of a scan that makes many searches in its index, in the order that the scan promises. */
export class EntryReader {
  readonly #plan: ScanPlan;
  readonly #fetcher: RowFetcher;
  readonly #reading: ReadOptions;
  readonly #comparedFrom: () => MergeOptions["comparedFrom"];

  constructor(plan: ScanPlan, index: IndexCodec, fetcher: RowFetcher, reading: ReadOptions) {
    this.#plan = plan;
    this.#fetcher = fetcher;
    this.#reading = reading;
    this.#comparedFrom = once(() => columnsEnd(index, plan.mergedFrom ?? 0));
  }

  ofPrefixes({ prefixes, areWholeKeys }: RangeOf<"prefixes">, run: StatementRun): Entries {
    const entries = scanPrefixes(prefixes, {
      reverse: this.#plan.reverse,
      areWholeKeys,
      scan: (span) => this.#scan(span, run),
      findMax: areWholeKeys ? batchRowsMax : prefixesFoundMax,
      find: (some) =>
        areWholeKeys ? this.#ofKeys(some, run) : this.#ofSpans(some.map(prefixSpan), run),
    });
    return this.#plan.mergedFrom === undefined ? entries : this.#sorted(entries, run);
  }

  /** The buckets of a key USING HASH, or the searches of a scan with `mergedFrom`. */
  merged(
    range: RangeOf<"buckets" | "spans">,
    rowsWanted: number | undefined,
    run: StatementRun,
  ): Entries {
    const { reverse } = this.#plan;
    if (range.kind === "spans" && range.spans.length > mergedSearchesMax(this.#plan)) {
      return this.#sorted(this.#ofSpans(range.spans, run), run);
    }
    return mergeSearches(
      range.kind === "buckets" ? range.buckets : range.spans.map((one) => [one]),
      {
        comparedFrom: this.#comparedFrom(),
        reverse,
        rowsWanted,
        scan: (span, { rowsMax, ...options }) =>
          run.scan(span, {
            ...this.#reading,
            ...options,
            rowsMax: Math.min(rowsMax, run.pacer.readRows),
          }),
        pace: () => run.pacer.pace(),
      },
    );
  }

  #sorted(entries: Entries, run: StatementRun): Entries {
    const order = { comparedFrom: this.#comparedFrom(), reverse: this.#plan.reverse };
    return sortEntries(entries, order, run);
  }

  #scan(span: Span, run: StatementRun): Promise<ScanChunk> {
    const { reverse } = this.#plan;
    return run.scan(span, { rowsMax: run.pacer.readRows, reverse, ...this.#reading });
  }

  async *#ofKeys(keys: readonly Uint8Array[], run: StatementRun): Entries {
    for (let left = keys; left.length > 0;) {
      const values = await this.#fetcher.read(left, run);
      yield left.flatMap((key, at) => {
        const value = values[at];
        return value === undefined ? [] : { key, value };
      });
      left = left.slice(values.length);
    }
  }

  async *#ofSpans(spans: readonly Span[], run: StatementRun): Entries {
    const scan = (span: Span): Promise<ScanChunk> => this.#scan(span, run);
    const waves = new Waves(run, scan);
    let found: KeyValue[] = [];
    for (const [at, span] of spans.entries()) {
      let chunk = (await waves.resultFor(spans, at)) ?? (await scan(span));
      for (; chunk.rest !== undefined; chunk = await scan(chunk.rest)) {
        yield found.concat(chunk.rows);
        found = [];
      }
      found.push(...chunk.rows);
      const hasLong = chunk.rows.some(
        ({ value }) => value.length * gatheredSpansMax > gatheredBytesMax,
      );
      const isTurnOver = at % gatheredSpansMax === gatheredSpansMax - 1;
      if (hasLong || isTurnOver || found.length >= gatheredSpansMax) yield found.splice(0);
    }
    yield found;
  }
}
