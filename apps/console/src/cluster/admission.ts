import type {
  ClassAdmission,
  NodeAdmission as AdmissionOfNode,
  RefusalCount,
} from "@holo-fusion/admin-api/admission";
import type { Source } from "./source.ts";

/** What can be short on a node, in the order in which it is shown. */
export const resources = ["processor", "storage", "memory"] as const;
export type Resource = (typeof resources)[number];

export interface RefusalRate extends RefusalCount {
  /** Over the last minute; undefined until it was counted twice. */
  readonly perSecond: number | undefined;
}

export interface NodeAdmission extends Omit<AdmissionOfNode, "refusals" | "shortage"> {
  /** Undefined: nothing is. */
  readonly shortage: Resource | undefined;
  readonly refusals: readonly RefusalRate[];
}

export interface AdmissionReport {
  /** In the order of their numbers. */
  readonly nodes: readonly NodeAdmission[];
  readonly source: Source;
}

/** A queue of one class on one node. */
export interface Queue extends ClassAdmission {
  readonly nodeId: number;
  /**
   * What keeps them waiting: the class has used up what it may take, whatever else is short there, or else what is
   * short.
   */
  readonly heldBy: Resource | "budget" | undefined;
}

/** Those in which somebody waits, the longest wait first. */
export function waitingQueues({ nodes }: AdmissionReport): Queue[] {
  return nodes
    .flatMap((node) =>
      node.classes
        .filter(({ queued }) => queued > 0)
        .map((queue) => ({
          ...queue,
          nodeId: node.nodeId,
          heldBy: queue.running >= queue.slotsMax ? ("budget" as const) : node.shortage,
        })),
    )
    .toSorted((a, b) => b.waitP99Ms - a.waitP99Ms || b.queued - a.queued);
}

export interface Refusals extends RefusalRate {
  /** Where they were refused, the most first. */
  readonly nodeIds: readonly number[];
}

/** Over all nodes by SQLSTATE, reason and class; what is refused now comes first. */
export function refusalsOf({ nodes }: AdmissionReport): Refusals[] {
  const counted = nodes.flatMap(({ nodeId, refusals }) =>
    refusals.filter(({ count }) => count > 0).map((refusal) => ({ nodeId, refusal })),
  );
  const groups = Map.groupBy(counted, ({ refusal }) =>
    [refusal.sqlstate, refusal.reason, refusal.className].join("/"),
  );
  return [...groups.values()]
    .flatMap((group) => {
      const [first] = group;
      if (first === undefined) return [];
      const rates = group.flatMap(({ refusal }) => refusal.perSecond ?? []);
      return {
        ...first.refusal,
        count: group.reduce((sum, { refusal }) => sum + refusal.count, 0),
        perSecond: rates.length === 0 ? undefined : rates.reduce((sum, rate) => sum + rate, 0),
        nodeIds: group
          .toSorted((a, b) => b.refusal.count - a.refusal.count)
          .map(({ nodeId }) => nodeId),
      };
    })
    .toSorted((a, b) => (b.perSecond ?? 0) - (a.perSecond ?? 0) || b.count - a.count);
}

/** The knobs that bound each class, by their variables: how many run, and how many may wait. */
export const budgetVariables: Readonly<Record<string, string>> = {
  read: "HOLO_FUSION_DML_MAX_INFLIGHT_READS",
  write: "HOLO_FUSION_DML_MAX_INFLIGHT_WRITES",
  transaction: "HOLO_FUSION_DML_MAX_INFLIGHT_TXNS",
  background: "HOLO_FUSION_DML_MAX_INFLIGHT_BACKGROUND",
};
