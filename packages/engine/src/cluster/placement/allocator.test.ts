import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { NodeId } from "#base/ids.ts";
import type { RangeDescriptor, ReplicaRole } from "#range/range-descriptor.ts";
import type { PlacementRules } from "#cluster/zone-config.ts";
import { decide, type PlacementDecision, type StoreFacts } from "./allocator.ts";
import { balanceStep, type LeaseFacts } from "./balance.ts";
import { diversity } from "./locality.ts";
import { nextMoveStep } from "./move-step.ts";

const noConstraints: PlacementRules = { replicationFactor: 3, constraints: [] };

/** `1v 2l`: replica 1 on node 1 is a voter, replica 2 on node 2 a learner. */
function range(text: string): RangeDescriptor {
  const roles: Record<string, ReplicaRole> = { v: "voter", l: "learner", o: "outgoing" };
  const replicas = text.split(" ").map((word) => {
    const nodeId = Number.parseInt(word, 10);
    return { nodeId, replicaId: nodeId, role: roles[word.at(-1) ?? ""] ?? "voter" };
  });
  const span = { start: new Uint8Array(0), end: undefined };
  return { rangeId: 1, span, generation: 1, nextReplicaId: 10, replicas };
}

/** `1`, `2dead`, `3leaving`, `4draining`, `5full`, `6suspect`; `@zone` after it. */
function stores(text: string): readonly StoreFacts[] {
  return text.split(" ").map((word) => {
    const [, digits = "", state = "", zone = ""] = /^(\d+)([a-z]*)(?:@(\w+))?$/.exec(word) ?? [];
    return {
      nodeId: Number(digits),
      life: state === "dead" ? "dead" : state === "suspect" ? "suspect" : "live",
      membership: state === "leaving" ? "decommissioning" : "active",
      isDraining: state === "draining",
      locality: new Map(zone === "" ? [] : [["zone", zone]]),
      diskUsedFraction: state === "full" ? 0.97 : 0.2,
      replicaCount: 0,
      leaseCount: 0,
      requestsPerSecond: 0,
    };
  });
}

function show(decision: PlacementDecision): string {
  switch (decision.kind) {
    case "move": {
      const { voters, learners } = decision.goal;
      const kept = learners.length > 0 ? ` learners ${learners.join(" ")}` : "";
      return `${decision.cause}: ${voters.join(" ")}${kept}`;
    }
    case "stuck":
      return `${decision.cause}: ${decision.reason}`;
    default:
      return decision.kind;
  }
}

