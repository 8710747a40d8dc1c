import type { Span } from "#base/ids.ts";
import { clip, containsSpan, spansOverlap } from "#base/spans.ts";
import type { RangeSizes } from "#sql/execute/relation-size.ts";

/** Sizes as the ranges report them; for a part of a range nobody knows. */
export function rangeSizes(
  ranges: readonly { readonly span: Span; readonly sizeBytes: number }[],
): RangeSizes {
  return {
    totalBytes: ranges.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    within(span) {
      let bytes = 0;
      const rest: Span[] = [];
      for (const range of ranges) {
        if (!spansOverlap(range.span, span)) continue;
        if (containsSpan(span, range.span)) bytes += range.sizeBytes;
        else rest.push(clip(span, range.span));
      }
      return { bytes, rest };
    },
  };
}
