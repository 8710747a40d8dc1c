/**
 * What one client saw of one transaction, as the checkers of this folder take it.
 *
 * - `committed`: COMMIT was acknowledged. `aborted`: it certainly never took effect.
 * - `unknown`: the client cannot tell (40003, or the connection broke while COMMIT was under way).
 *   Such a transaction may take effect at any time after it began, or never.
 */
export interface TransactionFrame {
  /** Unique in the history; what findings name it by. */
  readonly number: number;
  /** One session after another of one client, on one node: transactions of a process do not overlap. */
  readonly process: number;
  /** The gateway. */
  readonly node: number;
  readonly invokedAtMs: number;
  /** When the client knew the outcome; Infinity when it never did. */
  readonly completedAtMs: number;
  readonly outcome: "committed" | "aborted" | "unknown";
}

/** Something that no serialisable database could have shown, and what shows it. */
export interface Finding {
  readonly anomaly: Anomaly;
  readonly detail: string;
}

/**
 * Names as in Adya, "Weak Consistency: A Generalized Theory" (1999), and Kingsbury and Alvaro, "Elle"
 * (VLDB 2020). A cycle that holds only because of time is `-realtime` (transactions on a common key),
 * one that holds only because of a session's order is `-process`.
 */
export type Anomaly =
  | CycleClass
  | `${CycleClass}-process`
  | `${CycleClass}-realtime`
  | "G1a"
  | "G1b"
  | "broken constraint"
  | "dirty update"
  | "duplicate"
  | "incompatible order"
  | "internal"
  | "long fork"
  | "lost update"
  | "lost write"
  | "negative balance"
  | "not linearizable"
  | "not monotonic"
  | "not sequential"
  | "phantom"
  | "schema"
  | "stale read"
  | "write skew"
  | "wrong total";

export type CycleClass = "G0" | "G1c" | "G-single" | "G2-item";

export function describeFrame({ number, process, node }: TransactionFrame): string {
  return `T${number} (client ${process}, node ${node})`;
}

/**
 * Whether a transaction may have been seen: everything but those that certainly never took effect.
 */
export function mayHaveHappened({ outcome }: TransactionFrame): boolean {
  return outcome !== "aborted";
}
