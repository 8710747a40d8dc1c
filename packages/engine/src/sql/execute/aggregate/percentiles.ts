import type { AggregateCall, Expression } from "#sql/bind/expression.ts";
import { columnAt, type SelectedRows } from "#sql/execute/columns/block.ts";
import { compileBlockMaker, fitsBlock } from "#sql/execute/columns/compute/compile-columns.ts";
import type { BlockMaker, Compile } from "#sql/execute/columns/compute/compile-columns.ts";
import { scaledNumbers } from "#sql/execute/columns/compute/scaled-numbers.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { KeptBytes } from "#sql/execute/kept-bytes.ts";
import { batchesOf, type Batch } from "#sql/execute/operator.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { SqlArray, type Row } from "#sql/types/datum.ts";
import { RankedNumbers } from "./ranked-numbers.ts";

const numberTypes: readonly number[] = [oids.int2, oids.int4, oids.float4, oids.float8];
const bytes = { ofValue: 12, ofGroup: 400 } as const;
/** The sorter that takes over needs room, too. */
const memoryShareMax = 0.25;

/** Each is searched for without a pause. */
const fractionsMax = 128;

/** Makes the values of a few percentiles of numbers. Undefined for any other aggregate. */
export function compilePercentile(
  { fn, args: [fractions], orderBy, filter }: AggregateCall,
  compile: Compile,
): BlockMaker | undefined {
  const value = orderBy[0]?.expression;
  const areFew = fractions !== undefined && countOf(fractions) <= fractionsMax;
  if (!fn.name.startsWith("percentile_") || !areFew || value === undefined || filter !== undefined)
    return undefined;
  return numberTypes.includes(value.result.type.oid) && fitsBlock(value)
    ? compileBlockMaker([value], compile)
    : undefined;
}

/** How many values it has, or has in its array. Infinity if that does not show. */
function countOf(expression: Expression): number {
  if (expression.result.type.elementOid === 0) return 1;
  if (expression.kind === "array")
    return expression.items.reduce((sum, item) => sum + countOf(item), 0);
  if (expression.kind === "constant") {
    return expression.value instanceof SqlArray ? expression.value.items.length : 0;
  }
  const [inner] = expression.kind === "call" && expression.syntax === "cast" ? expression.args : [];
  return inner === undefined || inner.result.type.elementOid === 0 ? Infinity : countOf(inner);
}

/** The values of such a percentile in all groups of a run, as long as memory holds them. */
export class Percentiles {
  readonly memory: KeptBytes;
  readonly #valuesOf: BlockMaker;
  readonly #frame: Frame;
  readonly #groups: (RankedNumbers | undefined)[] = [];

  constructor(valuesOf: BlockMaker, frame: Frame) {
    this.#valuesOf = valuesOf;
    this.#frame = frame;
    this.memory = new KeptBytes(frame.run, memoryShareMax);
  }

  /** False, with nothing added, if memory is short or a value is NaN. */
  async add({ block, selection: all }: SelectedRows, groupOf: Uint32Array): Promise<boolean> {
    const { memory, pacer } = this.#frame.run;
    const hasRoom = all.count * bytes.ofGroup < (memory.bytesMax - memory.bytes) * memoryShareMax;
    if (!hasRoom || this.memory.spillSpace() !== undefined) return false;
    const column = columnAt(await this.#valuesOf(block, all, this.#frame), 0);
    const numbers = scaledNumbers(column, all, block.rowCount);
    if (numbers === undefined || numbers.values.includes(NaN)) return false;
    const selection = all.copy();
    if (numbers.nulls !== undefined) selection.keepWhere(numbers.nulls, "zero");
    this.memory.grow(selection.count * bytes.ofValue);
    for (let at = 0; at < selection.count; at++) {
      const place = selection.rows[at] ?? 0;
      const ranked = (this.#groups[groupOf[place] ?? 0] ??= this.#newGroup());
      if (ranked.add(numbers.values[place] ?? 0)) await pacer.pace();
    }
    return true;
  }

  rowsOf(group: number, descending: boolean): { readonly count: number; row(at: number): Row } {
    const ranked = this.#groups[group] ?? new RankedNumbers();
    const { count } = ranked;
    return { count, row: (at) => [ranked.at(descending ? count - 1 - at : at)] };
  }

  /** As `CompiledAggregate` has them. */
  *entries(): Iterable<Batch> {
    for (const [group, ranked] of this.#groups.entries()) {
      for (const run of ranked?.runs() ?? [])
        yield* batchesOf(Array.from(run, (value) => [group, value]));
    }
  }

  #newGroup(): RankedNumbers {
    this.memory.grow(bytes.ofGroup);
    return new RankedNumbers();
  }
}
