import { assert } from "#base/assert.ts";
import { compareBytes, equalBytes, hex, keyAfter } from "#base/bytes.ts";
import type { NodeId } from "#base/ids.ts";
import { tableSpan } from "#base/keys.ts";
import type { LockOwner } from "#range/lock-owner.ts";
import {
  lockKeysMax,
  tableGraceMs,
  type LockGrace,
  type LockRequest,
  type TransactionId,
} from "#range/range-requests.ts";
import type { TransactionNode } from "./commit-plan.ts";
import type { WaitGraph } from "./lock-waits.ts";
import { firstOf, isMoved, partsOfKeys, partsOfSpans, type RangePart } from "./over-ranges.ts";
import type { Router } from "./router.ts";

const pauseMsMax = 10;
/** After so many rounds each, it finds out whom the writers wait for. */
const roundsPerSearch = 5;
/** As in LockWait. */
const blockersMax = 16;

export interface WantedGrace
  extends Pick<LockRequest, "owner" | "strength" | "savepoints">, Pick<LockGrace, "failsAll"> {
  /** Gives a savepoint that no lock of the transaction has. */
  readonly newSavepoint: () => number;
  /** Waits its turn for the first key of the table. Undefined: the grace ends at another lock instead. */
  readonly queue: ((key: Uint8Array) => Promise<void>) | undefined;
  /** It ends after so long, without an error; 0: no limit of the caller's. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  /** Called before some of these keys may be locked. */
  readonly locking: (part: RangePart<Uint8Array>) => void;
  /** Called again and again once it has waited for more than a moment, with the first of its keys. */
  readonly waiting: (key: Uint8Array, writers: readonly LockOwner[]) => void;
}

/** Where a table is locked: once in each range. Its first key will not do, since that may belong to a row that someone has locked. */
export async function tableLockKeys(
  router: Router,
  tableId: number,
  signal: AbortSignal | undefined,
): Promise<readonly { readonly key: Uint8Array; readonly leaseholder: NodeId | undefined }[]> {
  const parts = await partsOfSpans(router, [tableSpan(tableId)], signal);
  return parts.flatMap(({ location: { leaseholder }, items }) =>
    items.map(({ start }) => ({ key: keyAfter(start), leaseholder })),
  );
}

/**
 * See `KvTransaction.letWritersFinish`. It asks the leaseholders in rounds, until they name nobody who can still end.
 *
 * - Each of them knows only the writers of its own ranges, so a round tells all whom the others have named.
 * - A writer may wait for a row of another table, whose holder is kept out of this one. That holder is admitted, too.
 * - Whoever is admitted and still waits for this transaction wants one of its other locks, and is not waited for. So the grace is part of no
 *   deadlock.
 * - Another lock of the table is cleared if it is left over from a transaction that has ended, as between two steps of a migration. Otherwise
 *   the grace ends there, or begins again behind it: a writer that has waited for that lock may hold a row on one node and want one on another.
 */
export async function letWritersFinish(
  { router, lockWaits, runtime: { clock } }: TransactionNode,
  tableIds: readonly number[],
  wanted: WantedGrace,
): Promise<void> {
  const graceMs = Math.min(tableGraceMs, wanted.timeoutMs || Infinity);
  let untilMs = clock.monotonicMs() + graceMs;
  let { queue } = wanted;
  const admitted = new Map<string, TransactionId>();
  const admit = (owners: readonly LockOwner[]): void => {
    for (const owner of owners) admitted.set(nameOf(owner), owner.transactionId);
  };
  const ended: TransactionId[] = [];
  const examined = new Set<string>();
  for (let round = 1; clock.monotonicMs() < untilMs; round++) {
    // Leases may move meanwhile.
    const keys = await oneKeyPerNode(router, tableIds, wanted.signal);
    const known = { admitted: [...admitted.values()], ended };
    const { awaited, stoppedAt } = await askRound(router, keys, known, wanted);
    if (stoppedAt !== undefined && awaited?.length === 0 && !examined.has(hex(stoppedAt))) {
      examined.add(hex(stoppedAt));
      ended.push(...(await lockWaits.endedAmong(await holdersOf(router, stoppedAt, wanted))));
      continue;
    }
    if (awaited?.length === 0) {
      if (stoppedAt === undefined || queue === undefined || !equalBytes(stoppedAt, firstOf(keys)))
        return;
      await queue(stoppedAt);
      [queue, untilMs] = [undefined, clock.monotonicMs() + graceMs];
      continue;
    }
    if (awaited !== undefined && round % roundsPerSearch === 0) {
      // A commit releases the locks of its own ranges, and a writer may have waited for the table in another.
      ended.push(...(await lockWaits.endedAmong(awaited)));
      const waits = await lockWaits.waitsBehind(awaited);
      const stuck = stuckBehind(nameOf(wanted.owner), waits, admitted);
      for (const blockers of waits.values()) admit(blockers);
      const open = new Map(awaited.map((owner) => [nameOf(owner), owner]));
      for (const name of stuck) open.delete(name);
      if (open.size === 0) return;
      wanted.waiting(firstOf(keys), [...open.values()].slice(0, blockersMax));
    }
    admit(awaited ?? []);
    await clock.sleep(Math.min(round, pauseMsMax), wanted.signal);
  }
}

