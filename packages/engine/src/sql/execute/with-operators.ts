import { assert } from "#base/assert.ts";
import type { Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { batchesOf, batchRowsMax } from "./operator.ts";
import type { Batch, Operator, ShortRun } from "./operator.ts";
import { KeptBatches } from "./spill/kept-batches.ts";

/** The rows of a WITH query while its statement runs. They are read as far as needed, and kept. */
export class CteRows {
  readonly #source: AsyncIterator<Batch>;
  readonly #batches: KeptBatches;
  #isDone = false;
  #reading: Promise<void> | undefined;

  constructor(operator: Operator, frame: Frame) {
    this.#source = operator.run(frame)[Symbol.asyncIterator]();
    this.#batches = new KeptBatches(frame.run);
  }

  async *read(): AsyncGenerator<Batch> {
    for (let at = 0; ; at++) {
      while (at >= this.#batches.count && !this.#isDone) await this.#readOne();
      if (at >= this.#batches.count) return;
      yield this.#batches.at(at);
    }
  }

  /** Runs to the end: a query that changes data does all of it, wanted or not. */
  async finish(): Promise<void> {
    while (!this.#isDone) await this.#readOne();
  }

  async close(): Promise<void> {
    try {
      await this.#source.return?.();
    } finally {
      await this.#batches.close();
    }
  }

  async #readOne(): Promise<void> {
    this.#reading ??= this.#advance();
    await this.#reading;
  }

  async #advance(): Promise<void> {
    const step = await this.#source.next();
    if (step.done === true) this.#isDone = true;
    const spilling = step.done === true ? undefined : this.#batches.add(step.value);
    if (spilling !== undefined) await spilling;
    this.#reading = undefined;
  }
}

/** The rows of the last round of a recursive query. Each round has its own, by which subqueries know to run again. */
export class WorkingRows {
  readonly rows: readonly Row[];

  constructor(rows: readonly Row[]) {
    this.rows = rows;
  }

  async *read(): AsyncGenerator<Batch> {
    yield* batchesOf(this.rows);
  }
}

export type NamedRows = CteRows | WorkingRows;

export interface CteDefinition {
  readonly id: number;
  readonly operator: Operator;
  readonly changesData: boolean;
}

export class WithOperator implements Operator {
  readonly #ctes: readonly CteDefinition[];
  readonly #body: Operator;

  constructor(ctes: readonly CteDefinition[], body: Operator) {
    this.#ctes = ctes;
    this.#body = body;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const opened: { definition: CteDefinition; rows: CteRows }[] = [];
    for (const definition of this.#ctes) {
      const rows = new CteRows(definition.operator, frame);
      frame.setNamedRows(definition.id, rows);
      if (definition.changesData) frame.run.writes.hasSeveralWriters = true;
      opened.push({ definition, rows });
    }
    try {
      yield* this.#body.run(frame);
      // PostgreSQL's order: it decides which of two changes of a row takes place.
      for (const { definition, rows } of opened.toReversed()) {
        if (definition.changesData) await rows.finish();
      }
    } finally {
      for (const { rows } of opened) await rows.close();
    }
  }
}

export class CteScanOperator implements Operator {
  readonly #id: number;
  readonly #name: string;

  constructor(id: number, name: string) {
    this.#id = id;
    this.#name = name;
  }

  run(frame: Frame): AsyncIterable<Batch> {
    return this.#find(frame).read();
  }

  runShort(frame: Frame): ShortRun {
    const named = this.#find(frame);
    const isShort = named instanceof WorkingRows && named.rows.length <= batchRowsMax;
    return isShort ? named.rows : named.read();
  }

  #find(frame: Frame): NamedRows {
    const rows = frame.findNamedRows(this.#id);
    assert(rows !== undefined, `WITH query ${this.#name} is not open`);
    return rows;
  }
}
