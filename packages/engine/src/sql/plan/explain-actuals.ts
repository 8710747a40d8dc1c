import type { ExplainRun, NodeActuals } from "./explain.ts";
import type { ExplainNode } from "./explain-node.ts";

/** The figures of a line: those of the topmost plan node that it stands for. */
export function actualsOf(node: ExplainNode, run: ExplainRun): NodeActuals | undefined {
  for (const plan of node.plans) {
    const actuals = run.actuals.get(plan);
    if (actuals !== undefined) return actuals;
  }
  return undefined;
}

/** Loops in which the line's index scan read the whole table instead. */
export function wholeScansOf(node: ExplainNode, run: ExplainRun | undefined): number {
  return node.plans.reduce((sum, plan) => sum + (run?.actuals.get(plan)?.wholeScans ?? 0), 0);
}

/** Rows dropped by any of the filters that the line stands for; undefined when nothing counted them. */
export function rowsRemovedOf(node: ExplainNode, run: ExplainRun | undefined): number | undefined {
  if (run === undefined) return undefined;
  let sum: number | undefined;
  for (const plan of node.plans) {
    const removed = run.actuals.get(plan)?.rowsRemoved;
    if (removed !== undefined) sum = (sum ?? 0) + removed;
  }
  return sum;
}
