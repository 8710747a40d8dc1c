import * as fc from "fast-check";
import { expect, test } from "vitest";
import { keyOf, keyString } from "#base/bytes.ts";
import { OwnedKeys } from "./owned-keys.ts";

test("gives just the keys that came after a savepoint, in whatever order the requests came", async () => {
  const savepoints = fc.integer({ min: 1, max: 8 });
  const step = fc.oneof(
    fc.tuple(savepoints, fc.constantFrom("a", "b", "c", "d")),
    fc.tuple(savepoints),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const owned = new OwnedKeys();
      let twin: (readonly [number, string])[] = [];
      for (const [count, name] of steps) {
        if (name !== undefined) {
          owned.add(name, count);
          twin.push([count, name]);
          continue;
        }
        const expected = new Set(twin.filter(([at]) => at >= count).map(([, each]) => each));
        expect(new Set(owned.takeSince(count))).toEqual(expected);
        twin = twin.filter(([at]) => at < count);
      }
    }),
  );
});

test("of many keys, takes out just those in a span, while keys come and go", async () => {
  const key = fc.uint8Array({ minLength: 1, maxLength: 2 });
  const step = fc.tuple(fc.constantFrom("add", "remove", "ask"), key, fc.option(key));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const owned = new OwnedKeys();
      for (let at = 0; at < 256; at++) owned.add(String.fromCharCode((at * 37) % 256), 0);
      for (const [kind, start, end] of steps) {
        const from = keyString(start);
        if (kind === "add") owned.add(from, 0);
        else if (kind === "remove") owned.names.delete(from);
        else {
          const isWithin = (name: string) => name >= from && (!end || name < keyString(end));
          const expected = [...owned.names].filter(isWithin).sort();
          const others = [...owned.names].filter((name) => !isWithin(name)).sort();
          if (owned.areAllWithin({ start, end: end ?? undefined })) expect(others).toEqual([]);
          expect(owned.takeWithin({ start, end: end ?? undefined }).toSorted()).toEqual(expected);
          expect([...owned.names].sort()).toEqual(others);
        }
      }
    }),
  );
});

test.each([
  ["b", "e", true],
  ["b", undefined, true],
  ["c", "e", false],
  ["b", "d", false],
])("knows whether the keys b to d lie between %s and %s", (start, end, expected) => {
  const owned = new OwnedKeys();
  for (const name of "cdb") owned.add(name, 0);
  const span = { start: keyOf(start), end: end === undefined ? undefined : keyOf(end) };
  expect(owned.areAllWithin(span)).toBe(expected);
});
