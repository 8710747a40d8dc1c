import { sortSteps } from "#base/sort-steps.ts";
import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { isOfRowAlone, mapColumns } from "#sql/bind/expression-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { evaluateOne, type Compiled, type Operator } from "#sql/execute/operator.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import { datumOrder, slotKey } from "#sql/execute/row-order.ts";
import { shortRun } from "#sql/execute/short-run.ts";
import { topRowsMax } from "#sql/execute/sort-operator.ts";
import { rowTicks, ticksOf } from "#sql/execute/ticks.ts";
import type { Datum } from "#sql/types/datum.ts";
import { asBatches, columnAt, type Blocks } from "./block.ts";
import { datumAt, fixedColumn, type Column } from "./column.ts";
import { compareColumns } from "./compute/comparisons.ts";
import { compileBlockMaker, type BlockMaker, type Compile } from "./compute/compile-columns.ts";
import { LeadingBlocks } from "./leading-blocks.ts";
import type { Selection } from "./selection.ts";

/** What a sort under a limit keeps of some rows: so many, by an order that begins with this key over them. */
export interface FirstRows {
  readonly key: SortKey;
  readonly count: Compiled;
}

/** With more, to keep the leaders in order costs what it saves. */
const leadersMax = 2_048;

/** An expression over the plan's rows as one over those below its projection, if it may be computed twice. */
export function belowProjection(
  plan: QueryPlan,
  expression: Expression,
): { readonly source: QueryPlan; readonly expression: Expression } | undefined {
  if (!isOfRowAlone(expression)) return undefined;
  if (plan.kind !== "project") return { source: plan, expression };
  if (!plan.expressions.every(isOfRowAlone)) return undefined;
  const below = mapColumns(expression, ({ slot }) => plan.expressions[slot]);
  return { source: plan.input, expression: below };
}

/** Where the input gives blocks, this makes only rows that may be among the first. */
export function withFirstRows(input: Operator, first: FirstRows, compile: Compile): Operator {
  const keysOf = compileBlockMaker([first.key.expression], compile);
  const byBlocks = (frame: Frame) => {
    const blocks = input.runBlocks?.(frame);
    return blocks && asBatches(narrowed(blocks, first, keysOf, frame), frame.run.pacer);
  };
  return {
    run: (frame) => byBlocks(frame) ?? input.run(frame),
    runShort: (frame) => byBlocks(frame) ?? shortRun(input, frame),
  };
}

async function* narrowed(
  blocks: Blocks,
  first: FirstRows,
  keysOf: BlockMaker,
  frame: Frame,
): Blocks {
  const wanted = Number((await evaluateOne(first.count, frame.row, frame)) ?? Infinity);
  if (wanted < 1 || wanted > topRowsMax) return yield* blocks;
  const leading = new LeadingBlocks(first.key, wanted, frame.run.memory);
  const leaders = wanted <= leadersMax ? new Leaders(first.key, wanted) : undefined;
  try {
    for await (const { block, selection } of blocks) {
      const keys = columnAt(await keysOf(block, selection, frame), 0);
      const released = leading.add({ block, selection }, keys);
      yield* released ?? leading.flush();
      if (released !== undefined) continue;
      leaders?.dropByBytes(keys, selection, block.rowCount);
      await leaders?.narrow(keys, selection, frame);
      if (selection.count > 0) yield { block, selection };
    }
    yield* leading.flush();
  } finally {
    leading.close();
  }
}

/** The first values so far of a key that has no ranks. Rows that are equal to the last leader stay, since further keys may put them ahead. */
class Leaders {
  readonly #key: SortKey;
  readonly #count: number;
  readonly #compare: (left: Datum, right: Datum) => number;
  /** In order, and no more than `#count`. */
  #values: Datum[] = [];

  constructor(key: SortKey, count: number) {
    this.#key = key;
    this.#count = count;
    this.#compare = datumOrder(slotKey(key, 0));
  }

  /** Spares `narrow` most of its work, where it can. */
  dropByBytes(keys: Column, selection: Selection, rowCount: number): void {
    const { descending } = this.#key;
    const last = this.#values[this.#count - 1];
    if (last === undefined || keys.kind !== "stored") return;
    const later = selection.copy();
    const block = { rowCount, columns: [keys, fixedColumn(last, rowCount)] };
    if (compareColumns(descending ? "<" : ">", block, later)) selection.remove(later);
  }

  async narrow(keys: Column, selection: Selection, frame: Frame): Promise<void> {
    const compare = this.#compare;
    const { rows } = selection;
    const last = this.#values[this.#count - 1];
    const candidates: Datum[] = [];
    for (let at = 0; at < selection.count; at++) {
      const place = rows[at] ?? 0;
      const value = datumAt(keys, place);
      const pause = frame.pacer.paceAfter(rowTicks + ticksOf(value));
      if (pause !== undefined) await pause;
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
