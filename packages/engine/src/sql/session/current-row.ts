import { SqlError } from "#base/errors.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { KeyedTable } from "#sql/types/function.ts";
import type { OpenPortals } from "./open-portals.ts";
import type { Portal } from "./portal.ts";

interface Cursors {
  readonly portals: Pick<OpenPortals, "has">;
  findCursor(name: string): Portal | undefined;
}

/** For WHERE CURRENT OF: the primary key of the table's row on which the cursor stands. */
export function currentKey(cursors: Cursors, name: string, table: KeyedTable): readonly Datum[] {
  const unfit = (why: string): SqlError =>
    new SqlError("invalid_cursor_state", `cursor "${name}" ${why}`);
  const portal = cursors.findCursor(name);
  if (portal === undefined) throw unknownCursor(name);
  if (!cursors.portals.has(name)) throw unfit("is held from a previous transaction");
  const [key, another] = portal.keys.filter(
    ({ tableId, indexId }) => tableId === table.id && indexId === table.indexId,
  );
  if (another !== undefined) {
    throw unfit(`has multiple FOR UPDATE/SHARE references to table "${table.name}"`);
  }
  if (key === undefined) {
    throw unfit(
      portal.statement.planned?.lockingPhrase === undefined
        ? `is not a simply updatable scan of table "${table.name}"`
        : `does not have a FOR UPDATE/SHARE reference to table "${table.name}"`,
    );
  }
  const row = portal.currentRow;
  if (row === undefined) throw unfit("is not positioned on a row");
  return key.slots.map((slot) => row[slot] ?? null);
}

export function unknownCursor(name: string): SqlError {
  return new SqlError("invalid_cursor_name", `cursor "${name}" does not exist`);
}
