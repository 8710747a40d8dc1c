import type { Steps } from "#base/steps.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { childrenOf, sameExpression } from "#sql/bind/expression-walk.ts";
import { isInteger } from "#sql/types/builtin-types.ts";
import type { HashKey } from "#sql/types/compare.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { hashedListMin, oncePerRun } from "./compile-membership.ts";
import type { Evaluator, Frame } from "./frame.ts";

/*
 * Programs write conditions with thousands of branches that each name a key: `(a = 1 AND b = 2) OR …`, `(a, b) NOT IN (…)`,
 * `CASE WHEN id = 1 THEN … WHEN id = 2 …`. To try them in turn for as many rows takes the square of their number.
 */

/** Of the operands that the branches compare, the run takes the one with the most values. */
const operandsMax = 4;
const stepBranches = 256;

/**
 * The places of the branches that have to be evaluated for a row, in ascending order; undefined: all.
 * Invariant: each other branch would have given false, or true where they test by `<>`, without any effect or error.
 */
export type BranchLookup = (row: Row, frame: Frame) => readonly number[] | undefined;

type Test = "=" | "<>";

interface Comparison {
  readonly operand: Expression;
  readonly values: readonly Expression[];
}

/** What the branches compare one operand with. */
interface Candidate {
  readonly operand: Expression;
  readonly hashKey: HashKey;
  /** For each branch; undefined if it does not begin with such a comparison. */
  readonly values: (readonly Expression[] | undefined)[];
}

interface Table {
  readonly operand: Evaluator;
  readonly hashKey: HashKey;
  readonly places: ReadonlyMap<unknown, readonly number[]>;
  /** Branches that no value rules out. */
  readonly open: readonly number[];
}

/** Undefined unless there are many branches, and the middle one begins by comparing a column with values. */
export function compileBranchLookup(
  branches: readonly Expression[],
  test: Test,
  compile: (part: Expression) => Evaluator,
): BranchLookup | undefined {
  const sample = branches[branches.length >> 1];
  if (sample === undefined || branches.length < hashedListMin) return undefined;
  const candidates = leadingComparisons(sample, test)
    .slice(0, operandsMax)
    .flatMap(({ operand }): Candidate[] => {
      const hashKey = hashKeyOf(operand);
      return hashKey === undefined ? [] : [{ operand, hashKey, values: [] }];
    });
  if (candidates.length === 0) return undefined;
  const collect = stepByStep(collectValues(branches, test, candidates));
  let tableFor: ((frame: Frame) => () => Table | undefined) | undefined;
  return (row, frame) => {
    const areConstant = collect();
    if (areConstant === undefined) return undefined;
    tableFor ??= oncePerRun(areConstant, (first) =>
      stepByStep(bestTable(candidates, compile, areConstant ? [] : first.run.parameters)),
    );
    const table = tableFor(frame)();
    const value = table?.operand(row, frame) ?? null;
    // A comparison with null leaves it to the rest of its branch.
    if (table === undefined || value === null) return undefined;
    const { places, open } = table;
    const found = places.get(table.hashKey(value));
    if (found === undefined || open.length === 0) return found ?? open;
    return [...found, ...open].sort((one, other) => one - other);
  };
}

/** An evaluator cannot pause, so each row takes one step, and meanwhile tries all its branches. Undefined until the last. */
function stepByStep<Result>(steps: Steps<Result>): () => Result | undefined {
  let result: Result | undefined;
  return () => {
    if (result !== undefined) return result;
    const step = steps.next();
    return step.done === true ? (result = step.value) : undefined;
  };
}

/** Fills the candidates. Returns whether all values are constants. */
function* collectValues(
  branches: readonly Expression[],
  test: Test,
  candidates: readonly Candidate[],
): Steps<boolean> {
  let areConstant = true;
  for (const [place, branch] of branches.entries()) {
    if (place % stepBranches === stepBranches - 1) yield;
    const comparisons = leadingComparisons(branch, test);
    for (const { operand, values } of candidates) {
      const own = comparisons.find((one) => sameExpression(one.operand, operand))?.values;
      areConstant &&= own?.every(({ kind }) => kind === "constant") !== false;
      values.push(own);
    }
  }
  return areConstant;
}

function* bestTable(
  candidates: readonly Candidate[],
  compile: (part: Expression) => Evaluator,
  parameters: Row,
): Steps<Table> {
  const tables: Table[] = [];
  for (const { operand, hashKey, values } of candidates) {
    const places = new Map<unknown, number[]>();
    const open: number[] = [];
    for (const [place, own] of values.entries()) {
      if (place % stepBranches === stepBranches - 1) yield;
      const datums = own?.map((one) => valueOf(one, parameters));
      if (datums === undefined || datums.includes(null)) {
        open.push(place);
        continue;
      }
      for (const key of datums.map((datum) => hashKey(datum))) {
        const known = places.get(key);
        if (known === undefined) places.set(key, [place]);
        else if (known.at(-1) !== place) known.push(place);
      }
    }
    tables.push({ operand: compile(operand), hashKey, places, open });
  }
  return tables.reduce((best, table) => (table.places.size > best.places.size ? table : best));
}

/** Whatever stands before a comparison is evaluated even where that one decides, so only those at the beginning count. */
function leadingComparisons(branch: Expression, test: Test): readonly Comparison[] {
  const parts =
    branch.kind === (test === "=" ? "and" : "or") && "args" in branch ? branch.args : [branch];
  const found: Comparison[] = [];
  for (const part of parts) {
    const comparison = comparisonOf(part, test);
    if (comparison === undefined) break;
    found.push(comparison);
  }
  return found;
}

function comparisonOf(part: Expression, test: Test): Comparison | undefined {
  if (part.kind === "in") {
    return part.negated === (test === "<>") ? compared(part.arg, part.items) : undefined;
  }
  if (part.kind !== "call" || part.syntax !== "operator" || part.fn.name !== test) return undefined;
  const [left, right] = part.args;
  if (left === undefined || right === undefined) return undefined;
  return compared(left, [right]) ?? compared(right, [left]);
}

function compared(operand: Expression, values: readonly Expression[]): Comparison | undefined {
  if (!isPlain(operand, ["column", "caseOperand"])) return undefined;
  const { oid } = operand.result.type;
  const fits = (value: Expression): boolean =>
    isPlain(value, ["constant", "parameter"]) &&
    (value.result.type.oid === oid || (isInteger(oid) && isInteger(value.result.type.oid)));
  return values.every(fits) ? { operand, values } : undefined;
}

/** It is of one of these kinds, and so cannot fail. */
function isPlain(expression: Expression, kinds: readonly Expression["kind"][]): boolean {
  if (expression.kind !== "call") return kinds.includes(expression.kind);
  return expression.syntax === "relabel" && expression.args.every((arg) => isPlain(arg, kinds));
}

function valueOf(plain: Expression, parameters: Row): Datum {
  if (plain.kind === "constant") return plain.value;
  if (plain.kind === "parameter") return parameters[plain.index - 1] ?? null;
  const [relabelled] = childrenOf(plain);
  return relabelled === undefined ? null : valueOf(relabelled, parameters);
}

/** Equal values have the same key. Others may have it too, since a branch that is found is still evaluated. */
function hashKeyOf({ result: { type } }: Expression): HashKey | undefined {
  if (isInteger(type.oid)) return Number;
  // The parts of these may lack an equality.
  return ["A", "C", "P"].includes(type.category) ? undefined : type.hash?.key;
}
