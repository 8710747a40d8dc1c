import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { KvTransaction } from "#kv/api.ts";
import { isWantOfRoom, type SpillSpace } from "#runtime/spill-space.ts";
import type { Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import type { MemoryAccount } from "#sql/execute/memory-account.ts";
import type { Pacer } from "#sql/execute/pacer.ts";
import type { NamedKey } from "#sql/execute/statement-writes.ts";
import type { EncodedRow } from "#sql/execute/table-writer.ts";
import type { DeferrableKey, Reference, TableReferences } from "./reference.ts";
import { SpilledEvents } from "./spilled-events.ts";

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

/** The parent no longer has these values, unless another row has them now, or this one in another spelling. */
export interface ParentEvent {
  readonly kind: "parent";
  readonly reference: Reference;
  readonly values: Row;
  readonly parentKey: NamedKey;
  /** What an UPDATE has made of them; undefined: the row is deleted. */
  readonly after: Row | undefined;
}

/** Whether the row has only got another spelling of its key. */
export function keepsKey({ reference, parentKey, after }: ParentEvent): boolean {
  return after !== undefined && reference.keyOfParent(after).name === parentKey.name;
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
export const eventBytes = 400;
/** Of the statement's memory. More events than that wait on disk. */
const shareMax = 1 / 8;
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
  /** What they count for in the statement's memory, and those that were taken last. */
  #bytes = 0;
  #takenBytes = 0;
  /** Events from before those above. */
  #spilled: SpilledEvents | undefined;
  #maySpill = true;
  #moreRowKeys = 0;
  readonly #byParentKey = new Map<Reference, Map<string, ChildEvent>>();

  constructor(context: EvalContext, memory: MemoryAccount) {
    this.#context = context;
    this.#memory = memory;
  }

  get isEmpty(): boolean {
    return this.#events.length === 0 && !this.hasSpilled;
  }

  get hasSpilled(): boolean {
    return this.#spilled?.isEmpty === false;
  }

  /** The events in memory, and a sample of each kind of the others. */
  get known(): readonly KeyEvent[] {
    return this.#spilled === undefined ? this.#events : [...this.#spilled.samples, ...this.#events];
  }

  /** The events so far, or the first of very many; later ones are on their own. Those of the last call no longer count as memory. */
  async take(pacer: Pacer): Promise<readonly KeyEvent[]> {
    this.#memory.shrink(this.#takenBytes);
    this.#takenBytes = 0;
    if (this.#spilled?.isEmpty !== false) {
      const events = this.#events;
      this.#takenBytes = this.forget();
      return events;
    }
    const events = await this.#spilled.take(this.#context, pacer);
    this.#memory.grow((this.#takenBytes = events.length * eventBytes));
    return events;
  }

  /** Drops the events in memory, and returns what they count for. */
  forget(): number {
    const bytes = this.#bytes;
    this.#events = [];
    this.#bytes = 0;
    this.#byParentKey.clear();
    return bytes;
  }

  /** Call it between batches of rows. Returns undefined while the events may stay in memory. */
  makeRoom(space: SpillSpace | undefined, pacer: Pacer): Promise<void> | undefined {
    const isDue = this.#maySpill && this.#bytes >= this.#memory.bytesMax * shareMax;
    return isDue && space?.isOpen === true ? this.#spill(space, pacer) : undefined;
  }

  async #spill(space: SpillSpace, pacer: Pacer): Promise<void> {
    try {
      this.#spilled ??= await SpilledEvents.open(space);
      await this.#spilled.add(this.#events, pacer);
      this.#memory.shrink(this.forget());
    } catch (error) {
      if (!isWantOfRoom(error)) throw error;
      this.#maySpill = false;
    }
  }

  /** The statement is over. A file that cannot be removed now goes at the node's next start. */
  close(): void {
    this.#spilled?.close().catch(() => undefined);
  }

  of(references: TableReferences, transaction: KvTransaction): TableChanges {
    return new TableChanges(this, references, transaction);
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
    this.#grow(eventBytes + name.length * 2);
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
    this.#grow(eventBytes);
    this.#events.push({ kind: "unique", table, index, values, row });
  }

  parentLost(reference: Reference, before: Row, after: Row | undefined): void {
    const values = valuesAt(before, reference.parentSlots);
    if (values.includes(null)) return;
    const parentKey = reference.keyOfParent(values);
    const valuesAfter = after && valuesAt(after, reference.parentSlots);
    if (valuesAfter !== undefined && reference.keyOfParent(valuesAfter).name === parentKey.name) {
      // As in PostgreSQL, another spelling of the same key is a change for all but NO ACTION.
      if (reference.key.onUpdate === "noAction") return;
      if (!reference.isRespelt(values, valuesAfter, this.#context)) return;
    }
    this.#grow(eventBytes + parentKey.name.length * 2);
    this.#events.push({ kind: "parent", reference, values, parentKey, after: valuesAfter });
  }

  #grow(bytes: number): void {
    this.#bytes += bytes;
    this.#memory.grow(bytes);
  }
}

/** Takes down the changes of one table's rows. */
export class TableChanges {
  readonly #changes: KeyChanges;
  readonly #references: TableReferences;
  readonly #transaction: KvTransaction;

  constructor(changes: KeyChanges, references: TableReferences, transaction: KvTransaction) {
    this.#changes = changes;
    this.#references = references;
    this.#transaction = transaction;
  }

  /** Otherwise `inserted` does nothing. */
  get watchesInserts(): boolean {
    return this.#references.outgoing.length + this.#references.deferrableKeys.length > 0;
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
    // A check looks for its row by the primary key. One may still be due for any row that the transaction has written: it is deferred, or
    // comes after the action that moves the row.
    const mayEscapeCheck =
      outgoing.length > 0 &&
      before.primary.name !== after.primary.name &&
      this.#transaction.ownWrite(before.primary.key) !== undefined;
    for (const reference of outgoing) {
      if (mayEscapeCheck || differs(before.row, after.row, reference.childSlots)) {
        this.#changes.childHas(reference, after);
      }
    }
  }

  removed(row: Row): void {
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
  return slots.some((slot) => !Object.is(before[slot], after[slot]));
}
