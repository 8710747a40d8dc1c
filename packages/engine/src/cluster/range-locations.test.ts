import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { compareBytes } from "#base/bytes.ts";
import { spansOverlap } from "#base/spans.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import { answersQuery, RangeLocations, type RangeLocation } from "./range-locations.ts";

const at = (place: number) => (place === 0 ? new Uint8Array(0) : Uint8Array.of(place));

function descriptor(
  rangeId: number,
  [start, end]: readonly [number, number],
  generation: number,
): RangeDescriptor {
  return {
    rangeId,
    span: { start: at(start), end: end === placesMax ? undefined : at(end) },
    generation,
    replicas: [{ nodeId: 1, replicaId: 1, role: "voter" }],
    nextReplicaId: 2,
  };
}

/** The keyspace of these tests: places 0 to 40, the last one being its end. */
const placesMax = 40;

/** The same in the plainest way: a list. */
class NaiveLocations {
  known: RangeLocation[] = [];

  learn(learnt: RangeDescriptor, leaseholder: number): void {
    const same = this.known.find((known) => known.descriptor.rangeId === learnt.rangeId);
    if (same !== undefined && same.descriptor.generation >= learnt.generation) {
      if (leaseholder !== 0) this.learnLeaseholder(learnt.rangeId, leaseholder);
      return;
    }
    const isBeside = ({ descriptor: { rangeId, span } }: RangeLocation) =>
      rangeId !== learnt.rangeId && !spansOverlap(span, learnt.span);
    const displaced = this.known.filter((known) => !isBeside(known) && known !== same);
    if (displaced.some((known) => known.descriptor.generation > learnt.generation)) return;
    this.known = this.known.filter(isBeside);
    this.known.push({ descriptor: learnt, leaseholder: leaseholder || (same?.leaseholder ?? 0) });
    this.known.sort((a, b) => compareBytes(a.descriptor.span.start, b.descriptor.span.start));
  }

  learnLeaseholder(rangeId: number, leaseholder: number): void {
    this.known = this.known.map((known) =>
      known.descriptor.rangeId === rangeId ? { ...known, leaseholder } : known,
    );
  }

  forget(rangeId: number): void {
    this.known = this.known.filter((known) => known.descriptor.rangeId !== rangeId);
  }
}

/** Ranges as they come about by splits and merges, each account of one kept for ever. */
function history(steps: readonly (readonly [number, boolean])[]): readonly RangeDescriptor[] {
  interface Place {
    rangeId: number;
    bounds: readonly [number, number];
    generation: number;
  }
  let ranges: Place[] = [{ rangeId: 1, bounds: [0, placesMax], generation: 1 }];
  const accounts: RangeDescriptor[] = [];
  const tell = ({ rangeId, bounds, generation }: Place) => {
    accounts.push(descriptor(rangeId, bounds, generation));
  };
  ranges.forEach(tell);
  let nextId = 2;
  for (const [place, merges] of steps) {
    const index = ranges.findIndex(({ bounds }) => bounds[0] <= place && place < bounds[1]);
    const range = ranges[index];
    if (range === undefined) continue;
    const [start, end] = range.bounds;
    const right = ranges[index + 1];
    let made: Place[];
    if (merges && right !== undefined) {
      const generation = Math.max(range.generation, right.generation) + 1;
      made = [{ ...range, bounds: [start, right.bounds[1]], generation }];
      ranges = [...ranges.slice(0, index), ...made, ...ranges.slice(index + 2)];
    } else if (start < place) {
      const generation = range.generation + 1;
      made = [
        { ...range, bounds: [start, place], generation },
        { rangeId: nextId++, bounds: [place, end], generation },
      ];
      ranges = [...ranges.slice(0, index), ...made, ...ranges.slice(index + 1)];
    } else {
      made = [];
    }
    made.forEach(tell);
  }
  return accounts;
}

const steps = fc.array(fc.tuple(fc.integer({ min: 1, max: placesMax - 1 }), fc.boolean()), {
  maxLength: 60,
});

