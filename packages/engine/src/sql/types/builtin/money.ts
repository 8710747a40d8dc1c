import { SqlError } from "#base/errors.ts";
import { roundHalfEven } from "#sql/types/calendar.ts";
import { cast } from "#sql/types/cast-table.ts";
import {
  accumulator,
  aggregate,
  float4,
  float8,
  int2,
  int4,
  int8,
  numeric,
  scalar,
  text,
} from "#sql/types/define.ts";
import type { ArgType } from "#sql/types/define.ts";
import type { AggregateFunction, ScalarFunction } from "#sql/types/function.ts";
import { checkInt8, numericToInt8 } from "#sql/types/number-conversion.ts";
import { finiteNumeric } from "#sql/types/numeric.ts";
import { divisionByZero, multiplyNumeric } from "#sql/types/numeric-arithmetic.ts";
import { int8Max, int8Min, invalidSyntax, valueOutOfRange } from "#sql/types/scalar-text.ts";
import { integerOfDigits } from "#sql/types/digits.ts";
import { defineType } from "#sql/types/sql-type.ts";
import { bigintBinary, bigintCodec, bigintHash, bigintKey, bigintOrder } from "./bigint-forms.ts";

/* Amounts in cents, written as PostgreSQL writes them with lc_monetary C: -$1,234.50. */

const money: ArgType<bigint> = { oid: 790 };

/* Sign and currency may stand before and after the digits. Of the decimals, the third rounds. */
const beforeDigits = /^[ \t-\r]*\$?[ \t-\r]*([-(+]?)[ \t-\r]*\$?[ \t-\r]*/;
const amountDigits = /^([\d,]*)(?:\.,*((?:\d,*){0,2})(\d*))?/;
const afterDigits = /^[-+$) \t-\r]*$/;

function parseMoney(source: string): bigint {
  const [before = "", sign] = beforeDigits.exec(source) ?? [];
  const unsigned = source.slice(before.length);
  const [amountText = "", whole = "", decimals = "", rest = ""] = amountDigits.exec(unsigned) ?? [];
  const after = unsigned.slice(amountText.length);
  if (!afterDigits.test(after)) throw invalidSyntax("money", source);
  const digits = whole.replaceAll(",", "") + decimals.replaceAll(",", "").padEnd(2, "0");
  const amount = integerOfDigits(digits) + (rest >= "5" ? 1n : 0n);
  const cents = sign === "-" || sign === "(" || after.includes("-") ? -amount : amount;
  if (cents < int8Min || cents > int8Max) throw valueOutOfRange("money", source);
  return cents;
}

function formatMoney(cents: bigint): string {
  const digits = (cents < 0n ? -cents : cents).toString().padStart(3, "0");
  const dollars = digits.slice(0, -2).replaceAll(/\B(?=(?:\d{3})+$)/g, ",");
  return `${cents < 0n ? "-" : ""}$${dollars}.${digits.slice(-2)}`;
}

/** PostgreSQL 15 wraps around where this refuses. */
function checked(cents: bigint): bigint {
  if (cents >= int8Min && cents <= int8Max) return cents;
  throw new SqlError("numeric_value_out_of_range", "money out of range");
}

function rounded(cents: number): bigint {
  if (!Number.isFinite(cents)) {
    throw new SqlError("numeric_value_out_of_range", "money out of range");
  }
  return checked(BigInt(roundHalfEven(cents)));
}

function operatorsWithFloat(type: ArgType<number>): readonly ScalarFunction[] {
  return [
    scalar("*", [money, type], money, (cents, factor) => rounded(Number(cents) * factor)),
    scalar("*", [type, money], money, (factor, cents) => rounded(Number(cents) * factor)),
    scalar("/", [money, type], money, (cents, divisor) => {
      if (divisor === 0) throw divisionByZero();
      return rounded(Number(cents) / divisor);
    }),
  ];
}