describe("what should happen to a range next", () => {
  test.each([
    [
      "a node alone has no choice",
      "1v",
      "1",
      "underReplicated: no target because every node has a replica already",
    ],
    ["a second node learns", "1v", "1 2", "underReplicated: 1 learners 2"],
    [
      "two voters would be worse than one",
      "1v 2l",
      "1 2",
      "underReplicated: node 2 waits as a learner for one more node: the number of voters stays odd",
    ],
    ["three nodes vote", "1v 2l", "1 2 3", "underReplicated: 1 2 3"],
    [
      "a learner that is away is not waited for",
      "1v 2l 3l",
      "1 2suspect 3 4",
      "underReplicated: 1 3 4",
    ],
    ["enough is enough", "1v 2v 3v", "1 2 3", "none"],
    ["not while a change is under way", "1v 2v 3o", "1 2 3 4", "wait"],
    ["the dead are replaced", "1v 2v 3v", "1 2dead 3 4", "deadNode: 1 3 4"],
    ["the silent are not yet", "1v 2v 3v", "1 2suspect 3 4", "none"],
    ["before those that leave", "1v 2v 3v", "1 2leaving 3dead 4", "deadNode: 1 2 4"],
    ["a node that leaves is replaced", "1v 2v 3v", "1 2leaving 3 4", "decommissioning: 1 3 4"],
    [
      "by nobody, with the reason",
      "1v 2v 3v",
      "1 2leaving 3 4full 5draining",
      "decommissioning: no target because node 4 has a disk that is 97 % full and node 5 is draining",
    ],
    ["a learner that is there comes first", "1v 2v 3v 5l", "1 2dead 3 4 5", "deadNode: 1 3 5"],
    [
      "two extra ones go at once, the dead first",
      "1v 2v 3v 4v 5v",
      "1 2 3dead 4 5",
      "overReplicated: 1 2 4",
    ],
    ["learners that nobody wants go", "1v 2v 3v 4l", "1 2 3 4", "overReplicated: 1 2 3"],
    ["a full disk is left", "1v 2v 3v", "1 2full 3 4", "diskFull: 1 3 4"],
    ["replicas do not stand together", "1v 2v 3v", "1@a 2@a 3@b 4@c", "locality: 1 3 4"],
    ["unless they must", "1v 2v 3v", "1@a 2@a 3@b 4@b", "none"],
  ])("%s", (_name, text, nodes, expected) => {
    const descriptor = range(text);
    const facts = { descriptor, leaseholder: 1, rules: noConstraints };
    expect(show(decide(facts, stores(nodes), () => 0))).toBe(expected);
  });

  test("constraints hold, whatever it takes", () => {
    const rules: PlacementRules = {
      replicationFactor: 3,
      constraints: [{ kind: "prohibited", tier: "zone", value: "a" }],
    };
    const facts = { descriptor: range("1v 2v 3v"), leaseholder: 1, rules };
    expect(show(decide(facts, stores("1@b 2@a 3@c 4@d"), () => 0))).toBe("constraint: 1 3 4");
    expect(show(decide(facts, stores("1@b 2@a 3@c 4@a"), () => 0))).toBe(
      "constraint: no target because node 4 does not meet the zone's constraints",
    );
  });
});

/** Ranges and nodes without a network: moves take place step by step, and counts follow. */
class World {
  readonly nodes: Map<NodeId, StoreFacts>;
  readonly ranges: { descriptor: RangeDescriptor; leaseholder: NodeId }[];
  readonly rules: PlacementRules;
  readonly #random: (bound: number) => number;

  constructor(options: {
    readonly nodes: readonly StoreFacts[];
    readonly voters: readonly (readonly NodeId[])[];
    readonly rules: PlacementRules;
    readonly seed: number;
  }) {
    this.nodes = new Map(options.nodes.map((store) => [store.nodeId, store]));
    this.rules = options.rules;
    let state = options.seed;
    this.#random = (bound) => {
      state = (state * 48_271) % 2_147_483_647;
      return state % bound;
    };
    this.ranges = options.voters.map((voters, at) => ({
      descriptor: { ...range(voters.map((nodeId) => `${nodeId}v`).join(" ")), rangeId: at + 1 },
      leaseholder: voters[0] ?? 0,
    }));
  }

  /** As each node would report it. */
  get stores(): readonly StoreFacts[] {
    return [...this.nodes.values()].map((store) => ({
      ...store,
      replicaCount: this.ranges.filter(({ descriptor }) =>
        descriptor.replicas.some(({ nodeId }) => nodeId === store.nodeId),
      ).length,
      leaseCount: this.ranges.filter(({ leaseholder }) => leaseholder === store.nodeId).length,
    }));
  }

  voters(at: number): readonly NodeId[] {
    const replicas = this.ranges[at]?.descriptor.replicas ?? [];
    return replicas.filter(({ role }) => role === "voter").map(({ nodeId }) => nodeId);
  }

  /** Voters that may be lost before the range stops. */
  failuresLeft(at: number): number {
    const voters = this.voters(at);
    const up = voters.filter((nodeId) => this.nodes.get(nodeId)?.life === "live").length;
    return up - (Math.floor(voters.length / 2) + 1);
  }

  decide(at: number, seen = this.stores): PlacementDecision {
    const facts = this.ranges[at];
    if (facts === undefined) return { kind: "none" };
    return decide({ ...facts, rules: this.rules }, seen, this.#random);
  }

  /** Carries a move out to its end; returns its steps. */
  carryOut(at: number, goal: { voters: readonly NodeId[]; learners: readonly NodeId[] }): number {
    const moving = this.ranges[at];
    if (moving === undefined) return 0;
    for (let steps = 0; steps < 20; steps++) {
      const step = nextMoveStep(
        { ...moving, leaseholderWanted: undefined, isCaughtUp: () => true },
        goal,
      );
      if (step.kind === "done") return steps;
      if (step.kind === "transferLease") {
        moving.leaseholder =
          step.candidates.find((nodeId) => this.nodes.get(nodeId)?.life === "live") ?? 0;
      } else if (step.kind === "change") {
        const { change } = step;
        const kinds = new Map(change.steps.map(({ kind, peer }) => [peer, kind]));
        moving.descriptor = {
          ...change.descriptor,
          replicas: change.descriptor.replicas
            .filter(({ replicaId }) => kinds.get(replicaId) !== "remove")
            .map((replica) => {
              const kind = kinds.get(replica.replicaId);
              if (kind === undefined) return replica;
              return { ...replica, role: kind === "addVoter" ? "voter" : "learner" };
            }),
        };
        const voterCount = this.voters(at).length;
        if (goal.voters.length > 1) expect(voterCount % 2, "voters stay odd").toBe(1);
        const names = moving.descriptor.replicas.map(({ nodeId }) => nodeId);
        expect(new Set(names).size, "one replica a node").toBe(names.length);
      }
    }
    throw new Error("a move does not come to its end");
  }
}

