import { expect, test } from "vitest";
import { keyOf } from "#base/bytes.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import { PackDirectory } from "./pack-directory.ts";
import { lostPack } from "./pack.ts";

test("among many packs, one whose damaged key reaches into the next gives the same answers each time", async () => {
  const clock = new SimClock();
  const tables = new MemoryStore(clock, new MemoryTables());
  const names = Array.from({ length: 100 }, (_, at) => `k${100 + at}`);
  await clock.run(
    tables.write((batch) => {
      for (const name of names) {
        const { end, value } = lostPack(keyOf(`${name}a`), keyOf(`${name}z`));
        batch.put("pack", name === "k150" ? keyOf("k151f") : end, value);
      }
    }),
  );
  const directory = new PackDirectory(tables);
  const ends = (letter: string) => names.map((name) => directory.around(keyOf(name + letter))?.end);
  const expected = names.map((name) => (name === "k150" ? "k151f" : `${name}z`));
  for (let time = 0; time < 3; time++) {
    expect(ends("m")).toEqual(expected);
    expect(ends("b")).toEqual(expected.with(51, "k151f"));
  }
});
