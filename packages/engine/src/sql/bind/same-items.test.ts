import { expect, test } from "vitest";
import type { Expression } from "./expression.ts";
import { ownPlace, placeOfSame, placesOfSame, replaceItem } from "./same-items.ts";
import { int4Type } from "./type-ref.ts";

const column = (slot: number): Expression => ({
  kind: "column",
  slot,
  name: "c",
  result: int4Type,
});

/** The short list is searched from its start, the long one by its hashes. */
test.each([5, 100])("a list of %i items is searched as it is now", (length) => {
  const first = column(0);
  const list = [first, ...Array.from({ length: length - 1 }, (_, at) => column(at + 1))];
  expect(placeOfSame(list, column(3))).toBe(3);
  expect(placeOfSame(list, column(500))).toBe(-1);

  const repeated = column(3);
  list.push(repeated);
  expect(placesOfSame(list, column(3))).toEqual([3, length]);
  expect(ownPlace(list, repeated)).toBe(length);
  expect(ownPlace(list, column(3))).toBe(3);

  replaceItem(list, first, column(500));
  expect(placeOfSame(list, column(500))).toBe(0);
  expect(placeOfSame(list, first)).toBe(-1);
});
