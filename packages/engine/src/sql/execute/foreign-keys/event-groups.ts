import { indexesOf, type ForeignKeyAction } from "#catalog/descriptor.ts";
import type { ParentEvent, ReferenceEvent } from "./key-changes.ts";
import type { Reference } from "./reference.ts";

export function actionOf({ reference, after }: ParentEvent): ForeignKeyAction {
  return after === undefined ? reference.key.onDelete : reference.key.onUpdate;
}

export function changesRows(action: ForeignKeyAction): boolean {
  return action !== "noAction" && action !== "restrict";
}

/** Events that are handled together. */
export interface Group {
  /** Says what they have in common. */
  readonly name: string;
  readonly reference: Reference;
  readonly events: ReferenceEvent[];
  /** Of each of them, among all events. */
  readonly places: number[];
}

/** An event with its place among all of its wave. */
export type PlacedEvent = readonly [place: number, event: ReferenceEvent];

/** Events of the same constraint. With `isOrdered`, only those that follow each other. */
export function groupsOf(events: Iterable<PlacedEvent>, isOrdered: boolean): readonly Group[] {
  const groups: Group[] = [];
  const byName = new Map<string, Group>();
  let last: ReferenceEvent | undefined;
  let name = "";
  for (const [place, event] of events) {
    const { reference, kind } = event;
    const isAlike = last?.reference === reference && last.kind === kind;
    if (last === undefined || !isAlike || isDelete(last) !== isDelete(event))
      name = `${reference.key.oid} ${kind} ${isDelete(event)}`;
    last = event;
    let group = isOrdered ? groups.at(-1) : byName.get(name);
    if (group?.name !== name) {
      group = { name, reference, events: [], places: [] };
      groups.push(group);
      byName.set(name, group);
    }
    group.events.push(event);
    group.places.push(place);
  }
  return groups;
}

function isDelete(event: ReferenceEvent): boolean {
  return event.kind === "parent" && event.after === undefined;
}

export function acts(event: ReferenceEvent): boolean {
  return event.kind === "parent" && changesRows(actionOf(event));
}

/** Whether an action of one constraint changes rows that another one looks at. */
export function hasDependentEvents(events: readonly ReferenceEvent[]): boolean {
  if (events.every(({ reference }) => reference === events[0]?.reference)) return false;
  const references = [...new Set(events.map(({ reference }) => reference))];
  const changed = changedTables(events);
  const looksAt = (id: number) =>
    references.filter(({ child, parent }) => [child.id, parent.id].includes(id));
  return [...changed].some((id) => looksAt(id).length > 1);
}

function changedTables(events: readonly ReferenceEvent[]): ReadonlySet<number> {
  return new Set(events.filter(acts).map(({ reference }) => reference.child.id));
}

/** Invariant: no event of one part changes a table that an event of another looks at. An action looks only at the table that it changes. */
export function independentParts(
  events: readonly ReferenceEvent[],
): readonly (readonly PlacedEvent[])[] {
  const changed = changedTables(events);
  const joined = new Map<number, number>();
  const partOf = (tableId: number): number => {
    const other = joined.get(tableId);
    return other === undefined ? tableId : partOf(other);
  };
  for (const event of events) {
    const { child, parent } = event.reference;
    if (acts(event) || !changed.has(parent.id)) continue;
    const [one, other] = [partOf(child.id), partOf(parent.id)];
    if (one !== other) joined.set(one, other);
  }
  const parts = new Map<number, PlacedEvent[]>();
  for (const [place, event] of events.entries()) {
    const id = partOf(event.reference.child.id);
    const part = parts.get(id) ?? [];
    part.push([place, event]);
    parts.set(id, part);
  }
  return [...parts.values()];
}

/**
 * Whether they are all of deleted rows, and their actions only take references away, with the same outcome in any order. A check among
 * them that passes before these actions passes at any time.
 */
export function areHarmlessDeletes(events: readonly ReferenceEvent[]): boolean {
  if (!events.every(isDelete)) return false;
  return [...new Set(events.map(({ reference }) => reference))].every((reference) => {
    const { onDelete } = reference.key;
    return onDelete === "setNull" ? takesNullFreely(reference) : onDelete !== "setDefault";
  });
}

/** Nothing can refuse the null, and nothing else depends on the column. */
function takesNullFreely({ key, child, childSlots: [slot = 0, ...others] }: Reference): boolean {
  const column = child.columns[slot];
  if (column === undefined || column.notNull || column.domain !== undefined) return false;
  const hasColumn = ({ columnIds }: { readonly columnIds: readonly number[] }): boolean =>
    columnIds.includes(column.id);
  return (
    others.length === 0 &&
    !child.checks.some(hasColumn) &&
    child.columns.every(({ generated }) => generated === undefined) &&
    child.foreignKeys?.some((other) => other.oid !== key.oid && hasColumn(other)) !== true &&
    !indexesOf(child).some(
      (index) =>
        index.unique && (hasColumn(index) || (index.expressions ?? index.predicate) !== undefined),
    )
  );
}
