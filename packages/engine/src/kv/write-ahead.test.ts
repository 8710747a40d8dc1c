import { describe, expect, onTestFinished, test, vi } from "vitest";
import { compareTimestamps } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { tableIdOf } from "#base/keys.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { KvTransaction } from "./api.ts";
import { IntentResolver } from "./intent-resolver.ts";
import { WriteAhead } from "./write-ahead.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
const nameOf = (bytes: Uint8Array) => Buffer.from(bytes).subarray(2).toString();
const text = (bytes: Uint8Array | undefined) =>
  bytes === undefined ? undefined : Buffer.from(bytes).toString();
const all: Span = { start: key("a"), end: key("z") };
const laid = expect.objectContaining({ kind: "laid" });

/** Three nodes, and a range that begins at m. */
async function twoRanges(seed: number): Promise<SimCluster> {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const { splits } = cluster.node(1).running.cluster;
  expect((await cluster.time.run(splits.splitAt(key("m")))).kind).toBe("done");
  return cluster;
}

/** The transaction has written the names ahead, in two parts. */
async function writtenAhead(cluster: SimCluster, node: number, names: readonly string[]) {
  const transaction = cluster.kv(node).begin({ label: "load" });
  const half = Math.ceil(names.length / 2);
  for (const part of [names.slice(0, half), names.slice(half)]) {
    for (const name of part) transaction.insert(key(name), Buffer.from(`new ${name}`));
    expect(await cluster.time.run(transaction.writeAhead(all))).toEqual(laid);
  }
  return transaction;
}

async function rows(transaction: KvTransaction): Promise<string[]> {
  const found: string[] = [];
  let rest: Span | undefined = all;
  while (rest !== undefined) {
    const chunk = await transaction.scan(rest);
    found.push(...chunk.rows.map((row) => nameOf(row.key)));
    rest = chunk.rest;
  }
  return found;
}

async function put(cluster: SimCluster, node: number, name: string, value: string) {
  const transaction = cluster.kv(node).begin();
  transaction.put(key(name), Buffer.from(value));
  return cluster.time.run(transaction.commit());
}

const intents = (cluster: SimCluster) =>
  cluster.upNodes.reduce((sum, { running }) => sum + running.store.intentCount, 0);

const names = ["b", "d", "f", "n", "p", "r"];

/** Node 3 has written the names ahead, and its last renewal lasts for long, because renewals were slow until now. */
async function slowlyRenewed(seed: number) {
  const cluster = await twoRanges(seed);
  const { time } = cluster;
  const disks = cluster.upNodes.map(({ disk }) => disk);
  const transaction = await writtenAhead(cluster, 3, names);
  for (const disk of disks) disk.syncMsMin = disk.syncMsMax = 2_500;
  await time.runFor(30_000);
  for (const disk of disks) disk.syncMsMin = disk.syncMsMax = 1;
  await time.runFor(100);
  return { cluster, time, transaction };
}

