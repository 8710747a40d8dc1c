"use client";

import { usePlotArea, useXAxisScale } from "recharts";
import type { Tone } from "./shape.tsx";

export interface MarkLabel {
  /** Of its middle. */
  readonly xPx: number;
  readonly text: string;
  readonly tone: Tone;
}

const fontSizePx = 10.5;
/** The server draws no text that could be measured. This is a little more than a letter takes on average. */
const letterPx = 0.58 * fontSizePx;
const gapPx = 8;

const halfOf = ({ text }: MarkLabel): number => (text.length * letterPx) / 2;

/** Moves labels inside the edges, and leaves out those that would cover a graver or a later one. */
export function placeLabels(
  labels: readonly MarkLabel[],
  leftPx: number,
  rightPx: number,
): MarkLabel[] {
  const placed: MarkLabel[] = [];
  const byRank = labels
    .filter(({ text }) => text !== "")
    .sort((a, b) => Number(b.tone === "crit") - Number(a.tone === "crit") || b.xPx - a.xPx);
  for (const label of byRank) {
    const halfPx = halfOf(label);
    const xPx = Math.max(leftPx + halfPx, Math.min(label.xPx, rightPx - halfPx));
    if (placed.every((other) => Math.abs(other.xPx - xPx) >= halfOf(other) + halfPx + gapPx)) {
      placed.push({ ...label, xPx });
    }
  }
  return placed;
}

export const colourOfMark = (tone: Tone): string =>
  tone === "crit" ? "var(--crit-fg)" : "var(--ink-2)";

/** The words above a chart's marks. It stands inside the chart, whose scale it reads. */
export function MarkLabels({
  marks,
}: {
  readonly marks: readonly (Omit<MarkLabel, "xPx"> & { readonly atMs: number })[];
}) {
  const scale = useXAxisScale();
  const area = usePlotArea();
  if (scale === undefined || area === undefined) return null;
  const rightPx = area.x + area.width;
  const labels = marks
    .map(({ atMs, text, tone }) => ({ xPx: scale(atMs) ?? Number.NaN, text, tone }))
    .filter(({ xPx }) => xPx >= area.x && xPx <= rightPx);
  return placeLabels(labels, area.x, rightPx).map(({ xPx, text, tone }) => (
    <text
      key={xPx}
      x={xPx}
      y={area.y - 5}
      textAnchor="middle"
      fill={colourOfMark(tone)}
      fontSize={fontSizePx}
      fontWeight={600}
    >
      {text}
    </text>
  ));
}
