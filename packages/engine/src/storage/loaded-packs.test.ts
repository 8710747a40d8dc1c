import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { LoadedPacks } from "./loaded-packs.ts";

/** Reads from so many packs at random. A pack's count says which one was loaded; the first is damaged. */
function read(packs: number) {
  const places = Array.from({ length: packs }, (_, at) => ({ start: String(at), end: "" }));
  const readers = new Set<object>();
  let loads = 0;
  const loaded = new LoadedPacks(({ start }, pack) => {
    readers.add(pack);
    pack.count = Number(start);
    if (pack.count > 0) loads++;
    return pack.count > 0;
  });
  const random = new SimRandom(packs);
  for (let reads = 0; reads < 5_000; reads++) {
    const place = random.pick(places);
    expect(loaded.at(place)?.count).toBe(Number(place.start) || undefined);
  }
  return { loads, readers: readers.size };
}

test("the packs of a small table are loaded a few times each", () => {
  expect(read(30).loads).toBeLessThan(300);
});

test("of many packs, few are kept, and each read has the right one", () => {
  expect(read(500).readers).toBe(65);
});
