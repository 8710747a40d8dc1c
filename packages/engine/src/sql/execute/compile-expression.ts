import { assert, unreachable } from "#base/assert.ts";
import type {
  ArrayComparison,
  BooleanTest,
  Case,
  Distinct,
  Expression,
  InList,
  MinMax,
  NullTest,
  RowComparison,
  Subquery,
} from "#sql/bind/expression.ts";
import { isRowValue } from "#sql/bind/row-attributes.ts";
import { callSizesOf, documentsDecodedBy, isDocument, needsItems } from "#sql/types/call-size.ts";
import { comparatorFor } from "#sql/types/compare.ts";
import type { Datum } from "#sql/types/datum.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { SqlRecord } from "#sql/types/datum.ts";
import { completeRecord } from "#sql/types/record-fields.ts";
import { compileBranchLookup, type BranchLookup } from "./branch-lookup.ts";
import { compileArrayComparison, compileLongArrayComparison } from "./compile-array-comparison.ts";
import { compileArrayConstructor, compileSubscript } from "./compile-array.ts";
import {
  binaryOperator,
  compileCall,
  compileCountedCall,
  compileWaiting,
  counted,
  evaluateAll,
} from "./compile-call.ts";
import {
  compileArraySet,
  compileInSet,
  compileRepeatedArraySet,
  compileSetOperand,
} from "./compile-membership.ts";
import { isWorthKeeping, keptForRun } from "./fixed-calls.ts";
import type { Evaluator, Frame } from "./frame.ts";
import { waitingFunctions } from "./waiting-functions.ts";
import { compileDecoded, compileDomain, compileLongCall, onceForAttempts } from "./long-calls.ts";
import { callTicks, isOfAnySize, ticksOfCall } from "./ticks.ts";

/** What compiling an expression needs of the rest of the executor. */
export interface ExpressionCompiler {
  subquery(expression: Subquery): Evaluator;
  /** Called for every other expression that may suspend its evaluation. */
  noteSuspension(): void;
  /** Called for a call that can go in steps. */
  noteLongCall?(): void;
  /** Called for a volatile call; says whether the expression may be evaluated again for a row, after a suspension. */
  keepsVolatile?(): boolean;
  /** Whether the expression may change a setting, after which a stable call in it would give something else. */
  changesSettings?(): boolean;
  /** Parts of large expressions that were compiled beforehand. */
  readonly compiled?: ReadonlyMap<Expression, Evaluator> | undefined;
}

/** Holds the operand of a CASE while its branches are evaluated, which no other run can interrupt. */
interface OperandCell {
  value: Datum;
}

/**
 * Makes an expression into closures over its row: types, functions and shapes are looked at once,
 * here. A compiled expression holds no state of any run and may be shared by many.
 */
