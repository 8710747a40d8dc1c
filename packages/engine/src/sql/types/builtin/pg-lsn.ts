import { SqlError } from "#base/errors.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { numeric, scalar } from "#sql/types/define.ts";
import type { ArgType } from "#sql/types/define.ts";
import { finiteNumeric } from "#sql/types/numeric.ts";
import type { Numeric } from "#sql/types/numeric.ts";
import { addNumeric, negateNumeric, roundToBigint } from "#sql/types/numeric-arithmetic.ts";
import { invalidSyntax } from "#sql/types/scalar-text.ts";
import { defineType } from "#sql/types/sql-type.ts";
import {
  bigintHash,
  bigintOrder,
  unsignedBinary,
  unsignedCodec,
  unsignedKey,
} from "./bigint-forms.ts";

const lsn: ArgType<bigint> = { oid: oids.pgLsn };

function parseLsn(text: string): bigint {
  const match = /^([0-9a-fA-F]{1,8})\/([0-9a-fA-F]{1,8})$/.exec(text);
  if (match === null) throw invalidSyntax("pg_lsn", text);
  return (BigInt(`0x${match[1]}`) << 32n) | BigInt(`0x${match[2]}`);
}

function formatLsn(value: bigint): string {
  return `${(value >> 32n).toString(16).toUpperCase()}/${(value & 0xffffffffn).toString(16).toUpperCase()}`;
}

/** So many bytes further on in the log. */
function advance(from: bigint, bytes: Numeric): bigint {
  const place = roundToBigint(addNumeric(finiteNumeric(from, 0), bytes));
  if (place === undefined) {
    throw new SqlError("feature_not_supported", "cannot convert infinity to pg_lsn");
  }
  if (place < 0n || place >= 2n ** 64n) {
    throw new SqlError("invalid_parameter_value", "pg_lsn out of range");
  }
  return place;
}

function add(from: bigint, bytes: Numeric): bigint {
  if (bytes.kind === "nan") {
    throw new SqlError("feature_not_supported", "cannot add NaN to pg_lsn");
  }
  return advance(from, bytes);
}

function subtract(from: bigint, bytes: Numeric): bigint {
  if (bytes.kind === "nan") {
    throw new SqlError("feature_not_supported", "cannot subtract NaN from pg_lsn");
  }
  return advance(from, negateNumeric(bytes));
}

function bytesBetween(later: bigint, earlier: bigint): Numeric {
  return finiteNumeric(later - earlier, 0);
}

export const pgLsn = defineType<bigint>({
  oid: oids.pgLsn,
  arrayOid: oids.pgLsnarray,
  name: "pg_lsn",
  length: 8,
  byValue: true,
  category: "U",
  alignment: "d",
  storage: "p",
  text: { parse: parseLsn, formatter: () => formatLsn, dependsOn: "nothing" },
  binary: unsignedBinary,
  order: bigintOrder,
  hash: bigintHash,
  key: unsignedKey,
  value: unsignedCodec,
  column: "nested",
  operators: [
    scalar("+", [lsn, numeric], lsn, add),
    scalar("+", [numeric, lsn], lsn, (bytes, from) => add(from, bytes)),
    scalar("-", [lsn, numeric], lsn, subtract),
    scalar("-", [lsn, lsn], numeric, bytesBetween),
  ],
  functions: [
    { ...scalar("pg_wal_lsn_diff", [lsn, lsn], numeric, bytesBetween), sinceClusterVersion: 10 },
  ],
});
