"use client";

import { useId } from "react";
import {
  Area,
  CartesianGrid,
  ComposedChart,
  Line,
  ReferenceArea,
  ReferenceLine,
  ResponsiveContainer,
  Tooltip,
  XAxis,
  YAxis,
} from "recharts";
import { colourOfMark, MarkLabels } from "./mark-labels.tsx";
import { seriesStroke } from "./series-stroke.tsx";
import type { Tone } from "./shape.tsx";

export interface TimeSeriesPoint {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  /** One value per series; null where nothing is known, which breaks the line. */
  readonly values: readonly (number | null)[];
}

export interface TimeSeriesMark {
  readonly atMs: number;
  readonly text: string;
  readonly tone: Tone;
}

export interface TimeSeriesProps {
  readonly points: readonly TimeSeriesPoint[];
  /** At most six; the second and later also differ by dash. */
  readonly series: readonly string[];
  readonly marks?: readonly TimeSeriesMark[];
  /** One sentence with the finding, read out in place of the picture. */
  readonly summary: string;
  readonly heightPx: number;
  readonly formatValue: (value: number) => string;
  readonly formatTime: (atMs: number) => string;
  /** What round values of the axis are: of anything, of things that are counted, or of bytes. */
  readonly scale?: AxisScale;
  /** Charts with the same name show their values at the time that is pointed at in any of them. */
  readonly together?: string;
}

export type AxisScale = "decimal" | "whole" | "binary";

const labelStyle = { fill: "var(--ink-3)", fontSize: 10.5, fontWeight: 500 };

/** One question per chart: hairlines, no axis lines, the present value at the line's end in the caller's caption. */
export function TimeSeries(props: TimeSeriesProps) {
  const { points, series, marks = [], formatValue, formatTime } = props;
  const top = Math.max(0, ...points.flatMap((point) => point.values.map(Number)));
  const ticks = ticksFor(top, props.scale);
  const data = points.map((point) => ({ atMs: point.atMs, ...point.values }));
  const times = timeTicksFor(points[0]?.atMs ?? 0, points.at(-1)?.atMs ?? 0);
  const hatching = useId();
  return (
    <div role="img" aria-label={props.summary} style={{ height: props.heightPx }}>
      <ResponsiveContainer width="100%" height="100%">
        <ComposedChart
          data={data}
          margin={{ top: 18, right: 10, bottom: 0, left: 0 }}
          accessibilityLayer={false}
          {...(props.together === undefined ? {} : { syncId: props.together })}
        >
          <defs>
            <pattern
              id={hatching}
              width="8"
              height="8"
              patternUnits="userSpaceOnUse"
              patternTransform="rotate(45)"
            >
              <line y2="8" stroke="var(--unk-bg)" strokeWidth="4" />
            </pattern>
          </defs>
          {gapsOf(points).map(({ fromMs, toMs }) => (
            <ReferenceArea key={fromMs} x1={fromMs} x2={toMs} fill={`url(#${hatching})`} />
          ))}
          <CartesianGrid vertical={false} stroke="var(--line)" />
          <XAxis
            dataKey="atMs"
            type="number"
            domain={["dataMin", "dataMax"]}
            ticks={times}
            tickFormatter={(atMs: number) => withoutSeconds(formatTime(atMs))}
            tickLine={false}
            axisLine={false}
            tick={labelStyle}
            minTickGap={24}
            height={22}
          />
          <YAxis
            width={46}
            ticks={ticks}
            tickFormatter={formatValue}
            tickLine={false}
            axisLine={false}
            tick={labelStyle}
            domain={[0, ticks.at(-1) ?? 1]}
          />
          <Tooltip
            isAnimationActive={false}
            cursor={{ stroke: "var(--control-line)" }}
            labelFormatter={(label) => formatTime(Number(label))}
            formatter={(value, name) => [formatValue(Number(value)), series[Number(name)] ?? ""]}
            contentStyle={{
              background: "var(--raised)",
              border: "1px solid var(--line-strong)",
              borderRadius: 6,
              fontSize: 12,
              padding: "6px 10px",
            }}
            labelStyle={{ color: "var(--ink-2)" }}
            itemStyle={{ color: "var(--ink)", padding: 0 }}
          />
          {series.length === 1 && (
            <Area
              dataKey="0"
              stroke="none"
              fill="var(--s1)"
              fillOpacity="var(--area-a)"
              isAnimationActive={false}
              tooltipType="none"
              activeDot={false}
            />
          )}
          {series.map((name, index) => (
            <Line
              key={name}
              dataKey={String(index)}
              name={String(index)}
              {...seriesStroke(index)}
              strokeWidth={1.75}
              dot={false}
              isAnimationActive={false}
              connectNulls={false}
            />
          ))}
          {marks.map((mark) => (
            <ReferenceLine
              key={`${mark.atMs}${mark.text}`}
              x={mark.atMs}
              stroke={colourOfMark(mark.tone)}
              strokeWidth={1.2}
              strokeDasharray={mark.tone === "crit" ? "" : "2 2"}
            />
          ))}
          <MarkLabels marks={marks} />
        </ComposedChart>
      </ResponsiveContainer>
    </div>
  );
}