export function compileExpression(
  expression: Expression,
  compiler: ExpressionCompiler,
  operand?: OperandCell,
): Evaluator {
  const compile = (part: Expression): Evaluator => {
    const evaluator = compiler.compiled?.get(part) ?? compileExpression(part, compiler, operand);
    if (mayBeStoredArray(part) && looksIntoArrays(expression)) {
      compiler.noteLongCall?.();
      return compileDecoded(evaluator, false);
    }
    const isKept = isWorthKeeping(part) && compiler.changesSettings?.() !== true;
    return isKept ? keptForRun(evaluator) : evaluator;
  };
  switch (expression.kind) {
    case "constant": {
      const { value } = expression;
      return () => value;
    }
    case "parameter": {
      const slot = expression.index - 1;
      return (_row, frame) => frame.run.parameters[slot] ?? null;
    }
    case "column": {
      const { slot } = expression;
      return (row) => row[slot] ?? null;
    }
    case "outer":
      return compileOuter(expression.depth, expression.slot);
    case "call": {
      if (expression.failure !== undefined) throw expression.failure;
      const [only] = expression.args;
      if (expression.syntax === "relabel" && only !== undefined) return compile(only);
      const { domain } = expression.result;
      if (expression.syntax === "domain" && only !== undefined && domain !== undefined) {
        // Its conditions may make a long value of a short one.
        compiler.noteLongCall?.();
        return compileDomain(counted(compile(only), callTicks), domain);
      }
      const waiting = waitingFunctions.get(expression.fn.name);
      if (waiting !== undefined) {
        compiler.noteSuspension();
        return compileWaiting(waiting, expression.args.map(compile));
      }
      const isCounted = isOfAnySize(expression) || expression.args.some(isOfAnySize);
      const { fn } = expression;
      const args = expression.args.map((arg, place) => {
        const decoded = mayBeStoredDocument(arg) ? documentsDecodedBy(fn, place) : "none";
        const argument = compileSetOperand(expression, place, compile(arg));
        if (decoded === "none") return argument;
        compiler.noteLongCall?.();
        return compileDecoded(argument, decoded === "allButObjects");
      });
      const sizes = isCounted ? callSizesOf(fn) : undefined;
      let call: Evaluator;
      if (sizes !== undefined) {
        compiler.noteLongCall?.();
        call = compileLongCall(fn, sizes, args, ticksOfCall(expression));
      } else call = isCounted ? compileCountedCall(expression, args) : compileCall(fn, args);
      const isUnsettled = fn.volatility === "stable" && compiler.changesSettings?.() === true;
      if (fn.volatility !== "volatile" && !isUnsettled) return call;
      return compiler.keepsVolatile?.() === true ? onceForRow(call) : onceForAttempts(call);
    }
    case "and":
    case "or": {
      const isOr = expression.kind === "or";
      const args = expression.args.map(compile);
      const inTurn = isOr ? compileOr(args) : compileAnd(args);
      const lookup = compileBranchLookup(expression.args, isOr ? "=" : "<>", compile);
      return lookup === undefined ? inTurn : compileLookedUp(args, isOr, lookup, inTurn);
    }
    case "not": {
      const argument = compile(expression.arg);
      return (row, frame) => {
        const value = argument(row, frame);
        return value === null ? null : !value;
      };
    }
    case "nullTest":
      return compileNullTest(expression, compile);
    case "booleanTest":
      return compileBooleanTest(expression, compile(expression.arg));
    case "distinct":
      return compileDistinct(expression, comparing(compile));
    case "case":
      if (expression.operand === undefined) return compileCase(expression, compile);
      return compileCaseOf(compile(expression.operand), expression, compiler);
    case "caseOperand":
      assert(operand !== undefined, "an operand stands outside its CASE");
      return () => operand.value;
    case "coalesce":
      return compileCoalesce(expression.args.map(compile));
    case "minMax":
      return compileMinMax(expression, expression.args.map(comparing(compile)));
    case "in":
      return compileInList(expression, compile);
    case "arrayComparison":
      return (
        compileArraySet(expression, compiler, compile) ??
        compileOverArray(expression, compiler, compile)
      );
    case "array":
      return compileArrayConstructor(expression, compile);
    case "row": {
      const fields = expression.fields.map(compile);
      // What a literal is has not been asked for: it is text.
      const typeOids = expression.fields.map(({ result: { type } }) =>
        type.oid === oids.unknown ? oids.text : type.oid,
      );
      const { names, result } = expression;
      const typeOid = result.type.oid === oids.record ? undefined : result.type.oid;
      return (row, frame) =>
        new SqlRecord(evaluateAll(fields, row, frame), typeOids, names, typeOid);
    }
    case "rowComparison":
      return compileRowComparison(expression, comparing(compile));
    case "subscript":
      return compileSubscript(expression, compile);
    case "field": {
      const record = compile(expression.arg);
      const { index } = expression;
      return (row, frame) => {
        const value = record(row, frame);
        if (value === null) return null;
        assert(value instanceof SqlRecord, "a field is taken of something that is no record");
        return value.fields[index] ?? null;
      };
    }
    case "subquery":
      return compiler.subquery(expression);
    default:
      return unreachable(expression);
  }
}

/** Otherwise `random() < 0.5 AND EXISTS (…)` would draw again after its subquery, and hold for a quarter of the rows. */
function onceForRow(call: Evaluator): Evaluator {
  return (row, frame) => {
    const known = frame.subqueryResult(call, row);
    if (known !== undefined) return known;
    const value = call(row, frame);
    frame.keepSubqueryResult(call, row, value);
    return value;
  };
}

/** Compiles operands that are compared. That takes no longer than the shorter is long, so constants need not be counted. */
function comparing(compile: (part: Expression) => Evaluator): (part: Expression) => Evaluator {
  return (part) =>
    isOfAnySize(part) && part.kind !== "constant" ? counted(compile(part), 0) : compile(part);
}

