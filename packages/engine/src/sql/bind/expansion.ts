import { SqlError } from "#base/errors.ts";
import { childrenOf } from "./expression-walk.ts";
import type { Expression } from "./expression.ts";
import { inputsOf, mapOwnExpressions } from "./plan-walk.ts";
import type { QueryPlan } from "./query-plan.ts";

/** Nodes that a statement may have whatever its length is, and further ones for each character. */
const nodesMin = 100_000;
const nodesEach = 4;

/**
 * Of the columns that joins, functions in FROM and stars stand for. Each join lists all columns and relations below it, so a chain of them takes the square of
 * its length. This is enough for a thousand narrow tables, or fifty of the widest.
 */
const listedMax = 5_000_000;
/** One that is made anew takes so many times the work of one that is only listed again. */
const newWeight = 16;

/** A query takes about as long to bind and to plan as so many nodes of an expression. */
export const nodesOfQuery = 10;

/**
 * Keeps a statement from growing out of all proportion to its text. BETWEEN has its operand twice, and a view stands wherever it
 * is named. Where these are nested, a few hundred characters make more nodes than a node could plan in a year.
 */
export class Expansion {
  readonly #views = new Set<number>();
  #nodesMax: number;
  #nodes = 0;
  #listed = 0;

  constructor(textLength: number) {
    this.#nodesMax = nodesMin + nodesEach * textLength;
  }

  get nodes(): number {
    return this.#nodes;
  }

  /** The statement is bound from its beginning. */
  restart(): void {
    this.#nodes = this.#listed = 0;
  }

  /** The text of each view counts once. */
  noteView(viewId: number, textLength: number): void {
    if (!this.#views.has(viewId)) this.#nodesMax += nodesEach * textLength;
    this.#views.add(viewId);
  }

  /** Errors: 54001. */
  add(nodes: number): void {
    this.#nodes += nodes;
    if (this.#nodes <= this.#nodesMax) return;
    throw new SqlError("statement_too_complex", "statement is too complex", {
      detail: `With its views and repeated operands written out, it has more than ${this.#nodesMax} parts.`,
      hint: "Compute what is used several times in a WITH query or a materialized view.",
    });
  }

  /** Errors: 54001. */
  addColumns({ made, copied = 0 }: { readonly made: number; readonly copied?: number }): void {
    this.#listed += newWeight * made + copied;
    if (this.#listed <= listedMax) return;
    throw new SqlError("statement_too_complex", "statement is too complex", {
      detail: "Its joins, functions and * stand for too many columns.",
      hint: "Use subqueries that select only the columns that are needed.",
    });
  }

  /** For what was bound once and stands in several places. */
  addCopies(expression: Expression, copies: number): void {
    if (copies > 0) this.add(copies * nodesOf(expression));
  }
}

function nodesOf(expression: Expression): number {
  const own = expression.kind === "subquery" ? nodesOfPlan(expression.plan) : 1;
  return childrenOf(expression).reduce((sum, child) => sum + nodesOf(child), own);
}

function nodesOfPlan(plan: QueryPlan): number {
  let nodes = 1;
  mapOwnExpressions(plan, (expression) => {
    nodes += nodesOf(expression);
    return expression;
  });
  return inputsOf(plan).reduce((sum, input) => sum + nodesOfPlan(input), nodes);
}
