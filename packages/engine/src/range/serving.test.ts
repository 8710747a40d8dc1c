import { describe, expect, test, vi } from "vitest";
import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { addMs, isBefore, type Timestamp } from "#base/hlc.ts";
import { catalogKey, catalogSpan } from "#base/keys.ts";
import { key, nameOf, RangeTransactions } from "#testing/range-transactions.ts";
import type { RangeResponse } from "./range-responses.ts";

function text(response: RangeResponse): readonly (string | undefined)[] {
  assert(response.kind === "values", `values were expected, not ${response.kind}`);
  return response.values.map((value) =>
    value === undefined ? undefined : Buffer.from(value).toString(),
  );
}

function timeOf(response: RangeResponse): Timestamp {
  assert(response.kind === "prewritten" || response.kind === "committed", response.kind);
  return response.timestamp;
}

function intentsOf(response: RangeResponse): readonly string[] {
  assert(response.kind === "intents", `intents were expected, not ${response.kind}`);
  return response.intents.map(({ key: of, transaction }) => `${nameOf(of)} ${transaction.label}`);
}

const allRows = { start: key("a"), end: key("z") };

describe("an intent", () => {
  test("stops readers at or above it, and those who could not tell", async () => {
    const range = await RangeTransactions.start(1);
    await range.send(range.commit({ a: "old" }));
    const before = range.now();
    const laid = timeOf(await range.send(range.prewrite(range.transaction(), { a: "new" })));
    const after = range.now();
    expect(text(await range.send(range.get("a", before)))).toEqual(["old"]);
    expect(intentsOf(await range.send(range.get("a", laid)))).toEqual(["a transaction 2"]);
    expect(intentsOf(await range.send(range.get("a", after)))).toEqual(["a transaction 2"]);
    await range.send(range.prewrite(range.transaction(), { b: "new" }));
    const both = { ...range.get("b", range.now()), keys: [key("b"), key("a")] };
    const inOrder = ["a transaction 2", "b transaction 3"];
    expect(intentsOf(await range.send(both))).toEqual(inOrder);
    const unsure = range.get("a", before, { uncertaintyLimit: laid });
    expect(intentsOf(await range.send(unsure))).toEqual(["a transaction 2"]);
    const scan = {
      kind: "scan",
      span: allRows,
      rowsMax: 0,
      bytesMax: 1_000,
      reverse: false,
    } as const;
    const found = await range.send({ ...scan, timestamp: after, uncertaintyLimit: after });
    expect(intentsOf(found)).toEqual(["a transaction 2"]);
    const earlier = await range.send({ ...scan, timestamp: before, uncertaintyLimit: before });
    expect(earlier).toMatchObject({ kind: "rows", rest: undefined });
  });

  test("is passed over by who knows it to be pending, but only behind the snapshot", async () => {
    const range = await RangeTransactions.start(2);
    const before = range.now();
    const transaction = range.transaction();
    const laid = timeOf(await range.send(range.prewrite(transaction, { a: "new" })));
    const ignoring = [transaction.id];
    const unsure = range.get("a", before, { uncertaintyLimit: laid, ignoring });
    expect(text(await range.send(unsure))).toEqual([undefined]);
    expect(intentsOf(await range.send(range.get("a", laid, { ignoring })))).toHaveLength(1);
  });

  test("lets nobody be certain whose snapshot the range chooses", async () => {
    const range = await RangeTransactions.start(8);
    const fresh = { ...range.get("b", range.now()), timestamp: undefined };
    expect(await range.send(fresh)).toMatchObject({ kind: "values", isCertain: true });
    expect(await range.send(range.get("b", range.now()))).toMatchObject({ isCertain: false });
    // Its transaction may have committed above this clock already, and be acknowledged.
    await range.send(range.prewrite(range.transaction(), { a: "1" }));
    expect(await range.send(fresh)).toMatchObject({ kind: "values", isCertain: false });
  });

  test("does not stop a scan that ends before it", async () => {
    const range = await RangeTransactions.start(3);
    await range.send(range.commit({ b: "1", c: "2", d: "3" }));
    await range.send(range.prewrite(range.transaction(), { c: "new" }));
    const now = range.now();
    const scan = { kind: "scan", span: allRows, bytesMax: 1_000, timestamp: now } as const;
    for (const reverse of [false, true]) {
      const request = { ...scan, uncertaintyLimit: now, reverse };
      expect(await range.send({ ...request, rowsMax: 1 })).toMatchObject({ kind: "rows" });
      expect(intentsOf(await range.send({ ...request, rowsMax: 2 }))).toHaveLength(1);
    }
  });

  test("keeps other writers off its key, and off reads that they depend on", async () => {
    const range = await RangeTransactions.start(4);
    await range.send(range.prewrite(range.transaction(), { b: "1" }));
    const named = ["b transaction 1"];
    expect(intentsOf(await range.send(range.commit({ b: "2" })))).toEqual(named);
    const other = range.prewrite(range.transaction(), { a: "2", b: "2" });
    expect(intentsOf(await range.send(other))).toEqual(named);
    expect(range.node.store.intentAt(key("a"))).toBeUndefined();
    const reader = range.commit({ c: "3" }, { readTimestamp: range.now(), readSpans: [allRows] });
    expect(intentsOf(await range.send(reader))).toEqual(named);
    const [last] = range.node.stores.replica(1)?.conflicts.slice(-1) ?? [];
    expect(last).toMatchObject({ kind: "intent", winner: { label: "transaction 1" } });
    expect((await range.send(range.commit({ c: "3" }))).kind).toBe("committed");
  });

  test("becomes a version at the commit timestamp, or nothing", async () => {
    const range = await RangeTransactions.start(5);
    const transaction = range.transaction();
    const laid = timeOf(await range.send(range.prewrite(transaction, { a: "1", b: undefined })));
    const timestamp = addMs(laid, 1);
    expect(await range.send(range.end(transaction, timestamp))).toEqual({ kind: "ended" });
    const outcome = { kind: "committed", timestamp } as const;
    const resolve = { kind: "resolve", transactionId: transaction.id, spans: [allRows] } as const;
    expect(await range.send({ ...resolve, outcome })).toEqual({ kind: "resolved", rest: [] });
    expect(range.node.store.intentCount).toBe(0);
    expect(text(await range.send(range.get("a", laid)))).toEqual([undefined]);
    expect(text(await range.send(range.get("a", timestamp)))).toEqual(["1"]);
    expect(range.node.store.newest(key("a"))?.tag).toEqual(transaction.id.subarray(0, 8));

    const loser = range.commit({ a: "2" }, { readTimestamp: laid });
    expect(await range.send(loser)).toMatchObject({
      kind: "conflict",
      timestamp,
      other: "transaction 1",
    });
    const aborted = range.transaction();
    await range.send(range.prewrite(aborted, { a: "3" }));
    const drop = { ...resolve, transactionId: aborted.id, outcome: { kind: "aborted" } } as const;
    expect(await range.send(drop)).toEqual({ kind: "resolved", rest: [] });
    expect(text(await range.send(range.get("a", range.now())))).toEqual(["1"]);
    expect(await range.send(range.prewrite(aborted, { a: "3" }))).toEqual({ kind: "finished" });
  });

  test("that came too late to count is taken away", async () => {
    const range = await RangeTransactions.start(6);
    const transaction = range.transaction();
    const first = timeOf(await range.send(range.prewrite(transaction, { a: "1" })));
    await range.send(range.end(transaction, first));
    await range.send(range.commit({ b: "other" }));
    // The memory of leaseholders is not what correctness rests on: lay it as one without any would.
    await range.send(range.prewrite(transaction, { b: "1" }));
    const outcome = { kind: "committed", timestamp: first } as const;
    const resolve = { kind: "resolve", transactionId: transaction.id, spans: [allRows] } as const;
    await range.send({ ...resolve, outcome });
    expect(range.node.store.intentCount).toBe(0);
    expect(text(await range.send(range.get("a", range.now())))).toEqual(["1"]);
    expect(text(await range.send(range.get("b", range.now())))).toEqual(["other"]);
  });

  test("survives a crash together with its transaction's record", async () => {
    const range = await RangeTransactions.start(7);
    const [open, ended] = [range.transaction(20_000), range.transaction(20_000, "b")];
    await range.send(range.prewrite(open, { a: "1" }));
    const timestamp = timeOf(await range.send(range.prewrite(ended, { b: "2" })));
    await range.send(range.end(ended, timestamp));
    range.cluster.crash(1);
    await range.cluster.start(1);
    expect(await range.cluster.time.runUntil(() => range.cluster.leaseholder(1) === 1, 5_000)).toBe(
      true,
    );
    const push = (transaction: typeof open) => ({ kind: "push", transaction, waitMs: 0 }) as const;
    expect(await range.send(push(open))).toEqual({ kind: "pushed", state: { kind: "pending" } });
    const committed = { kind: "committed", timestamp };
    expect(await range.send(push(ended))).toEqual({ kind: "pushed", state: committed });
    expect(intentsOf(await range.send(range.get("b", range.now())))).toEqual(["b transaction 2"]);
  });
});

