import { expect, test } from "vitest";
import { absent } from "#sql/types/absent-names.ts";
import { builtinFunctionRegistry } from "#sql/types/builtin-functions.ts";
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
