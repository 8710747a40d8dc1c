import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import type { MemoryAccount } from "#sql/execute/memory-account.ts";
import type { NamedKey } from "#sql/execute/statement-writes.ts";
import type { EncodedRow } from "#sql/execute/table-writer.ts";
import type { DeferrableKey, Reference, TableReferences } from "./reference.ts";

/** Rows of the child have got these values: the parent must have them. */
export interface ChildEvent {
  readonly kind: "child";
  readonly reference: Reference;
  readonly values: Row;
  /** Undefined: no row of the parent can have the values. */
  readonly parentKey: NamedKey | undefined;
  /** MATCH FULL, and only some of the values are null. */
  readonly isMixed: boolean;
  /** Primary keys of those rows, which may be gone, or changed, by the time of the check. */
  readonly rowKeys: Uint8Array[];
  /** There are more of them than `rowKeys` has. */
  hasOtherRows: boolean;
}

/** The parent no longer has these values, unless another row has them now. */
export interface ParentEvent {
  readonly kind: "parent";
  readonly reference: Reference;
  readonly values: Row;
  readonly parentKey: NamedKey;
  /** What an UPDATE has made of them; undefined: the row is deleted. */
  readonly after: Row | undefined;
}

/** A row has got these values in a UNIQUE constraint that is looked at afterwards. None of them is null. */
export interface UniqueEvent {
  readonly kind: "unique";
  readonly table: TableDescriptor;
  readonly index: IndexDescriptor;
  readonly values: Row;
  readonly row: Row;
}

export type ReferenceEvent = ChildEvent | ParentEvent;
export type KeyEvent = ReferenceEvent | UniqueEvent;

/** Memory of an event besides its key. */
const eventBytes = 400;
/** Keys of further rows that are noted for events that have one. A load has millions. */
const moreRowKeysMax = 100_000;

/**
 * What a statement has done to rows that foreign keys speak of, in the order in which PostgreSQL's triggers would look at
 * it: row by row, and for each row first the keys that refer to it. Rows that refer to the same parent are one event.
 */
export class KeyChanges {
  readonly #context: EvalContext;
  readonly #memory: MemoryAccount;
  #events: KeyEvent[] = [];
  #moreRowKeys = 0;
  readonly #byParentKey = new Map<Reference, Map<string, ChildEvent>>();

  constructor(context: EvalContext, memory: MemoryAccount) {
    this.#context = context;
    this.#memory = memory;
  }

  get isEmpty(): boolean {
    return this.#events.length === 0;
  }

  /** The events so far; later ones are on their own. */
  take(): readonly KeyEvent[] {
    const events = this.#events;
    this.#events = [];
    this.#byParentKey.clear();
    return events;
  }

  of(references: TableReferences): TableChanges {
    return new TableChanges(this, references);
  }

  childHas(reference: Reference, row: EncodedRow, isSent = false): void {
    const values = valuesAt(row.row, reference.childSlots);
    const nulls = values.filter((value) => value === null).length;
    const isMixed = reference.key.match === "full" && nulls > 0 && nulls < values.length;
    if (nulls > 0 && !isMixed) return;
    const parentKey = isMixed ? undefined : reference.parentKey(values, this.#context);
    const name = parentKey?.name ?? "";
    let byName = this.#byParentKey.get(reference);
    if (byName === undefined) {
      byName = new Map();
      this.#byParentKey.set(reference, byName);
    }
    const event = parentKey === undefined ? undefined : byName.get(name);
    if (event !== undefined) {
      if (!isSent && this.#moreRowKeys++ < moreRowKeysMax) event.rowKeys.push(row.primary.key);
      else event.hasOtherRows = true;
      return;
    }
    this.#memory.grow(eventBytes + name.length * 2);
    const added: ChildEvent = {
      kind: "child",
      reference,
      values,
      parentKey,
      isMixed,
      rowKeys: [row.primary.key],
      hasOtherRows: false,
    };
    if (parentKey !== undefined) byName.set(name, added);
    this.#events.push(added);
  }

  mayRepeat({ table, index, slots }: DeferrableKey, { row }: EncodedRow): void {
    const values = valuesAt(row, slots);
    if (values.includes(null) && index.nullsNotDistinct !== true) return;
    this.#memory.grow(eventBytes);
    this.#events.push({ kind: "unique", table, index, values, row });
  }

  parentLost(reference: Reference, before: Row, after: Row | undefined): void {
    const values = valuesAt(before, reference.parentSlots);
    if (values.includes(null)) return;
    const parentKey = reference.keyOfParent(values);
    const valuesAfter = after && valuesAt(after, reference.parentSlots);
    if (valuesAfter !== undefined && reference.keyOfParent(valuesAfter).name === parentKey.name) {
      // A citext in other letters is the same key, and a cascade still copies it.
      const isRespelt = values.some(
        (value, at) => typeof value === "string" && value !== valuesAfter[at],
      );
      if (!isRespelt || reference.key.onUpdate !== "cascade") return;
    }
    this.#memory.grow(eventBytes + parentKey.name.length * 2);
    this.#events.push({ kind: "parent", reference, values, parentKey, after: valuesAfter });
  }
}

/** Takes down the changes of one table's rows. */
export class TableChanges {
  readonly #changes: KeyChanges;
  readonly #references: TableReferences;

  constructor(changes: KeyChanges, references: TableReferences) {
    this.#changes = changes;
    this.#references = references;
  }

  /** `isSent`: the row has left for its range, so nothing can take it back but the end of the transaction. */
  inserted(row: EncodedRow, isSent = false): void {
    for (const reference of this.#references.outgoing) {
      this.#changes.childHas(reference, row, isSent);
    }
    for (const key of this.#references.deferrableKeys) this.#changes.mayRepeat(key, row);
  }

  updated(before: EncodedRow, after: EncodedRow): void {
    const { incoming, outgoing, deferrableKeys } = this.#references;
    for (const key of deferrableKeys) {
      if (differs(before.row, after.row, key.slots)) this.#changes.mayRepeat(key, after);
    }
    for (const reference of incoming) {
      if (!differs(before.row, after.row, reference.parentSlots)) continue;
      this.#changes.parentLost(reference, before.row, after.row);
    }
    // A deferred check looks for the row where it was inserted.
    const isMoved = before.primary.name !== after.primary.name;
    for (const reference of outgoing) {
      const isOpen = isMoved && reference.key.deferrable;
      if (isOpen || differs(before.row, after.row, reference.childSlots)) {
        this.#changes.childHas(reference, after);
      }
    }
  }

  removed({ row }: EncodedRow): void {
    for (const reference of this.#references.incoming) {
      this.#changes.parentLost(reference, row, undefined);
    }
  }
}

function valuesAt(row: Row, slots: readonly number[]): Row {
  return slots.map((slot) => row[slot] ?? null);
}

/** Whether any of the values may be another: unchanged ones are the same objects. */
function differs(before: Row, after: Row, slots: readonly number[]): boolean {
  return slots.some((slot) => before[slot] !== after[slot]);
}