/** In key order. A node keeps writers out of all its ranges of a table that is locked in one. */
async function oneKeyPerNode(
  router: Router,
  tableIds: readonly number[],
  signal: AbortSignal | undefined,
): Promise<readonly Uint8Array[]> {
  const keys: Uint8Array[] = [];
  for (const tableId of tableIds) {
    const all = await tableLockKeys(router, tableId, signal);
    const firsts = new Map(all.toReversed().map(({ key, leaseholder }) => [leaseholder, key]));
    keys.push(...firsts.values());
  }
  return keys.sort(compareBytes);
}

interface Round {
  /** The writers to wait for. Undefined: a range has changed. */
  readonly awaited: readonly LockOwner[] | undefined;
  /** Others hold this key of a table. */
  readonly stoppedAt?: Uint8Array;
}

async function askRound(
  router: Router,
  keys: readonly Uint8Array[],
  { admitted, ended }: Pick<LockGrace, "admitted"> & Pick<LockRequest, "ended">,
  { owner, strength, savepoints, failsAll, signal, locking }: WantedGrace,
): Promise<Round> {
  const awaited: LockOwner[] = [];
  for (let at = 0; at < keys.length; at += lockKeysMax) {
    const some = keys.slice(at, at + lockKeysMax);
    for (const part of await partsOfKeys(router, some, (key) => key, signal)) {
      const { location, items } = part;
      locking(part);
      const request: LockRequest = {
        kind: "lock",
        owner,
        keys: items,
        strength,
        savepoints,
        conflict: "grace",
        grace: { admitted, failsAll },
        waitMs: 0,
        ended,
      };
      const answer = await router.execute(firstOf(items), request, { signal, location });
      if (isMoved(answer)) return { awaited: undefined };
      assert(answer.kind === "blocked", `a grace was answered with ${answer.kind}`);
      awaited.push(...answer.blockers);
      // All take a table's keys in their order, so two never hold a part each.
      if (answer.keys.length > 0) return { awaited, stoppedAt: firstOf(answer.keys) };
    }
  }
  return { awaited };
}

/** A grace does not name who has locked the table, so this asks for its key without one. */
async function holdersOf(
  router: Router,
  key: Uint8Array,
  { owner, strength, signal, newSavepoint }: WantedGrace,
): Promise<readonly LockOwner[]> {
  const savepoints = newSavepoint();
  const lock = { owner, keys: [key], strength, savepoints, ended: [], waitMs: 0 };
  const answer = await router.execute(key, { kind: "lock", conflict: "wait", ...lock }, { signal });
  if (answer.kind === "blocked") return answer.blockers;
  // It was free by now, and without a grace the lock would keep the open writers out.
  const { transactionId } = owner;
  const spans = [{ start: key, end: keyAfter(key) }];
  await router.execute(key, { kind: "unlock", transactionId, spans, savepoints }, { signal });
  return [];
}

/** The admitted ones that wait for `self`, and all that wait for those. */
function stuckBehind(
  self: string,
  waits: WaitGraph,
  admitted: ReadonlyMap<string, unknown>,
): ReadonlySet<string> {
  const waiters = new Map<string, string[]>();
  for (const [waiter, blockers] of waits) {
    for (const blocker of blockers.map(nameOf)) {
      if (waiters.get(blocker)?.push(waiter) === undefined) waiters.set(blocker, [waiter]);
    }
  }
  const stuck = new Set(waiters.get(self)?.filter((name) => admitted.has(name)));
  for (const name of stuck) for (const waiter of waiters.get(name) ?? []) stuck.add(waiter);
  return stuck;
}

function nameOf({ transactionId }: LockOwner): string {
  return hex(transactionId);
}
