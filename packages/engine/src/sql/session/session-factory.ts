import { noRangeSizes } from "#sql/execute/relation-size.ts";
import { SqlError, isSqlError } from "#base/errors.ts";
import { defaultKnobValues } from "#base/knobs.ts";
import { roleName } from "#catalog/builtin-objects.ts";
import { collectGarbage, type DroppedRest } from "#catalog/garbage.ts";
import {
  MetadataMigrator,
  type MetadataMigratorOptions,
} from "#catalog/metadata/metadata-migrator.ts";
import { schemaRecordsSpan } from "#catalog/record.ts";
import { VirtualTables } from "#catalog/snapshot.ts";
import { CatalogStore } from "#catalog/store.ts";
import { JobRunner } from "#jobs/job-runner.ts";
import { Admission, type AdmissionOptions, type RefusalCount } from "#kv/admission/admission.ts";
import type { StoragePressure } from "#kv/admission/slot-control.ts";
import type { KvClient } from "#kv/api.ts";
import { RetryGovernor } from "#kv/retry-governor.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import { TableExpressions } from "#sql/bind/table-expressions.ts";
import { IngestJobs, type IngestJob } from "#sql/execute/ingest-jobs.ts";
import { NodeMemory, type MemoryWatches } from "#sql/execute/memory-account.ts";
import { RowIds } from "#sql/execute/row-ids.ts";
import { noLockView } from "#sql/execute/lock-view.ts";
import type { LockView } from "#sql/execute/lock-view.ts";
import { RowLimits } from "#sql/execute/row-limits.ts";
import { SequenceBlocks } from "#sql/execute/sequences/sequence-blocks.ts";
import type { SessionView } from "#sql/execute/session-view.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import { scanTaskOpener } from "#sql/execute/tasks/served-task.ts";
import { Usage } from "#sql/execute/usage/usage.ts";
import { postgresEpochMicros } from "#sql/execute/statement-context.ts";
import type { ServerFacts } from "#sql/execute/statement-context.ts";
import { loadParser } from "#sql/parse/parser.ts";
import { catalogFunctions } from "#sql/pg-catalog/catalog-functions.ts";
import { virtualRows, virtualTableDescriptors } from "#sql/pg-catalog/virtual-tables.ts";
import { builtinFunctionRegistry } from "#sql/types/builtin-functions.ts";
import { ClusterSessions, type SessionPeers } from "./cluster-sessions.ts";
import { ClusterUsage } from "./cluster-usage.ts";
import { enterDatabase } from "./database-entry.ts";
import type { ProtectPast, SqlEngine, SessionKnobs } from "./engine.ts";
import type { Session, SessionFactory, SessionOptions } from "./protocol.ts";
import { reportStatement, type SessionReport, type StatementReport } from "./session-report.ts";
import { observeLimits, refusalsOf, tooManyClients } from "./refusals.ts";
import { SilentSink } from "./temporary/silent-sink.ts";
import { TemporarySchemas } from "./temporary/temporary-schemas.ts";
import { SqlSession } from "./session.ts";
import { SessionRegistry } from "./session-registry.ts";
import { SchemaCommits } from "./schema-commits.ts";
import { ConstraintJob } from "./schema-jobs/constraint-job.ts";
import { IndexJob } from "./schema-jobs/index-job.ts";
import { LeftTransaction } from "./schema-jobs/left-transaction.ts";
import { stagedByJobs } from "./schema-jobs/transaction-job.ts";
import { RewriteJob } from "./schema-jobs/rewrite-job.ts";
import { metadataMigrations } from "./metadata-migrations.ts";
import type { KnobPort } from "./knob-port.ts";
import { ClusterNotifications } from "./notifications/cluster-notifications.ts";
import { openOwnSession } from "./own-session.ts";
import type { RangePort } from "./range-port.ts";
import { settingDefinitions } from "./setting-definitions.ts";
import { SettingCatalog } from "./settings.ts";
import { StatementLog } from "./statement-log.ts";
import { SharedPlans, type PlansByShape } from "./shared-plans.ts";
import { StatementCache, defaultStatementCacheLimits } from "./statement-cache.ts";
import { AutoAnalyze } from "./statistics/auto-analyze.ts";
import { ClusterStatistics } from "./statistics/cluster-statistics.ts";
import { TableChanges } from "./statistics/table-changes.ts";

