import { expect, test } from "vitest";
import { allSteps } from "#base/steps.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { fixedContext } from "#testing/postgres-oracle.ts";
import { oids } from "./builtin-types.ts";
import { parseBinaryInSteps, parseTextInSteps } from "./long-input.ts";
import { findTypeByName } from "./type.ts";

const context = fixedContext();
const refusal = "value has too many numbers with large exponents";

function read(type: string, text: string): unknown {
  return allSteps(parseTextInSteps(findTypeByName(type)?.oid ?? 0, text, context));
}

const listOf = (item: string, count: number, separator = ","): string =>
  new Array<string>(count).fill(item).join(separator);

test.each<[string, (number: string, count: number) => string]>([
  ["jsonb", (number, count) => `[${listOf(`{"a": ${number}}`, count)}]`],
  ["_numeric", (number, count) => `{${listOf(number, count)}}`],
  ["_jsonb", (number, count) => `{${listOf(`[${number}]`, count)}}`],
  ["jsonpath", (number, count) => `$[${listOf(number, count)}]`],
])("a short %s cannot ask for megabytes of zeros, nor can a long one", (type, textOf) => {
  expect(read(type, textOf("1e100000", 10))).toBeDefined();
  expect(() => read(type, textOf("1e100000", 11))).toThrow(refusal);
  expect(() => read(type, textOf("1e100000", 10_000))).toThrow(refusal);
  expect(read(type, textOf("1.7e308", 5_000))).toBeDefined();
});

test("json keeps its text, so it may have any", () => {
  const text = `[${listOf("1e131000", 100)}]`;
  expect(read("json", text)).toBe(text);
});

test("the weights of binary numerics count as exponents do", () => {
  const arrayOf = (count: number): unknown => {
    const writer = new ByteWriter().u32(1).u32(0).u32(oids.numeric).u32(count).u32(1);
    // One digit of base 10,000, with a weight of 25,000.
    const item = Uint8Array.of(0, 1, 0x61, 0xa8, 0, 0, 0, 0, 0, 1);
    for (let at = 0; at < count; at++) writer.u32(item.length).raw(item);
    return allSteps(parseBinaryInSteps(oids.numericArray, writer.finish(), context));
  };
  expect(arrayOf(10)).toMatchObject({ itemCount: 10 });
  expect(() => arrayOf(11)).toThrow(refusal);
});

test("so do those in the fields of a binary row", () => {
  const writer = new ByteWriter().u32(11);
  const field = Uint8Array.of(0, 1, 0x61, 0xa8, 0, 0, 0, 0, 0, 1);
  for (let at = 0; at < 11; at++) writer.u32(oids.numeric).u32(field.length).raw(field);
  expect(() => allSteps(parseBinaryInSteps(oids.record, writer.finish(), context))).toThrow(
    refusal,
  );
});
