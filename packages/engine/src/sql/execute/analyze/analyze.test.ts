import { expect, test } from "vitest";
import { allSteps } from "#base/steps.ts";
import type { ColumnDescriptor } from "#catalog/descriptor.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import { describeColumn } from "./describe-column.ts";
import { RowSample } from "./row-sample.ts";

const rowCount = 200_000;

function sampleOf(valueAt: (at: number) => Datum, bytesMax = Infinity) {
  const memory = {
    bytes: 0,
    peak: 0,
    grow: (bytes: number) => void (memory.peak = Math.max(memory.peak, (memory.bytes += bytes))),
    shrink: (bytes: number) => void (memory.bytes -= bytes),
  };
  const sample = new RowSample({ rowsMax: 10_000, bytesMax, random: new SimRandom(1), memory });
  for (let at = 0; at < rowCount; at++) {
    const lot = sample.drawFor(++sample.rowCount);
    if (lot !== undefined) sample.offer(lot, [valueAt(at)]);
  }
  return { sample, memory };
}

function describeSample(sample: RowSample, oid: number, bytesMax = Infinity) {
  const column: ColumnDescriptor = {
    id: 1,
    name: "a",
    type: { oid, typmod: -1 },
    notNull: false,
    defaultSql: undefined,
    missingValue: undefined,
    hidden: false,
    comment: undefined,
  };
  return allSteps(describeColumn(column, 0, sample, { target: 10, bytesMax }));
}

test("a sample finds what all rows have", () => {
  // A tenth is null, a fifth is -1, and the others are 7,000 numbers that ascend with the rows.
  const valueAt = (at: number) => (at % 10 === 0 ? null : at % 10 < 3 ? -1 : (at / 200) * 7);
  const { sample } = sampleOf((at) => {
    const value = valueAt(at);
    return value === null ? null : Math.floor(value);
  });
  const { nullShare, distinct, commonValues, commonShares, bounds } = describeSample(
    sample,
    oids.int4,
  );
  expect([sample.rowCount, sample.rows.length, commonValues]).toEqual([rowCount, 10_000, [-1]]);
  expect(nullShare).toBeCloseTo(0.1, 1.5);
  expect(commonShares[0]).toBeCloseTo(0.2, 1.5);
  expect(distinct / 7_001).toBeCloseTo(1, 0.5);
  expect(bounds.map((bound) => Math.round(Number(bound) / 700))).toEqual([...Array(11).keys()]);
});

test("values that all differ are counted as growing with the table", () => {
  expect(describeSample(sampleOf((at) => at).sample, oids.int4).distinct).toBe(-1);
});

test("a sample that would outgrow its memory has fewer rows, from all over the table", () => {
  const { sample, memory } = sampleOf((at) => String(at).padStart(500, "0"), 500_000);
  expect(memory.peak).toBeLessThan(501_000);
  const mean = sample.rows.reduce((sum, [value]) => sum + Number(value), 0) / sample.rows.length;
  expect(mean / rowCount).toBeCloseTo(0.5, 1);
  expect(describeSample(sample, oids.text, 5_000).bounds).toHaveLength(5);
  sample.release();
  expect(memory.bytes).toBe(0);
});

test("long values are counted and not kept", () => {
  const long = "x".repeat(5_000);
  const { sample, memory } = sampleOf((at) => (at % 2 === 0 ? "short" : long));
  expect(memory.peak).toBeLessThan(1_000_000);
  const { commonValues, averageBytes } = describeSample(sample, oids.text);
  expect([commonValues, Math.round(averageBytes / 500)]).toEqual([["short"], 5]);
});
