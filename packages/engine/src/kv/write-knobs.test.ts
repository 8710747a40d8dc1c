import { expect, test } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
const rowsPerRange = 24;

test("requests and log entries of a transaction over two ranges are as large as the knobs say", async () => {
  const cluster = new SimCluster(12);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const { cluster: node, stores, kv, runtime } = cluster.node(1).running;
  await time.run(node.splits.splitAt(key("m")));
  await time.runFor(2_000);
  const value = Buffer.alloc(100);
  /** What one commit takes: write requests, and entries of the left range's log up to its decision. */
  const commit = async () => {
    const raft = stores.replica(1)?.raft;
    const before = {
      requests: runtime.metrics.value("distributed_write_apply_ops"),
      entries: raft?.lastIndex ?? 0,
    };
    const transaction = kv.begin();
    for (let row = 0; row < rowsPerRange; row++) {
      for (const range of ["a", "x"]) {
        transaction.put(key(`${range}${String(row).padStart(3, "0")}`), value);
      }
    }
    expect(await time.run(transaction.commit())).toMatchObject({ kind: "committed" });
    const taken = {
      requests: runtime.metrics.value("distributed_write_apply_ops") - before.requests,
      entries: (raft?.lastIndex ?? 0) - before.entries,
    };
    await time.runFor(1_000);
    return taken;
  };
  const set = async (variable: string, value: number) => {
    await cluster.setKnob(variable, String(value));
    // The leaseholder may be another node, which hears of it a little later.
    await time.runFor(2_000);
  };
  expect(await commit()).toEqual({ requests: 2, entries: 1 });
  // Where the writes do not fit one request and one entry, the left range has intents too, and an entry for the record.
  await set("HOLO_FUSION_DML_WRITE_MAX_BATCH_ENTRIES", 6);
  expect(await commit()).toEqual({ requests: 8, entries: 4 + 1 });
  await set("HOLO_FUSION_DML_WRITE_MAX_BATCH_ENTRIES", 1024);
  await set("HOLO_FUSION_DML_WRITE_MAX_BATCH_BYTES", 1024);
  expect((await commit()).requests).toBe(6);
  await set("HOLO_FUSION_DML_WRITE_MAX_BATCH_BYTES", 1048576);
  await set("HOLO_RANGE_WRITE_BATCH_TARGET", 4);
  expect(await commit()).toEqual({ requests: 2, entries: 6 + 1 });
  await set("HOLO_RANGE_WRITE_BATCH_TARGET", 1024);
  await set("HOLO_RANGE_WRITE_BATCH_MAX_BYTES", 1024);
  expect(await commit()).toEqual({ requests: 2, entries: 3 + 1 });
});

test("write requests to one node follow each other, or go together, as deep as the knob says", async () => {
  const tookMs: number[] = [];
  for (const writePipelineDepth of [1, 64]) {
    const knobs = { writePipelineDepth, writeBatchEntriesMax: 1 };
    const cluster = new SimCluster(13, { knobs });
    await cluster.bootstrap(3);
    const { time } = cluster;
    await time.run(cluster.node(1).running.cluster.splits.splitAt(key("m")));
    await time.runFor(2_000);
    const transaction = cluster.kv(1).begin();
    for (let row = 0; row < rowsPerRange; row++) {
      for (const range of ["a", "x"]) transaction.put(key(`${range}${row}`), Buffer.alloc(1));
    }
    const fromMs = time.nowMs;
    expect(await time.run(transaction.commit())).toMatchObject({ kind: "committed" });
    tookMs.push(time.nowMs - fromMs);
  }
  const [singlyMs = 0, togetherMs = 0] = tookMs;
  expect(singlyMs).toBeGreaterThan(4 * togetherMs);
});

test("requests of a bulk insert are as large, and as many at a time, as its own knobs say", async () => {
  const cluster = new SimCluster(14);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const { kv, runtime } = cluster.node(2).running;
  const all = { start: key("a"), end: key("z") };
  const rows = 24;
  let load = 0;
  /** The write requests of one part after the first, and how long they took. */
  const lay = async () => {
    const transaction = kv.begin({ label: "load" });
    const name = `load${++load}`;
    transaction.insert(key(name), Buffer.alloc(1));
    await time.run(transaction.writeAhead(all));
    const before = runtime.metrics.value("distributed_write_apply_ops");
    const fromMs = time.nowMs;
    for (let row = 0; row < rows; row++) {
      transaction.insert(key(`${name}-${row}`), Buffer.alloc(100));
    }
    await time.run(transaction.writeAhead(all));
    const tookMs = time.nowMs - fromMs;
    const requests = runtime.metrics.value("distributed_write_apply_ops") - before;
    transaction.rollback();
    await time.runFor(1_000);
    return { requests, tookMs };
  };
  expect((await lay()).requests).toBe(1);
  await cluster.setKnob("dml_bulk_rpc_max_batch_bytes", "1024", 2);
  const byBytes = await lay();
  expect(byBytes.requests).toBeGreaterThan(1);
  expect(byBytes.requests).toBeLessThan(rows);
  await cluster.setKnob("dml_bulk_rpc_max_batch_entries", "1", 2);
  const together = await lay();
  expect(together.requests).toBe(rows);
  await cluster.setKnob("dml_bulk_rpc_pipeline_depth", "1", 2);
  expect((await lay()).tookMs).toBeGreaterThan(3 * together.tookMs);
});
