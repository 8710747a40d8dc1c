import { SqlError } from "#base/errors.ts";
import type { NodeId, RangeId, Span } from "#base/ids.ts";
import { containsKey, containsSpan, spansOverlap } from "#base/spans.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import { SnapshotWriter } from "#storage/snapshot.ts";
import type { RangeStateWrite, Store } from "#storage/store.ts";
import { findHeir } from "./merge.ts";
import type { RangeDescriptor } from "./range-descriptor.ts";
import type { Replica } from "./replica.ts";
import { replicaStateFrom, snapshotPositionWrite } from "./replica-state.ts";
import {
  decodeSnapshotHeader,
  readSnapshotChunk,
  readSnapshotId,
  snapshotMethods,
  type SnapshotHeader,
  type SnapshotMessage,
} from "./snapshot-frames.ts";

/** After so long without a message, the sender is considered gone. */
const silenceMsMax = 15_000;

/** A snapshot that was received completely but has not replaced the range's data yet. */
export interface StagedSnapshot {
  readonly message: SnapshotMessage;
  /** Generation of the descriptor in the snapshot. */
  readonly generation: number;
  install(): Promise<void>;
}

export interface SnapshotReceiverOptions {
  readonly runtime: Runtime;
  readonly store: Store;
  readonly calls: Calls;
  /** Returns the replica for the snapshot, and creates it if necessary. Undefined if it may not exist. */
  readonly replicaFor: (rangeId: RangeId, message: SnapshotMessage) => Replica | undefined;
  readonly replicas: () => readonly Replica[];
  /** Whether data of a removed replica in the span is still being deleted. */
  readonly isBeingCleared: (span: Span) => boolean;
  /** Removes a replica whose range was merged into another. Resolves when nothing more of it is applied. */
  readonly dissolve: (replica: Replica) => Promise<void>;
}

interface Incoming {
  readonly from: NodeId;
  readonly id: number;
  readonly header: SnapshotHeader;
  readonly writer: SnapshotWriter;
  readonly replica: Replica;
  chunkCount: number;
  /** The snapshot is being installed. No other can take its place until that is done. */
  isInstalling: boolean;
  giveUp: Cancel;
}

/**
 * Receives snapshots, one at a time. Otherwise a node that returns after a long time would have to store
 * several ranges twice. Other senders are refused and try again.
 */
export class SnapshotReceiver {
  readonly #options: SnapshotReceiverOptions;
  #incoming: Incoming | undefined;
  #isOpening = false;

