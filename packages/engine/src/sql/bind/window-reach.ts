import type { FrameBound, SortKey, WindowCall } from "./expression.ts";
import type { WindowPlan } from "./query-plan.ts";

/** The order in which a window takes its rows, and gives them. */
export function windowOrder({ partitionBy, orderBy }: WindowPlan): readonly SortKey[] {
  const parts = partitionBy.map((expression) => ({
    expression,
    descending: false,
    nullsFirst: false,
  }));
  return [...parts, ...orderBy];
}

/** The values of the offsets of a frame of ROWS or GROUPS. */
export interface FrameOffsets {
  readonly start: number;
  readonly end: number;
}

/** Which rows around a row must be at hand to compute a call for it. Of earlier ones, a count or an accumulator is enough. */
export interface Reach {
  readonly before: number;
  readonly after: number;
  readonly needsPeers: boolean;
}

const ownRow: Reach = { before: 0, after: 0, needsPeers: false };

/** Undefined: the call may need all of its partition. The offsets do not bear on that. */
export function reachOf(
  call: WindowCall,
  offsets: FrameOffsets = { start: 0, end: 0 },
): Reach | undefined {
  const { fn, args } = call;
  switch (fn.kind === "aggregate" ? "frame" : fn.reads) {
    case "place":
      return ownRow;
    case "neighbour": {
      const [, offset] = args;
      if (offset !== undefined && offset.kind !== "constant") return undefined;
      // Both lag and lead look the other way with a negative offset.
      const rows = Math.abs(Number(offset?.value ?? 1));
      return { before: rows, after: rows, needsPeers: false };
    }
    case "frame":
      return frameReach(call, offsets);
    case "partition":
      return undefined;
  }
}

function frameReach({ fn, frame }: WindowCall, offsets: FrameOffsets): Reach | undefined {
  const { mode, start, end, exclude } = frame;
  const isRunning = start.kind === "unboundedPreceding";
  if (isRunning && (fn.kind !== "aggregate" || exclude !== "no others")) return undefined;
  if (end.kind === "unboundedFollowing" || exclude === "group" || exclude === "ties") {
    return undefined;
  }
  if (mode !== "rows") {
    return isRunning && end.kind === "currentRow" ? { ...ownRow, needsPeers: true } : undefined;
  }
  const farthest = (kind: FrameBound["kind"]): number =>
    Math.max(start.kind === kind ? offsets.start : 0, end.kind === kind ? offsets.end : 0);
  return { before: farthest("preceding"), after: farthest("following"), needsPeers: false };
}

/** Whether the window, given its rows in order, gives its first ones before it has read the last. */
export function givesRowsEarly({ partitionBy, orderBy, calls }: WindowPlan): boolean {
  const isBounded = (call: WindowCall): boolean => {
    const reach = reachOf(call);
    return reach !== undefined && (orderBy.length > 0 || !reach.needsPeers);
  };
  return partitionBy.length > 0 || calls.every(isBounded);
}
