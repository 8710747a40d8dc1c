import { expect, test } from "vitest";
import { fixedContext } from "#testing/postgres-oracle.ts";
import { builtinFunctionRegistry } from "./builtin-functions.ts";
import { resolveFunction, resolveOperator } from "./resolve.ts";
import { formatText, parseText } from "./text-format.ts";
import { findTypeByName } from "./type.ts";

const registry = builtinFunctionRegistry();
const context = fixedContext();

type Argument = readonly [type: string, text: string];

function call(name: string, ...given: readonly Argument[]): string {
  const types = given.map(([type]) => findTypeByName(type)?.oid ?? 0);
  const { function: fn, returnType } = /^\w/.test(name)
    ? resolveFunction(registry, name, types)
    : resolveOperator(registry, name, types[0], types[1] ?? 0);
  if (fn.kind !== "scalar") throw new Error(`${name} is not scalar`);
  const args = given.map(([, text], at) => parseText(types[at] ?? 0, -1, text, context));
  return formatText(returnType, fn.evaluate(args, context), context);
}

const list = (count: number, item: (at: number) => string, separator = ","): string =>
  Array.from({ length: count }, (_, at) => item(at)).join(separator);

const letters = "a".repeat(2_000_000);
const part = `aaaab${"a".repeat(200_000)}`;
const digits = "1".repeat(15_000_000);
const deep = `${"[".repeat(900)}"${letters}${letters}"${"]".repeat(900)}`;
const text = (value: string): Argument => ["text", value];
const bytea = (value: string): Argument => ["bytea", value];
const bits = (value: string): Argument => ["bit", value.replaceAll("a", "1").replace("b", "0")];

/** Where the time is the product of two sizes, a node would stand still for minutes. `npm run random-sql -- calls` finds such calls. */
test.each<[string, string, ...Argument[]]>([
  ["strpos", "0", text(letters), text(part)],
  ["strpos", "2000001", text(letters + part), text(part)],
  ["position", "0", bytea(letters), bytea(part)],
  ["position", "0", bits(letters), bits(part)],
  ["split_part", "x", text(`${letters}${part}x`), text(part), ["int4", "-1"]],
  ["replace", `${letters}x`, text(letters + part), text(part), text("x")],
  ["string_to_array", `{${letters},x}`, text(`${letters}${part}x`), text(part)],
  ["btrim", "\\x", bytea(letters), bytea(`${"b".repeat(200_000)}a`)],
  ["abs", "12", ["int8", `-${"0".repeat(200_000)}12`]],
  ["json_strip_nulls", deep, ["json", deep]],
  ["#>", `"${letters}${letters}"`, ["json", deep], ["_text", `{${list(900, () => "0")}}`]],
  [
    "array_positions",
    "{}",
    ["_numeric", `{${list(50_000, String)}}`],
    ["numeric", `0.${"3".repeat(16_000)}`],
  ],
])("%s gives an answer", (name, answer, ...args) => {
  // A message with both would have megabytes.
  expect(call(name, ...args) === answer).toBe(true);
});

test.each<[string, string, ...Argument[]]>([
  ["normalize", "54000", text(`a${"\u0301\u0323".repeat(200_000)}`)],
  [
    "@@",
    "54001",
    ["tsvector", list(15_000, (at) => `w${at}:${at + 1}`, " ")],
    ["tsquery", list(2_000, () => "w:*", " <-> ")],
  ],
  ["abs", "22003", ["int8", digits]],
  ["abs", "22003", ["numeric", `${digits}.5`]],
  ["justify_days", "22007", ["interval", `${digits} days`]],
  ["similar_to_escape", "2201B", text(digits)],
])("%s ends with %s", (name, code, ...args) => {
  expect(() => call(name, ...args)).toThrow(expect.objectContaining({ code }));
});
