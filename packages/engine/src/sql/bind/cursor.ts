import { notSupported } from "#base/errors.ts";
import type { DeclareCursorStmt, Node } from "#sql/parse/ast.ts";
import type { CursorKey } from "./cursor-keys.ts";
import type { Environment } from "./environment.ts";
import type { QueryPlan } from "./query-plan.ts";
import { bindQueryStatement } from "./query-statement.ts";
import type { DeclareCursorStatement, FetchStatement } from "./statement.ts";

/** Bits of DeclareCursorStmt.options. */
const cursorBits = { binary: 0x1, scroll: 0x2, noScroll: 0x4, hold: 0x20 } as const;

export function bindDeclare(
  environment: Environment,
  { portalname = "", query, options = 0 }: DeclareCursorStmt,
): DeclareCursorStatement {
  if (query === undefined) throw notSupported("DECLARE without a query");
  const keys: CursorKey[] = [];
  if ("SelectStmt" in query) environment.cursorQuery = { select: query.SelectStmt, keys };
  const bound = bindQueryStatement(environment, query);
  const mayGoBack = (options & cursorBits.noScroll) === 0 && canGoBack(bound.plan);
  return {
    kind: "declareCursor",
    name: portalname,
    query: bound,
    keys,
    isBinary: (options & cursorBits.binary) !== 0,
    withHold: (options & cursorBits.hold) !== 0,
    goesBack: (options & cursorBits.scroll) !== 0 ? "always" : mayGoBack ? "shortly" : "never",
  };
}

/** Whether PostgreSQL can run the plan backwards. A cursor that does not say SCROLL can go back if so. */
function canGoBack(plan: QueryPlan): boolean {
  switch (plan.kind) {
    case "scan":
    case "virtualScan":
    case "values":
    case "longValues":
    case "functionScan":
    case "cteScan":
    case "sort":
      return true;
    case "filter":
    case "project":
    case "limit":
      return canGoBack(plan.input);
    case "with":
      return canGoBack(plan.body);
    default:
      return false;
  }
}

const fetchDirections = {
  FETCH_FORWARD: "forward",
  FETCH_BACKWARD: "backward",
  FETCH_ABSOLUTE: "absolute",
  FETCH_RELATIVE: "relative",
} as const;

export function bindFetch(node: Extract<Node, { FetchStmt: unknown }>): FetchStatement {
  const { direction = "FETCH_FORWARD", howMany, portalname = "", ismove } = node.FetchStmt;
  // FETCH ALL comes as the largest integer there is; as JSON it may be rounded.
  const count = Number(howMany ?? 0);
  return {
    kind: "fetch",
    name: portalname,
    direction: fetchDirections[direction],
    count: count >= 2_147_483_647 ? Infinity : count,
    isMove: ismove === true,
  };
}
