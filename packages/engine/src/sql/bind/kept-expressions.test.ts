import { expect, test } from "vitest";
import { allSteps } from "#base/steps.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { Expansion } from "./expansion.ts";
import { LongWork } from "./long-work.ts";
import { typeRef } from "./type-ref.ts";

test("attempts go on in a long list, and bind again only what has left a trace", () => {
  const work = new LongWork({ nodes: 10 });
  const items = Array.from({ length: 200 }, (_, value) => ({
    value,
    node: { ParamRef: { number: value } },
  }));
  const times = items.map(() => 0);
  let attempts = 0;
  const bind = ({ value, node }: (typeof items)[number]) => {
    times[value] = (times[value] ?? 0) + 1;
    return work.expressions?.bind(node, () => {
      if (value === 3) work.expressions?.noteTrace();
      return { kind: "constant", value, result: typeRef(oids.int4) };
    });
  };
  const bound = allSteps(
    work.complete(() => {
      attempts++;
      return work.expressions?.bindList(items, new Expansion(0), bind);
    }),
  );
  expect(bound).toMatchObject(items.map(({ value }) => ({ value })));
  expect(attempts).toBeGreaterThan(10);
  expect(times[3]).toBe(attempts);
  // An item is begun a second time where an attempt has ended in it.
  expect(Math.max(...times.toSpliced(3, 1))).toBe(2);
});
