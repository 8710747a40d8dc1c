import { andThen, type Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { isOfRowAlone } from "#sql/bind/expression-walk.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { AggregatePlan } from "#sql/bind/query-plan.ts";
import type { Blocks, SelectedRows } from "#sql/execute/columns/block.ts";
import {
  compileBlockMaker,
  type BlockMaker,
} from "#sql/execute/columns/compute/compile-columns.ts";
import type { Frame } from "#sql/execute/frame.ts";
import {
  keyed,
  RowMaker,
  type Batch,
  type Compiled,
  type Operator,
  type ShortRun,
} from "#sql/execute/operator.ts";
import { slotOrder, type SlotOrder } from "#sql/execute/row-order.ts";
import { RowKey } from "#sql/execute/row-table.ts";
import { isHeavy } from "#sql/execute/row-work.ts";
import { isAtHand, nowOrLater, shortRun } from "#sql/execute/short-run.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { compileAggregate, type CompiledAggregate } from "./compiled-aggregate.ts";
import { Grouping, type GroupingSet } from "./grouping.ts";
import { RunningAggregate } from "./running-aggregate.ts";

/** Each set that spills has a file and buffers of its own; the groups of a larger CUBE stay in memory. */
const spillingSetsMax = 16;

/** For blocks, each set has a cache, and one more for each aggregate with DISTINCT. No account counts them. */
const cachesMax = 12;

type Input = AsyncIterable<Batch | SelectedRows>;

/** GROUP BY and aggregates, by the hash of their keys. */
export class AggregateOperator implements Operator {
  readonly #input: Operator;
  readonly #groups: RowMaker;
  /** Undefined if the input has to come in rows. */
  readonly #blockKeys: BlockMaker | undefined;
  readonly #sets: readonly GroupingSet[];
  /** Undefined if there are groups, or an aggregate has DISTINCT or ORDER BY. */
  readonly #plainAggregates: readonly CompiledAggregate[] | undefined;
  /** Compares rows of keys by the one in whose order the input comes. */
  readonly #presorted: SlotOrder | undefined;

  constructor(plan: AggregatePlan, input: Operator, compile: (expression: Expression) => Compiled) {
    const { groups, groupingSets = [[...groups.keys()]], groupingCalls, aggregates } = plan;
    const slot = plan.presortedGroup;
    const typeOid = groups[slot ?? -1]?.result.type.oid;
    this.#presorted =
      slot === undefined || typeOid === undefined
        ? undefined
        : slotOrder([{ slot, typeOid, descending: false, nullsFirst: false }]);
    this.#input = input;
    this.#groups = new RowMaker(groups.map(compile));
    const cacheCount =
      groupingSets.length * (1 + aggregates.filter((call) => call.distinct).length);
    const takesBlocks =
      cacheCount <= cachesMax && !isHeavy(this.#groups) && groups.every(isOfRowAlone);
    this.#blockKeys = takesBlocks ? compileBlockMaker(groups, compile) : undefined;
    const decidingCount = plan.groupingSets === undefined ? plan.dependentFrom : undefined;
    const shared = {
      key: new RowKey(
        groups.map(({ result }) => result.type.oid),
        decidingCount,
      ),
      groupSlots: groups.map((group) => (group.kind === "column" ? group.slot : undefined)),
      aggregates: aggregates.map((call) => compileAggregate(call, compile)),
    };
    const isPlain =
      groups.length === 0 &&
      plan.groupingSets === undefined &&
      aggregates.every(({ distinct, orderBy }) => !distinct && orderBy.length === 0);
    this.#plainAggregates = isPlain ? shared.aggregates : undefined;
    this.#sets = groupingSets.map((set) => ({
      columns: groups.map((_, at) => set.includes(at)),
      ...shared,
      decidingColumns: set.slice(0, decidingCount),
      groupingBits: groupingCalls.map((call) =>
        call.reduce((bits, at) => bits * 2 + (set.includes(at) ? 0 : 1), 0),
      ),
      maySpill: set.length > 0 && groupingSets.length <= spillingSetsMax,
    }));
  }

  run(frame: Frame): AsyncGenerator<Batch> {
    const [set] = this.#sets;
    return this.#presorted === undefined || set === undefined
      ? this.#whole(this.#blocks(frame) ?? this.#input.run(frame), frame)
      : this.#inOrder(set, this.#presorted, frame);
  }

  runShort(frame: Frame): ShortRun {
    const aggregates = this.#plainAggregates;
    if (aggregates === undefined) return this.run(frame);
    const blocks = this.#blocks(frame);
    if (blocks !== undefined) return this.#whole(blocks, frame);
    const input = shortRun(this.#input, frame);
    if (!isAtHand(input)) return this.#whole(input, frame);
    const running = aggregates.map((one) => new RunningAggregate(one, frame, false));
    return nowOrLater(aggregateAll(running, input));
  }

  #blocks(frame: Frame): Blocks | undefined {
    return this.#blockKeys && this.#input.runBlocks?.(frame);
  }

  /**
   * Gives the groups of a value once the next value begins. Groups that spill come out in no order, so only those of a single
   * value may: the values that begin and end within a batch stay in memory.
   */
  async *#inOrder(set: GroupingSet, { compare }: SlotOrder, frame: Frame): AsyncGenerator<Batch> {
    let grouping = new Grouping(set, frame);
    let previous: Row | undefined;
    try {
      for await (const { rows, keys } of keyed(this.#input.run(frame), this.#groups, frame)) {
        const [first, last] = [previous ?? keys[0], keys.at(-1)];
        if (first === undefined || last === undefined) continue;
        previous = last;
        const part = (from: number, to?: number): { rows: Batch; keys: Batch } => ({
          rows: rows.slice(from, to),
          keys: keys.slice(from, to),
        });
        const firstEnd = keys.findIndex((key) => compare(key, first) !== 0);
        if (firstEnd === -1) {
          await grouping.add({ rows, keys });
          continue;
        }
        const lastStart = keys.findLastIndex((key) => compare(key, last) !== 0) + 1;
        await grouping.add(part(0, firstEnd));
        for (const [next, rest] of [
          [{ ...set, maySpill: false }, part(firstEnd, lastStart)],
          [set, part(lastStart)],
        ] as const) {
          yield* grouping.results();
          await grouping.close();
          grouping = new Grouping(next, frame);
          await grouping.add(rest);
        }
      }
      yield* grouping.results();
    } finally {
      await grouping.close();
    }
  }

  async *#whole(input: Input, frame: Frame): AsyncGenerator<Batch> {
    const groupings = this.#sets.map((set) => new Grouping(set, frame));
    try {
      await this.#fill(groupings, input, frame);
      for (const grouping of groupings) yield* grouping.results();
    } finally {
      for (const grouping of groupings) await grouping.close();
    }
  }

  async #fill(groupings: readonly Grouping[], input: Input, frame: Frame): Promise<void> {
    for await (const part of input) {
      if ("block" in part) {
        assert(this.#blockKeys !== undefined, "blocks come that nobody has asked for");
        const keys = await this.#blockKeys(part.block, part.selection, frame);
        for (const grouping of groupings) await grouping.addBlock(part, keys);
      } else if (this.#groups.width === 0) {
        for (const grouping of groupings) await grouping.add({ rows: part, keys: [] });
      } else {
        for await (const some of this.#groups.keyed(part, frame)) {
          for (const grouping of groupings) await grouping.add(some);
        }
      }
    }
  }
}

/** Gives the one row of plain aggregates. `results` has those of the first ones. */
function aggregateAll(
  aggregates: readonly RunningAggregate[],
  rows: readonly Row[],
  results: Datum[] = [],
): Eventual<Batch> {
  const groups = rows.map(() => 0);
  for (const aggregate of aggregates.slice(results.length)) {
    aggregate.addGroup();
    const result = andThen(aggregate.add(rows, groups), () => aggregate.result(0, []));
    if (result instanceof Promise)
      return result.then((value) => aggregateAll(aggregates, rows, [...results, value]));
    results.push(result);
  }
  // Until here their arguments have stood for the results, which all lie in memory together.
  for (const aggregate of aggregates) aggregate.releaseArguments();
  return [results];
}
