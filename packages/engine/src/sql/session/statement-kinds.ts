import type { ParsedStatement } from "#sql/parse/parser.ts";

/** Kinds of statements that may run, and run again, as a transaction of their own. */
export const queryKinds: ReadonlySet<string> = new Set([
  "SelectStmt",
  "InsertStmt",
  "UpdateStmt",
  "DeleteStmt",
]);

/** Statements that the session executes outside any transaction. */
export const withoutTransaction: ReadonlySet<string> = new Set([
  "TransactionStmt",
  "VariableSetStmt",
  "VariableShowStmt",
  "KnobStmt",
  "JobStmt",
  "DeallocateStmt",
  "DiscardStmt",
]);

/** Whether a failed block accepts the statement. */
export function endsFailure({ node }: ParsedStatement): boolean {
  const kind = "TransactionStmt" in node ? node.TransactionStmt.kind : undefined;
  return (
    kind === "TRANS_STMT_COMMIT" ||
    kind === "TRANS_STMT_ROLLBACK" ||
    kind === "TRANS_STMT_ROLLBACK_TO"
  );
}
