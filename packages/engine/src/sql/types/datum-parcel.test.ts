import { expect, test } from "vitest";
import { allSteps } from "#base/steps.ts";
import { oids } from "./builtin-types.ts";
import { longListOf, pack, unpack } from "./datum-parcel.ts";
import { SqlArray } from "./datum.ts";

test("an array of long texts is packed a few items at a time, and comes back whole", () => {
  const items = Array.from({ length: 7 }, (_, at) => String(at).repeat(400_000));
  const array = new SqlArray(oids.text, items, [{ length: items.length, lowerBound: 1 }]);
  const parcel = allSteps(pack(array));
  expect(longListOf(parcel)).toHaveLength(3);
  expect((allSteps(unpack(parcel)) as SqlArray).items).toEqual(items);
});
