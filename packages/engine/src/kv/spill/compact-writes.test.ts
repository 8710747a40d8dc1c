import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { indexPrefix, wholeSpan } from "#base/keys.ts";
import { allSteps } from "#base/steps.ts";
import { WriteBuffer } from "#kv/write-buffer.ts";
import type { CommitWrite } from "#range/range-requests.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { sampled } from "#testing/sampled.ts";
import { CompactWrites } from "./compact-writes.ts";
import { MergedWrites, type WriteLayer } from "./write-layer.ts";

function show({ key, value, mustBeAbsent, since }: CommitWrite): string {
  return `${hex(key)}=${value && hex(value)},${mustBeAbsent},${since?.wallMs}`;
}

function walked(layer: WriteLayer, span: Span, reverse: boolean): string {
  return new MergedWrites([layer], span, reverse).some(Infinity, Infinity).map(show).join(" ");
}

const prefixes = [indexPrefix(7, 1), indexPrefix(7, 2), indexPrefix(7, 300), indexPrefix(900, 1)];

test.each(sampled([1, 2, 3, 4, 5, 6]))("has what a buffer of objects has: seed %i", (seed) => {
  const random = new SimRandom(seed);
  const [compact, plain] = [new CompactWrites(), new WriteBuffer()];
  // Long equal beginnings leave the order to the comparison of whole keys.
  const keyOf = (index: number, number: number) =>
    Buffer.concat([
      prefixes[index] ?? Buffer.of(),
      Buffer.from(index === 3 ? `${number % 2}alike-${number}` : String(100_000 + number)),
    ]);
  const pickKey = () => keyOf(random.integer(prefixes.length), random.integer(4_000));
  const sinces = [undefined, ...[1, 2, 3, 4, 5, 6].map((wallMs) => ({ wallMs, logical: 0 }))];
  const orderedUpTo = prefixes.map(() => random.pick([0, 2_000, Infinity]));
  for (let step = 0; step < 10_000; step++) {
    const index = random.integer(prefixes.length);
    const key = keyOf(index, step < (orderedUpTo[index] ?? 0) ? step : random.integer(4_000));
    const length = random.chance(0.001) ? 40_000 : random.integer(9);
    const value = random.chance(0.2) ? undefined : Buffer.alloc(length, step);
    const [mustBeAbsent, since] = [random.chance(0.1), sinces[random.integer(sinces.length)]];
    for (const writes of [compact, plain]) writes.set(key, value, mustBeAbsent, since);
    const wanted = random.chance(0.2) ? key : pickKey();
    const [found, expected] = [compact, plain].map((writes) => {
      const write = writes.find(wanted);
      return write && { value: write.value && hex(write.value) };
    });
    if (found?.value !== expected?.value || !found !== !expected) expect(found).toEqual(expected);
  }
  allSteps(compact.sort());
  expect(walked(compact, wholeSpan, false)).toBe(walked(plain, wholeSpan, false));
  const inBytes: CommitWrite[] = [];
  for (const walk = new MergedWrites([compact], wholeSpan); !walk.isDone;) {
    inBytes.push(...walk.page(random.pick([3, 900]), 20_000).list());
  }
  expect(inBytes.map(show).join(" ")).toBe(walked(plain, wholeSpan, false));
  for (let round = 0; round < 20; round++) {
    const [start = Buffer.of(), end] = [pickKey(), pickKey()].sort(Buffer.compare);
    const reverse = random.chance(0.5);
    expect(walked(compact, { start, end }, reverse)).toBe(walked(plain, { start, end }, reverse));
    const [found, expected] = [compact.find(start), plain.find(start)];
    expect(found && show(found)).toBe(expected && show(expected));
  }
});
