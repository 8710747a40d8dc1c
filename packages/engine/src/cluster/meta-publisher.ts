import { compareBytes, keyAfter } from "#base/bytes.ts";
import type { RangeId } from "#base/ids.ts";
import { rangeDescriptorKey, rangeDescriptorSpan, rangeDescriptorSpanAbove } from "#base/keys.ts";
import { spansOverlap } from "#base/spans.ts";
import {
  decodeRangeDescriptor,
  encodeRangeDescriptor,
  type RangeDescriptor,
} from "#range/range-descriptor.ts";
import type { Replica } from "#range/replica.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import type { SystemRecord, SystemRecords, SystemTransaction } from "./system-records.ts";

/** A change often comes with others, of the same range or its neighbours. */
const gatherMs = 20;
/** Ranges whose records are written in one transaction. */
const batchRangesMax = 64;
/** If more ranges than this need a check, one scan of all records finds those to update. */
const scanAllAbove = 64;
/** Read at once while the records within a span are looked for: nearly always there is one, and the next. */
const recordsPerRead = 4;
const backoffMsMin = 250;
const backoffMsMax = 10_000;

export interface MetaPublisherOptions {
  readonly runtime: Runtime;
  readonly stores: NodeReplicas;
}

/**
 * Keeps the meta records (`rangeDescriptorKey`) up to date for the ranges that this node leads. Other nodes
 * find ranges by them. A range's own descriptor is the truth; its record follows within a moment.
 *
 * - The generation decides: a record never replaces a newer one, and is never written beside a newer one that
 *   overlaps it.
 * - Records of merged ranges are deleted in the transaction that writes the wider range's record.
 * - Unchanged records are not written, so a restart with many ranges costs one scan.
 * - Only one transaction runs at a time. After a failure the pause doubles.
 */
export class MetaPublisher {
  readonly #options: MetaPublisherOptions;
  readonly #abort = new AbortController();
  readonly #stops: Cancel[] = [];
  /** Generation of what is known to be in the records, by range. */
  readonly #published = new Map<RangeId, number>();
  readonly #due = new Set<RangeId>();
  #records: SystemRecords | undefined;
  #isRunning = false;

  constructor(options: MetaPublisherOptions) {
    this.#options = options;
  }

