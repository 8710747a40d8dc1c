import { admissionReasons } from "./refusals.ts";

/** Curated charts by question, and what each needs of the nodes' metrics. Data only. */

export const boardNames = [
  "statements",
  "latency",
  "conflicts",
  "admission",
  "breakers",
  "ranges",
  "storage",
  "ingest",
  "processes",
] as const;
export type BoardName = (typeof boardNames)[number];

export type Unit =
  | "perSecond"
  | "seconds"
  | "millis"
  | "bytes"
  | "bytesPerSecond"
  | "count"
  | "cores";

export type LinePlan = {
  readonly name: string;
  readonly metric: string;
} & (
  | { readonly kind: "rate" }
  /** How the values of several nodes become one. */
  | { readonly kind: "level"; readonly merge: "sum" | "max" | "min" }
  /** Of a histogram: `metric` is its name without `_bucket`. */
  | { readonly kind: "quantile"; readonly quantile: number }
  /** What one of `count` took of `metric`, times `scale`: sums over all nodes, then divided. */
  | { readonly kind: "mean"; readonly count: string; readonly scale: number }
);

export interface ChartPlan {
  /** The question that it answers; `{}` stands for the value of `each`, here and in `subject`. */
  readonly title: string;
  /** What rises and falls, as it begins a sentence. */
  readonly subject: string;
  readonly unit: Unit;
  /** The first one is what is drawn when each node has a line of its own. */
  readonly lines: readonly [LinePlan, ...LinePlan[]];
  /** One chart for every value of this label. */
  readonly each?: string;
  /** One line for every value of this label; the plan's only line says what of, `{}` in its name which. */
  readonly by?: string;
  /** Values of that label in words, in the order in which they are shown; others follow as they are. */
  readonly words?: Readonly<Record<string, string>>;
  /** More of it is worse. */
  readonly isHarm?: boolean;
}

export interface BoardPlan {
  readonly title: string;
  readonly question: string;
  readonly charts: readonly ChartPlan[];
}

const rate = (name: string, metric: string): LinePlan => ({ kind: "rate", name, metric });
const level = (name: string, metric: string, merge: "sum" | "max" | "min" = "sum"): LinePlan => ({
  kind: "level",
  name,
  metric,
  merge,
});
const percentile = (percent: number, metric: string): LinePlan => ({
  kind: "quantile",
  name: `p${String(percent)}`,
  metric,
  quantile: percent / 100,
});
const ofEachClass = (line: (name: string, key: string) => LinePlan): ChartPlan["lines"] => [
  line("Read", "read"),
  line("Write", "write"),
  line("Transaction", "transaction"),
  line("Background", "background"),
];

