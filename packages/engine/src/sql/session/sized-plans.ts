import type { Expression } from "#sql/bind/expression.ts";
import { parametersOf } from "#sql/bind/parameter-values.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { RunSizes } from "#sql/optimise/wrong-guesses.ts";
import { visitNodes } from "#sql/plan/visit-nodes.ts";
import { SqlArray, type Datum, type Row } from "#sql/types/datum.ts";
import { readsAlike } from "./same-plan.ts";

const plansMax = 4;
const classesMax = 64;

/** Runs that find about as many rows. */
export interface SizeClass {
  readonly name: string;
  /** What the planner's estimates may go by. The others stay unknown, so that the plan suits all runs of the class. */
  readonly values: Row;
}

/** The plans of one query for runs that find few rows. Each is right for all values, and most serve several classes. */
export class SizedPlans<Planned extends { readonly plan: QueryPlan }> {
  /** The numbers of the parameters in LIMIT and OFFSET. */
  readonly #limits: readonly number[];
  readonly #plans: Planned[] = [];
  readonly #byClass = new Map<string, Planned>();

  constructor(query: QueryPlan) {
    const counts: (Expression | undefined)[] = [];
    visitNodes(query, (node) => {
      if (node.kind === "limit") counts.push(node.limit, node.offset);
    });
    this.#limits = parametersOf(counts.filter((count) => count !== undefined));
  }

  /** Limits and the lengths of arrays tell runs apart as well. */
  classOf({ rows, parameters }: RunSizes, all: Row): SizeClass {
    const sizes = [...rows];
    const values: Datum[] = [];
    for (const [at, value] of all.entries()) {
      if (value instanceof SqlArray) sizes.push(value.itemCount);
      else if (this.#limits.includes(at + 1)) sizes.push(Number(value ?? -1));
      else if (!parameters.has(at + 1)) continue;
      values[at] = value;
    }
    return { name: sizes.map(magnitudeOf).join(), values };
  }

  find({ name }: SizeClass): Planned | undefined {
    return this.#byClass.get(name);
  }

  /** Returns the plan to run: this one, or one like it. */
  keep({ name }: SizeClass, made: Planned): Planned {
    const known = this.#plans.find(({ plan }) => readsAlike(plan, made.plan));
    if (known === undefined && this.#plans.length === plansMax) return made;
    if (known === undefined) this.#plans.push(made);
    if (this.#byClass.size === classesMax) this.#byClass.clear();
    this.#byClass.set(name, known ?? made);
    return known ?? made;
  }

  has(planned: Planned): boolean {
    return this.#plans.includes(planned);
  }
}

/** Sizes of one magnitude differ by a factor of four at most. */
function magnitudeOf(size: number): number {
  return size < 0 ? -1 : Math.floor(Math.log2(Math.max(1, size)) / 2);
}
