import { expect, test } from "vitest";
import { catalogSpan } from "#base/keys.ts";
import { wholeRows } from "#testing/text-extractor.ts";
import type { RangeRequest } from "./range-requests.ts";
import { LoadPeriods, LoadSampler } from "./load-sampler.ts";

const key = (number: number) => Buffer.from(String(number).padStart(6, "0"));

function get(...keys: readonly Uint8Array[]): RangeRequest {
  const timestamp = { wallMs: 1, logical: 0 };
  return { kind: "get", keys, timestamp, uncertaintyLimit: timestamp };
}

function commit(...keys: readonly Uint8Array[]): RangeRequest {
  const time = { wallMs: 1, logical: 0 };
  return {
    kind: "commit",
    tag: new Uint8Array(8),
    startTimestamp: time,
    readTimestamp: time,
    readSpans: [],
    expected: [],
    writes: keys.map((written) => ({ key: written, value: written, mustBeAbsent: false })),
    deadline: time,
    isRepeated: false,
    label: "",
    notAfter: undefined,
  };
}

function prewrite(...keys: readonly Uint8Array[]): RangeRequest {
  const time = { wallMs: 1, logical: 0 };
  const id = new Uint8Array(16);
  return {
    kind: "prewrite",
    transaction: { id, anchorKey: key(0), startTimestamp: time, expiration: time, label: "" },
    readTimestamp: time,
    writes: keys.map((written) => ({ key: written, value: written, mustBeAbsent: false })),
    deadline: time,
    isRepeated: false,
  };
}

const periods = new LoadPeriods(1_000);

/** So many seconds of a steady load. */
function load(
  sampler: LoadSampler,
  seconds: number,
  perSecond: number,
  keyAt: (n: number) => number,
) {
  for (let second = 0; second < seconds; second++) {
    for (let n = 0; n < perSecond; n++) sampler.note(get(key(keyAt(n))));
    periods.end();
  }
}

test("the rate settles on what is asked, and falls away when nothing is", () => {
  const sampler = new LoadSampler(7, periods);
  load(sampler, 30, 1_000, (n) => n);
  expect(sampler.requestsPerSecond).toBeGreaterThan(950);
  expect(sampler.requestsPerSecond).toBeLessThan(1_050);
  expect(sampler.bytesPerSecond).toBeGreaterThan(4_000);
  expect(sampler.bytesPerSecond).toBeLessThan(9_000);
  load(sampler, 4, 0, (n) => n);
  expect(sampler.requestsPerSecond).toBeLessThan(600);
  load(sampler, 120, 0, (n) => n);
  expect(sampler.requestsPerSecond).toBe(0);
  expect(sampler.divide()).toBeUndefined();
});

test("a sampler that is asked seldom has the rates of one that is asked after each period", () => {
  const [often, seldom] = [new LoadSampler(7, periods), new LoadSampler(7, periods)];
  let rate = 0;
  for (const requests of [800, 0, 0, 0, 3_000, 1, 0, 500, 0, 0, 0, 0]) {
    for (let n = 0; n < requests; n++) for (const each of [often, seldom]) each.note(get(key(n)));
    periods.end();
    rate = often.requestsPerSecond;
  }
  expect(rate).toBeGreaterThan(100);
  expect(seldom.requestsPerSecond).toBeCloseTo(rate, 6);
  expect(seldom.bytesPerSecond).toBeCloseTo(often.bytesPerSecond, 6);
});

test("an even load is divided in the middle", () => {
  const sampler = new LoadSampler(7, periods);
  // In steps that have nothing to do with which requests are looked at.
  load(sampler, 10, 1_000, (n) => (n * 7_919) % 1_000);
  const division = sampler.divide();
  expect(division?.kind).toBe("key");
  expect(Number(Buffer.from(division?.key ?? []).toString())).toBeGreaterThan(350);
  expect(Number(Buffer.from(division?.key ?? []).toString())).toBeLessThan(650);
});

test("the catalog's version, which is read along with each row, does not move the division", () => {
  const sampler = new LoadSampler(7, periods);
  for (let n = 0; n < 8_000; n++) sampler.note(get(catalogSpan.start, key((n * 7_919) % 1_000)));
  expect(Number(Buffer.from(sampler.divide()?.key ?? []).toString())).toBeGreaterThan(350);
  const hot = new LoadSampler(7, periods);
  for (let n = 0; n < 8_000; n++) hot.note(get(catalogSpan.start, key(42)));
  for (let n = 0; n < 8_000; n++) hot.note(get(catalogSpan.start));
  expect(hot.divide()).toEqual({ kind: "hotKey", key: key(42), fraction: 1 });
});