function compileOuter(depth: number, slot: number): Evaluator {
  if (depth === 1) return (_row, frame) => frame.row[slot] ?? null;
  return (_row, frame) => {
    let at: Frame | undefined = frame;
    for (let level = 1; level < depth && at !== undefined; level++) at = at.outer;
    assert(at !== undefined, "no query % levels out", depth);
    return at.row[slot] ?? null;
  };
}

/** False if any argument is false; otherwise null if any is null. */
function compileAnd(args: readonly Evaluator[]): Evaluator {
  const [first, second] = args;
  if (args.length === 2 && first !== undefined && second !== undefined) {
    return (row, frame) => {
      const left = first(row, frame);
      if (left === false) return false;
      const right = second(row, frame);
      if (right === false) return false;
      return left === null || right === null ? null : true;
    };
  }
  return (row, frame) => {
    let result: Datum = true;
    for (const argument of args) {
      const value = argument(row, frame);
      if (value === false) return false;
      if (value === null) result = null;
    }
    return result;
  };
}

function compileOr(args: readonly Evaluator[]): Evaluator {
  return (row, frame) => {
    let result: Datum = false;
    for (const argument of args) {
      const value = argument(row, frame);
      if (value === true) return true;
      if (value === null) result = null;
    }
    return result;
  };
}

/** AND or OR. `decisive` is the value of an argument that decides about the whole. */
function compileLookedUp(
  args: readonly Evaluator[],
  decisive: boolean,
  lookup: BranchLookup,
  inTurn: Evaluator,
): Evaluator {
  return (row, frame) => {
    const places = lookup(row, frame);
    if (places === undefined) return inTurn(row, frame);
    let result: Datum = !decisive;
    for (const place of places) {
      const value = args[place]?.(row, frame);
      if (value === decisive) return decisive;
      if (value === null) result = null;
    }
    return result;
  };
}

/** A record IS NULL when all its fields are, and IS NOT NULL when none is: the two are not opposites. */
function compileNullTest(
  { arg, negated, isOfWhole }: NullTest,
  compile: (part: Expression) => Evaluator,
): Evaluator {
  const argument = compile(arg);
  if (!isRowValue(arg) || isOfWhole === true) {
    return negated
      ? (row, frame) => argument(row, frame) !== null
      : (row, frame) => argument(row, frame) === null;
  }
  return (row, frame) => {
    const value = argument(row, frame);
    if (!(value instanceof SqlRecord)) return (value === null) !== negated;
    const { fields } = completeRecord(value, frame.context);
    return fields.every((field) => (field === null) !== negated);
  };
}

function compileBooleanTest(expression: BooleanTest, argument: Evaluator): Evaluator {
  const { negated } = expression;
  const wanted = expression.test === "unknown" ? null : expression.test === "true";
  return (row, frame) => (argument(row, frame) === wanted) !== negated;
}

function compileDistinct(
  expression: Distinct,
  compile: (part: Expression) => Evaluator,
): Evaluator {
  const left = compile(expression.left);
  const right = compile(expression.right);
  const equals = binaryOperator(expression.equals);
  const { negated } = expression;
  return (row, frame) => {
    const a = left(row, frame);
    const b = right(row, frame);
    const isDistinct = a === null || b === null ? a !== b : equals(a, b, frame.context) !== true;
    return isDistinct !== negated;
  };
}

function compileCase(expression: Case, compile: (part: Expression) => Evaluator): Evaluator {
  const branches = expression.branches.map((branch) => ({
    when: compile(branch.when),
    then: compile(branch.then),
  }));
  const otherwise = compile(expression.otherwise);
  const inTurn: Evaluator = (row, frame) => {
    for (const branch of branches) {
      if (branch.when(row, frame) === true) return branch.then(row, frame);
    }
    return otherwise(row, frame);
  };
  const conditions = expression.branches.map(({ when }) => when);
  const lookup = compileBranchLookup(conditions, "=", compile);
  if (lookup === undefined) return inTurn;
  return (row, frame) => {
    const places = lookup(row, frame);
    if (places === undefined) return inTurn(row, frame);
    for (const place of places) {
      const branch = branches[place];
      if (branch?.when(row, frame) === true) return branch.then(row, frame);
    }
    return otherwise(row, frame);
  };
}

