import { z } from "zod";
import {
  censusOf,
  countIn,
  rangeCountOf,
  type Availability,
  type ClusterView,
  type NodeView,
  type RangeState,
} from "./view.ts";

const condition = z.enum([
  "ready",
  "degraded",
  "bootstrapping",
  "notReady",
  "down",
  "unreachable",
  "isolated",
  "unknown",
]);
const availability = z.enum(["available", "noLeaseholder", "noQuorum", "unknown"]);
const nodeId = z.number().int();
/** Earlier consoles wrote it as text. */
const rangeId = z.coerce.number().int();

/** Something that became different. Stored as JSON, so reading one back goes through this schema. */
export const changeSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("consoleStarted") }),
  z.object({ kind: z.literal("contactLost") }),
  z.object({ kind: z.literal("contactRestored"), silentMs: z.number() }),
  z.object({ kind: z.literal("nodeJoined"), nodeId, address: z.string() }),
  z.object({ kind: z.literal("nodeDown"), nodeId, reason: z.string() }),
  z.object({ kind: z.literal("nodeUp"), nodeId, silentMs: z.number() }),
  z.object({ kind: z.literal("nodeRestarted"), nodeId, version: z.string() }),
  z.object({
    kind: z.literal("conditionChanged"),
    nodeId,
    from: condition,
    to: condition,
    detail: z.string(),
  }),
  z.object({ kind: z.literal("versionChanged"), nodeId, from: z.string(), to: z.string() }),
  z.object({
    kind: z.literal("leaseholderMoved"),
    rangeId,
    from: nodeId,
    to: nodeId,
    term: z.number(),
  }),
  z.object({
    kind: z.literal("availabilityChanged"),
    rangeId,
    from: availability,
    to: availability,
  }),
  z.object({
    kind: z.literal("replicasChanged"),
    rangeId,
    from: z.array(nodeId),
    to: z.array(nodeId),
  }),
  z.object({
    kind: z.literal("availabilityOfMany"),
    count: z.number().int(),
    to: availability,
  }),
  z.object({
    kind: z.literal("leasesMoved"),
    count: z.number().int(),
    to: z.array(nodeId).default([]),
  }),
  z.object({ kind: z.literal("rangeCountChanged"), from: z.number().int(), to: z.number().int() }),
  z.object({ kind: z.literal("drainChanged"), nodeId, isDraining: z.boolean() }),
  z.object({ kind: z.literal("membershipChanged"), nodeId, from: z.string(), to: z.string() }),
  z.object({ kind: z.literal("placementFrozen"), isFrozen: z.boolean() }),
]);

export type Change = z.infer<typeof changeSchema>;

/** A start that is this much later than before is another process, not another rounding. */
const restartToleranceMs = 1_000;

/**
 * What became different from one view to the next, in the order an operator would tell it. Pure.
 * What merely stopped being known is not a change.
 */
export function changesBetween(before: ClusterView, after: ClusterView): Change[] {
  const changes: Change[] = [];
  const lostBefore = before.problems.find((problem) => problem.kind === "noContact");
  const lostAfter = after.problems.some((problem) => problem.kind === "noContact");
  if (lostBefore === undefined && lostAfter) changes.push({ kind: "contactLost" });
  if (lostBefore !== undefined && !lostAfter) {
    changes.push({ kind: "contactRestored", silentMs: after.atMs - lostBefore.sinceMs });
  }

  const nodesBefore = new Map(before.nodes.map((node) => [node.nodeId, node]));
  for (const node of after.nodes) {
    if (node.nodeId === 0) continue;
    const old = nodesBefore.get(node.nodeId);
    if (old === undefined) {
      // A console that has never seen the members cannot tell a new one.
      if (before.topology === undefined) continue;
      changes.push({ kind: "nodeJoined", nodeId: node.nodeId, address: node.address });
    } else if (!lostAfter) {
      // Silence of all is one piece of news, told above; so is its end, but for those still silent.
      const known: NodeView =
        lostBefore === undefined ? old : { ...old, condition: "unknown", silentSinceMs: undefined };
      changes.push(...nodeChanges(known, node, after.atMs));
    }
  }

  changes.push(...gathered([...rangeChanges(before, after)], balanceOf(before, after)));
  if (before.isPlacementFrozen !== after.isPlacementFrozen && after.topology !== undefined) {
    changes.push({ kind: "placementFrozen", isFrozen: after.isPlacementFrozen });
  }
  return changes;
}

