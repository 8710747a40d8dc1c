import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryStore, MemoryTables } from "#storage/memory-store.ts";
import type { OrderedRange, TableName } from "#storage/ordered-store.ts";
import { Store } from "#storage/store.ts";
import { decodeRunBatch, encodeWriteBatch } from "#storage/write-batch.ts";
import { rowsOf, textExtractor, textsOf, wholeRows } from "#testing/text-extractor.ts";
import { changeByIntents } from "./intent-checks.ts";
import type { TransactionOutcome } from "./range-requests.ts";
import type { RangeResponse } from "./range-responses.ts";
import { ReadsAmongIntents } from "./reads-among-intents.ts";
import { ServingBlocks } from "./serving-blocks.ts";

const at = (wallMs: number) => ({ wallMs, logical: 0 });
const nameOf = (number: number) => `k${1_000 + number}`;
const tag = Buffer.alloc(8);

/** Rows are written at 1, and intents are laid at 2. By the first byte of a transaction's id. */
const outcomes: readonly (TransactionOutcome | undefined)[] = [
  { kind: "committed", timestamp: at(3) },
  { kind: "committed", timestamp: at(5) },
  { kind: "aborted" },
  undefined,
];

class CountingStore extends MemoryStore {
  runsSeen = 0;

  override scan(
    table: TableName,
    range: OrderedRange,
    visit: (key: Buffer, value: Buffer) => boolean,
  ): void {
    super.scan(table, range, (key, value) => {
      if (table === "run") this.runsSeen++;
      return visit(key, value);
    });
  }
}

async function openWorld(blockRowsMax: number, intentBytesMax = 2 ** 23) {
  const clock = new SimClock();
  const disk = new SimDisk(clock.time, new SimRandom(1)).attach();
  const backend = new CountingStore(clock, new MemoryTables());
  const options = {
    format: 2,
    packedTables: "both",
    runWritesMin: 2,
    blockRowsMax,
    intentBytesMax,
  } as const;
  const store = await clock.run(Store.open(simRuntime(1, { clock }), disk, backend, options));
  const among = new ReadsAmongIntents(store, { outcomeOf: (id) => outcomes[id[0] ?? 0] });
  const blocks = new ServingBlocks(store, among);
  /** All rows; or those before the answer that is none, and its kind. */
  const scan = (time: number, limit = time, asRows = false): string[] => {
    const found: string[] = [];
    for (
      let span: Span | undefined = { start: Buffer.from("k"), end: Buffer.from("l") };
      span !== undefined;
    ) {
      const limits = { rowsMax: 0, bytesMax: Infinity, uncertaintyLimit: at(limit) };
      const request = {
        kind: "scan",
        reverse: false,
        timestamp: at(time),
        extractor: wholeRows,
        ...limits,
      } as const;
      const answer: RangeResponse | undefined = asRows
        ? among.scan({ ...request, span, rowsMax: 33 }, at(time))
        : blocks.scan({ ...request, span }, at(time));
      if (answer?.kind !== "rows") return [...found, answer?.kind ?? ""];
      found.push(
        ...rowsOf(answer).map(({ key, value }) => `${keyString(key)}=${keyString(value)}`),
      );
      span = answer.rest;
    }
    return found;
  };
  return { clock, store, blocks, among, backend, scan, flush: () => clock.run(store.flush()) };
}

function runOf(rows: readonly (readonly [string, string | undefined])[]) {
  const writes = rows.map(([name, value]) => ({
    key: Buffer.from(name),
    value: value === undefined ? undefined : Buffer.from(value),
  }));
  const run = decodeRunBatch(encodeWriteBatch({ timestamp: at(1), tag, writes }), 1);
  assert(run !== undefined, "the writes make no run");
  return run.writes;
}

