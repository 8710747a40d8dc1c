import type { Steps } from "#base/steps.ts";
import type { ExplainOptions } from "#sql/bind/statement.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { nameTypesInSql } from "#sql/types/type-names.ts";
import { explainDocument } from "./explain-document.ts";
import { documentFormats } from "./explain-formats.ts";
import { describePlan, type ExplainNode } from "./explain-node.ts";
import { explainText } from "./explain-text.ts";

/** What running one plan node cost, summed over its loops. */
export interface NodeActuals {
  readonly startupMs: number;
  readonly totalMs: number;
  readonly rows: number;
  readonly loops: number;
  /** Rows that the node's filter dropped. */
  readonly rowsRemoved?: number | undefined;
  /** Loops of an index scan that read the whole table instead. */
  readonly wholeScans?: number | undefined;
}

/** All that the statement did of one kind so far; what several ranges do at the same time overlaps. */
export interface ExplainStage {
  readonly stage: string;
  /** After the statement began. */
  readonly firstAtMs: number;
  readonly durationMs: number;
  readonly count: number;
  readonly rows: number;
}

export interface ExplainRun {
  /** By which the statement is known to operators, such as `2-t8k2d1-4f`. */
  readonly executionId: string;
  readonly planningMs: number;
  readonly executionMs: number;
  /** The plan is not the one that EXPLAIN alone shows: that did not find its rows early. Its time is part of `executionMs`. */
  readonly isSecondPlan?: boolean;
  /** In the order in which they began. The commit of a statement on its own is yet to come. */
  readonly stages: readonly ExplainStage[];
  /** By plan node; nodes that never ran are absent. */
  readonly actuals: ReadonlyMap<QueryPlan, NodeActuals>;
}

/** How many rows the optimiser expects of a plan node. */
export type RowEstimate = (plan: QueryPlan) => number;

/**
 * The rows of EXPLAIN: one per line in the text format, one with the whole document in the others.
 * `figures.run` is present for ANALYZE. The context has the names of types that users have made.
 */
export function* explain(
  plan: QueryPlan,
  options: ExplainOptions,
  figures: { readonly run: ExplainRun | undefined; readonly estimate: RowEstimate },
  context?: InputContext,
): Steps<readonly string[]> {
  const described = yield* describePlan(
    plan,
    options,
    (node) => figures.run?.actuals.has(node) === true,
  );
  yield;
  const root = context === undefined ? described : withTypeNames(described, context);
  yield;
  return options.format === "text"
    ? explainText(root, options, figures)
    : [documentFormats[options.format](explainDocument(root, options, figures))];
}

function withTypeNames(node: ExplainNode, context: InputContext): ExplainNode {
  const name = (sql: string): string => nameTypesInSql(sql, context);
  return {
    ...node,
    details: node.details.map((detail) => ({
      ...detail,
      value: typeof detail.value === "string" ? name(detail.value) : detail.value.map(name),
    })),
    children: node.children.map((child) => ({
      ...child,
      node: withTypeNames(child.node, context),
    })),
  };
}