/**
 * Follows the views of a cluster. Peers may hear a silent node by turns, as while it starts on a busy machine. That it has
 * stopped answering is told once for each silence.
 */
export class ChangeTeller {
  readonly #toldDown = new Set<number>();

  between(before: ClusterView, after: ClusterView): Change[] {
    const told = this.#toldDown;
    const changes = changesBetween(before, after).filter(
      (change) => change.kind !== "nodeDown" || !told.has(change.nodeId),
    );
    for (const change of changes) if (change.kind === "nodeDown") told.add(change.nodeId);
    for (const { nodeId, condition } of after.nodes) {
      if (condition !== "down" && condition !== "unreachable") told.delete(nodeId);
    }
    return changes;
  }
}

/** A lease that is away for a moment, as after a split, is no loss: it is one when it is a problem. */
function availabilityIn(view: ClusterView, range: RangeState): Availability {
  const isMoment =
    range.availability === "noLeaseholder" &&
    !view.problems.some(({ kind }) => kind === "noLeaseholder");
  return isMoment ? "available" : range.availability;
}

function* rangeChanges(before: ClusterView, after: ClusterView): Generator<Change> {
  const rangesBefore = new Map(before.ranges.map((range) => [range.rangeId, range]));
  for (const range of after.ranges) {
    const old = rangesBefore.get(range.rangeId);
    if (old === undefined) continue;
    const { rangeId } = range;
    const wasAvailable = availabilityIn(before, old);
    const isAvailable = availabilityIn(after, range);
    // That a lease is lost is told by what it means, and that it is found by who has it.
    const isLost =
      range.leaseholder === 0 &&
      (range.availability === "noLeaseholder" || range.availability === "noQuorum");
    const isFound = wasAvailable === "noLeaseholder" && isAvailable === "available";
    const wasMoment = old.availability === "noLeaseholder" && wasAvailable === "available";
    if (old.leaseholder !== range.leaseholder && !isLost && !wasMoment) {
      yield {
        kind: "leaseholderMoved",
        rangeId,
        from: old.leaseholder,
        to: range.leaseholder,
        term: range.term,
      };
    }
    if (
      wasAvailable !== isAvailable &&
      !isFound &&
      wasAvailable !== "unknown" &&
      isAvailable !== "unknown"
    ) {
      yield { kind: "availabilityChanged", rangeId, from: wasAvailable, to: isAvailable };
    }
    const from = old.replicas.map((replica) => replica.nodeId).sort((a, b) => a - b);
    const to = range.replicas.map((replica) => replica.nodeId).sort((a, b) => a - b);
    if (from.join() !== to.join()) yield { kind: "replicasChanged", rangeId, from, to };
  }
  const from = rangeCountOf(before);
  const to = rangeCountOf(after);
  if (from !== to && from > 0 && to > 0) yield { kind: "rangeCountChanged", from, to };
}

/** What has changed at least, by the counts of all ranges. The lists hold only the worst, and not the same ones each time. */
interface Balance {
  /** How many ranges came into each state. */
  readonly turned: ReadonlyMap<Availability, number>;
  /** How many leases came to each node. */
  readonly gained: ReadonlyMap<number, number>;
}

function balanceOf(before: ClusterView, after: ClusterView): Balance {
  const turned = new Map<Availability, number>();
  const gained = new Map<number, number>();
  const [was, is] = [censusOf(before), censusOf(after)];
  const isCut = before.unlisted.length + after.unlisted.length > 0;
  const isKnown = [...was, ...is].every(({ availability }) => availability !== "unknown");
  const isWhole = countIn(was) === rangeCountOf(before) && countIn(is) === rangeCountOf(after);
  if (!isCut || !isKnown || !isWhole) return { turned, gained };

  const growth = (isMeant: (view: ClusterView, state: RangeState) => boolean) =>
    countIn(is, (state) => isMeant(after, state)) - countIn(was, (state) => isMeant(before, state));
  const growthOf = (kind: Availability) =>
    growth((view, state) => availabilityIn(view, state) === kind);
  turned.set("noQuorum", growthOf("noQuorum"));
  turned.set("noLeaseholder", growthOf("noLeaseholder"));
  turned.set("available", Math.min(growthOf("available"), -growthOf("noQuorum")));

  // A range that is split off brings a lease that has not moved, at once or a moment later.
  const born =
    Math.max(0, countIn(is) - countIn(was)) +
    countIn(
      was,
      (state) => state.leaseholder === 0 && availabilityIn(before, state) === "available",
    );
  for (const { nodeId } of after.nodes) {
    if (nodeId !== 0) gained.set(nodeId, growth((_, state) => state.leaseholder === nodeId) - born);
  }
  return { turned, gained };
}

