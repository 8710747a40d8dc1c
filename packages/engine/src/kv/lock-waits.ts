import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes, equalBytes, hex } from "#base/bytes.ts";
import { ChurnMap } from "#base/churn-map.ts";
import { isSqlError, SqlError } from "#base/errors.ts";
import { compareTimestamps, type Timestamp } from "#base/hlc.ts";
import type { NodeId } from "#base/ids.ts";
import type { TransactionId } from "#range/range-requests.ts";
import { readOwners, writeOwners, type LockOwner } from "#range/lock-owner.ts";
import type { LockTable } from "#range/lock-table.ts";
import { tagName } from "#range/transaction-id.ts";
import { CallFailed, type Calls } from "#runtime/calls.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import type { LockWait } from "./lock-reader.ts";
import { readIds, writeIds } from "./transaction-codec.ts";

/** An unfinished transaction that has asked for locks. */
export interface LockingTransaction {
  readonly owner: LockOwner;
  /** Start of the first attempt. It gives the transaction its age. */
  readonly firstTimestamp: Timestamp;
  /** What it waits for now. */
  wait: PresentWait | undefined;
  /** When it last gave up locks and went on, by the monotonic clock. */
  releasedAtMs: number;
}

export interface PresentWait extends Omit<LockWait, "waiter"> {
  /** Unique among the waits on this node. */
  readonly number: number;
  /** A grace ends by itself, so it is part of no deadlock. Only operators learn of it. */
  readonly isGrace: boolean;
}

export type WaitGraph = ReadonlyMap<string, readonly LockOwner[]>;

/** What a node reports about a transaction of one of its clients. */
type Standing =
  | { readonly kind: "over" }
  | { readonly kind: "running" }
  /** Its node did not answer. */
  | { readonly kind: "unknown" }
  | {
      readonly kind: "waiting";
      readonly waitNumber: number;
      readonly firstTimestamp: Timestamp;
      readonly blockers: readonly LockOwner[];
    };

const waitsMethod = "locks.waits";
const askTimeoutMs = 500;
/** Most transactions in one search. A larger cycle is not found. */
const transactionsMax = 16_384;
/** A waiting transaction learns more than twice in this time who is in its way. */
const blockersStaleMs = 1_000;
/** How often a leaseholder asks whether the holders of its locks are over, and from which age of a lock on. */
const sweepMs = 5_000;

/**
 * Tracks what this node's transactions wait for, and searches for deadlocks.
 *
 * A transaction that has waited for a while asks the nodes of the transactions in its way what those wait
 * for, and continues from there. (These are the probes of Chandy, Misra and Haas, "Distributed deadlock
 * detection", 1983, except that the searching node collects the answers.) If a cycle leads back to it, the
 * search checks the cycle a second time. If every transaction in it is still in the same wait, all of them
 * waited at the moment between the two checks, and none can ever continue. Then the youngest gives up. It
 * finds the cycle by itself, because all of them keep searching. So a search only goes on through older ones.
 *
 * Others may still name a transaction as their blocker after it has rolled back to a savepoint. For that long it counts as running.
 */
export class LockWaits {
  readonly #runtime: Runtime;
  readonly #calls: Calls;
  readonly #self: NodeId;
  /** By the names of their tags. */
  readonly #transactions = new ChurnMap<string, LockingTransaction>();
  #lastWait = 0;
  #deadlocks = 0;

