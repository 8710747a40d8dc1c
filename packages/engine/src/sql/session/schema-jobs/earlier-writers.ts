import { hex } from "#base/bytes.ts";
import { tableIdOf } from "#base/keys.ts";
import { fenceKey } from "#catalog/record.ts";
import type { BackgroundWork } from "./background-work.ts";

const askMs = 100;
/** A client that has left its block open must not hold a job up for ever. */
const waitMsMax = 10_000;

/**
 * After this, nobody commits rows that were written without knowing of the job's index or constraint. The fence sees to that. The
 * wait before it only spares those transactions their 40001, so it may overlook some.
 */
export async function outlastEarlierWriters(work: BackgroundWork, tableId: number): Promise<void> {
  const { clock } = work.engine.runtime;
  const table = (await work.presentCatalog()).findTableById(tableId);
  if (table === undefined) return;
  const untilMs = clock.monotonicMs() + waitMsMax;
  let open = [...(await lockersOf(work, tableId))];
  while (open.length > 0 && clock.monotonicMs() < untilMs) {
    await work.pacer.sleep(askMs);
    const lockers = await lockersOf(work, tableId);
    open = open.filter((id) => lockers.has(id));
  }
  await work.changeCatalog((_, transaction) =>
    Promise.resolve(transaction.remove(fenceKey(tableId, table.version - 1))),
  );
}

async function lockersOf(
  { engine }: BackgroundWork,
  tableId: number,
): Promise<ReadonlySet<string>> {
  const { locks } = await engine.server.locks.read();
  const ofTable = locks.filter(({ key }) => tableIdOf(key) === tableId);
  return new Set(ofTable.map(({ owner }) => hex(owner.transactionId)));
}