/** More changes of one kind at one moment than this are one piece of news. */
const sameNewsMax = 3;

/** What befalls many ranges at once is told once, where its first was. */
function gathered(changes: readonly Change[], balance: Balance): Change[] {
  const moved = changes.filter((change) => change.kind === "leaseholderMoved");
  const turned = changes.filter((change) => change.kind === "availabilityChanged");
  let rest = changes;
  const news: Change[] = [];
  const listed = (to: Availability) => turned.filter((change) => change.to === to).length;
  if (
    turned.length > sameNewsMax ||
    [...balance.turned].some(([to, count]) => count > listed(to))
  ) {
    for (const to of new Set([...turned.map((change) => change.to), ...balance.turned.keys()])) {
      const count = Math.max(listed(to), balance.turned.get(to) ?? 0);
      if (count > 0) news.push({ kind: "availabilityOfMany", count, to });
    }
    rest = rest.filter((change) => change.kind !== "availabilityChanged");
  }
  const gains = [...balance.gained].filter(([, count]) => count > 0);
  const gainedCount = gains.reduce((sum, [, count]) => sum + count, 0);
  // Balancing moves some unlisted leases every second, and a line for each time would push the cause out of sight.
  const areFound = (balance.turned.get("noLeaseholder") ?? 0) < 0;
  if (moved.length > sameNewsMax || (areFound && gainedCount > moved.length)) {
    const to = new Set([...moved.map((change) => change.to), ...gains.map(([nodeId]) => nodeId)]);
    news.push({
      kind: "leasesMoved",
      count: Math.max(moved.length, gainedCount),
      to: [...to].filter((nodeId) => nodeId !== 0).sort((a, b) => a - b),
    });
    rest = rest.filter((change) => change.kind !== "leaseholderMoved");
  }
  return [...news, ...rest];
}

function* nodeChanges(before: NodeView, after: NodeView, atMs: number): Generator<Change> {
  const { nodeId } = after;
  const wasSilent = before.silentSinceMs !== undefined;
  const isSilent = after.silentSinceMs !== undefined;
  if (before.condition !== "down" && after.condition === "down") {
    yield { kind: "nodeDown", nodeId, reason: after.error ?? "no answer" };
  }
  if (before.silentSinceMs !== undefined && !isSilent && after.answeredAtMs !== undefined) {
    yield { kind: "nodeUp", nodeId, silentMs: atMs - before.silentSinceMs };
  }
  if (
    before.startedAtMs !== undefined &&
    after.startedAtMs !== undefined &&
    after.startedAtMs - before.startedAtMs > restartToleranceMs
  ) {
    yield { kind: "nodeRestarted", nodeId, version: after.version };
  }
  if (before.version !== after.version && before.version !== "" && after.version !== "") {
    yield { kind: "versionChanged", nodeId, from: before.version, to: after.version };
  }
  if (before.draining !== after.draining) {
    yield { kind: "drainChanged", nodeId, isDraining: after.draining };
  }
  if (
    before.membership !== after.membership &&
    before.membership !== "unknown" &&
    after.membership !== "unknown"
  ) {
    yield { kind: "membershipChanged", nodeId, from: before.membership, to: after.membership };
  }
  // What a silent node turns into is told by its going and coming.
  const isTold = wasSilent || after.condition === "down";
  const isKnown = before.condition !== "unknown" && after.condition !== "unknown";
  if (!isTold && isKnown && before.condition !== after.condition) {
    yield {
      kind: "conditionChanged",
      nodeId,
      from: before.condition,
      to: after.condition,
      detail: after.condition === "ready" ? "" : after.detail,
    };
  }
}
