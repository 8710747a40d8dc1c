import type { KeyValue } from "#kv/api.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import type { Frame } from "./frame.ts";
import { evaluateOne, type Compiled } from "./operator.ts";
import { tableCodec, type RowDecoder } from "./row-codec.ts";

/** A scan's filter over stored rows, of which it decodes only the columns that it reads. */
export class RowSieve {
  readonly #decoder: RowDecoder;
  readonly #filter: Compiled;

  private constructor(decoder: RowDecoder, filter: Compiled) {
    this.#decoder = decoder;
    this.#filter = filter;
  }

  /** Undefined where the filter reads most of the scan's columns. It has no subqueries. */
  static of(
    { table, columnIds, filter }: ScanPlan,
    compile: (expression: Expression) => Compiled,
  ): RowSieve | undefined {
    if (filter === undefined) return undefined;
    const slots: number[] = [];
    const narrow = mapColumns(filter, ({ slot, expression }) => {
      const place = slots.includes(slot) ? slots.indexOf(slot) : slots.push(slot) - 1;
      return expression.kind === "column" ? { ...expression, slot: place } : undefined;
    });
    if (2 * slots.length > columnIds.length) return undefined;
    const decoder = tableCodec(table).decoder(slots.map((slot) => columnIds[slot] ?? 0));
    return new RowSieve(decoder, compile(narrow));
  }

  async passing(rows: readonly KeyValue[], frame: Frame): Promise<readonly KeyValue[]> {
    const kept: KeyValue[] = [];
    for (const row of rows) {
      const passes = evaluateOne(this.#filter, this.#decoder.decode(row.key, row.value), frame);
      if ((passes instanceof Promise ? await passes : passes) === true) kept.push(row);
    }
    return kept;
  }
}
