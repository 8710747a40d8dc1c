"use client";

import type { TimeSeriesProps } from "@holo-fusion/ui/time-series";
import type { Sample } from "../../cluster/history.ts";
import type { ClusterView } from "../../cluster/view.ts";
import { formatClock, formatFigure, zoneName, type TimeFormat } from "../../format/format.ts";
import { SeriesCard } from "../live/series-card.tsx";
import { marksOf } from "./chart-marks.ts";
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
