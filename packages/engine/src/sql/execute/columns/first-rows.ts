import type { Expression } from "#sql/bind/expression.ts";
import { callsVolatile } from "#sql/bind/expression-walk.ts";
import type { QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { evaluateOne, type Compiled } from "#sql/execute/operator.ts";
import { datumOrder, type SlotKey } from "#sql/execute/row-order.ts";
import type { Datum } from "#sql/types/datum.ts";
import { datumAt } from "./column.ts";
import type { Selection } from "./selection.ts";
import type { ColumnBlock } from "./table-columns.ts";

/** What a sort under a limit keeps of a scan's rows: so many, by an order that begins with this column of the scan. */
export interface FirstRows {
  readonly key: SlotKey;
  readonly count: Compiled;
}

/** With more, to keep the leaders in order costs what it saves. */
const leadersMax = 2_048;

/** The column that an expression over the plan's rows is, if these are a scan's, one for one. */
export function scanColumnOf(
  plan: QueryPlan,
  expression: Expression | undefined,
): { readonly scan: ScanPlan; readonly slot: number } | undefined {
  if (expression?.kind !== "column") return undefined;
  if (plan.kind === "scan") return { scan: plan, slot: expression.slot };
  if (plan.kind !== "project" || plan.expressions.some(callsVolatile)) return undefined;
  return scanColumnOf(plan.input, plan.expressions[expression.slot]);
}

/** The first values of one column that a scan has met so far. A row that comes after all of them need not be made. */
export class Leaders {
  readonly #slot: number;
  readonly #count: number;
  readonly #compare: (left: Datum, right: Datum) => number;
  /** In order, and no more than `#count`. */
  #values: Datum[] = [];

  private constructor(key: SlotKey, count: number) {
    this.#slot = key.slot;
    this.#count = count;
    this.#compare = datumOrder(key);
  }

  /** Undefined where too many rows are wanted. */
  static async of({ key, count }: FirstRows, frame: Frame): Promise<Leaders | undefined> {
    const wanted = Number((await evaluateOne(count, frame.row, frame)) ?? Infinity);
    return wanted >= 1 && wanted <= leadersMax ? new Leaders(key, wanted) : undefined;
  }

  /** Rows that are equal to the last leader stay, since further keys may put them ahead. */
  narrow({ columns }: ColumnBlock, selection: Selection): void {
    const column = columns[this.#slot];
    if (column === undefined) return;
    const compare = this.#compare;
    const { rows } = selection;
    const last = this.#values[this.#count - 1];
    const candidates: Datum[] = [];
    for (let at = 0; at < selection.count; at++) {
      const place = rows[at] ?? 0;
      const value = datumAt(column, place);
      if (last === undefined || compare(value, last) <= 0) rows[candidates.push(value) - 1] = place;
    }
    if (candidates.length > 0) {
      this.#values = this.#values.concat(candidates).sort(compare).slice(0, this.#count);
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
