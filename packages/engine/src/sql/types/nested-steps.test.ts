import * as fc from "fast-check";
import { expect, test } from "vitest";
import { allSteps } from "#base/steps.ts";
import { fixedContext } from "#testing/postgres-oracle.ts";
import { arrayOf } from "./array-text.ts";
import { oids } from "./builtin-types.ts";
import { callSizesOf, evaluateLong, shareOf } from "./call-size.ts";
import { hashKeyFor } from "./compare.ts";
import { Jsonb, SqlArray, SqlRecord, type Datum } from "./datum.ts";
import type { ScalarFunction } from "./function.ts";
import { jsonAggregates } from "./functions-json-aggregate.ts";
import { jsonFunctions } from "./functions-json.ts";
import { textFunctions } from "./functions-text.ts";
import { formatJson } from "./json-text.ts";
import { largeTextSteps } from "./large-text.ts";
import { formatText } from "./text-format.ts";
import { getType } from "./type.ts";

const context = fixedContext({ timeZone: "UTC" });

interface Typed {
  readonly oid: number;
  readonly datum: Datum;
}

const lengths = fc.constantFrom(0, 1, 3, 1_100);
const texts = fc.constantFrom("", "a", "NULL", 'a "b"\\', "(😀, {é})");

function recordOf(fields: readonly Typed[]): Typed {
  const datum = new SqlRecord(
    fields.map(({ datum }) => datum),
    fields.map(({ oid }) => oid),
    undefined,
  );
  return { oid: oids.record, datum };
}

/** Its items are the value and nulls. */
function arrayWith({ oid, datum }: Typed, shape: readonly number[], lowerBound = 1): Typed {
  const length = shape.reduce((product, factor) => product * factor, 1);
  const items = Array.from({ length }, (_, at) => (at % 5 === 1 ? null : datum));
  const dimensions = length === 0 ? [] : shape.map((each) => ({ length: each, lowerBound }));
  return { oid: getType(oid).arrayOid, datum: new SqlArray(oid, items, dimensions) };
}

const scalars = fc.oneof(
  texts.map((datum): Typed => ({ oid: oids.text, datum })),
  fc.double().map((datum): Typed => ({ oid: oids.float8, datum })),
);
const documents = fc.tuple(lengths, texts).map(([length, text]): Typed => ({
  oid: oids.jsonb,
  datum: new Jsonb(Array.from({ length }, () => text)),
}));
const jsonTexts = documents.map(({ datum }): Typed => ({
  oid: oids.json,
  datum: ` ${textOf(datum)}`.padEnd(40_000),
}));
const shapes = fc
  .tuple(lengths, fc.nat(2))
  .map(([length, kind]) => [[length], [2, length], [length, 2]][kind] ?? []);
const flatArrays = fc
  .tuple(fc.oneof(scalars, fc.array(scalars, { maxLength: 2 }).map(recordOf)), shapes, fc.nat(1))
  .map(([item, shape, lowerBound]) => arrayWith(item, shape, lowerBound));
const records = fc
  .array(fc.oneof(scalars, documents, jsonTexts, flatArrays), { maxLength: 3 })
  .map(recordOf);
const outerArrays = fc.oneof(records, documents).map((item) => arrayWith(item, [3]));
const values = fc.oneof(
  flatArrays,
  records,
  outerArrays,
  fc.tuple(outerArrays, records).map(recordOf),
);

function called(name: string, argTypes: readonly number[]): ScalarFunction {
  const open = [...jsonFunctions, ...textFunctions].findLast((fn) => fn.name === name);
  if (open?.kind !== "scalar") throw new Error(`no function ${name}`);
  return open.specialise?.({ argTypes, returnType: open.returnType }) ?? open;
}

const textOf = (datum: Datum) => (datum instanceof Jsonb ? formatJson(datum.value) : datum);

test("values within values have the text in steps that they have in one go", async () => {
  let largeCount = 0;
  await fc.assert(
    fc.property(values, ({ oid, datum }) => {
      const steps = largeTextSteps(oid, datum, context);
      if (steps === undefined) return;
      largeCount++;
      expect(allSteps(steps) === formatText(oid, datum, context)).toBe(true);
    }),
    { numRuns: 150 },
  );
  expect(largeCount).toBeGreaterThan(10);
});

test("they have the same binary form, too", async () => {
  await fc.assert(
    fc.property(values, ({ oid, datum }) => {
      const { binary } = getType(oid);
      const steps = binary?.writeInSteps?.(datum, context);
      if (binary === undefined || steps === undefined) throw new Error("it has no steps");
      expect(Buffer.compare(allSteps(steps), binary.write(datum, context))).toBe(0);
    }),
    { numRuns: 60 },
  );
});

test("a long array within rows and arrays takes many steps in its binary form", () => {
  const long = arrayWith({ oid: oids.int4, datum: 1 }, [100_000]);
  const { oid, datum } = recordOf([arrayWith(recordOf([long]), [1])]);
  expect([...(getType(oid).binary?.writeInSteps?.(datum, context) ?? [])].length).toBeGreaterThan(
    5,
  );
});

