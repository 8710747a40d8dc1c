import { scriptedRunner } from "@holo-fusion/engine/testing/scripted-cluster";
import type { Topology } from "@holo-fusion/admin-api/topology";
import type { FakeControls } from "./fake-controls.ts";
import type { FakeSession, FakeSessions } from "./fake-sessions.ts";
import { keyAt, names, type FakeShard, type FakeShards } from "./fake-shards.ts";

type Operations = Parameters<typeof scriptedRunner>[0]["operations"];
type Move = Awaited<ReturnType<Operations["replicas"]["moves"]>>[number];
type Merge = Awaited<ReturnType<Operations["merges"]["merges"]>>[number];

/** What operators' actions are carried out on. */
export interface FakeWorld {
  readonly shards: FakeShards;
  readonly controls: FakeControls;
  readonly sessions: FakeSessions;
  isUp(nodeId: number): boolean;
  setDraining(nodeId: number, isDraining: boolean): void;
  setDecommissioning(nodeId: number, isDecommissioning: boolean): void;
}

/** The planner of nodes, as the one with this topology has it. */
export function plannerOf(world: FakeWorld, topology: () => Topology) {
  return scriptedRunner({ names, operations: operationsOf(world), topology });
}

function done<Value>(value: Value) {
  return Promise.resolve({ kind: "done" as const, value });
}

function descriptorOf({ id, generation }: FakeShard, start: Uint8Array, end?: Uint8Array) {
  return {
    rangeId: id,
    span: { start, end },
    generation,
    replicas: [],
    nextReplicaId: 4,
  };
}

const notHere = (): Promise<never> => Promise.reject(new Error("the fake does not do this"));

