import type { Timestamp } from "#base/hlc.ts";
import type { TransactionId } from "#range/range-requests.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { refreshSpans } from "./refresh.ts";
import type { TransactionReads } from "./transaction-reads.ts";

interface Move {
  readonly from: Timestamp | undefined;
  readonly to: Timestamp;
}

interface Reader {
  /** The transaction's id once it has written ahead. */
  readonly own: TransactionId | undefined;
  readonly label: string;
  readonly signal: AbortSignal | undefined;
}

/** What keeps a snapshot from moving; undefined if all that the transaction relies on is the same at the later time. */
export async function findChangedRead(
  node: TransactionNode,
  reads: TransactionReads,
  { from, to }: Move,
  reader: Reader,
): ReturnType<typeof refreshSpans> {
  const changed = await findAnyChange(node, reads, { from, to }, reader);
  if (changed === undefined || from === undefined) return changed;
  const without = await reads.withoutUntracked(changed.key, to);
  if (without === undefined) return changed;
  const { spans } = without;
  const other = await refreshSpans(node, { ...reader, spans, from, to, holds: undefined });
  if (other === undefined) without.moved();
  return other;
}

async function findAnyChange(
  node: TransactionNode,
  reads: TransactionReads,
  { from, to }: Move,
  { own, label, signal }: Reader,
): ReturnType<typeof refreshSpans> {
  const holds = undefined;
  if (from !== undefined) {
    const spans = reads.spansToMove();
    const changed = await refreshSpans(node, { spans, from, to, holds, own, label, signal });
    if (changed !== undefined) return changed;
  }
  // What a promise covers must be unchanged between its end and the new snapshot.
  const beyond = reads.watched.beyondPromise(to);
  if (beyond === undefined) return undefined;
  const check = { spans: [beyond.span], from: beyond.from, to, holds, label, signal };
  const changed = await refreshSpans(node, check);
  if (changed === undefined) reads.watched.checkedUpTo(to);
  return changed;
}