describe("a prewrite", () => {
  test("is refused as a commit would be", async () => {
    const range = await RangeTransactions.start(11);
    const snapshot = range.now();
    await range.send(range.commit({ a: "1" }));
    const late = range.prewrite(range.transaction(), { a: "2" }, { readTimestamp: snapshot });
    expect(await range.send(late)).toMatchObject({ kind: "conflict", other: "commit 1" });
    const insert = range.prewrite(range.transaction(), { a: "2" });
    const writes = [{ key: key("a"), value: key("2"), mustBeAbsent: true }];
    expect(await range.send({ ...insert, writes })).toEqual({ kind: "keyExists", key: key("a") });
    expect(range.node.stores.replica(1)?.conflicts.map(({ kind }) => kind)).toEqual([
      "write",
      "exists",
    ]);
    expect(range.node.stores.replica(1)?.figures.conflicts).toBe(1);
  });

  test("that comes again keeps what it laid, and lays the rest", async () => {
    const range = await RangeTransactions.start(12);
    const transaction = range.transaction();
    const first = timeOf(await range.send(range.prewrite(transaction, { a: "1" })));
    const again = range.prewrite(transaction, { a: "1" }, { isRepeated: true });
    expect(timeOf(await range.send(again))).toEqual(first);
    const more = range.prewrite(transaction, { a: "1", b: "2" }, { isRepeated: true });
    const second = timeOf(await range.send(more));
    expect(isBefore(first, second)).toBe(true);
    expect(range.node.store.intentAt(key("a"))?.timestamp).toEqual(first);
    expect(range.node.store.intentAt(key("b"))?.timestamp).toEqual(second);
  });

  test("of thousands of keys is laid in several entries", async () => {
    const range = await RangeTransactions.start(13);
    const transaction = range.transaction();
    const many = Object.fromEntries(
      Array.from({ length: 3_500 }, (_, n) => [`k${String(n).padStart(5, "0")}`, "x"]),
    );
    const timestamp = timeOf(await range.send(range.prewrite(transaction, many)));
    expect(range.node.store.intentCount).toBe(3_500);
    await range.send(range.end(transaction, timestamp));
    const outcome = { kind: "committed", timestamp } as const;
    const resolve = { kind: "resolve", transactionId: transaction.id, spans: [allRows] } as const;
    expect(await range.send({ ...resolve, outcome })).toEqual({ kind: "resolved", rest: [] });
    expect(range.node.store.intentCount).toBe(0);
    expect(text(await range.send(range.get("k03499", timestamp)))).toEqual(["x"]);
  });

  test("waits for a commit that is under way on its key", async () => {
    const range = await RangeTransactions.start(14);
    const snapshot = range.now();
    const commit = range.begin(range.commit({ a: "1" }));
    const late = range.prewrite(range.transaction(), { a: "2" }, { readTimestamp: snapshot });
    const prewrite = range.begin(late);
    expect((await range.cluster.time.run(commit.answer)).kind).toBe("committed");
    expect((await range.cluster.time.run(prewrite.answer)).kind).toBe("conflict");
  });
});

