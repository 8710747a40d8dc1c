import { isSqlError } from "#base/errors.ts";
import type { NodeId, Span } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Network, Runtime } from "#runtime/ports.ts";
import type { SharedLog } from "#storage/shared-log.ts";
import { openSnapshot, type StoreSnapshot } from "#storage/snapshot.ts";
import type { Store } from "#storage/store.ts";
import { hasLeft } from "./range-descriptor.ts";
import type { Replica } from "./replica.ts";
import { replicaStateFrom } from "./replica-state.ts";
import {
  encodeSnapshotChunk,
  encodeSnapshotHeader,
  encodeSnapshotId,
  snapshotMethods,
  type SnapshotMessage,
} from "./snapshot-frames.ts";

const chunkBytes = 256 * 1024;
const callTimeoutMs = 10_000;
/** Installing may have to wait for a flush and for the disk. */
const finishTimeoutMs = 60_000;
const probePeriodMs = 2_000;
/** How often a transfer looks whether its receiver is still a member. */
const memberCheckMs = 500;

const receiverLeft = new Error("the receiver has left the range");

/** What the sender needs of a replica. */
export interface SendingReplica extends Pick<
  Replica,
  "rangeId" | "descriptor" | "isClosed" | "holdLog" | "reportSnapshot"
> {
  readonly raft: Pick<Replica["raft"], "role">;
}

export interface SnapshotSenderOptions {
  readonly runtime: Runtime;
  readonly log: SharedLog;
  readonly store: Store;
  readonly calls: Calls;
  readonly knobs: Pick<KnobValues, "snapshotBytesPerSecond">;
}

/** The same calls on another channel, so that snapshots do not delay requests. */
export function onChannel(network: Network, channel: "bulk"): Network {
  return {
    self: network.self,
    send: (to, _channel, frame) => {
      network.send(to, channel, frame);
    },
    receive: (_channel, handler) => {
      network.receive(channel, handler);
    },
    setAddress: (node, address) => {
      network.setAddress(node, address);
    },
    hasAddress: (node) => network.hasAddress(node),
    sinceCongestionMs: (node) => network.sinceCongestionMs(node),
    onPeerState: (handler) => network.onPeerState(handler),
  };
}

/**
 * Sends a range's state to a replica that is too far behind for the log. Sends one at a time to each node,
 * because it accepts no more; others wait here. So a transfer ends when its receiver has left the range, as after a cancelled move.
 */
