import type { BoardPlan, ChartPlan, LinePlan, Unit } from "./boards.ts";
import {
  growthInSteps,
  peaksInSteps,
  quantileOf,
  ratesOf,
  type Bucket,
  type Grid,
  type MetricSeries,
  type NodeMetrics,
} from "./metrics.ts";

/** Lines that a chart can tell apart. */
export const linesMax = 6;

export interface Chart {
  readonly title: string;
  readonly subject: string;
  readonly unit: Unit;
  readonly isHarm: boolean;
  /** What the lines show when their names do not say it: with a line a node only one thing is drawn. */
  readonly shows: string | undefined;
  /** The names of its lines. */
  readonly lines: readonly string[];
  /** One value a line; null where nothing was measured. */
  readonly points: readonly {
    readonly atMs: number;
    readonly values: readonly (number | null)[];
  }[];
  /** Observations behind percentiles, over the whole time shown; undefined for other charts. */
  readonly observations: number | undefined;
  /** Nodes that have none of its metrics although others do. */
  readonly without: readonly number[];
}

export interface BoardCharts {
  readonly charts: readonly Chart[];
  /** Titles of charts for which no node has a figure. */
  readonly absent: readonly string[];
}

/** `merged`: the nodes taken together; `each`: a line for every node. */
export type NodeSplit = "merged" | "each";

/** The charts of a board over some nodes. Pure. */
export function chartsOf(
  board: BoardPlan,
  nodes: readonly NodeMetrics[],
  grid: Grid,
  split: NodeSplit,
): BoardCharts {
  const charts: Chart[] = [];
  const absent: string[] = [];
  for (const plan of board.charts) {
    const parts =
      plan.each === undefined ? [["", nodes] as const] : partsBy(plan, plan.each, nodes);
    const found = parts.flatMap(
      ([value, part]) => chartOf(plan, inWords(plan, value), part, grid, split) ?? [],
    );
    if (found.length === 0) absent.push(plan.title.replace("{} ", ""));
    charts.push(...found);
  }
  return { charts, absent };
}

function inWords({ words }: ChartPlan, value: string): string {
  return words?.[value] ?? value;
}

/** For each value of a label the nodes with only those series that have it, in the plan's order or by name. */
function partsBy(
  { lines, words = {} }: ChartPlan,
  label: string,
  nodes: readonly NodeMetrics[],
): (readonly [value: string, nodes: readonly NodeMetrics[]])[] {
  const parts = new Map<string, NodeMetrics[]>();
  for (const node of nodes) {
    const own = new Map<string, MetricSeries[]>();
    for (const series of seriesOf(lines[0], node)) {
      const value = series.labels[label];
      if (value === undefined) continue;
      const others = own.get(value);
      if (others === undefined) own.set(value, [series]);
      else others.push(series);
    }
    for (const [value, series] of own) {
      const part = parts.get(value) ?? [];
      part.push({ ...node, series });
      parts.set(value, part);
    }
  }
  const order = Object.keys(words);
  const placeOf = (value: string) => (value in words ? order.indexOf(value) : order.length);
  return [...parts].toSorted(([a], [b]) => placeOf(a) - placeOf(b) || byName(a, b));
}

function chartOf(
  plan: ChartPlan,
  value: string,
  nodes: readonly NodeMetrics[],
  grid: Grid,
  split: NodeSplit,
): Chart | undefined {
  const has = (line: LinePlan) => (node: NodeMetrics) => seriesOf(line, node).length > 0;
  const lines = plan.lines.filter((line) => nodes.some(has(line)));
  const [leading] = lines;
  if (leading === undefined) return undefined;
  const drawn = drawnLines(plan, lines, leading, nodes, grid, split);
  return {
    title: plan.title.replace("{}", value),
    subject: plan.subject.replace("{}", value),
    unit: plan.unit,
    isHarm: plan.isHarm ?? false,
    shows: split === "each" && plan.lines.length > 1 ? leading.name : undefined,
    lines: drawn.map(({ name }) => name),
    points: Array.from({ length: grid.count }, (_, step) => ({
      // A step is over at its end, and that is when its value is known.
      atMs: grid.startMs + (step + 1) * grid.stepMs,
      values: drawn.map(({ values }) => rounded(values[step] ?? null)),
    })),
    observations: leading.kind === "quantile" ? observationsOf(leading, nodes, grid) : undefined,
    // Where a label names what happened, a node without it may just never have seen it happen.
    without:
      plan.by !== undefined
        ? []
        : nodes
            .filter((node) => !lines.some((line) => has(line)(node)))
            .map(({ nodeId }) => nodeId),
  };
}