describe("known locations", () => {
  test("are those of a plain list, in whatever order ranges are heard of", async () => {
    const action = fc.record({
      account: fc.nat(),
      leaseholder: fc.integer({ min: 0, max: 3 }),
      kind: fc.constantFrom("learn", "learn", "learn", "learn", "forget", "leaseholder"),
    });
    await fc.assert(
      fc.property(steps, fc.array(action, { maxLength: 80 }), (made, actions) => {
        const accounts = history(made);
        const locations = new RangeLocations(1_000);
        const naive = new NaiveLocations();
        for (const { account, leaseholder, kind } of actions) {
          const learnt = accounts[account % accounts.length] as RangeDescriptor;
          for (const twin of [locations, naive]) {
            if (kind === "forget") twin.forget(learnt.rangeId);
            else if (kind === "learn") twin.learn(learnt, leaseholder);
            else twin.learnLeaseholder(learnt.rangeId, leaseholder);
          }
          const plain = [...locations.all()].map(({ descriptor: found, leaseholder: holder }) => ({
            descriptor: found,
            leaseholder: holder,
          }));
          expect(plain).toEqual(naive.known);
        }
        for (let place = 0; place <= placesMax; place++) {
          const key = at(place);
          const end = place === placesMax ? undefined : key;
          for (const query of [
            { kind: "holding", key } as const,
            { kind: "before", end } as const,
          ]) {
            const expected = naive.known.find((known) => answersQuery(known.descriptor, query));
            expect(locations.find(query)?.descriptor).toEqual(expected?.descriptor);
          }
        }
      }),
      { numRuns: 300 },
    );
  });

  test("end as the ranges are, once every account was heard, in any order", async () => {
    await fc.assert(
      fc.property(steps, fc.iterator(fc.nat()), (made, order) => {
        const accounts = [...history(made)];
        const latest = new RangeLocations(1_000);
        for (const account of accounts) latest.learn(account, 0);
        const locations = new RangeLocations(1_000);
        // Heard once in any order, and once more: what was refused beside a later one may fit now.
        const shuffled = accounts.map(
          (account) => [order.next().value as number, account] as const,
        );
        shuffled.sort(([a], [b]) => a - b);
        for (const [, account] of [...shuffled, ...shuffled]) locations.learn(account, 0);
        const shown = (from: RangeLocations) =>
          [...from.all()].map(({ descriptor: { rangeId, generation } }) => [rangeId, generation]);
        for (const range of shown(latest)) expect(shown(locations)).toContainEqual(range);
      }),
    );
  });

  test("are bounded: what was learnt longest ago goes", () => {
    const locations = new RangeLocations(3);
    for (let rangeId = 1; rangeId <= 5; rangeId++) {
      locations.learn(descriptor(rangeId, [rangeId, rangeId + 1], 1), 0);
    }
    expect([...locations.all()].map((location) => location.descriptor.rangeId)).toEqual([3, 4, 5]);
    locations.learn(descriptor(3, [3, 4], 2), 0);
    locations.learn(descriptor(6, [6, 7], 1), 0);
    expect([...locations.all()].map((location) => location.descriptor.rangeId)).toEqual([3, 5, 6]);
  });
});

test("the spread is whole only without gaps, and has the fewest voters of any range", () => {
  const locations = new RangeLocations(placesMax);
  const learn = (
    rangeId: number,
    span: readonly [number, number],
    generation: number,
    voters: number,
  ) => {
    const replicas = [1, 2, 3].map((nodeId) => ({
      nodeId,
      replicaId: nodeId,
      role: nodeId <= voters ? ("voter" as const) : ("learner" as const),
    }));
    locations.learn({ ...descriptor(rangeId, span, generation), replicas }, 0);
    return [locations.spread.isWhole, locations.spread.votersMin];
  };
  expect(locations.spread.isWhole).toBe(false);
  expect(learn(3, [20, placesMax], 1, 3)).toEqual([false, 3]);
  expect(learn(1, [0, 10], 1, 3)).toEqual([false, 3]);
  expect(learn(2, [10, 20], 1, 1)).toEqual([true, 1]);
  expect(learn(2, [10, 20], 2, 2)).toEqual([true, 2]);
  expect(learn(3, [20, 30], 2, 3)).toEqual([false, 2]);
});

test("among hundreds of ranges that are often looked for, a merge and a forgotten one count at once", () => {
  const locations = new RangeLocations(1_000);
  const places = Array.from({ length: 200 }, (_, place) => placesMax + 1 + place);
  for (const place of places) locations.learn(descriptor(place, [place, place + 1], 1), 1);
  const holders = () => places.map((place) => locations.holding(at(place))?.descriptor.rangeId);
  expect(holders()).toEqual(places);

  locations.learn(descriptor(100, [100, 102], 2), 2);
  const merged = places.map((place) => (place === 101 ? 100 : place));
  expect([holders(), holders()]).toEqual([merged, merged]);

  locations.forget(50);
  expect(holders()).toEqual(merged.map((id) => (id === 50 ? undefined : id)));
});
