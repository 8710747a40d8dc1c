import { assert } from "#base/assert.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import type { ClusterView } from "#cluster/cluster-view.ts";
import type { JobView } from "#jobs/job-view.ts";
import type { Cancel, Clock, Log, Metrics } from "#runtime/ports.ts";
import type { Action, ActionPlan, ApplyRequest, ApplyResult } from "@holo-fusion/admin-api/action";
import { ActionRunner } from "./action-runner.ts";
import type { Activity } from "./activity.ts";
import type { AdminApi, TopologyOptions, WatchOptions } from "@holo-fusion/admin-api/api";
import type { ClusterAdmission } from "@holo-fusion/admin-api/admission";
import type { AdmissionReports } from "./admission-report.ts";
import type { BreakerList } from "@holo-fusion/admin-api/breaker";
import { worstFirst } from "./breaker-service.ts";
import type { CatalogNames } from "./catalog-names.ts";
import { ClusterReader } from "./cluster-reader.ts";
import { latestFirst, type ConflictLog } from "./conflict-log.ts";
import { buildConflicts } from "./conflict-view.ts";
import { buildHeatmap, knownGrid, ratesOf, timeGrid, type TimeGrid } from "./heatmap.ts";
import type { ConflictQuery, Conflicts, Heatmap, HeatmapQuery } from "@holo-fusion/admin-api/load";
import type { NodeQuestion } from "#runtime/node-question.ts";
import type { KnobOverview, KnobTexts } from "./knob-overview.ts";
import type { KnobHistory, KnobView } from "@holo-fusion/admin-api/knob";
import type { MetadataView } from "@holo-fusion/admin-api/metadata";
import type { OperationList } from "@holo-fusion/admin-api/operation";
import { listOperations } from "./operation-list.ts";
import type { RangeDetail, RangePage, RangeQuery } from "@holo-fusion/admin-api/range";
import { bucketCount, bucketMs, type RangeHistory } from "./range-history.ts";
import { listRanges } from "./range-list.ts";
import { readRange } from "./range-reader.ts";
import type { Operations } from "./cluster-snapshot.ts";
import { buildLocks, buildSessions } from "./session-lists.ts";
import type { LockList, SessionList, StatementView } from "@holo-fusion/admin-api/session";
import { renderState } from "./state-document.ts";
import { summarizeNode } from "./topology-from-view.ts";
import type {
  HealthCheck,
  MetricReading,
  NodeView,
  RestartAdvice,
  ProcessFigures,
  Provenance,
  Topology,
} from "@holo-fusion/admin-api/topology";

/** What this node knows of itself. */
export interface NodeSource {
  /** Of the release that runs. The node's record in the cluster names the one before until it is written anew. */
  readonly version: string;
  checks(): readonly HealthCheck[];
  process(): Promise<ProcessFigures>;
  restart(): RestartAdvice;
  metadata(): MetadataView;
  probe(): Promise<readonly HealthCheck[]>;
}

export interface NodeAdminOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly cluster: ClusterView;
  readonly node: NodeSource;
  readonly names: CatalogNames;
  readonly history: RangeHistory;
  readonly conflicts: ConflictLog;
  readonly activity: Activity;
  readonly metrics: Pick<Metrics, "samples">;
  readonly admission: AdmissionReports;
  readonly knobs: KnobOverview;
  readonly operations: Operations;
}

/** Changes that come together are pushed together. */
const changeQuietMs = 50;
/** How long other nodes have to tell what they recorded, and the cluster to tell its jobs. */
const askTimeoutMs = 1_000;

/** Answers operators on this node. */
export class NodeAdmin implements AdminApi {
  readonly #options: NodeAdminOptions;
  readonly #reader: ClusterReader;
  readonly #actions: ActionRunner;