describe("a push", () => {
  test("finds a transaction pending, and aborted once it has expired", async () => {
    const range = await RangeTransactions.start(21);
    const transaction = range.transaction(1_000);
    const timestamp = timeOf(await range.send(range.prewrite(transaction, { a: "1" })));
    const push = { kind: "push", transaction, waitMs: 0 } as const;
    expect(await range.send(push)).toEqual({ kind: "pushed", state: { kind: "pending" } });
    // Waits no longer than the transaction may live.
    const answer = await range.send({ ...push, waitMs: 60_000 });
    expect(answer).toEqual({ kind: "pushed", state: { kind: "aborted" } });
    expect(isBefore(range.now(), addMs(transaction.expiration, 50))).toBe(true);
    expect(await range.send(range.end(transaction, timestamp))).toEqual({ kind: "expired" });
    const late = range.prewrite(transaction, { b: "1" });
    expect(await range.send(late)).toEqual({ kind: "finished" });
  });

  test("that waits is answered by the decision", async () => {
    const range = await RangeTransactions.start(22);
    const [first, second] = [range.transaction(), range.transaction()];
    const timestamp = timeOf(await range.send(range.prewrite(first, { a: "1" })));
    await range.send(range.prewrite(second, { b: "1" }));
    const pushes = [first, second].map((transaction) =>
      range.begin({ kind: "push", transaction, waitMs: 3_000 }),
    );
    await range.cluster.time.runFor(100);
    expect(pushes.map(({ isDone }) => isDone())).toEqual([false, false]);
    await range.send(range.end(first, timestamp));
    const drop = { kind: "resolve", transactionId: second.id, spans: [allRows] } as const;
    await range.send({ ...drop, outcome: { kind: "aborted" } });
    await range.cluster.time.runFor(1);
    expect(pushes.map(({ isDone }) => isDone())).toEqual([true, true]);
    const state = { kind: "committed", timestamp };
    expect(await pushes[0]?.answer).toEqual({ kind: "pushed", state });
    expect(await pushes[1]?.answer).toEqual({ kind: "pushed", state: { kind: "aborted" } });
  });

  test("waits for an end under way, however late it is", async () => {
    const range = await RangeTransactions.start(23);
    const laid = range.transaction();
    const timestamp = timeOf(await range.send(range.prewrite(laid, { a: "1" })));
    const transaction = { ...laid, expiration: addMs(range.now(), 1) };
    const end = range.begin(range.end(transaction, timestamp));
    range.node.hlc.forward(transaction.expiration);
    const push = range.begin({ kind: "push", transaction, waitMs: 0 });
    expect(await range.cluster.time.run(end.answer)).toEqual({ kind: "ended" });
    const state = { kind: "committed", timestamp };
    expect(await range.cluster.time.run(push.answer)).toEqual({ kind: "pushed", state });
  });
});

