import { SqlError } from "#base/errors.ts";
import type { LockingClause as LockingNode, Node, SelectStmt } from "#sql/parse/ast.ts";
import type { Environment } from "./environment.ts";
import { keyOf } from "./cursor-keys.ts";
import type { RowLock } from "./query-plan.ts";
import type { ScopeRelation } from "./scope.ts";
import type { BindContext } from "./bind-context.ts";

/** One FOR UPDATE, NO KEY UPDATE, SHARE or KEY SHARE of a query. */
export interface LockingClause {
  readonly strength: RowLock["strength"];
  readonly conflict: RowLock["conflict"];
  /** The names after OF; undefined: everything in FROM. */
  readonly relations: readonly LockedName[] | undefined;
}

interface LockedName {
  readonly name: string;
  readonly position: number | undefined;
}

export const strengths: Readonly<Record<string, RowLock["strength"]>> = {
  LCS_FORKEYSHARE: "keyShare",
  LCS_FORSHARE: "share",
  LCS_FORNOKEYUPDATE: "noKeyUpdate",
  LCS_FORUPDATE: "update",
};

const phrases: Readonly<Record<RowLock["strength"], string>> = {
  keyShare: "FOR KEY SHARE",
  share: "FOR SHARE",
  noKeyUpdate: "FOR NO KEY UPDATE",
  update: "FOR UPDATE",
};

/** What wins where several clauses name one table: the last. */
const strengthOrder: readonly RowLock["strength"][] = [
  "keyShare",
  "share",
  "noKeyUpdate",
  "update",
];
const conflictOrder: readonly RowLock["conflict"][] = ["wait", "skip", "fail"];

export function phraseOf({ strength }: Pick<LockingClause, "strength">): string {
  return phrases[strength];
}

/** The clauses that the query itself has. */
export function ownLocking(environment: Environment, select: SelectStmt): readonly LockingClause[] {
  return (select.lockingClause ?? []).flatMap((node) =>
    "LockingClause" in node ? [readClause(environment, node.LockingClause)] : [],
  );
}

function readClause(environment: Environment, node: LockingNode): LockingClause {
  const strength = strengths[node.strength ?? ""] ?? "update";
  return {
    strength,
    conflict:
      node.waitPolicy === "LockWaitSkip"
        ? "skip"
        : node.waitPolicy === "LockWaitError"
          ? "fail"
          : "wait",
    relations: node.lockedRels?.flatMap((relation): readonly LockedName[] => {
      if (!("RangeVar" in relation)) return [];
      const { relname, schemaname, location } = relation.RangeVar;
      const position = environment.position(location);
      if (schemaname !== undefined) {
        throw new SqlError(
          "syntax_error",
          `${phrases[strength]} must specify unqualified relation names`,
          { position },
        );
      }
      return [{ name: relname ?? "", position }];
    }),
  };
}

/** Those of the sides of a set operation, which may have none. */
export function sideLocking(
  environment: Environment,
  { larg, rarg }: SelectStmt,
): readonly LockingClause[] {
  return [larg, rarg].flatMap((side) => (side === undefined ? [] : ownLocking(environment, side)));
}

/** What a subquery in FROM is asked for: all of its tables, when the clause is about it. */
export function lockingWithin(
  clauses: readonly LockingClause[],
  alias: string,
): readonly LockingClause[] {
  return clauses
    .filter((clause) => concerns(clause, alias))
    .map((clause) => ({ ...clause, relations: undefined }));
}

function concerns({ relations }: LockingClause, alias: string): boolean {
  return relations === undefined || relations.some(({ name }) => name === alias);
}

/** 0A000 when there is any clause. */
export function refuseLocking(clauses: readonly LockingClause[], objection: string): void {
  const [first] = clauses;
  if (first === undefined) return;
  throw new SqlError("feature_not_supported", `${phraseOf(first)} ${objection}`);
}

/**
 * The locks of one SELECT, with keys over FROM's row; to be called when everything else is bound.
 * Tables under a subquery are its own affair: see `lockingWithin`.
 */
