import { assert } from "./assert.ts";
import type { Knob } from "./knob.ts";
import { admissionKnobs } from "./knobs/admission-knobs.ts";
import { ingestKnobs } from "./knobs/ingest-knobs.ts";
import { nodeKnobs } from "./knobs/node-knobs.ts";
import { rangeKnobs } from "./knobs/range-knobs.ts";
import { statementKnobs } from "./knobs/statement-knobs.ts";
import { writeKnobs } from "./knobs/write-knobs.ts";

/** Every setting that is in force, in the order in which it is listed. */
export const knobs = {
  ...nodeKnobs,
  ...statementKnobs,
  ...admissionKnobs,
  ...writeKnobs,
  ...ingestKnobs,
  ...rangeKnobs,
} as const;

export type KnobName = keyof typeof knobs;

/**
 * The values in force on this node. One object for the life of the node: what is live changes in it, so
 * read it where it is used and keep no copy.
 */
export type KnobValues = {
  readonly [Name in KnobName]: (typeof knobs)[Name] extends Knob<infer Value> ? Value : never;
};

/** The values of a node without any settings. Returns a new object each time. */
export function defaultKnobValues(): KnobValues {
  const values = Object.entries(knobs).map(([name, knob]) => {
    const parsed = knob.parse(knob.defaultText);
    assert("value" in parsed, `the default of ${name} is none of its values`);
    return [name, parsed.value] as const;
  });
  // Each value was parsed by the knob of its name.
  return Object.fromEntries(values) as unknown as KnobValues;
}

/**
 * Variables that operators of the original system set and that have no effect here yet. They are
 * accepted with a warning, so that an existing environment starts a node as it is.
 */
export const laterVariables: ReadonlySet<string> = new Set([
  ...[
    "ENABLE_BALLISTA_SQL",
    "HOLOSTORE_REDIS_ADDR",
    "INITIAL_MEMBERS",
    "DML_PREWRITE_DELAY_MS",
    "SCAN_MAX_ROWS",
    "SCAN_RETRY_MAX_ATTEMPTS",
    "SCAN_RETRY_DELAY_MS",
    "SCAN_PARALLELISM",
    "INDEX_BACKFILL_PAGE_SIZE",
    "INDEX_BACKFILL_WRITE_MAX_BATCH_ENTRIES",
    "INDEX_BACKFILL_WRITE_MAX_BATCH_BYTES",
    "INDEX_BACKFILL_WRITE_PIPELINE_DEPTH",
    "INDEX_BACKFILL_TARGET_PARALLELISM",
    "CATALOG_SYNC_INTERVAL_MS",
    "CATALOG_SYNC_MAX_INTERVAL_MS",
    "CATALOG_SYNC_BUSY_APPLY_OPS",
    "CATALOG_SYNC_BUSY_APPLY_ROWS",
    "SQL_TARGET_PARTITIONS",
    "SQL_SORT_SPILL_RESERVATION_BYTES",
    "SQL_SPILL_COMPRESSION",
    "CBO_ENABLED",
    "CBO_ENABLE_ORDERED_INDEX_LIMIT",
    "CBO_ENABLE_LEARNED_SHADOW",
    "CBO_MAX_INDEX_PROBES",
    "CBO_FALLBACK_UNCERTAINTY",
    "CBO_FALLBACK_TABLE_SCAN_COST_SLACK",
    "CBO_MIN_TABLE_ROWS_FOR_INDEX",
    "CBO_STATS_SAMPLE_ROWS",
    "CBO_STATS_REFRESH_MS",
  ].map((name) => `HOLO_FUSION_${name}`),
  ...[
    "CLIENT_SET_BATCH_MAX",
    "CLIENT_SET_BATCH_TARGET",
    "CLIENT_SET_PROPOSAL_PIPELINE_DEPTH",
    "RANGE_WRITE_PROPOSAL_PIPELINE_DEPTH",
    "RANGE_SPLIT_STRATEGY",
    "RECOVERY_MIN_DELAY_MS",
    "STALL_RECOVER_INTERVAL_MS",
    "COMMIT_DURABILITY_MODE",
    "WAL_PERSIST_MODE",
    "WAL_PERSIST_ASYNC",
  ].map((name) => `HOLO_${name}`),
]);

/** Variables of this prefix that the scripts around a node read, not the node. */
export const scriptVariables: ReadonlySet<string> = new Set([
  "HOLO_FUSION_HEALTH_HOST",
  "HOLO_FUSION_HOLOSTORE_GRPC_HOST",
  "HOLO_FUSION_HOLOSTORE_REDIS_HOST",
  "HOLO_FUSION_CLEANUP",
  "HOLO_FUSION_BUILD",
  "HOLO_FUSION_BUILD_PROFILE",
  "HOLO_FUSION_READY_TIMEOUT_SEC",
  "HOLO_FUSION_BIN",
  "HOLO_FUSION_AGENTS",
  "HOLO_FUSION_RUST_LOG",
  "HOLO_FUSION_ENFORCE_SLO",
]);
