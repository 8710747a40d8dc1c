import type { TimeSeriesMark } from "@holo-fusion/ui/time-series";
import type { Sample } from "../../cluster/history.ts";
import type { ShownChange } from "./changes-card.tsx";

/** Losses are drawn solid, returns and moves dotted; the last few only, losses first, or nothing can be read. */
const marksMax = 3;

export function marksOf(
  changes: readonly ShownChange[],
  samples: readonly Pick<Sample, "atMs">[],
): TimeSeriesMark[] {
  const fromMs = samples[0]?.atMs ?? Number.POSITIVE_INFINITY;
  const toMs = samples.at(-1)?.atMs ?? 0;
  return changes
    .flatMap(({ atMs, change }): TimeSeriesMark[] => {
      const text = shortName(change);
      if (text === undefined || atMs < fromMs || atMs > toMs) return [];
      const isLoss = change.kind === "nodeDown" || change.kind === "contactLost";
      return [{ atMs, text, tone: isLoss ? "crit" : "info" }];
    })
    .filter(
      (mark, at, all) =>
        all.findIndex(({ atMs, text }) => atMs === mark.atMs && text === mark.text) === at,
    )
    .sort((a, b) => Number(b.tone === "crit") - Number(a.tone === "crit"))
    .slice(0, marksMax);
}

function shortName(change: ShownChange["change"]): string | undefined {
  switch (change.kind) {
    case "nodeDown":
      return `n${change.nodeId} silent`;
    case "nodeUp":
      return `n${change.nodeId} back`;
    case "leaseholderMoved":
      return change.to === 0 ? undefined : `lease → n${change.to}`;
    case "contactLost":
      return "no contact";
    default:
      return undefined;
  }
}
