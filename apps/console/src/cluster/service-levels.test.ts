import { describe, expect, test } from "vitest";
import { readingIntervalMs, type MetricSeries, type NodeMetrics } from "./metrics.ts";
import { isClusterFault, serviceLevelsOf, slownessOf } from "./service-levels.ts";

const readings = 361;
const nowMs = (readings - 1) * readingIntervalMs;
const each = Array.from({ length: readings }, (_, index) => index);

/** A counter that gains so much with each reading. */
function counter(
  name: string,
  labels: MetricSeries["labels"],
  gain: (index: number) => number,
): MetricSeries {
  let value = 0;
  return { name, labels, values: each.map((index) => (value += index === 0 ? 0 : gain(index))) };
}

/** 100 statements a reading, of which the last ones take up to a second from some reading on. */
function durations(of: "read" | "write", slowFrom: number): MetricSeries[] {
  const name = "statement_duration_seconds_bucket";
  return [
    counter(name, { class: of, le: "0.01" }, (index) => (index >= slowFrom ? 50 : 100)),
    counter(name, { class: of, le: "1" }, () => 100),
    counter(name, { class: of, le: "+Inf" }, () => 100),
  ];
}

function node(nodeId: number, series: readonly MetricSeries[]): NodeMetrics {
  return {
    nodeId,
    atMs: each.map((index) => index * readingIntervalMs),
    startedAtMs: each.map(() => 1),
    series,
  };
}

describe("what clients get", () => {
  test("is measured over all nodes, beside what is usual", () => {
    const one = node(1, [
      ...durations("read", readings - 4),
      ...durations("write", Infinity),
      counter("query_execution_completed", {}, () => 200),
      counter("query_execution_failed", {}, () => 50),
      counter("query_execution_errors", { sqlstate: "57P03" }, () => 5),
      counter("query_execution_errors", { sqlstate: "42601" }, () => 45),
    ]);
    const levels = serviceLevelsOf([one, node(2, one.series)], nowMs);
    expect(levels.readP99.usual).toBeCloseTo(0.01, 2);
    expect(levels.readP99.now).toBeGreaterThan(0.9);
    expect(levels.writeP99.now).toBeCloseTo(0.01, 2);
    expect(levels.statements.now).toBeCloseTo(100);
    // What the statements themselves got wrong is not the cluster's fault.
    expect(levels.faults.now).toBeCloseTo(2);
    expect(slownessOf(levels).map(({ statements }) => statements)).toEqual(["read"]);
  });

  test("has the conflicts that reached a client, and not those of splits or of a node's retries", () => {
    const storage = counter("distributed_write_conflicts", {}, () => 100);
    const conflictsOf = (gain: number) => {
      const errors = counter("query_execution_errors", { sqlstate: "40001" }, () => gain);
      return serviceLevelsOf([node(1, [storage, errors])], nowMs).conflicts.now;
    };
    expect(conflictsOf(0)).toBe(0);
    expect(conflictsOf(10)).toBeCloseTo(2);
  });

  test("is slow when two steps in a row are, not for one slow statement", () => {
    const slowOnce = node(1, durations("write", readings - 2));
    expect(slownessOf(serviceLevelsOf([slowOnce], nowMs))).toEqual([]);
  });

  test("is not known before anybody measured, and not taken for nothing", () => {
    const { readP99, faults } = serviceLevelsOf([], nowMs);
    expect([readP99.now, readP99.usual, faults.now]).toEqual([undefined, undefined, undefined]);
    expect(slownessOf(serviceLevelsOf([], nowMs))).toEqual([]);
  });

  test.each([
    ["57P03", true],
    ["40003", true],
    ["XX000", true],
    ["53100", true],
    ["53300", false],
    ["40001", false],
    ["57014", false],
    ["23505", false],
  ])("%s is the cluster's fault: %s", (sqlState, expected) => {
    expect(isClusterFault(sqlState)).toBe(expected);
  });
});
