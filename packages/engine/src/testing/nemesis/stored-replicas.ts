import { createHash, hash } from "node:crypto";
import { hex } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import { PromMetrics } from "#runtime/real/prom-metrics.ts";
import { FileDisk } from "#runtime/real/file-disk.ts";
import { realRuntime } from "#runtime/real/real-runtime.ts";
import { SimLog } from "#runtime/sim/sim-log.ts";
import { loadReplicaState } from "#range/replica-state.ts";
import { LmdbStore } from "#storage/lmdb-store.ts";
import { SealedStore } from "#storage/sealed-store.ts";
import { readChunk, type SnapshotTable } from "#storage/snapshot-chunk.ts";
import { openSnapshot } from "#storage/snapshot.ts";
import { DigestWalk } from "#storage/span-digest.ts";
import { Store } from "#storage/store.ts";
import { historyTimestamp, readTimestamp } from "#storage/version-codec.ts";

/** What one stopped node holds of one range. */
interface StoredReplica {
  readonly nodeId: number;
  readonly rangeId: number;
  readonly generation: number;
  readonly appliedIndex: number;
  /** Of the versions that can still be read, and of the intents. Each replica removes the other versions at its own pace. */
  readonly digest: string;
  /** Each version and each intent, as its table, its key and a digest of its value. */
  readonly rows: ReadonlySet<string>;
}

const shownRowsMax = 6;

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
    differences.push(`${position}: ${beside(other, replica)}; ${beside(replica, other)}`);
  }
  return { compared, differences };
}

/** The folders are gone after a run, so this is all that is known of a difference. */
function beside({ nodeId, rows, generation }: StoredReplica, other: StoredReplica): string {
  const own = [...rows.difference(other.rows)];
  const shown = own.length === 0 ? "" : ` (${own.slice(0, shownRowsMax).join(", ")})`;
  return `node ${nodeId} has ${rows.size} rows in generation ${generation}, ${own.length} of them alone${shown}`;
}

/** Whether the row cannot be garbage, so that all replicas have it byte for byte. */
function isAbove(
  threshold: Timestamp,
  table: SnapshotTable,
  key: Uint8Array,
  value: Uint8Array,
): boolean {
  if (table === "lock") return true;
  const timestamp =
    table === "newest" ? readTimestamp(Buffer.from(value)) : historyTimestamp(Buffer.from(key));
  return isBefore(threshold, timestamp);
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
    const rows = new Set<string>();
    const digest = createHash("sha256");
    for (let chunk = await snapshot.next(); chunk !== undefined; chunk = await snapshot.next()) {
      // Chunks may be cut at other places on other nodes; rows are the same.
      readChunk(chunk, (table, key, value) => {
        const row = `${table} ${hex(key)} ${hash("sha256", value, "base64url").slice(0, 12)}`;
        rows.add(row);
        // Of the others, the walk below takes those that reads at the threshold see.
        if (isAbove(state.gcThreshold, table, key, value)) digest.update(row);
      });
    }
    const { appliedIndex } = snapshot;
    snapshot.close();
    const { generation, span } = state.descriptor;
    const walk = new DigestWalk(store.stored, store.integrity, span, state.gcThreshold);
    while (walk.next(10_000) !== undefined);
    digest.update(`${walk.digest.versions} ${walk.digest.sum}`);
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