describe("an end", () => {
  test("that comes again is answered alike, until the record may be gone", async () => {
    const range = await RangeTransactions.start(31);
    const transaction = range.transaction();
    const timestamp = timeOf(await range.send(range.prewrite(transaction, { a: "1" })));
    expect(await range.send(range.end(transaction, timestamp))).toEqual({ kind: "ended" });
    expect(await range.send(range.end(transaction, timestamp))).toEqual({ kind: "ended" });
    await range.cluster.time.runFor(10_000);
    expect(await range.send(range.end(transaction, timestamp))).toEqual({ kind: "ended" });
    const never = range.transaction();
    await range.cluster.time.runFor(10_000);
    expect(await range.send(range.end(never, range.now()))).toEqual({ kind: "expired" });
    await range.cluster.time.runFor(40_000);
    expect(await range.send(range.end(never, range.now()))).toEqual({ kind: "unknown" });
  });

  test("whose coordinator is gone is cleared up behind", async () => {
    const range = await RangeTransactions.start(32);
    const [ended, open] = [range.transaction(), range.transaction()];
    const timestamp = timeOf(await range.send(range.prewrite(ended, { a: "1" })));
    await range.send(range.prewrite(open, { b: "1" }));
    await range.send(range.end(ended, timestamp));
    await range.cluster.time.runFor(30_000);
    expect(range.node.store.intentCount).toBe(0);
    expect(range.node.store.rangeStateNames(1, "transaction/")).toHaveLength(1);
    await range.cluster.time.runFor(60_000);
    expect(range.node.store.rangeStateNames(1, "transaction/")).toEqual([]);
    expect(text(await range.send(range.get("a", timestamp)))).toEqual(["1"]);
  });
});

