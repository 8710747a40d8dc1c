import { oids } from "./builtin-types.ts";
import { int4, nullableScalar, typeOf, variadicAny } from "./define.ts";
import type { ScalarFunction } from "./function.ts";
import { computedSize, storedSize } from "./stored-size.ts";
import { findType } from "./type.ts";

function columnSize(sizeOf: typeof storedSize): ScalarFunction {
  const fn = variadicAny("pg_column_size", [], int4, (call) => {
    const type = findType(call.argTypes[0] ?? 0);
    return ([datum]) =>
      datum === null || datum === undefined || type === undefined
        ? null
        : sizeOf(datum, type, findType);
  });
  return { ...fn, variadic: false };
}

/** `pg_column_size` of an expression that is no column. */
export const sizeOfComputed = columnSize(computedSize);

/** `pg_typeof` of a literal that nothing has given a type. */
export const typeOfLiteral = nullableScalar(
  "pg_typeof",
  [typeOf(oids.any)],
  typeOf(oids.regtype),
  () => oids.unknown,
);

/** Functions about types rather than values. */
export const typeFunctions: readonly ScalarFunction[] = [
  {
    // Not variadic, but of an argument of any type, which "any" alone can say.
    ...variadicAny("pg_typeof", [], typeOf(oids.regtype), (call) => () => call.argTypes[0] ?? 0),
    variadic: false,
  },
  columnSize(storedSize),
];