const garbagePeriodMs = 600_000;

export interface SessionFactoryOptions extends MemoryWatches {
  readonly kv: KvClient;
  readonly runtime: Runtime;
  /** Absent: one of its own, with every knob at its default. */
  readonly retries?: RetryGovernor;
  readonly nodeId: number;
  /** HoloFusion's own version, as `0.1.0`. */
  readonly version: string;
  /** Absent: every knob at its default. */
  readonly knobs?: SessionKnobs & AdmissionOptions["knobs"];
  /** How full the node's storage is, for admission control. Absent: it is never short. */
  readonly storagePressure?: () => StoragePressure;
  /** Absent: statements about ranges are not supported. */
  readonly ranges?: RangePort | undefined;
  /** Absent: statements about cluster settings are not supported. */
  readonly clusterSettings?: KnobPort | undefined;
  /** How much of the heap that the process may have is used. Absent: next to nothing. */
  readonly heapFraction?: () => number;
  /** Absent: sorts that memory does not hold get 53200. */
  readonly spill?: SpillSpace;
  readonly statementLengthMax?: number;
  /** Absent: nothing is ever collected. */
  readonly protectPast?: ProtectPast;
  /** Absent: no lock is to be seen. */
  readonly locks?: LockView;
  /** Absent: there are no sessions elsewhere. */
  readonly peers?: SessionPeers;
  /** The version of the cluster, and the one that its metadata is to have. Absent: the metadata stays as it is. */
  readonly versions?: MetadataMigratorOptions["wanted"];
  /** Absent: plans of its own. */
  readonly sharedPlans?: PlansByShape;
}

/** The SQL engine of one node: opens sessions, and shows and ends them. */
export interface SqlSessionFactory extends SessionFactory {
  readonly sessionCount: number;
  /** For operators. */
  sessions(): Iterable<SessionReport>;
  /** Bulk inserts that run, for operators. */
  ingests(): Iterable<IngestJob>;
  /** Durable jobs of the whole cluster. */
  readonly jobs: JobRunner;
  /** Undefined when this node did not run it, or it is long over. */
  statement(executionId: string): StatementReport | undefined;
  /** Ends sessions, or what they run, on any node. */
  readonly everywhere: SessionView;
  /** Statements run so far, for rates. */
  readonly statementCount: number;
  readonly admission: Admission;
  readonly memory: NodeMemory;
  /** Undefined when the metadata stays as it is. */
  readonly metadata: MetadataMigrator | undefined;
  /** Statements that were turned away or ended by a limit, since the start. */
  refusals(): readonly RefusalCount[];
  /** Ends background work, after the sessions: the code that opened them closes them. */
  close(): Promise<void>;
}

/** The PostgreSQL version whose behaviour we follow, and our own version in brackets. */
function serverVersion(version: string): string {
  return `15.0 (HoloFusion ${version})`;
}

/** Loads the parser and puts the engine together. */
export async function createSessionFactory(
  options: SessionFactoryOptions,
): Promise<SqlSessionFactory> {
  await loadParser();
  return new SqlSessions(options);
}

class SqlSessions implements SqlSessionFactory {
  readonly admission: Admission;
  readonly memory: NodeMemory;
  readonly everywhere: SessionView;
  readonly metadata: MetadataMigrator | undefined;
  readonly #engine: SqlEngine;
  readonly #registry = new SessionRegistry();
  readonly #closing = new AbortController();
  readonly #stopTimer: Cancel;
  #isCollecting = false;
  /** A collection that is under way has looked for staged indexes already. */
  #isAskedAgain = false;

