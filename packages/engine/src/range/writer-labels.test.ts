import * as fc from "fast-check";
import { expect, test } from "vitest";
import { labelOfWriter, WriterLabels } from "./writer-labels.ts";

const key = (number: number): Uint8Array => Uint8Array.of(1, number >> 8, number & 0xff);

/** Writes of statements one after the other, as a transaction notes them. */
function textOf(statements: readonly (readonly number[])[]): string {
  const writers = new WriterLabels();
  for (const [at, keys] of statements.entries()) {
    writers.next();
    for (const number of keys) writers.wrote(key(number), () => `app: statement ${at}`);
  }
  return writers.text("app: the last one");
}

test("one statement that wrote is the transaction's own text", () => {
  expect(textOf([[1, 2, 3]])).toBe("app: the last one");
  expect(textOf([[], [1], []])).toBe("app: the last one");
  expect(labelOfWriter("app: the last one", key(1))).toBe("app: the last one");
});

test("of several statements the one is named that wrote the key last", async () => {
  const statement = fc.array(fc.integer({ min: 0, max: 40 }), { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(fc.array(statement, { minLength: 2, maxLength: 5 }), (statements) => {
      const text = textOf(statements);
      for (const number of new Set(statements.flat())) {
        const writer = statements.findLastIndex((keys) => keys.includes(number));
        expect(labelOfWriter(text, key(number))).toBe(`app: statement ${writer}`);
      }
    }),
    { seed: 7 },
  );
});

test("a statement that writes many keys stands for those that are left out", () => {
  const many = Array.from({ length: 1_000 }, (_, number) => number + 10);
  const text = textOf([[1], many, [2]]);
  expect(text.length).toBeLessThan(500);
  expect(labelOfWriter(text, key(900))).toBe("app: statement 1");
  expect(labelOfWriter(text, key(2))).toBe("app: statement 2");
});
