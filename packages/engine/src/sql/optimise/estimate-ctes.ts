import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { readsLargeCatalog } from "./catalog-shapes.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { mayHaveWideStep } from "./wide-steps.ts";

/** Rows by the id of a WITH query. It is shared by the levels of a statement, since subqueries read those around them. */
export type CteEstimates = Map<number, number | undefined>;

/** Queries that each join the one before with itself would reach infinity within ten. */
const rowsMax = 1e12;

/** Tells each read of a WITH query how many rows to expect. A query comes before its reads. */
export function estimateCtes(
  plan: QueryPlan,
  estimator: RowEstimator,
  estimates: CteEstimates,
): QueryPlan {
  const below = (input: QueryPlan): QueryPlan => estimateCtes(input, estimator, estimates);
  switch (plan.kind) {
    case "cteScan":
      return { ...plan, expectedRows: estimates.get(plan.cteId) };
    case "with": {
      const ctes = plan.ctes.map((cte) => {
        const own = below(cte.plan);
        estimates.set(cte.id, Math.min(estimator.rows(own), rowsMax));
        return { ...cte, plan: own };
      });
      return { ...plan, ctes, body: below(plan.body) };
    }
    case "recursive":
      // The step reads one round. It is planned for the smallest only where larger ones can get a plan of their own,
      // or where it follows types or dependencies through the catalog.
      estimates.set(
        plan.cteId,
        mayHaveWideStep(plan) || readsLargeCatalog(plan.step) ? 1 : undefined,
      );
      return mapInputs(plan, below);
    default:
      return mapInputs(plan, below);
  }
}
