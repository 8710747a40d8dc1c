import { isSqlError, type SqlError } from "#base/errors.ts";
import { stepLength } from "#base/steps.ts";
import { eachPaced } from "#sql/execute/each-paced.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import { rowsByKey } from "#sql/execute/rows-by-key.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { NamedKey } from "#sql/execute/statement-writes.ts";
import { rowTicks } from "#sql/execute/ticks.ts";
import { deleteReferring, updateReferring } from "./child-actions.ts";
import { allReferringRows, findStillReferred, referringRows } from "./child-search.ts";
import { requireDistinct } from "./distinct-keys.ts";
import {
  actionOf,
  acts,
  areHarmlessDeletes,
  changesRows,
  groupsOf,
  hasDependentEvents,
  independentParts,
  type Group,
  type PlacedEvent,
} from "./event-groups.ts";
import {
  eventBytes,
  keepsKey,
  type ChildEvent,
  type KeyChanges,
  type KeyEvent,
  type ParentEvent,
  type ReferenceEvent,
} from "./key-changes.ts";
import { cannotActYet, missingParent, mixedNulls, stillReferenced } from "./key-violation.ts";
import { findMissing, keepFewParents } from "./parent-search.ts";
import type { Reference } from "./reference.ts";
import { watchTables } from "./watch-tables.ts";

/*
 * Two transactions, one of which adds a row that refers to a key while the other removes the key, never both commit. Locks
 * make one of them wait for the other (see decision 8), but a lock may be lost, so each commit checks for itself:
 *
 *   adds a row that refers to the key    the key has not been removed since it was read or locked
 *   removes the key                      nothing has changed where rows that refer to it would be
 *
 * Both checks are made at the commit's own timestamp and at every isolation level. Of two such commits, the later one
 * finds what the earlier one has written. The descriptors of both tables are watched, too, because a new version may keep
 * its rows elsewhere or have other foreign keys.
 */

/** Of a statement's memory. Further checks are put off only if they fail now. */
const putOffShare = 1 / 4;

/** So few keep their order in any case, and with it that of the violations which their actions may lead to. */
const orderedGroupsMax = 16;

/** The commit will find out whether a key that was inserted exists. Until then nobody knows which error comes first. */
export class UncheckedKeys extends Error {
  override readonly name = "UncheckedKeys";
}

/**
 * Hands the writes of a statement to the transaction, and does what the foreign keys ask for. After an error, the
 * transaction is as if the statement had not run.
 */
export function finishWrites(run: StatementRun): Promise<void> | undefined {
  const { keyChanges } = run;
  if (keyChanges === undefined || keyChanges.isEmpty)
    return run.writes.flush(run.transaction, run.pacer);
  const keeping = !keyChanges.hasSpilled && keepFewParents(run, keyChanges.known);
  return keeping instanceof Promise
    ? keeping.then((areKept) => finishChanges(run, keyChanges, areKept))
    : finishChanges(run, keyChanges, keeping);
}

function finishChanges(
  run: StatementRun,
  changes: KeyChanges,
  areParentsKept: boolean,
): Promise<void> | undefined {
  if (!areParentsKept) return finishWithKeys(run, changes);
  changes.forget();
  return run.writes.flush(run.transaction, run.pacer);
}

async function finishWithKeys(run: StatementRun, changes: KeyChanges): Promise<void> {
  const { transaction } = run;
  // What was written ahead cannot be taken back; the transaction ends with the statement.
  const before = run.bulk?.isStreaming === true ? undefined : transaction.savepoint();
  try {
    await run.writes.flush(transaction, run.pacer);
    if (changes.hasSpilled) watchTables(run, changes.known);
    await enforceWatched(run, await changes.take(run.pacer), false);
  } catch (error) {
    if (before !== undefined && !transaction.isFinished) transaction.rollbackTo(before);
    throw error;
  }
}

/** Handles events that were put off earlier. */
export function enforceDueKeys(run: StatementRun, events: readonly KeyEvent[]): Promise<void> {
  return enforceWatched(run, events, true);
}

/**
 * Checks alone take no new snapshot, so their tables are watched afterwards. One that has waited for a change of its parent's table is
 * made again, and one that is put off goes by the parent's table as it is then. The statement itself watches the child.
 */
async function enforceWatched(
  run: StatementRun,
  events: readonly KeyEvent[],
  isDue: boolean,
): Promise<void> {
  const areChecks = events.every(({ kind }) => kind === "child");
  if (!areChecks) watchTables(run, events);
  const putOff = await enforceWaves(run, events, isDue);
  run.deferredKeys.putOff(putOff);
  if (!areChecks) return;
  const later = new Set(putOff);
  watchTables(run, later.size === 0 ? events : events.filter((event) => !later.has(event)));
}