function operatorsWithInteger<T extends number | bigint>(
  type: ArgType<T>,
): readonly ScalarFunction[] {
  return [
    scalar("*", [money, type], money, (cents, factor) => checked(cents * BigInt(factor))),
    scalar("*", [type, money], money, (factor, cents) => checked(cents * BigInt(factor))),
    scalar("/", [money, type], money, (cents, divisor) => {
      if (BigInt(divisor) === 0n) throw divisionByZero();
      return checked(cents / BigInt(divisor));
    }),
  ];
}

const sum: AggregateFunction = aggregate("sum", [money], money, () => {
  let total: bigint | null = null;
  return accumulator<[ArgType<bigint>]>(
    (cents) => {
      if (cents !== null) total = checked((total ?? 0n) + cents);
    },
    () => total,
  );
});

const smallNumbers =
  "zero one two three four five six seven eight nine ten eleven twelve thirteen fourteen fifteen sixteen seventeen eighteen nineteen".split(
    " ",
  );
const tens = "zero ten twenty thirty forty fifty sixty seventy eighty ninety".split(" ");
const thousands = ["", " thousand ", " million ", " billion ", " trillion ", " quadrillion "];

function wordsBelow100(value: number): string {
  const units = value % 10;
  if (value < 20) return smallNumbers[value] ?? "";
  return `${tens[(value - units) / 10]}${units === 0 ? "" : ` ${smallNumbers[units]}`}`;
}

function wordsBelow1000(value: number): string {
  const rest = value % 100;
  if (value < 100) return wordsBelow100(rest);
  const hundreds = `${smallNumbers[(value - rest) / 100]} hundred`;
  if (rest === 0) return hundreds;
  return `${hundreds} ${rest < 20 ? "and " : ""}${wordsBelow100(rest)}`;
}

function moneyInWords(amount: bigint): string {
  const positive = amount < 0n ? -amount : amount;
  const cents = Number(positive % 100n);
  const dollars = positive / 100n;
  let words = "";
  let left = dollars;
  for (const scale of thousands) {
    const group = Number(left % 1000n);
    if (group > 0) words = `${wordsBelow1000(group)}${scale}${words}`;
    left /= 1000n;
  }
  const sentence = `${amount < 0n ? "minus " : ""}${words || "zero"} dollar${dollars === 1n ? "" : "s"} and ${wordsBelow100(cents)} cent${cents === 1 ? "" : "s"}`;
  return sentence.charAt(0).toUpperCase() + sentence.slice(1);
}

const hundred = finiteNumeric(100n, 0);

export const moneyType = defineType<bigint>({
  sinceClusterVersion: 3,
  oid: money.oid,
  arrayOid: 791,
  name: "money",
  length: 8,
  byValue: true,
  category: "N",
  alignment: "d",
  storage: "p",
  ioPrefix: "cash_",
  text: { parse: parseMoney, formatter: () => formatMoney, dependsOn: "settings" },
  binary: { ...bigintBinary, direct: "bigint" },
  order: bigintOrder,
  hash: bigintHash,
  key: bigintKey,
  value: bigintCodec,
  column: "bigint",
  casts: [
    cast(money, numeric, "assignment", (cents) => finiteNumeric(cents, 2)),
    cast(numeric, money, "assignment", (value) => numericToInt8(multiplyNumeric(value, hundred))),
    cast(int4, money, "assignment", (value) => BigInt(value) * 100n),
    cast(int8, money, "assignment", (value) => checkInt8(value * 100n)),
  ],
  operators: [
    scalar("+", [money, money], money, (left, right) => checked(left + right)),
    scalar("-", [money, money], money, (left, right) => checked(left - right)),
    scalar("/", [money, money], float8, (left, right) => {
      if (right === 0n) throw divisionByZero();
      return Number(left) / Number(right);
    }),
    ...operatorsWithInteger(int2),
    ...operatorsWithInteger(int4),
    ...operatorsWithInteger(int8),
    ...operatorsWithFloat(float4),
    ...operatorsWithFloat(float8),
  ],
  functions: [
    sum,
    scalar("cash_words", [money], text, moneyInWords),
    scalar("cashlarger", [money, money], money, (left, right) => (left > right ? left : right)),
    scalar("cashsmaller", [money, money], money, (left, right) => (left < right ? left : right)),
  ],
});