describe("what is written ahead", () => {
  test("is seen by nobody, not even its transaction, until all of it is at once", async () => {
    const cluster = await twoRanges(61);
    const { time } = cluster;
    const transaction = await writtenAhead(cluster, 3, names);
    expect(await time.run(rows(transaction))).toEqual([]);
    expect(await time.run(transaction.get(key("b")))).toBeUndefined();
    const earlier = [1, 2, 3].map((node) => cluster.kv(node).begin());
    for (const reader of earlier) expect(await time.run(rows(reader))).toEqual([]);
    const outcome = await time.run(transaction.commit());
    expect(outcome.kind).toBe("committed");
    for (const node of [1, 2, 3]) {
      expect(await time.run(rows(cluster.kv(node).begin()))).toEqual(names);
    }
    // Those who went by it keep their snapshot, and it was committed after that.
    for (const reader of earlier) {
      expect(await time.run(rows(reader))).toEqual([]);
      if (outcome.kind !== "committed" || reader.readTimestamp === undefined) continue;
      expect(compareTimestamps(reader.readTimestamp, outcome.timestamp)).toBeLessThan(0);
    }
    expect(await time.runUntil(() => intents(cluster) === 0, 5_000)).toBe(true);
  });

  test("is read as soon as it is committed, long before its intents are versions", async () => {
    const cluster = await twoRanges(67);
    const { time } = cluster;
    const transaction = cluster.kv(3).begin({ label: "load" });
    const many = ["b", "q"].flatMap((first) =>
      Array.from({ length: 4_000 }, (_, at) => `${first}${String(at).padStart(4, "0")}`),
    );
    for (const name of many) transaction.put(key(name), Buffer.from(name));
    expect(await time.run(transaction.writeAhead(all))).toEqual(laid);
    expect((await time.run(transaction.commit())).kind).toBe("committed");
    for (const node of [3, 2, 1]) {
      const reader = cluster.kv(node).begin();
      expect(await time.run(rows(reader))).toEqual(many);
      const last = await time.run(reader.scan(all, { reverse: true, rowsMax: 1 }));
      expect(last.rows.map((row) => nameOf(row.key))).toEqual(["q3999"]);
      expect(text(await time.run(reader.get(key("b3999"))))).toBe("b3999");
      expect(intents(cluster)).toBeGreaterThan(0);
    }
    // They go, however often they are read.
    for (let scans = 0; scans < 1_000 && intents(cluster) > 0; scans++) {
      await time.run(rows(cluster.kv(1).begin()));
      await time.runFor(150);
    }
    expect(intents(cluster)).toBe(0);
    expect(await time.run(rows(cluster.kv(2).begin()))).toEqual(many);
  });

  test("is changed by others at once, however many of its intents are still there", async () => {
    const cluster = await twoRanges(68);
    const { time } = cluster;
    const load = cluster.kv(3).begin({ label: "load" });
    const many = Array.from({ length: 6_000 }, (_, at) => `b${String(at).padStart(4, "0")}`);
    for (const name of many) load.insert(key(name), Buffer.from(name));
    expect(await time.run(load.writeAhead(all))).toEqual(laid);
    expect((await time.run(load.commit())).kind).toBe("committed");
    expect(intents(cluster)).toBeGreaterThan(0);
    const change = cluster.kv(1).begin();
    for (const name of many) change.put(key(name), Buffer.from("changed"));
    expect((await time.run(change.commit())).kind).toBe("committed");
    const last = await time.run(cluster.kv(2).begin().get(key("b5999")));
    expect(text(last)).toBe("changed");
  });

  test.each(["committed", "abandoned"])(
    "gives way to a table lock at once when %s",
    async (end) => {
      const cluster = await twoRanges(73);
      const { time } = cluster;
      const load = cluster.kv(3).begin({ label: "load" });
      const many = Array.from({ length: 6_000 }, (_, at) => `b${String(at).padStart(4, "0")}`);
      for (const name of many) load.insert(key(name), Buffer.from(name));
      expect(await time.run(load.writeAhead(all))).toEqual(laid);
      if (end === "committed") await time.run(load.commit());
      else cluster.crash(3);
      const startMs = time.nowMs;
      const locking = cluster.kv(1).begin({ isolation: "readCommitted" });
      await time.run(locking.lockTable(tableIdOf(key("a")) ?? 0, { timeoutMs: 30_000 }));
      expect(time.nowMs - startMs).toBeLessThan(8_000);
      locking.rollback();
    },
  );

  test("is seen whole or not at all by a read that starts again while it is committed", async () => {
    const cluster = await twoRanges(6);
    const { time } = cluster;
    const load = cluster.kv(3).begin({ label: "load" });
    // The single intent behind m becomes a version long before the last of the others.
    for (let at = 1_000; at < 5_000; at++) load.put(key(`b${at}`), Buffer.from("new"));
    load.put(key("q"), Buffer.from("new"));
    expect(await time.run(load.writeAhead(all))).toEqual(laid);
    // After this wait, the node's readers ignore the load.
    expect(await time.run(cluster.kv(2).begin().get(key("b4999")))).toBeUndefined();

    const { clock } = cluster.node(2).running.runtime;
    let isOver = false;
    // Reads of both ranges meet newer versions of these keys, and choose another snapshot.
    const writeOften = async (name: string) => {
      while (!isOver) {
        const writer = cluster.kv(1).begin();
        writer.put(key(name), Buffer.from("often"));
        await writer.commit();
      }
    };
    const read = async () => {
      const reader = cluster.kv(2).begin();
      const [last, , single] = await reader.getMany(["b4999", "c", "q", "r"].map(key));
      return `${text(last)} ${text(single)}`;
    };
    const seen = new Set<string>();
    const readOften = async () => {
      const writers = ["c", "r"].map(writeOften);
      const committed = clock.sleep(40).then(() => load.commit());
      const reads: Promise<string>[] = [];
      for (let count = 0; count < 60; count++) {
        reads.push(read());
        await clock.sleep(2);
      }
      for (const each of await Promise.all(reads)) seen.add(each);
      isOver = true;
      await Promise.all([committed, ...writers]);
    };
    await time.run(readOften());
    expect([...seen].sort()).toEqual(["new new", "undefined undefined"]);
  });

  test("is passed over as soon as it is taken back", async () => {
    const cluster = await twoRanges(68);
    const { time } = cluster;
    const transaction = cluster.kv(3).begin({ label: "load" });
    for (let at = 0; at < 4_000; at++) transaction.put(key(`b${at}`), Buffer.from("new"));
    expect(await time.run(transaction.writeAhead(all))).toEqual(laid);
    transaction.rollback();
    await time.runFor(2);
    expect(await time.run(rows(cluster.kv(2).begin()))).toEqual([]);
    expect(intents(cluster)).toBeGreaterThan(0);
    expect(await time.runUntil(() => intents(cluster) === 0, 5_000)).toBe(true);
  });

  test("is passed over in one range while another is still writing what was taken back", async () => {
    const cluster = await twoRanges(70);
    const { time } = cluster;
    const transaction = await writtenAhead(cluster, 3, ["b", "d"]);
    for (const { disk } of cluster.upNodes) disk.syncMsMin = disk.syncMsMax = 1_000;
    transaction.put(key("q"), Buffer.from("new"));
    const underWay = transaction.writeAhead(all);
    await time.runFor(20);
    transaction.rollback();
    const startedAtMs = time.nowMs;
    const { rows: found } = await time.run(
      cluster
        .kv(2)
        .begin()
        .scan({ start: key("a"), end: key("m") }),
    );
    expect(found).toEqual([]);
    expect(time.nowMs - startedAtMs).toBeLessThan(500);
    await time.run(underWay.catch(() => undefined));
  });

  test("gives way to scans of other rows while its intents become versions", async () => {
    const cluster = await twoRanges(71);
    const { time } = cluster;
    const earlier = cluster.kv(1).begin();
    for (let at = 1_000; at < 1_200; at++) earlier.put(key(`c${at}`), Buffer.from("old"));
    await time.run(earlier.commit());
    const load = async () => {
      const transaction = cluster.kv(3).begin({ label: "load" });
      for (let at = 0; at < 10_000; at++) transaction.put(key(`q${at}`), Buffer.from("new"));
      transaction.put(key("b"), Buffer.from("new"));
      expect(await time.run(transaction.writeAhead(all))).toEqual(laid);
      expect((await time.run(transaction.commit())).kind).toBe("committed");
    };
    await load();
    const startedAtMs = time.nowMs;
    expect(await time.runUntil(() => intents(cluster) === 0, 60_000)).toBe(true);
    const aloneMs = time.nowMs - startedAtMs;
    await load();
    for (const untilMs = time.nowMs + 2 * aloneMs; time.nowMs < untilMs;) {
      await time.run(
        cluster
          .kv(2)
          .begin()
          .scan({ start: key("c"), end: key("d") }),
      );
      await time.runFor(10);
    }
    expect(intents(cluster)).toBeGreaterThan(0);
    expect(await time.runUntil(() => intents(cluster) === 0, 60_000)).toBe(true);
  });

  test("does not give way to scans where a writer waits for it", async () => {
    const cluster = await twoRanges(72);
    const { time } = cluster;
    const putAll = (prefix: string, count: number) => {
      const transaction = cluster.kv(3).begin();
      for (let at = 0; at < count; at++) transaction.put(key(prefix + at), Buffer.from("new"));
      return transaction;
    };
    await time.run(putAll("c", 200).commit());
    let isOver = false;
    const scanning = async () => {
      while (!isOver)
        await cluster
          .kv(2)
          .begin()
          .scan({ start: key("c"), end: key("d") });
    };
    const changeMs = async (prefix: string) => {
      const load = putAll(prefix, 10_000);
      expect(await time.run(load.writeAhead(all))).toEqual(laid);
      await time.run(load.commit());
      const startedAtMs = time.nowMs;
      expect((await time.run(putAll(prefix, 10_000).commit())).kind).toBe("committed");
      return time.nowMs - startedAtMs;
    };
    const aloneMs = await changeMs("q");
    const scans = scanning();
    expect(await changeMs("r")).toBeLessThan(3 * aloneMs);
    isOver = true;
    await time.run(scans);
  });

  test("is resolved in few rounds where a writer waits for all of it", async () => {
    const cluster = await twoRanges(74);
    const { time } = cluster;
    const load = cluster.kv(3).begin();
    for (let at = 10_000; at < 80_000; at++) load.put(key(`q${at}`), Buffer.from("loaded"));
    expect(await time.run(load.writeAhead(all))).toEqual(laid);
    const roundMs = 50;
    for (const { disk } of cluster.upNodes) disk.syncMsMin = disk.syncMsMax = roundMs;
    await time.run(load.commit());
    const change = cluster.kv(3).begin();
    for (let at = 10_000; at < 80_000; at += 5) change.put(key(`q${at}`), Buffer.from("changed"));
    const startedAtMs = time.nowMs;
    expect((await time.run(change.commit())).kind).toBe("committed");
    // One round for each command would make twelve.
    expect((time.nowMs - startedAtMs) / roundMs).toBeLessThan(8);
    const names = ["q10000", "q10001", "q45001", "q79995", "q79999"];
    const values = await time.run(cluster.kv(1).begin().getMany(names.map(key)));
    expect(values.map(text)).toEqual(["changed", "loaded", "loaded", "changed", "loaded"]);
    await time.runFor(60_000);
    expect(intents(cluster)).toBe(0);
  });

  test("is resolved by the run where a writer meets one of its keys", async () => {
    const cluster = await twoRanges(73);
    const { time } = cluster;
    const load = cluster.kv(3).begin();
    for (let at = 10_000; at < 20_000; at++) load.put(key(`q${at}`), Buffer.from("loaded"));
    expect(await time.run(load.writeAhead(all))).toEqual(laid);
    await time.run(load.commit());
    expect((await put(cluster, 2, "q17000", "changed")).kind).toBe("committed");
    const { store } = cluster.node(cluster.leaseholder(2) ?? 0).running;
    const isIntent = (name: string) => store.intentAt(key(name)) !== undefined;
    expect(["q16000", "q18000"].map(isIntent)).toEqual([true, true]);
    expect(["q16999", "q17001"].map(isIntent)).toContain(false);
    const values = await time.run(cluster.kv(1).begin().getMany(["q17000", "q17001"].map(key)));
    expect(values.map(text)).toEqual(["changed", "loaded"]);
  });

  test("is resolved by the run also where a few keys have come between the others", async () => {
    const cluster = await twoRanges(61);
    const { time } = cluster;
    // The other two make a run even of a single key.
    cluster
      .node(cluster.leaseholder(1) ?? 0)
      .running.stores.replica(1)
      ?.transferLease(2);
    await time.runFor(500);
    expect(cluster.leaseholder(1)).toBe(2);
    const early = Array.from({ length: 2_000 }, (_, at) => `b${10_000 + at}`);
    const late = early.filter((_, at) => at % 200 === 7).map((name) => `${name}x`);
    const transaction = await writtenAhead(cluster, 2, early);
    for (const name of late) transaction.insert(key(name), Buffer.from("late"));
    expect(await time.run(transaction.writeAhead(all))).toEqual(laid);
    const other = await writtenAhead(cluster, 2, ["b10500y", "b11500y"]);
    const applied = vi.spyOn(cluster.node(2).running.store, "apply");
    expect((await time.run(transaction.commit())).kind).toBe("committed");
    await time.runFor(20_000);
    const singles = applied.mock.calls.flatMap(([{ batch }]) => batch?.writes ?? []);
    const ofLoad = singles
      .map((write) => nameOf(write.key))
      .filter((name) => /^b1\d{4}/.test(name));
    expect(ofLoad).toEqual(expect.arrayContaining(late));
    expect(ofLoad.length).toBeLessThan(3 * late.length);
    expect(intents(cluster)).toBe(3 * 2);
    other.rollback();
    expect(await time.run(rows(cluster.kv(2).begin()))).toEqual([...early, ...late].sort());
  });

  test("keeps readers waiting once for half a second, and then no more", async () => {
    const cluster = await twoRanges(62);
    const { time } = cluster;
    await put(cluster, 1, "c", "1");
    const transaction = await writtenAhead(cluster, 3, names);
    const took: number[] = [];
    for (let count = 0; count < 4; count++) {
      const startedAtMs = time.nowMs;
      expect(await time.run(rows(cluster.kv(1).begin()))).toEqual(["c"]);
      took.push(time.nowMs - startedAtMs);
    }
    expect(took[0]).toBeLessThan(700);
    for (const later of took.slice(1)) expect(later).toBeLessThan(100);
    transaction.rollback();
  });

  test("is gone after a rollback, and its keys are free", async () => {
    const cluster = await twoRanges(63);
    const { time } = cluster;
    const transaction = await writtenAhead(cluster, 2, names);
    transaction.rollback();
    expect(await time.runUntil(() => intents(cluster) === 0, 5_000)).toBe(true);
    expect(await time.run(rows(cluster.kv(1).begin()))).toEqual([]);
    expect(await put(cluster, 1, "b", "2")).toMatchObject({ kind: "committed" });
  });

  test("is not written again, and finds what is there", async () => {
    const cluster = await twoRanges(64);
    const { time } = cluster;
    await put(cluster, 1, "q", "1");
    for (const write of ["insert", "put"] as const) {
      const transaction = await writtenAhead(cluster, 3, names);
      transaction[write](key("n"), Buffer.from("again"));
      const again = await time.run(transaction.writeAhead(all));
      expect(again).toEqual({ kind: "keyExists", key: key("n") });
      transaction.rollback();
    }
    const atEnd = await writtenAhead(cluster, 3, names);
    atEnd.insert(key("n"), Buffer.from("again"));
    expect(await time.run(atEnd.commit())).toEqual({ kind: "keyExists", key: key("n") });
    const transaction = cluster.kv(3).begin();
    transaction.insert(key("q"), Buffer.from("2"));
    const there = await time.run(transaction.writeAhead(all));
    expect(there).toEqual({ kind: "keyExists", key: key("q") });
    await expect(time.run(transaction.commit())).rejects.toMatchObject({
      condition: "serialization_failure",
    });
    expect(await time.run(rows(cluster.kv(1).begin()))).toEqual(["q"]);
  });

  test("lasts as long as its transaction, whatever else is committed with it", async () => {
    const cluster = await twoRanges(65);
    const { time } = cluster;
    const transaction = await writtenAhead(cluster, 3, names);
    await time.runFor(90_000);
    transaction.put(key("x"), Buffer.from("late"));
    expect(await time.run(transaction.commit())).toMatchObject({ kind: "committed" });
    expect(await time.run(rows(cluster.kv(1).begin()))).toEqual([...names, "x"]);
  });

  test("is laid however long its ranges take for all of it", async () => {
    const cluster = new SimCluster(67, { knobs: { bulkPipelineDepth: 1, bulkBatchEntriesMax: 1 } });
    await cluster.bootstrap(3);
    for (const { disk } of cluster.upNodes) disk.syncMsMin = disk.syncMsMax = 100;
    const transaction = cluster.kv(2).begin();
    const many = Array.from({ length: 200 }, (_, at) => `k${String(at).padStart(3, "0")}`);
    for (const name of many) transaction.insert(key(name), Buffer.from("new"));
    const startedAtMs = cluster.time.nowMs;
    expect(await cluster.time.run(transaction.writeAhead(all))).toEqual(laid);
    // Longer than anybody would take a transaction for alive that says nothing.
    expect(cluster.time.nowMs - startedAtMs).toBeGreaterThan(16_000);
    expect(await cluster.time.run(transaction.commit())).toMatchObject({ kind: "committed" });
    expect(await cluster.time.run(rows(cluster.kv(1).begin()))).toEqual(many);
  });

  test("lasts while each renewal takes longer than the one before", async () => {
    const cluster = new SimCluster(70);
    await cluster.bootstrap(1);
    const { time } = cluster;
    const transaction = await writtenAhead(cluster, 1, names);
    const { disk } = cluster.node(1);
    for (const syncMs of [1_000, 2_000, 3_000, 4_000, 1]) {
      disk.syncMsMin = disk.syncMsMax = syncMs;
      await time.runFor(40_000);
    }
    expect(await time.run(transaction.commit())).toMatchObject({ kind: "committed" });
  });

  /** Seed 77028: the next writer waited 23 s, as long as the last renewal had asked for. */
  test.each([
    { what: "stays away", restarts: false, waitsMs: 6_000 },
    { what: "starts again", restarts: true, waitsMs: 4_000 },
  ])("holds nobody up for long when its node dies and $what", async ({ restarts, waitsMs }) => {
    const { cluster, time } = await slowlyRenewed(71);
    cluster.crash(3);
    const diedAtMs = time.nowMs;
    if (restarts) await time.run(cluster.startUp(3));
    expect(await put(cluster, 1, "b", "2")).toMatchObject({ kind: "committed" });
    expect(time.nowMs - diedAtMs).toBeLessThan(waitsMs);
  });

  test("is cleaned up after its node has died, also in the range without an end", async () => {
    const cluster = await twoRanges(74);
    const many = Array.from({ length: 600 }, (_, at) => `q${1_000 + at}`);
    await writtenAhead(cluster, 3, many);
    cluster.crash(3);
    expect(await cluster.time.runUntil(() => intents(cluster) === 0, 45_000)).toBe(true);
  });

  test("is not kept in memory by the spans for its clean-up", async () => {
    const cluster = await twoRanges(75);
    const clearUp = vi.spyOn(IntentResolver.prototype, "clearUp");
    onTestFinished(() => clearUp.mockRestore());
    await cluster.time.run((await writtenAhead(cluster, 3, names)).commit());
    const spans = clearUp.mock.calls.flatMap(([{ writtenSpans }]) => writtenSpans);
    expect(spans.length).toBeGreaterThan(1);
    for (const { start } of spans) expect(start.buffer.byteLength).toBe(start.length);
  });

  /** Seed 24000311: a writer waited 15 s, until the expiration that the other intents name. */
  test("holds nobody up when its node has started again and its anchor is removed already", async () => {
    const cluster = await twoRanges(73);
    const { time } = cluster;
    await writtenAhead(cluster, 3, names);
    const diedAtMs = time.nowMs;
    cluster.crash(3);
    await time.run(cluster.startUp(3));
    expect(await put(cluster, 1, "b", "2")).toMatchObject({ kind: "committed" });
    // The leaseholders forget what became of it.
    for (const node of [1, 2, 3]) cluster.crash(node);
    await time.run(Promise.all([1, 2, 3].map((node) => cluster.startUp(node))));
    expect(await put(cluster, 1, "r", "2")).toMatchObject({ kind: "committed" });
    expect(time.nowMs - diedAtMs).toBeLessThan(12_000);
    expect(await time.run(rows(cluster.kv(1).begin()))).toEqual(["b", "r"]);
  });

  test("cannot be committed when others have ended it because its node was cut off", async () => {
    const { cluster, time, transaction } = await slowlyRenewed(72);
    cluster.network.partition([[1, 2], [3]]);
    expect(await put(cluster, 1, "b", "2")).toMatchObject({ kind: "committed" });
    // What the leaseholders remember of it is not what counts.
    for (const node of [1, 2]) cluster.crash(node);
    await time.run(Promise.all([1, 2].map((node) => cluster.startUp(node))));
    cluster.network.heal();
    await expect(time.run(transaction.commit())).rejects.toMatchObject({
      condition: "serialization_failure",
    });
    expect(await time.run(rows(cluster.kv(1).begin()))).toEqual(["b"]);
  });

  test("goes by itself when its node dies, although nobody asks for it", async () => {
    const cluster = await twoRanges(66);
    await writtenAhead(cluster, 3, names);
    cluster.crash(3);
    expect(await cluster.time.runUntil(() => intents(cluster) === 0, 60_000)).toBe(true);
    expect(await put(cluster, 1, "b", "2")).toMatchObject({ kind: "committed" });
  });

  test("does not keep others from committing what rests on its place", async () => {
    const cluster = await twoRanges(67);
    const { time } = cluster;
    await put(cluster, 1, "c", "1");
    const load = await writtenAhead(cluster, 3, names);
    for (const target of ["c", "o"]) {
      const other = cluster.kv(1).begin();
      expect(await time.run(rows(other))).toContain("c");
      other.put(key(target), Buffer.from("2"));
      expect(await time.run(other.commit())).toMatchObject({ kind: "committed" });
    }
    expect(await time.run(load.commit())).toMatchObject({ kind: "committed" });
    expect(text(await time.run(cluster.kv(2).begin().get(key("c"))))).toBe("2");
  });

  test("is refused when what its transaction has read was changed", async () => {
    const cluster = await twoRanges(68);
    const { time } = cluster;
    await put(cluster, 1, "c", "1");
    const transaction = cluster.kv(3).begin();
    await time.run(transaction.get(key("c")));
    transaction.put(key("d"), Buffer.from("1"));
    expect(await time.run(transaction.writeAhead(all))).toEqual(laid);
    await put(cluster, 1, "c", "2");
    await expect(time.run(transaction.commit())).rejects.toMatchObject({
      condition: "serialization_failure",
    });
    expect(await time.run(rows(cluster.kv(1).begin()))).toEqual(["c"]);
  });

  test("of two transactions that read where the other writes never makes both wait", async () => {
    const cluster = await twoRanges(69);
    const { time } = cluster;
    const first = await writtenAhead(cluster, 1, ["b", "n"]);
    const second = await writtenAhead(cluster, 2, ["c", "o"]);
    for (const each of [first, second]) expect(await time.run(rows(each))).toEqual([]);
    const outcomes = await time.run(Promise.allSettled([first.commit(), second.commit()]));
    // Each has read that the other is not there: one of them at most can be right.
    expect(outcomes.filter(({ status }) => status === "fulfilled").length).toBeLessThan(2);
  });
});

test("parts have ascending expirations also when a congestion comes and goes, so no two have the same", async () => {
  const cluster = await twoRanges(90);
  const since = vi.spyOn(cluster.kv(3).targets, "sinceCongestionMs", "get");
  const parts = vi.spyOn(WriteAhead.prototype, "nextPart");
  onTestFinished(() => parts.mockRestore());
  const transaction = await writtenAhead(cluster, 3, ["b", "c"]);
  for (const [name, sinceMs] of [
    ["d", 0],
    ["e", Infinity],
  ] as const) {
    since.mockReturnValue(sinceMs);
    transaction.insert(key(name), Buffer.of(1));
    expect(await cluster.time.run(transaction.writeAhead(all))).toEqual(laid);
  }
  const expirations = parts.mock.results.flatMap((part) =>
    part.type === "return" ? part.value.expiration : [],
  );
  expect(expirations.length).toBeGreaterThanOrEqual(3);
  expect(expirations).toEqual(expirations.toSorted(compareTimestamps));
});
