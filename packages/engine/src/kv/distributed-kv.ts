import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { NodeId, Span } from "#base/ids.ts";
import type { RangeDirectory } from "#cluster/range-directory.ts";
import type { SystemRecord, SystemRecords } from "#cluster/system-records.ts";
import type { GroupCommit } from "#range/group-commit.ts";
import type { HlcClock } from "#range/hlc-clock.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Coordinator } from "#range/transaction-id.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import type {
  BeginOptions,
  EncodedWrites,
  FillOptions,
  FillOutcome,
  KvClient,
  KvTransaction,
  OpenScanTask,
  WrittenKeysOptions,
  WrittenPart,
} from "./api.ts";
import { roundTripsPerBatch } from "./batch-size.ts";
import { ClockPoll } from "./clock-poll.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { Dispatcher } from "./dispatcher.ts";
import { fill } from "./fill.ts";
import { FurtherReads } from "./further-reads.ts";
import { IntentResolver } from "./intent-resolver.ts";
import type { LockReader } from "./lock-reader.ts";
import { LockWaits } from "./lock-waits.ts";
import { OwnPast } from "./own-past.ts";
import { RangeCalls } from "./range-calls.ts";
import { RetryGovernor } from "./retry-governor.ts";
import { retryTransaction } from "./retry-transaction.ts";
import { Router } from "./router.ts";
import { RemoteRequestLog } from "./remote-request-log.ts";
import { QuietSpans } from "./quiet-spans.ts";
import { RowGuesses } from "./row-guesses.ts";
import { ScanTasks } from "./scan-tasks.ts";
import { Targets, type HeartbeatFeed, type TargetAddress } from "./targets.ts";
import { Transaction } from "./transaction.ts";
import { WritePace } from "./write-pace.ts";
import { writtenKeys } from "./written-keys.ts";

export interface DistributedKvOptions {
  readonly runtime: Runtime;
  readonly hlc: HlcClock;
  readonly calls: Calls;
  readonly stores: NodeReplicas;
  readonly directory: RangeDirectory;
  readonly liveness: HeartbeatFeed &
    Pick<Coordinator, "incarnation"> & { overdueBytesOf(node: NodeId): number | undefined };
  /** All known nodes of the cluster, including this one. */
  readonly members: () => readonly TargetAddress[];
  /** Whether the node is known to have left the cluster for good. */
  readonly isRemoved: (nodeId: NodeId) => boolean;
  readonly knobs: KnobValues;
}

/** The KvClient of a node: transactions over ranges wherever they are. */
export class DistributedKv implements KvClient {
  readonly systemRecords: SystemRecords;
  /** The nodes that get requests, with their breakers. */
  readonly targets: Targets;
  readonly retries: RetryGovernor;
  readonly served: RemoteRequestLog;
  /** Row locks, as operators see them. */
  readonly locks: LockReader;
  readonly #hlc: HlcClock;
  readonly #clocks: DistributedKvOptions["liveness"]["clocks"];
  readonly #router: Router;
  readonly #resolver: IntentResolver;
  readonly #promises: QuietSpans;
  readonly #tasks: ScanTasks;
  readonly #groupCommit: GroupCommit;
  readonly #scans = { chunks: 0, duplicateRows: 0 };
  #tooLargeCount = 0;
  readonly #node: TransactionNode;
  readonly #stopSweeping: Cancel;

