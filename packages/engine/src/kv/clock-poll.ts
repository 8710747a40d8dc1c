import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { NodeId } from "#base/ids.ts";
import type { RangeDirectory } from "#cluster/range-directory.ts";
import { clockOffsetMsMax, type HlcClock } from "#range/hlc-clock.ts";
import { CallFailed, type Calls } from "#runtime/calls.ts";
import type { Runtime } from "#runtime/ports.ts";

const method = "clock.poll";
const nothing = new Uint8Array(0);
/** In a larger cluster, the calls would cost more than the retries that they save. */
const nodesMax = 32;
/** After a poll that has failed, so that not every transaction waits for a node that hangs. */
const pauseMs = 2_000;
/** The node that need not answer is asked only if the others take longer. */
const spareDelayMs = 5;

export interface ClockPollOptions {
  readonly runtime: Pick<Runtime, "clock" | "log" | "metrics">;
  readonly hlc: HlcClock;
  readonly calls: Pick<Calls, "call" | "handle">;
  readonly directory: Pick<RangeDirectory, "spread">;
  readonly self: NodeId;
  readonly members: () => readonly { readonly nodeId: NodeId }[];
  readonly isRemoved: (nodeId: NodeId) => boolean;
}

/**
 * Moves this node's clock past every commit that was acknowledged so far, by asking the others for theirs
 * ([why](../../../../docs/decisions/0028-readers-poll-the-clocks.md)).
 *
 * A commit's timestamp reaches a majority of some range in a frame of Raft, and nobody takes such a frame without its clock. So where
 * each range has two voters or more, two nodes are past the commit, and one node need not answer.
 */
export class ClockPoll {
  readonly #options: ClockPollOptions;
  #present: Promise<boolean> | undefined;
  /** For those who came while the present one was under way: some of its answers may be from before their time. */
  #next: Promise<boolean> | undefined;
  #pausedUntilMs = 0;
  #failureCount = 0;
  /** The last poll did without it. */
  #spare: NodeId | undefined;

  constructor(options: ClockPollOptions) {
    this.#options = options;
    options.runtime.metrics.observeCounter(
      "clock_poll_failures",
      "Polls of the other nodes' clocks that failed",
      () => this.#failureCount,
    );
    options.calls.handle(method, () => {
      const writer = new ByteWriter(32).timestamp(options.hlc.now());
      for (const nodeId of this.#nodes()) writer.varint(nodeId);
      return Promise.resolve(writer.finish());
    });
  }

  /** Whether it has worked. It does not reject. Undefined where no poll is made: in a single range, its leaseholder's clock is enough. */
  run(): Promise<boolean> | undefined {
    const { directory, runtime } = this.#options;
    const { rangeCount, isWhole } = directory.spread;
    if ((isWhole && rangeCount === 1) || runtime.clock.monotonicMs() < this.#pausedUntilMs)
      return undefined;
    if (this.#next !== undefined) return this.#next;
    if (this.#present === undefined) return (this.#present = this.#poll());
    return (this.#next = this.#present.then(() => {
      this.#next = undefined;
      return this.run() ?? false;
    }));
  }

  async #poll(): Promise<boolean> {
    const hasWorked = await this.#askAll();
    if (!hasWorked) {
      this.#failureCount++;
      this.#pausedUntilMs = this.#options.runtime.clock.monotonicMs() + pauseMs;
    }
    this.#present = undefined;
    return hasWorked;
  }

  #askAll(): Promise<boolean> {
    const { directory, runtime, self } = this.#options;
    const { isWhole, votersMin } = directory.spread;
    const nodes = this.#nodes();
    const open = new Set([...nodes].filter((nodeId) => nodeId !== self));
    if (open.size === 0 || nodes.size > nodesMax)
      return Promise.resolve(open.size === 0 && isWhole);
    const missingMax = isWhole && votersMin >= 2 && nodes.size > 2 ? 1 : 0;
    const spare = missingMax === 1 && open.has(this.#spare ?? self) ? this.#spare : undefined;
    let failedCount = 0;
    return new Promise((resolve) => {
      const ask = async (nodeId: NodeId): Promise<void> => {
        const answer = await this.#ask(nodeId, nodes);
        const counts = answer === "told";
        if (answer === "moreNodes") failedCount = Infinity;
        if (counts) open.delete(nodeId);
        if (counts ? open.size !== missingMax : ++failedCount <= missingMax) return;
        [this.#spare] = open;
        cancel?.();
        resolve(counts);
      };
      const cancel =
        spare === undefined ? undefined : runtime.clock.after(spareDelayMs, () => void ask(spare));
      for (const nodeId of open) if (nodeId !== spare) void ask(nodeId);
    });
  }

  /** `moreNodes` fails the poll: nodes that are not asked may be a majority of some range. */
  async #ask(nodeId: NodeId, asked: ReadonlySet<NodeId>): Promise<"told" | "silent" | "moreNodes"> {
    const { calls, hlc, runtime, isRemoved } = this.#options;
    try {
      const reader = new ByteReader(
        await calls.call(nodeId, method, nothing, { timeoutMs: clockOffsetMsMax }),
      );
      if (!hlc.receive(reader.timestamp())) return "silent";
      while (!reader.isAtEnd) {
        const named = reader.varint();
        if (!asked.has(named) && !isRemoved(named)) return "moreNodes";
      }
      return "told";
    } catch (error) {
      if (!(error instanceof CallFailed))
        runtime.log.warn("a node's clock was not told", { nodeId, error });
      return "silent";
    }
  }

  /** A node that has just joined may have replicas before its record is known here. */
  #nodes(): ReadonlySet<NodeId> {
    const { directory, members, self, isRemoved } = this.#options;
    const nodes = new Set([self]);
    for (const { nodeId } of members()) nodes.add(nodeId);
    for (const nodeId of directory.spread.nodeIds) if (!isRemoved(nodeId)) nodes.add(nodeId);
    return nodes;
  }
}
