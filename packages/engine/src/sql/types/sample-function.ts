import { ByteWriter } from "#base/byte-writer.ts";
import { SqlError } from "#base/errors.ts";
import { oids } from "./builtin-types.ts";
import type { Datum } from "./datum.ts";
import type { EvalContext, ScalarFunction } from "./function.ts";
import { hashBytes } from "./hash-bytes.ts";
import { getType } from "./type.ts";

/**
 * Whether TABLESAMPLE keeps a row. It takes the percentage, the seed if there is one, and the columns of the row's key.
 * The hash of seed and key decides, so a join that looks a row up many times finds it always or never.
 */
export function sampleFunction(
  method: string,
  hasSeed: boolean,
  keyTypes: readonly number[],
): ScalarFunction {
  const codecs = [oids.float8, ...keyTypes].map((typeOid) => getType(typeOid).value);
  // A plan outlives its statement, and each run draws a seed of its own.
  const drawnSeeds = new WeakMap<EvalContext, number>();
  const drawnSeed = (context: EvalContext): number => {
    const seed = drawnSeeds.get(context) ?? context.random();
    drawnSeeds.set(context, seed);
    return seed;
  };
  const shareOf = (seedAndKey: readonly Datum[]): number => {
    const writer = new ByteWriter(64);
    for (const [at, datum] of seedAndKey.entries()) {
      if (datum !== null) codecs[at]?.write(writer, datum);
    }
    return Number(BigInt.asUintN(32, hashBytes(writer.view()))) / 2 ** 32;
  };
  return {
    kind: "scalar",
    name: method,
    argTypes: [oids.float4, ...(hasSeed ? [oids.float8] : []), ...keyTypes],
    variadic: false,
    defaults: [],
    returnType: oids.bool,
    strict: false,
    volatility: "volatile",
    evaluate([percent, ...rest], context) {
      const seedAndKey = hasSeed ? rest : [drawnSeed(context), ...rest];
      if (typeof percent !== "number") {
        throw new SqlError("invalid_tablesample_argument", "TABLESAMPLE parameter cannot be null");
      }
      if (seedAndKey[0] === null) {
        throw new SqlError(
          "invalid_tablesample_repeat",
          "TABLESAMPLE REPEATABLE parameter cannot be null",
        );
      }
      if (!(percent >= 0 && percent <= 100)) {
        throw new SqlError(
          "invalid_tablesample_argument",
          "sample percentage must be between 0 and 100",
        );
      }
      return shareOf(seedAndKey) < percent / 100;
    },
    unary: undefined,
    binary: undefined,
    specialise: undefined,
  };
}
