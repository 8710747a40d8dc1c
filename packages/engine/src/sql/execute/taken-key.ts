import type { IndexCodec, StoredRow } from "./row-codec.ts";

export interface NumberedRow {
  readonly row: StoredRow;
  /** How many rows of its statement came before it. */
  readonly number: number;
}

/**
 * A row of a bulk insert has a key that is there already. The message may need long calls, for which only the statement itself can
 * wait. So it turns this into 23505, with `TableWriter.violationAt`.
 */
export class TakenKey extends Error {
  readonly codec: IndexCodec;
  readonly owner: NumberedRow;

  constructor(codec: IndexCodec, owner: NumberedRow) {
    super("a key of a bulk insert is taken");
    this.codec = codec;
    this.owner = owner;
  }
}