test("the checks of foreign keys are no reason to part rows from their parents", () => {
  const sampler = new LoadSampler(7, periods);
  const owner = { transactionId: new Uint8Array(16), nodeId: 1, processId: 1, label: "" };
  const lock = {
    kind: "lock",
    owner,
    savepoints: 0,
    conflict: "skip",
    waitMs: 0,
    ended: [],
  } as const;
  for (const strength of ["keyShare", "update"] as const) {
    for (let n = 0; n < 1_000; n++) sampler.note({ ...lock, strength, keys: [key(n)] });
    periods.end();
    expect(sampler.divide()?.kind).toBe(strength === "update" ? "key" : undefined);
  }
});

test("what was asked for long ago does not count", () => {
  const sampler = new LoadSampler(7, periods);
  load(sampler, 60, 1_000, (n) => (n * 7_919) % 1_000);
  load(sampler, 20, 1_000, (n) => 5_000 + ((n * 7_919) % 1_000));
  const division = sampler.divide();
  expect(Number(Buffer.from(division?.key ?? []).toString())).toBeGreaterThan(5_000);
});

test("a scan in a pause of the load does not move the division", () => {
  const sampler = new LoadSampler(7, periods);
  load(sampler, 10, 10_000, (n) => (n * 7_919) % 10_000);
  load(sampler, 3, 1_000, (n) => n % 100);
  expect(Number(Buffer.from(sampler.divide()?.key ?? []).toString())).toBeGreaterThan(3_500);
});

test("one key that gets most of it is named; many at the end divide nothing", () => {
  const hot = new LoadSampler(7, periods);
  load(hot, 10, 1_000, (n) => (n % 5 === 0 ? n : 42));
  expect(hot.divide()).toMatchObject({ kind: "hotKey", key: key(42) });
  const few = new LoadSampler(7, periods);
  for (let n = 0; n < 100; n++) few.note(get(key(n)));
  expect(few.divide()).toBeUndefined();
});

test("a key of each end of a request with several may be the one that is noted", () => {
  const sampler = new LoadSampler(7, periods);
  for (let n = 0; n < 8_000; n++) sampler.note(get(key(1), key(2), key(3), key(4)));
  const division = sampler.divide();
  expect(division).toMatchObject({ kind: "key", key: key(3) });
});

test("scans in columns do not count, since a split would not make them fewer", () => {
  const sampler = new LoadSampler(7, periods);
  const span = { start: key(1), end: undefined };
  const timestamp = { wallMs: 1, logical: 0 };
  const scan = { span, rowsMax: 0, bytesMax: 1, reverse: false, timestamp } as const;
  for (let n = 0; n < 1_000; n++) {
    sampler.note({ kind: "scan", ...scan, uncertaintyLimit: timestamp, extractor: wholeRows });
  }
  periods.end();
  expect(sampler.requestsPerSecond).toBe(0);
});

test("a sample does not keep its request in memory", () => {
  const sampler = new LoadSampler(7, periods);
  const request = Buffer.alloc(100_000);
  for (let n = 0; n < 1_000; n++) sampler.note(get(request.subarray(0, 6)));
  expect(sampler.divide()?.key.buffer.byteLength).toBeLessThan(request.length);
});

test.each([commit, prewrite])(
  "no split is made through the rows that requests change together (%o)",
  (writing) => {
    /** Each transaction reads a row six times, and writes these. */
    const divisionOf = (writtenAt: (row: number) => readonly number[]) => {
      const sampler = new LoadSampler(7, periods);
      for (let n = 0; n < 10_000; n++) {
        const row = (n * 7_919) % 1_000;
        for (let read = 0; read < 6; read++) sampler.note(get(key(row)));
        sampler.note(writing(...writtenAt(row).map(key)));
      }
      periods.end();
      return sampler.divide();
    };
    expect(divisionOf((row) => [row, 1_000])).toBeUndefined();
    expect(divisionOf((row) => [row, row + 1])?.kind).toBe("key");
    // Two groups of tables that no transaction joins are divided between them.
    const between = divisionOf((row) => (row < 400 ? [0, 399] : [400, 999]));
    expect(between?.key).toEqual(key(400));
  },
);
