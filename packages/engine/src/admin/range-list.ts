import { compareBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { containsKey, spansOverlap } from "#base/spans.ts";
import type { KeyNames } from "./key-names.ts";
import type { RangeOrder, RangePage, RangeQuery } from "@holo-fusion/admin-api/range";
import { loadOf, rankOf } from "./range-problems.ts";
import { rangeSpan } from "./range-span.ts";
import type { RangeSummary, Topology } from "@holo-fusion/admin-api/topology";

/** The ranges that match, in order, one page of them. */
export function listRanges(topology: Topology, query: RangeQuery, names: KeyNames): RangePage {
  const matches = matcher(query, names);
  const matching = topology.ranges.filter(matches);
  const compare = orders[query.order];
  matching.sort((a, b) => compare(a, b) || compareBytes(a.startKey, b.startKey));
  if (query.reversed) matching.reverse();
  const skipped = readToken(query.pageToken);
  const end = skipped + query.pageSize;
  const { answeredBy, answeredAtMs, missingNodes } = topology;
  return {
    ranges: matching.slice(skipped, end),
    nextPageToken: end < matching.length ? String(end) : "",
    matchingCount: matching.length,
    totals: topology.totals,
    provenance: { answeredBy, answeredAtMs, missingNodes },
  };
}

type Compare = (a: RangeSummary, b: RangeSummary) => number;

const orders: Readonly<Record<RangeOrder, Compare>> = {
  key: () => 0,
  id: (a, b) => a.rangeId - b.rangeId,
  load: (a, b) => loadOf(b) - loadOf(a),
  size: (a, b) => b.sizeBytes - a.sizeBytes,
  conflicts: (a, b) => b.conflictsPerSecond - a.conflictsPerSecond,
  problems: (a, b) => rankOf(a) - rankOf(b) || loadOf(b) - loadOf(a),
};

function matcher(query: RangeQuery, names: KeyNames): (range: RangeSummary) => boolean {
  const { problem, withProblems, nodeId, leasesOnly, key } = query;
  const table = query.table === "" ? undefined : (names.tableSpan(query.table) ?? noKeys);
  const search = query.search.trim().toLowerCase();
  return (range) =>
    (problem === undefined || range.problems.includes(problem)) &&
    (!withProblems || range.problems.length > 0) &&
    (nodeId === undefined ||
      (leasesOnly
        ? range.leaseholder === nodeId
        : range.replicas.some((replica) => replica.nodeId === nodeId))) &&
    (key === undefined || containsKey(rangeSpan(range), key)) &&
    (table === undefined || (table !== noKeys && spansOverlap(rangeSpan(range), table))) &&
    (search === "" || textOf(range).includes(search));
}

/** Of a table that does not exist. */
const noKeys: Span = { start: new Uint8Array(0), end: new Uint8Array(0) };

function textOf({ rangeId, startLabel, endLabel, tables }: RangeSummary): string {
  return [rangeId, startLabel, endLabel, ...tables].join(" ").toLowerCase();
}

/** What is not a token of ours begins at the first page. */
function readToken(token: string): number {
  return /^\d{1,9}$/.test(token) ? Number(token) : 0;
}
