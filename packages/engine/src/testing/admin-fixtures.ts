import type { AdminApi } from "@holo-fusion/admin-api/api";
import type { BreakerView } from "@holo-fusion/admin-api/breaker";
import { sampleNowMs, sampleRange, sampleTopology } from "@holo-fusion/admin-api/testing/samples";
import type { Topology } from "@holo-fusion/admin-api/topology";
import { defaultKnobValues } from "#base/knobs.ts";
import { KnobLog } from "#cluster/knob-log.ts";
import type { CliWorld } from "#admin/cli-world.ts";
import { KeyNames } from "#admin/key-names.ts";
import { totalsOf } from "#admin/range-problems.ts";
import { ClusterSnapshot, type Operations, type SnapshotParts } from "#admin/cluster-snapshot.ts";
import type { StoreReport } from "#admin/store-service.ts";
import { emptyCatalog, VirtualTables } from "#catalog/snapshot.ts";
import type { JobView } from "#jobs/job-view.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";

/** What answers operators, put together by hand around the samples of admin-api. */

/** Three ranges, and the totals that a node counts over them. */
export function adminTopology(changes: Partial<Topology> = {}): Topology {
  const ranges = changes.ranges ?? [
    sampleRange(1, ["", "m"], { tables: [] }),
    sampleRange(2, ["m", "t"], { leaseholder: 2 }),
    sampleRange(3, ["t", ""]),
  ];
  return sampleTopology({ ranges, totals: totalsOf(ranges), ...changes });
}

export function adminScene(changes: Partial<SnapshotParts> = {}): ClusterSnapshot {
  return new ClusterSnapshot({
    topology: adminTopology(),
    moves: [],
    merges: [],
    splitHealth: [],
    names: new KeyNames(emptyCatalog(new VirtualTables([]))),
    ...changes,
  });
}

const notAsked = (): Promise<never> => Promise.reject(new Error("not asked"));

/** An API of which a test answers what it asks about. */
export function adminApi(changes: Partial<AdminApi> = {}): AdminApi {
  return {
    node: notAsked,
    probe: notAsked,
    topology: () => Promise.resolve(adminTopology()),
    async *watchTopology() {},
    state: () => Promise.resolve("{}"),
    knobs: () => Promise.resolve([]),
    knobHistory: () =>
      Promise.resolve({
        changes: [],
        provenance: { answeredBy: 1, answeredAtMs: 0, missingNodes: [] },
      }),
    listRanges: notAsked,
    range: notAsked,
    heatmap: notAsked,
    conflicts: notAsked,
    operations: notAsked,
    sessions: notAsked,
    locks: notAsked,
    statement: notAsked,
    metrics: notAsked,
    admission: notAsked,
    breakers: notAsked,
    plan: notAsked,
    apply: notAsked,
    ...changes,
  };
}

export function adminDescriptor(rangeId: number, start: string, end: string): RangeDescriptor {
  return {
    rangeId,
    span: { start: Buffer.from(start), end: end === "" ? undefined : Buffer.from(end) },
    generation: 5,
    replicas: [],
    nextReplicaId: 4,
  };
}

export interface AdminOperations {
  readonly operations: Operations;
  /** What was done, in order: the name of the operation with its arguments. */
  readonly done: (readonly unknown[])[];
  frozen: boolean;
}