function laidBy(number: number) {
  const times = { startTimestamp: at(1), expiration: at(9) };
  const transaction = {
    id: Buffer.alloc(16, number),
    anchorKey: Buffer.from("k"),
    label: "",
    ...times,
  };
  return { timestamp: at(2), transaction };
}

test("blocks and rows among intents show those of the transactions that have committed, and ask about those that may have", async () => {
  const ends = new Set<string>();
  for (let seed = 0; seed < 75; seed++) {
    const random = new SimRandom(seed);
    const { store, scan, flush } = await openWorld(random.pick([3, 10, 100]));
    let appliedIndex = 0;
    const apply = (what: Partial<Parameters<Store["apply"]>[0]>) =>
      store.apply({ rangeId: 1, appliedIndex: ++appliedIndex, ...what });
    const share = random.pick([0, 0.05, 0.5, 1]);
    const names = Array.from({ length: 80 }, (_, number) => nameOf(number));
    const stored = names.filter((_, number) => number === 40 || random.chance(share));
    apply({
      runBatches: [{ timestamp: at(1), tag, writes: runOf(stored.map((name) => [name, "old"])) }],
    });
    const intents = new Map<
      string,
      { readonly owner: number; readonly value: string | undefined }
    >();
    for (let first = 0; first < names.length; first += 10) {
      const owner = random.chance(0.6) ? 0 : random.integer(seed % 3 === 0 ? 4 : 3);
      const rows = names
        .slice(first, first + 10)
        .filter((_, step) => step === 5 || random.chance(0.8))
        .map((name) => [name, random.chance(0.2) ? undefined : `of ${owner}`] as const);
      const writes = runOf(rows);
      if (random.chance(0.2)) continue;
      for (const [name, value] of rows) intents.set(name, { owner, value });
      const singles = rows.map((_, index) => ({
        key: writes.keyAt(index),
        intent: { ...writes.at(index), ...laidBy(owner) },
      }));
      apply(random.chance(0.85) ? { run: { ...laidBy(owner), writes } } : { intents: singles });
    }
    if (random.chance(0.7)) await flush();
    // Later scans find the blocks that earlier ones have kept.
    for (let round = 0; round < 6; round++) {
      const time = random.pick([1, 3, 4, 5, 6]);
      const limit = time === 4 ? 5 : time;
      const expected: string[] = [];
      const stops = new Set<string>();
      for (const name of names) {
        const intent = intents.get(name);
        if (intent?.owner === 3 && time > 1) stops.add("intents");
        if (intent?.owner === 1 && limit > time) stops.add("uncertain");
        const isSeen = intent !== undefined && time >= ([3, 5][intent.owner] ?? Infinity);
        const value = isSeen ? intent.value : stored.includes(name) ? "old" : undefined;
        if (value !== undefined && stops.size === 0) expected.push(`${name}=${value}`);
      }
      const found = scan(time, limit, round % 3 === 2);
      const stop = stops.size === 0 ? "rows" : (found.pop() ?? "");
      ends.add(stop);
      expect(stops.size === 0 || stops.has(stop)).toBe(true);
      expect(found.join()).toBe(
        (stop === "rows" ? expected : expected.slice(0, found.length)).join(),
      );
    }
  }
  expect([...ends].sort()).toEqual(["intents", "rows", "uncertain"]);
});

/** The rows that are counted in the span, or the kind of the answer that has none. */
function countIn(blocks: ServingBlocks, whole: Span, time: number): number | string {
  const limits = { rowsMax: 0, bytesMax: Infinity, uncertaintyLimit: at(time) };
  const read = { kind: "scan", reverse: false, timestamp: at(time), ...limits } as const;
  let count = 0;
  for (let span: Span | undefined = whole; span !== undefined;) {
    const request = { ...read, span, extractor: textExtractor([]) };
    const answer: RangeResponse | undefined = blocks.scan(request, at(time));
    if (answer?.kind !== "rows") return answer?.kind ?? "";
    count += answer.block?.rowCount ?? answer.rows.length;
    span = answer.rest;
  }
  return count;
}

