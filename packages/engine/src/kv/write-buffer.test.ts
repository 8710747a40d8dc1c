import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { WriteBuffer } from "./write-buffer.ts";

test("a span has the writes that a plain map has there, through savepoints and takings", () => {
  const random = new SimRandom(1);
  const pickName = () => String(random.integer(900) + 100);
  const buffer = new WriteBuffer();
  let naive = new Map<string, string>();
  let savepoints: { readonly mark: number; readonly naive: Map<string, string> }[] = [];
  for (let step = 0; step < 5_000; step++) {
    const name = pickName();
    buffer.set(Buffer.from(name), Buffer.from(String(step)), false);
    naive.set(name, String(step));
    if (random.chance(0.05)) savepoints.push({ mark: buffer.savepoint(), naive: new Map(naive) });
    const back = random.chance(0.03) ? savepoints.pop() : undefined;
    if (back !== undefined) buffer.rollbackTo(back.mark);
    naive = back?.naive ?? naive;
    const [start = "", end = ""] = [pickName(), pickName()].sort();
    const span = { start: Buffer.from(start), end: Buffer.from(end) };
    const expected = [...naive].filter(([key]) => key >= start && key < end).map(String);
    const isTaken = random.chance(0.005);
    const found = isTaken ? buffer.take(span) : buffer.within(span);
    expect(found.map(({ key, value }) => `${String(key)},${String(value)}`).join(" ")).toBe(
      expected.sort().join(" "),
    );
    if (!isTaken) continue;
    savepoints = [];
    for (const { key } of found) naive.delete(String(key));
  }
});
