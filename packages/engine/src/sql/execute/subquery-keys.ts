import type { Expression, Subquery } from "#sql/bind/expression.ts";
import { callsVolatile } from "#sql/bind/expression-walk.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { commonOrder, type Conversion } from "#sql/types/common-order.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { slotsOf } from "./columns/compute/row-by-row.ts";
import type { Evaluator } from "./frame.ts";
import { RowKey } from "./row-table.ts";

/** The two sides of the equalities that `(a, b) IN (SELECT …)` stands for. Both are over the row of its test. */
export interface SubqueryKeys {
  readonly key: RowKey;
  readonly ofOperands: readonly Evaluator[];
  readonly ofColumns: readonly Evaluator[];
}

const integers: readonly number[] = [oids.int2, oids.int4, oids.int8];
const texts: readonly number[] = [oids.text, oids.varchar, oids.name];

/** Undefined unless equal values on the two sides have equal hashes. */
export function compileSubqueryKeys(
  { mode, isCorrelated, operands, test }: Subquery,
  compile: (expression: Expression) => Evaluator,
): SubqueryKeys | undefined {
  if (mode !== "any" || isCorrelated || test === undefined || callsVolatile(test)) return undefined;
  const typeOids: number[] = [];
  const ofOperands: Evaluator[] = [];
  const ofColumns: Evaluator[] = [];
  for (const one of test.kind === "and" ? test.args : [test]) {
    const [left, right] = one.kind === "call" && one.fn.name === "=" ? one.args : [];
    if (left === undefined || right === undefined) return undefined;
    const isOperand = (slot: number): boolean => slot < operands.length;
    if (!slotsOf(left).every(isOperand) || slotsOf(right).some(isOperand)) return undefined;
    const [leftOid, rightOid] = [left.result.type.oid, right.result.type.oid];
    const common = commonOrder(leftOid, rightOid);
    if (common !== undefined) {
      typeOids.push(common.typeOid);
      ofOperands.push(convertedBy(common.fromLeft, compile(left)));
      ofColumns.push(convertedBy(common.fromRight, compile(right)));
      continue;
    }
    const areIn = (family: readonly number[]) =>
      family.includes(leftOid) && family.includes(rightOid);
    const isWidened = leftOid !== rightOid && areIn(integers);
    if (leftOid !== rightOid && !isWidened && !areIn(texts)) return undefined;
    typeOids.push(isWidened ? oids.int8 : leftOid);
    ofOperands.push(isWidened ? asBigint(compile(left)) : compile(left));
    ofColumns.push(isWidened ? asBigint(compile(right)) : compile(right));
  }
  return { key: new RowKey(typeOids), ofOperands, ofColumns };
}

function convertedBy(convert: Conversion, evaluate: Evaluator): Evaluator {
  return (row, frame) => {
    const value = evaluate(row, frame);
    return value === null ? null : convert(value, frame.context);
  };
}

function asBigint(evaluate: Evaluator): Evaluator {
  return (row: Row, frame): Datum => {
    const value = evaluate(row, frame);
    return typeof value === "number" ? BigInt(value) : value;
  };
}
