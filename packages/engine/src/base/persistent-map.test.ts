import * as fc from "fast-check";
import { expect, test } from "vitest";
import { PersistentMap } from "./persistent-map.ts";

const key = fc.integer({ min: 0, max: 30 });
const change = fc.tuple(key, fc.option(fc.integer(), { nil: undefined }));

test("each copy has what a plain map has after the same changes, and later ones leave it alone", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(key, fc.integer())),
      fc.array(fc.array(change, { maxLength: 12 }), { maxLength: 40 }),
      (entries, rounds) => {
        const plain = new Map(entries);
        let map = PersistentMap.of(new Map(entries));
        const copies = [{ map, plain: new Map(plain) }];
        for (const changes of rounds) {
          for (const [at, value] of changes) {
            if (value === undefined) plain.delete(at);
            else plain.set(at, value);
          }
          map = map.with(new Map(changes));
          copies.push({ map, plain: new Map(plain) });
        }
        for (const copy of copies) {
          for (let at = 0; at <= 31; at++) expect(copy.map.get(at)).toBe(copy.plain.get(at));
          const apart = copy.map.keysApartFrom(map);
          for (let at = 0; at <= 31; at++) {
            if (!apart.has(at)) expect(copy.plain.get(at)).toBe(plain.get(at));
          }
          const sorted = (values: Iterable<number>) => [...values].sort((a, b) => a - b);
          expect(sorted(copy.map.values())).toEqual(sorted(copy.plain.values()));
        }
      },
    ),
  );
});
