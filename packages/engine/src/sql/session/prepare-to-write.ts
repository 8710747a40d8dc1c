import type { TableDescriptor } from "#catalog/descriptor.ts";
import { settleCursors } from "./open-cursors.ts";
import type { SessionState } from "./session-state.ts";

/** Fewer writes and locks than these cannot be too many for memory, unless their values are long. */
const manyKeys = 10_000;

/**
 * Comes before a statement that changes rows of the tables. The transaction's earlier writes go to the disk only now, so that
 * those of its last statement need not.
 */
export function prepareToWrite(
  state: SessionState,
  tables: readonly TableDescriptor[],
): Promise<unknown> | undefined {
  const settling = settleCursors(state, tables);
  return settling === undefined ? makeRoom(state) : settling.then(() => makeRoom(state));
}

function makeRoom(state: SessionState): Promise<unknown> | undefined {
  const { kv, memory } = state.requireTransaction();
  if (kv.writeCount === 0) return undefined;
  // Small statements take none of the node's memory, so a long row of them would never be refused.
  if (kv.writeCount + kv.lockCount > manyKeys) memory.take(0);
  return kv.makeRoom();
}