/** Where no series has a value, from the last point that has one to the next. */
export function gapsOf(
  points: readonly TimeSeriesPoint[],
): { readonly fromMs: number; readonly toMs: number }[] {
  const gaps: { fromMs: number; toMs: number }[] = [];
  let knownMs = points[0]?.atMs ?? 0;
  let isGap = false;
  for (const { atMs, values } of points) {
    const isKnown = values.some((value) => value !== null);
    if (isKnown && isGap) gaps.push({ fromMs: knownMs, toMs: atMs });
    if (isKnown) knownMs = atMs;
    isGap = !isKnown;
  }
  const endMs = points.at(-1)?.atMs ?? 0;
  if (isGap && endMs > knownMs) gaps.push({ fromMs: knownMs, toMs: endMs });
  return gaps;
}

const minuteMs = 60_000;
const timeStepsMs = [1 / 6, 0.5, 1, 2, 5, 10, 15, 30, 60, 180, 360, 720, 1_440].map(
  (minutes) => minutes * minuteMs,
);

/** Round times within, at most six. */
export function timeTicksFor(fromMs: number, toMs: number): number[] {
  const rough = (toMs - fromMs) / 6;
  const stepMs = timeStepsMs.find((step) => step >= rough) ?? Math.ceil(rough / 864e5) * 864e5;
  const firstMs = Math.ceil(fromMs / stepMs) * stepMs;
  return Array.from(
    { length: Math.max(0, Math.floor((toMs - firstMs) / stepMs) + 1) },
    (_, index) => firstMs + index * stepMs,
  );
}

/** `14:05` for `14:05:00`. */
function withoutSeconds(time: string): string {
  return time.replace(/^(\d\d:\d\d):00$/, "$1");
}

/** Three to five round values from zero to at least the top. */
export function ticksFor(top: number, scale: AxisScale = "decimal"): number[] {
  if (!(top > 0)) return [0, 1];
  if (scale === "binary") {
    const unit = 1024 ** Math.max(0, Math.floor(Math.log2(top) / 10));
    return ticksFor(top / unit).map((tick) => tick * unit);
  }
  const rough = Math.max(top / 4, scale === "whole" ? 1 : 0);
  const unit = 10 ** Math.floor(Math.log10(rough));
  const steps = scale === "whole" && unit < 10 ? [1, 2, 5, 10] : [1, 2, 2.5, 5, 10];
  const step = (steps.find((factor) => factor * unit >= rough) ?? 10) * unit;
  const count = Math.ceil(top / step - 1e-9);
  return Array.from({ length: count + 1 }, (_, index) => Number((index * step).toPrecision(6)));
}
