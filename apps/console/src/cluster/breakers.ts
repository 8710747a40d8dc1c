import type { BreakerList, BreakerView } from "@holo-fusion/admin-api/breaker";
import type { Heard } from "./source.ts";

/** What keeps requests away from a place that does not answer; kept by the node that asks. */
export interface Breaker extends BreakerView {
  /** Over the last minute; undefined until it was counted twice. */
  readonly rejectsPerSecond: number | undefined;
}

export interface Breakers extends Heard<BreakerList> {
  readonly breakers: readonly Breaker[];
}

/** So many openings in an hour are more than one outage. */
const flappingOpens = 3;

/** How often it opened in the last hour, if that is more than one outage; 0 if it is not. */
export function flapCount({ opensLastHour }: Breaker): number {
  return opensLastHour < flappingOpens ? 0 : opensLastHour;
}

/** What an operator looks for first: 0 is the worst. */
function harmRank(breaker: Breaker): number {
  if (breaker.state === "open") return breaker.isForced ? 1 : 0;
  if (breaker.state === "halfOpen") return 2;
  if (breaker.state === "unknown") return 3;
  if (breaker.failures > 0) return 4;
  return flapCount(breaker) > 0 ? 5 : 6;
}

export function worstFirst(breakers: readonly Breaker[]): Breaker[] {
  return breakers.toSorted(
    (a, b) =>
      harmRank(a) - harmRank(b) ||
      (b.rejectsPerSecond ?? 0) - (a.rejectsPerSecond ?? 0) ||
      a.targetNode - b.targetNode ||
      a.callerNode - b.callerNode,
  );
}

/** Lets no request through, or one. */
export function isHoldingBack(breaker: Breaker): boolean {
  return breaker.state === "open" || breaker.state === "halfOpen";
}

/**
 * Of the nodes that nobody hears those that no breaker stands before. A breaker opens as soon as requests are
 * under way to a node from which nothing comes, so nobody has asked these for anything since. Pure.
 */
export function unaskedNodes(breakers: readonly Breaker[], silent: readonly number[]): number[] {
  return silent.filter((nodeId) => {
    const callers = breakers.filter(
      ({ callerNode, targetNode }) => targetNode === nodeId && !silent.includes(callerNode),
    );
    return (
      callers.length > 0 &&
      callers.every(({ state, failures }) => state === "closed" && failures === 0)
    );
  });
}

/** `3-8`: how links name the breaker that n3 keeps for n8. */
export function pairOf(breaker: Pick<Breaker, "callerNode" | "targetNode">): string {
  return `${String(breaker.callerNode)}-${String(breaker.targetNode)}`;
}

/** Breakers between nodes by their pair, without those of single replicas. */
export function pairsOf(breakers: readonly Breaker[]): ReadonlyMap<string, Breaker> {
  return new Map(
    breakers
      .filter((breaker) => breaker.rangeId === undefined)
      .map((breaker) => [pairOf(breaker), breaker]),
  );
}

/** What all callers together say of one target. */
export interface Target {
  readonly nodeId: number;
  /** The worst first. */
  readonly callers: readonly Breaker[];
  readonly holdingBack: number;
  readonly rejectsPerSecond: number | undefined;
  readonly opensLastHour: number;
  /** Whose fault it looks like; undefined while nothing is held back. */
  readonly finding: string | undefined;
}

/**
 * The targets that something is held back from, or was within the hour. When all who ask a node find it
 * sick, it is; when one of several does, the way between them is, or the one who asks.
 */
export function sickTargets(breakers: readonly Breaker[]): Target[] {
  const byTarget = Map.groupBy(pairsOf(breakers).values(), ({ targetNode }) => targetNode);
  return [...byTarget]
    .map(([nodeId, all]) => {
      const callers = worstFirst(all);
      const holding = callers.filter(isHoldingBack);
      const rates = callers.flatMap(({ rejectsPerSecond }) => rejectsPerSecond ?? []);
      return {
        nodeId,
        callers,
        holdingBack: holding.length,
        rejectsPerSecond:
          rates.length === 0 ? undefined : rates.reduce((sum, rate) => sum + rate, 0),
        opensLastHour: callers.reduce((sum, { opensLastHour }) => sum + opensLastHour, 0),
        finding: findingOf(nodeId, callers, holding),
      };
    })
    .filter(({ holdingBack, opensLastHour }) => holdingBack > 0 || opensLastHour > 0)
    .toSorted((a, b) => b.holdingBack - a.holdingBack || b.opensLastHour - a.opensLastHour);
}

function findingOf(
  nodeId: number,
  callers: readonly Breaker[],
  holding: readonly Breaker[],
): string | undefined {
  const [first] = holding;
  if (first === undefined) return undefined;
  if (holding.every(({ isForced }) => isForced)) return "held open by an operator";
  const others = callers.filter(({ callerNode }) => callerNode !== nodeId);
  const troubled = holding.filter(({ callerNode }) => callerNode !== nodeId);
  if (troubled.length === others.length) return `n${String(nodeId)} itself: nobody gets an answer`;
  return troubled.length === 1
    ? `n${String(troubled[0]?.callerNode ?? 0)}, or the way between them: others get through`
    : `n${String(nodeId)} or its network: some get through`;
}
