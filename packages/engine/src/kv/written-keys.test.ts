import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { indexPrefix, indexSpan, wholeSpan } from "#base/keys.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { sampled } from "#testing/sampled.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { WrittenPart } from "./api.ts";

const table = indexSpan(301, 1);
const keyOf = (number: number) =>
  Buffer.concat([indexPrefix(301, 1), Buffer.from(String(100_000 + number))]);

async function open(seed: number) {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const { time } = cluster;
  await time.run(cluster.node(1).running.cluster.splits.splitAt(keyOf(7_000)));
  const kv = cluster.kv(2);
  /** Resolves to a transaction that has written the keys, or removed every tenth. */
  const write = async (numbers: readonly number[], { isAhead = false } = {}) => {
    const transaction = kv.begin();
    for (const number of numbers) {
      if (!isAhead && number % 10 === 0) transaction.remove(keyOf(number));
      else transaction.put(keyOf(number), Buffer.from("a row"));
    }
    if (isAhead) await time.run(transaction.writeAhead(wholeSpan));
    return transaction;
  };
  const listed = async (from: Timestamp, to: Timestamp) => {
    const keys: string[] = [];
    const options = { from, to, signal: new AbortController().signal };
    for (let rest: Span | undefined = table; rest !== undefined;) {
      const part: WrittenPart = await time.run(kv.writtenKeys(rest, options));
      keys.push(...part.keys.map(hex));
      ({ rest } = part);
    }
    return keys;
  };
  return { cluster, time, kv, write, listed };
}

const series = (from: number, count: number) => Array.from({ length: count }, (_, at) => from + at);

test.each(sampled([1, 2]))(
  "lists each key that was written since, wherever it lies: seed %i",
  async (seed) => {
    const { cluster, time, kv, write, listed } = await open(seed);
    const random = new SimRandom(seed);
    const steps: { readonly before: Timestamp; readonly numbers: readonly number[] }[] = [];
    for (let step = 0; step < 10; step++) {
      const isLoad = step % 4 === 0;
      const numbers = isLoad
        ? series(random.integer(4_000), 9_000)
        : series(0, random.pick([1, 300])).map(() => random.integer(14_000));
      steps.push({ before: kv.now(), numbers });
      await time.run((await write(numbers, { isAhead: isLoad && step > 0 })).commit());
      // Intents become versions, layers are flushed, and flushed ones forgotten.
      await time.runFor(random.pick([0, 0, 1_000, 40_000]));
      if (random.chance(0.2)) await time.run(cluster.node(1).running.stores.transferLeases(2_000));
      const since = steps.slice(random.integer(steps.length));
      const expected = new Set(since.flatMap((one) => one.numbers).map((one) => hex(keyOf(one))));
      const found = await listed(since[0]?.before ?? kv.now(), kv.now());
      expect(found.join() === [...expected].sort().join(), `step ${step}`).toBe(true);
    }
  },
);

test("a running load commits after the stretch of time, and so is in the next one", async () => {
  const { time, kv, write, listed } = await open(3);
  const start = kv.now();
  const load = await write(series(0, 200), { isAhead: true });
  const middle = kv.now();
  expect(await listed(start, middle)).toEqual([]);
  await time.run(load.commit());
  expect(await listed(middle, kv.now())).toHaveLength(200);
});
