import type { ParsedStatement } from "#sql/parse/parser.ts";
import { virtualTableDescriptors } from "#sql/pg-catalog/virtual-tables.ts";

/** What a statement needs from admission control, as far as its text tells. */
export interface StatementNeed {
  /**
   * `nothing`: it only changes or shows what the session knows. `write` as well for what locks. `execute`: what
   * the prepared statement of this name asks for.
   */
  readonly kind: "nothing" | "read" | "write" | "execute";
  /** The statement never queues, because it ends a transaction or shows operators what the node is doing. */
  readonly goesAhead: boolean;
  /** Of a prepared statement, for `execute`. */
  readonly name: string;
}

const nothing: StatementNeed = { kind: "nothing", goesAhead: false, name: "" };
const read: StatementNeed = { kind: "read", goesAhead: false, name: "" };
const readAhead: StatementNeed = { kind: "read", goesAhead: true, name: "" };
const write: StatementNeed = { kind: "write", goesAhead: false, name: "" };
const writeAhead: StatementNeed = { kind: "write", goesAhead: true, name: "" };

/** For a text of several statements: the needs of the most demanding one. */
export function needOfAll(statements: readonly ParsedStatement[]): StatementNeed {
  let most = nothing;
  for (const parsed of statements) {
    const need = needOf(parsed);
    if (rank(need) > rank(most)) most = need;
  }
  return most;
}

function rank({ kind, goesAhead }: StatementNeed): number {
  if (kind === "nothing") return 0;
  return (goesAhead ? 1 : 3) + (kind === "write" ? 1 : 0);
}

const known = new WeakMap<ParsedStatement, StatementNeed>();

export function needOf(parsed: ParsedStatement): StatementNeed {
  let need = known.get(parsed);
  if (need === undefined) {
    need = parsed.rangeStatement === undefined ? needOfNode(parsed.node, parsed.text) : readAhead;
    known.set(parsed, need);
  }
  return need;
}

type Node = ParsedStatement["node"];

function needOfNode(node: Node, text: string): StatementNeed {
  if ("SelectStmt" in node) {
    const mayWrite = text.length > searchedLengthMax || changingWords.test(text);
    // Most are told by their FROM, without a pass over their expressions.
    const { fromClause = [] } = node.SelectStmt;
    const hasTable = fromClause.some(
      (item) => "RangeVar" in item && !isCatalogTable(item.RangeVar),
    );
    return hasTable && !mayWrite ? read : needOfSelect(node, mayWrite);
  }
  if ("TransactionStmt" in node) {
    const { kind } = node.TransactionStmt;
    return kind === "TRANS_STMT_COMMIT" || kind === "TRANS_STMT_ROLLBACK" ? writeAhead : nothing;
  }
  if ("ExplainStmt" in node) {
    const { query } = node.ExplainStmt;
    return query === undefined ? read : needOfNode(query, text);
  }
  if ("ExecuteStmt" in node) return { ...read, kind: "execute", name: node.ExecuteStmt.name ?? "" };
  if ("CopyStmt" in node) return node.CopyStmt.is_from === true ? write : read;
  const kind = Object.keys(node)[0] ?? "";
  if (ofTheSession.has(kind)) return nothing;
  return kind === "FetchStmt" || kind === "DeclareCursorStmt" ? read : write;
}

const ofTheSession: ReadonlySet<string> = new Set([
  "VariableSetStmt",
  "VariableShowStmt",
  "PrepareStmt",
  "DeallocateStmt",
  "DiscardStmt",
  "ClosePortalStmt",
  "ListenStmt",
  "UnlistenStmt",
  "NotifyStmt",
]);

const catalogSchemas: ReadonlySet<string> = new Set(["pg_catalog", "information_schema"]);
const catalogTables: ReadonlySet<string> = new Set(
  virtualTableDescriptors
    .filter(({ schemaName }) => schemaName === "pg_catalog")
    .map(({ name }) => name),
);

/**
 * A SELECT that changes or locks rows is a write. One that reads only the catalogs, or nothing, goes ahead:
 * pg_stat_activity and pg_cancel_backend() are what gets a node out of its overload.
 */
function needOfSelect(select: object, mayWrite: boolean): StatementNeed {
  let readsData = false;
  // Long chains of operators nest too deep for a recursion.
  const ahead = [select];
  for (let value = ahead.pop(); value !== undefined; value = ahead.pop()) {
    if (Array.isArray(value)) {
      for (const item of value as readonly unknown[]) {
        if (typeof item === "object" && item !== null) ahead.push(item);
      }
      continue;
    }
    // A loop over keys, and none of a list: this passes over every node of statements that have tens of thousands.
    for (const tag in value) {
      const inner = (value as Readonly<Record<string, unknown>>)[tag];
      if (typeof inner !== "object" || inner === null || leaves.has(tag)) continue;
      if (changing.has(tag)) return write;
      if (tag === "RangeVar") readsData ||= !isCatalogTable(inner);
      else if (tag === "RangeFunction") readsData = true;
      if (readsData && !mayWrite) return read;
      ahead.push(inner);
    }
  }
  return readsData ? read : readAhead;
}

const leaves: ReadonlySet<string> = new Set(["A_Const", "ColumnRef", "name"]);

/** A SELECT without any of these has none of the nodes below. */
const changingWords = /(?:insert|update|delete|share|into)\b/i;
/** Longer texts are mostly a few long values, which the search has to go through and a pass over the tree has not. */
const searchedLengthMax = 4 * 1024 * 1024;

const changing: ReadonlySet<string> = new Set([
  "InsertStmt",
  "UpdateStmt",
  "DeleteStmt",
  "lockingClause",
  "intoClause",
]);

function isCatalogTable(range: unknown): boolean {
  if (typeof range !== "object" || range === null) return false;
  const { schemaname, relname } = range as { schemaname?: string; relname?: string };
  return schemaname === undefined
    ? catalogTables.has(relname ?? "")
    : catalogSchemas.has(schemaname);
}
