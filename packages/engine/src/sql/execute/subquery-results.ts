import { eachCteRead } from "#sql/bind/cte-reads.ts";
import type { Subquery } from "#sql/bind/expression.ts";
import type { Frame } from "./frame.ts";
import type { NamedRows } from "./with-operators.ts";

interface KeptResult {
  readonly result: unknown;
  bytes: number;
  readonly sources: readonly (NamedRows | undefined)[];
}

/** Results of a statement's uncorrelated subqueries, by expression. */
export type KeptResults = Map<object, KeptResult>;

/**
 * Keeps the result of a subquery that needs nothing of the row around it. It may still read a WITH query of a subquery
 * further out that does, so the result counts only as long as all WITH queries that it reads have the same rows.
 */
export class SubqueryResult<Result> {
  readonly #subquery: object;
  readonly #cteIds: readonly number[];

  constructor(subquery: Pick<Subquery, "plan" | "identity">) {
    const cteIds = new Set<number>();
    eachCteRead(subquery.plan, (cteId) => cteIds.add(cteId));
    this.#subquery = subquery.identity ?? subquery;
    this.#cteIds = [...cteIds];
  }

  find(frame: Frame): Result | undefined {
    const kept = frame.run.subqueryResults.get(this.#subquery);
    const isPresent = this.#cteIds.every((id, at) => frame.findNamedRows(id) === kept?.sources[at]);
    return isPresent ? (kept?.result as Result | undefined) : undefined;
  }

  /** `bytes`: what the statement's memory has counted for it. That is given back when another result takes its place. */
  keep(frame: Frame, result: Result, bytes = 0): void {
    const { memory, subqueryResults } = frame.run;
    memory.shrink(subqueryResults.get(this.#subquery)?.bytes ?? 0);
    const sources = this.#cteIds.map((id) => frame.findNamedRows(id));
    subqueryResults.set(this.#subquery, { result, bytes, sources });
  }

  /** For a result that has become larger. */
  grow({ run }: Frame, bytes: number): void {
    const kept = run.subqueryResults.get(this.#subquery);
    if (kept !== undefined) kept.bytes += bytes;
    run.memory.grow(bytes);
  }
}