describe("a refresh", () => {
  test("counts undecided writes of others at or below its timestamp", async () => {
    const range = await RangeTransactions.start(41);
    const from = range.now();
    const transaction = range.transaction();
    const laid = timeOf(await range.send(range.prewrite(transaction, { b: "1" })));
    const refresh = {
      kind: "refresh",
      spans: [allRows],
      from,
      transactionId: undefined,
      label: "a reader",
      onlyRemovals: false,
    } as const;
    expect(intentsOf(await range.send({ ...refresh, to: laid }))).toEqual(["b transaction 1"]);
    expect(await range.send({ ...refresh, to: from })).toEqual({ kind: "refreshed" });
    const own = { ...refresh, to: laid, transactionId: transaction.id };
    expect(await range.send(own)).toEqual({ kind: "refreshed" });
    await range.send(range.commit({ c: "2" }));
    expect(await range.send({ ...own, to: range.now() })).toMatchObject({ kind: "conflict" });
    // Who looks for what gave way finds it named.
    const [last] = range.node.stores.replica(1)?.conflicts.slice(-1) ?? [];
    expect(last).toMatchObject({ kind: "read", loser: { label: "a reader" } });
  });
});

describe("a commit", () => {
  test("above its bound does nothing, and may come again", async () => {
    const range = await RangeTransactions.start(51);
    const commit = range.commit({ a: "1" }, { notAfter: range.now() });
    const refusal = await range.send(commit);
    expect(refusal.kind).toBe("tooLate");
    expect(text(await range.send(range.get("a", range.now())))).toEqual([undefined]);
    const again = { ...commit, notAfter: addMs(range.now(), 100) };
    expect((await range.send(again)).kind).toBe("committed");
  });
});

describe("a promise", () => {
  const record = catalogKey(Buffer.from("x"));
  const write = (range: RangeTransactions) => ({
    ...range.commit({}),
    writes: [{ key: record, value: Buffer.from("1"), mustBeAbsent: false }],
  });
  const promise = (range: RangeTransactions, aheadMs = 300) =>
    ({ kind: "promise", span: catalogSpan, until: addMs(range.now(), aheadMs) }) as const;

  test("keeps writers out until it ends, and later promises out until they are done", async () => {
    const range = await RangeTransactions.start(61);
    const first = await range.send(write(range));
    const given = await range.send(promise(range));
    assert(given.kind === "promised", given.kind);
    expect(given.changedAt).toEqual(timeOf(first));
    const writing = range.begin(write(range));
    await range.cluster.time.runFor(200);
    expect((await range.send(promise(range))).kind).toBe("tooLate");
    expect(writing.isDone()).toBe(false);
    const second = timeOf(await range.cluster.time.run(writing.answer));
    expect(isBefore(given.until, second)).toBe(true);
    const renewed = await range.send(promise(range));
    expect(renewed).toMatchObject({ kind: "promised", changedAt: second });
    expect((await range.send(range.commit({ a: "beside it" }))).kind).toBe("committed");
  });

  test("is withheld until the next change, which then need not wait, or for some seconds", async () => {
    const range = await RangeTransactions.start(64);
    const { time } = range.cluster;
    const given = await range.send(promise(range));
    assert(given.kind === "promised", given.kind);
    const withhold = { kind: "withhold", span: promise(range).span } as const;
    expect((await range.send(withhold)).kind).toBe("withheld");
    expect(isBefore(given.until, range.now())).toBe(true);
    expect((await range.send(promise(range))).kind).toBe("tooLate");
    const writing = range.begin(write(range));
    await time.runFor(50);
    expect(writing.isDone()).toBe(true);
    expect((await range.send(promise(range))).kind).toBe("promised");

    await range.send(withhold);
    await time.runFor(3_000);
    expect((await range.send(promise(range))).kind).toBe("promised");
  });

  test("reaches no further than allowed, and is not given over undecided writes", async () => {
    const range = await RangeTransactions.start(62);
    const asked = range.now();
    const given = await range.send(promise(range, 60_000));
    assert(given.kind === "promised", given.kind);
    expect(isBefore(given.until, addMs(asked, 410))).toBe(true);
    const prewrite = range.prewrite(range.transaction(), {});
    const laid = await range.send({ ...prewrite, writes: write(range).writes });
    expect(isBefore(given.until, timeOf(laid))).toBe(true);
    expect((await range.send(promise(range))).kind).toBe("intents");
  });

  test("of a former leaseholder is kept by the next", async () => {
    const range = await RangeTransactions.start(63);
    await range.cluster.time.runFor(1_000);
    const given = await range.send(promise(range, 400));
    assert(given.kind === "promised", given.kind);
    const { raft } = range.node.stores.replica(1) ?? {};
    raft?.campaign();
    range.node.stores.replica(1)?.schedule();
    await range.cluster.time.runUntil(() => range.cluster.leaseholder(1) === 1, 5_000);
    const written = timeOf(await range.send(write(range)));
    expect(isBefore(given.until, written)).toBe(true);
  });
});