function compileCaseOf(
  operand: Evaluator,
  expression: Case,
  compiler: ExpressionCompiler,
): Evaluator {
  const cell: OperandCell = { value: null };
  const choose = compileCase(expression, (part) => compileExpression(part, compiler, cell));
  return (row, frame) => {
    cell.value = operand(row, frame);
    const value = choose(row, frame);
    cell.value = null;
    return value;
  };
}

function compileCoalesce(args: readonly Evaluator[]): Evaluator {
  return (row, frame) => {
    for (const argument of args) {
      const value = argument(row, frame);
      if (value !== null) return value;
    }
    return null;
  };
}

function compileMinMax(expression: MinMax, args: readonly Evaluator[]): Evaluator {
  const compare = comparatorFor(expression.result.type.oid);
  const sign = expression.which === "greatest" ? 1 : -1;
  return (row, frame) => {
    let best: Datum = null;
    for (const argument of args) {
      const value = argument(row, frame);
      if (value === null) continue;
      if (best === null || compare(value, best) * sign > 0) best = value;
    }
    return best;
  };
}

function compileInList(expression: InList, compile: (part: Expression) => Evaluator): Evaluator {
  const argument = comparing(compile)(expression.arg);
  const equals = binaryOperator(expression.equals);
  const { negated } = expression;
  const bySet = compileInSet(expression, argument, compile);
  if (bySet !== undefined) return bySet;
  const items = expression.items.map(compile);
  return (row, frame) => {
    const value = argument(row, frame);
    let result: Datum = negated;
    if (value === null) return items.length === 0 ? negated : null;
    for (const item of items) {
      const candidate = item(row, frame);
      if (candidate === null) result = null;
      else if (equals(value, candidate, frame.context) === true) return !negated;
    }
    return result;
  };
}

function compileOverArray(
  expression: ArrayComparison,
  compiler: ExpressionCompiler,
  compile: (part: Expression) => Evaluator,
): Evaluator {
  const { operator, left, array } = expression;
  const sizes = callSizesOf(operator);
  if (sizes === undefined) {
    return compileArrayComparison(
      expression,
      comparing(compile)(left),
      counted(compile(array), callTicks),
      compileRepeatedArraySet(expression, compiler),
    );
  }
  compiler.noteLongCall?.();
  return compileLongArrayComparison(expression, sizes, [compile(left), compile(array)]);
}

/** Equality looks at all fields; order at the first that differ, and null there makes it unknown. */
function compileRowComparison(
  expression: RowComparison,
  compile: (part: Expression) => Evaluator,
): Evaluator {
  const left = expression.left.map(compile);
  const right = expression.right.map(compile);
  const equals = expression.equals.map(binaryOperator);
  const less = expression.less.map(binaryOperator);
  const { operator } = expression;
  if (operator === "=" || operator === "<>") {
    const isEquality = operator === "=";
    return (row, frame) => {
      let result: Datum = isEquality;
      for (let field = 0; field < left.length; field++) {
        const a = left[field]?.(row, frame) ?? null;
        const b = right[field]?.(row, frame) ?? null;
        if (a === null || b === null) result = null;
        else if (equals[field]?.(a, b, frame.context) !== true) return !isEquality;
      }
      return result;
    };
  }
  const isLessWanted = operator === "<" || operator === "<=";
  const isTieWanted = operator === "<=" || operator === ">=";
  return (row, frame) => {
    for (let field = 0; field < left.length; field++) {
      const a = left[field]?.(row, frame) ?? null;
      const b = right[field]?.(row, frame) ?? null;
      if (a === null || b === null) return null;
      if (equals[field]?.(a, b, frame.context) === true) continue;
      return (less[field]?.(a, b, frame.context) === true) === isLessWanted;
    }
    return isTieWanted;
  };
}

/** An array that any other kind gives was never stored, or has been decoded as its operand. */
const givingStored: ReadonlySet<Expression["kind"]> = new Set([
  "column",
  "outer",
  "field",
  "subquery",
  "case",
]);

function mayBeStoredArray({ kind, result }: Expression): boolean {
  return result.type.category === "A" && givingStored.has(kind);
}

function looksIntoArrays(expression: Expression): boolean {
  return expression.kind === "call" ? needsItems(expression.fn) : expression.kind !== "nullTest";
}

function mayBeStoredDocument({ kind, result }: Expression): boolean {
  return isDocument(result.type.oid) && kind !== "constant" && kind !== "parameter";
}
