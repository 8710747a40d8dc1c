import { SqlError } from "#base/errors.ts";
import type { KnobValues } from "#base/knobs.ts";

type RowKnobs = Pick<KnobValues, "scanRowsMax" | "transactionRowsMax" | "rowLocksMax">;

/** What a transaction block has changed so far. */
export interface StagedRows {
  stagedRows: number;
}

/** Stops statements and transactions that change more rows than anyone intended. There is one per node. */
export class RowLimits {
  readonly #knobs: RowKnobs;
  /** Refusals so far. */
  scanRefusals = 0;
  stageRefusals = 0;

  constructor(knobs: RowKnobs) {
    this.#knobs = knobs;
  }

  get rowLocksMax(): number {
    return this.#knobs.rowLocksMax;
  }

  /** The rows that one UPDATE or DELETE has found so far. 54000 beyond the limit. */
  checkFound(rows: number): void {
    const { scanRowsMax } = this.#knobs;
    if (rows <= scanRowsMax) return;
    this.scanRefusals++;
    throw new SqlError("program_limit_exceeded", "statement changes too many rows", {
      detail: `An UPDATE or DELETE may change ${scanRowsMax} rows; this one found at least ${rows}.`,
      hint: "Change fewer rows at a time, or raise HOLO_FUSION_DML_MAX_SCAN_ROWS.",
    });
  }

  /** More rows of a transaction block. 54000 beyond the limit. */
  stage(block: StagedRows, rows: number): void {
    const { transactionRowsMax } = this.#knobs;
    block.stagedRows += rows;
    if (block.stagedRows <= transactionRowsMax) return;
    this.stageRefusals++;
    throw new SqlError("program_limit_exceeded", "transaction changes too many rows", {
      detail: `A transaction block may change ${transactionRowsMax} rows; this one has come to ${block.stagedRows}.`,
      hint: "Commit more often, or raise HOLO_FUSION_DML_MAX_TXN_STAGED_ROWS.",
    });
  }
}
