import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { isSqlError, SqlError } from "#base/errors.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import { containsKey } from "#base/spans.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { Store } from "#storage/store.ts";
import type { RangeResponse } from "./range-responses.ts";
import type { Replica } from "./replica.ts";
import type { SnapshotSender } from "./snapshot-sender.ts";
import type { StoreLiveness } from "./store-liveness.ts";

const requestMethod = "snapshot.request";
/** Replacing a range of the usual size takes seconds. */
const requestMsMax = 120_000;
/** Others may need this long to elect a leader, or to return. */
const handOverMsMax = 5_000;
const lookMs = 50;
/**
 * An attempt usually fails because a new leader has just been elected, or because another snapshot is under
 * way.
 */
const attemptsMax = 8;
const attemptMs = 1_000;
/** After this, the replica serves its undamaged data instead of staying out of service. */
const retryMs = 60_000;

const nobodyElse = "no other replica can serve the range";

export interface MendingOptions {
  readonly runtime: Runtime;
  readonly store: Store;
  readonly liveness: StoreLiveness;
  /** The same channel as for snapshots. */
  readonly calls: Calls;
  readonly sender: SnapshotSender;
  readonly replica: (rangeId: RangeId) => Replica | undefined;
  readonly replicas: () => Iterable<Replica>;
}

/** A replica with damaged data, and why it still has it. */
export interface DamagedReplica {
  readonly rangeId: RangeId;
  /** Why it could not be replaced yet, in words; empty while it is being replaced. */
  readonly obstacle: string;
}

/**
 * Replaces the data of replicas whose checksums do not match or that differ from the others:
 *
 *   out of service → hand over the lease → stop applying → snapshot from the leader → apply later entries
 *
 * The replica keeps its log, which contains its promises. To the others, it looks like a slow replica. If no
 * other replica exists or is intact, it serves its undamaged rows, and reads of damaged ones get XX001.
 */
export class Mending {
  readonly #options: MendingOptions;
  readonly #cases = new Map<Replica, { obstacle: string }>();
  readonly #abort = new AbortController();
  #foundCount = 0;
  #mendedCount = 0;

