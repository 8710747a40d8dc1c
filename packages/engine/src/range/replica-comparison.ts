import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { addMs, isBefore, type Timestamp } from "#base/hlc.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { OrderedReader } from "#storage/ordered-store.ts";
import { rangeRecordSpan, readRangeRecords } from "#storage/range-records.ts";
import { DigestWalk, type SpanDigest } from "#storage/span-digest.ts";
import type { Store } from "#storage/store.ts";
import { encodeCompareCommand } from "./command.ts";
import type { HlcClock } from "./hlc-clock.ts";
import type { Mending } from "./mending.ts";
import { placeCommand } from "./propose.ts";
import type { Replica } from "./replica.ts";

const digestMethod = "range.digest";
const oddMethod = "range.odd";
/** How often to look for a range to compare. Ranges are compared one at a time. */
const lookMs = 1_000;
/** A look passes all ranges. While none of those is due, it only serves to find new ones. */
const idleLookMs = 30_000;
/** Longest wait for a digest, and longest life of a view. */
const digestMsMax = 120_000;
/** Applying waits no longer than this for a flush. Otherwise the comparison is skipped this time. */
const viewMsMax = 5_000;
const rowsPerSlice = 500;

export interface ReplicaComparisonOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly hlc: HlcClock;
  readonly store: Store;
  readonly calls: Calls;
  readonly mending: Mending;
  readonly replica: (rangeId: RangeId) => Replica | undefined;
  readonly led: () => Iterable<Replica>;
  readonly knobs: ComparisonKnobs;
}

export type ComparisonKnobs = Pick<
  KnobValues,
  "replicaCheckIntervalMs" | "replicaCheckBytesPerSecond" | "storageFormat"
>;

interface View extends OrderedReader {
  close(): void;
}

/**
 * Compares the replicas of each range periodically. This finds what checksums cannot: versions that are
 * missing, or that should not exist.
 *
 *   leaseholder: a command in the log → every replica: a view of exactly that state, and a slow digest of it
 *   → leaseholder: collects the digests; a replica that differs from the majority gets its data again
 *
 * An idle range is woken once per interval.
 */
export class ReplicaComparison {
  readonly #options: ReplicaComparisonOptions;
  /** The latest digest of each range. */
  readonly #digests = new Map<
    RangeId,
    { readonly index: number; readonly sum: Promise<SpanDigest | undefined> }
  >();
  /** When each range led here was last compared, or is assumed to have been. */
  readonly #comparedAtMs = new Map<RangeId, number>();
  #lastLook = { atMs: -Infinity, oldestMs: Infinity };
  readonly #abort = new AbortController();
  #freeAtMs = 0;
  #comparedCount = 0;
  #differingCount = 0;

