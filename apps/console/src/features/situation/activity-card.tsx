"use client";

import type { TimeSeriesMark, TimeSeriesProps } from "@holo-fusion/ui/time-series";
import type { Sample } from "../../cluster/history.ts";
import type { ClusterView } from "../../cluster/view.ts";
import { formatClock, formatFigure, zoneName, type TimeFormat } from "../../format/format.ts";
import { SeriesCard } from "../live/series-card.tsx";
import type { ShownChange } from "./changes-card.tsx";
import { activityNow, historySpan } from "./figures.tsx";

/** How hard the cluster worked and how far apart its nodes were, with what happened drawn in. */
export function ActivityCard({
  view,
  samples,
  changes,
  time,
  className,
}: {
  view: ClusterView;
  samples: readonly Sample[];
  changes: readonly ShownChange[];
  time: TimeFormat;
  className?: string;
}) {
  const marks = marksOf(changes, samples);
  const clock = (atMs: number) => formatClock(atMs, time.zone);
  const { statementsPerSecond: statements, roundTripMs: trip } = activityNow(view);
  const statementSeries: TimeSeriesProps = {
    points: samples.map((sample) => ({ atMs: sample.atMs, values: [sample.statementsPerSecond] })),
    series: ["Statements /s"],
    marks,
    summary: `Statements per second, ${historySpan(samples)}: ${statements === undefined ? "unknown now" : `${formatFigure(statements)} now`}`,
    heightPx: 172,
    formatValue: formatFigure,
    formatTime: clock,
  };
  const tripSeries: TimeSeriesProps = {
    ...statementSeries,
    points: samples.map((sample) => ({ atMs: sample.atMs, values: [sample.roundTripMs] })),
    series: ["Round trip, ms"],
    marks: marks.map((mark) => ({ ...mark, text: "" })),
    summary: `Slowest round trip between nodes in milliseconds, ${historySpan(samples)}: ${trip === undefined ? "unknown now" : `${formatFigure(trip)} now`}`,
    heightPx: 140,
  };
  return (
    <SeriesCard
      title="Statements and round trips"
      subtitle={`${historySpan(samples)}, times in ${zoneName(time.nowMs, time.zone)}`}
      className={className}
      empty={{
        title: "No samples yet",
        next: "The console keeps one each second from its start; the first line appears in a moment.",
      }}
      series={[
        {
          caption: "Statements per second",
          lead: (
            <LeadWithFigure figure={statements} unit="/s">
              Statements per second, sum of the nodes that answer.
            </LeadWithFigure>
          ),
          chart: statementSeries,
        },
        {
          caption: "Slowest round trip between nodes",
          lead: (
            <LeadWithFigure figure={trip} unit="ms">
              Slowest round trip between two nodes, milliseconds.
            </LeadWithFigure>
          ),
          chart: tripSeries,
        },
      ]}
    />
  );
}

function LeadWithFigure({
  figure,
  unit,
  children,
}: {
  figure: number | undefined;
  unit: string;
  children: string;
}) {
  return (
    <p className="flex items-baseline justify-between gap-3">
      {children}
      <b className="font-semibold whitespace-nowrap text-ink">
        {figure === undefined ? "unknown" : `${formatFigure(figure)} ${unit}`}
      </b>
    </p>
  );
}

/** Losses are drawn solid, returns and moves dotted; the last few only, losses first, or nothing can be read. */
const marksMax = 3;

function marksOf(changes: readonly ShownChange[], samples: readonly Sample[]): TimeSeriesMark[] {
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
