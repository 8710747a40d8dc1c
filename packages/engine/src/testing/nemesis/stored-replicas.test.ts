import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { configurationOf } from "#raft/configuration.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import { descriptorWrites, thresholdWrite } from "#range/replica-state.ts";
import { FileDisk } from "#runtime/real/file-disk.ts";
import { PromMetrics } from "#runtime/real/prom-metrics.ts";
import { realRuntime } from "#runtime/real/real-runtime.ts";
import { SimLog } from "#runtime/sim/sim-log.ts";
import { LmdbStore } from "#storage/lmdb-store.ts";
import { SealedStore } from "#storage/sealed-store.ts";
import { Store } from "#storage/store.ts";
import { transactionTagBytes } from "#storage/write-batch.ts";
import { compareStoredReplicas } from "./stored-replicas.ts";

const descriptor: RangeDescriptor = {
  rangeId: 1,
  span: { start: Buffer.alloc(0), end: undefined },
  generation: 1,
  replicas: [{ nodeId: 1, replicaId: 1, role: "voter" }],
  nextReplicaId: 2,
};

/** A replica whose threshold is at 25 ms, with one key that was written at these times. */
async function writeReplica(folder: string, timesMs: readonly number[]): Promise<void> {
  const runtime = realRuntime({ log: new SimLog(), metrics: new PromMetrics() });
  const disk = new FileDisk(folder);
  const backend = new SealedStore(await LmdbStore.open(disk, runtime));
  const store = await Store.open(runtime, disk, backend, { knobs: { diskReserveBytes: 0 } });
  store.apply({
    rangeId: 1,
    appliedIndex: 1,
    batches: timesMs.map((wallMs) => ({
      timestamp: { wallMs, logical: 0 },
      tag: new Uint8Array(transactionTagBytes),
      writes: [{ key: Buffer.from("key"), value: Buffer.from(String(wallMs)) }],
    })),
    state: [
      ...descriptorWrites(descriptor, configurationOf({ voters: [1] })),
      thresholdWrite({ wallMs: 25, logical: 0 }),
    ],
  });
  await store.flush();
  await store.close();
  await backend.close();
}

test.each([
  ["has collected its garbage", [20, 30, 40], 0],
  ["lacks what a read at the threshold sees", [10, 30, 40], 1],
  ["lacks a later version", [10, 20, 40], 1],
  ["lacks the newest version", [10, 20, 30], 1],
])("a replica that %s", async (_, timesMs, differenceCount) => {
  await using whole = await mkdtempDisposable(join(tmpdir(), "holo-replica-"));
  await using other = await mkdtempDisposable(join(tmpdir(), "holo-replica-"));
  await writeReplica(whole.path, [10, 20, 30, 40]);
  await writeReplica(other.path, timesMs);
  const folders = new Map([
    [1, whole.path],
    [2, other.path],
  ]);
  const { compared, differences } = await compareStoredReplicas(folders);
  expect(compared).toBe(1);
  expect(differences).toHaveLength(differenceCount);
  for (const text of differences)
    expect(text).toMatch(/node 1 has 4 rows.* alone \((history|newest) /);
});
