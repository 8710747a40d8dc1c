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
import type { Operator, RowMaker } from "#sql/execute/operator.ts";
import { RowKey } from "#sql/execute/row-table.ts";
import { ScanOperator } from "#sql/execute/scan-operator.ts";
import { mayPlanRunAhead } from "#sql/execute/waves.ts";
import { isInteger } from "#sql/types/builtin-types.ts";
import type { BlockJoin } from "./block-probe.ts";
import { HashJoinOperator } from "./hash-join-operator.ts";
import {
  LateralJoinOperator,
  LookupJoinOperator,
  NestedLoopOperator,
  type JoinParts,
} from "./join-operator.ts";

export function compileJoin(plan: JoinPlan, compiler: PlanCompiler): Operator {
  const condition = plan.condition && compiler.expression(plan.condition);
  const isHash = plan.algorithm === "hash";
  const left = isHash ? compiler.wholeInput(plan.left) : compiler.operator(plan.left);
  const widths = {
    leftWidth: plan.left.columns.length,
    rightWidth: plan.right.columns.length,
  };
  const goesInWaves = once(() => mayPlanRunAhead(plan.right));
  if (plan.algorithm === "lookup") {
    assert(plan.right.kind === "scan", "a lookup join reads an index");
    const scan = new ScanOperator(plan.right, compiler.expression);
    const parts: JoinParts = { type: plan.type, left, right: scan, condition, ...widths };
    // An index that may hold many rows for one key is read once per left row.
    return scan.isPointLookup
      ? new LookupJoinOperator(parts, scan)
      : new LateralJoinOperator(
          { ...parts, right: new MeasuredOperator(plan.right, scan) },
          goesInWaves,
        );
  }
  const lateral = plan.isLateral ? lateralLookup(plan.right, compiler) : undefined;
  if (lateral !== undefined) {
    const { scan, output } = lateral;
    const parts: JoinParts = { type: plan.type, left, right: scan, condition, ...widths };
    return new LookupJoinOperator(parts, scan, output);
  }
  const right = isHash ? compiler.drainedInput(plan.right) : compiler.operator(plan.right);
  const parts: JoinParts = { type: plan.type, left, right, condition, ...widths };
  if (plan.isLateral) return new LateralJoinOperator(parts, goesInWaves);
  if (plan.algorithm === "nestedLoop") return new NestedLoopOperator(parts);
  const key = new RowKey(plan.keys.map((one) => one.left.result.type.oid));
  const leftKeys = plan.keys.map((one) => one.left);
  const rightKeys = plan.keys.map((one) => one.right);
  const hashed: JoinParts = {
    ...parts,
    left: withLongKeys(left, keyColumnsOf(leftKeys, "hash")),
    right: withLongKeys(right, keyColumnsOf(rightKeys, "hash")),
  };
  return new HashJoinOperator(hashed, {
    left: compiler.maker(leftKeys),
    right: compiler.maker(rightKeys),
    key,
    rightBlockKeys: compileBlockMaker(rightKeys, compiler.expression),
    overBlocks: blockJoin(plan, key, compiler.expression),
    keepsOrder: plan.keepsOrder === true,
  });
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
    integerKeys: leftKeys.flatMap(({ result }, at) => (isInteger(result.type.oid) ? at : [])),
    condition: condition && compileColumnFilter(condition, compile),
  };
}