type Values = readonly (number | null)[];

interface DrawnLine {
  readonly name: string;
  readonly values: Values;
}

function drawnLines(
  plan: ChartPlan,
  lines: readonly LinePlan[],
  leading: LinePlan,
  nodes: readonly NodeMetrics[],
  grid: Grid,
  split: NodeSplit,
): readonly DrawnLine[] {
  if (split === "each") {
    const measured = nodes.filter((node) => seriesOf(leading, node).length > 0);
    return distinct(
      measured.map((node) => ({
        name: `n${String(node.nodeId)}`,
        parts: [node],
        values: valuesOf(leading, [node], grid),
      })),
      (others) => valuesOf(leading, others, grid),
    );
  }
  if (plan.by !== undefined) {
    return distinct(
      partsBy(plan, plan.by, nodes).map(([value, parts]) => ({
        name: leading.name.replace("{}", inWords(plan, value)),
        parts,
        values: valuesOf(leading, parts, grid),
      })),
      (others) => valuesOf(leading, others, grid),
    );
  }
  return lines.map((line) => ({ name: line.name, values: valuesOf(line, nodes, grid) }));
}

/** As many lines as can be told apart: those with the highest peaks, and the rest as one. */
function distinct(
  lines: readonly (DrawnLine & { readonly parts: readonly NodeMetrics[] })[],
  together: (parts: readonly NodeMetrics[]) => Values,
): readonly DrawnLine[] {
  if (lines.length <= linesMax) return lines;
  const peaks = new Map(
    lines.map((line) => [line, Math.max(0, ...line.values.map(Number))] as const),
  );
  const peakOf = (line: (typeof lines)[number]) => peaks.get(line) ?? 0;
  const highest = lines
    .filter((line) => peakOf(line) > 0)
    .toSorted((a, b) => peakOf(b) - peakOf(a))
    .slice(0, linesMax - 1);
  const others = lines.filter((line) => !highest.includes(line));
  return [
    ...highest.toSorted((a, b) => byName(a.name, b.name)),
    {
      name:
        highest.length === 0 ? `All ${String(others.length)}` : `${String(others.length)} others`,
      values: together(others.flatMap(({ parts }) => parts)),
    },
  ];
}

function byName(a: string, b: string): number {
  return a.localeCompare(b, "en", { numeric: true });
}

function valuesOf(line: LinePlan, nodes: readonly NodeMetrics[], grid: Grid): Values {
  switch (line.kind) {
    case "rate":
      return merged(nodes, grid, sum, (node) =>
        merged(seriesOf(line, node), grid, sum, ({ values }) =>
          ratesOf(growthInSteps(node, values, grid), grid.stepMs),
        ),
      );
    case "level":
      return merged(nodes, grid, merges[line.merge], (node) =>
        merged(seriesOf(line, node), grid, sum, ({ values }) => peaksInSteps(node, values, grid)),
      );
    case "quantile":
      return bucketsInSteps(line, nodes, grid).map(
        (buckets) => quantileOf(line.quantile, buckets) ?? null,
      );
    case "mean": {
      const counts = grownInSteps(line.count, nodes, grid);
      return grownInSteps(line.metric, nodes, grid).map((amount, step) => {
        const count = counts[step] ?? 0;
        return count === 0 ? null : (amount * line.scale) / count;
      });
    }
  }
}

const sum = (a: number, b: number) => a + b;
const merges = { sum, max: Math.max, min: Math.min } as const;

/** Step by step one value of many; what was not measured does not count. */
function merged<Part>(
  parts: readonly Part[],
  grid: Grid,
  merge: (a: number, b: number) => number,
  valuesOfPart: (part: Part) => Values,
): (number | null)[] {
  const values: (number | null)[] = Array.from({ length: grid.count }, () => null);
  for (const part of parts) {
    valuesOfPart(part).forEach((value, step) => {
      const before = values[step] ?? null;
      if (value !== null) values[step] = before === null ? value : merge(before, value);
    });
  }
  return values;
}

