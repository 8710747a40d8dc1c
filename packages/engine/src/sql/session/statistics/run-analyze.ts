import { SqlError } from "#base/errors.ts";
import type { AnalyzedTable } from "#sql/bind/statement.ts";
import { analyzeTable } from "#sql/execute/analyze/analyze-table.ts";
import { MemoryAccount } from "#sql/execute/memory-account.ts";
import { notify } from "#sql/session/notices.ts";
import type { ResultSink } from "#sql/session/protocol.ts";
import type { SessionState } from "#sql/session/session-state.ts";

/** ANALYZE. It sees the rows that its transaction sees; what it finds stays, also after a rollback. */
export async function runAnalyze(
  state: SessionState,
  { tables, isVerbose }: { readonly tables: readonly AnalyzedTable[]; readonly isVerbose: boolean },
  sink: ResultSink,
): Promise<void> {
  const { statistics, knobs, runtime, autoAnalyze } = state.engine;
  const transaction = state.requireTransaction();
  const tell = (message: string): void => {
    const error = new SqlError("successful_completion", message);
    if (isVerbose) notify(state, sink, { severity: "INFO", error });
  };
  if (!statistics.isEnabled) return tell("no statistics are kept until the upgrade is finalised");
  if (transaction.asOf !== undefined) return tell("no statistics are kept of the past");
  // A snapshot that has to move fails at the first row that has changed since it was counted.
  await transaction.kv.endUncertainty();
  transaction.hasRun = "queries";
  const memory = new MemoryAccount(knobs, transaction.memory);
  const target = Number(state.settings.value("default_statistics_target"));
  const shared = { transaction: transaction.kv, pacer: state.newPacer(), memory, target };
  // A silent node would otherwise cost a second for each table.
  const told: Promise<void>[] = [];
  try {
    for (const { table, columns } of tables) {
      const startMs = runtime.clock.monotonicMs();
      const seenChanges = autoAnalyze.changes.seenBy(table.id, transaction.kv);
      const analysis = await analyzeTable(table, { ...shared, random: runtime.random, columns });
      const tookMs = runtime.clock.monotonicMs() - startMs;
      const collected = { ...analysis, by: "manual", tookMs } as const;
      const committed = state.engine.catalogStore.latest.findTableById(table.id);
      if (transaction.catalog.isChanged && committed?.version !== table.version) {
        await statistics.storeWith(transaction.kv, table, collected);
      } else {
        await statistics.store(table, collected, state.signal);
        told.push(statistics.tellOthers(table.id));
      }
      if (columns === undefined) autoAnalyze.changes.collected(table.id, seenChanges);
      const { rowCount, sampledRows } = analysis;
      tell(`"${table.name}": ${rowCount} rows, ${sampledRows} of them in the sample`);
    }
    await Promise.all(told);
  } finally {
    memory.close();
  }
}
