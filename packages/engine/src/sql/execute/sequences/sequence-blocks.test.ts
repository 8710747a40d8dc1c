import { EventEmitter, once } from "node:events";
import { setImmediate } from "node:timers/promises";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { VirtualTables } from "#catalog/snapshot.ts";
import type { SequenceDescriptor } from "#catalog/sequence.ts";
import { CatalogStore } from "#catalog/store.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SequenceBlocks } from "./sequence-blocks.ts";

function sequenceOf(change: Partial<SequenceDescriptor> = {}): SequenceDescriptor {
  return {
    id: 16_400,
    schemaId: 2200,
    schemaName: "public",
    name: "s",
    owner: "ann",
    comment: undefined,
    typeOid: oids.int8,
    start: "1",
    increment: "1",
    min: "1",
    max: "1000000",
    cache: "1",
    cycle: false,
    ownedBy: undefined,
    restarts: 0,
    ...change,
  };
}

/** So many nodes over one store. */
function nodes(count: number): readonly SequenceBlocks[] {
  const kv = new MemoryKv();
  const runtime = simRuntime(1);
  return Array.from(
    { length: count },
    (_, at) =>
      new SequenceBlocks({
        runtime,
        kv,
        catalogStore: new CatalogStore(new VirtualTables([])),
        nodeId: at + 1,
      }),
  );
}

async function next(blocks: SequenceBlocks, sequence: SequenceDescriptor): Promise<bigint> {
  for (;;) {
    const value = blocks.next(sequence);
    if (value !== undefined) return value;
    await blocks.take(sequence);
  }
}

test("no number is given out twice, and each node's come in order", async () => {
  const turns = fc.array(fc.record({ node: fc.nat(2), count: fc.integer({ min: 1, max: 60 }) }), {
    maxLength: 12,
  });
  const increments = fc.constantFrom("1", "3", "-2");
  await fc.assert(
    fc.property(turns, increments, async (steps, increment) => {
      const isUp = !increment.startsWith("-");
      const bounds = isUp ? {} : { start: "-1", min: "-1000000", max: "-1" };
      const sequence = sequenceOf({ increment, ...bounds });
      const all = nodes(3);
      const given = all.map((): bigint[] => []);
      for (const { node, count } of steps) {
        for (let at = 0; at < count; at++) {
          const blocks = all[node];
          if (blocks !== undefined) given[node]?.push(await next(blocks, sequence));
        }
      }
      const values = given.flat();
      expect(new Set(values).size).toBe(values.length);
      for (const own of given) {
        const sorted = own.toSorted((left, right) => (left < right === isUp ? -1 : 1));
        expect(own).toEqual(sorted);
      }
    }),
    { seed: 1, numRuns: 40 },
  );
});

test("one node alone leaves no gap, and gives back what it has left", async () => {
  const sequence = sequenceOf();
  const [one, other] = nodes(2);
  if (one === undefined || other === undefined) throw new Error("two nodes were made");
  const values: bigint[] = [];
  for (let at = 0; at < 500; at++) values.push(await next(one, sequence));
  expect(values).toEqual(Array.from({ length: 500 }, (_, at) => BigInt(at + 1)));
  await expect(one.giveBack(sequence)).resolves.toMatchObject({ last: 500n, isCalled: true });
  await expect(next(other, sequence)).resolves.toBe(501n);
});

test("a restart ends the numbers that nodes have taken before", async () => {
  const sequence = sequenceOf();
  const [one, other] = nodes(2);
  if (one === undefined || other === undefined) throw new Error("two nodes were made");
  await next(one, sequence);
  await next(other, sequence);
  await one.set(sequence, 100n, true);
  const restarted = sequenceOf({ restarts: 1 });
  await expect(next(other, restarted)).resolves.toBe(101n);
  expect(one.next(restarted)).toBeUndefined();
});

test("numbers from before a setval are not given out when the answer for them comes after it", async () => {
  const kv = new MemoryKv();
  const events = new EventEmitter();
  const begin: MemoryKv["begin"] = (options) => {
    const transaction = kv.begin(options);
    const commit = transaction.commit.bind(transaction);
    transaction.commit = async () => {
      const outcome = await commit();
      if (events.listenerCount("committed") === 0) return outcome;
      events.emit("committed");
      await once(events, "answered");
      return outcome;
    };
    return transaction;
  };
  const blocks = new SequenceBlocks({
    runtime: simRuntime(1),
    kv: Object.create(kv, { begin: { value: begin } }) as MemoryKv,
    catalogStore: new CatalogStore(new VirtualTables([])),
    nodeId: 1,
  });
  const committed = once(events, "committed");
  const taken = blocks.take(sequenceOf());
  await committed;
  const isSet = blocks.set(sequenceOf(), 100n, true);
  await setImmediate();
  events.emit("answered");
  await Promise.all([taken, isSet]);
  await expect(next(blocks, sequenceOf())).resolves.toBe(101n);
});

test("the last block ends where the sequence does", async () => {
  const [blocks] = nodes(1);
  if (blocks === undefined) throw new Error("a node was made");
  const short = sequenceOf({ max: "3" });
  const values = [await next(blocks, short), await next(blocks, short), await next(blocks, short)];
  expect(values).toEqual([1n, 2n, 3n]);
  await expect(next(blocks, short)).rejects.toMatchObject({ code: "2200H" });
});