test("a count right after a load reads none of its runs", async () => {
  const { store, blocks, backend, flush } = await openWorld(4);
  const writes = runOf(Array.from({ length: 800 }, (_, number) => [nameOf(number), "new"]));
  store.apply({ rangeId: 1, appliedIndex: 1, run: { ...laidBy(0), writes } });
  await flush();
  backend.runsSeen = 0;
  expect(countIn(blocks, everything, 3)).toBe(800);
  expect(backend.runsSeen).toBeLessThan(3);
});

test("counts of any span are right while runs are cut and resolved", async () => {
  for (let seed = 0; seed < 40; seed++) {
    const random = new SimRandom(seed);
    const { store, blocks, flush } = await openWorld(random.pick([3, 10]));
    let appliedIndex = 0;
    const apply = (what: Partial<Parameters<Store["apply"]>[0]>) =>
      store.apply({ rangeId: 1, appliedIndex: ++appliedIndex, ...what });
    /** By their numbers, the rows of transactions that commit, and when these do. */
    const rows = new Map<number, number>();
    const laid = [0, 80, 20, 60, 40].map((first) => {
      const owner = random.pick([0, 0, 1, 2]);
      const numbers = Array.from({ length: 20 }, (_, step) => first + step);
      const writes = runOf(numbers.map((n) => [nameOf(n), random.chance(0.2) ? undefined : "v"]));
      apply({ run: { ...laidBy(owner), writes } });
      for (const [step, number] of numbers.entries()) {
        if (owner < 2 && writes.valueAt(step) !== undefined) rows.set(number, 3 + 2 * owner);
      }
      return { owner, writes };
    });
    for (const { owner, writes } of laid) {
      if (random.chance(0.5)) await flush();
      const from = random.integer(15);
      const part = writes.slice(from, from + 2 + random.integer(4)) ?? writes;
      const runBatches = owner < 2 ? [{ timestamp: at(3 + 2 * owner), tag, writes: part }] : [];
      if (random.chance(0.5)) apply({ removedRuns: [part], runBatches });
      for (let round = 0; round < 8; round++) {
        const [time, low] = [random.pick([1, 3, 5]), random.integer(100)];
        const high = low + 1 + random.integer(60);
        const span = { start: Buffer.from(nameOf(low)), end: Buffer.from(nameOf(high)) };
        const seen = [...rows].filter(([n, since]) => n >= low && n < high && since <= time);
        expect(countIn(blocks, span, time), `seed ${seed}`).toBe(seen.length);
      }
    }
  }
});