const zones = ["a", "b", "c"];

const worlds = fc
  .record({
    zoneCount: fc.integer({ min: 1, max: 3 }),
    states: fc.array(fc.constantFrom("live", "live", "live", "dead", "leaving", "full"), {
      minLength: 4,
      maxLength: 9,
    }),
    rangeCount: fc.integer({ min: 1, max: 30 }),
    factor: fc.constantFrom(1, 3, 5),
    seed: fc.integer({ min: 1, max: 1_000_000 }),
  })
  .map(({ zoneCount, states, rangeCount, factor, seed }) => {
    const [first = "", ...rest] = states;
    const nodes = [first === "dead" ? "live" : first, ...rest].map((state, at): StoreFacts => {
      const [store] = stores(`${at + 1}${state === "live" ? "" : state}@${zones[at % zoneCount]}`);
      if (store === undefined) throw new Error("no store");
      return store;
    });
    const voterCount = Math.min(factor, nodes.length - ((nodes.length + 1) % 2));
    const voters = Array.from({ length: rangeCount }, (_, at) =>
      Array.from({ length: voterCount }, (__, step) => ((at * seed + step) % nodes.length) + 1),
    );
    return new World({
      nodes,
      voters,
      rules: { ...noConstraints, replicationFactor: factor },
      seed,
    });
  });

