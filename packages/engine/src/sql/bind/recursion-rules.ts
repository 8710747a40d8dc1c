import { SqlError } from "#base/errors.ts";
import type { CommonTableExpr, Node, RangeVar, SelectStmt } from "#sql/parse/ast.ts";
import { nameUses } from "./cte-uses.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { someExpression } from "./expression-walk.ts";
import type { Scope } from "./scope.ts";
import { startOfNode } from "./start-of.ts";

/** The parts of `start UNION [ALL] step`. */
export interface RecursiveForm {
  readonly select: SelectStmt;
  readonly start: SelectStmt;
  readonly step: SelectStmt;
}

/**
 * Earlier releases stored views that break some of these rules. Such a view stays as it is: its text is bound whenever
 * the catalogs show it, so a refusal would end every dump.
 */
export function isExempt(environment: Environment): boolean {
  return environment.storedNames !== undefined;
}

/** Under RECURSIVE a query sees those behind it too, so what it reads is bound first. */
export function inOrderOfUse(
  environment: Environment,
  ctes: readonly CommonTableExpr[],
): readonly CommonTableExpr[] {
  if (ctes.length === 1) return ctes;
  const byName = new Map(ctes.map((cte) => [cte.ctename, cte]));
  const begun = new Set<CommonTableExpr>();
  const ordered = new Set<CommonTableExpr>();
  const add = (cte: CommonTableExpr): void => {
    if (ordered.has(cte)) return;
    if (begun.has(cte)) {
      if (isExempt(environment)) return;
      const first = ctes.find((one) => !ordered.has(one));
      throw notImplemented(
        "mutual recursion between WITH items",
        environment.position(first?.location),
      );
    }
    begun.add(cte);
    for (const { relation } of nameUses(cte.ctequery)) {
      const read = byName.get(relation.relname);
      if (read !== undefined && read !== cte) add(read);
    }
    ordered.add(cte);
  };
  for (const cte of ctes) add(cte);
  return [...ordered];
}

/**
 * Undefined for a query that does not read itself. A round sees only the rows of the round before, so the step must read
 * them once, and in a place where more rows can only give more rows: otherwise 42P19.
 */
export function recursiveForm(
  environment: Environment,
  { ctename: name = "", ctequery: query, location }: CommonTableExpr,
): RecursiveForm | undefined {
  const usesIn = (tree: unknown) =>
    nameUses(tree).filter(({ relation }) => relation.relname === name);
  if (query === undefined || usesIn(query).length === 0) return undefined;
  const invalid = (problem: string): SqlError =>
    new SqlError("invalid_recursion", `recursive query "${name}" ${problem}`, {
      position: environment.position(location),
    });
  if (!("SelectStmt" in query)) {
    throw invalid("must not contain data-modifying statements");
  }
  const select = query.SelectStmt;
  const { larg: start, rarg: step, withClause } = select;
  if (select.op !== "SETOP_UNION" || start === undefined || step === undefined) {
    throw invalid("does not have the form non-recursive-term UNION [ALL] recursive-term");
  }
  const misplaced = (relation: RangeVar, where: string): SqlError =>
    new SqlError(
      "invalid_recursion",
      `recursive reference to query "${name}" must not appear ${where}`,
      { position: environment.position(relation.location) },
    );
  const [inWith] = usesIn({ withClause });
  if (inWith !== undefined) throw misplaced(inWith.relation, "within a subquery");
  refuseClauses(environment, select);
  const [inStart] = usesIn(start);
  if (inStart !== undefined) {
    const where = inStart.within === "a subquery" ? "a subquery" : "its non-recursive term";
    throw misplaced(inStart.relation, `within ${where}`);
  }
  for (const [at, { relation, within }] of usesIn(step).entries()) {
    if (within !== undefined && !isExempt(environment)) {
      throw misplaced(relation, `within ${within}`);
    }
    if (at > 0) throw misplaced(relation, "more than once");
  }
  return { select, start, step };
}

function refuseClauses(environment: Environment, select: SelectStmt): void {
  const [key] = select.sortClause ?? [];
  const clauses = {
    "ORDER BY": key !== undefined && "SortBy" in key ? key.SortBy.node : undefined,
    OFFSET: select.limitOffset,
    LIMIT: select.limitCount,
  };
  for (const [clause, node] of Object.entries(clauses)) {
    if (node === undefined) continue;
    throw notImplemented(`${clause} in a recursive query`, startOfNode(environment.source, node));
  }
  if (select.lockingClause !== undefined && !isExempt(environment)) {
    throw notImplemented("FOR UPDATE/SHARE in a recursive query", undefined);
  }
}

function notImplemented(what: string, position: number | undefined): SqlError {
  return new SqlError("feature_not_supported", `${what} is not implemented`, { position });
}

/** An aggregate gives a row for a round without any, so the recursion would never end. `computed` may contain them. */
export function refuseAggregatedRounds(
  environment: Environment,
  scope: Scope,
  from: readonly Node[],
  computed: readonly Expression[],
): void {
  const isAggregate = (kind: string | undefined) => kind === "aggregate" || kind === "grouping";
  if (scope.ctes === undefined || isExempt(environment)) return;
  if (!scope.pending.some(({ kind }) => isAggregate(kind))) return;
  if (!relationsIn(from).some((one) => scope.ctes?.find(one.relname ?? "")?.isRound)) return;
  let position: number | undefined;
  const isFirst = (one: Expression): boolean => {
    if (one.kind !== "column" || !isAggregate(scope.pendingOf(one.slot)?.kind)) return false;
    position = one.position;
    return true;
  };
  computed.some((expression) => someExpression(expression, isFirst));
  throw new SqlError(
    "invalid_recursion",
    "aggregate functions are not allowed in a recursive query's recursive term",
    { position },
  );
}

/** The names without a schema in a FROM list and its joins, but not in its subqueries. */
export function relationsIn(from: readonly Node[]): readonly RangeVar[] {
  const relations: RangeVar[] = [];
  const ahead: (Node | undefined)[] = [...from];
  while (ahead.length > 0) {
    const node = ahead.pop();
    if (node === undefined) continue;
    if ("JoinExpr" in node) ahead.push(node.JoinExpr.larg, node.JoinExpr.rarg);
    if ("RangeVar" in node && node.RangeVar.schemaname === undefined) relations.push(node.RangeVar);
  }
  return relations;
}
