import type { TransactionStage } from "#kv/api.ts";

export type StatementStage =
  | "parse"
  | "bind"
  | "plan"
  | "admission wait"
  | "write"
  | TransactionStage;

/**
 * The classes of admission control. `other` is for schema changes and statements about the session itself.
 */
export type StatementClass = "read" | "write" | "transaction" | "background" | "other";

const classes: ReadonlyMap<string, StatementClass> = new Map([
  ["SelectStmt", "read"],
  ["FetchStmt", "read"],
  ["InsertStmt", "write"],
  ["UpdateStmt", "write"],
  ["DeleteStmt", "write"],
  ["CopyStmt", "write"],
  ["TransactionStmt", "transaction"],
]);

/** Of a statement of this kind, as the grammar names it. */
export function classOf(kind: string, isInBlock: boolean): StatementClass {
  const alone = classes.get(kind) ?? "other";
  return isInBlock && alone !== "other" ? "transaction" : alone;
}

/** All that a statement did of one kind: a scan has many chunks. Stages of different ranges may overlap. */
export interface StageFigures {
  readonly stage: StatementStage;
  /** After the statement began. */
  readonly firstAtMs: number;
  durationMs: number;
  count: number;
  rows: number;
}

/** One text of the simple protocol, or one Execute with the Parse before it, from arrival to answer. */
export class Timeline {
  readonly text: string;
  /** By this node's count, from 1. */
  readonly number: number;
  readonly processId: number;
  /** Only a Parse: it is no statement of its own unless it fails. */
  readonly isPreparation: boolean;
  /** Unix milliseconds. */
  readonly startedAtMs: number;
  /** By the monotonic clock. */
  readonly startMs: number;
  readonly stages: StageFigures[] = [];
  class: StatementClass = "other";
  /** Which one runs; 1 for the first. */
  attempt = 1;
  /** Undefined while it runs. */
  durationMs: number | undefined;
  /** Of the error that ended it; empty when there was none. */
  sqlState = "";

  constructor(
    text: string,
    from: Pick<Timeline, "number" | "processId" | "isPreparation" | "startedAtMs" | "startMs">,
  ) {
    this.text = text;
    this.number = from.number;
    this.processId = from.processId;
    this.isPreparation = from.isPreparation;
    this.startedAtMs = from.startedAtMs;
    this.startMs = from.startMs;
  }
}
