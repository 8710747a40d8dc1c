import { Activity } from "#admin/activity.ts";
import type { NodeAdmission } from "@holo-fusion/admin-api/admission";
import { admissionReports } from "#admin/admission-report.ts";
import { NodeAdmin, type NodeSource } from "#admin/node-admin.ts";
import { BreakerService } from "#admin/breaker-service.ts";
import { CatalogNames } from "#admin/catalog-names.ts";
import { ConflictLog } from "#admin/conflict-log.ts";
import { bucketMs, RangeHistory, type RangeCounts } from "#admin/range-history.ts";
import { KnobOverview } from "#admin/knob-overview.ts";
import type { StartedKnob } from "#admin/knob-overview.ts";
import type { Operations } from "#admin/cluster-snapshot.ts";
import { StoreService, type StoreServiceOptions } from "#admin/store-service.ts";
import { viewJob } from "#jobs/job-view.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { ClusterNode } from "#cluster/cluster-node.ts";
import { rulesFor } from "#cluster/zone-config.ts";
import type { DistributedKv } from "#kv/distributed-kv.ts";
import type { Replica } from "#range/replica.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { SqlSessionFactory } from "#sql/session/session-factory.ts";

export interface OperatorPartsOptions {
  readonly runtime: Runtime;
  readonly nodeId: number;
  readonly cluster: ClusterNode;
  readonly stores: NodeReplicas;
  readonly calls: Calls;
  readonly kv: DistributedKv;
  readonly knobs: KnobValues;
  readonly store: Pick<StoreServiceOptions, "sizes" | "compact">;
  readonly node: NodeSource;
  /** Undefined while the node is starting. */
  readonly sql: () => SqlSessionFactory | undefined;
  /** Undefined while the SQL engine is not there yet. */
  readonly admission: () => NodeAdmission | undefined;
  readonly startedKnobs: readonly StartedKnob[];
}

/** What answers operators, and the history that it keeps for them. */
export interface OperatorParts {
  readonly admin: NodeAdmin;
  readonly operations: Operations;
  readonly knobs: KnobOverview;
  close(): void;
}

export function openOperatorParts(options: OperatorPartsOptions): OperatorParts {
  const { runtime, nodeId, cluster, stores, calls, kv, node } = options;
  const { clock, log } = runtime;
  const activity = new Activity({
    nodeId,
    calls,
    sql: options.sql,
    locks: kv.locks,
    served: kv.served,
  });
  const operations: Operations = {
    sessions: activity,
    splits: cluster.splits,
    merges: cluster.merges,
    replicas: cluster.replicaOperations,
    nodes: cluster.nodeOperations,
    breakers: new BreakerService({
      nodeId,
      calls,
      targets: kv.targets,
      knobs: options.knobs,
      replicas: () => stores.unsorted(),
    }),
    stores: new StoreService({ nodeId, clock, calls, ...options.store }),
    knobs: cluster.knobs,
    jobs: {
      list: async () => ((await options.sql()?.jobs.list()) ?? []).map(viewJob),
      control: async (jobId, control) => {
        await options.sql()?.jobs[control](jobId);
      },
    },
    rulesFor: (span) => rulesFor(cluster.settings, span),
  };
  const bytes = new ServedBytes(stores);
  const history = new RangeHistory({ clock, calls, counts: () => bytes.counts() });
  const conflicts = new ConflictLog({
    nodeId,
    calls,
    *records() {
      for (const { rangeId, conflicts: entries } of stores.replicas) {
        if (entries.length > 0) yield { rangeId, entries };
      }
    },
  });
  const knobs = new KnobOverview({ calls, started: options.startedKnobs, live: cluster.knobs });
  history.start();
  const admin = new NodeAdmin({
    clock,
    log,
    cluster: cluster.view,
    node,
    names: new CatalogNames(clock, kv),
    history,
    conflicts,
    activity,
    metrics: runtime.metrics,
    admission: admissionReports(calls, options.admission),
    knobs,
    operations,
  });
  return {
    admin,
    operations,
    knobs,
    close() {
      history.close();
    },
  };
}

/** Replicas know the rate at which they serve bytes; a history wants sums. */
class ServedBytes {
  readonly #stores: NodeReplicas;
  #sums = new Map<Replica, number>();

  constructor(stores: NodeReplicas) {
    this.#stores = stores;
  }

  /** To be asked once a bucket. */
  *counts(): Iterable<RangeCounts> {
    const sums = new Map<Replica, number>();
    for (const replica of this.#stores.replicas) {
      const { reads, writes, conflicts } = replica.figures;
      if (reads + writes + conflicts === 0) continue;
      const { bytesPerSecond } = replica.load;
      const bytes = (this.#sums.get(replica) ?? 0) + (bytesPerSecond * bucketMs) / 1_000;
      sums.set(replica, bytes);
      yield { rangeId: replica.rangeId, reads, writes, bytes, conflicts };
    }
    this.#sums = sums;
  }
}
