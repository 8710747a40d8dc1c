import type { NodeId } from "#base/ids.ts";
import type { Cancel } from "#runtime/ports.ts";
import { Pulse } from "#runtime/pulse.ts";
import type { BreakerState } from "./breaker.ts";
import { probeMethod, TargetNode, type HeartbeatAge, type TargetContext } from "./target-node.ts";

/** The part of the liveness table that reports when a node is heard from. */
export interface HeartbeatFeed extends HeartbeatAge {
  onHeard(handler: (node: NodeId) => void): Cancel;
}

/** A member of the cluster that may get requests. */
export interface TargetAddress {
  readonly nodeId: NodeId;
  /** `host:port` of its gRPC server. Operators and metrics identify the node by it. */
  readonly address: string;
}

export interface TargetsOptions extends TargetContext {
  readonly self: NodeId;
  readonly heartbeats: HeartbeatFeed;
  readonly members: () => readonly TargetAddress[];
  readonly isRemoved: (nodeId: NodeId) => boolean;
}

const lookPeriodMs = 200;

/** The nodes to which this one sends requests for ranges. */
export class Targets {
  readonly #options: TargetsOptions;
  readonly #targets = new Map<NodeId, TargetNode>();
  readonly #stops: Cancel[];
  readonly #looks: Pulse;
  #lookedAtMs = 0;

  constructor(options: TargetsOptions) {
    this.#options = options;
    const { runtime, calls, heartbeats } = options;
    const { clock, metrics } = runtime;
    calls.handle(probeMethod, () => Promise.resolve(new Uint8Array()));
    this.#looks = new Pulse(clock, lookPeriodMs, () => this.#look());
    this.#stops = [
      heartbeats.onHeard((node) => {
        this.#targets.get(node)?.heard();
      }),
      () => {
        this.#looks.stop();
      },
    ];
    for (const { name, help, type, read } of figures) {
      metrics.observeFamily({
        name: `distributed_write_target_${name}`,
        help,
        type,
        label: "target",
        flatName: `distributed_write_target_<target>_${name}`,
        read: () => this.members().map(({ address, target }) => [address, read(target)] as const),
      });
    }
  }

  close(): void {
    for (const stop of this.#stops) stop();
    for (const { budget } of this.#targets.values()) budget.turnAway();
  }

  of(nodeId: NodeId): TargetNode {
    let target = this.#targets.get(nodeId);
    if (target === undefined) {
      target = new TargetNode(nodeId, this.#options, () => {
        this.#watch();
      });
      this.#targets.set(nodeId, target);
    }
    return target;
  }

  /** How long ago the work of any target was last seen to wait for the network; see StoreLiveness. */
  get sinceCongestionMs(): number {
    const { heartbeats, self } = this.#options;
    let sinceMs = heartbeats.sinceCongestionMs(self);
    for (const node of this.#targets.keys()) {
      sinceMs = Math.min(sinceMs, heartbeats.sinceCongestionMs(node));
    }
    return sinceMs;
  }

  /** All members in the order of their numbers, whether or not they got any requests. */
  members(): readonly (TargetAddress & { readonly target: TargetNode })[] {
    return this.#options.members().map((member) => ({ ...member, target: this.of(member.nodeId) }));
  }

  #watch(): void {
    if (this.#looks.isRunning) return;
    this.#lookedAtMs = this.#options.runtime.clock.monotonicMs();
    this.#looks.start();
  }

  /** Returns whether there is still something to check. */
  #look(): boolean {
    const { clock } = this.#options.runtime;
    const nowMs = clock.monotonicMs();
    const lateMs = nowMs - this.#lookedAtMs - lookPeriodMs;
    this.#lookedAtMs = nowMs;
    // This node itself was blocked. Messages that it seems to have missed may be here, unread.
    if (lateMs > 2 * lookPeriodMs) return true;
    this.#forgetRemoved();
    let isBusy = false;
    for (const target of this.#targets.values()) if (target.look()) isBusy = true;
    return isBusy;
  }

  /**
   * Nobody probes a node that was removed: it never answers again. To be missing among the members is not enough:
   * a node that starts without a majority knows none of them, and would begin their breakers anew at every look.
   */
  #forgetRemoved(): void {
    for (const [nodeId, { budget }] of this.#targets) {
      if (this.#options.isRemoved(nodeId) && budget.requests === 0) this.#targets.delete(nodeId);
    }
  }
}

const stateNumbers: Readonly<Record<BreakerState, number>> = { closed: 0, open: 1, halfOpen: 2 };

interface Figure {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge";
  read(target: TargetNode): number;
}

const figures: readonly Figure[] = [
  {
    name: "circuit_state",
    help: "Breaker between this node and the target: 0 closed, 1 open, 2 half open",
    type: "gauge",
    read: ({ state }) => stateNumbers[state],
  },
  {
    name: "circuit_open_count",
    help: "Times that the breaker opened",
    type: "counter",
    read: ({ record }) => record.figures.openCount,
  },
  {
    name: "circuit_reject_count",
    help: "Requests that the open breaker kept back",
    type: "counter",
    read: ({ record }) => record.figures.rejectCount,
  },
  {
    name: "retryable_failures",
    help: "Requests without an answer, or refused so that they may come again",
    type: "counter",
    read: (target) => target.figures.retryableFailures,
  },
  {
    name: "non_retryable_failures",
    help: "Requests answered with an error that another attempt would meet again",
    type: "counter",
    read: (target) => target.figures.nonRetryableFailures,
  },
  {
    name: "apply_failures",
    help: "Write requests that were not carried out",
    type: "counter",
    read: (target) => target.figures.applyFailures,
  },
  {
    name: "inflight_rows",
    help: "Keys of write requests under way",
    type: "gauge",
    read: ({ budget }) => budget.rows,
  },
  {
    name: "inflight_bytes",
    help: "Bytes of write requests under way",
    type: "gauge",
    read: ({ budget }) => budget.bytes,
  },
  {
    name: "inflight_rpcs",
    help: "Write requests under way",
    type: "gauge",
    read: ({ budget }) => budget.requests,
  },
  {
    name: "queue_depth",
    help: "Write requests that wait for room in the budget",
    type: "gauge",
    read: ({ budget }) => budget.waitingCount,
  },
  {
    name: "batch_rows_max",
    help: "Keys that one write request may carry now: less than the knob while the target is slow",
    type: "gauge",
    read: ({ batchSize }) => batchSize.rowsMax,
  },
];
