import type { ClusterView, NodeState } from "#cluster/cluster-view.ts";
import type { LivenessTable } from "#cluster/liveness-table.ts";
import { describeClockError, type HlcClock } from "#range/hlc-clock.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Clock } from "#runtime/ports.ts";
import { requireParser } from "#sql/parse/grammar.ts";
import type { SharedLog } from "#storage/shared-log.ts";
import type { Store } from "#storage/store.ts";
import type { HealthMonitor, LiveCheck } from "./health-monitor.ts";
import { spaceCheck, type SpaceWatch } from "./space-watch.ts";

export interface LiveCheckSources {
  readonly clock: Clock;
  readonly hlc: Pick<HlcClock, "standstillMs">;
  readonly log: SharedLog;
  readonly store: Store;
  readonly view: ClusterView;
  readonly liveness: LivenessTable;
  readonly space: SpaceWatch;
  readonly stores: NodeReplicas;
  readonly eventLoopDelayP99Ms: () => number;
}

/** A loop that is late by this much misses heartbeats before long. */
const eventLoopDelayMsMax = 1_000;

/** The checks that decide whether a node that has started is Ready. */
export function addLiveChecks(health: HealthMonitor, sources: LiveCheckSources): void {
  for (const check of [
    // These two come first, because they make the next ones fail, too.
    clockCheck(sources),
    storeWritesCheck(sources),
    rangesCheck(sources),
    leasesCheck(sources),
    logCheck(sources),
    flushCheck(sources),
    peersCheck(sources),
    drainCheck(sources),
    membershipCheck(sources),
    spaceCheck(sources.space),
    dataCheck(sources),
    eventLoopCheck(sources),
    parserCheck(),
  ]) {
    health.addCheck(check);
  }
}

function parserCheck(): LiveCheck {
  return {
    name: "parser",
    failureMeans: "NotReady",
    look() {
      return requireParser()
        ? { passed: true, detail: "statements can be parsed" }
        : { passed: false, detail: "no statement can be parsed; another parser is being loaded" };
    },
  };
}

/** So long a start waits for all ranges; the rest may take a while, and are served when wanted. */
const startMsMax = 5_000;

/**
 * Longer than a lease is away when it moves, or when a node fails. All nodes see that: if each of them said that it
 * cannot serve, clients would have nowhere to go, and their statements only wait.
 */
const unservedMsMax = 5_000;

export function rangesCheck({
  clock,
  view,
}: {
  readonly clock: Clock;
  readonly view: Pick<ClusterView, "rangeService">;
}): LiveCheck {
  const startedAtMs = clock.monotonicMs();
  let servedAtMs = -Infinity;
  let wereAllServed = false;
  return {
    name: "ranges",
    failureMeans: "NotReady",
    look() {
      const { rangeCount, unservedCount, isSystemServed } = view.rangeService();
      const nowMs = clock.monotonicMs();
      if (isSystemServed) {
        wereAllServed ||= unservedCount === 0 || nowMs - startedAtMs >= startMsMax;
        // Of many ranges, some or other is always between two leases.
        const isServed = wereAllServed ? unservedCount * 2 <= rangeCount : unservedCount === 0;
        if (isServed) servedAtMs = nowMs;
      }
      if (nowMs - servedAtMs < unservedMsMax) {
        return nowMs === servedAtMs
          ? { passed: true, detail: "ranges have leaseholders that can be reached" }
          : { passed: true, detail: "ranges are getting other leaseholders" };
      }
      return {
        passed: false,
        detail: isSystemServed
          ? unserved(unservedCount, rangeCount)
          : "no leaseholder can be reached for the system's range",
      };
    },
  };
}

function leasesCheck({ clock, view }: LiveCheckSources): LiveCheck {
  let servedAtMs = clock.monotonicMs();
  return {
    name: "leases",
    failureMeans: "Degraded",
    look() {
      const { rangeCount, unservedCount } = view.rangeService();
      const nowMs = clock.monotonicMs();
      if (unservedCount === 0) servedAtMs = nowMs;
      return nowMs - servedAtMs < unservedMsMax
        ? {
            passed: true,
            detail: `${rangeCount - unservedCount} of ${rangeCount} ranges are served`,
          }
        : { passed: false, detail: unserved(unservedCount, rangeCount) };
    },
  };
}

function unserved(unservedCount: number, rangeCount: number): string {
  return `no leaseholder can be reached for ${unservedCount} of ${rangeCount} ranges; their statements wait or fail`;
}

/** A sync takes a millisecond or so; one that takes this long belongs to a disk that hangs. */
const syncAgeMsMax = 2_000;

function logCheck({ log }: LiveCheckSources): LiveCheck {
  return {
    name: "write-ahead log",
    failureMeans: "NotReady",
    look() {
      // Reads go on, and the check of the disk space says what is wrong.
      if (log.isWaitingForRoom) return { passed: true, detail: "waits for room on the disk" };
      const ageMs = Math.round(log.syncAgeMs);
      return ageMs < syncAgeMsMax
        ? { passed: true, detail: "writes and syncs return" }
        : {
            passed: false,
            detail: `a sync has not returned for ${ageMs} ms; no write is confirmed`,
          };
    },
  };
}