/**
 * Handles events until there are no new ones: the rows that an action has changed may have others that refer to them.
 * Returns those that are to be put off. `isDue`: none is.
 */
async function enforceWaves(
  run: StatementRun,
  first: readonly KeyEvent[],
  isDue: boolean,
): Promise<readonly KeyEvent[]> {
  const putOff: KeyEvent[] = [];
  for (let wave = first; wave.length > 0;) {
    if (wave.length > stepLength) await run.pacer.pace();
    const now: KeyEvent[] = [];
    const later: KeyEvent[] = [];
    for (const event of wave) (!isDue && isPutOff(run, event) ? later : now).push(event);
    await enforceEvents(run, now);
    const isCrowded =
      (putOff.length + later.length) * eventBytes > run.memory.bytesMax * putOffShare;
    const kept = isCrowded && (await holdAlready(run, later)) ? [] : later;
    for (const event of kept) putOff.push(event);
    wave = (await run.keyChanges?.take(run.pacer)) ?? [];
    run.memory.grow(kept.length * eventBytes);
  }
  return putOff;
}

async function enforceEvents(run: StatementRun, events: readonly KeyEvent[]): Promise<void> {
  const repeatable = events.filter((event) => event.kind === "unique");
  const open = events.filter((event) => event.kind !== "unique");
  if (repeatable.length > 0) await requireDistinct(run, repeatable);
  // The rows are locked by now. Whoever had referred to them before has committed, perhaps after the snapshot.
  if (run.locksWrites && open.some(({ kind }) => kind === "parent")) {
    run.transaction.beginStatement();
  }
  await enforceWave(run, open);
}

/** Checks that pass now need not wait for the commit: whatever could make them fail later is an event of its own. */
async function holdAlready(run: StatementRun, events: readonly KeyEvent[]): Promise<boolean> {
  try {
    await enforceEvents(run, events);
    return true;
  } catch (error) {
    const condition = isSqlError(error) ? error.condition : undefined;
    if (condition === "foreign_key_violation" || condition === "unique_violation") return false;
    throw error;
  }
}

/** Only checks can be put off, not actions. */
function isPutOff({ deferredKeys }: StatementRun, event: KeyEvent): boolean {
  if (event.kind === "parent" && actionOf(event) !== "noAction") return false;
  return deferredKeys.isDeferred(event);
}

interface Violation {
  readonly place: number;
  readonly error: SqlError;
}

/** Reports the first violation, as if the events had been looked at one by one. */
async function enforceWave(run: StatementRun, events: readonly ReferenceEvent[]): Promise<void> {
  const isLarge = events.length > stepLength;
  if (isLarge) await run.pacer.pace();
  const groups = await groupsToEnforce(run, events);
  if (isLarge) await run.pacer.pace();
  const violation = await firstViolation(run, groups);
  if (violation !== undefined) throw violation.error;
}

/** Events stay in their order where that may matter. Each of them then takes its own round trips. */
async function groupsToEnforce(
  run: StatementRun,
  events: readonly ReferenceEvent[],
): Promise<readonly Group[]> {
  const isOrdered = hasDependentEvents(events);
  const groups = groupsOf(events.entries(), isOrdered);
  if (!isOrdered || groups.length <= orderedGroupsMax) return groups;
  const fewer: (readonly Group[])[] = [];
  for (const part of independentParts(events)) fewer.push(await groupsOfPart(run, part));
  return fewer.flat().sort((one, other) => firstPlace(one) - firstPlace(other));
}

async function groupsOfPart(
  run: StatementRun,
  part: readonly PlacedEvent[],
): Promise<readonly Group[]> {
  const events = part.map(([, event]) => event);
  if (!hasDependentEvents(events)) return groupsOf(part, false);
  // As where a table refers to its users as `created_by` and as `updated_by`.
  if (!areHarmlessDeletes(events)) return groupsOf(part, true);
  const checks = groupsOf(
    part.filter(([, event]) => !acts(event)),
    false,
  );
  if ((await firstViolation(run, checks)) !== undefined) return groupsOf(part, true);
  return groupsOf(
    part.filter(([, event]) => acts(event)),
    false,
  );
}

function firstPlace({ places }: Group): number {
  return places[0] ?? 0;
}

async function firstViolation(
  run: StatementRun,
  groups: readonly Group[],
): Promise<Violation | undefined> {
  let first: Violation | undefined;
  for (const group of groups) {
    // An action behind the violation would work in vain, and might fail with an error of its own.
    if (first !== undefined && first.place < firstPlace(group)) break;
    const violation = await enforceGroup(run, group);
    if (violation === undefined) continue;
    if (first === undefined || violation.place < first.place) first = violation;
  }
  return first;
}

