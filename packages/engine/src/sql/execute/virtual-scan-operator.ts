import type { Expression } from "#sql/bind/expression.ts";
import type { VirtualScanPlan } from "#sql/bind/query-plan.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { batchesOf, filterBatch } from "./operator.ts";
import type { Batch, Compiled, Operator } from "./operator.ts";
import type { WantedValue } from "./statement-run.ts";

/** A column that the filter wants to have one value, which is known before the scan. */
interface Search {
  readonly slot: number;
  readonly value: Compiled;
}

/** Types whose values are equal when they are the same in JavaScript, and can be cast to each other without a change. */
const integerTypes: ReadonlySet<number> = new Set([oids.int2, oids.int4]);
const oidTypes: ReadonlySet<number> = new Set([oids.oid, oids.regclass, oids.regtype]);
const textTypes: ReadonlySet<number> = new Set([oids.text, oids.varchar, oids.name]);

type RowsByValue = ReadonlyMap<Datum, readonly Row[]>;

/** By slot. They last as long as the rows do. */
const indexes = new WeakMap<readonly Row[], Map<number, RowsByValue>>();

/** Reads a catalog relation. Where a statement reads the same rows again, it finds them by the equalities of its filter. */
export class VirtualScanOperator implements Operator {
  readonly #plan: VirtualScanPlan;
  readonly #filter: Compiled | undefined;
  readonly #searches: readonly Search[];

  constructor(plan: VirtualScanPlan, compile: (expression: Expression) => Compiled) {
    this.#plan = plan;
    this.#filter = plan.filter && compile(plan.filter);
    this.#searches = equalitiesOf(plan.filter).map(([slot, value]) => {
      return { slot, value: compile(value) };
    });
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const { run } = frame;
    await run.verifyCatalog();
    const { table } = this.#plan;
    const wanted = this.#searches.map(({ slot, value }) => ({
      slot,
      value: value.evaluate([], frame),
    }));
    const rows =
      (await run.virtualRows.rowsAround(wanted, table, run)) ??
      candidates(await run.virtualRows.rows(table, run), wanted);
    for (const batch of batchesOf(rows)) {
      const kept =
        this.#filter === undefined ? batch : await filterBatch(this.#filter, batch, frame);
      if (kept.length > 0) yield kept;
      const pause = run.pacer.pace();
      if (pause !== undefined) await pause;
    }
  }
}

function candidates(all: readonly Row[], wanted: readonly WantedValue[]): readonly Row[] {
  const bySlot = indexes.get(all);
  if (bySlot === undefined) {
    // For one scan, an index would cost more than it saves.
    indexes.set(all, new Map());
    return all;
  }
  let fewest = all;
  for (const { slot, value } of wanted) {
    const index = bySlot.get(slot) ?? rowsByValue(all, slot);
    bySlot.set(slot, index);
    const found = index.get(value) ?? [];
    if (found.length < fewest.length) fewest = found;
  }
  return fewest;
}

function rowsByValue(rows: readonly Row[], slot: number): RowsByValue {
  const byValue = new Map<Datum, Row[]>();
  for (const row of rows) {
    const value = row[slot] ?? null;
    const same = byValue.get(value);
    if (same === undefined) byValue.set(value, [row]);
    else same.push(row);
  }
  return byValue;
}

function equalitiesOf(filter: Expression | undefined): (readonly [number, Expression])[] {
  if (filter?.kind === "and") return filter.args.flatMap(equalitiesOf);
  if (filter?.kind !== "call" || filter.syntax !== "operator" || filter.fn.name !== "=") return [];
  const [one, other] = filter.args;
  if (one === undefined || other === undefined) return [];
  const types = [integerTypes, oidTypes, textTypes].find(
    (family) => family.has(one.result.type.oid) && family.has(other.result.type.oid),
  );
  if (types === undefined) return [];
  const [left, right] = [withoutCasts(one, types), withoutCasts(other, types)];
  if (left.kind === "column" && isKnown(right)) return [[left.slot, other]];
  return right.kind === "column" && isKnown(left) ? [[right.slot, one]] : [];
}

/** Casts to name and int2 stay, and so do those to a length: they may cut or refuse a value. */
function withoutCasts(expression: Expression, types: ReadonlySet<number>): Expression {
  if (expression.kind !== "call") return expression;
  if (expression.syntax !== "cast" && expression.syntax !== "relabel") return expression;
  const [arg] = expression.args;
  const {
    type: { oid },
    typmod,
  } = expression.result;
  const isHarmless = oid !== oids.name && oid !== oids.int2 && typmod === -1;
  return arg !== undefined && isHarmless && types.has(arg.result.type.oid)
    ? withoutCasts(arg, types)
    : expression;
}

function isKnown({ kind }: Expression): boolean {
  return kind === "outer" || kind === "constant" || kind === "parameter";
}
