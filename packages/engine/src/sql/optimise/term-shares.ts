import { keyString } from "#base/bytes.ts";
import type { ColumnStatistics } from "#catalog/statistics.ts";
import type { WantedTerms } from "#sql/types/index-terms.ts";

const commonByTerm = new WeakMap<ColumnStatistics, ReadonlyMap<string, number>>();

/**
 * The share of the rows of a GIN index that have the wanted terms. Of several that are all wanted, the rarest counts: the
 * trigrams of a word, or a key and its value, mostly come together.
 */
export function shareOfTerms(
  statistics: ColumnStatistics,
  { mode, terms, countMin = 1 }: WantedTerms,
): number {
  const common = commonOf(statistics);
  let [least, sum] = [1, 0];
  for (const term of terms) {
    const share = common.get(term) ?? 1 / statistics.distinct;
    least = Math.min(least, share);
    sum += share;
  }
  return mode === "all" ? least : Math.min(1, sum / countMin);
}

function commonOf(statistics: ColumnStatistics): ReadonlyMap<string, number> {
  const { commonValues, commonShares } = statistics;
  const common =
    commonByTerm.get(statistics) ??
    new Map(
      commonValues.map((term, at) => [
        term instanceof Uint8Array ? keyString(term) : "",
        commonShares[at] ?? 0,
      ]),
    );
  commonByTerm.set(statistics, common);
  return common;
}