export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  /**
   * Running transfers by range and receiving replica. The value is the sending replica, because this node may
   * leave the range during the transfer and lead it again with another replica.
   */
  readonly #underWay = new Map<string, SendingReplica>();
  /** For each node: settles when all waiting and running snapshots for it are done. */
  readonly #lanes = new Map<NodeId, Promise<void>>();
  /** Of the transfers that are sending. */
  readonly #aborts = new Set<AbortController>();
  #isClosed = false;
  #lastId = 0;
  /** When the next bytes may be sent without exceeding the rate. */
  #freeAtMs = 0;

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
  }

  /**
   * Reports the result to the replica's Raft and to the caller. Fails at once if the same transfer is already
   * running.
   */
  async send(
    replica: SendingReplica,
    to: NodeId,
    message: SnapshotMessage,
  ): Promise<"finished" | "failed"> {
    if (this.#isClosed) return "failed";
    const name = `${replica.rangeId}/${message.to}`;
    const isUnderWay = this.#underWay.has(name);
    this.#underWay.set(name, replica);
    if (isUnderWay) return "failed";
    const turn = this.#lanes.get(to) ?? Promise.resolve();
    let outcome: "finished" | "failed" = "failed";
    const lane = turn.then(async () => {
      outcome = await this.#transfer(replica, to, message);
      const waiting = this.#underWay.get(name);
      this.#underWay.delete(name);
      waiting?.reportSnapshot(message.to, outcome);
      if (this.#lanes.get(to) === lane) this.#lanes.delete(to);
    });
    this.#lanes.set(to, lane);
    await lane;
    return outcome;
  }

  close(): void {
    this.#isClosed = true;
    for (const abort of this.#aborts) abort.abort(new Error("the node stops"));
  }

  async #transfer(
    replica: SendingReplica,
    to: NodeId,
    message: SnapshotMessage,
  ): Promise<"finished" | "failed"> {
    const { log, store, runtime } = this.#options;
    const { rangeId } = replica;
    if (replica.raft.role !== "leader" || replica.isClosed || this.#isClosed) {
      return "failed";
    }
    // The entries after the snapshot must still exist when it has arrived.
    const release = replica.holdLog();
    const abort = new AbortController();
    this.#aborts.add(abort);
    const stopChecking = runtime.clock.every(memberCheckMs, () => {
      const { descriptor } = replica;
      if (descriptor !== undefined && hasLeft(descriptor, message.to)) abort.abort(receiverLeft);
    });
    let snapshot: StoreSnapshot | undefined;
    try {
      // The range may be split before the snapshot is open.
      snapshot = await openSnapshot(store, { rangeId, span: spanIn, chunkBytes });
      const index = snapshot.appliedIndex;
      const term = log.rangeLog(rangeId).term(index);
      const records = new Map(snapshot.state.map(({ name, value }) => [name, value]));
      const state = replicaStateFrom((name) => records.get(name));
      if (term === undefined || state === undefined) return "failed";
      await this.#stream(to, snapshot, abort, {
        rangeId,
        span: snapshot.span,
        message: { ...message, snapshot: { index, term, configuration: state.configuration } },
        bytesExpected: store.statistics(rangeId).liveBytes,
        state: snapshot.state,
      });
      return "finished";
    } catch (error) {
      // A receiver accepts one snapshot at a time, so refusals are normal.
      const level = isRefusal(error) || error === receiverLeft ? "debug" : "warn";
      runtime.log[level]("snapshot not sent", { range: rangeId, to, reason: reasonOf(error) });
      return "failed";
    } finally {
      stopChecking();
      this.#aborts.delete(abort);
      snapshot?.close();
      release();
    }
  }

  /** Waits until so many more bytes may be sent. */
  async #pace(bytes: number, signal: AbortSignal): Promise<void> {
    const { knobs, runtime } = this.#options;
    const nowMs = runtime.clock.monotonicMs();
    const startsAtMs = Math.max(nowMs, this.#freeAtMs);
    this.#freeAtMs = startsAtMs + (bytes * 1_000) / knobs.snapshotBytesPerSecond;
    if (startsAtMs > nowMs) await runtime.clock.sleep(startsAtMs - nowMs, signal);
  }

  async #stream(
    to: NodeId,
    snapshot: StoreSnapshot,
    abort: AbortController,
    header: Parameters<typeof encodeSnapshotHeader>[1],
  ): Promise<void> {
    const { calls } = this.#options;
    const { signal } = abort;
    const id = ++this.#lastId;
    const options = { timeoutMs: callTimeoutMs, signal };
    await calls.call(to, snapshotMethods.begin, encodeSnapshotHeader(id, header), options);
    let chunk = await snapshot.next();
    for (let number = 0; chunk !== undefined; number++) {
      const payload = encodeSnapshotChunk(id, number, chunk);
      await this.#pace(payload.length, signal);
      // The next chunk is read while the receiver stores this one. Neither may outlast a failure of the other.
      const [sent, read] = await Promise.allSettled([
        calls.call(to, snapshotMethods.chunk, payload, options),
        snapshot.next(),
      ]);
      if (read.status === "rejected") throw read.reason;
      if (sent.status === "rejected") throw sent.reason;
      chunk = read.value;
    }
    await this.#finish(to, encodeSnapshotId(id), abort);
  }

  /** Probes tell a long installation from a lost call or answer, which would hold up all snapshots for that node. */
  async #finish(to: NodeId, id: Uint8Array, abort: AbortController): Promise<void> {
    const { calls, runtime } = this.#options;
    const { signal } = abort;
    const stopProbing = runtime.clock.every(probePeriodMs, () => {
      calls
        .call(to, snapshotMethods.probe, id, { timeoutMs: probePeriodMs })
        .catch((error: unknown) => {
          if (isRefusal(error)) abort.abort(error);
        });
    });
    try {
      await calls.call(to, snapshotMethods.finish, id, { timeoutMs: finishTimeoutMs, signal });
    } finally {
      stopProbing();
    }
  }
}

function isRefusal(error: unknown): boolean {
  return isSqlError(error) && error.condition === "insufficient_resources";
}

function spanIn(records: ReadonlyMap<string, Uint8Array>): Span {
  const state = replicaStateFrom((name) => records.get(name));
  if (state === undefined) throw new Error("the range has no data here");
  return state.descriptor.span;
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