  start(records: SystemRecords): void {
    this.#records = records;
    const { stores } = this.#options;
    this.#stops.push(
      stores.onChange((replica) => {
        this.#look(replica);
      }),
    );
    for (const replica of stores.replicas) this.#look(replica);
  }

  close(): void {
    this.#abort.abort(new Error("the node stops"));
    for (const stop of this.#stops) stop();
  }

  /** Ranges whose records have not been checked yet. */
  get dueCount(): number {
    return this.#due.size;
  }

  #look(replica: Replica): void {
    if (!this.#isDue(replica)) return;
    this.#due.add(replica.rangeId);
    if (this.#isRunning) return;
    this.#isRunning = true;
    void this.#run();
  }

  /** The leader has the latest descriptor, even before it may serve. */
  #isDue({ rangeId, descriptor, raft }: Replica): boolean {
    return (
      raft.role === "leader" &&
      descriptor !== undefined &&
      this.#published.get(rangeId) !== descriptor.generation
    );
  }

  async #run(): Promise<void> {
    const { runtime } = this.#options;
    const { signal } = this.#abort;
    let pauseMs = backoffMsMin;
    try {
      await runtime.clock.sleep(gatherMs, signal);
      while (this.#due.size > 0) {
        try {
          await this.#step();
          pauseMs = backoffMsMin;
        } catch (error) {
          if (signal.aborted) return;
          runtime.log.debug("range records not written yet", { ranges: this.#due.size, error });
          await runtime.clock.sleep(pauseMs * (0.5 + runtime.random.float()), signal);
          pauseMs = Math.min(pauseMs * 2, backoffMsMax);
        }
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      this.#isRunning = false;
    }
  }

  async #step(): Promise<void> {
    const descriptors = this.#takeDue();
    const isMany = descriptors.length > scanAllAbove;
    const unpublished = isMany ? await this.#compareWithAll(descriptors) : descriptors;
    for (let from = 0; from < unpublished.length; from += batchRangesMax) {
      const batch = unpublished.slice(from, from + batchRangesMax);
      await this.#recordsOf().transact(async (transaction) => {
        for (const descriptor of batch) await publish(transaction, descriptor);
      }, this.#abort.signal);
      for (const descriptor of batch) this.#markPublished(descriptor);
    }
  }

  /** The ranges to check now, in key order, so that neighbours share a transaction. */
  #takeDue(): readonly RangeDescriptor[] {
    const { stores } = this.#options;
    const descriptors: RangeDescriptor[] = [];
    for (const rangeId of this.#due) {
      const replica = stores.replica(rangeId);
      if (replica?.descriptor !== undefined && this.#isDue(replica)) {
        descriptors.push(replica.descriptor);
        continue;
      }
      this.#due.delete(rangeId);
      if (replica === undefined) this.#published.delete(rangeId);
    }
    return descriptors.sort((a, b) => compareBytes(a.span.start, b.span.start));
  }

  /** Returns what is not in the records as it should be, and remembers what is. */
  async #compareWithAll(
    descriptors: readonly RangeDescriptor[],
  ): Promise<readonly RangeDescriptor[]> {
    const found = new Map<RangeId, RangeDescriptor>();
    const records = await this.#recordsOf().readAll(rangeDescriptorSpan, this.#abort.signal);
    for (const { value } of records) {
      const descriptor = decodeRangeDescriptor(value);
      const other = found.get(descriptor.rangeId);
      // Two records for one range: one is from before a split or merge.
      if (other === undefined || other.generation < descriptor.generation) {
        found.set(descriptor.rangeId, descriptor);
      }
    }
    return descriptors.filter((descriptor) => {
      const isThere = found.get(descriptor.rangeId)?.generation === descriptor.generation;
      if (isThere) this.#markPublished(descriptor);
      return !isThere;
    });
  }

  #markPublished({ rangeId, generation }: RangeDescriptor): void {
    this.#published.set(rangeId, generation);
    const replica = this.#options.stores.replica(rangeId);
    if (replica === undefined || !this.#isDue(replica)) this.#due.delete(rangeId);
  }

  #recordsOf(): SystemRecords {
    const records = this.#records;
    if (records === undefined) throw new Error("publishing begins with start");
    return records;
  }
}

/** Brings the records within the range's span, and the one at its end, up to its descriptor. */
async function publish(transaction: SystemTransaction, descriptor: RangeDescriptor): Promise<void> {
  const ownKey = rangeDescriptorKey(descriptor.span.end);
  const { superseded, isCurrent } = await readOverlapping(transaction, descriptor, ownKey);
  if (isCurrent) return;
  for (const key of superseded) transaction.remove(key);
  transaction.put(ownKey, encodeRangeDescriptor(descriptor));
}

/** `isCurrent`: this generation or a later one is known for part of the span at least. */
async function readOverlapping(
  transaction: SystemTransaction,
  { span, generation }: RangeDescriptor,
  ownKey: Uint8Array,
): Promise<{ readonly superseded: readonly Uint8Array[]; readonly isCurrent: boolean }> {
  const superseded: Uint8Array[] = [];
  let rest = rangeDescriptorSpanAbove(span.start);
  for (;;) {
    const records = await transaction.scan(rest, recordsPerRead);
    for (const { key, value } of records) {
      const found = decodeRangeDescriptor(value);
      const order = compareBytes(key, ownKey);
      const isLater = found.generation > generation && spansOverlap(found.span, span);
      if (isLater || (order === 0 && found.generation >= generation)) {
        return { superseded: [], isCurrent: true };
      }
      if (order > 0) return { superseded, isCurrent: false };
      if (order < 0) superseded.push(key);
    }
    const last: SystemRecord | undefined = records.at(-1);
    if (last === undefined || records.length < recordsPerRead) {
      return { superseded, isCurrent: false };
    }
    rest = { start: keyAfter(last.key), end: rest.end };
  }
}
