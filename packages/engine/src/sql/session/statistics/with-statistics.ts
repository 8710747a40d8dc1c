import type { SessionState } from "#sql/session/session-state.ts";
import { PlanStatistics } from "./plan-statistics.ts";

/** Plans, and plans once more if the first attempt has asked for statistics that had to be read. */
export async function withStatistics<Planned>(
  state: SessionState,
  plan: (statistics: PlanStatistics) => Planned | Promise<Planned>,
): Promise<Planned> {
  const statistics = new PlanStatistics(state.engine.statistics, state.transaction?.kv);
  let planned = await plan(statistics);
  if (statistics.isIncomplete) {
    await statistics.complete();
    planned = await plan(statistics);
  }
  statistics.detach();
  return planned;
}