/** How much a metric grew in each step, over all nodes. */
function grownInSteps(name: string, nodes: readonly NodeMetrics[], grid: Grid): number[] {
  const steps = Array.from({ length: grid.count }, () => 0);
  for (const node of nodes) {
    for (const { values } of node.series.filter((series) => series.name === name)) {
      growthInSteps(node, values, grid).forEach(({ amount }, step) => {
        steps[step] = (steps[step] ?? 0) + amount;
      });
    }
  }
  return steps;
}

/** How many observations fell under each bound in each step, over all nodes. */
function bucketsInSteps(line: LinePlan, nodes: readonly NodeMetrics[], grid: Grid): Bucket[][] {
  const steps = Array.from({ length: grid.count }, () => new Map<number, number>());
  for (const node of nodes) {
    for (const series of seriesOf(line, node)) {
      const le = Number((series.labels["le"] ?? "").replace("+Inf", "Infinity"));
      growthInSteps(node, series.values, grid).forEach(({ amount }, step) => {
        const counts = steps[step];
        counts?.set(le, (counts.get(le) ?? 0) + amount);
      });
    }
  }
  return steps.map((counts) => [...counts].map(([le, count]) => ({ le, count })));
}

function observationsOf(line: LinePlan, nodes: readonly NodeMetrics[], grid: Grid): number {
  const whole = { ...grid, stepMs: grid.stepMs * grid.count, count: 1 };
  const [buckets = []] = bucketsInSteps(line, nodes, whole);
  return Math.round(Math.max(0, ...buckets.map(({ count }) => count)));
}

/** The series of a node that a line is made of. */
function seriesOf(line: LinePlan, node: NodeMetrics): MetricSeries[] {
  const name = line.kind === "quantile" ? `${line.metric}_bucket` : line.metric;
  return node.series.filter((series) => series.name === name);
}

/** More digits than a chart can show are only bytes. */
function rounded(value: number | null): number | null {
  return value === null ? null : Number(value.toPrecision(4));
}

/**
 * A line whose last minute differs much from the first half of the time shown; both are medians. Harm counts from
 * its latest readings on: a minute is long for whoever looks because something broke.
 */
export interface Standout {
  readonly chart: Chart;
  readonly line: string;
  readonly now: number;
  readonly before: number;
}

/** Changes smaller than this are noise, whatever their ratio. */
const noise: Readonly<Record<Unit, number>> = {
  perSecond: 1,
  seconds: 0.01,
  millis: 10,
  bytes: 64 * 1024 ** 2,
  bytesPerSecond: 1024 ** 2,
  count: 3,
  cores: 0.2,
};
const nowMs = 60_000;
const harmNowMs = 20_000;
const standoutRatio = 2;

/** What has changed most, harm before other changes; undefined when nothing has doubled or halved. Pure. */
export function standoutOf(charts: readonly Chart[]): Standout | undefined {
  let worst:
    | { readonly standout: Standout; readonly isHarm: boolean; readonly ratio: number }
    | undefined;
  for (const chart of charts) {
    const lastMs = chart.points.at(-1)?.atMs ?? 0;
    chart.lines.forEach((line, index) => {
      const known = chart.points.flatMap(({ atMs, values }) => {
        const value = values[index] ?? null;
        return value === null ? [] : [{ atMs, value }];
      });
      const since = (spanMs: number) =>
        medianOf(known.filter(({ atMs }) => atMs > lastMs - spanMs));
      const latest = chart.isHarm ? since(harmNowMs) : undefined;
      const before = medianOf(known.slice(0, known.length / 2));
      const now = latest !== undefined && latest > (before ?? 0) ? latest : since(nowMs);
      if (now === undefined || before === undefined) return;
      if (Math.abs(now - before) < noise[chart.unit]) return;
      const ratio = Math.max(now, before) / Math.max(Math.min(now, before), noise[chart.unit] / 10);
      if (ratio < standoutRatio) return;
      const isHarm = chart.isHarm && now > before;
      const isWorse =
        worst === undefined || (isHarm === worst.isHarm ? ratio > worst.ratio : isHarm);
      if (isWorse) worst = { standout: { chart, line, now, before }, isHarm, ratio };
    });
  }
  return worst?.standout;
}

function medianOf(points: readonly { readonly value: number }[]): number | undefined {
  const sorted = points.map(({ value }) => value).toSorted((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)];
}