export function storeWritesCheck({ hlc }: Pick<LiveCheckSources, "hlc">): LiveCheck {
  return {
    name: "store writes",
    failureMeans: "NotReady",
    look() {
      const lateMs = Math.round(hlc.standstillMs);
      return lateMs < syncAgeMsMax
        ? { passed: true, detail: "writes to the store return" }
        : {
            passed: false,
            detail: `a write is ${lateMs} ms overdue; until it returns, this node can neither serve nor hear its peers`,
          };
    },
  };
}

/** Many times what starts a flush: applied writes pile up in memory faster than they reach the disk. */
const unflushedBytesMax = 256 * 1024 * 1024;

export function flushCheck({
  store,
  stores,
}: Pick<LiveCheckSources, "store" | "stores">): LiveCheck {
  return {
    name: "store flush",
    failureMeans: "Degraded",
    look() {
      const bytes = store.unflushedBytes;
      const waiting = `${Math.ceil(bytes / 1_048_576)} MiB wait to be flushed`;
      if (stores.gate.hasDroppedLately) {
        const detail = `${waiting}; this disk is too slow for the writes, so its replicas fall behind the others`;
        return { passed: false, detail };
      }
      return { passed: bytes < unflushedBytesMax, detail: waiting };
    },
  };
}

export function peersCheck({
  view,
  liveness,
}: Pick<LiveCheckSources, "view" | "liveness">): LiveCheck {
  return {
    name: "peers",
    failureMeans: "Degraded",
    look() {
      const peers = view
        .nodes()
        .filter((node) => !node.isSelf && node.record.membership === "active");
      const silent = peers.filter((node) => node.liveness !== "live");
      const deaf = peers.filter(
        (node) => node.liveness === "live" && liveness.isDeaf(node.record.nodeId),
      );
      if (deaf.length > 0 && (silent.length + deaf.length) * 2 > peers.length) {
        const names = deaf.map((node) => node.record.nodeId).join(", ");
        return {
          passed: false,
          detail: `no answer to heartbeats from node ${names}; check the clocks and the network`,
        };
      }
      if (silent.length === 0) {
        return { passed: true, detail: `all ${peers.length} other nodes answer heartbeats` };
      }
      const names = silent.map((node) => node.record.nodeId).join(", ");
      // A peer that is away is that peer's trouble: this node is degraded when its side is a minority.
      const isMajority = (peers.length - silent.length + 1) * 2 > peers.length + 1;
      return { passed: isMajority, detail: `no heartbeat from node ${names}` };
    },
  };
}

function ownState(view: Pick<ClusterView, "nodes">): NodeState | undefined {
  return view.nodes().find(({ isSelf }) => isSelf)?.state;
}

/** It serves what is asked of it; whoever sends clients to nodes should send them elsewhere. */
function drainCheck({ view }: LiveCheckSources): LiveCheck {
  return {
    name: "drain",
    failureMeans: "Degraded",
    look() {
      const state = ownState(view);
      return state === "draining" || state === "decommissioning"
        ? { passed: false, detail: `the node is ${state}; connect to another one` }
        : { passed: true, detail: "the node is to serve" };
    },
  };
}

export function membershipCheck({
  view,
}: {
  readonly view: Pick<ClusterView, "nodes" | "isMembershipKnown">;
}): LiveCheck {
  return {
    name: "membership",
    failureMeans: "NotReady",
    look() {
      if (!view.isMembershipKnown) {
        return { passed: false, detail: "not read yet whether the node is to serve" };
      }
      return ownState(view) === "decommissioned"
        ? { passed: false, detail: "the node was removed from the cluster; stop it for good" }
        : { passed: true, detail: "a member of the cluster" };
    },
  };
}

/** Clients are served by other replicas, as far as there are some. */
function dataCheck({ stores }: LiveCheckSources): LiveCheck {
  return {
    name: "stored data",
    failureMeans: "Degraded",
    look() {
      const [first, ...others] = stores.care.mending.damaged;
      if (first === undefined) return { passed: true, detail: "no damage is known" };
      const more = others.length === 0 ? "" : ` and ${others.length} more`;
      const state =
        first.obstacle === ""
          ? "is replaced from the other nodes"
          : `cannot be replaced: ${first.obstacle}`;
      const detail = `shard ${first.rangeId}${more} is damaged on this node's disk and ${state}`;
      return { passed: false, detail };
    },
  };
}

export function clockCheck({ liveness }: Pick<LiveCheckSources, "liveness">): LiveCheck {
  return {
    name: "clock",
    failureMeans: "Degraded",
    look() {
      const errorMs = liveness.clocks.ownErrorMs;
      if (errorMs !== 0) return { passed: false, detail: describeClockError(errorMs) };
      return liveness.isClockOff()
        ? { passed: false, detail: "this clock differs from most others by nearly what is allowed" }
        : { passed: true, detail: "agrees with the other nodes" };
    },
  };
}

function eventLoopCheck({ eventLoopDelayP99Ms }: LiveCheckSources): LiveCheck {
  return {
    name: "event loop",
    failureMeans: "Degraded",
    look() {
      const delayMs = Math.round(eventLoopDelayP99Ms());
      return {
        passed: delayMs < eventLoopDelayMsMax,
        detail: `99 of 100 turns are less than ${delayMs} ms late`,
      };
    },
  };
}
