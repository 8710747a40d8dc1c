import { sortSteps } from "#base/sort-steps.ts";
import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { callsVolatile, mapColumns, someExpression } from "#sql/bind/expression-walk.ts";
import type { QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { evaluateOne, type Compiled } from "#sql/execute/operator.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import { datumOrder, slotKey } from "#sql/execute/row-order.ts";
import type { Datum } from "#sql/types/datum.ts";
import { fillRow, slotsOf } from "./column-filter.ts";
import type { Selection } from "./selection.ts";
import type { ColumnBlock } from "./table-columns.ts";

/** What a sort under a limit keeps of a scan's rows: so many, by an order that begins with this key over the scan's row. */
export interface FirstRows {
  readonly key: SortKey;
  readonly value: Compiled;
  readonly count: Compiled;
}

/** With more, to keep the leaders in order costs what it saves. */
const leadersMax = 2_048;

/** An expression over the plan's rows as one over a scan's, if they are the same rows and it may be computed twice. */
export function overScanOf(
  plan: QueryPlan,
  expression: Expression,
): { readonly scan: ScanPlan; readonly expression: Expression } | undefined {
  const isFirm = (one: Expression): boolean =>
    !callsVolatile(one) && !someExpression(one, ({ kind }) => kind === "subquery");
  if (!isFirm(expression)) return undefined;
  if (plan.kind === "scan") return { scan: plan, expression };
  if (plan.kind !== "project" || plan.input.kind !== "scan" || !plan.expressions.every(isFirm)) {
    return undefined;
  }
  const below = mapColumns(expression, ({ slot }) => plan.expressions[slot]);
  return { scan: plan.input, expression: below };
}

/** The first values of a key that a scan has met so far. A row that comes after all of them need not be made. */
export class Leaders {
  readonly #value: Compiled;
  readonly #slots: readonly number[];
  readonly #count: number;
  readonly #compare: (left: Datum, right: Datum) => number;
  /** In order, and no more than `#count`. */
  #values: Datum[] = [];

  private constructor({ key, value }: FirstRows, count: number) {
    this.#value = value;
    this.#slots = slotsOf(key.expression);
    this.#count = count;
    this.#compare = datumOrder(slotKey(key, 0));
  }

  /** Undefined where too many rows are wanted. */
  static async of(first: FirstRows, frame: Frame): Promise<Leaders | undefined> {
    const wanted = Number((await evaluateOne(first.count, frame.row, frame)) ?? Infinity);
    return wanted >= 1 && wanted <= leadersMax ? new Leaders(first, wanted) : undefined;
  }

  /** Rows that are equal to the last leader stay, since further keys may put them ahead. */
  async narrow(block: ColumnBlock, selection: Selection, frame: Frame): Promise<void> {
    const row: Datum[] = block.columns.map(() => null);
    const compare = this.#compare;
    const { rows } = selection;
    const last = this.#values[this.#count - 1];
    const candidates: Datum[] = [];
    for (let at = 0; at < selection.count; at++) {
      const place = rows[at] ?? 0;
      const computing = evaluateOne(this.#value, fillRow(row, this.#slots, block, place), frame);
      const value = computing instanceof Promise ? await computing : computing;
      if (last === undefined || compare(value, last) <= 0) rows[candidates.push(value) - 1] = place;
    }
    if (candidates.length > 0) {
      const sorted = await inSteps(
        sortSteps(this.#values.concat(candidates), compare),
        frame.run.pacer,
      );
      this.#values = sorted.slice(0, this.#count);
    }
    const newLast = this.#values[this.#count - 1];
    selection.count = 0;
    for (const [at, value] of candidates.entries()) {
      if (newLast === undefined || compare(value, newLast) <= 0) {
        rows[selection.count++] = rows[at] ?? 0;
      }
    }
  }
}
