import { expect, test } from "vitest";
import { oids } from "./builtin-types.ts";
import { builtinTypes, findType } from "./type.ts";

test("no two types have the same oid or name", () => {
  expect(new Set(builtinTypes.map(({ oid }) => oid)).size).toBe(builtinTypes.length);
  expect(new Set(builtinTypes.map(({ name }) => name)).size).toBe(builtinTypes.length);
});

test("types that code refers to by name are in the list", () => {
  expect(Object.entries(oids).filter(([, oid]) => findType(oid) === undefined)).toEqual([]);
});

test("what can be sorted can be grouped, and keys are of what can be sorted", () => {
  const columnTypes = builtinTypes.filter(({ kind }) => kind === "base");
  const odd = columnTypes.filter(
    ({ order, hash, key }) =>
      (key !== undefined && order === undefined) || (order !== undefined && hash === undefined),
  );
  expect(odd.map(({ name }) => name)).toEqual(["_cstring"]);
});