  constructor(runtime: Runtime, calls: Calls, self: NodeId) {
    this.#runtime = runtime;
    this.#calls = calls;
    this.#self = self;
    calls.handle(waitsMethod, (_from, payload) => {
      const ids = readIds(new ByteReader(payload));
      return Promise.resolve(encodeStandings(ids.map((id) => this.#standingOf(id))));
    });
    runtime.metrics.observeCounter(
      "lock_deadlocks",
      "Transactions that were ended because they waited for themselves (40P01)",
      () => this.#deadlocks,
    );
    runtime.metrics.observeGauge(
      "lock_waits",
      "Transactions of this node's clients that have waited for a row lock for more than a moment",
      () => this.waits().length,
    );
  }

  add(transaction: LockingTransaction): void {
    this.#transactions.set(tagName(transaction.owner.transactionId), transaction);
  }

  /** From now on, others may take over the transaction's locks. */
  remove({ owner }: LockingTransaction): void {
    this.#transactions.delete(tagName(owner.transactionId));
  }

  waits(): readonly LockWait[] {
    const waits: LockWait[] = [];
    for (const { owner, wait } of this.#transactions.values()) {
      if (wait === undefined) continue;
      const { key, strength, sinceMs, blockers } = wait;
      waits.push({ waiter: owner, key, strength, sinceMs, blockers });
    }
    return waits;
  }

  /** Records that the transaction waits, or still waits, for these. */
  waiting(
    transaction: LockingTransaction,
    { key, strength, blockers }: Pick<LockWait, "key" | "strength" | "blockers">,
    isGrace = false,
  ): void {
    const { wait } = transaction;
    const isSame = wait !== undefined && equalBytes(wait.key, key);
    transaction.wait = {
      number: isSame ? wait.number : ++this.#lastWait,
      key,
      strength,
      sinceMs: isSame ? wait.sinceMs : this.#runtime.clock.wallMs(),
      blockers,
      isGrace,
    };
  }

  /**
   * Finds out why the transaction has to wait. Returns finished transactions that are in its way: their locks
   * may be taken over. Throws 40P01 if the transaction is in a deadlock and must give up.
   */
  async look(transaction: LockingTransaction): Promise<readonly TransactionId[]> {
    const { wait } = transaction;
    if (wait === undefined) return [];
    const self = hex(transaction.owner.transactionId);
    const ended: TransactionId[] = [];
    const seen = new Map<string, Visit>();
    let visits = visitAll(wait.blockers, undefined, seen);
    for (let distance = 0; visits.length > 0 && seen.size <= transactionsMax; distance++) {
      const standings = await this.#ask(visits.map(({ owner }) => owner));
      const next: Visit[] = [];
      for (const [at, visit] of visits.entries()) {
        const standing = standings[at];
        if (distance === 0 && standing?.kind === "over") ended.push(visit.owner.transactionId);
        if (standing?.kind !== "waiting") continue;
        if (!isOlder({ owner: visit.owner, firstTimestamp: standing.firstTimestamp }, transaction))
          continue;
        visit.standing = standing;
        if (standing.blockers.some(({ transactionId }) => hex(transactionId) === self)) {
          if (ended.length === 0) await this.#giveUpIfStuck(transaction, pathTo(visit));
          return ended;
        }
        next.push(...visitAll(standing.blockers, visit, seen));
      }
      visits = next;
    }
    return ended;
  }

  /** Those that are over: their locks may be taken over. */
  async endedAmong(owners: readonly LockOwner[]): Promise<readonly TransactionId[]> {
    const standings = await this.#ask(owners);
    return owners.flatMap(({ transactionId }, at) =>
      standings[at]?.kind === "over" ? [transactionId] : [],
    );
  }

  /** Whom these transactions wait for, and so on from there, by their ids in hex. Those that do not wait are left out. */
  async waitsBehind(owners: readonly LockOwner[]): Promise<WaitGraph> {
    const graph = new Map<string, readonly LockOwner[]>();
    const seen = new Map<string, Visit>();
    let visits = visitAll(owners, undefined, seen);
    while (visits.length > 0 && seen.size <= transactionsMax) {
      const standings = await this.#ask(visits.map(({ owner }) => owner));
      visits = visits.flatMap((visit, at) => {
        const standing = standings[at];
        if (standing?.kind !== "waiting") return [];
        graph.set(hex(visit.owner.transactionId), standing.blockers);
        return visitAll(standing.blockers, visit, seen);
      });
    }
    return graph;
  }

  /**
   * Keeps releasing the locks whose release has missed them, because their range was split, moved or out of reach. SKIP
   * LOCKED and bulk inserts do not ask who is in their way, so for them such a row would stay locked for ever.
   */
  startSweeping(locks: LockTable): Cancel {
    return this.#runtime.clock.every(sweepMs, () => {
      if (locks.count > 0) void this.#sweep(locks);
    });
  }

  async #sweep(locks: LockTable): Promise<void> {
    const { clock } = this.#runtime;
    const owners = locks.holdersSince(clock.wallMs() - sweepMs);
    for (const id of await this.endedAmong(owners)) locks.release(id, clock.wallMs());
  }

  /** `path` leads from the transaction that this one waits for to the one that waits for it. */
  async #giveUpIfStuck(transaction: LockingTransaction, path: readonly Visit[]): Promise<void> {
    const { owner, wait } = transaction;
    const again = await this.#ask(path.map((visit) => visit.owner));
    const isSame = path.every(({ standing }, at) => {
      const now = again[at];
      return now?.kind === "waiting" && now.waitNumber === standing?.waitNumber;
    });
    if (!isSame || transaction.wait?.number !== wait?.number) return;
    if (this.#hasJustReleased(transaction)) return;
    this.#deadlocks++;
    throw deadlock([owner, ...path.map((visit) => visit.owner)]);
  }