  constructor(options: DistributedKvOptions) {
    const { runtime, hlc, calls, stores, directory, knobs } = options;
    const self = stores.nodeId;
    this.#hlc = hlc;
    this.#clocks = options.liveness.clocks;
    this.#groupCommit = stores.groupCommit;
    this.targets = new Targets({ ...options, self, heartbeats: options.liveness });
    this.retries = new RetryGovernor(runtime, knobs);
    this.served = new RemoteRequestLog(runtime, knobs);
    const { targets, retries, served } = this;
    const tasks = new ScanTasks(runtime, stores);
    this.#tasks = tasks;
    const furtherReads = new FurtherReads(stores, knobs);
    const rangeCalls = new RangeCalls({
      runtime,
      hlc,
      calls,
      stores,
      targets,
      served,
      tasks,
      furtherReads,
      self,
    });
    const pace = new WritePace(runtime, (node) =>
      node === self ? stores.overdueBytes : options.liveness.overdueBytesOf(node),
    );
    const dispatcher = new Dispatcher({ runtime, hlc, calls: rangeCalls, targets, pace });
    const past = new OwnPast(stores, options.liveness);
    this.#router = new Router({
      runtime,
      directory,
      calls: rangeCalls,
      dispatcher,
      retries,
      past,
      self,
    });
    this.#resolver = new IntentResolver(runtime, this.#router, stores.clearing, knobs);
    this.#promises = new QuietSpans(runtime, hlc, this.#router);
    const lockWaits = new LockWaits(runtime, calls, stores.nodeId);
    this.#stopSweeping = lockWaits.startSweeping(stores.locks);
    this.locks = {
      locksHere: (locksMax) => stores.rowLocks(locksMax),
      waitsHere: () => lockWaits.waits(),
    };
    this.#node = {
      runtime,
      hlc,
      router: this.#router,
      resolver: this.#resolver,
      promises: this.#promises,
      past,
      furtherReads,
      guesses: new RowGuesses(runtime.metrics, this.#router, knobs),
      pace,
      clockPoll: new ClockPoll({ ...options, self }),
      scans: this.#scans,
      clearing: stores.clearing,
      finished: stores.finished,
      locks: stores.locks,
      targets,
      knobs,
      lockWaits,
      coordinator: { nodeId: self, incarnation: options.liveness.incarnation },
      tooLarge: () => {
        this.#tooLargeCount++;
      },
    };
    runtime.metrics.observeCounter(
      "commit_size_reject_count",
      "Transactions refused because they write too much to be committed at once (54000)",
      () => this.#tooLargeCount,
    );
    runtime.metrics.observeCounter(
      "scan_chunk_count",
      "Chunks of rows that scans of this node's statements got from ranges",
      () => this.#scans.chunks,
    );
    runtime.metrics.observeCounter(
      "scan_duplicate_rows_skipped",
      "Rows that scans got and dropped, because they had to be read again at a later snapshot",
      () => this.#scans.duplicateRows,
    );
    stores.abandoned.onStaleRecord((record) => {
      void this.#resolver.clearUp(record);
    });
    stores.abandoned.onStaleIntents((intents, within) => {
      this.#resolver.clearStale(intents, within);
    });
    this.systemRecords = systemRecordsOver(runtime, this);
  }

  get writeTravelMs(): number {
    return roundTripsPerBatch * this.#clocks.farthestRoundTripMs;
  }

  begin(options: BeginOptions = {}): KvTransaction {
    return new Transaction(this.#node, options);
  }

  promiseOn(span: Span, besides: Uint8Array, transaction: KvTransaction) {
    // A block may be idle for long before its first read, which then sees what has happened meanwhile.
    const hasRead = transaction.readTimestamp !== undefined;
    return this.#promises.find(
      span,
      besides,
      hasRead ? transaction.statementTimestamp : this.#hlc.present,
    );
  }

  sawChange(span: Span): void {
    this.#promises.sawChange(span);
  }

  async withholdPromises(span: Span, signal: AbortSignal): Promise<void> {
    await this.#router.execute(span.start, { kind: "withhold", span }, { signal });
  }

  newestWithoutMajority(key: Uint8Array): Timestamp | undefined {
    const location = this.#router.find(key);
    const newest = location && this.#node.past.newestWithoutMajority(location.descriptor.rangeId);
    if (newest === undefined) return undefined;
    // The clock stands still while this node's disk hangs, and leaseholders close later times.
    const now = this.#hlc.now();
    return isBefore(newest, now) ? newest : now;
  }

  now(): Timestamp {
    return this.#hlc.now();
  }

  fill(writes: EncodedWrites, options: FillOptions): Promise<FillOutcome> {
    return fill(this.#node, writes, options);
  }

  writtenKeys(span: Span, options: WrittenKeysOptions): Promise<WrittenPart> {
    return writtenKeys(this.#node, span, options);
  }

  groupCommitsWhile(wasMostlyWriting: () => boolean): void {
    this.#groupCommit.wasMostlyWriting = wasMostlyWriting;
  }

  takeScanTasks(open: OpenScanTask): void {
    this.#tasks.take(open);
  }

  /** Ends searches for a leaseholder with 57P01. */
  close(): void {
    this.#stopSweeping();
    this.#resolver.close();
    this.#router.close();
    this.targets.close();
  }
}

function systemRecordsOver(runtime: Runtime, kv: KvClient): SystemRecords {
  /** Readers have conflicts, too: where an uncertain version moves the snapshot past a change of what they have read. */
  const reading = async <Result>(
    body: (transaction: KvTransaction) => Promise<Result>,
    signal: AbortSignal | undefined,
  ): Promise<Result> => {
    const options = { readOnly: true, ...withSignal(signal) };
    return (await retryTransaction(runtime, kv, body, options)).result;
  };
  return {
    read: (key, signal) => reading((transaction) => transaction.get(key), signal),
    readAll: (span, signal) => reading((transaction) => scanRecords(transaction, span), signal),
    async update(key, change, signal) {
      await retryTransaction(
        runtime,
        kv,
        async (transaction) => {
          const value = change(await transaction.get(key));
          if (value !== undefined) transaction.put(key, value);
        },
        withSignal(signal),
      );
    },
    async transact(body, signal) {
      await retryTransaction(
        runtime,
        kv,
        (transaction) =>
          body({
            scan: (span, rowsMax) => scanRecords(transaction, span, rowsMax),
            put: (key, value) => {
              transaction.put(key, value);
            },
            remove: (key) => {
              transaction.remove(key);
            },
          }),
        withSignal(signal),
      );
    },
  };
}

async function scanRecords(
  transaction: KvTransaction,
  span: Span,
  rowsMax = Infinity,
): Promise<readonly SystemRecord[]> {
  const records: SystemRecord[] = [];
  let rest: Span | undefined = span;
  while (rest !== undefined && records.length < rowsMax) {
    const wanted = rowsMax - records.length;
    const chunk = await transaction.scan(rest, wanted === Infinity ? {} : { rowsMax: wanted });
    records.push(...chunk.rows);
    rest = chunk.rest;
  }
  return records;
}

function withSignal(signal: AbortSignal | undefined): { readonly signal?: AbortSignal } {
  return signal === undefined ? {} : { signal };
}
