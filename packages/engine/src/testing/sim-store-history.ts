import { compareTimestamps } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { tablePrefix, tableSpan } from "#base/keys.ts";
import { containsKey } from "#base/spans.ts";
import { readChunk } from "#storage/snapshot-chunk.ts";
import { openSnapshot } from "#storage/snapshot.ts";
import type { Store } from "#storage/store.ts";
import {
  decodeHistory,
  decodeNewest,
  historyTimestamp,
  ungroupKey,
  type StoredVersion,
} from "#storage/version-codec.ts";
import type { KeyName, VersionHistory, VersionRecord } from "./kv-history.ts";

/** Where the keys of simulated workloads lie: in a table that nobody else has. */
export const workloadTable = 239;
const keyPrefix = tablePrefix(workloadTable);

export function encodeKey(name: KeyName): Uint8Array {
  return Buffer.concat([keyPrefix, Buffer.from(name)]);
}

export function decodeKey(key: Uint8Array): KeyName {
  return Buffer.from(key.subarray(keyPrefix.length)).toString();
}

/** All of the workload's keys. */
export const workloadSpan: Span = tableSpan(workloadTable);

/** Every version of every workload key of a range in the store, with the applied index that they belong to. */
export async function readStoreHistory(
  store: Store,
  rangeId: number,
  span: Span,
): Promise<{ readonly appliedIndex: number; readonly history: VersionHistory }> {
  const snapshot = await openSnapshot(store, { rangeId, span });
  const isOfWorkload = (key: Uint8Array) => containsKey(workloadSpan, key);
  const history = new Map<KeyName, VersionRecord[]>();
  const add = (key: Uint8Array, version: StoredVersion) => {
    const name = decodeKey(key);
    const { timestamp, value } = version;
    const text = value === undefined ? undefined : Buffer.from(value).toString();
    const versions = history.get(name) ?? [];
    versions.push({ timestamp, value: text });
    history.set(name, versions);
  };
  for (;;) {
    const chunk = await snapshot.next();
    if (chunk === undefined) break;
    readChunk(chunk, (table, key, value) => {
      const row = Buffer.from(value);
      if (table === "newest" && isOfWorkload(key)) add(key, decodeNewest(row));
      if (table !== "history") return;
      const bytes = Buffer.from(key);
      const ungrouped = ungroupKey(bytes);
      if (isOfWorkload(ungrouped)) add(ungrouped, decodeHistory(row, historyTimestamp(bytes)));
    });
  }
  const { appliedIndex } = snapshot;
  snapshot.close();
  for (const versions of history.values()) {
    versions.sort((a, b) => compareTimestamps(a.timestamp, b.timestamp));
  }
  const sorted = [...history].sort(([a], [b]) => (a < b ? -1 : 1));
  return { appliedIndex, history: new Map(sorted) };
}