function operationsOf({ shards, controls, sessions, ...world }: FakeWorld): Operations {
  const shardOf = (rangeId: number): FakeShard => {
    const shard = shards.find(rangeId);
    if (shard === undefined) throw new Error(`there is no shard ${rangeId}`);
    return shard;
  };
  const moves = (): Move[] =>
    shards.operations
      .filter(({ kind }) => kind === "move")
      .map(({ rangeIds: [rangeId = 0], nodeIds, startedAtMs }) => ({
        rangeId,
        nodeId: 1,
        cause: "operator",
        from: shardOf(rangeId).voters,
        to: nodeIds,
        leaseholder: 0,
        phase: "snapshot",
        detail: "",
        failureCount: 0,
        startedAtMs,
        progressAtMs: startedAtMs,
      }));
  const mergeOf = (leftRangeId: number, rightRangeId: number): Merge => ({
    leftRangeId,
    rightRangeId,
    nodeId: shardOf(leftRangeId).leaseholder,
    phase: "catchup",
    isPaused: false,
    rowCount: 0,
    bytes: 0,
    lagEntries: 0,
    retryCount: 0,
    lastError: "",
    startedAtMs: 0,
    progressAtMs: 0,
    generation: 0,
  });
  const merges = (): Merge[] =>
    shards.operations
      .filter(({ kind }) => kind === "merge")
      .map(({ rangeIds: [left = 0, right = 0] }) => mergeOf(left, right));
  const checkOf = (nodeId: number) => ({
    nodeId,
    replicaCount: shards.replicasOf(nodeId),
    stuck: [],
    missingNodes: [],
  });
  return {
    splits: {
      splitAt(key) {
        const place = names.placeOf(key);
        const at = Number(place?.values[0]);
        const left = shards.shards.findLast(({ position }) => position < at);
        if (left === undefined) throw new Error("no shard holds the key");
        const right = shards.split(left, at);
        return done({ left: descriptorOf(left, key, key), right: descriptorOf(right, key) });
      },
      suggestSplitKey(rangeId) {
        const shard = shardOf(rangeId);
        const key = keyAt(shard.table, shards.splitPointOf(shard));
        return Promise.resolve(
          shard.hotKey
            ? { kind: "hotKey", key, requestsPerSecond: shard.writes }
            : { kind: "key", key, basis: "load", leftFraction: 0.4 },
        );
      },
      splitHealth: () => Promise.resolve([]),
    },
    merges: {
      merge(leftRangeId) {
        const left = shardOf(leftRangeId);
        const merge = mergeOf(leftRangeId, shards.rightOf(left)?.id ?? 0);
        shards.merge(left);
        return done(merge);
      },
      mergeControl(leftRangeId, control) {
        const merge = merges().find((one) => one.leftRangeId === leftRangeId);
        if (merge === undefined) return notHere();
        if (control === "cancel") {
          shards.operations = shards.operations.filter(({ id }) => id !== `merge/${leftRangeId}`);
        }
        return done(merge);
      },
      merges: () => Promise.resolve(merges()),
      mergeHistory: () => Promise.resolve([]),
    },
    replicas: {
      transferLease(rangeId, to) {
        shards.transferLease(shardOf(rangeId), to, "Asked by an operator.");
        return done(undefined);
      },
      relocate(rangeId, { voters }) {
        shards.startMove(shardOf(rangeId), [...voters]);
        const move = moves().find((one) => one.rangeId === rangeId);
        return move === undefined ? notHere() : done(move);
      },
      moves: () => Promise.resolve(moves()),
      cancelMove: notHere,
      stuckRanges: () => Promise.resolve([]),
      placementHistory: () => Promise.resolve([]),
    },
    nodes: {
      readRecords: () => Promise.resolve(),
      drain(nodeId) {
        world.setDraining(nodeId, true);
        for (const shard of shards.shards) {
          const to = shard.voters.find((other) => other !== nodeId && world.isUp(other));
          if (shard.leaseholder === nodeId && to !== undefined) {
            shards.transferLease(shard, to, `Drain of n${nodeId}.`);
          }
        }
        return done({ leasesLeft: 0 });
      },
      undrain(nodeId) {
        world.setDraining(nodeId, false);
        return done(undefined);
      },
      decommissionCheck: (nodeId) => Promise.resolve(checkOf(nodeId)),
      decommission(nodeId) {
        world.setDecommissioning(nodeId, true);
        return done({ state: "moving" as const, check: checkOf(nodeId) });
      },
      recommission(nodeId) {
        world.setDecommissioning(nodeId, false);
        return done(undefined);
      },
    },
    sessions: {
      find: (refs) =>
        Promise.resolve(
          refs.flatMap((ref) => {
            const session = sessions.find(ref);
            return session === undefined ? [] : ownOf(sessions, session);
          }),
        ),
      stop(kind, found) {
        for (const { session: ref } of found) {
          const session = sessions.find(ref);
          if (session === undefined) continue;
          if (kind === "end") sessions.end(session);
          else sessions.cancel(session);
        }
        return Promise.resolve(found.length);
      },
    },
    breakers: {
      of: (nodeId) =>
        Promise.resolve({
          isEnabled: !controls.disabledNodes().includes(nodeId),
          breakers: controls.breakers().filter(({ callerNode }) => callerNode === nodeId),
        }),
      find: ({ callerNode, targetNode, rangeId }) =>
        Promise.resolve(
          controls
            .breakers()
            .find(
              (breaker) =>
                breaker.callerNode === callerNode &&
                breaker.targetNode === targetNode &&
                breaker.rangeId === rangeId,
            ),
        ),
      control({ callerNode, targetNode }, control) {
        controls.control(callerNode, targetNode, control);
        return Promise.resolve();
      },
    },
    stores: { of: notHere, compact: notHere },
    knobs: controls.knobsOfCluster,
    jobs: {
      list: () => Promise.resolve(shards.jobs),
      control(jobId, control) {
        shards.controlJob(jobId, control);
        return Promise.resolve();
      },
    },
    rulesFor: () => ({ replicationFactor: 3, constraints: [] }),
  };
}

function ownOf(sessions: FakeSessions, session: FakeSession) {
  const view = sessions.viewOf(session);
  return {
    ...view,
    transactionStartedAtMs: view.transactionStartedAtMs ?? 0,
    statementStartedAtMs: view.statementStartedAtMs ?? 0,
    stateChangedAtMs: view.stateChangedAtMs ?? 0,
    waitsForAdmission: false,
  };
}
