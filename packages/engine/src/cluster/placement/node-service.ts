import { assert } from "#base/assert.ts";
import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import { nodeKey, rangeDescriptorSpan } from "#base/keys.ts";
import { decodeRangeDescriptor, replicaOn, type RangeDescriptor } from "#range/range-descriptor.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import type { Members } from "#cluster/members.ts";
import type { DecommissionCheck, NodeOperations } from "#cluster/node-operations.ts";
import {
  decodeNodeRecord,
  encodeNodeRecord,
  type Membership,
  type NodeRecord,
} from "#cluster/node-record.ts";
import type { OperationOutcome, StuckRange } from "#cluster/range-operations.ts";
import type { ClusterSettings } from "#cluster/settings.ts";
import type { SystemRecords } from "#cluster/system-records.ts";
import { rulesFor } from "#cluster/zone-config.ts";
import { decide, type StoreFacts } from "./allocator.ts";
import type { Placement } from "./placement.ts";
import { readList, readStuckRange, writeList, writeStuckRange } from "./placement-codec.ts";

export interface NodeServiceOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly stores: NodeReplicas;
  readonly members: Members;
  readonly settings: ClusterSettings;
  readonly knobs: Pick<KnobValues, "placementFrozen" | "replicationFactor">;
  readonly calls: Calls;
  readonly placement: Placement;
}

const methods = {
  refresh: "cluster.refreshMembers",
  leases: "placement.leases",
  leaving: "placement.leaving",
  leads: "placement.leads",
} as const;

const callTimeoutMs = 3_000;
const drainMs = 30_000;
const drainPauseMs = 50;
const finishPeriodMs = 2_000;
/** Named in one answer; the rest is only counted. */
const stuckNamedMax = 100;
const looksMax = 4;
const lookPauseMs = 250;
const unledReason = "no leaseholder answers for it";
const isUnled = ({ reason }: StuckRange): boolean => reason === unledReason;

/** One leaseholder's report about a node that is to be removed. */
interface LeavingReport {
  readonly rangeIds: readonly RangeId[];
  readonly stuck: readonly StuckRange[];
}

/** Drains and decommissions nodes, whichever node is asked. */
export class NodeService implements NodeOperations {
  readonly #options: NodeServiceOptions;
  readonly #abort = new AbortController();
  #records: SystemRecords | undefined;
  #stop: Cancel = () => {};
  #isFinishing = false;

  constructor(options: NodeServiceOptions) {
    this.#options = options;
    const { calls, members, placement } = options;
    calls.handle(methods.refresh, async () => {
      await members.refresh();
      placement.nodesChanged();
      return new Uint8Array(0);
    });
    calls.handle(methods.leases, () => {
      const { held, movable } = placement.leases.count();
      return Promise.resolve(new ByteWriter().varint(held).varint(movable).finish());
    });
    calls.handle(methods.leads, (_from, payload) => {
      const reader = new ByteReader(payload);
      const { isLeaseholder, descriptor } = options.stores.replica(reader.varint()) ?? {};
      // Earlier releases do not name the leaving node, and pass over it when they are asked.
      const leaving = reader.isAtEnd ? 0 : reader.varint();
      const isWithout = descriptor !== undefined && replicaOn(descriptor, leaving) === undefined;
      return Promise.resolve(
        new ByteWriter().boolean(isLeaseholder === true && isWithout).finish(),
      );
    });
    calls.handle(methods.leaving, (_from, payload) =>
      Promise.resolve(encodeReport(this.#reportOn(new ByteReader(payload).varint()))),
    );
  }

  /** Sees decommissions through: whatever node was asked for one may itself be gone by then. */
  start(records: SystemRecords): void {
    this.#records = records;
    this.#stop = this.#options.runtime.clock.every(finishPeriodMs, () => {
      void this.#finishDecommissions();
    });
  }

  close(): void {
    this.#abort.abort(new Error("the node stops"));
    this.#stop();
  }

  async readRecords(): Promise<void> {
    const { members, runtime } = this.#options;
    const isRead = await new Promise<boolean>((resolve) => {
      const cancel = runtime.clock.after(callTimeoutMs, () => resolve(false));
      void members.readAnew().then(resolve).finally(cancel);
    });
    if (!isRead) {
      throw new Error("this node cannot read at present which nodes are drained; ask another one");
    }
  }

