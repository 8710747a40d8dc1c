import { createHash } from "node:crypto";
import { PromMetrics } from "#runtime/real/prom-metrics.ts";
import { FileDisk } from "#runtime/real/file-disk.ts";
import { realRuntime } from "#runtime/real/real-runtime.ts";
import { SimLog } from "#runtime/sim/sim-log.ts";
import { loadReplicaState } from "#range/replica-state.ts";
import { LmdbStore } from "#storage/lmdb-store.ts";
import { SealedStore } from "#storage/sealed-store.ts";
import { readChunk } from "#storage/snapshot-chunk.ts";
import { openSnapshot } from "#storage/snapshot.ts";
import { Store } from "#storage/store.ts";

/** What one stopped node holds of one range. */
interface StoredReplica {
  readonly nodeId: number;
  readonly rangeId: number;
  readonly generation: number;
  readonly appliedIndex: number;
  readonly rows: number;
  /** Of every version of every key and every intent. */
  readonly digest: string;
}

/**
 * Opens the data folders of nodes that have stopped and compares what they hold, version by version: of
 * replicas that have applied the same entries of a range, none may differ from another. Returns what does.
 */
export async function compareStoredReplicas(
  folders: ReadonlyMap<number, string>,
): Promise<{ readonly compared: number; readonly differences: readonly string[] }> {
  const replicas: StoredReplica[] = [];
  for (const [nodeId, folder] of folders) replicas.push(...(await readReplicas(nodeId, folder)));
  const differences: string[] = [];
  const byPosition = new Map<string, StoredReplica>();
  let compared = 0;
  for (const replica of replicas) {
    const position = `range ${replica.rangeId} at applied index ${replica.appliedIndex}`;
    const other = byPosition.get(position);
    if (other === undefined) {
      byPosition.set(position, replica);
      continue;
    }
    compared++;
    if (other.digest === replica.digest && other.generation === replica.generation) continue;
    const show = ({ nodeId, rows, generation }: StoredReplica) =>
      `node ${nodeId} has ${rows} rows in generation ${generation}`;
    differences.push(`${position}: ${show(other)}, ${show(replica)}, and they differ`);
  }
  return { compared, differences };
}

async function readReplicas(nodeId: number, folder: string): Promise<readonly StoredReplica[]> {
  const runtime = realRuntime({ log: new SimLog(), metrics: new PromMetrics() });
  const disk = new FileDisk(folder);
  const backend = new SealedStore(await LmdbStore.open(disk, runtime));
  const store = await Store.open(runtime, disk, backend, { knobs: { diskReserveBytes: 0 } });
  const replicas: StoredReplica[] = [];
  for (const rangeId of store.rangeIds()) {
    const state = loadReplicaState(store, rangeId);
    if (state === undefined) continue;
    const snapshot = await openSnapshot(store, { rangeId, span: state.descriptor.span });
    const digest = createHash("sha256");
    let rows = 0;
    for (let chunk = await snapshot.next(); chunk !== undefined; chunk = await snapshot.next()) {
      // Chunks may be cut at other places on other nodes; rows are the same.
      readChunk(chunk, (table, key, value) => {
        rows++;
        digest.update(`${table} ${key.length} ${value.length} `).update(key).update(value);
      });
    }
    const { appliedIndex } = snapshot;
    snapshot.close();
    const { generation } = state.descriptor;
    replicas.push({
      nodeId,
      rangeId,
      generation,
      appliedIndex,
      rows,
      digest: digest.digest("hex"),
    });
  }
  await store.close();
  await backend.close();
  return replicas;
}
