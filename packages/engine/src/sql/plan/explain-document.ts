import type { ExplainOptions } from "#sql/bind/statement.ts";
import type { ExplainRun, RowEstimate } from "./explain.ts";
import { actualsOf, rowsRemovedOf, wholeScansOf } from "./explain-actuals.ts";
import type { ExplainGroup } from "./explain-formats.ts";
import type { ExplainNode } from "./explain-node.ts";

interface Figures {
  readonly run: ExplainRun | undefined;
  readonly estimate: RowEstimate;
}

type Fields = Record<string, ExplainGroup[string]>;

/** What EXPLAIN says in JSON, XML and YAML. */
export function explainDocument(
  root: ExplainNode,
  options: ExplainOptions,
  figures: Figures,
): ExplainGroup {
  const { run } = figures;
  const document: Fields = {
    Plan: nodeGroup(root, undefined, options, figures),
  };
  if (run?.isSecondPlan === true) document["Replanned"] = true;
  if (run !== undefined && options.summary) {
    document["Planning Time"] = rounded(run.planningMs);
    document["Execution ID"] = run.executionId;
    document["Stages"] = run.stages.map(({ stage, firstAtMs, durationMs, rows, count }) => ({
      Stage: stage,
      ...(options.timing && {
        "Start Time": rounded(firstAtMs),
        "Total Time": rounded(durationMs),
      }),
      ...(rows > 0 && { Rows: rows }),
      Loops: count,
    }));
    document["Execution Time"] = rounded(run.executionMs);
  }
  return document;
}

function nodeGroup(
  node: ExplainNode,
  label: string | undefined,
  options: ExplainOptions,
  figures: Figures,
): ExplainGroup {
  const { run, estimate } = figures;
  const group: Fields = { "Node Type": node.type };
  if (label !== undefined) group["Subplan Name"] = label;
  Object.assign(group, node.facts);
  const [top] = node.plans;
  if (options.costs && top !== undefined) group["Plan Rows"] = Math.round(estimate(top));
  if (run !== undefined && top !== undefined) {
    const actuals = actualsOf(node, run);
    const loops = Math.max(1, actuals?.loops ?? 0);
    if (options.timing) {
      group["Actual Startup Time"] = rounded((actuals?.startupMs ?? 0) / loops);
      group["Actual Total Time"] = rounded((actuals?.totalMs ?? 0) / loops);
    }
    group["Actual Rows"] = Math.round((actuals?.rows ?? 0) / loops);
    group["Actual Loops"] = actuals?.loops ?? 0;
  }
  for (const detail of node.details) group[detail.name] = detail.value;
  const removed = rowsRemovedOf(node, run);
  const isFiltered = node.details.some((detail) => detail.name === "Filter");
  if (removed !== undefined && isFiltered) group["Rows Removed by Filter"] = removed;
  const wholeScans = wholeScansOf(node, run);
  if (wholeScans > 0) group["Whole Table Scans"] = wholeScans;
  if (node.children.length > 0) {
    group["Plans"] = node.children.map((child) =>
      nodeGroup(child.node, child.label, options, figures),
    );
  }
  return group;
}

function rounded(milliseconds: number): number {
  return Math.round(milliseconds * 1000) / 1000;
}