test.each(['"', "\\", " ", "x"])("a long string of %s is quoted as a short one is", (character) => {
  const text: Typed = { oid: oids.text, datum: character.repeat(2_000_000) };
  for (const { oid, datum } of [recordOf([text]), arrayWith(text, [1])]) {
    const steps = () => largeTextSteps(oid, datum, context);
    const inSteps = steps();
    expect(inSteps && allSteps(inSteps) === formatText(oid, datum, context)).toBe(true);
    if (/["\\]/.test(character)) expect([...(steps() ?? [])].length).toBeGreaterThan(5);
  }
});

test.each(["to_json", "to_jsonb", "json_build_array", "jsonb_build_object", "concat_ws"])(
  "%s gives in steps what it gives in one go",
  async (name) => {
    await fc.assert(
      fc.property(values, (value) => {
        const args = !name.startsWith("to_") ? [{ oid: oids.text, datum: "k" }, value] : [value];
        const fn = called(
          name,
          args.map(({ oid }) => oid),
        );
        const given = args.map(({ datum }) => datum);
        const inSteps = allSteps(evaluateLong(fn, given, context));
        expect(textOf(inSteps) === textOf(fn.evaluate(given, context))).toBe(true);
      }),
      { numRuns: 60 },
    );
  },
);

test("array_to_string gives in steps what it gives in one go, also across many nulls", async () => {
  const sparse = arrayOf(
    oids.text,
    Array.from({ length: 5_000 }, (_, at) => (at % 2_400 === 2_000 ? "" : null)),
  );
  const fn = called("array_to_string", []);
  await fc.assert(
    fc.property(
      fc.oneof(flatArrays, outerArrays),
      fc.constantFrom(null, "", "*"),
      ({ datum }, nullText) => {
        for (const args of [
          [datum, ";", nullText],
          [sparse, ";", nullText],
          [datum, null, nullText],
        ]) {
          expect(allSteps(evaluateLong(fn, args, context)) === fn.evaluate(args, context)).toBe(
            true,
          );
        }
      },
    ),
    { numRuns: 30 },
  );
});

test.each(jsonAggregates.map((open) => [open.name, open] as const))(
  "%s converts large values in steps at its end, and keeps their places",
  (name, open) => {
    const large = arrayWith({ oid: oids.int4, datum: 1 }, [20_000]);
    const given = [
      arrayOf(oids.int4, [2]),
      large.datum,
      null,
      large.datum,
      large.datum,
      arrayOf(oids.int4, [3]),
    ];
    const hasKeys = name.includes("object");
    const argTypes = hasKeys ? [oids.int4, large.oid] : [large.oid];
    const accumulator = open
      .specialise?.({ argTypes, returnType: open.returnType })
      .newAccumulator();
    for (const [at, value] of given.entries()) {
      accumulator?.add(hasKeys ? [at, value] : [value], context);
      // As a window asks for it.
      if (at === 1) accumulator?.result(context);
    }
    expect([...(accumulator?.resultSteps?.() ?? [])].length).toBeGreaterThan(30);
    const items = given.map((value) => (value instanceof SqlArray ? value.items : null));
    const result: unknown = JSON.parse(String(textOf(accumulator?.result(context) ?? null)));
    expect(result).toEqual(hasKeys ? Object.fromEntries(items.entries()) : items);
  },
);

test("an array of many rows is long, and needs no thread, wherever it lies", () => {
  const row = recordOf([
    { oid: oids.int4, datum: 1 },
    { oid: oids.text, datum: "a" },
  ]);
  const rows = arrayWith(row, [20_000]);
  for (const { oid, datum } of [rows, recordOf([rows]), arrayWith(recordOf([rows]), [1])]) {
    for (const fn of [called("to_json", [oid]), called("jsonb_build_array", [oid])]) {
      const sizes = callSizesOf(fn);
      expect(sizes && shareOf([datum], sizes)).toBeGreaterThanOrEqual(1);
      const errands = [...evaluateLong(fn, [datum], context)];
      expect(errands.length).toBeGreaterThan(40);
      expect(errands.every((errand) => errand === undefined)).toBe(true);
    }
  }
});

test("rows in rows are written in steps, although they have few parts", () => {
  let row: Typed = { oid: oids.int4, datum: 1 };
  for (let depth = 0; depth < 22; depth++) row = recordOf([row]);
  expect([...(largeTextSteps(row.oid, row.datum, context) ?? [])].length).toBeGreaterThan(50);
  const steps = largeTextSteps(row.oid, row.datum, context);
  expect((steps && allSteps(steps)) === formatText(row.oid, row.datum, context)).toBe(true);
});

test("rows that lie 1,500 deep in one another become JSON", () => {
  let row: Typed = { oid: oids.int4, datum: 1 };
  for (let depth = 0; depth < 1_500; depth++) row = recordOf([row]);
  const text = allSteps(evaluateLong(called("to_json", [row.oid]), [row.datum], context));
  expect(text).toBe(`${'{"f1":'.repeat(1_500)}1${"}".repeat(1_500)}`);
});

test("the text of an array that has a long value very often gets 54000", () => {
  const { oid, datum } = arrayWith({ oid: oids.text, datum: "x".repeat(2 ** 26) }, [1_000]);
  expect(() => allSteps(evaluateLong(called("to_json", [oid]), [datum], context))).toThrow(
    expect.objectContaining({ code: "54000" }),
  );
});

test.each<[number, readonly Datum[]]>([
  [oids.float8, [0, -0, NaN, -NaN, 1, null]],
  [oids.int8, [0n, 1n, 2n ** 62n, 2n ** 62n + 1n, null]],
  [oids.text, ["", "\u0001", "a", "\u0001a", "é", null]],
])("arrays of type %i have the same hash key just if they are equal", async (oid, items) => {
  const { arrayOid } = getType(oid);
  const arrays = fc
    .tuple(fc.array(fc.constantFrom(...items), { maxLength: 2 }), fc.nat(1))
    .map(([some, lowerBound]) => arrayOf(oid, some, lowerBound));
  const keyOf = hashKeyFor(arrayOid);
  await fc.assert(
    fc.property(arrays, arrays, (one, other) => {
      expect(keyOf(one) === keyOf(other)).toBe(getType(arrayOid).order?.compare(one, other) === 0);
    }),
    { numRuns: 2_000 },
  );
});