  constructor(options: SessionFactoryOptions) {
    const { runtime, kv, knobs = defaultKnobValues() } = options;
    const storage = options.storagePressure ?? (() => ({ unflushedBytes: 0, syncAgeMs: 0 }));
    this.memory = new NodeMemory(knobs, options.heapFraction ?? (() => 0), options);
    this.admission = new Admission({
      clock: runtime.clock,
      metrics: runtime.metrics,
      knobs,
      pressure: () => ({
        ...storage(),
        memoryFraction: this.memory.bytes / this.memory.bytesMax,
      }),
    });
    kv.groupCommitsWhile(() => this.admission.mix.wasMostlyWriting());
    const functions = builtinFunctionRegistry([catalogFunctions]);
    kv.takeScanTasks(scanTaskOpener(runtime, functions));
    const { locks = noLockView, nodeId, peers } = options;
    this.everywhere = new ClusterSessions({ nodeId, registry: this.#registry, locks, peers });
    const now = (): bigint => runtime.clock.wallMicros() - postgresEpochMicros;
    const usage = new Usage();
    const { signal } = this.#closing;
    const changes = new TableChanges(usage, () => this.#registry.writers());
    const autoAnalyze = new AutoAnalyze(() => this.#engine, changes, signal);
    const statistics = new ClusterStatistics({
      runtime,
      kv,
      nodeId,
      knobs,
      peers,
      signal,
      onTold: (tableId) => autoAnalyze.told(tableId),
      onWanted: (tableId) => autoAnalyze.want(tableId),
    });
    const server: ServerFacts = {
      serverVersion: serverVersion(options.version),
      nodeId: options.nodeId,
      startedAt: now(),
      functions,
      now,
      locks,
      bcrypt: options.runtime.bcrypt,
      sessions: this.everywhere,
      usage: new ClusterUsage(usage, nodeId, peers),
      statistics,
      rangeSizes: async () => (await options.ranges?.sizes()) ?? noRangeSizes,
    };
    const catalogStore = new CatalogStore(new VirtualTables(virtualTableDescriptors), {
      knobs,
      onChange: () => kv.sawChange(schemaRecordsSpan),
    });
    this.#engine = {
      runtime,
      kv,
      retries: options.retries ?? new RetryGovernor(runtime, defaultKnobValues()),
      catalogStore,
      schemaCommits: new SchemaCommits(runtime.clock),
      cache: new StatementCache({
        ...defaultStatementCacheLimits,
        statementLengthMax:
          options.statementLengthMax ?? defaultStatementCacheLimits.statementLengthMax,
      }),
      sharedPlans: options.sharedPlans ?? new SharedPlans(),
      functions,
      protectPast: options.protectPast ?? (() => undefined),
      tableExpressions: new TableExpressions(),
      statistics,
      autoAnalyze,
      virtualRows,
      ranges: options.ranges,
      clusterSettings: options.clusterSettings,
      rowIds: new RowIds(runtime.clock, options.nodeId),
      sequenceBlocks: new SequenceBlocks({ runtime, kv, catalogStore, nodeId }),
      settings: new SettingCatalog(
        settingDefinitions({
          serverVersion: server.serverVersion,
          knobs,
        }),
      ),
      server,
      statements: new StatementLog(runtime, options.nodeId, knobs),
      knobs,
      admission: this.admission,
      memory: this.memory,
      spill: options.spill,
      rowLimits: new RowLimits(knobs),
      notifications: new ClusterNotifications(runtime, nodeId, peers),
      usage,
      ingestJobs: new IngestJobs(runtime.clock, runtime.metrics),
      temporarySchemas: new TemporarySchemas({
        nodeId,
        hasLeft: peers?.hasLeft,
        catalogStore,
        log: runtime.log,
        run: (databaseName, text) => this.#runAlone(databaseName, text),
      }),
      jobs: new JobRunner({
        runtime,
        kv,
        nodeId,
        kinds: {
          index: new IndexJob(() => this.#engine),
          constraint: new ConstraintJob(() => this.#engine),
          rewrite: new RewriteJob(() => this.#engine),
          block: new LeftTransaction(() => this.#engine),
          statement: new LeftTransaction(() => this.#engine),
        },
        isEnabled: () => knobs.clusterVersion >= 3,
      }),
      counters: {
        blocksBegun: 0,
        blocksCommitted: 0,
        blocksRolledBack: 0,
        blockConflicts: 0,
        statementTimeouts: 0,
      },
      garbageLeft: () => {
        this.#collectGarbage();
      },
    };
    const { catalogStore: store, tableExpressions, counters } = this.#engine;
    if (options.versions !== undefined) {
      this.metadata = new MetadataMigrator({
        runtime,
        kv,
        store,
        migrations: metadataMigrations({ functions, tableExpressions }),
        wanted: options.versions,
      });
      this.metadata.start();
    }
    const count = (name: string, help: string, read: () => number): void => {
      runtime.metrics.observeCounter(name, help, read);
    };
    count("tx_begin_count", "Transaction blocks opened", () => counters.blocksBegun);
    count("tx_commit_count", "Transaction blocks committed", () => counters.blocksCommitted);
    count(
      "tx_rollback_count",
      "Transaction blocks that ended without a commit",
      () => counters.blocksRolledBack,
    );
    count(
      "tx_conflict_count",
      "Transaction blocks that failed because of another transaction (40001)",
      () => counters.blockConflicts,
    );
    observeLimits(runtime.metrics, this.#engine);
    this.#engine.jobs.start();
    autoAnalyze.start();
    // Garbage that a stopped node left, or that met a conflict, is removed in the next round of any node.
    this.#stopTimer = runtime.clock.every(garbagePeriodMs, () => {
      this.#collectGarbage();
      void this.#engine.temporarySchemas.collect();
    });
  }

  get sessionCount(): number {
    return this.#registry.size;
  }

  get statementCount(): number {
    return this.#engine.statements.startedCount;
  }

  get jobs(): JobRunner {
    return this.#engine.jobs;
  }

  ingests(): Iterable<IngestJob> {
    return this.#engine.ingestJobs.running();
  }

  refusals(): readonly RefusalCount[] {
    return refusalsOf(this.#engine);
  }

  async open(options: SessionOptions): Promise<Session> {
    if (options.user !== roleName) {
      throw new SqlError(
        "invalid_authorization_specification",
        `role "${options.user}" does not exist`,
      );
    }
    const database = await enterDatabase(
      this.#engine,
      options.database,
      () => [...this.#registry.reports()].filter((one) => one.database === options.database).length,
    );
    this.#requireRoom(options.user);
    const session = new SqlSession(this.#engine, options, {
      databaseId: database.id,
      closed: () => {
        this.#registry.remove(options.processId);
      },
    });
    for (const [name, value] of database.settings ?? []) {
      try {
        session.state.settings.setDefault(name, value);
      } catch (error) {
        // Another release, or another version of Node.js, has accepted it. Somebody must be able to connect and reset it.
        if (!isSqlError(error)) throw error;
        const fields = { database: database.name, setting: name };
        this.#engine.runtime.log.warn(
          "a setting of a database is invalid here, and left out",
          fields,
        );
      }
    }
    for (const [name, value] of startupSettings(options.parameters)) {
      session.state.settings.setDefault(name, value);
    }
    // The session is idle from now on.
    session.state.leave();
    this.#registry.add(options.processId, session);
    return session;
  }

  /** A statement of the node's own, whose results nobody sees. */
  async #runAlone(databaseName: string, text: string): Promise<void> {
    if (this.#closing.signal.aborted) return;
    const { databases } = this.#engine.catalogStore.latest;
    const database = databases.find(({ name }) => name === databaseName);
    if (database === undefined) return;
    const session = openOwnSession(this.#engine, database);
    try {
      await session.simpleQuery(text, new SilentSink());
    } finally {
      await session.close();
    }
  }

  /** 53300 when the node, or the role, has as many sessions as it may. */
  #requireRoom(user: string): void {
    const { pgConnectionsMax, pgConnectionsPerRoleMax } = this.#engine.knobs;
    if (this.#registry.size >= pgConnectionsMax) {
      throw tooManyClients();
    }
    if (pgConnectionsPerRoleMax > 0 && this.#registry.countOf(user) >= pgConnectionsPerRoleMax) {
      throw new SqlError("too_many_connections", `too many connections for role "${user}"`, {
        hint: "Use a connection pool, or raise HOLO_FUSION_PG_MAX_CONNECTIONS_PER_ROLE.",
      });
    }
  }

  hasRoomForMessage(): boolean {
    return this.memory.takesMessage();
  }

  initialParameterStatus(session: Session): readonly (readonly [string, string])[] {
    if (!(session instanceof SqlSession)) return [];
    const { settings, options } = session.state;
    return [...settings.initialReport(), ["session_authorization", options.user]];
  }

  sessions(): Iterable<SessionReport> {
    return this.#registry.reports();
  }

  statement(executionId: string): StatementReport | undefined {
    const { statements, runtime } = this.#engine;
    const timeline =
      [...this.#registry.running()].find((each) => statements.nameOf(each) === executionId) ??
      statements.find(executionId);
    if (timeline === undefined) return undefined;
    return reportStatement(statements, timeline, runtime.clock.monotonicMs());
  }

  async close(): Promise<void> {
    this.#stopTimer();
    this.metadata?.close();
    this.admission.close();
    this.#closing.abort(new SqlError("admin_shutdown", "the node stops"));
    await this.#engine.jobs.close();
    await this.#engine.autoAnalyze.close();
    await this.#engine.notifications.close();
  }

  /** Runs only one collection at a time. */
  #collectGarbage(): void {
    this.#isAskedAgain = this.#isCollecting;
    if (this.#isCollecting || this.#closing.signal.aborted) return;
    this.#isCollecting = true;
    const { kv, runtime, ranges, statistics, admission, spill } = this.#engine;
    const { signal } = this.#closing;
    const pace = { clock: runtime.clock, restMs: (workedMs: number) => admission.restMs(workedMs) };
    const rest: DroppedRest = {
      forgetTable: async (tableId) => {
        await ranges?.discardZone(tableId);
        await statistics.remove(tableId);
      },
      emptied: (span) => ranges?.mergeAway(span, signal),
      awaitedStagings: () => stagedByJobs(this.#engine.jobs),
    };
    collectGarbage({ kv, signal, rest, pace, spill })
      .then((keys) => {
        if (keys > 0) runtime.log.info("removed rows of dropped objects", { keys });
      })
      .catch((error: unknown) => {
        const level = isSqlError(error) ? "debug" : "warn";
        runtime.log[level]("rows of dropped objects stay for now", { error });
      })
      .finally(() => {
        this.#isCollecting = false;
        if (this.#isAskedAgain) this.#collectGarbage();
      });
  }
}

/** Connection facts that are no settings. */
const notSettings: ReadonlySet<string> = new Set(["user", "database", "options", "replication"]);

/** The settings of a start-up packet, those in `options` (`-c name=value`) first. */
function* startupSettings(
  parameters: ReadonlyMap<string, string>,
): Iterable<readonly [string, string]> {
  const options = parameters.get("options") ?? "";
  const words = options.match(/(?:\\.|\S)+/g)?.map((word) => word.replaceAll(/\\(.)/g, "$1")) ?? [];
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? "";
    let assignment: string | undefined;
    if (word === "-c") assignment = words[++at];
    else if (word.startsWith("--")) assignment = word.slice(2);
    else if (word.startsWith("-c")) assignment = word.slice(2);
    const equals = assignment?.indexOf("=") ?? -1;
    if (assignment === undefined || equals < 1) {
      throw new SqlError(
        "syntax_error",
        `invalid command-line argument for server process: ${word}`,
      );
    }
    yield [assignment.slice(0, equals).replaceAll("-", "_"), assignment.slice(equals + 1)];
  }
  for (const [name, value] of parameters) {
    if (!notSettings.has(name) && !name.startsWith("_pq_.")) yield [name, value];
  }
}