export function bindLocking(
  { environment, scope }: BindContext,
  select: SelectStmt,
  clauses: readonly LockingClause[],
): readonly RowLock[] {
  if (clauses.length === 0) return [];
  const has = (kind: string): boolean => scope.pending.some((pending) => pending.kind === kind);
  const objections: readonly (readonly [boolean, string])[] = [
    [select.distinctClause !== undefined, "DISTINCT clause"],
    [select.groupClause !== undefined, "GROUP BY clause"],
    [select.havingClause !== undefined, "HAVING clause"],
    [has("aggregate"), "aggregate functions"],
    [has("window"), "window functions"],
    [has("set"), "set-returning functions in the target list"],
  ];
  const objection = objections.find(([applies]) => applies);
  if (objection !== undefined) refuseLocking(clauses, `is not allowed with ${objection[1]}`);
  for (const clause of clauses) {
    for (const relation of clause.relations ?? []) {
      requireLockable(environment, select.fromClause ?? [], { clause, relation, scope });
    }
  }
  return scope.relations.flatMap((relation) => {
    const own = clauses.filter((clause) => concerns(clause, relation.alias));
    return own.length === 0 ? [] : rowLock(relation, own);
  });
}

function rowLock(relation: ScopeRelation, clauses: readonly LockingClause[]): readonly RowLock[] {
  const { table } = relation;
  if (table === undefined) return [];
  if (table.materialized !== undefined) {
    throw new SqlError(
      "wrong_object_type",
      `cannot lock rows in materialized view "${table.name}"`,
    );
  }
  const key = keyOf(relation, table);
  const strongest = <Item>(order: readonly Item[], items: readonly Item[], least: Item): Item =>
    order.findLast((item) => items.includes(item)) ?? least;
  return [
    {
      table,
      key,
      strength: strongest(
        strengthOrder,
        clauses.map((clause) => clause.strength),
        "update",
      ),
      conflict: strongest(
        conflictOrder,
        clauses.map((clause) => clause.conflict),
        "wait",
      ),
    },
  ];
}

/** 42P01 for a name that FROM does not have, 0A000 for one that has no rows to lock. */
function requireLockable(
  environment: Environment,
  from: readonly Node[],
  {
    clause,
    relation,
    scope,
  }: {
    readonly clause: LockingClause;
    readonly relation: LockedName;
    readonly scope: BindContext["scope"];
  },
): void {
  const { name, position } = relation;
  const found = findItem(from, name);
  const phrase = phraseOf(clause);
  // The text of a stored query has relations by their oids.
  if (found === undefined && environment.storedNames !== undefined) return;
  if (found === undefined) {
    throw new SqlError(
      "undefined_table",
      `relation "${name}" in ${phrase} clause not found in FROM clause`,
      { position },
    );
  }
  const isCte =
    "RangeVar" in found &&
    found.RangeVar.schemaname === undefined &&
    scope.ctes?.find(found.RangeVar.relname ?? "") !== undefined;
  const unfit = isCte
    ? "a WITH query"
    : "JoinExpr" in found
      ? "a join"
      : "RangeFunction" in found
        ? "a function"
        : undefined;
  if (unfit === undefined) return;
  throw new SqlError("feature_not_supported", `${phrase} cannot be applied to ${unfit}`, {
    position,
  });
}

/** The item of FROM that goes by this name. */
function findItem(nodes: readonly Node[], name: string): Node | undefined {
  for (const node of nodes) {
    if ("JoinExpr" in node) {
      const { larg, rarg, alias, join_using_alias: usingAlias } = node.JoinExpr;
      const sides = [larg, rarg].filter((side) => side !== undefined);
      const inner = findItem(sides, name);
      if (inner !== undefined) return inner;
      if ((alias ?? usingAlias)?.aliasname === name) return node;
    } else if ("RangeVar" in node) {
      if ((node.RangeVar.alias?.aliasname ?? node.RangeVar.relname) === name) return node;
    } else if ("RangeTableSample" in node) {
      const { relation } = node.RangeTableSample;
      if (relation !== undefined && findItem([relation], name) !== undefined) return relation;
    } else if ("RangeSubselect" in node) {
      if (node.RangeSubselect.alias?.aliasname === name) return node;
    } else if ("RangeFunction" in node && functionName(node.RangeFunction) === name) {
      return node;
    }
  }
  return undefined;
}

function functionName({ alias, functions }: NonNullable<FunctionNode>): string | undefined {
  if (alias?.aliasname !== undefined) return alias.aliasname;
  const [first] = functions ?? [];
  const items = first !== undefined && "List" in first ? first.List.items : undefined;
  const call = items?.[0];
  if (call === undefined || !("FuncCall" in call)) return undefined;
  const last = call.FuncCall.funcname?.at(-1);
  return last !== undefined && "String" in last ? last.String.sval : undefined;
}

type FunctionNode = Extract<Node, { readonly RangeFunction: unknown }>["RangeFunction"];