export const boards: Readonly<Record<BoardName, BoardPlan>> = {
  statements: {
    title: "Statements",
    question: "How much gets done, and how does it end?",
    charts: [
      {
        title: "How many statements end, and how?",
        subject: "Statements",
        unit: "perSecond",
        lines: [
          rate("Completed", "query_execution_completed"),
          rate("Failed", "query_execution_failed"),
        ],
      },
      {
        title: "How do transaction blocks end?",
        subject: "Transaction blocks",
        unit: "perSecond",
        lines: [
          rate("Committed", "tx_commit_count"),
          rate("Rolled back", "tx_rollback_count"),
          rate("Refused for a conflict (40001)", "tx_conflict_count"),
        ],
      },
      {
        title: "What errors do statements end in?",
        subject: "Errors",
        unit: "perSecond",
        isHarm: true,
        by: "sqlstate",
        lines: [rate("{}", "query_execution_errors")],
      },
      {
        title: "What is refused or stopped?",
        subject: "Refused and stopped statements",
        unit: "perSecond",
        isHarm: true,
        lines: [
          rate("Not admitted (53300)", "admission_reject_count"),
          rate("Timed out (57014)", "statement_timeout_count"),
          rate("Scan too long (54000)", "scan_row_limit_reject_count"),
          rate("Transaction too large (54000)", "txn_stage_limit_reject_count"),
          rate("Commit too large (54000)", "commit_size_reject_count"),
        ],
      },
      {
        title: "How many clients are connected?",
        subject: "Connected clients",
        unit: "count",
        lines: [level("Sessions", "sql_connections")],
      },
    ],
  },
  latency: {
    title: "Latency",
    question: "How long do statements take?",
    charts: [
      {
        title: "How long do {} statements take?",
        subject: "Duration of {} statements",
        unit: "seconds",
        isHarm: true,
        each: "class",
        words: { read: "read", write: "write", transaction: "transaction" },
        lines: [
          percentile(99, "statement_duration_seconds"),
          percentile(95, "statement_duration_seconds"),
          percentile(50, "statement_duration_seconds"),
        ],
      },
    ],
  },
  conflicts: {
    title: "Conflicts",
    question: "Who gets in whose way?",
    charts: [
      {
        title: "How many writes are refused for a conflict?",
        subject: "Refused writes",
        unit: "perSecond",
        isHarm: true,
        lines: [
          rate("At leaseholders", "distributed_write_conflicts"),
          rate("Reported to clients at COMMIT", "tx_conflict_count"),
        ],
      },
      {
        title: "On which shards?",
        subject: "Conflicts",
        unit: "perSecond",
        isHarm: true,
        by: "shard",
        lines: [rate("Shard {}", "distributed_write_shard_conflicts")],
      },
      {
        title: "How often is something tried again?",
        subject: "Retries",
        unit: "perSecond",
        isHarm: true,
        lines: [
          rate("Writes", "distributed_write_target_retryable_failures"),
          rate("Scans", "scan_retry_count"),
          rate("Sent to another replica", "range_reroutes"),
        ],
      },
      {
        title: "How many transactions wait for row locks?",
        subject: "Waiting transactions",
        unit: "count",
        isHarm: true,
        lines: [level("Waiting", "lock_waits")],
      },
      {
        title: "How often is an unfinished write met?",
        subject: "Unfinished writes met",
        unit: "perSecond",
        isHarm: true,
        lines: [
          rate("Transactions pushed", "transaction_pushes"),
          rate("Writes resolved", "transaction_resolves"),
        ],
      },
    ],
  },
  admission: {
    title: "Admission",
    question: "Is there more work than the nodes can do?",
    charts: [
      {
        title: "How many statements wait for their turn?",
        subject: "Waiting statements",
        unit: "count",
        isHarm: true,
        lines: ofEachClass((name, key) => level(name, `admission_${key}_queue_depth`)),
      },
      {
        title: "How long did those wait that were admitted?",
        subject: "Time until admission",
        unit: "seconds",
        isHarm: true,
        lines: ofEachClass((name, key) => ({
          kind: "mean",
          name: `${name}, mean`,
          metric: `admission_${key}_wait_ns_total`,
          count: `admission_${key}_wait_count`,
          scale: 1e-9,
        })),
      },
      {
        title: "How many run?",
        subject: "Running statements",
        unit: "count",
        lines: ofEachClass((name, key) => level(name, `admission_${key}_running`)),
      },
      {
        title: "What is refused (53300), and why?",
        subject: "Refused statements",
        unit: "perSecond",
        isHarm: true,
        by: "reason",
        words: admissionReasons,
        lines: [rate("{}", "admission_rejects")],
      },
    ],
  },
  breakers: {
    title: "Breakers",
    question: "What do nodes keep away from whom?",
    charts: [
      {
        title: "Requests to whom are rejected?",
        subject: "Rejected requests",
        unit: "perSecond",
        isHarm: true,
        by: "target",
        lines: [rate("{}", "distributed_write_target_circuit_reject_count")],
      },
      {
        title: "Whose breakers open?",
        subject: "Opening breakers",
        unit: "perSecond",
        isHarm: true,
        by: "target",
        lines: [rate("{}", "distributed_write_target_circuit_open_count")],
      },
      {
        title: "Who fails in a way that is tried again?",
        subject: "Failures that are tried again",
        unit: "perSecond",
        isHarm: true,
        by: "target",
        lines: [rate("{}", "distributed_write_target_retryable_failures")],
      },
      {
        title: "How much is on its way to whom?",
        subject: "Writes on their way",
        unit: "bytes",
        by: "target",
        lines: [level("{}", "distributed_write_target_inflight_bytes")],
      },
    ],
  },
  ranges: {
    title: "Ranges",
    question: "Is the data where it should be, and who serves it?",
    charts: [
      {
        title: "Which shards want a change?",
        subject: "Shards that want a change",
        unit: "count",
        isHarm: true,
        lines: [
          level("Under-replicated", "ranges_under_replicated"),
          level("Stuck", "ranges_stuck"),
          level("Moving", "range_moves"),
        ],
      },
      {
        title: "How much do replicas serve?",
        subject: "Reads and commits",
        unit: "perSecond",
        lines: [
          rate("Reads", "range_reads"),
          rate("Commits", "range_commits"),
          rate("Reads without the lease", "follower_reads"),
        ],
      },
      {
        title: "How many leases do nodes hold?",
        subject: "Leases",
        unit: "count",
        lines: [level("Leases", "lease_count")],
      },
      {
        title: "How often do shards change?",
        subject: "Changes of shards",
        unit: "perSecond",
        lines: [
          rate("Leases handed over", "lease_transfers"),
          rate("Splits", "range_splits"),
          rate("Moves begun", "range_moves_started"),
        ],
      },
    ],
  },
  storage: {
    title: "Storage",
    question: "Is there room, and is it tidied up?",
    charts: [
      {
        title: "How much disk is left?",
        subject: "Free disk space",
        unit: "bytes",
        lines: [level("Free on the fullest node", "disk_free_bytes", "min")],
      },
      {
        title: "How long do synchronous writes to disk take?",
        subject: "Synchronous writes to disk",
        unit: "seconds",
        isHarm: true,
        lines: [percentile(50, "log_sync_seconds"), percentile(99, "log_sync_seconds")],
      },
      {
        title: "How much waits for its transaction's decision?",
        subject: "Unresolved writes",
        unit: "bytes",
        isHarm: true,
        lines: [level("Unresolved writes", "intent_bytes")],
      },
      {
        title: "How much of the past is removed?",
        subject: "Removal of old versions",
        unit: "bytesPerSecond",
        lines: [rate("Old versions", "garbage_bytes_removed")],
      },
    ],
  },
  ingest: {
    title: "Ingest",
    question: "How fast does bulk data come in?",
    charts: [
      {
        title: "How many rows are written?",
        subject: "Rows written by bulk ingest",
        unit: "perSecond",
        lines: [rate("Rows", "ingest_rows_ingested_total")],
      },
      {
        title: "By which job?",
        subject: "Rows of single jobs",
        unit: "perSecond",
        by: "job",
        lines: [level("Job {}", "ingest_job_rows_per_second")],
      },
      {
        title: "How many batches wait in each job?",
        subject: "Waiting batches",
        unit: "count",
        isHarm: true,
        by: "job",
        lines: [level("Job {}", "ingest_job_queue_depth")],
      },
      {
        title: "How much is on its way?",
        subject: "Data on its way",
        unit: "bytes",
        by: "job",
        lines: [level("Job {}", "ingest_job_inflight_bytes")],
      },
    ],
  },
  processes: {
    title: "Processes",
    question: "What do the nodes' processes take?",
    charts: [
      {
        title: "How much processor time do nodes take?",
        subject: "Processor time",
        unit: "cores",
        lines: [rate("Processors", "process_cpu_seconds_total")],
      },
      {
        title: "How late is the event loop?",
        subject: "Delay of the event loop",
        unit: "millis",
        isHarm: true,
        lines: [level("p99 of the worst node", "event_loop_delay_p99_ms", "max")],
      },
      {
        title: "How much memory do nodes take?",
        subject: "Memory",
        unit: "bytes",
        lines: [level("Resident", "process_resident_memory_bytes")],
      },
      {
        title: "How many links between nodes are congested?",
        subject: "Congested links",
        unit: "count",
        isHarm: true,
        lines: [level("Congested links", "peer_congested")],
      },
      {
        title: "What do peers not take?",
        subject: "Dropped frames",
        unit: "perSecond",
        isHarm: true,
        lines: [rate("Frames dropped", "peer_frames_dropped")],
      },
    ],
  },
};

/** What nodes are asked for: every name above. */
export const metricPrefixes: readonly string[] = [
  ...new Set(
    Object.values(boards).flatMap(({ charts }) =>
      charts.flatMap(({ lines }) =>
        lines.flatMap((line) => (line.kind === "mean" ? [line.metric, line.count] : line.metric)),
      ),
    ),
  ),
];