async function enforceGroup(
  run: StatementRun,
  { reference, events, places }: Group,
): Promise<Violation | undefined> {
  const children: ChildEvent[] = [];
  const parents: ParentEvent[] = [];
  for (const event of events) {
    if (event.kind === "child") children.push(event);
    else parents.push(event);
  }
  const at = (event: ReferenceEvent, error: SqlError): Violation => {
    return { place: places[events.indexOf(event)] ?? 0, error };
  };
  if (children.length > 0) {
    const event = await findOrphan(run, reference, children);
    if (event === undefined) return undefined;
    if (run.mayInsertBlind) throw new UncheckedKeys();
    const error = event.isMixed
      ? mixedNulls(reference)
      : missingParent(reference, event.values, run.context);
    return at(event, error);
  }
  const [sample] = parents;
  if (sample === undefined) return undefined;
  const action = actionOf(sample);
  if (changesRows(action)) {
    const isDelete = action === "cascade" && sample.after === undefined;
    let count = 0;
    // A row with another key could be found again, by that one.
    const search = isDelete || action === "setNull" ? referringRows : allReferringRows;
    for await (const found of search(run, reference, parents)) {
      run.rowLimits.checkFound((count += found.length));
      const [first] = found;
      // The job may still fail, and could not take back what the action has done.
      if (first !== undefined && reference.isBeingAdded) {
        return at(first.event, cannotActYet(reference, first.event.values, run.context));
      }
      if (isDelete) await deleteReferring(run, reference, found);
      else await updateReferring(run, reference, found, action);
      await run.makeRoomAfterFlush();
    }
    if (count === 0) return undefined;
    // The default may be the very key that was lost.
    if (action !== "setDefault") return undefined;
  }
  const event = await findReferred(run, reference, parents, action !== "restrict");
  return event && at(event, stillReferenced(reference, event.values, run.context));
}

/** The first event whose rows refer to nothing, if one of them still does. */
async function findOrphan(
  run: StatementRun,
  reference: Reference,
  events: readonly ChildEvent[],
): Promise<ChildEvent | undefined> {
  const keys: NamedKey[] = [];
  await eachPaced(events, run.pacer, ({ parentKey }) => {
    if (parentKey !== undefined) keys.push(parentKey);
  });
  const missing = await findMissing(run, reference, keys);
  if (missing.size === 0 && keys.length === events.length) return undefined;
  let referred: ReadonlySet<string> | undefined;
  for (const event of events) {
    const { parentKey } = event;
    if (parentKey !== undefined && !missing.has(parentKey.name)) continue;
    if (await hasRowsLeft(run, event)) return event;
    if (parentKey === undefined || !event.hasOtherRows) continue;
    referred ??= await findStillReferred(run, reference, missing);
    if (referred.has(parentKey.name)) return event;
  }
  return undefined;
}

/** Whether one of the event's rows is there, with the same values. */
async function hasRowsLeft(
  run: StatementRun,
  { reference, values, rowKeys }: ChildEvent,
): Promise<boolean> {
  if (run.bulk?.isStreaming === true) return true;
  const { rowDecoder } = tableCodec(reference.child);
  for await (const stored of rowsByKey(run, rowKeys, { isUnchecked: true })) {
    for (const { key, value } of stored) {
      if (value === undefined) continue;
      const row = rowDecoder.decode(key, value);
      const present = reference.childSlots.map((slot) => row[slot] ?? null);
      if (reference.isSameChildKey(present, values, run.context)) return true;
    }
  }
  return false;
}

/** The first lost key that rows refer to. It is not lost if another row has it now, unless that may not be. */
async function findReferred(
  run: StatementRun,
  reference: Reference,
  events: readonly ParentEvent[],
  mayBeReplaced: boolean,
): Promise<ParentEvent | undefined> {
  const lost: ParentEvent[] = [];
  for (const event of events) {
    const isThere =
      mayBeReplaced && (run.transaction.ownWrite(event.parentKey.key) === true || keepsKey(event));
    if (!isThere) lost.push(event);
    const pause = run.pacer.paceAfter(rowTicks);
    if (pause !== undefined) await pause;
  }
  if (lost.length === 0) return undefined;
  const found = new Set<ParentEvent>();
  for await (const rows of referringRows(run, reference, lost, { onlyOne: true })) {
    for (const { event } of rows) found.add(event);
  }
  return lost.find((event) => found.has(event));
}