  constructor(options: MendingOptions) {
    this.#options = options;
    const { store, calls, runtime } = options;
    store.integrity.onDamaged((key) => {
      this.#found(key);
    });
    calls.handle(requestMethod, async (from, payload) => this.#send(from, payload));
    runtime.metrics.observeCounter(
      "damaged_versions_found",
      "Times that a stored version did not match its checksum",
      () => this.#foundCount,
    );
    runtime.metrics.observeGauge(
      "damaged_replicas",
      "Replicas on this node with damaged data that is not replaced yet",
      () => this.#cases.size,
    );
    runtime.metrics.observeCounter(
      "replicas_mended",
      "Replicas on this node whose data was replaced from the others because it was damaged",
      () => this.#mendedCount,
    );
  }

  get damaged(): readonly DamagedReplica[] {
    return [...this.#cases].map(([{ rangeId }, { obstacle }]) => ({ rangeId, obstacle }));
  }

  close(): void {
    this.#abort.abort(new Error("the node stops"));
  }

  /** The answer to a request that found damaged data. Another replica may be intact. */
  answer(replica: Replica, error: unknown): RangeResponse {
    const isDamage = isSqlError(error) && error.condition === "data_corrupted";
    if (!isDamage || replica.isLeaseholder) throw error;
    const { leaderNode, descriptor, raft } = replica;
    return {
      kind: "notLeaseholder",
      leaseholder: raft.role === "leader" ? 0 : leaderNode,
      descriptor,
    };
  }

  /** Call it when the replica's data differs from the others. */
  mend(replica: Replica, reason: string): void {
    if (this.#cases.has(replica) || replica.isClosed || this.#abort.signal.aborted) return;
    const { runtime } = this.#options;
    runtime.log.error("a replica holds damaged data", { range: replica.rangeId, reason });
    this.#cases.set(replica, { obstacle: "" });
    // Do this at once, so that the request that found the damage is sent to another replica.
    if (hasOthers(replica)) replica.repair.suspend();
    void this.#run(replica)
      .catch((error: unknown) => {
        if (!this.#abort.signal.aborted) runtime.log.error("a replica is not mended", { error });
      })
      .finally(async () => {
        await replica.repair.idle();
        this.#cases.delete(replica);
        replica.repair.resume();
      });
  }

  #found(key: Uint8Array): void {
    this.#foundCount++;
    for (const replica of this.#options.replicas()) {
      if (replica.descriptor === undefined || !containsKey(replica.descriptor.span, key)) continue;
      this.mend(replica, `key ${Buffer.from(key).toString("hex")} does not match its checksum`);
    }
  }

  async #run(replica: Replica): Promise<void> {
    const { runtime } = this.#options;
    const { signal } = this.#abort;
    for (let attempt = 1; !replica.isClosed; attempt++) {
      const obstacle = await this.#replace(replica);
      // After an attempt that was given up early, a snapshot of the one before may still be arriving.
      await replica.repair.idle();
      if (obstacle === undefined) {
        this.#mendedCount++;
        runtime.log.info("damaged data was replaced", { range: replica.rangeId });
        return;
      }
      const isNeeded = obstacle === nobodyElse || !hasOthers(replica);
      if (attempt % attemptsMax !== 0 && !isNeeded) {
        replica.repair.goOn();
        await runtime.clock.sleep(attemptMs, signal);
        continue;
      }
      replica.repair.resume();
      this.#cases.set(replica, { obstacle });
      runtime.log.warn("damaged data stays for now", { range: replica.rangeId, obstacle });
      await runtime.clock.sleep(retryMs, signal);
      this.#cases.set(replica, { obstacle: "" });
    }
  }

  /** Returns undefined on success, otherwise the reason for the failure. */
  async #replace(replica: Replica): Promise<string | undefined> {
    if (!hasOthers(replica)) return "the range has no other replica";
    replica.repair.suspend();
    if (!(await this.#until(() => this.#handsOver(replica), handOverMsMax))) {
      return nobodyElse;
    }
    await replica.repair.hold();
    const leads = () => replica.raft.role === "leader";
    const hasLeader = () => replica.leaderNode !== 0 || leads();
    if (!(await this.#until(hasLeader, handOverMsMax))) return "the range has no leader";
    // A leader that applies nothing cannot hand over: it does not know whether its members are changing.
    if (leads()) return "this replica was elected meanwhile";
    const { restoredCount } = replica;
    const isAwaited = this.#whileSupported(replica.leaderNode);
    let failure: string | undefined;
    this.#request(replica).then(
      () => {
        failure = "the range was changed meanwhile";
      },
      (error: unknown) => {
        failure = error instanceof Error ? error.message : String(error);
      },
    );
    const isRestored = () => replica.restoredCount !== restoredCount;
    const isOver = () => isRestored() || failure !== undefined || !isAwaited();
    await this.#until(isOver, requestMsMax);
    // The snapshot may have come so late that it is still being installed.
    await replica.repair.idle();
    return isRestored() ? undefined : (failure ?? "the leader sent nothing");
  }

  /**
   * Tells whether an answer from this leader can still come. While this replica waits for one, it cannot lead. So it
   * must not go on waiting for a node that fell silent or started again: that one may never have heard the request.
   */
  #whileSupported(leader: NodeId): () => boolean {
    const { liveness } = this.#options;
    const epoch = liveness.supportGivenTo(leader);
    return () => epoch !== 0 && liveness.supportGivenTo(leader) === epoch;
  }

  /** Returns true if another replica leads, or may do so. */
  #handsOver(replica: Replica): boolean {
    if (replica.raft.role !== "leader") return true;
    const { liveness } = this.#options;
    for (const { nodeId, replicaId } of replica.descriptor?.replicas ?? []) {
      if (replicaId === replica.replicaId || !liveness.isLive(nodeId)) continue;
      if (replica.transferLease(nodeId)) break;
    }
    return false;
  }

  async #until(isSo: () => boolean, msMax: number): Promise<boolean> {
    const { clock } = this.#options.runtime;
    for (const untilMs = clock.monotonicMs() + msMax; !isSo();) {
      if (clock.monotonicMs() >= untilMs) return false;
      await clock.sleep(lookMs, this.#abort.signal);
    }
    return true;
  }

  async #request({ rangeId, replicaId, leaderNode }: Replica): Promise<void> {
    const payload = new ByteWriter(16).varint(rangeId).varint(replicaId).finish();
    await this.#options.calls.call(leaderNode, requestMethod, payload, {
      timeoutMs: requestMsMax,
      signal: this.#abort.signal,
    });
  }

  /** Asks for a snapshot as for a slow replica, although this one's log is complete. */
  async #send(to: NodeId, payload: Uint8Array): Promise<Uint8Array> {
    const reader = new ByteReader(payload);
    const replica = this.#options.replica(reader.varint());
    const receiver = reader.varint();
    if (replica?.isLeaseholder !== true) throw refusal("another node serves the range");
    const { raft, replicaId } = replica;
    const outcome = await this.#options.sender.send(replica, to, {
      kind: "snapshot",
      from: replicaId,
      to: receiver,
      term: raft.term,
      // A placeholder: the sender fills in what it really sends.
      snapshot: { index: raft.appliedIndex, term: raft.term, configuration: raft.configuration },
    });
    if (outcome === "failed") throw refusal("the leader could not send its data");
    return new Uint8Array(0);
  }
}

function hasOthers({ descriptor, replicaId }: Replica): boolean {
  return descriptor?.replicas.some((other) => other.replicaId !== replicaId) === true;
}

function refusal(reason: string): SqlError {
  return new SqlError("insufficient_resources", reason);
}
