import { expect, test } from "vitest";
import { RangeUse } from "./range-use.ts";

test("each watcher gets the replicas that were used since its own last call, once", () => {
  const use = new RangeUse<{ name: string; listedFor: number }>();
  const [a, b] = [
    { name: "a", listedFor: 0 },
    { name: "b", listedFor: 0 },
  ];
  const [quick, slow] = [use.watch(), use.watch()];
  for (const replica of [a, a]) use.note(replica);
  expect(quick()).toEqual([a]);
  expect(quick()).toEqual([]);
  const late = use.watch();
  for (const replica of [b, a, b]) use.note(replica);
  expect([quick(), slow(), late()]).toEqual([
    [b, a],
    [a, b],
    [b, a],
  ]);
  expect([quick(), slow(), late()]).toEqual([[], [], []]);
});
