import { SqlError } from "#base/errors.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { int8, name, numeric, oid, regclass, scalar, text } from "#sql/types/define.ts";
import type { EvalContext, SqlFunction } from "#sql/types/function.ts";
import { multiplyNumeric } from "#sql/types/numeric-arithmetic.ts";
import {
  bigintAbs,
  formatNumeric,
  numericFromBigint,
  parseNumeric,
  pow10,
  roundToScale,
} from "#sql/types/numeric.ts";
import type { Numeric } from "#sql/types/numeric.ts";
import { byExecutor } from "#sql/types/waiting-function.ts";

const sizeUnits = ["bytes", "kB", "MB", "GB", "TB", "PB"] as const;

/** A unit is used up to 10 × 1024 of it, and the last step rounds half up. */
function prettySize(bytes: Numeric): string {
  if (bytes.kind !== "finite") return `${formatNumeric(bytes)} PB`;
  const limit = 10n * 1024n;
  const whole = bytes.coefficient / pow10(bytes.scale);
  if (bigintAbs(whole) < limit) return `${formatNumeric(bytes)} bytes`;
  let size = whole / 512n;
  let unit = 1;
  while (unit < sizeUnits.length - 1 && bigintAbs(size) >= limit * 2n - 1n) {
    size /= 1024n;
    unit++;
  }
  const rounded = (size + (size < 0n ? -1n : 1n)) / 2n;
  return `${rounded} ${sizeUnits[unit] ?? ""}`;
}

const byteUnits = ["bytes", "kb", "mb", "gb", "tb", "pb"];

function sizeInBytes(size: string): bigint {
  const [, number = "", unit = ""] = /^\s*([-+\d.]*(?:e[-+]?\d+)?)(.*)$/is.exec(size) ?? [];
  const power = unit.trim() === "" ? 0 : byteUnits.indexOf(unit.trim().toLowerCase());
  const amount = parseNumeric(number);
  if (amount === undefined || power === -1) {
    throw new SqlError("invalid_parameter_value", `invalid size: "${size}"`);
  }
  const unitBytes = numericFromBigint(1_024n ** BigInt(power));
  const bytes = roundToScale(multiplyNumeric(amount, unitBytes), 0).coefficient;
  if (BigInt.asIntN(64, bytes) === bytes) return bytes;
  throw new SqlError("numeric_value_out_of_range", "bigint out of range");
}

/** Only what holds rows has a file. */
function fileNode(id: number, context: EvalContext): number | null {
  const relation = statementContext(context).snapshot.findRelationById(id);
  if (relation?.kind === "virtual") return relation.table.isView ? null : id;
  return relation === undefined || relation.kind === "view" || relation.kind === "composite"
    ? null
    : id;
}

/** How much is stored, and sizes as text. */
export const sizeFunctions: readonly SqlFunction[] = [
  ...["pg_relation_size", "pg_table_size", "pg_indexes_size", "pg_total_relation_size"].map(
    (functionName) => byExecutor(functionName, [regclass], int8),
  ),
  byExecutor("pg_relation_size", [regclass, text], int8),
  byExecutor("pg_database_size", [oid], int8),
  byExecutor("pg_database_size", [name], int8),
  scalar("pg_tablespace_size", [oid], int8, () => null, { volatility: "volatile" }),
  scalar("pg_size_pretty", [int8], text, (bytes) => prettySize(numericFromBigint(bytes))),
  // A sum of sizes is a numeric.
  scalar("pg_size_pretty", [numeric], text, prettySize),
  scalar("pg_size_bytes", [text], int8, sizeInBytes),
  scalar("pg_tablespace_location", [oid], text, () => "", { volatility: "stable" }),
  scalar("pg_relation_filenode", [regclass], oid, fileNode, { volatility: "stable" }),
];
