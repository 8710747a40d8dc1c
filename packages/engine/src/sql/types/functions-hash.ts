import { bpchar, int2, int4, int8, name, oid, scalar, text, uuid } from "./define.ts";
import type { ArgType } from "./define.ts";
import type { Datum } from "./datum.ts";
import type { ScalarFunction } from "./function.ts";
import { hashBytes, hashInteger } from "./hash-bytes.ts";
import { trimTrailingSpaces } from "./text-order.ts";

/** A type's hash as 32 bits, and as 64 bits with a seed. */
function hashes<Value extends Datum>(
  functionName: string,
  type: ArgType<Value>,
  hash: (value: Value, seed?: bigint) => bigint,
): readonly ScalarFunction[] {
  const extended = functionName.endsWith("_hash")
    ? `${functionName}_extended`
    : `${functionName}extended`;
  return [
    scalar(functionName, [type], int4, (value) => Number(BigInt.asIntN(32, hash(value)))),
    scalar(extended, [type, int8], int8, (value, seed) => hash(value, seed)),
  ];
}

const ofText = (value: string, seed?: bigint): bigint => hashBytes(Buffer.from(value), seed);

/** Equal numbers of int2, int4 and int8 have one hash. */
const ofInt8 = (value: bigint, seed?: bigint): bigint => {
  const high = value >> 32n;
  return hashInteger(Number(BigInt.asIntN(32, value ^ (value < 0n ? ~high : high))), seed);
};

/** The functions of PostgreSQL's hash operator classes. Applications number advisory locks and shards with them. */
export const hashFunctions: readonly ScalarFunction[] = [
  ...hashes("hashtext", text, ofText),
  ...hashes("hashname", name, ofText),
  ...hashes("hashbpchar", bpchar, (value, seed) => ofText(trimTrailingSpaces(value), seed)),
  ...hashes("hashint2", int2, hashInteger),
  ...hashes("hashint4", int4, hashInteger),
  ...hashes("hashint8", int8, ofInt8),
  ...hashes("hashoid", oid, hashInteger),
  ...hashes("uuid_hash", uuid, (value, seed) =>
    hashBytes(Buffer.from(value.replaceAll("-", ""), "hex"), seed),
  ),
];
