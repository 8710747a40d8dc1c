import { chartsOf } from "./board-charts.ts";
import type { BoardPlan, LinePlan } from "./boards.ts";
import type { Grid, MetricSeries, NodeMetrics } from "./metrics.ts";

/** One figure that clients feel, over the last hour. */
export interface ServiceLevel {
  /** Of the latest step that was measured whole; undefined when that was not. */
  readonly now: number | undefined;
  /** The median of the hour before it; undefined until a few minutes are recorded. */
  readonly usual: number | undefined;
  /** Of the last quarter of an hour, the oldest first; null where nothing was measured. */
  readonly values: readonly (number | null)[];
}

/** What clients get of the cluster, as the nodes measured it. Rates are per second. */
export interface ServiceLevels {
  /** Seconds that 99 of 100 reading statements do not exceed. */
  readonly readP99: ServiceLevel;
  /** Of writing ones, and of all within transaction blocks. */
  readonly writeP99: ServiceLevel;
  readonly statements: ServiceLevel;
  /** Statements that ended in an error which no client can avoid by asking for something else. */
  readonly faults: ServiceLevel;
  readonly refusals: ServiceLevel;
  /** Statements that ended in 40001. What a node repeated by itself, or its own housekeeping met, no client has felt. */
  readonly conflicts: ServiceLevel;
}

/** At least two readings: short enough to tell of trouble soon. */
const stepMs = 10_000;
const stepCount = 360;
/** Steps that are drawn: the last quarter of an hour. */
const drawnSteps = 90;
/** With fewer steps nobody can say what is usual. */
const usualStepsMin = 18;

/**
 * SQLSTATEs that are the cluster's fault. Not among them: conflicts and refusals, which have figures of their own, and
 * whatever the statement itself got wrong.
 */
export function isClusterFault(sqlState: string): boolean {
  if (sqlState === "53300") return false;
  return /^(?:08|53|57P|58|XX)/.test(sqlState) || sqlState === "40003";
}

const p99: LinePlan = {
  kind: "quantile",
  name: "p99",
  metric: "statement_duration_seconds",
  quantile: 0.99,
};

function rateOf(title: string, ...metrics: readonly [string, ...string[]]) {
  const [first, ...others] = metrics.map((metric): LinePlan => ({
    kind: "rate",
    name: metric,
    metric,
  }));
  if (first === undefined) throw new Error("a rate of nothing");
  return { title, subject: "", unit: "perSecond" as const, lines: [first, ...others] as const };
}

const plan: BoardPlan = {
  title: "",
  question: "",
  charts: [
    { title: "p99 {}", subject: "", unit: "seconds", each: "class", lines: [p99] },
    rateOf("statements", "query_execution_completed", "query_execution_failed"),
    rateOf("faults", "faults"),
    rateOf("refusals", "admission_reject_count"),
    rateOf("conflicts", "conflicts"),
  ],
};

/** A node's series as the plan counts it: errors under the name of their kind, and blocks among the writes. */
function counted(series: MetricSeries): MetricSeries {
  const { name, labels } = series;
  if (name === "query_execution_errors") {
    const sqlState = labels["sqlstate"] ?? "";
    if (sqlState === "40001") return { ...series, name: "conflicts" };
    if (isClusterFault(sqlState)) return { ...series, name: "faults" };
  }
  return labels["class"] === "transaction"
    ? { ...series, labels: { ...labels, class: "write" } }
    : series;
}

/** Pure. */
export function serviceLevelsOf(nodes: readonly NodeMetrics[], nowMs: number): ServiceLevels {
  const endMs = Math.floor(nowMs / stepMs) * stepMs;
  const grid: Grid = { startMs: endMs - stepCount * stepMs, stepMs, count: stepCount };
  const measured = nodes.map((node) => ({ ...node, series: node.series.map(counted) }));
  const { charts } = chartsOf(plan, measured, grid, "merged");
  const levelOf = (title: string): ServiceLevel => {
    const points = charts.find((chart) => chart.title === title)?.points ?? [];
    return levelFrom(points.map(({ values }) => totalOf(values)));
  };
  return {
    readP99: levelOf("p99 read"),
    writeP99: levelOf("p99 write"),
    statements: levelOf("statements"),
    faults: levelOf("faults"),
    refusals: levelOf("refusals"),
    conflicts: levelOf("conflicts"),
  };
}

function totalOf(values: readonly (number | null)[]): number | null {
  const known = values.filter((value) => value !== null);
  return known.length === 0 ? null : known.reduce((sum, value) => sum + value, 0);
}

function levelFrom(values: readonly (number | null)[]): ServiceLevel {
  const before = values
    .slice(0, -1)
    .filter((value) => value !== null)
    .toSorted((a, b) => a - b);
  return {
    now: values.at(-1) ?? undefined,
    usual: before.length < usualStepsMin ? undefined : before[Math.floor(before.length / 2)],
    values: values.slice(-drawnSteps),
  };
}

/** Statements that take much longer than they did, whatever they are. */
export interface Slowness {
  readonly statements: "read" | "write";
  readonly nowSeconds: number;
  /** Undefined where nobody can say what is usual. */
  readonly usualSeconds: number | undefined;
}

const slowRatio = 3;
/** A rise that nobody feels is no news. */
const slowRiseSeconds = 0.05;
const slowWithoutUsualSeconds = 1;

/** One slow step may be one slow statement; two in a row are not. Pure. */
export function slownessOf({ readP99, writeP99 }: ServiceLevels): readonly Slowness[] {
  return (
    [
      ["write", writeP99],
      ["read", readP99],
    ] as const
  ).flatMap(([statements, { usual, values }]) => {
    const latest = values.slice(-2).map((value) => value ?? 0);
    const nowSeconds = latest.length < 2 ? 0 : Math.min(...latest);
    const bound =
      usual === undefined
        ? slowWithoutUsualSeconds
        : Math.max(usual * slowRatio, usual + slowRiseSeconds);
    return nowSeconds > bound ? [{ statements, nowSeconds, usualSeconds: usual }] : [];
  });
}