describe("all ranges together", () => {
  test("come to rest, never the worse for a move, and never move back", async () => {
    await fc.assert(
      fc.property(worlds, (world) => {
        let moves = 0;
        for (let isMoving = true; isMoving;) {
          isMoving = false;
          for (const at of world.ranges.keys()) {
            // Without its quorum a range decides nothing.
            if (world.failuresLeft(at) < 0) continue;
            const decision = world.decide(at);
            if (decision.kind !== "move") continue;
            const before = { voters: world.voters(at), failuresLeft: world.failuresLeft(at) };
            world.carryOut(at, decision.goal);
            expect(world.failuresLeft(at)).toBeGreaterThanOrEqual(before.failuresLeft);
            for (const nodeId of world.voters(at)) {
              if (before.voters.includes(nodeId)) continue;
              const store = world.nodes.get(nodeId);
              expect(store).toMatchObject({ life: "live", membership: "active" });
              expect(store?.diskUsedFraction).toBeLessThanOrEqual(0.95);
            }
            isMoving = true;
            moves++;
          }
          expect(moves, "moves for ever").toBeLessThan(12 * world.ranges.length + 20);
        }
      }),
      { numRuns: 80 },
    );
  });

  test("stand in as many zones as there are, where nothing is in the way", async () => {
    await fc.assert(
      fc.property(worlds, (world) => {
        for (const [nodeId, store] of world.nodes) {
          world.nodes.set(nodeId, { ...store, ...healthy });
        }
        for (let round = 0; round < 12; round++) {
          for (const at of world.ranges.keys()) {
            const decision = world.decide(at);
            if (decision.kind === "move") world.carryOut(at, decision.goal);
          }
        }
        for (const at of world.ranges.keys()) {
          const here = world
            .voters(at)
            .map((nodeId) => world.nodes.get(nodeId)?.locality ?? new Map());
          // No single swap would put them farther apart.
          for (const gone of here.keys()) {
            for (const store of world.nodes.values()) {
              if (world.voters(at).includes(store.nodeId)) continue;
              const swapped = here.with(gone, store.locality);
              expect(diversity(swapped)).toBeLessThanOrEqual(diversity(here) + 1e-9);
            }
          }
        }
      }),
      { numRuns: 30 },
    );
  });

  test("are spread evenly when nodes join, though several leaseholders act on the same figures", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 1_000_000 }), (seed) => {
        const world = new World({
          nodes: stores("1 2 3 4 5"),
          voters: Array.from({ length: 60 }, () => [1, 2, 3]),
          rules: noConstraints,
          seed,
        });
        for (let round = 0; round < 120; round++) {
          const seen = world.stores;
          // One range of each leaseholder a round, all by figures from before the round.
          for (const holder of [1, 2, 3]) {
            const at = world.ranges.findIndex(
              ({ leaseholder }, index) =>
                leaseholder === holder && world.decide(index, seen).kind === "move",
            );
            const decision = at < 0 ? undefined : world.decide(at, seen);
            if (decision?.kind === "move") world.carryOut(at, decision.goal);
          }
        }
        const counts = world.stores.map(({ replicaCount }) => replicaCount);
        expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(5);
      }),
      { numRuns: 5 },
    );
  });
});

const healthy = { life: "live", membership: "active", diskUsedFraction: 0.2 } as const;

describe("leases", () => {
  const lease = (rangeId: number, requestsPerSecond: number): LeaseFacts => ({
    descriptor: { ...range("1v 2v 3v"), rangeId },
    requestsPerSecond,
    rules: noConstraints,
    caughtUp: [2, 3],
  });
  const nodes = (leases: readonly number[], loads: readonly number[]) =>
    stores("1 2 3 4").map((store, at) => ({
      ...store,
      leaseCount: leases[at] ?? 0,
      requestsPerSecond: loads[at] ?? 0,
    }));

  test.each([
    ["even numbers stay", nodes([2, 1, 1, 1], []), [lease(1, 0)], undefined],
    [
      "go where there are fewest",
      nodes([5, 2, 1, 1], []),
      [lease(1, 0)],
      { kind: "lease", to: 3, cause: "leaseCount" },
    ],
    [
      "hot ones go where there is room",
      nodes([2, 2, 2, 2], [1_000, 400, 100, 900]),
      [lease(1, 300), lease(2, 700)],
      { kind: "lease", rangeId: 1, to: 3, cause: "load" },
    ],
    [
      "those that only the node's own clients use stay",
      nodes([2, 2, 2, 2], [1_000, 400, 100, 900]),
      [{ ...lease(1, 300), client: 1 }, lease(2, 700)],
      undefined,
    ],
    [
      "a single hot range stays",
      nodes([1, 1, 1, 1], [1_000, 0, 0, 0]),
      [lease(1, 1_000)],
      undefined,
    ],
    [
      "a replica goes along where no voter has room",
      nodes([2, 2, 2, 2], [1_000, 900, 900, 0]),
      [lease(1, 400), lease(2, 400)],
      { kind: "replica", rangeId: 1, leaseholder: 4 },
    ],
    [
      "counts do not undo what load has done",
      nodes([9, 1, 1, 9], [500, 500, 500, 500]),
      [lease(1, 300)],
      undefined,
    ],
  ])("%s", (_name, seen, leases, expected) => {
    const step = balanceStep(1, leases, seen);
    if (expected === undefined) expect(step).toBeUndefined();
    else expect(step).toMatchObject(expected);
  });
});
