import { expect, test } from "vitest";
import { catalogKey, rangeIdKey } from "#base/keys.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { DiskReserve } from "./disk-reserve.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";

test("what makes room is let through for longer than what takes it, and free pages count", async () => {
  const clock = new SimClock();
  const runtime = simRuntime(1, { clock });
  const disk = new SimDisk(clock.time, new SimRandom(1));
  const backend = new MemoryStore(clock, new MemoryTables());
  let storeFreeBytes = 0;
  backend.space = () => Promise.resolve({ fileBytes: 5_000, freeBytes: storeFreeBytes });
  const log = {
    room: { isShort: false, isExhausted: false, isNearItsEnd: false, claim: () => undefined },
  };
  const knobs = { diskReserveBytes: 1_600 };
  const parts = { runtime, disk: disk.attach(), backend, nodeId: 3, log, knobs };
  const reserve = new DiskReserve(parts, () => 0);
  const writesWith = async (diskFree: number, storeFree: number) => {
    disk.setCapacity(diskFree);
    storeFreeBytes = storeFree;
    await clock.run(reserve.look());
    return reserve.room.writes;
  };
  expect(await writesWith(1_600, 0)).toBe("all");
  expect(await writesWith(400, 1_200)).toBe("all");
  expect(await writesWith(399, 9_000)).toBe("removals");
  expect(await writesWith(0, 100)).toBe("removals");
  const key = Buffer.from("row");
  const refusal = (hint: string): unknown =>
    expect.objectContaining({
      condition: "disk_full",
      fields: expect.objectContaining({ hint: expect.stringContaining(hint) }),
    });
  const full = refusal("not even rows can be deleted");
  reserve.ensure([{ key, value: undefined }]);
  expect(() => reserve.ensure([{ key, value: key }])).toThrow(refusal("DROP TABLE still work"));
  // The log knows of a full disk before the next look does.
  log.room.isShort = true;
  expect(await writesWith(9_000, 100)).toBe("removals");
  reserve.ensureLog();
  log.room.isExhausted = true;
  expect(() => reserve.ensureLog()).toThrow(full);
  expect(await writesWith(0, 100)).toBe("system");
  expect(() => reserve.ensure([{ key, value: undefined }])).toThrow(full);
  expect(() => reserve.ensure([{ key, value: key }])).toThrow(full);
  const schemaChange = [{ key: catalogKey(key), value: key }];
  reserve.ensure(schemaChange);
  log.room.isNearItsEnd = true;
  expect(() => reserve.ensure(schemaChange)).toThrow(full);
  reserve.ensure([{ key: rangeIdKey, value: key }]);
});

test("flushes in quick succession look once at a disk with plenty of room, and each at a scarce one", async () => {
  const clock = new SimClock();
  const runtime = simRuntime(1, { clock });
  const disk = new SimDisk(clock.time, new SimRandom(1));
  const backend = new MemoryStore(clock, new MemoryTables());
  let looks = 0;
  backend.space = () => {
    looks++;
    return Promise.resolve({ fileBytes: 0, freeBytes: 0 });
  };
  const knobs = { diskReserveBytes: 1_600 };
  const parts = { runtime, disk: disk.attach(), backend, nodeId: 3, log: undefined, knobs };
  const reserve = new DiskReserve(parts, () => 0);
  disk.setCapacity(100_000);
  for (let flush = 0; flush < 3; flush++) await clock.run(reserve.refill());
  expect(looks).toBe(1);
  await clock.run(clock.sleep(100));
  disk.setCapacity(4 * 1_600 - 1);
  for (let flush = 0; flush < 3; flush++) await clock.run(reserve.refill());
  expect(looks).toBe(4);
});
