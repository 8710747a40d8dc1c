import type { NodeId, RangeId } from "./ids.ts";
import type { Action } from "./action.ts";
import type { Provenance } from "./topology.ts";

/** `stuck`: no progress for longer than it should take; `problem` says why. `unknown`: of a later release. */
export type OperationState =
  | "running"
  | "stuck"
  | "paused"
  | "done"
  | "failed"
  | "cancelled"
  | "unknown";

/** Something that takes time: a merge, a move, a drain, a decommission, a bulk insert or a job. */
export interface Operation {
  /** Unique in the cluster and steady while it goes on: `merge/41`, `move/7`, `ingest/2/318`, `job/12`. */
  readonly id: string;
  readonly kind: "merge" | "move" | "drain" | "decommission" | "ingest" | "job";
  readonly title: string;
  readonly state: OperationState;
  /** The step it is in, in words. */
  readonly phase: string;
  /** 0 to 1; undefined when it cannot be told. */
  readonly progress: number | undefined;
  readonly doneUnits: number;
  /** 0 when it cannot be told. */
  readonly totalUnits: number;
  readonly unit: string;
  /** Both are 0 when they are not known. */
  readonly startedAtMs: number;
  readonly lastProgressAtMs: number;
  /** Undefined when it cannot be told. */
  readonly etaMs: number | undefined;
  readonly problem: string;
  readonly remedy: string;
  readonly rangeIds: readonly RangeId[];
  readonly nodeIds: readonly NodeId[];
  /** Why it began: `operator`, or the name of what started it by itself. */
  readonly cause: string;
  readonly retries: number;
  /** What an operator can do to it now. */
  readonly controls: readonly Action[];
}

/** Not over. One in a state of a later release may go on as well. */
export function isUnderWay({ state }: Pick<Operation, "state">): boolean {
  return state !== "done" && state !== "failed" && state !== "cancelled";
}

export interface OperationList {
  /** Those that are stuck first, then the latest first. */
  readonly operations: readonly Operation[];
  readonly placementFrozen: boolean;
  readonly provenance: Provenance;
}
