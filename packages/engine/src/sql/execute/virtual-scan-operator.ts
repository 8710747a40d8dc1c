import type { Expression } from "#sql/bind/expression.ts";
import type { VirtualScanPlan } from "#sql/bind/query-plan.ts";
import { searchesOf } from "#sql/plan/catalog-searches.ts";
import { SqlArray, type Datum, type Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { batchesOf, filterBatch } from "./operator.ts";
import type { Batch, Compiled, Operator } from "./operator.ts";
import type { WantedValues } from "./statement-run.ts";

interface Search {
  readonly slot: number;
  readonly sources: readonly Compiled[];
}

/** Of one array. */
const valuesMax = 1_000;

type PlacesByValue = ReadonlyMap<Datum, readonly number[]>;

/** By slot. They last as long as the rows do. */
const indexes = new WeakMap<readonly Row[], Map<number, PlacesByValue>>();

/** Reads a catalog relation. Where a statement reads the same rows again, it finds them by the values that its filter names. */
export class VirtualScanOperator implements Operator {
  readonly #plan: VirtualScanPlan;
  readonly #filter: Compiled | undefined;
  readonly #searches: readonly Search[];

  constructor(plan: VirtualScanPlan, compile: (expression: Expression) => Compiled) {
    this.#plan = plan;
    this.#filter = plan.filter && compile(plan.filter);
    this.#searches = searchesOf(plan.filter).map(({ slot, sources }) => ({
      slot,
      sources: sources.map((source) => compile(source)),
    }));
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const { run } = frame;
    await run.verifyCatalog();
    const { table } = this.#plan;
    const wanted = this.#searches.flatMap((search) => {
      const values = valuesOf(search, frame);
      return values === undefined ? [] : [{ slot: search.slot, values }];
    });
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

function candidates(all: readonly Row[], wanted: readonly WantedValues[]): readonly Row[] {
  const bySlot = indexes.get(all);
  if (bySlot === undefined) {
    // For one scan, an index would cost more than it saves.
    indexes.set(all, new Map());
    return all;
  }
  let fewest: readonly number[] | undefined;
  for (const { slot, values } of wanted) {
    const index = bySlot.getOrInsertComputed(slot, () => placesByValue(all, slot));
    const found = placesOf(index, values);
    if (found.length < (fewest ?? all).length) fewest = found;
  }
  return fewest?.map((place) => all[place] ?? []) ?? all;
}

/** In ascending order. */
function placesOf(index: PlacesByValue, values: readonly Datum[]): readonly number[] {
  if (values.length === 1) return index.get(values[0] ?? null) ?? [];
  return values.flatMap((value) => index.get(value) ?? []).sort((one, other) => one - other);
}

function placesByValue(rows: readonly Row[], slot: number): PlacesByValue {
  const byValue = new Map<Datum, number[]>();
  for (const [place, row] of rows.entries()) {
    const value = row[slot] ?? null;
    const same = byValue.get(value);
    if (same === undefined) byValue.set(value, [place]);
    else same.push(place);
  }
  return byValue;
}

/** Each once, and without null, which equals nothing. Undefined where a search for so many would not pay. */
function valuesOf({ sources }: Search, frame: Frame): readonly Datum[] | undefined {
  const values = new Set<Datum>();
  for (const source of sources) {
    const value = source.evaluate([], frame);
    if (!(value instanceof SqlArray)) values.add(value);
    else if (value.itemCount > valuesMax) return undefined;
    else for (const item of value.items) values.add(item);
  }
  values.delete(null);
  return [...values];
}
