import { expect } from "vitest";
import type { KvTransaction } from "#kv/api.ts";
import type { DistributedKv } from "#kv/distributed-kv.ts";
import type { LockOptions } from "#kv/lock-options.ts";
import { SimCluster } from "./sim-cluster.ts";

export const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
export const text = (bytes: Uint8Array | undefined) =>
  bytes === undefined ? undefined : Buffer.from(bytes).toString();

/** Three nodes, and ranges that begin at h and at p. Node 1 holds their leases. */
export async function threeRanges(seed: number): Promise<SimCluster> {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const { splits } = cluster.node(1).running.cluster;
  for (const start of ["h", "p"]) {
    expect((await cluster.time.run(splits.splitAt(key(start)))).kind).toBe("done");
  }
  return cluster;
}

export async function put(kv: DistributedKv, entries: Record<string, string>): Promise<void> {
  const transaction = kv.begin();
  for (const [name, value] of Object.entries(entries)) {
    transaction.put(key(name), Buffer.from(value));
  }
  expect(await transaction.commit()).toMatchObject({ kind: "committed" });
}

export const forUpdate: LockOptions = { strength: "update", conflict: "wait", timeoutMs: 0 };
export const readCommitted = { isolation: "readCommitted" } as const;

export async function lock(
  transaction: KvTransaction,
  names: string,
  options: Partial<LockOptions> = {},
) {
  const locked = await transaction.lock([...names].map(key), { ...forUpdate, ...options });
  return { ...locked, values: locked.values.map(text) };
}

/** Whether the promise is settled after so many simulated milliseconds. */
export async function isDoneWithin({ time }: SimCluster, promise: Promise<unknown>, ms: number) {
  let isDone = false;
  const note = () => {
    isDone = true;
  };
  promise.then(note, note);
  await time.runFor(ms);
  return isDone;
}