  constructor(options: NodeAdminOptions) {
    this.#options = options;
    const { clock, log, cluster, names, operations } = options;
    this.#reader = new ClusterReader({
      clock,
      cluster,
      names,
      operations,
      conflictRates: () => this.#conflictRates(),
    });
    this.#actions = new ActionRunner({
      clock,
      log,
      operations,
      observe: () => this.#reader.observe(),
    });
  }

  async node(): Promise<NodeView> {
    const { clock, cluster, node } = this.#options;
    return {
      node: { ...summarizeNode(selfOf(cluster)), version: node.version },
      checks: node.checks(),
      process: await node.process(),
      restart: node.restart(),
      metadata: node.metadata(),
      answeredAtMs: clock.wallMs(),
    };
  }

  probe(): Promise<readonly HealthCheck[]> {
    return this.#options.node.probe();
  }

  topology({ rangesMax }: TopologyOptions): Promise<Topology> {
    return this.#reader.topology(rangesMax);
  }

  async *watchTopology(options: WatchOptions): AsyncIterable<Topology> {
    const { intervalMs, rangesMax, signal } = options;
    const { clock, cluster } = this.#options;
    const changes = new ChangeWait(clock, cluster, signal);
    try {
      while (!signal.aborted) {
        yield await this.#reader.topology(rangesMax, { isWatcher: true });
        // A change must not be answered with what was assembled before it.
        if (await changes.wait(intervalMs)) this.#reader.expire();
      }
    } finally {
      changes.close();
    }
  }

  async state(): Promise<string> {
    return renderState(await this.#reader.snapshot());
  }

  async knobs(): Promise<readonly KnobView[]> {
    const { cluster, knobs } = this.#options;
    const others = new Map<NodeId, KnobTexts>();
    await Promise.all(
      cluster.nodes().map(async ({ isSelf, liveness, record: { nodeId } }) => {
        if (isSelf || liveness !== "live") return;
        try {
          others.set(nodeId, await knobs.of(nodeId));
        } catch {
          // Who does not answer is not compared.
        }
      }),
    );
    return knobs.list(others);
  }

  knobHistory(changesMax: number): Promise<KnobHistory> {
    const { clock, cluster, operations } = this.#options;
    const { log } = operations.knobs;
    const nowMs = clock.wallMs();
    const self = cluster.nodes().find(({ isSelf }) => isSelf);
    return Promise.resolve({
      changes: log.changes
        .slice(-changesMax)
        .reverse()
        .map((change) => ({ ...change, ended: log.endOf(change, nowMs) })),
      provenance: {
        answeredBy: self?.record.nodeId ?? 0,
        answeredAtMs: nowMs,
        missingNodes: [],
      },
    });
  }

  async listRanges(query: RangeQuery): Promise<RangePage> {
    const { topology, names } = await this.#reader.snapshot();
    return listRanges(topology, query, names);
  }

  async range(rangeId: RangeId): Promise<RangeDetail | undefined> {
    const { clock, history, operations } = this.#options;
    const snapshot = await this.#reader.snapshot();
    const grid = timeGrid(
      { fromMs: undefined, toMs: undefined, columnsMax: bucketCount },
      clock.wallMs(),
    );
    const request = requestOf(grid, rangeId);
    const { answers } = await this.#gather(snapshot.topology, history.local(request), (node) =>
      history.of(node, request, askTimeoutMs),
    );
    const known = knownGrid(grid, answers, bucketCount);
    return readRange(rangeId, snapshot, operations, { grid: known, parts: answers });
  }

  async heatmap(query: HeatmapQuery): Promise<Heatmap> {
    const { clock, history } = this.#options;
    const { topology } = await this.#reader.snapshot();
    const grid = timeGrid(query, clock.wallMs());
    const request = requestOf(grid, undefined);
    const { answers, silent } = await this.#gather(topology, history.local(request), (node) =>
      history.of(node, request, askTimeoutMs),
    );
    const known = knownGrid(grid, answers, query.columnsMax);
    return withSilent(buildHeatmap(query, known, topology, answers), silent);
  }

  async conflicts(query: ConflictQuery): Promise<Conflicts> {
    const { clock, history, conflicts } = this.#options;
    const snapshot = await this.#reader.snapshot();
    const nowMs = clock.wallMs();
    const grid = timeGrid(query, nowMs);
    const counts = requestOf(grid, query.rangeId);
    const request = {
      fromMs: Math.max(0, query.fromMs ?? nowMs - hourMs),
      toMs: query.toMs ?? nowMs + hourMs,
      rangeId: query.rangeId,
      entriesMax: query.entriesMax,
    };
    const [parts, recorded] = await Promise.all([
      this.#gather(snapshot.topology, history.local(counts), (node) =>
        history.of(node, counts, askTimeoutMs),
      ),
      this.#gather(snapshot.topology, conflicts.local(request), (node) =>
        conflicts.of(node, request, askTimeoutMs),
      ),
    ]);
    const known = knownGrid(grid, parts.answers, query.columnsMax);
    const view = buildConflicts(query, known, snapshot, {
      parts: parts.answers,
      recorded: latestFirst(recorded.answers.flat(), query.entriesMax),
    });
    return withSilent(view, [...parts.silent, ...recorded.silent]);
  }

  async operations(): Promise<OperationList> {
    const [{ answers, provenance }, jobs] = await Promise.all([
      this.#askAll(this.#options.activity.ingests, null),
      this.#jobs(),
    ]);
    const list = listOperations(await this.#reader.snapshot(), answers.flat(), jobs);
    return withSilent(list, provenance.missingNodes);
  }

  /** None while their records cannot be read in time: merges and moves are worth seeing just then. */
  async #jobs(): Promise<readonly JobView[]> {
    const { clock, operations } = this.#options;
    const waiting = new AbortController();
    const none = () => [];
    const jobs = await Promise.race([
      operations.jobs.list().catch(none),
      clock.sleep(askTimeoutMs, waiting.signal).then(none, none),
    ]);
    waiting.abort();
    return jobs;
  }

  async sessions(sessionsMax: number): Promise<SessionList> {
    const { activities, provenance } = await this.#activities(locksSeenMax);
    return { ...buildSessions(activities, sessionsMax), provenance };
  }

  async locks(locksMax: number): Promise<LockList> {
    const { activities, provenance } = await this.#activities(locksMax);
    const { names } = await this.#reader.snapshot();
    return { ...buildLocks(activities, names, locksMax), provenance };
  }

  async statement(executionId: string): Promise<StatementView | undefined> {
    const { statements } = this.#options.activity;
    const { answers, provenance } = await this.#askAll(statements, { executionId });
    const statement = answers.find((answer) => answer.statement !== undefined)?.statement;
    if (statement === undefined) return undefined;
    const parts = answers
      .flatMap((answer) => answer.parts)
      .sort((a, b) => a.startedAtMs - b.startedAtMs);
    return { ...statement, parts, provenance };
  }

  async metrics(prefixes: readonly string[]): Promise<MetricReading> {
    const { clock, cluster, metrics, node } = this.#options;
    const { startedAtMs } = await node.process();
    return {
      nodeId: selfOf(cluster).record.nodeId,
      readAtMs: clock.wallMs(),
      startedAtMs,
      samples: [...metrics.samples(prefixes)],
    };
  }

  async admission(): Promise<ClusterAdmission> {
    const { answers, provenance } = await this.#askAll(this.#options.admission, null);
    return { nodes: answers.toSorted((a, b) => a.nodeId - b.nodeId), provenance };
  }

  async breakers(): Promise<BreakerList> {
    const { clock, operations } = this.#options;
    const { topology } = await this.#reader.snapshot();
    const { answeredBy } = topology;
    const own = { nodeId: answeredBy, ...(await operations.breakers.of(answeredBy)) };
    const { answers, silent } = await this.#gather(topology, own, async (nodeId) => ({
      nodeId,
      ...(await operations.breakers.of(nodeId)),
    }));
    return {
      breakers: worstFirst(answers.flatMap(({ breakers }) => breakers)),
      disabledOn: answers
        .filter(({ isEnabled }) => !isEnabled)
        .map(({ nodeId }) => nodeId)
        .sort((a, b) => a - b),
      provenance: {
        answeredBy,
        answeredAtMs: clock.wallMs(),
        missingNodes: silent.toSorted((a, b) => a - b),
      },
    };
  }

  plan(action: Action): Promise<ActionPlan> {
    return this.#actions.plan(action);
  }

  /** From one look at the cluster, in the order of the actions. */
  planAll(actions: readonly Action[]): Promise<readonly ActionPlan[]> {
    return this.#actions.planAll(actions);
  }

  /** Something was changed past `apply`: the next answer is from a new look. */
  expire(): void {
    this.#reader.forget();
  }

  async apply(request: ApplyRequest): Promise<ApplyResult> {
    try {
      return await this.#actions.apply(request);
    } finally {
      this.#reader.forget();
    }
  }

  /** Conflicts a second of every range that has any, over the last twenty seconds that were counted. */
  async #conflictRates(): Promise<ReadonlyMap<RangeId, number>> {
    const { clock, cluster, history } = this.#options;
    const last = Math.floor(clock.wallMs() / bucketMs);
    const asked = { fromBucket: last - 2, buckets: 3, bucketsPerColumn: 3, columnCount: 1 };
    const request = requestOf(asked, undefined);
    const nodeIds = cluster
      .nodes()
      .filter(({ isSelf, liveness }) => !isSelf && liveness === "live")
      .map(({ record }) => record.nodeId);
    const parts = [history.local(request)];
    await Promise.all(
      nodeIds.map(async (nodeId) => {
        try {
          parts.push(await history.of(nodeId, request, askTimeoutMs));
        } catch {
          // Its ranges show no conflicts until it answers; the topology names it as missing.
        }
      }),
    );
    const { fromBucket, buckets } = knownGrid(asked, parts, 1);
    const grid = {
      fromBucket: fromBucket + buckets - 2,
      buckets: 2,
      bucketsPerColumn: 2,
      columnCount: 1,
    };
    const rates = new Map<RangeId, number>();
    for (const rangeId of new Set(parts.flatMap(({ ranges }) => [...ranges.keys()]))) {
      const rate = ratesOf(rangeId, "conflicts", grid, parts)[0] ?? 0;
      if (rate > 0) rates.set(rangeId, rate);
    }
    return rates;
  }

  async #activities(locksMax: number) {
    const { activity } = this.#options;
    const { answers, provenance } = await this.#askAll(activity.sessions, { locksMax });
    return { activities: answers, provenance };
  }

  async #askAll<Question, Answer>(
    about: NodeQuestion<Question, Answer>,
    question: Question,
  ): Promise<{ readonly answers: readonly Awaited<Answer>[]; readonly provenance: Provenance }> {
    const { clock } = this.#options;
    const { topology } = await this.#reader.snapshot();
    const own = await about.local(question);
    const { answers, silent } = await this.#gather(topology, own, (node) =>
      about.of(node, question, askTimeoutMs),
    );
    const { answeredBy } = topology;
    const missingNodes = [...silent].sort((a, b) => a - b);
    return { answers, provenance: { answeredBy, answeredAtMs: clock.wallMs(), missingNodes } };
  }

  /** This node's own word and those of all others that are members; who does not answer is named. */
  async #gather<Answer>(
    topology: Topology,
    own: Answer,
    ask: (node: NodeId) => Promise<Answer>,
  ): Promise<{ readonly answers: readonly Answer[]; readonly silent: readonly NodeId[] }> {
    const answers = [own];
    const silent: NodeId[] = [];
    await Promise.all(
      topology.nodes.map(async ({ nodeId, membership }) => {
        if (nodeId === topology.answeredBy || membership === "removed") return;
        try {
          answers.push(await ask(nodeId));
        } catch {
          silent.push(nodeId);
        }
      }),
    );
    return { answers, silent };
  }
}

