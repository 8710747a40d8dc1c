import { compareBytes } from "#base/bytes.ts";
import { compareTimestamps, isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { CommitWrite, Expectation } from "#range/range-requests.ts";

/** Something that a transaction has seen and that must not change. */
export interface Seen {
  readonly span: Span;
  readonly since: Timestamp;
}

/**
 * The conditions that a commit must check: one for each time, with its spans in order. Watched spans may overlap. The others are
 * distinct keys, which are locked against any change or only kept from removal.
 */
export function expectationsOf(
  seen: readonly Seen[],
  kind: "watched" | "locked" | "kept" = "watched",
): Expectation[] {
  const onlyRemovals = kind === "kept";
  const areApart = kind !== "watched";
  const [only] = seen;
  if (only === undefined) return [];
  if (seen.length === 1) return [{ since: only.since, spans: [only.span], onlyRemovals, areApart }];
  const expectations: (Expectation & { readonly spans: Span[] })[] = [];
  const sorted = [...seen].sort(
    (a, b) => compareTimestamps(a.since, b.since) || compareBytes(a.span.start, b.span.start),
  );
  for (const { span, since } of sorted) {
    const last = expectations.at(-1);
    if (last !== undefined && !isBefore(last.since, since)) last.spans.push(span);
    else expectations.push({ since, spans: [span], onlyRemovals, areApart });
  }
  return expectations;
}

/** Whether the write of a locked key needs no expectation beside it. An insert asks only that the key is absent, also if it has just been deleted. */
export function isCheckedForChanges(
  { mustBeAbsent, since }: CommitWrite,
  readTimestamp: Timestamp | undefined,
): boolean {
  return !mustBeAbsent && (since ?? readTimestamp) !== undefined;
}