  async drain(nodeId: NodeId): Promise<OperationOutcome<{ readonly leasesLeft: number }>> {
    const refusal = this.#whyNotNode(nodeId) ?? this.#whyNobodyElse(nodeId);
    if (refusal !== undefined) return refusal;
    await this.#change(nodeId, (record) => ({ ...record, isDraining: true }));
    return { kind: "done", value: { leasesLeft: await this.#awaitDrain(nodeId) } };
  }

  async undrain(nodeId: NodeId): Promise<OperationOutcome<void>> {
    const refusal = this.#whyNotNode(nodeId);
    if (refusal !== undefined) return refusal;
    await this.#change(nodeId, (record) => ({ ...record, isDraining: false }));
    return { kind: "done", value: undefined };
  }

  /** Among thousands of leases, some are always on their way. A range counts as unled only if it is so at every look. */
  async decommissionCheck(nodeId: NodeId): Promise<DecommissionCheck> {
    let check = await this.#check(nodeId);
    for (let looks = 1; looks < looksMax && check.stuck.some(isUnled); looks++) {
      await this.#options.runtime.clock.sleep(lookPauseMs, this.#abort.signal);
      const unled = new Set(check.stuck.filter(isUnled).map(({ rangeId }) => rangeId));
      const next = await this.#check(nodeId);
      check = {
        ...next,
        stuck: next.stuck.filter((one) => !isUnled(one) || unled.has(one.rangeId)),
      };
    }
    return check;
  }

  async #check(nodeId: NodeId): Promise<DecommissionCheck> {
    const { calls, members, placement } = this.#options;
    const request = new ByteWriter().varint(nodeId).finish();
    const missingNodes: NodeId[] = [];
    const stuck: StuckRange[] = [];
    const covered = new Set<RangeId>();
    const reports = members.all
      .filter(({ membership }) => membership !== "removed")
      .map(async (record) => {
        try {
          const answer = await calls.call(record.nodeId, methods.leaving, request, {
            timeoutMs: callTimeoutMs,
          });
          const report = decodeReport(answer);
          for (const rangeId of report.rangeIds) covered.add(rangeId);
          stuck.push(...report.stuck);
        } catch {
          // A silent node leads nothing for long: what it led is found by its records below.
          const isLive = placement.stores.find(record.nodeId)?.life === "live";
          if (isLive && record.nodeId !== nodeId) missingNodes.push(record.nodeId);
        }
      });
    await Promise.all(reports);
    // Ranges without a leader are only known from their records.
    let replicaCount = covered.size;
    for (const { rangeId, replicas } of await this.#rangeRecords()) {
      if (covered.has(rangeId) || !replicas.some((replica) => replica.nodeId === nodeId)) continue;
      if (await this.#isLedWithout(rangeId, nodeId)) continue;
      replicaCount++;
      stuck.push({ rangeId, cause: "decommissioning", reason: unledReason, sinceMs: 0 });
    }
    stuck.sort((a, b) => a.rangeId - b.rangeId);
    return { nodeId, replicaCount, stuck, missingNodes };
  }

  async decommission(
    nodeId: NodeId,
  ): Promise<
    OperationOutcome<{ readonly state: "moving" | "removed"; readonly check: DecommissionCheck }>
  > {
    const record = this.#options.members.find(nodeId);
    if (record?.membership === "removed") {
      const check = { nodeId, replicaCount: 0, stuck: [], missingNodes: [] };
      return { kind: "done", value: { state: "removed", check } };
    }
    const refusal =
      this.#whyNotNode(nodeId) ?? this.#whyNobodyElse(nodeId) ?? this.#whyTooFew(nodeId);
    if (refusal !== undefined) return refusal;
    const check = await this.decommissionCheck(nodeId);
    if (record?.membership === "active") {
      const reason = whyNotDecommission(check);
      if (reason !== undefined) return reason;
      await this.#change(nodeId, (known) => ({ ...known, membership: "decommissioning" }));
      return { kind: "done", value: { state: "moving", check } };
    }
    const state = (await this.#finish(check)) ? "removed" : "moving";
    return { kind: "done", value: { state, check } };
  }

  async recommission(nodeId: NodeId): Promise<OperationOutcome<void>> {
    const refusal = this.#whyNotNode(nodeId);
    if (refusal !== undefined) return refusal;
    await this.#change(nodeId, (record) =>
      record.membership === "decommissioning" ? { ...record, membership: "active" } : record,
    );
    return { kind: "done", value: undefined };
  }

  #whyNotNode(nodeId: NodeId): Refused | undefined {
    const record = this.#options.members.find(nodeId);
    if (record === undefined) {
      return refuse(`the cluster has no node ${nodeId}`, "The topology lists the nodes.");
    }
    if (record.membership === "removed") {
      return refuse(
        `node ${nodeId} was removed from the cluster`,
        "Start a node with a number that was never used.",
      );
    }
    return undefined;
  }

  get #started(): SystemRecords {
    assert(this.#records !== undefined, "nodes are changed by a node that has started");
    return this.#records;
  }

  #whyNobodyElse(nodeId: NodeId): Refused | undefined {
    const { placement } = this.#options;
    placement.stores.forget();
    const isThere = placement.stores.all.some(
      (store) =>
        store.nodeId !== nodeId &&
        store.life === "live" &&
        store.membership === "active" &&
        !store.isDraining,
    );
    if (isThere) return undefined;
    return refuse(
      `no other node is live that could take over from node ${nodeId}`,
      "Start another node, or undrain one.",
    );
  }

