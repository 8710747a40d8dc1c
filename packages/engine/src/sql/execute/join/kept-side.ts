import { once } from "#base/once.ts";
import { hasOuterColumns } from "#sql/bind/outer-columns.ts";
import type { JoinPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatilePlan } from "#sql/bind/volatility.ts";
import type { Frame } from "#sql/execute/frame.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { hasChangedSettings } from "#sql/execute/subquery-memo.ts";
import { SubqueryResult } from "#sql/execute/subquery-results.ts";
import type { RightRows } from "./right-rows.ts";

/** Of the statement's memory. The rows stay until it ends, and other operators need theirs. */
const memoryShareMax = 0.25;

/**
 * A hash join in a subquery runs for each outer row, and one in a recursion for each round. From its second run in a statement on, this
 * keeps a right side that is the same each time.
 */
export class KeptSide {
  readonly #result: () => SubqueryResult<RightRows> | undefined;
  readonly #hasRun = new WeakSet<StatementRun>();

  constructor({ type, right, keys }: JoinPlan) {
    this.#result = once(() => {
      // These note in the table which of its rows have found a match.
      if (type === "right" || type === "full") return undefined;
      const expressions = keys.map((key) => key.right);
      const plan: QueryPlan = { kind: "project", input: right, expressions, columns: [] };
      return hasOuterColumns(plan) || isVolatilePlan(plan)
        ? undefined
        : new SubqueryResult({ plan });
    });
  }

  find(frame: Frame): RightRows | undefined {
    const mayBeKept = this.#hasRun.has(frame.run) && !hasChangedSettings(frame.run);
    return mayBeKept ? this.#result()?.find(frame) : undefined;
  }

  /** Whether it takes all of a right side, and with it the duty to give its memory back. */
  offer(rows: RightRows, frame: Frame): boolean {
    const { run } = frame;
    const result = this.#hasRun.has(run) ? this.#result() : undefined;
    this.#hasRun.add(run);
    if (result === undefined || result.find(frame) !== undefined) return false;
    if (run.memory.bytes > memoryShareMax * run.memory.bytesMax) return false;
    result.keep(frame, rows, rows.memory.bytes);
    return true;
  }
}