const hourMs = 3_600_000;
/** Of each node, to count those of a session. */
const locksSeenMax = 10_000;

function selfOf(cluster: ClusterView) {
  const self = cluster.nodes().find(({ isSelf }) => isSelf);
  assert(self !== undefined, "a node knows itself");
  return self;
}

function requestOf({ fromBucket, buckets }: TimeGrid, rangeId: RangeId | undefined) {
  return { fromBucket, buckets, rangeId };
}

function withSilent<View extends Pick<Heatmap, "provenance">>(
  view: View,
  silent: readonly NodeId[],
): View {
  const missingNodes = [...new Set([...view.provenance.missingNodes, ...silent])];
  return {
    ...view,
    provenance: { ...view.provenance, missingNodes: missingNodes.sort((a, b) => a - b) },
  };
}
/** Waits for a change of the cluster, an interval or the end, whichever is first. */
class ChangeWait {
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #unsubscribe: Cancel;
  readonly #onAbort = () => {
    this.#wake?.();
  };
  #hasChanged = false;
  #cancelTimer: Cancel = () => {};
  #wake: (() => void) | undefined;

  constructor(clock: Clock, cluster: ClusterView, signal: AbortSignal) {
    this.#clock = clock;
    this.#signal = signal;
    this.#unsubscribe = cluster.onChange(() => {
      if (this.#hasChanged) return;
      this.#hasChanged = true;
      if (this.#wake !== undefined) this.#wakeAfter(changeQuietMs);
    });
    signal.addEventListener("abort", this.#onAbort, { once: true });
  }

  /** True when something changed since the last wait ended. */
  async wait(intervalMs: number): Promise<boolean> {
    if (this.#signal.aborted) return false;
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      this.#wakeAfter(this.#hasChanged ? changeQuietMs : intervalMs);
    });
    this.#cancelTimer();
    this.#wake = undefined;
    const hasChanged = this.#hasChanged;
    this.#hasChanged = false;
    return hasChanged;
  }

  close(): void {
    this.#unsubscribe();
    this.#cancelTimer();
    this.#signal.removeEventListener("abort", this.#onAbort);
  }

  #wakeAfter(delayMs: number): void {
    this.#cancelTimer();
    this.#cancelTimer = this.#clock.after(delayMs, () => {
      this.#wake?.();
    });
  }
}
