import { assert } from "#base/assert.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { withSuccessor } from "#catalog/successor.ts";
import { createJob, type NewJob } from "#jobs/job-record.ts";
import type { Statement } from "#sql/bind/statement.ts";
import type { SchemaJobs } from "#sql/execute/schema-change.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { hasMoreRows } from "#sql/execute/table-rows.ts";
import { commitImplicit } from "#sql/session/autocommit.ts";
import type { SessionState } from "#sql/session/session-state.ts";
import type { SchemaTarget } from "./background-work.ts";
import type { ConstraintTarget } from "./constraint-job.ts";
import type { IndexTarget } from "./index-job.ts";
import { titleOf } from "./job-title.ts";
import { waitForJob } from "./wait-for-job.ts";

/** Undefined: the statement has to do it all itself, or releases that know no jobs may serve the cluster. */
export function schemaJobsOf(
  state: SessionState,
  statement: Statement,
  run: StatementRun,
): SchemaJobs | undefined {
  const { clusterVersion, schemaChangeJobRows } = state.engine.knobs;
  const { databaseId } = state;
  const command = titleOf(statement);
  if (command === undefined || clusterVersion < 3) return undefined;
  // A release of before that took this job over would leave the check NOT VALID.
  const validatesCheck =
    statement.kind === "alterTable" && statement.actions[0]?.kind === "validateCheck";
  if (validatesCheck && clusterVersion < 4) return undefined;
  const start = async (
    table: TableDescriptor,
    job: { readonly kind: string; readonly target: IndexTarget | ConstraintTarget | SchemaTarget },
  ): Promise<void> => {
    state.requireTransaction().catalog.putTable(table);
    await runJob(state, { ...job, description: `${command} ${table.name}` });
  };
  return {
    clusterVersion,
    suit: (table) =>
      hasMoreRows(table, schemaChangeJobRows, {
        kv: state.engine.kv,
        pacer: run.pacer,
        signal: state.signal,
      }),
    async fillIndex(table) {
      const [index, ...others] = table.secondaryIndexes.toReversed();
      assert(index !== undefined, "an index was added");
      const secondaryIndexes = [...others.toReversed(), { ...index, isBuilding: true as const }];
      const target = { databaseId, tableId: table.id, indexOid: index.oid };
      await start({ ...table, secondaryIndexes }, { kind: "index", target });
    },
    async checkRows(table, constraint) {
      const target = { databaseId, tableId: table.id, constraint };
      await start(table, { kind: "constraint", target });
    },
    async copyRows(table, successor) {
      const target = { databaseId, tableId: table.id };
      await start(withSuccessor(table, successor), { kind: "rewrite", target });
    },
  };
}

/** Commits what the statement has changed together with the job, and waits for it as the client does. */
async function runJob(
  state: SessionState,
  job: Pick<NewJob, "kind" | "description" | "target">,
): Promise<void> {
  const { engine, options, settings } = state;
  const { id } = await createJob(state.requireTransaction().kv, {
    ...job,
    user: options.user,
    application: settings.value("application_name"),
    createdAtMs: engine.runtime.clock.wallMs(),
  });
  await commitImplicit(state);
  await engine.jobs.begin(id);
  await state.slot.releaseWhile("time", waitForJob(state, id));
}
