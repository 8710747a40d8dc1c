import { notSupported } from "#base/errors.ts";
import { oids } from "./builtin-types.ts";
import { bytea, int4, oid, scalar, typeOf, type ArgType } from "./define.ts";
import type { ScalarFunction } from "./function.ts";
import { hasCallableIo, ioFunctions } from "./io-functions.ts";
import { formatText, parseText } from "./text-format.ts";
import { builtinTypes, type SqlType } from "./type.ts";
import { writeBinary } from "./type-parts.ts";

const cstring: ArgType<string> = { oid: oids.cstring };

function callableIo(type: SqlType): readonly ScalarFunction[] {
  const { ioPrefix } = type;
  const value = typeOf(type.oid);
  const options = {
    volatility: type.text.dependsOn === "nothing" ? "immutable" : "stable",
  } as const;
  const input =
    type.modifier === undefined
      ? scalar(
          `${ioPrefix}in`,
          [cstring],
          value,
          (text, context) => parseText(type.oid, -1, text, context),
          options,
        )
      : scalar(
          `${ioPrefix}in`,
          [cstring, oid, int4],
          value,
          (text, _element, typmod, context) => {
            // Only the binder makes modifiers, and the types rely on that.
            if (typmod >= 0) throw notSupported(`${ioPrefix}in with a type modifier`);
            return parseText(type.oid, -1, text, context);
          },
          options,
        );
  return [
    input,
    scalar(
      `${ioPrefix}out`,
      [value],
      cstring,
      (datum, context) => formatText(type.oid, datum, context),
      options,
    ),
    scalar(`${ioPrefix}send`, [value], bytea, (datum, context) =>
      writeBinary(type, datum, context),
    ),
  ].filter(({ name }) => ioFunctions.has(name));
}

/** `uuid_in`, `int8send` and the like. Defaults that make UUIDs are often written with them. */
export const callableIoFunctions: readonly ScalarFunction[] = builtinTypes
  .filter(hasCallableIo)
  .flatMap((type) => {
    const sinceClusterVersion = type.category === "A" ? 11 : 9;
    return callableIo(type).map((fn) => ({ ...fn, sinceClusterVersion }));
  });
