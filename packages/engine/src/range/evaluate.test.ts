import * as fc from "fast-check";
import { expect, test } from "vitest";
import { keyAfter } from "#base/bytes.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryStore, MemoryTables } from "#storage/memory-store.ts";
import { Store } from "#storage/store.ts";
import { checkWrites, findRemoval } from "./evaluate.ts";

const names = Array.from({ length: 60 }, (_, n) => `k${String(n).padStart(2, "0")}`);
const at = (wallMs: number) => ({ wallMs, logical: 0 });
const other = {
  id: Buffer.alloc(16, 2),
  anchorKey: Buffer.from("k"),
  startTimestamp: at(1),
  expiration: at(9),
  label: "",
};

test("an insert of many rows meets what each of them would meet", async () => {
  const few = { maxLength: 3 };
  const layout = fc.record({
    rows: fc.subarray(names, few),
    removed: fc.subarray(names, few),
    locked: fc.subarray(names, few),
    isFlushed: fc.boolean(),
    written: fc.tuple(fc.nat(names.length - 1), fc.nat(names.length - 1)),
  });
  await fc.assert(
    fc.property(layout, async ({ rows, removed, locked, isFlushed, written }) => {
      const clock = new SimClock();
      const disk = new SimDisk(clock.time, new SimRandom(1)).attach();
      const backend = new MemoryStore(clock, new MemoryTables());
      const options = { knobs: { diskReserveBytes: 0 } };
      const store = await clock.run(Store.open(simRuntime(1, { clock }), disk, backend, options));
      const write = (wallMs: number, keys: readonly string[], value: Buffer | undefined) => {
        const writes = keys.map((name) => ({ key: Buffer.from(name), value }));
        const batch = { timestamp: at(wallMs), tag: Buffer.alloc(8, wallMs), writes };
        store.apply({ rangeId: 1, appliedIndex: wallMs, batch });
      };
      write(1, rows, Buffer.from("row"));
      write(2, removed, undefined);
      const intents = locked.map((name) => {
        const key = Buffer.from(name);
        return { key, intent: { key, value: key, timestamp: at(3), transaction: other } };
      });
      store.apply({ rangeId: 1, appliedIndex: 3, intents });
      if (isFlushed) await clock.run(store.flush());
      const [first, last] = written.toSorted((one, two) => one - two);
      const inserted = names.slice(first, (last ?? 0) + 1);
      const verdict = checkWrites(
        store,
        {
          readTimestamp: at(4),
          writes: [],
          transaction: { id: Buffer.alloc(16, 7), expiration: at(9) },
          isRepeated: false,
        },
        inserted.map((name) => {
          const key = Buffer.from(name);
          return { key, value: key, mustBeAbsent: true };
        }),
      );
      const present = inserted.find((name) => rows.includes(name) && !removed.includes(name));
      const held = inserted.filter((name) => locked.includes(name));
      if (present === undefined && held.length === 0) expect(verdict).toBeUndefined();
      else if (present === undefined) expect(verdict?.kind).toBe("intents");
      // Which of the two it is told of first is up to the order of the keys.
      else expect(["keyExists", "intents"]).toContain(verdict?.kind);
      await clock.run(store.close());
    }),
  );
});

test("a kept key has to be there at the commit's timestamp, whatever is written later", async () => {
  const clock = new SimClock();
  const disk = new SimDisk(clock.time, new SimRandom(1)).attach();
  const backend = new MemoryStore(clock, new MemoryTables());
  const options = { knobs: { diskReserveBytes: 0 } };
  const store = await clock.run(Store.open(simRuntime(1, { clock }), disk, backend, options));
  const key = Buffer.from("parent");
  const versions = [
    [10, key],
    [20, key],
    [30, undefined],
    [40, key],
  ] as const;
  for (const [wallMs, value] of versions) {
    const batch = { timestamp: at(wallMs), tag: Buffer.alloc(8, wallMs), writes: [{ key, value }] };
    store.apply({ rangeId: 1, appliedIndex: wallMs, batch });
  }
  const spans = [{ start: key, end: keyAfter(key) }];
  const isGoneAt = (wallMs: number) => findRemoval(store, spans, at(15), at(wallMs)) !== undefined;
  expect([25, 35, 45].map(isGoneAt)).toEqual([false, true, false]);
  await clock.run(store.close());
});
