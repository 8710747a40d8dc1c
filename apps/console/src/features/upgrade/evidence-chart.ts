import { figure } from "@holo-fusion/rollout/gate-words";
import { measures, type MeasureName } from "@holo-fusion/rollout/measures";
import type { TimeSeriesMark, TimeSeriesProps } from "@holo-fusion/ui/time-series";
import type { EvidenceLine, GateEvidence } from "../../cluster/upgrade.ts";
import { capitalise, formatClock } from "../../format/format.ts";

export interface EvidenceChart {
  readonly title: string;
  readonly sources: readonly string[];
  readonly chart: TimeSeriesProps;
}

const linesMax = 6;
const heightPx = 168;

/** One chart per measure, its lines over one time axis. Points of different lines need not be of one moment. */
export function chartsOf(evidence: GateEvidence, zone: string): readonly EvidenceChart[] {
  const byMeasure = Map.groupBy(evidence.lines, ({ measure }) => measure);
  const marks = evidence.drainsAtMs.map((atMs): TimeSeriesMark => ({
    atMs,
    text: "drain",
    tone: "unknown",
  }));
  return [...byMeasure].map(([measure, lines]) => chartOf(measure, lines, marks, zone));
}

function chartOf(
  measure: MeasureName,
  all: readonly EvidenceLine[],
  marks: readonly TimeSeriesMark[],
  zone: string,
): EvidenceChart {
  const lines = all.slice(0, linesMax);
  const times = [...new Set(lines.flatMap(({ points }) => points.map(({ atMs }) => atMs)))].sort(
    (a, b) => a - b,
  );
  const values = lines.map(({ points }) => new Map(points.map(({ atMs, value }) => [atMs, value])));
  const usual = lines.find((line) => line.usual !== undefined)?.usual;
  const title = capitalise(measures[measure].text);
  const latest = lines.map((line) => {
    const value = line.points.at(-1)?.value;
    return `${nameOf(line)} ${value === undefined ? "not known" : figure(value, measure)}`;
  });
  const [firstMs, lastMs] = [times[0] ?? 0, times.at(-1) ?? 0];
  return {
    title,
    sources: [...new Set(lines.map(({ source }) => source))],
    chart: {
      points: times.map((atMs) => ({
        atMs,
        values: [
          ...values.map((line) => line.get(atMs) ?? null),
          ...(usual === undefined ? [] : [usual]),
        ],
      })),
      series: [...lines.map(nameOf), ...(usual === undefined ? [] : ["usual before"])],
      marks: marks.filter(({ atMs }) => atMs >= firstMs && atMs <= lastMs),
      summary: `${title}: ${latest.join(", ")}${usual === undefined ? "" : `, usual before ${figure(usual, measure)}`}`,
      heightPx,
      formatValue: (value) => figure(value, measure),
      formatTime: (atMs) => formatClock(atMs, zone),
      scale: measures[measure].unit === "count" ? "whole" : "decimal",
    },
  };
}

function nameOf({ node, cohort }: EvidenceLine): string {
  if (cohort !== undefined) return cohort === "upgraded" ? "upgraded nodes" : "other nodes";
  return node === undefined ? "cluster" : `n${node}`;
}