  constructor(options: SnapshotReceiverOptions) {
    this.#options = options;
    const { calls } = options;
    calls.handle(snapshotMethods.begin, async (from, payload) => this.#begin(from, payload));
    calls.handle(snapshotMethods.chunk, async (from, payload) => this.#chunk(from, payload));
    calls.handle(snapshotMethods.finish, async (from, payload) => this.#finish(from, payload));
    calls.handle(snapshotMethods.probe, (from, payload) => {
      const { isInstalling } = this.#expect(from, readSnapshotId(payload));
      if (!isInstalling) throw refusal("its end has not arrived");
      return Promise.resolve(empty);
    });
  }

  async close(): Promise<void> {
    await this.#drop();
  }

  async #begin(from: NodeId, payload: Uint8Array): Promise<Uint8Array> {
    const { id, header } = decodeSnapshotHeader(payload);
    // A sender transfers one snapshot to a node at a time, so it has given up the previous one.
    if (this.#incoming?.from === from && !this.#incoming.isInstalling) await this.#drop();
    if (this.#incoming !== undefined || this.#isOpening)
      throw refusal("another snapshot is coming in");
    const replica = this.#options.replicaFor(header.rangeId, header.message);
    if (replica === undefined) throw refusal("the replica was removed from this node");
    if (this.#isInPlaceOfOthers(header, replica)) throw refusal("another range is in its place");
    this.#isOpening = true;
    try {
      const writer = await SnapshotWriter.open(this.#options.store, header);
      this.#incoming = {
        from,
        id,
        header,
        writer,
        replica,
        chunkCount: 0,
        isInstalling: false,
        giveUp: this.#giveUpLater(),
      };
    } finally {
      this.#isOpening = false;
    }
    return empty;
  }

  async #chunk(from: NodeId, payload: Uint8Array): Promise<Uint8Array> {
    const { id, number, chunk } = readSnapshotChunk(payload);
    const incoming = this.#expect(from, id);
    if (number !== incoming.chunkCount) throw refusal(`chunk ${number} is not the next one`);
    incoming.chunkCount++;
    incoming.giveUp();
    try {
      await incoming.writer.write(chunk);
    } catch (error) {
      // The sender gives up as well. Other senders should not have to wait for this transfer.
      if (this.#incoming === incoming) await this.#drop();
      throw error;
    }
    incoming.giveUp = this.#giveUpLater();
    return empty;
  }

  async #finish(from: NodeId, payload: Uint8Array): Promise<Uint8Array> {
    const incoming = this.#expect(from, readSnapshotId(payload));
    const { header, writer, replica } = incoming;
    incoming.giveUp();
    const { message } = header;
    const state: RangeStateWrite[] = [...header.state, snapshotPositionWrite(message.snapshot)];
    if (this.#isInPlaceOfOthers(header, replica)) {
      await this.#drop();
      throw refusal("another range is in its place");
    }
    incoming.isInstalling = true;
    const outcome = await replica.restore(from, {
      message,
      generation: descriptorIn(header)?.generation ?? 0,
      install: async () => {
        const replaced = replacedSpan(header.span, replica);
        for (const other of this.#overlapping(header, replica)) {
          await this.#options.dissolve(other);
        }
        await writer.install(message.snapshot.index, state, replaced);
      },
    });
    if (outcome === "refused") await writer.abort();
    if (this.#incoming === incoming) this.#incoming = undefined;
    this.#options.runtime.log.info("snapshot received", {
      range: header.rangeId,
      from,
      index: message.snapshot.index,
      outcome,
    });
    return empty;
  }

  /**
   * For example the range that this one is split off from, if this node has not applied the split. While a
   * snapshot is being received, no other range can get in its way: it is the only snapshot, and a split stays
   * within its range.
   */
  #isInPlaceOfOthers(header: SnapshotHeader, replica: Replica): boolean {
    const incoming = descriptorIn(header);
    if (incoming === undefined || this.#options.isBeingCleared(header.span)) return true;
    const overlapping = this.#overlapping(header, replica);
    const replaced = [replica, ...overlapping];
    return overlapping.some(
      (other) => !isPartOf(other, incoming) || this.#isAwaited(other, replaced),
    );
  }

  /**
   * Whether the replica of the left range will take this one over, so that it must stay. Not if the snapshot
   * replaces both.
   */
  #isAwaited({ freeze }: Replica, replaced: readonly Replica[]): boolean {
    const heir = freeze && findHeir(freeze, this.#options.replicas());
    return heir !== undefined && !replaced.includes(heir);
  }

  #overlapping({ span }: SnapshotHeader, replica: Replica): readonly Replica[] {
    return this.#options
      .replicas()
      .filter(
        (other) =>
          other !== replica &&
          other.descriptor !== undefined &&
          spansOverlap(other.descriptor.span, span),
      );
  }

  #expect(from: NodeId, id: number): Incoming {
    const incoming = this.#incoming;
    if (incoming === undefined || incoming.from !== from || incoming.id !== id) {
      throw refusal("no such snapshot is coming in");
    }
    return incoming;
  }

  #giveUpLater(): Cancel {
    return this.#options.runtime.clock.after(silenceMsMax, () => {
      void this.#drop();
    });
  }

  async #drop(): Promise<void> {
    const incoming = this.#incoming;
    if (incoming === undefined) return;
    this.#incoming = undefined;
    incoming.giveUp();
    await incoming.writer.abort();
  }
}

function descriptorIn({ state }: SnapshotHeader): RangeDescriptor | undefined {
  const records = new Map(state.map(({ name, value }) => [name, value]));
  return replicaStateFrom((name) => records.get(name))?.descriptor;
}

/**
 * A range keeps its first key until it is merged into another. So if that key lies in a later descriptor of
 * another range, it was merged into that range. The snapshot includes the merge, which this node has not
 * seen.
 */
function isPartOf({ descriptor }: Replica, incoming: RangeDescriptor): boolean {
  return (
    descriptor !== undefined &&
    descriptor.generation < incoming.generation &&
    containsKey(incoming.span, descriptor.span.start)
  );
}

/** If the range was split since, the snapshot replaces only its present part here. */
function replacedSpan(span: Span, { descriptor }: Replica): Span {
  if (descriptor === undefined || !spansOverlap(descriptor.span, span)) return span;
  return containsSpan(span, descriptor.span)
    ? span
    : { start: span.start, end: descriptor.span.end };
}

const empty = new Uint8Array(0);

function refusal(reason: string): SqlError {
  return new SqlError("insufficient_resources", `snapshot refused: ${reason}`);
}
