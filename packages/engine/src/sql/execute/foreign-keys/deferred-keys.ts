import { stepLength, type Steps } from "#base/steps.ts";
import type { ForeignKeyDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { EvalContext } from "#sql/types/function.ts";
import type { KeyEvent, UniqueEvent } from "./key-changes.ts";
import { Reference } from "./reference.ts";

/** What constraints of all kinds say about when they are looked at. */
type Deferrable = Pick<ForeignKeyDescriptor, "oid" | "deferrable" | "initiallyDeferred">;

function constraintOf(event: KeyEvent): Deferrable {
  if (event.kind !== "unique") return event.reference.key;
  const { constraintOid: oid, deferrable } = event.index;
  return { oid, deferrable: true, initiallyDeferred: deferrable?.initiallyDeferred === true };
}

/** The state of a moment, for ROLLBACK TO SAVEPOINT. */
export interface DeferredMark {
  readonly events: KeyEvent[];
  readonly count: number;
  readonly all: boolean | undefined;
  readonly modes: ReadonlyMap<number, boolean>;
}

/**
 * The checks of foreign keys and unique constraints that a transaction has put off until it commits, and what SET
 * CONSTRAINTS has said. An array of events only grows, and is replaced when some are taken out, so that a mark is the array
 * and its length.
 */
export class DeferredKeys {
  #events: KeyEvent[] = [];
  /** Of SET CONSTRAINTS ALL; undefined: as each constraint says. */
  #all: boolean | undefined;
  /** Of SET CONSTRAINTS with names, by oid. */
  #modes: ReadonlyMap<number, boolean> = new Map();

  get isEmpty(): boolean {
    return this.#events.length === 0;
  }

  isDeferred(event: KeyEvent): boolean {
    const { oid, deferrable, initiallyDeferred } = constraintOf(event);
    return deferrable && (this.#modes.get(oid) ?? this.#all ?? initiallyDeferred);
  }

  putOff(events: readonly KeyEvent[]): void {
    for (const event of events) this.#events.push(event);
  }

  set(constraints: readonly number[] | undefined, deferred: boolean): void {
    if (constraints === undefined) {
      this.#all = deferred;
      this.#modes = new Map();
    } else {
      this.#modes = new Map([
        ...this.#modes,
        ...constraints.map((oid): [number, boolean] => [oid, deferred]),
      ]);
    }
  }

  /** Takes out what is not to wait any longer, or everything. */
  takeDue(isCommit: boolean): readonly KeyEvent[] {
    const isDue = (event: KeyEvent) => isCommit || !this.isDeferred(event);
    const due = this.#events.filter(isDue);
    if (due.length > 0) this.#events = this.#events.filter((event) => !isDue(event));
    return due;
  }

  /** Takes out what UNIQUE constraints of the table have put off. */
  takeUnique(tableId: number): readonly UniqueEvent[] {
    const taken: UniqueEvent[] = [];
    const left = this.#events.filter((event) => {
      if (event.kind !== "unique" || event.table.id !== tableId) return true;
      taken.push(event);
      return false;
    });
    if (taken.length > 0) this.#events = left;
    return taken;
  }

  /** Whether changes of the table wait for a check. */
  concerns(tableId: number): boolean {
    return this.#events.some((event) => {
      if (event.kind === "unique") return event.table.id === tableId;
      const { kind, reference } = event;
      return (kind === "child" ? reference.child : reference.parent).id === tableId;
    });
  }

  mark(): DeferredMark {
    const events = this.#events;
    return { events, count: events.length, all: this.#all, modes: this.#modes };
  }

  rollbackTo({ events, count, all, modes }: DeferredMark): void {
    events.length = count;
    this.#events = events;
    this.#all = all;
    this.#modes = modes;
  }
}

/** Whether the parent of one of the checks has another version by now. */
export function hasOtherParents(events: readonly KeyEvent[], snapshot: CatalogSnapshot): boolean {
  return events.some((event) => {
    if (event.kind !== "child") return false;
    const { id, version } = event.reference.parent;
    return snapshot.findTableById(id)?.version !== version;
  });
}

/**
 * The events under a schema that has changed since. The table of an event's own rows must not change, but the key's
 * other table may have been emptied or written anew, and the key may be gone.
 */
export function* underCatalog(
  events: readonly KeyEvent[],
  snapshot: CatalogSnapshot,
  context: EvalContext,
): Steps<readonly KeyEvent[]> {
  const present = new Map<number, Reference | undefined>();
  const renewed = (event: KeyEvent): KeyEvent | undefined => {
    if (event.kind === "unique") return event;
    const { oid } = event.reference.key;
    if (!present.has(oid)) present.set(oid, findAgain(event.reference, snapshot));
    const reference = present.get(oid);
    if (reference === undefined) return undefined;
    // Its keys and values are those of the rows as they were.
    const { kind } = event;
    if (reference[kind].primaryIndex.id !== event.reference[kind].primaryIndex.id) return event;
    if (kind === "parent" || event.isMixed) return { ...event, reference };
    return { ...event, reference, parentKey: reference.parentKey(event.values, context) };
  };
  const kept: KeyEvent[] = [];
  for (const [at, event] of events.entries()) {
    const now = renewed(event);
    if (now !== undefined) kept.push(now);
    if (at % stepLength === stepLength - 1) yield;
  }
  return kept;
}

function findAgain(before: Reference, snapshot: CatalogSnapshot): Reference | undefined {
  const child = snapshot.findTableById(before.child.id);
  const parent = snapshot.findTableById(before.parent.id);
  const key = child?.foreignKeys?.find(({ oid }) => oid === before.key.oid);
  return child && parent && key && new Reference(key, child, parent);
}
