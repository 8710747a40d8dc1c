import { assert } from "#base/assert.ts";
import type { SpillFile, SpillSpace } from "#runtime/spill-space.ts";
import type { Pacer } from "#sql/execute/pacer.ts";
import { SpilledRows } from "#sql/execute/spill/spilled-rows.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { readSpilledRow } from "#sql/types/spilled-datum.ts";
import type { KeyEvent } from "./key-changes.ts";

/**
 * A queue of events in a temporary file, piece by piece. Each is stored as a row: the place of its sample, its values, and what
 * its kind has besides.
 */
export class SpilledEvents {
  /** One for each kind and constraint that it has had. */
  readonly samples: KeyEvent[] = [];
  readonly #file: SpillFile;
  readonly #pieces: SpilledRows[] = [];

  private constructor(file: SpillFile) {
    this.#file = file;
  }

  static async open(space: SpillSpace): Promise<SpilledEvents> {
    return new SpilledEvents(await space.createFile());
  }

  get isEmpty(): boolean {
    return this.#pieces.length === 0;
  }

  async add(events: readonly KeyEvent[], pacer: Pacer): Promise<void> {
    const piece = new SpilledRows();
    for (const event of events) {
      if (!piece.add([this.#placeOf(event), ...event.values, ...restOf(event)])) continue;
      piece.endBlock();
      await piece.moveTo(this.#file);
      await pacer.pace();
    }
    piece.endBlock(true);
    await piece.moveTo(this.#file);
    this.#pieces.push(piece);
  }

  /** The oldest piece. */
  async take(context: EvalContext, pacer: Pacer): Promise<KeyEvent[]> {
    const piece = this.#pieces.shift();
    const events: KeyEvent[] = [];
    for (let at = 0; ; at++) {
      const reader = await piece?.readBlock(at);
      if (reader === undefined) return events;
      while (!reader.isAtEnd) events.push(this.#eventOf(readSpilledRow(reader), context));
      await pacer.pace();
    }
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  #placeOf(event: KeyEvent): number {
    const isAlike = (other: KeyEvent) =>
      other.kind === event.kind && constraintOf(other) === constraintOf(event);
    const place = this.samples.findIndex(isAlike);
    return place === -1 ? this.samples.push(event) - 1 : place;
  }

  #eventOf(row: Row, context: EvalContext): KeyEvent {
    const sample = this.samples[Number(row[0])];
    assert(sample !== undefined, "an event has no sample");
    const values = row.slice(1, 1 + sample.values.length);
    const rest = row.slice(1 + sample.values.length);
    if (sample.kind === "unique") return { ...sample, values, row: rest };
    const { reference } = sample;
    if (sample.kind === "parent") {
      const after = rest.length === 0 ? undefined : rest;
      return { kind: "parent", reference, values, parentKey: reference.keyOfParent(values), after };
    }
    const [isMixed, hasOtherRows, rowKey] = rest;
    assert(rowKey instanceof Uint8Array, "an event of a child has a row");
    return {
      kind: "child",
      reference,
      values,
      parentKey: isMixed === true ? undefined : reference.parentKey(values, context),
      isMixed: isMixed === true,
      rowKeys: [rowKey],
      hasOtherRows: hasOtherRows === true,
    };
  }
}

function constraintOf(event: KeyEvent): object {
  return event.kind === "unique" ? event.index : event.reference;
}

function restOf(event: KeyEvent): readonly Datum[] {
  if (event.kind === "unique") return event.row;
  if (event.kind === "parent") return event.after ?? [];
  const { isMixed, hasOtherRows, rowKeys } = event;
  return [isMixed, hasOtherRows || rowKeys.length > 1, rowKeys[0] ?? null];
}