test("kept blocks outlast single writes and intents, and show each reader its own time", async () => {
  const answers = { all: 0, kept: 0 };
  for (let seed = 0; seed < 30; seed++) {
    const random = new SimRandom(seed);
    const { clock, store, blocks, flush } = await openWorld(random.pick([8, 40]));
    const names = Array.from({ length: 90 }, (_, number) => nameOf(number));
    // Intents are laid at 2, so their keys get no later versions.
    const [locked, written] = [
      names.filter((_, n) => n % 30 === 7),
      names.filter((_, n) => n % 30 !== 7),
    ];
    const first = names.filter(() => random.chance(0.7)).map((name) => [name, "old"] as const);
    const versions: { time: number; name: string; value: string | undefined }[] = first.map(
      ([name, value]) => ({ time: 1, name, value }),
    );
    store.apply({
      rangeId: 1,
      appliedIndex: 1,
      runBatches: [{ timestamp: at(1), tag, writes: runOf(first) }],
    });
    await flush();
    const owners = new Map<string, number | undefined>();
    for (let now = 10; now < 70; now++) {
      const version = {
        time: now,
        name: random.pick(written),
        value: random.chance(0.3) ? undefined : `at ${now}`,
      };
      versions.push(version);
      const name = random.pick(locked);
      const owner =
        owners.get(name) === undefined ? random.pick([0, 2, now % 4 === 0 ? 3 : 0]) : undefined;
      const key = Buffer.from(name);
      owners.set(name, owner);
      store.apply({
        rangeId: 1,
        appliedIndex: now,
        batch: { timestamp: at(now), tag, writes: [runOf([[version.name, version.value]]).at(0)] },
        intents: [
          {
            key,
            intent:
              owner === undefined
                ? undefined
                : { key, value: Buffer.from("laid"), ...laidBy(owner) },
          },
        ],
      });
      if (random.chance(0.4)) void store.flush();
      await clock.time.runFor(random.pick([0, 3, 200]));
      const time = now - random.pick([0, 0, 0, 1, 5]);
      const limit = random.chance(0.1) ? now : time;
      const column = random.pick(["keys", "values"] as const);
      const read = {
        kind: "scan",
        reverse: false,
        timestamp: at(time),
        uncertaintyLimit: at(limit),
        rowsMax: 0,
        bytesMax: Infinity,
        extractor: textExtractor([column]),
      } as const;
      const found: string[] = [];
      let answer = blocks.scan({ ...read, span: everything }, at(time));
      while (answer?.kind === "rows") {
        answers.all++;
        if (answer.block?.isKept === true) answers.kept++;
        found.push(...textsOf(answer.block?.columns[0]));
        answer = answer.rest && blocks.scan({ ...read, span: answer.rest }, at(time));
      }
      const stops = [
        ...(limit > time ? ["uncertain"] : []),
        ...([...owners.values()].includes(3) ? ["intents"] : []),
      ];
      if (stops.length > 0) {
        expect(stops).toContain(answer?.kind);
        continue;
      }
      const expected = names.flatMap((one) => {
        const value =
          owners.get(one) === 0
            ? "laid"
            : versions.findLast((each) => each.name === one && each.time <= time)?.value;
        return value === undefined ? [] : column === "keys" ? one : value;
      });
      expect(found.join(), `seed ${seed} at ${now}`).toBe(expected.join());
    }
  }
  expect(answers.kept / answers.all).toBeGreaterThan(0.75);
});

/** The first row in this direction, or the kind of the answer that has none; and how many requests that took. */
function firstRow(among: ReadsAmongIntents, time: number, reverse: boolean) {
  let span: Span | undefined = { start: Buffer.from("k"), end: Buffer.from("l") };
  for (let requests = 1; ; requests++) {
    const limits = { rowsMax: 1, bytesMax: Infinity, uncertaintyLimit: at(time) };
    const request = { kind: "scan", span, reverse, timestamp: at(time), ...limits } as const;
    const answer: RangeResponse = among.scan(request, at(time));
    if (answer.kind !== "rows") return { found: answer.kind, requests };
    const [row] = answer.rows;
    if (row !== undefined || answer.rest === undefined)
      return { found: row && keyString(row.key), requests };
    span = answer.rest;
  }
}

test("the first and the last row are found behind the intents of a large DELETE, and among them", async () => {
  for (let seed = 0; seed < 40; seed++) {
    const random = new SimRandom(seed);
    const { store, among, flush } = await openWorld(100);
    const names = Array.from({ length: 600 }, (_, number) => nameOf(number));
    const rows = runOf(names.map((name) => [name, "old"]));
    store.apply({
      rangeId: 1,
      appliedIndex: 1,
      runBatches: [{ timestamp: at(1), tag, writes: rows }],
    });
    const left = new Set(Array.from({ length: random.integer(3) }, () => random.pick(names)));
    const isUpdated = (name: string) => left.has(name) && seed % 2 === 0;
    const laid = names.filter((name) => !left.has(name) || isUpdated(name));
    const writes = runOf(laid.map((name) => [name, isUpdated(name) ? "new" : undefined]));
    store.apply({ rangeId: 1, appliedIndex: 2, run: { ...laidBy(0), writes } });
    if (random.chance(0.5)) await flush();
    const sorted = [...left].sort();
    expect([firstRow(among, 3, false), firstRow(among, 3, true)]).toEqual([
      { found: sorted[0], requests: 1 },
      { found: sorted.at(-1), requests: 1 },
    ]);
    expect([firstRow(among, 2, false).found, firstRow(among, 2, true).found]).toEqual([
      names[0],
      names.at(-1),
    ]);
  }
});

