import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { QueryExecution } from "./query-execution.ts";
import type { SessionState } from "./session-state.ts";

/**
 * A cursor gives the rows of the moment at which it was opened, but it reads through its transaction, which shows all of its
 * own writes. So before the session changes rows, each cursor that could meet them reads what it has left.
 * `changed`: the tables that the statement names; undefined if it may change any.
 */
export function settleCursors(
  { portals }: SessionState,
  changed: readonly TableDescriptor[] | undefined,
): Promise<void> | undefined {
  let settling: Promise<void> | undefined;
  for (const { execution } of portals.values()) {
    if (execution === undefined || !mayMeet(execution, changed)) continue;
    settling = settling?.then(() => execution.settle()) ?? execution.settle();
  }
  return settling;
}

function mayMeet(
  { planned }: QueryExecution,
  changed: readonly TableDescriptor[] | undefined,
): boolean {
  if (changed === undefined) return true;
  return planned.tables.some(
    (table) => changed.some(({ id }) => id === table.id) || followsParents(table),
  );
}

function followsParents({ foreignKeys = [] }: TableDescriptor): boolean {
  return foreignKeys.some(({ onDelete, onUpdate }) =>
    [onDelete, onUpdate].some((action) => action !== "noAction" && action !== "restrict"),
  );
}
