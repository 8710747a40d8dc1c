const writesPerOtherMin = 3;

/** Counts what a node's statements are, so that commits wait for each other only where the node does little else. */
export class StatementMix {
  /** Statements that change or lock rows, or end a block. */
  writes = 0;
  /** Reads, and each slice of a long statement. */
  others = 0;

  /** Answers for the time since the last call. */
  wasMostlyWriting(): boolean {
    const { writes, others } = this;
    this.writes = 0;
    this.others = 0;
    return writes > others * writesPerOtherMin;
  }
}
