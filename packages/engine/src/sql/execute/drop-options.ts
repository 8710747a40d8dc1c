import type { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import type { SchemaChangeOptions } from "./schema-change.ts";
import type { StatementRun } from "./statement-run.ts";

export type DropCatalog = Pick<
  TransactionCatalog,
  "snapshot" | "putTable" | "removeTable" | "removeView" | "removeSequence"
>;

/** What it takes to drop an object with its dependents: in a statement, in the plan of a job, and at the job's end. */
export interface DropOptions extends Pick<SchemaChangeOptions, "notice"> {
  readonly run: Pick<StatementRun, "context"> & { readonly catalog: DropCatalog };
}
