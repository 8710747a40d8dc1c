import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { IntentHulls } from "./intent-hulls.ts";

const ids: readonly Buffer[] = [1, 2, 3].map((byte) => Buffer.alloc(16, byte));
const nameOf = (number: number): string => String(number).padStart(4, "0");

test.each([1, 2, 3, 4])("hulls hide no intent, and end with the last one: seed %i", (seed) => {
  const random = new SimRandom(seed);
  const hulls = new IntentHulls();
  const intents = new Map<string, Buffer>();
  for (let step = 0; step < 2_000; step++) {
    const first = seed % 2 === 0 ? random.integer(400) : step % 400;
    const names = [0, 3, 4].slice(random.integer(3)).map((offset) => nameOf(first + offset));
    if (names.some((name) => intents.has(name))) {
      for (const name of names) {
        const id = intents.get(name);
        if (id !== undefined) hulls.leave(id, name, 1);
        intents.delete(name);
      }
    } else {
      const id = random.pick(ids);
      hulls.enter(id, { count: names.length, first: names[0] ?? "", last: names.at(-1) ?? "" });
      for (const name of names) intents.set(name, id);
    }
    const from = random.integer(400);
    const [start, end] = [nameOf(from), nameOf(from + 1 + random.integer(40))];
    const passedOver = ids.filter(() => random.chance(0.4));
    const reverse = random.chance(0.5);
    const span = { start: Buffer.from(start), end: Buffer.from(end) };
    const places = [...hulls.placesIn(span, passedOver, reverse)];
    const bounds = (reverse ? places.toReversed() : places).flatMap((one) => [one.start, one.end]);
    expect([start, ...bounds, end]).toEqual([start, ...bounds, end].toSorted());
    const isInPlace = (name: string) => places.some((one) => name >= one.start && name < one.end);
    const hidden = [...intents].filter(([name, id]) => {
      const isWanted = name >= start && name < end && !passedOver.includes(id);
      return !hulls.mayHave(name) || (isWanted && !isInPlace(name));
    });
    expect({ hidden, count: hulls.count }).toEqual({ hidden: [], count: intents.size });
  }
  for (const [name, id] of intents) hulls.leave(id, name, 1);
  expect(hulls.mayHaveSome({ start: Buffer.alloc(0), end: undefined })).toBe(false);
});
