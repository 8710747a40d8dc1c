import { expect, onTestFinished, test, vi } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { LoadedPacks } from "./loaded-packs.ts";
import { PackReader } from "./pack.ts";

/** Reads from so many packs at random. A pack's count says which one was loaded; the first is damaged. */
function read(packs: number) {
  const places = Array.from({ length: packs }, (_, at) => ({ start: String(at), end: "" }));
  const copies = vi.spyOn(PackReader.prototype, "copy").mockImplementation(function (
    this: PackReader,
  ) {
    return Object.assign(new PackReader(), { count: this.count });
  });
  onTestFinished(() => copies.mockRestore());
  let loads = 0;
  const loaded = new LoadedPacks(({ start }, pack) => {
    pack.count = Number(start);
    if (pack.count > 0) loads++;
    return pack.count > 0;
  });
  const random = new SimRandom(packs);
  for (let reads = 0; reads < 5_000; reads++) {
    const place = random.pick(places);
    expect(loaded.at(place)?.count).toBe(Number(place.start) || undefined);
  }
  return {
    loads,
    copies: copies.mock.calls.length,
    kept: places.filter((place) => loaded.find(place)).length,
  };
}

test("the packs of a small table are loaded a few times each", () => {
  expect(read(30).loads).toBeLessThan(300);
});

test("of many packs, few are kept, and each read has the right one", () => {
  const { kept, copies } = read(500);
  expect(kept).toBe(64);
  expect(copies).toBeLessThan(150);
});