  constructor(options: ReplicaComparisonOptions) {
    this.#options = options;
    const { calls, runtime } = options;
    calls.handle(digestMethod, async (_from, payload) => this.#answer(payload));
    calls.handle(oddMethod, (_from, payload) => {
      const reader = new ByteReader(payload);
      this.#isOdd(reader.varint(), reader.varint());
      return Promise.resolve(new Uint8Array(0));
    });
    runtime.metrics.observeCounter(
      "replica_comparisons",
      "Times that the replicas of a range served here were compared with each other",
      () => this.#comparedCount,
    );
    runtime.metrics.observeCounter(
      "replicas_differing",
      "Replicas that were found to hold something else than the others of their range",
      () => this.#differingCount,
    );
  }

  start(): void {
    void this.#run();
  }

  close(): void {
    this.#abort.abort(new Error("the node stops"));
  }

  /** Call it when the replica has applied the command and nothing after it. */
  async take(replica: Replica, index: number, timestamp: Timestamp): Promise<void> {
    const { hlc, store, runtime } = this.#options;
    const { rangeId, descriptor, gcThreshold } = replica;
    // After a restart the log is applied again, and nobody waits for the digest any more.
    const isLate = isBefore(addMs(timestamp, digestMsMax), hlc.present);
    if (isLate || descriptor === undefined || this.#abort.signal.aborted) return;
    const opening = this.#openView(rangeId, index);
    const isOpen = opening.then(() => {});
    await Promise.race([isOpen, runtime.clock.sleep(viewMsMax)]);
    const sum = opening.then(async (view) => {
      if (view === undefined) return undefined;
      const walk = new DigestWalk(view, store.integrity, descriptor.span, gcThreshold);
      return this.#sumUp(view, walk);
    });
    this.#digests.set(rangeId, { index, sum });
  }

  /** Returns undefined if the view does not show the range at exactly this index. */
  async #openView(rangeId: RangeId, index: number): Promise<View | undefined> {
    const { store, runtime } = this.#options;
    let view: View | undefined;
    try {
      await store.flush();
      await store.queue.run((backend) => {
        const records = readRangeRecords(backend, rangeRecordSpan(rangeId)).get(rangeId);
        // After a crash, the store may already contain versions of later entries.
        const isExact = records?.appliedIndex === index && records.partialIndex <= index;
        if (isExact) view = backend.openView();
        return Promise.resolve();
      });
    } catch (error) {
      runtime.log.debug("a replica is not compared", { range: rangeId, error });
    }
    return view;
  }

  async #sumUp(view: View, walk: DigestWalk): Promise<SpanDigest | undefined> {
    const { runtime, knobs } = this.#options;
    const { clock } = runtime;
    const untilMs = clock.monotonicMs() + digestMsMax;
    try {
      for (;;) {
        const bytes = walk.next(rowsPerSlice);
        if (bytes === undefined) return walk.digest;
        const nowMs = clock.monotonicMs();
        if (nowMs > untilMs) return undefined;
        const startsAtMs = Math.max(nowMs, this.#freeAtMs);
        this.#freeAtMs = startsAtMs + (bytes * 1_000) / knobs.replicaCheckBytesPerSecond;
        if (startsAtMs > nowMs) await clock.sleep(startsAtMs - nowMs, this.#abort.signal);
        else await clock.yield();
      }
    } catch (error) {
      // A damaged row has been reported already, and mending will follow.
      if (!this.#abort.signal.aborted) runtime.log.debug("a replica is not summed up", { error });
      return undefined;
    } finally {
      view.close();
    }
  }

  async #answer(payload: Uint8Array): Promise<Uint8Array> {
    const reader = new ByteReader(payload);
    const digest = this.#digests.get(reader.varint());
    const sum = digest?.index === reader.varint() ? await digest.sum : undefined;
    const writer = new ByteWriter(24).boolean(sum !== undefined);
    if (sum !== undefined) writer.string(sum.sum.toString(16)).varint(sum.versions);
    return writer.finish();
  }

  async #run(): Promise<void> {
    const { runtime } = this.#options;
    const { signal } = this.#abort;
    while (!signal.aborted) {
      try {
        await runtime.clock.sleep(lookMs, signal);
        const due = this.#findDue();
        if (due !== undefined) await this.#compare(due);
      } catch (error) {
        if (!signal.aborted) runtime.log.debug("replicas are not compared", { error });
      }
    }
  }

  /** The range that has waited longest. New ranges are spread over the interval. */
  #findDue(): Replica | undefined {
    const { led, knobs, runtime } = this.#options;
    const { replicaCheckIntervalMs: intervalMs, storageFormat } = knobs;
    if (intervalMs === 0 || storageFormat < 2) return undefined;
    const nowMs = runtime.clock.monotonicMs();
    const look = this.#lastLook;
    const mayBeDue = nowMs - look.oldestMs >= intervalMs;
    if (!mayBeDue && nowMs - look.atMs < Math.min(intervalMs / 2, idleLookMs)) return undefined;
    let oldest: Replica | undefined;
    let oldestMs = Infinity;
    const ledHere = new Set<RangeId>();
    for (const replica of led()) {
      const { rangeId, descriptor } = replica;
      if ((descriptor?.replicas.length ?? 0) < 2) continue;
      ledHere.add(rangeId);
      let atMs = this.#comparedAtMs.get(rangeId);
      if (atMs === undefined) {
        atMs = nowMs - runtime.random.float() * intervalMs;
        this.#comparedAtMs.set(rangeId, atMs);
      }
      if (atMs <= oldestMs) {
        oldest = replica;
        oldestMs = atMs;
      }
    }
    for (const rangeId of this.#comparedAtMs.keys()) {
      if (!ledHere.has(rangeId)) this.#comparedAtMs.delete(rangeId);
    }
    this.#lastLook = { atMs: nowMs, oldestMs };
    return nowMs - oldestMs >= intervalMs ? oldest : undefined;
  }

