import { expect, test } from "vitest";
import { absent } from "#sql/types/absent-names.ts";
import { withAbsent } from "#sql/types/absent-overloads.ts";
import { builtinFunctionRegistry } from "#sql/types/builtin-functions.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { SqlFunction } from "#sql/types/function.ts";
import { resolveFunction, resolveOperator } from "#sql/types/resolve.ts";
import { builtinTypes } from "#sql/types/type.ts";
import { catalogFunctions } from "./catalog-functions.ts";

test("nothing that is here is said to be missing", () => {
  const registry = builtinFunctionRegistry([catalogFunctions]);
  const wronglyAbsent = [
    ...Array.from(registry.all(), ({ name }) => absent("function", name, undefined)),
    ...Array.from(registry.allOperators(), ({ name }) => absent("operator", name, undefined)),
    ...builtinTypes.map(({ name }) => absent("type", name, undefined)),
  ].filter((error) => error !== undefined);
  expect(wronglyAbsent).toEqual([]);
});

test("what PostgreSQL has is not supported, what nobody has does not exist", () => {
  expect(absent("function", "pg_promote", undefined)).toMatchObject({
    code: "0A000",
    message: "pg_promote is not supported",
  });
  expect(absent("type", "polygon", undefined)?.message).toBe("type polygon is not supported");
  expect(absent("operator", "@-@", undefined)?.message).toBe("operator @-@ is not supported");
  expect(absent("function", "pg_advisory_lick", undefined)).toBeUndefined();
});

test("an overload that is missing is not replaced by one for other types", () => {
  const registry = builtinFunctionRegistry([catalogFunctions]);
  expect(() => resolveOperator(registry, "||", oids.tsvector, oids.unknown)).toThrow(
    "operator tsvector || tsvector is not supported",
  );
  expect(() => resolveFunction(registry, "pg_tablespace_size", [oids.unknown])).toThrow(
    "pg_tablespace_size(name) is not supported",
  );
});

test("no overload that is here is said to be missing", () => {
  const registry = builtinFunctionRegistry([catalogFunctions]);
  const isListed = (kind: "function" | "operator", { name, argTypes }: SqlFunction) =>
    withAbsent<never>(kind, name, argTypes.length, []).some(
      (one) => one.argTypes.join() === argTypes.join(),
    );
  expect([...registry.all()].filter((one) => isListed("function", one))).toEqual([]);
  expect([...registry.allOperators()].filter((one) => isListed("operator", one))).toEqual([]);
});