  /**
   * A node that is away takes no replica and may never return, so a node that serves may not count on it. One that is
   * lost itself may leave beside it: several are replaced one after the other.
   */
  #whyTooFew(nodeId: NodeId): Refused | undefined {
    const { members, knobs, placement } = this.#options;
    const { replicationFactor } = knobs;
    const lifeOf = (node: NodeId) => placement.stores.find(node)?.life;
    const active = members.all
      .filter((record) => record.nodeId !== nodeId && record.membership === "active")
      .map((record) => record.nodeId);
    const away = lifeOf(nodeId) === "dead" ? [] : active.filter((node) => lifeOf(node) !== "live");
    const leftCount = active.length - away.length;
    if (leftCount >= replicationFactor) return undefined;
    const notCounted = away.length > 0 ? ` (not heard from: node ${away.join(", ")})` : "";
    return refuse(
      `${leftCount} nodes would be left for ${replicationFactor} replicas of each range${notCounted}`,
      "Add a node first, or lower the replication factor.",
    );
  }

  async #change(nodeId: NodeId, change: (record: NodeRecord) => NodeRecord): Promise<void> {
    const { calls, members, placement } = this.#options;
    const records = this.#started;
    await records.update(
      nodeKey(nodeId),
      (value) => {
        if (value === undefined) return undefined;
        const record = decodeNodeRecord(value);
        return record.membership === "removed" ? undefined : encodeNodeRecord(change(record));
      },
      this.#abort.signal,
    );
    await members.refresh();
    placement.nodesChanged();
    // A node that misses this message reads the record within seconds.
    await Promise.all(
      members.peers.map((peer) =>
        calls
          .call(peer, methods.refresh, new Uint8Array(0), { timeoutMs: callTimeoutMs })
          .catch(() => {}),
      ),
    );
  }

  /** Leases that the node still holds when it holds none that another node could take, or time is up. */
  async #awaitDrain(nodeId: NodeId): Promise<number> {
    const { calls, runtime } = this.#options;
    const untilMs = runtime.clock.monotonicMs() + drainMs;
    for (;;) {
      let held = 0;
      let movable = 0;
      try {
        const answer = await calls.call(nodeId, methods.leases, new Uint8Array(0), {
          timeoutMs: callTimeoutMs,
        });
        const reader = new ByteReader(answer);
        held = reader.varint();
        movable = reader.varint();
      } catch {
        // A node that does not answer holds leases no longer than its support lasts.
        return 0;
      }
      if (movable === 0 || runtime.clock.monotonicMs() >= untilMs) return held;
      await runtime.clock.sleep(drainPauseMs, this.#abort.signal);
    }
  }

  /** Which of this node's ranges have a replica on the leaving node, and which could not lose it. */
  #reportOn(leaving: NodeId): LeavingReport {
    const { stores, placement, settings, knobs, nodeId, runtime } = this.#options;
    const withoutIt = placement.stores.all.map((store): StoreFacts =>
      store.nodeId === leaving ? { ...store, membership: "decommissioning" } : store,
    );
    const rangeIds: RangeId[] = [];
    const stuck: StuckRange[] = [];
    for (const { descriptor, isLeaseholder, rangeId } of stores.replicas) {
      if (descriptor === undefined || !isLeaseholder) continue;
      if (replicaOn(descriptor, leaving) === undefined) continue;
      rangeIds.push(rangeId);
      const rules = rulesFor(settings, descriptor.span);
      const decision = decide({ descriptor, leaseholder: nodeId, rules }, withoutIt, (bound) =>
        runtime.random.integer(bound),
      );
      const reason = knobs.placementFrozen
        ? "the cluster is frozen"
        : decision.kind === "stuck"
          ? decision.reason
          : undefined;
      if (reason === undefined) continue;
      const cause = decision.kind === "stuck" ? decision.cause : "decommissioning";
      stuck.push({ rangeId, cause, reason, sinceMs: runtime.clock.wallMs() });
    }
    return { rangeIds, stuck };
  }

  async #rangeRecords(): Promise<readonly RangeDescriptor[]> {
    const records = await this.#started.readAll(rangeDescriptorSpan, this.#abort.signal);
    return records.map(({ value }) => decodeRangeDescriptor(value));
  }

  /**
   * A record may be behind its range, which has moved on. That the range has a leaseholder does not tell so: it may have had none
   * when the reports were made.
   */
  async #isLedWithout(rangeId: RangeId, leaving: NodeId): Promise<boolean> {
    const { calls, members, nodeId } = this.#options;
    const request = new ByteWriter().varint(rangeId).varint(leaving).finish();
    const answers = await Promise.all(
      [nodeId, ...members.peers].map((peer) =>
        calls
          .call(peer, methods.leads, request, { timeoutMs: callTimeoutMs })
          .then((answer) => new ByteReader(answer).boolean())
          .catch(() => false),
      ),
    );
    return answers.includes(true);
  }

  /** The first node of those that are live goes through what is left to be done. */
  async #finishDecommissions(): Promise<void> {
    const { members, nodeId, placement } = this.#options;
    const leaving = members.all.filter(({ membership }) => membership === "decommissioning");
    if (leaving.length === 0 || this.#isFinishing) return;
    const [first] = placement.stores.all.filter(
      ({ life, membership }) => life === "live" && membership === "active",
    );
    if (first?.nodeId !== nodeId) return;
    this.#isFinishing = true;
    try {
      for (const record of leaving) await this.#finish(await this.#check(record.nodeId));
    } catch (error) {
      if (!this.#abort.signal.aborted) {
        this.#options.runtime.log.debug("decommission not finished yet", { error });
      }
    } finally {
      this.#isFinishing = false;
    }
  }

  /** Removes the node for good when nothing of any range is left on it. */
  async #finish(check: DecommissionCheck): Promise<boolean> {
    const { nodeId, replicaCount, stuck, missingNodes } = check;
    if (replicaCount > 0 || stuck.length > 0 || missingNodes.length > 0) return false;
    const removed: Membership = "removed";
    await this.#change(nodeId, (record) =>
      record.membership === "decommissioning" ? { ...record, membership: removed } : record,
    );
    this.#options.runtime.log.info("node removed from the cluster", { removed: nodeId });
    return true;
  }
}

