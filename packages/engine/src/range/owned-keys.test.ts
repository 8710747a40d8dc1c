import fc from "fast-check";
import { expect, test } from "vitest";
import { OwnedKeys } from "./owned-keys.ts";

test("gives just the keys that came after a savepoint, in whatever order the requests came", () => {
  const savepoints = fc.integer({ min: 1, max: 8 });
  const step = fc.oneof(
    fc.tuple(savepoints, fc.constantFrom("a", "b", "c", "d")),
    fc.tuple(savepoints),
  );
  fc.assert(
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