  /** Answers in the order of the owners, with one call to each of their nodes. */
  async #ask(owners: readonly LockOwner[]): Promise<readonly Standing[]> {
    const standings: Standing[] = owners.map(({ transactionId, nodeId }) =>
      nodeId === this.#self ? this.#standingOf(transactionId) : { kind: "unknown" },
    );
    const nodes = new Set(owners.map(({ nodeId }) => nodeId));
    nodes.delete(this.#self);
    await Promise.all(
      [...nodes].map(async (node) => {
        const places = [...owners.keys()].filter((place) => owners[place]?.nodeId === node);
        const ids = places.flatMap((place) => owners[place]?.transactionId ?? []);
        for (const [at, standing] of (await this.#askNode(node, ids)).entries()) {
          const place = places[at];
          if (place !== undefined) standings[place] = standing;
        }
      }),
    );
    return standings;
  }

  async #askNode(node: NodeId, ids: readonly TransactionId[]): Promise<readonly Standing[]> {
    const writer = new ByteWriter(16 + 16 * ids.length);
    writeIds(writer, ids);
    try {
      const options = { timeoutMs: askTimeoutMs };
      return decodeStandings(await this.#calls.call(node, waitsMethod, writer.view(), options));
    } catch (error) {
      if (!(error instanceof CallFailed) && !isSqlError(error)) throw error;
      return [];
    }
  }

  #standingOf(id: TransactionId): Standing {
    const transaction = this.#transactions.get(tagName(id));
    if (transaction === undefined) return { kind: "over" };
    const { wait, firstTimestamp } = transaction;
    if (wait === undefined || wait.isGrace || this.#hasJustReleased(transaction))
      return { kind: "running" };
    return { kind: "waiting", waitNumber: wait.number, firstTimestamp, blockers: wait.blockers };
  }

  #hasJustReleased({ releasedAtMs }: LockingTransaction): boolean {
    return this.#runtime.clock.monotonicMs() - releasedAtMs < blockersStaleMs;
  }
}

type Aged = Pick<LockingTransaction, "owner" | "firstTimestamp">;

function isOlder(one: Aged, other: Aged): boolean {
  const order =
    compareTimestamps(one.firstTimestamp, other.firstTimestamp) ||
    compareBytes(one.owner.transactionId, other.owner.transactionId);
  return order < 0;
}

/** A transaction that the search has reached. */
interface Visit {
  readonly owner: LockOwner;
  /** The transaction that waits for it. */
  readonly from: Visit | undefined;
  standing: Extract<Standing, { readonly kind: "waiting" }> | undefined;
}

/** Returns the transactions that were not visited before. */
function visitAll(
  owners: readonly LockOwner[],
  from: Visit | undefined,
  seen: Map<string, Visit>,
): readonly Visit[] {
  const visits: Visit[] = [];
  for (const owner of owners) {
    const name = hex(owner.transactionId);
    if (seen.has(name)) continue;
    const visit = { owner, from, standing: undefined };
    seen.set(name, visit);
    visits.push(visit);
  }
  return visits;
}

function pathTo(last: Visit): readonly Visit[] {
  const path: Visit[] = [];
  for (let visit: Visit | undefined = last; visit !== undefined; visit = visit.from) {
    path.unshift(visit);
  }
  return path;
}

/** Each transaction waits for the next one, and the last for the first. */
function deadlock(circle: readonly LockOwner[]): SqlError {
  const isOnOneNode = new Set(circle.map(({ nodeId }) => nodeId)).size === 1;
  const name = ({ processId, nodeId }: LockOwner) =>
    isOnOneNode ? `${processId}` : `${processId} on node ${nodeId}`;
  const lines = circle.map((waiter, at) => {
    const blocker = circle[(at + 1) % circle.length] ?? waiter;
    const transaction = hex(blocker.transactionId);
    return `Process ${name(waiter)} waits for ShareLock on transaction ${transaction}; blocked by process ${name(blocker)}.`;
  });
  return new SqlError("deadlock_detected", "deadlock detected", { detail: lines.join("\n") });
}

const standings = ["over", "running", "unknown", "waiting"] as const;

function encodeStandings(all: readonly Standing[]): Uint8Array {
  const writer = new ByteWriter(64 + 64 * all.length);
  writer.varint(all.length);
  for (const standing of all) {
    writer.u8(standings.indexOf(standing.kind));
    if (standing.kind !== "waiting") continue;
    writer.varint(standing.waitNumber).timestamp(standing.firstTimestamp);
    writeOwners(writer, standing.blockers);
  }
  return writer.finish();
}

function decodeStandings(payload: Uint8Array): readonly Standing[] {
  const reader = new ByteReader(payload);
  const all: Standing[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const kind = standings[reader.u8()] ?? "unknown";
    if (kind !== "waiting") {
      all.push({ kind });
      continue;
    }
    const waitNumber = reader.varint();
    const firstTimestamp = reader.timestamp();
    all.push({ kind, waitNumber, firstTimestamp, blockers: readOwners(reader) });
  }
  return all;
}