test("a commit that comes again is found, however full the disk is by then", async () => {
  const range = await RangeTransactions.start(40);
  const commit = range.commit({ a: "1" });
  const first = await range.send(commit);
  vi.spyOn(range.node.store, "ensureSpace").mockImplementation(() => {
    throw new SqlError("disk_full", "could not write: the data folder's disk is full");
  });
  await expect(range.send(range.commit({ b: "2" }))).rejects.toMatchObject({
    condition: "disk_full",
  });
  expect(await range.send({ ...commit, isRepeated: true })).toEqual(first);
});

test("a commit without an answer finds out what became of it, whoever has written its keys since", async () => {
  const range = await RangeTransactions.start(41);
  // Its gateway's clock is ahead.
  const startTimestamp = addMs(range.now(), 200);
  const done = range.commit({ a: "1", b: "1" }, { startTimestamp });
  const lost = range.commit({ a: "2", b: "2" });
  const first = await range.send(done);
  for (const value of ["3", "4"]) await range.send(range.commit({ a: value, b: value }));
  // What the node remembers of its latest commits is gone with it.
  range.cluster.crash(1);
  await range.cluster.start(1);
  await range.cluster.time.runUntil(() => range.cluster.leaseholder(1) === 1, 20_000);
  const again = { isRepeated: true, deadline: addMs(range.now(), 4_000) };
  expect(await range.send({ ...done, ...again })).toEqual(first);
  expect(await range.send({ ...lost, ...again })).toMatchObject({ kind: "committed" });
  expect(text(await range.send(range.get("a", range.now())))).toEqual(["2"]);
});

/** Seed 60000059: the write was not applied yet when the commit looked whether what it had locked was the same. */
test("a commit waits for writes under way of what it had locked with an earlier leaseholder", async () => {
  const range = await RangeTransactions.start(42);
  const since = range.now();
  const expected = [{ spans: [{ start: key("b"), end: key("b\0") }], since, onlyRemovals: false }];
  const other = range.begin(range.commit({ b: "1" }));
  const commit = range.begin(range.commit({ a: "1" }, { expected }));
  const answers = await range.cluster.time.run(Promise.all([other.answer, commit.answer]));
  expect(answers.map(({ kind }) => kind)).toEqual(["committed", "conflict"]);
});

test("a commit waits for such a write among many keys", async () => {
  const range = await RangeTransactions.start(43);
  const spans = [..."bcdefghijklm"].map((name) => ({ start: key(name), end: key(`${name}\0`) }));
  const locked = { spans, since: range.now(), onlyRemovals: false, areApart: true };
  const other = range.begin(range.commit({ h: "1" }));
  const commit = range.begin(range.commit({ a: "1" }, { expected: [locked] }));
  const answers = await range.cluster.time.run(Promise.all([other.answer, commit.answer]));
  expect(answers.map(({ kind }) => kind)).toEqual(["committed", "conflict"]);
});

test("a bulk insert ends in time when it was renewed while its end waited", async () => {
  const range = await RangeTransactions.start(31);
  const transaction = range.transaction(5_000);
  await range.send(range.prewrite(transaction, { a: "1" }));
  const { disk } = range.cluster.node(1);
  disk.syncMsMin = disk.syncMsMax = 6_000;
  const expiration = addMs(range.now(), 60_000);
  range.begin({ kind: "renew", transaction: { ...transaction, expiration } });
  const end = range.end(transaction, range.now());
  expect(await range.send({ ...end, deadline: transaction.expiration })).toEqual({ kind: "ended" });
});