  async #compare(replica: Replica): Promise<void> {
    const { runtime, nodeId } = this.#options;
    const { rangeId, descriptor } = replica;
    this.#comparedAtMs.set(rangeId, runtime.clock.monotonicMs());
    const voters = (descriptor?.replicas ?? []).filter(({ role }) => role === "voter");
    if (!replica.isLeaseholder) return;
    const now = this.#options.hlc.now();
    // Each replica computes a digest of its data when it applies this entry.
    const placed = placeCommand(replica, (place) => encodeCompareCommand(place, now));
    if (placed.kind === "dropped") return;
    const { index } = placed;
    const found = await Promise.all(
      voters.map(async (voter) => ({
        ...voter,
        digest: await this.#ask(voter.nodeId, rangeId, index),
      })),
    );
    const known = found.filter(({ digest }) => digest !== "");
    if (known.length < 2) return;
    this.#comparedCount++;
    const counts = new Map<string, number>();
    for (const { digest } of known) counts.set(digest, (counts.get(digest) ?? 0) + 1);
    if (counts.size === 1) return;
    const [right] = [...counts].find(([, count]) => count * 2 > voters.length) ?? [];
    runtime.log.error("replicas of a range differ", {
      range: rangeId,
      index,
      digests: known.map((each) => `node ${each.nodeId}: ${each.digest}`).join(", "),
    });
    this.#differingCount +=
      right === undefined ? known.length : known.length - (counts.get(right) ?? 0);
    if (right === undefined) return;
    for (const odd of known) {
      if (odd.digest === right) continue;
      if (odd.nodeId === nodeId) this.#isOdd(rangeId, odd.replicaId);
      else await this.#tell(odd.nodeId, rangeId, odd.replicaId);
    }
  }

  /** Empty if the node has no digest for that index. */
  async #ask(node: NodeId, rangeId: RangeId, index: number): Promise<string> {
    const { calls, runtime } = this.#options;
    const { signal } = this.#abort;
    const payload = new ByteWriter(16).varint(rangeId).varint(index).finish();
    // A follower may not have applied the command yet.
    for (let attempt = 0; attempt < askAttempts; attempt++) {
      await runtime.clock.sleep(lookMs, signal);
      const options = { timeoutMs: digestMsMax, signal };
      const answer = await calls.call(node, digestMethod, payload, options).catch(() => undefined);
      if (answer === undefined) return "";
      const reader = new ByteReader(answer);
      if (reader.boolean()) return `${reader.string()} of ${reader.varint()}`;
    }
    return "";
  }

  async #tell(node: NodeId, rangeId: RangeId, replicaId: number): Promise<void> {
    const payload = new ByteWriter(16).varint(rangeId).varint(replicaId).finish();
    const options = { timeoutMs: digestMsMax, signal: this.#abort.signal };
    await this.#options.calls.call(node, oddMethod, payload, options);
  }

  #isOdd(rangeId: RangeId, replicaId: number): void {
    const replica = this.#options.replica(rangeId);
    if (replica?.replicaId !== replicaId) return;
    this.#options.mending.mend(replica, "it differs from the majority of the range's replicas");
  }
}

const askAttempts = 5;
