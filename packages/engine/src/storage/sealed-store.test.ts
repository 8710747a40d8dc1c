import { expect, test } from "vitest";
import { wholeSpan } from "#base/keys.ts";
import { SimulatedCrash } from "#runtime/sim/sim-crash.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { DamagedRecord } from "./data-folder-error.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import { NodeState } from "./node-state.ts";
import type { TableName } from "./ordered-store.ts";
import { SealedStore } from "./sealed-store.ts";

const key = Buffer.from("a key");
const value = Buffer.from("\x01an amount of 100");

async function open(clusterVersion: number, memory = new MemoryTables(), hasRoom = () => true) {
  const clock = new SimClock();
  const plain = new MemoryStore(clock, memory, { hasRoom });
  const store = new SealedStore(plain);
  const folder = { clusterVersion };
  await clock.run(store.follow(folder));
  const put = (table: TableName, bytes: Uint8Array = value) =>
    clock.run(store.write((batch) => batch.put(table, key, bytes)));
  return { clock, memory, plain, store, folder, put };
}

function* withOneBitChanged(bytes: Uint8Array): Iterable<Buffer> {
  for (let bit = 0; bit < 8 * bytes.length; bit++) {
    yield Buffer.from(bytes.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte)));
  }
}

test.each(["lock", "run", "range", "node"] as const)(
  "every changed bit of a record in %s is noticed",
  async (table) => {
    const { memory, plain, store, put } = await open(15);
    await put(table);
    expect(store.get(table, key)).toEqual(value);
    const row = Buffer.concat([key, plain.get(table, key) ?? Buffer.of()]);
    for (const changed of withOneBitChanged(row)) {
      const changedKey = changed.subarray(0, key.length);
      memory.tables[table].clear();
      memory.tables[table].set(changedKey.toString("latin1"), changed.subarray(key.length));
      for (const reader of [store, store.openView()]) {
        expect(() => reader.get(table, changedKey)).toThrow(DamagedRecord);
        expect(() => reader.scan(table, wholeSpan, () => true)).toThrow(DamagedRecord);
      }
    }
    store.stopOnDamage(simRuntime(1));
    expect(() => store.scan(table, wholeSpan, () => true)).toThrow(SimulatedCrash);
  },
);

test("an empty value and one that was prepared come back as they were", async () => {
  const { store, put } = await open(15);
  await put("range", new Uint8Array(0));
  await put("run", store.prepare("run", key, value));
  expect([store.get("range", key), store.get("run", key)]).toEqual([Buffer.of(), value]);
});

test("nothing is sealed before version 15, and older records are at the next start that has room", async () => {
  const { memory, plain, store, folder, put } = await open(14);
  await put("range");
  await open(14, memory);
  folder.clusterVersion = 15;
  await put("lock");
  await open(15, memory, () => false);
  expect(plain.get("range", key)).toEqual(value);
  await open(15, memory);
  for (const table of ["range", "lock"] as const) {
    expect(plain.get(table, key)).toHaveLength(8 + value.length);
    expect(store.get(table, key)).toEqual(value);
  }
});

test("a release that knows no seals still says which one the folder needs", async () => {
  const { clock, plain, store } = await open(15);
  const state = NodeState.open(store, { release: "2.0.0", min: 1, max: 15 });
  await clock.run(state.reachVersion(15));
  await clock.run(state.claim({ clusterId: "c", nodeId: 1 }));
  expect(() => NodeState.open(plain, { release: "1.0.0", min: 1, max: 14 })).toThrow(
    "needs release 2.0.0",
  );
});