/** Operations that do what they are asked at once, and remember it. */
export function adminOperations(
  changes: {
    readonly splits?: Partial<Operations["splits"]>;
    readonly merges?: Partial<Operations["merges"]>;
    readonly replicas?: Partial<Operations["replicas"]>;
    readonly nodes?: Partial<Operations["nodes"]>;
    readonly sessions?: Partial<Operations["sessions"]>;
    /** Found whatever is asked for. */
    readonly breaker?: BreakerView;
    /** Of every node. */
    readonly store?: Partial<StoreReport>;
    readonly jobs?: readonly JobView[];
    readonly rangesMax?: number;
  } = {},
): AdminOperations {
  const done: (readonly unknown[])[] = [];
  const note = <Value>(value: Value, ...what: readonly unknown[]) => {
    done.push(what);
    return Promise.resolve({ kind: "done" as const, value });
  };
  const world: AdminOperations = {
    done,
    frozen: false,
    operations: {
      splits: {
        splitAt: (key, options) =>
          note(
            { left: adminDescriptor(2, "m", "p"), right: adminDescriptor(9, "p", "t") },
            "splitAt",
            Buffer.from(key).toString(),
            options,
          ),
        suggestSplitKey: () => Promise.resolve(undefined),
        splitHealth: () => Promise.resolve([]),
        ...changes.splits,
      },
      merges: {
        merge: (leftRangeId, options) =>
          note(adminMerge({ leftRangeId }), "merge", leftRangeId, options),
        mergeControl: (leftRangeId, control) =>
          note(adminMerge({ leftRangeId }), "mergeControl", leftRangeId, control),
        merges: () => Promise.resolve([]),
        mergeHistory: () => Promise.resolve([]),
        ...changes.merges,
      },
      replicas: {
        transferLease: (rangeId, to, options) =>
          note(undefined, "transferLease", rangeId, to, options),
        relocate: (rangeId, options) =>
          note(
            {
              rangeId,
              nodeId: 1,
              cause: "operator" as const,
              from: [1, 2, 3],
              to: options.voters,
              leaseholder: options.leaseholder ?? 0,
              phase: "learner" as const,
              detail: "",
              failureCount: 0,
              startedAtMs: 0,
              progressAtMs: 0,
            },
            "relocate",
            rangeId,
            options,
          ),
        moves: () => Promise.resolve([]),
        cancelMove: (rangeId) => note(undefined, "cancelMove", rangeId),
        stuckRanges: () => Promise.resolve([]),
        placementHistory: () => Promise.resolve([]),
        ...changes.replicas,
      },
      nodes: {
        readRecords: () => Promise.resolve(),
        drain: (nodeId) => note({ leasesLeft: 0 }, "drain", nodeId),
        undrain: (nodeId) => note(undefined, "undrain", nodeId),
        decommissionCheck: (nodeId) =>
          Promise.resolve({ nodeId, replicaCount: 3, stuck: [], missingNodes: [] }),
        decommission: (nodeId) =>
          note(
            {
              state: "moving" as const,
              check: { nodeId, replicaCount: 3, stuck: [], missingNodes: [] },
            },
            "decommission",
            nodeId,
          ),
        recommission: (nodeId) => note(undefined, "recommission", nodeId),
        ...changes.nodes,
      },
      sessions: {
        find: () => Promise.resolve([]),
        stop: (kind, sessions) => {
          done.push([kind, ...sessions.map(({ session }) => session.processId)]);
          return Promise.resolve(sessions.length);
        },
        ...changes.sessions,
      },
      jobs: {
        list: () => Promise.resolve(changes.jobs ?? []),
        control: async (jobId, control) => {
          await note(undefined, "controlJob", jobId, control);
        },
      },
      knobs: {
        get values() {
          const { rangesMax = 0 } = changes;
          const placementFrozen = world.frozen;
          return { ...defaultKnobValues(), rangeSplitBytes: 0, rangesMax, placementFrozen };
        },
        log: new KnobLog([]),
        versionOf: () => 3,
        refresh: () => Promise.resolve(),
        check: (request) => Promise.resolve(request),
        change: ({ name, value, nodeId, guard }, { actor, reason }) => {
          done.push(["setKnob", name, value]);
          return Promise.resolve({
            version: 4,
            name,
            value,
            nodeId,
            guard,
            actor,
            reason,
            previousValue: "",
            changedAtMs: 0,
            expiresAtMs: undefined,
            ends: undefined,
          });
        },
      },
      breakers: {
        of: () =>
          Promise.resolve({
            isEnabled: true,
            breakers: changes.breaker === undefined ? [] : [changes.breaker],
          }),
        find: () => Promise.resolve(changes.breaker),
        control: ({ callerNode, targetNode }, control) => {
          done.push(["breakerControl", callerNode, targetNode, control]);
          return Promise.resolve();
        },
      },
      stores: {
        of: () => Promise.resolve(adminStore(changes.store)),
        compact: (nodeId) => {
          done.push(["compact", nodeId]);
          return Promise.resolve(adminStore({ storeFileBytes: 60 * 2 ** 20 }));
        },
      },
      rulesFor: () => ({ replicationFactor: 3, constraints: [] }),
    },
  };
  return world;
}

/** A store that is mostly free pages, on a disk with room. */
function adminStore(changes: Partial<StoreReport> = {}): StoreReport {
  return {
    diskFreeBytes: 2 ** 30,
    storeFileBytes: 400 * 2 ** 20,
    storeFreeBytes: 340 * 2 ** 20,
    isCompacting: false,
    compactionCount: 0,
    problem: "",
    ...changes,
  };
}

type Merge = Awaited<ReturnType<Operations["merges"]["merges"]>>[number];

export function adminMerge(changes: Partial<Merge> = {}): Merge {
  return {
    leftRangeId: 2,
    rightRangeId: 3,
    nodeId: 2,
    phase: "catchup",
    isPaused: false,
    rowCount: 10,
    bytes: 1_000,
    lagEntries: 4,
    retryCount: 0,
    lastError: "",
    startedAtMs: sampleNowMs - 10_000,
    progressAtMs: sampleNowMs - 1_000,
    generation: 4,
    ...changes,
  };
}

/** For holoctl in tests of what has nothing to do with agents. */
export const noAgents: Pick<CliWorld, "connectAgent" | "openFile"> = {
  connectAgent: () => {
    throw new Error("there are no agents here");
  },
  openFile: () => {
    throw new Error("there are no files here");
  },
};
