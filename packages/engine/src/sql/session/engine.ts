import type { Timestamp } from "#base/hlc.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { CatalogStore } from "#catalog/store.ts";
import type { JobRunner } from "#jobs/job-runner.ts";
import type { Admission } from "#kv/admission/admission.ts";
import type { KvClient } from "#kv/api.ts";
import type { RetryGovernor } from "#kv/retry-governor.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { TableExpressions } from "#sql/bind/table-expressions.ts";
import type { IngestJobs } from "#sql/execute/ingest-jobs.ts";
import type { NodeMemory } from "#sql/execute/memory-account.ts";
import type { RowIds } from "#sql/execute/row-ids.ts";
import type { RowLimits } from "#sql/execute/row-limits.ts";
import type { SequenceBlocks } from "#sql/execute/sequences/sequence-blocks.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import type { ServerFacts } from "#sql/execute/statement-context.ts";
import type { VirtualRows } from "#sql/execute/statement-run.ts";
import type { Usage } from "#sql/execute/usage/usage.ts";
import type { FunctionRegistry } from "#sql/types/registry.ts";
import type { KnobPort } from "./knob-port.ts";
import type { ClusterNotifications } from "./notifications/cluster-notifications.ts";
import type { RangePort } from "./range-port.ts";
import type { SchemaCommits } from "./schema-commits.ts";
import type { SettingCatalog } from "./settings.ts";
import type { PlansByShape } from "./shared-plans.ts";
import type { StatementLog } from "./statement-log.ts";
import type { StatementCache } from "./statement-cache.ts";
import type { AutoAnalyze } from "./statistics/auto-analyze.ts";
import type { ClusterStatistics } from "./statistics/cluster-statistics.ts";
import type { TemporarySchemas } from "./temporary/temporary-schemas.ts";

/** Limits on sessions and statements; each is read where it is applied, since it may change. */
export type SessionKnobs = Pick<
  KnobValues,
  | "statementTimeoutMs"
  | "pgConnectionsMax"
  | "pgConnectionsPerRoleMax"
  | "queryMemoryBytesMax"
  | "statementMemoryBytesMax"
  | "autoAnalyzeEnabled"
  | "schemaChangeRowsMax"
  | "schemaChangeJobRows"
  | "schemaChangeSortBytesMax"
  | "scanRowsMax"
  | "logMinDurationStatementMs"
  | "logStatementText"
  | "transactionRowsMax"
  | "rowLocksMax"
  | "schemaChangesEnabled"
  | "hashKeysEnabled"
  | "hashKeyChangesEnabled"
  | "bulkIngestEnabled"
  | "bulkChunkRowsInitial"
  | "bulkChunkRowsMin"
  | "bulkChunkRowsMax"
  | "bulkChunkLowLatencyMs"
  | "bulkChunkHighLatencyMs"
  | "bulkBatchBytesMax"
  | "clusterVersion"
>;

/**
 * Keeps what is seen at a time in the past from being collected, until it is released. Undefined when
 * that is safe without: the time is recent. Rejects with 72000 when it is too late.
 */
export type ProtectPast = (
  asOf: Timestamp,
  owner: string,
  signal: AbortSignal,
) => Promise<{ release(): Promise<void> }> | undefined;

/** Shared by all sessions of a node. */
export interface SqlEngine {
  readonly runtime: Runtime;
  readonly kv: KvClient;
  readonly retries: RetryGovernor;
  readonly catalogStore: CatalogStore;
  readonly schemaCommits: SchemaCommits;
  readonly cache: StatementCache;
  readonly sharedPlans: PlansByShape;
  readonly functions: FunctionRegistry;
  readonly tableExpressions: TableExpressions;
  readonly statistics: ClusterStatistics;
  readonly autoAnalyze: AutoAnalyze;
  readonly virtualRows: VirtualRows;
  readonly rowIds: RowIds;
  readonly sequenceBlocks: SequenceBlocks;
  readonly settings: SettingCatalog;
  readonly server: ServerFacts;
  readonly statements: StatementLog;
  readonly knobs: SessionKnobs;
  readonly admission: Admission;
  /** Of all statements together. */
  readonly memory: NodeMemory;
  /** Undefined: statements have memory alone. */
  readonly spill: SpillSpace | undefined;
  readonly rowLimits: RowLimits;
  readonly notifications: ClusterNotifications;
  /** What the sessions of this node have done. */
  readonly usage: Usage;
  readonly ingestJobs: IngestJobs;
  readonly temporarySchemas: TemporarySchemas;
  readonly jobs: JobRunner;
  readonly counters: {
    /** Transaction blocks; each that has begun ends in one of the other two. */
    blocksBegun: number;
    blocksCommitted: number;
    blocksRolledBack: number;
    /** Blocks that ended in 40001. What runs on its own is run again, and is not counted. */
    blockConflicts: number;
    /** Statements that their timeout ended. */
    statementTimeouts: number;
  };
  /** Undefined if the node has no range management, as in some tests. */
  readonly ranges: RangePort | undefined;
  /** Undefined where there are none. */
  readonly clusterSettings: KnobPort | undefined;
  readonly protectPast: ProtectPast;
  /** Rows of dropped tables are there to be removed. */
  readonly garbageLeft: () => void;
}