test("runs that are resolved and not flushed yet are passed once, and not for each block", async () => {
  const { store, backend, scan, flush } = await openWorld(4);
  const writes = runOf(Array.from({ length: 800 }, (_, number) => [nameOf(number), "new"]));
  store.apply({ rangeId: 1, appliedIndex: 1, run: { ...laidBy(0), writes } });
  await flush();
  const resolved = writes.slice(0, 796) ?? writes;
  const runBatches = [{ timestamp: at(3), tag, writes: resolved }];
  store.apply({ rangeId: 1, appliedIndex: 2, removedRuns: [resolved], runBatches });
  backend.runsSeen = 0;
  expect(scan(3)).toHaveLength(800);
  // There are 200 runs, and as many blocks.
  expect(backend.runsSeen).toBeLessThan(600);
});

const everything = { start: Buffer.from("k"), end: Buffer.from("l") };
const committed = {
  timestamp: at(2),
  transaction: {
    id: Buffer.alloc(16),
    anchorKey: everything.start,
    startTimestamp: at(1),
    expiration: at(9),
    label: "",
  },
};

test("long rows that are still intents come in answers of the usual size", async () => {
  const { store, among, flush } = await openWorld(8, 2 ** 20);
  const value = Buffer.alloc(600_000);
  const keys = Array.from({ length: 7 }, (_, number) => Buffer.from(nameOf(2 * number)));
  const intents = keys.map((key) => ({ key, intent: { key, value, ...committed } }));
  store.apply({ rangeId: 1, appliedIndex: 1, intents });
  const writes = runOf([20, 21].map((number) => [nameOf(number), "short"]));
  store.apply({ rangeId: 1, appliedIndex: 2, run: { ...committed, writes } });
  await flush();
  const names = [...keys.map(keyString), nameOf(20), nameOf(21)];
  const read = { timestamp: at(4), uncertaintyLimit: at(4), rowsMax: 0, bytesMax: Infinity };
  for (const reverse of [false, true]) {
    const found: string[] = [];
    for (let span: Span | undefined = everything; span !== undefined;) {
      const answer = among.scan({ kind: "scan", span, reverse, ...read }, at(4));
      assert(answer.kind === "rows", answer.kind);
      expect(answer.rows.filter((row) => row.value.length > 5).length).toBeLessThanOrEqual(2);
      found.push(...answer.rows.map(({ key }) => keyString(key)));
      span = answer.rest;
    }
    expect(found).toEqual(reverse ? names.toReversed() : names);
  }
  const got = among.get({ kind: "get", keys, mayShorten: true, ...read }, at(4));
  assert(got.kind === "values", got.kind);
  expect(got.values.map((each) => each?.length)).toEqual([value.length, value.length]);
});

test("the check of a read ends at the first change among the intents of a load", async () => {
  const { store } = await openWorld(8);
  const writes = runOf(Array.from({ length: 1_000 }, (_, number) => [nameOf(number), "new"]));
  store.apply({ rangeId: 1, appliedIndex: 1, run: { ...committed, writes } });
  let looked = 0;
  const outcomeOf = () => {
    looked++;
    return outcomes[0];
  };
  const unchanged = { spans: [everything], after: at(1), onlyRemovals: false };
  expect(changeByIntents(store, unchanged, { outcomeOf })).toMatchObject({ kind: "change" });
  expect(looked).toBeLessThan(100);
});
