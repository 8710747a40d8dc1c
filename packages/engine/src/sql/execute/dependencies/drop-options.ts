import type { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";

export type DropCatalog = Pick<
  TransactionCatalog,
  "snapshot" | "putTable" | "removeTable" | "putView" | "removeView" | "removeSequence"
>;

/** What it takes to drop an object with its dependents: in a statement, in the plan of a job, and at the job's end. */
export interface DropOptions extends Pick<SchemaChangeOptions, "notice"> {
  readonly run: Pick<StatementRun, "context"> & { readonly catalog: DropCatalog };
}
