import { assert } from "#base/assert.ts";
import { once } from "#base/once.ts";
import { isOfRowAlone } from "#sql/bind/expression-walk.ts";
import type { JoinPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import {
  compileBlockMaker,
  compileColumnFilter,
  type Compile,
} from "#sql/execute/columns/compute/compile-columns.ts";
import type { PlanCompiler } from "#sql/execute/compile-plan.ts";
import { keyColumnsOf, withLongKeys } from "#sql/execute/long-keys.ts";
import { MeasuredOperator } from "#sql/execute/measure.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import type { Batch, Operator, RowMaker } from "#sql/execute/operator.ts";
import { RowKey } from "#sql/execute/row-table.ts";
import { ScanOperator } from "#sql/execute/scan-operator.ts";
import { SubqueryMemo } from "#sql/execute/subquery-memo.ts";
import { mayPlanRunAhead } from "#sql/execute/waves.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import type { BlockJoin } from "./block-probe.ts";
import { HashJoinOperator, type HashKeys } from "./hash-join-operator.ts";
import {
  LateralJoinOperator,
  LookupJoinOperator,
  NestedLoopOperator,
  type JoinParts,
} from "./join-operator.ts";
import { KeptSide } from "./kept-side.ts";
import { WideningJoinOperator, type JoinOf } from "./widening-join-operator.ts";

export function compileJoin(plan: JoinPlan, compiler: PlanCompiler): Operator {
  const isHash = plan.algorithm === "hash";
  const left = isHash ? compiler.wholeInput(plan.left) : compiler.operator(plan.left);
  const join = joinOf(plan, compiler);
  const { wide } = plan;
  if (wide === undefined) return join(left);
  const hash = once(() => hashJoinOf({ ...plan, ...wide }, compiler));
  return new WideningJoinOperator(left, {
    narrow: join,
    wide: (rest) => hash()(rest),
    rowsMin: wide.rowsMin,
  });
}

function joinOf(plan: JoinPlan, compiler: PlanCompiler): JoinOf {
  if (plan.algorithm === "hash") return hashJoinOf(plan, compiler);
  const partsOf = compileCommonParts(plan, compiler);
  const goesInWaves = once(() => mayPlanRunAhead(plan.right));
  if (plan.algorithm === "lookup") {
    assert(plan.right.kind === "scan", "a lookup join reads an index");
    const scan = new ScanOperator(plan.right, compiler.expression);
    if (scan.isPointLookup) return (left) => new LookupJoinOperator(partsOf(left, scan), scan);
    // An index that may hold many rows for one key is read once per left row.
    const measured = new MeasuredOperator(plan.right, scan);
    return (left) => new LateralJoinOperator(partsOf(left, measured), goesInWaves);
  }
  const lateral = plan.isLateral ? lateralLookup(plan.right, compiler) : undefined;
  if (lateral !== undefined) {
    const { scan, output } = lateral;
    return (left) => new LookupJoinOperator(partsOf(left, scan), scan, output);
  }
  const right = compiler.operator(plan.right);
  if (!plan.isLateral) return (left) => new NestedLoopOperator(partsOf(left, right));
  const memo = new SubqueryMemo<Batch>(plan.right, (rows) =>
    rows.reduce((sum, row) => sum + rowBytes(row), 0),
  );
  return (left) => new LateralJoinOperator(partsOf(left, right), goesInWaves, memo);
}

function hashJoinOf(plan: JoinPlan, compiler: PlanCompiler): JoinOf {
  const partsOf = compileCommonParts(plan, compiler);
  const key = new RowKey(plan.keys.map((one) => one.left.result.type.oid));
  const leftKeys = plan.keys.map((one) => one.left);
  const rightKeys = plan.keys.map((one) => one.right);
  const right = withLongKeys(compiler.drainedInput(plan.right), keyColumnsOf(rightKeys, "hash"));
  const keys: HashKeys = {
    left: compiler.maker(leftKeys),
    right: compiler.maker(rightKeys),
    key,
    rightBlockKeys: compileBlockMaker(rightKeys, compiler.expression),
    overBlocks: blockJoin(plan, key, compiler.expression),
    keptSide: new KeptSide(plan),
    keepsOrder: plan.keepsOrder === true,
  };
  const leftColumns = keyColumnsOf(leftKeys, "hash");
  return (left) => new HashJoinOperator(partsOf(withLongKeys(left, leftColumns), right), keys);
}

function compileCommonParts(
  plan: JoinPlan,
  compiler: PlanCompiler,
): (left: Operator, right: Operator) => JoinParts {
  const { type } = plan;
  const condition = plan.condition && compiler.expression(plan.condition);
  const [leftWidth, rightWidth] = [plan.left.columns.length, plan.right.columns.length];
  return (left, right) => ({ type, left, right, condition, leftWidth, rightWidth });
}

/** If a subquery looks rows up by whole keys, one request can do so for many left rows. */
function lateralLookup(
  plan: QueryPlan,
  compiler: PlanCompiler,
): { scan: ScanOperator; output?: RowMaker } | undefined {
  const source = plan.kind === "project" ? plan.input : plan;
  if (source.kind !== "scan" || source.reverse) return undefined;
  const scan = new ScanOperator(source, compiler.expression);
  if (!scan.isPointLookup) return undefined;
  return plan.kind === "project" ? { scan, output: compiler.maker(plan.expressions) } : { scan };
}

function blockJoin(
  { type, keys, condition }: JoinPlan,
  key: RowKey,
  compile: Compile,
): BlockJoin | undefined {
  if (condition !== undefined && !isOfRowAlone(condition)) return undefined;
  const leftKeys = keys.map(({ left }) => left);
  return {
    type,
    key,
    leftKeys: compileBlockMaker(leftKeys, compile),
    integerKeys: leftKeys.flatMap(({ result }, at) =>
      isInteger(result.type.oid) || result.type.oid === oids.date ? at : [],
    ),
    condition: condition && compileColumnFilter(condition, compile),
  };
}
