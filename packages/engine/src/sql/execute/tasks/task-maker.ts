import { isSqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { AggregateCall } from "#sql/bind/expression.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import type { Row } from "#sql/types/datum.ts";
import type { FunctionRegistry } from "#sql/types/registry.ts";
import { newGroupStates } from "#sql/execute/aggregate/group-states.ts";
import { compileExpression } from "#sql/execute/compile-expression.ts";
import type { Evaluator, Frame } from "#sql/execute/frame.ts";
import { neverWaits } from "#sql/execute/index-values.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { allDefined, ExpressionSender } from "./sent-expression.ts";
import { encodeTask, type TaskGrouping, type TaskPlan } from "./task-codec.ts";

/** GROUP BY columns of the scan. */
export interface ScanGrouping {
  readonly slots: readonly number[];
  readonly aggregates: readonly AggregateCall[];
}

export interface MadeTask {
  readonly bytes: Uint8Array;
  /** Its outcomes have groups, and not rows. */
  readonly isGrouping: boolean;
  /** Its outcomes may be much smaller than the columns that it reads. */
  readonly isReducing: boolean;
}

interface Draft {
  readonly plan: TaskPlan;
  readonly constants: readonly Evaluator[];
}

/** Each request carries them again. */
const constantBytesMax = 256 * 1024;
const noRow: Row = [];

/**
 * Says how much of a scan over a whole table its leaseholders can do: the filter and the aggregates, or only the filter.
 * Most scans never leave their node, so nothing is worked out before it is asked for.
 */
export class TaskMaker {
  readonly #scan: ScanPlan;
  readonly #grouping: ScanGrouping | undefined;
  #drafted: { readonly draft: Draft | undefined } | undefined;

  /** Neither the filter nor the aggregates wait for anything. */
  constructor(scan: ScanPlan, grouping?: ScanGrouping) {
    this.#scan = scan;
    this.#grouping = grouping;
  }

  /** With the values of this run. Undefined: the statement's node has to do it all. */
  make(frame: Frame): MadeTask | undefined {
    const { server, format } = statementContext(frame.run.context);
    this.#drafted ??= {
      draft: this.#draft(server.functions, this.#grouping) ?? this.#draft(server.functions),
    };
    const { draft } = this.#drafted;
    const constants = draft && valuesOf(draft.constants, frame);
    if (draft === undefined || constants === undefined) return undefined;
    if (rowBytes(constants) > constantBytesMax) return undefined;
    const { plan } = draft;
    const bytes = encodeTask({ table: narrowed(this.#scan), plan, format, constants });
    const isGrouping = plan.grouping !== undefined;
    return { bytes, isGrouping, isReducing: isGrouping || plan.filter !== undefined };
  }

  #draft(functions: FunctionRegistry, wanted?: ScanGrouping): Draft | undefined {
    const sender = new ExpressionSender(functions);
    const { columnIds, filter: condition } = this.#scan;
    const filter = condition && sender.expression(condition);
    const grouping = wanted && sendGrouping(wanted, sender);
    if (condition !== undefined && filter === undefined) return undefined;
    if (wanted !== undefined && grouping === undefined) return undefined;
    const constants = sender.constants.map((one) => compileExpression(one, neverWaits));
    return { plan: { columnIds, filter, grouping }, constants };
  }
}

function sendGrouping(
  { slots, aggregates: calls }: ScanGrouping,
  sender: ExpressionSender,
): TaskGrouping | undefined {
  if (calls.some((call) => newGroupStates(call).parts === undefined)) return undefined;
  const aggregates = allDefined(calls.map((call) => sender.aggregate(call)));
  return aggregates && { slots, aggregates };
}

/** Undefined if one of them fails. That is an error only if a row needs the value. */
function valuesOf(constants: readonly Evaluator[], frame: Frame): Row | undefined {
  try {
    return constants.map((evaluate) => evaluate(noRow, frame));
  } catch (error) {
    if (!isSqlError(error)) throw error;
    return undefined;
  }
}

/** The table with no more than it takes to read these columns. */
function narrowed({ table, columnIds }: ScanPlan): TableDescriptor {
  const read = new Set([...columnIds, ...table.primaryIndex.columnIds]);
  const columns = table.columns.filter((column) => read.has(column.id));
  return { ...table, columns, secondaryIndexes: [], checks: [], successor: undefined };
}