type Refused = OperationOutcome<never> & { readonly kind: "refused" };

function refuse(reason: string, remedy: string): Refused {
  return { kind: "refused", reason, remedy };
}

function whyNotDecommission({ nodeId, stuck, missingNodes }: DecommissionCheck) {
  if (missingNodes.length > 0) {
    return refuse(
      `node ${missingNodes.join(", ")} did not answer, so the ranges that it leads are not known`,
      "Bring it back, or ask again when others have taken over its ranges.",
    );
  }
  if (stuck.length === 0) return undefined;
  const named = stuck
    .slice(0, stuckNamedMax)
    .map(({ rangeId, reason }) => `range ${rangeId}: ${reason}`);
  const more = stuck.length > stuckNamedMax ? [`and ${stuck.length - stuckNamedMax} more`] : [];
  return refuse(
    `${stuck.length} ranges could not leave node ${nodeId}: ${[...named, ...more].join("; ")}`,
    "Add nodes that may hold these ranges, or change what keeps them where they are.",
  );
}

function encodeReport({ rangeIds, stuck }: LeavingReport): Uint8Array {
  const writer = new ByteWriter();
  writeList(writer, rangeIds, (each, rangeId) => each.varint(rangeId));
  writeList(writer, stuck, writeStuckRange);
  return writer.finish();
}

function decodeReport(bytes: Uint8Array): LeavingReport {
  const reader = new ByteReader(bytes);
  return {
    rangeIds: readList(reader, () => reader.varint()),
    stuck: readList(reader, readStuckRange),
  };
}
