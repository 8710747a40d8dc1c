import type { NodeId, RangeId } from "#base/ids.ts";
import type { Replica } from "#range/replica.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Cancel, Clock, Random } from "#runtime/ports.ts";
import type { ReplicaReport } from "./cluster-view.ts";
import {
  decodeAnswer,
  decodeQuestion,
  encodeAnswer,
  encodeQuestion,
  noMark,
  type ReportsAnswer,
  type ReportsMark,
} from "./report-format.ts";

const reportMethod = "cluster.replicas";
const sampleMs = 1_000;
/** About 2 ms of work. */
const replicasPerTurn = 1_000;

interface Rates {
  /** The last sample in which the replica was used. Its rates have been zero since. */
  sample: number;
  reads: number;
  writes: number;
  readsPerSecond: number;
  writesPerSecond: number;
}

/** What a node has said of all its replicas. A report that has not changed is the same object as before. */
export interface NodeReports {
  readonly mark: ReportsMark;
  /** By that node's wall clock. */
  readonly atMs: number;
  readonly byRange: ReadonlyMap<RangeId, ReplicaReport>;
}

export interface ReplicaReportsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly nodeId: NodeId;
  readonly stores: NodeReplicas;
  readonly calls: Calls;
}

/**
 * This node's replicas' accounts of themselves, and those of other nodes on request. A console asks again and again, and few of
 * thousands of replicas change in between. So an asker gets only what has changed since its last answer.
 */
export class ReplicaReports {
  readonly #options: ReplicaReportsOptions;
  readonly #rates = new WeakMap<Replica, Rates>();
  /** Each replica's last report, with the revision that brought it. */
  readonly #held = new Map<
    RangeId,
    { readonly report: ReplicaReport; readonly revision: number }
  >();
  #sampleCount = 0;
  #run: number | undefined;
  #revision = 0;
  /** The last revision that took a replica away. An answer cannot say that, so who asks from before it gets all. */
  #removedAt = 0;
  #stop: Cancel | undefined;

  constructor(options: ReplicaReportsOptions) {
    this.#options = options;
    options.calls.handle(reportMethod, async (_from, payload) => {
      const question = decodeQuestion(payload);
      return encodeAnswer(await this.#answer(question ?? noMark), question);
    });
  }

  start(): void {
    const used = this.#options.stores.use.watch();
    this.#stop = this.#options.clock.every(sampleMs, () => {
      this.#sample(used());
    });
  }

  close(): void {
    this.#stop?.();
  }

  /** `before` is any earlier result for that node. Rejects when another node does not answer in time. */
  async of(node: NodeId, timeoutMs: number, before: NodeReports | undefined): Promise<NodeReports> {
    const { calls, nodeId } = this.#options;
    const since = before?.mark ?? noMark;
    const { mark, isWhole, atMs, reports } =
      node === nodeId
        ? await this.#answer(since)
        : decodeAnswer(await calls.call(node, reportMethod, encodeQuestion(since), { timeoutMs }));
    const kept = isWhole ? undefined : before?.byRange;
    if (kept !== undefined && reports.length === 0) return { mark, atMs, byRange: kept };
    const byRange = new Map(kept);
    for (const report of reports) byRange.set(report.rangeId, report);
    return { mark, atMs, byRange };
  }

  async #answer(since: ReportsMark): Promise<ReportsAnswer> {
    const { clock, random, stores } = this.#options;
    for (const [at, replica] of [...stores.unsorted()].entries()) {
      if (at > 0 && at % replicasPerTurn === 0) await clock.yield();
      this.#look(replica);
    }
    this.#matchDescriptors();
    const run = (this.#run ??= 1 + random.integer(2 ** 48));
    const isWhole = since.run !== run || since.revision < this.#removedAt;
    const reports: ReplicaReport[] = [];
    for (const { report, revision } of this.#held.values()) {
      if (isWhole || revision > since.revision) reports.push(report);
    }
    return { mark: { run, revision: this.#revision }, isWhole, atMs: clock.wallMs(), reports };
  }

  /** In one go, so that the spans of an answer are of one moment, although a range was split or merged during a pause. */
  #matchDescriptors(): void {
    const { stores } = this.#options;
    let count = 0;
    for (const replica of stores.unsorted()) {
      const { descriptor, rangeId } = replica;
      if (descriptor === undefined) continue;
      count += 1;
      if (this.#held.get(rangeId)?.report.descriptor !== descriptor) this.#look(replica);
    }
    if (count === this.#held.size) return;
    for (const rangeId of this.#held.keys()) {
      if (stores.replica(rangeId)?.descriptor === undefined) this.#held.delete(rangeId);
    }
    this.#removedAt = ++this.#revision;
  }

  #look(replica: Replica): void {
    const report = replica.isClosed ? undefined : this.#report(replica);
    if (report === undefined) return;
    const held = this.#held.get(report.rangeId);
    if (held !== undefined && isSame(held.report, report)) return;
    // A copy, or V8 would see the objects of `#report` survive, and make all of them in its old generation.
    this.#held.set(report.rangeId, { report: { ...report }, revision: ++this.#revision });
  }

  #report(replica: Replica): ReplicaReport | undefined {
    const { nodeId, stores } = this.#options;
    const { descriptor, raft, rangeId, replicaId } = replica;
    if (descriptor === undefined) return undefined;
    const { liveKeys, liveBytes } = stores.statistics(rangeId);
    const last = this.#rates.get(replica);
    const rates = last?.sample === this.#sampleCount ? last : undefined;
    return {
      rangeId,
      nodeId,
      replicaId,
      raftState: raftStateOf(replica),
      isLeaseholder: replica.isLeaseholder,
      term: raft.term,
      appliedIndex: raft.appliedIndex,
      commitIndex: raft.commitIndex,
      lastIndex: raft.lastIndex,
      recordCount: liveKeys,
      sizeBytes: liveBytes,
      readsPerSecond: rates?.readsPerSecond ?? 0,
      writesPerSecond: rates?.writesPerSecond ?? 0,
      descriptor,
    };
  }

  #sample(used: readonly Replica[]): void {
    const sample = ++this.#sampleCount;
    const perSecond = 1_000 / sampleMs;
    for (const replica of used) {
      const { reads, writes } = replica.figures;
      let rates = this.#rates.get(replica);
      if (rates === undefined) {
        rates = { sample, reads: 0, writes: 0, readsPerSecond: 0, writesPerSecond: 0 };
        this.#rates.set(replica, rates);
      }
      rates.sample = sample;
      rates.readsPerSecond = (reads - rates.reads) * perSecond;
      rates.writesPerSecond = (writes - rates.writes) * perSecond;
      rates.reads = reads;
      rates.writes = writes;
    }
  }
}

function raftStateOf({ raft }: Replica): ReplicaReport["raftState"] {
  if (raft.role === "leader") return "leader";
  if (raft.configuration.learners.includes(raft.self)) return "learner";
  return raft.role === "follower" ? "follower" : "candidate";
}

function isSame(a: ReplicaReport, b: ReplicaReport): boolean {
  return (
    a.descriptor === b.descriptor &&
    a.replicaId === b.replicaId &&
    a.raftState === b.raftState &&
    a.isLeaseholder === b.isLeaseholder &&
    a.term === b.term &&
    a.appliedIndex === b.appliedIndex &&
    a.commitIndex === b.commitIndex &&
    a.lastIndex === b.lastIndex &&
    a.recordCount === b.recordCount &&
    a.sizeBytes === b.sizeBytes &&
    a.readsPerSecond === b.readsPerSecond &&
    a.writesPerSecond === b.writesPerSecond
  );
}
