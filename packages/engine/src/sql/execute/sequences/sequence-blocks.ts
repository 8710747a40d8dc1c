import { isBefore, type Timestamp } from "#base/hlc.ts";
import { schemaRecordsSpan } from "#catalog/record.ts";
import type { SequenceDescriptor } from "#catalog/sequence.ts";
import type { CatalogStore } from "#catalog/store.ts";
import { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import type { KvClient } from "#kv/api.ts";
import { retryTransaction } from "#kv/retry-transaction.ts";
import type { Runtime } from "#runtime/ports.ts";
import {
  decodeState,
  encodeState,
  stateKey,
  takeBlock,
  type SequenceState,
} from "./sequence-state.ts";

const blockCountMin = 32;
const blockCountMax = 8_192;
/** A node that needs the next numbers within this time takes eight times as many. */
const soonMs = 1_000;

/** Numbers of a sequence that this node has taken and not given out yet. */
interface HeldBlock {
  next: bigint;
  left: number;
  readonly end: bigint;
  readonly increment: bigint;
  /** The state that the block was taken from. */
  readonly before: SequenceState;
  readonly count: number;
  /** How many were asked for: a sequence may have had fewer left. */
  readonly wanted: number;
  readonly takenAtMs: number;
  /** As the descriptor had it. */
  readonly restarts: number;
}

export interface SequenceBlocksOptions {
  readonly runtime: Runtime;
  readonly kv: KvClient;
  readonly catalogStore: CatalogStore;
  readonly nodeId: number;
}

/** Nobody tells a node of dropped sequences. Beyond so many, it forgets the one that it has not asked for longest. */
const rememberedMax = 100_000;

/**
 * The numbers of sequences, for all sessions of a node. It takes some at a time, in transactions of their own, so that
 * most numbers cost nothing. What is left when the node ends is never given out.
 *
 * - No number is given out twice between two restarts of a sequence, whatever fails: it is taken before it is given.
 * - On one node they come in order, without gaps. Nodes side by side have blocks of their own.
 * - A restart grows `SequenceDescriptor.restarts`, so a node notices with the next catalog that a statement sees.
 */
export class SequenceBlocks {
  readonly #options: SequenceBlocksOptions;
  readonly #held = new Map<number, HeldBlock>();
  readonly #taking = new Map<number, Promise<void>>();
  /** The last change of each sequence that is under way. They come one after the other, as their answers might not. */
  readonly #changing = new Map<number, Promise<unknown>>();
  /** When the last of them was over. */
  readonly #changedAt = new Map<number, Timestamp>();

  constructor(options: SequenceBlocksOptions) {
    this.#options = options;
  }

  /** Undefined: `take` some first. */
  next(sequence: SequenceDescriptor): bigint | undefined {
    const block = this.#blockOf(sequence);
    if (block === undefined || block.left === 0) return undefined;
    const value = block.next;
    block.next += block.increment;
    block.left--;
    return value;
  }

  /** Takes the next numbers. All who need some wait for the same ones. */
  take(sequence: SequenceDescriptor): Promise<void> {
    let taking = this.#taking.get(sequence.id);
    if (taking === undefined) {
      taking = this.#inTurn(sequence, () => this.#take(sequence)).finally(() => {
        this.#taking.delete(sequence.id);
      });
      this.#taking.set(sequence.id, taking);
    }
    return taking;
  }

  /**
   * The present states as users see them, whatever their snapshots: numbers that this node has left do not count as given
   * out.
   */
  async read(sequences: readonly SequenceDescriptor[]): Promise<readonly SequenceState[]> {
    const { runtime, kv } = this.#options;
    const keys = sequences.map(({ id }) => stateKey(id));
    const { result } = await retryTransaction(runtime, kv, (transaction) =>
      transaction.getMany(keys),
    );
    return sequences.map((sequence, at) =>
      withoutRest(decodeState(result[at], sequence), this.#blockOf(sequence)),
    );
  }

  /**
   * The next number is `last`, or the one after it. Other sessions see it at once, and no rollback takes it back. Where
   * other nodes may have numbers left, the catalog tells them to throw these away.
   */
  set(sequence: SequenceDescriptor, last: bigint, isCalled: boolean): Promise<void> {
    return this.#inTurn(sequence, () => this.#set(sequence, last, isCalled));
  }

  async #set(sequence: SequenceDescriptor, last: bigint, isCalled: boolean): Promise<void> {
    const { runtime, kv, catalogStore, nodeId } = this.#options;
    await retryTransaction(
      runtime,
      kv,
      async (transaction) => {
        const key = stateKey(sequence.id);
        const { nodes } = decodeState(await transaction.get(key), sequence);
        transaction.put(key, encodeState({ last, isCalled, nodes: [] }));
        if (nodes.every((node) => node === nodeId)) return;
        const catalog = new TransactionCatalog(catalogStore, transaction, kv);
        const current = (await catalog.reload()).findSequenceById(sequence.id);
        if (current !== undefined) {
          catalog.putSequence({ ...current, restarts: current.restarts + 1 });
          catalog.publishAlone();
        }
      },
      { label: `setval of ${sequence.name}`, untracked: schemaRecordsSpan },
    );
    this.#held.delete(sequence.id);
  }

  /**
   * Gives back what is left of the node's numbers, as far as no other node has taken later ones. Resolves to the state
   * after that.
   */
  giveBack(sequence: SequenceDescriptor): Promise<SequenceState> {
    return this.#inTurn(sequence, () => this.#giveBack(sequence));
  }

  async #giveBack(sequence: SequenceDescriptor): Promise<SequenceState> {
    const block = this.#blockOf(sequence);
    // From here on nobody gets one of them.
    this.#held.delete(sequence.id);
    const { runtime, kv } = this.#options;
    const key = stateKey(sequence.id);
    const { result } = await retryTransaction(runtime, kv, async (transaction) => {
      const stored = decodeState(await transaction.get(key), sequence);
      const rest = withoutRest(stored, block);
      if (rest !== stored) transaction.put(key, encodeState(rest));
      return rest;
    });
    return result;
  }

  /** Whether this node may have changed the sequence's state after that time. */
  hasChangedAfter({ id }: SequenceDescriptor, timestamp: Timestamp): boolean {
    const changedAt = this.#changedAt.get(id);
    return changedAt !== undefined && isBefore(timestamp, changedAt);
  }

  #inTurn<Result>({ id }: SequenceDescriptor, change: () => Promise<Result>): Promise<Result> {
    const before = this.#changing.get(id);
    const changed = before === undefined ? change() : before.then(change, change);
    this.#changing.set(id, changed);
    const forget = () => {
      this.#noteChange(id);
      if (this.#changing.get(id) === changed) this.#changing.delete(id);
    };
    changed.then(forget, forget);
    return changed;
  }

  #noteChange(id: number): void {
    this.#changedAt.delete(id);
    this.#changedAt.set(id, this.#options.kv.now());
    const [oldest] = this.#changedAt.size > rememberedMax ? this.#changedAt.keys() : [];
    if (oldest === undefined) return;
    this.#changedAt.delete(oldest);
    this.#held.delete(oldest);
  }

  #blockOf({ id, restarts }: SequenceDescriptor): HeldBlock | undefined {
    const block = this.#held.get(id);
    return block !== undefined && block.restarts >= restarts ? block : undefined;
  }

  async #take(sequence: SequenceDescriptor): Promise<void> {
    const { runtime, kv, nodeId } = this.#options;
    const before = this.#blockOf(sequence);
    const nowMs = runtime.clock.monotonicMs();
    const isSoon = before !== undefined && nowMs - before.takenAtMs < soonMs;
    const wanted = isSoon ? Math.min(before.wanted * 8, blockCountMax) : blockCountMin;
    const key = stateKey(sequence.id);
    const { result } = await retryTransaction(
      runtime,
      kv,
      async (transaction) => {
        const stored = decodeState(await transaction.get(key), sequence);
        const taken = takeBlock(sequence, stored, wanted, nodeId);
        transaction.put(key, encodeState(taken.state));
        return { ...taken, before: stored };
      },
      { label: `nextval of ${sequence.name}` },
    );
    this.#held.set(sequence.id, {
      next: result.block.first,
      left: result.block.count,
      end: result.state.last,
      before: result.before,
      increment: BigInt(sequence.increment),
      count: result.block.count,
      wanted,
      takenAtMs: runtime.clock.monotonicMs(),
      restarts: sequence.restarts,
    });
  }
}

/** The state without the numbers that the block has left, unless another node has taken later ones. */
function withoutRest(stored: SequenceState, block: HeldBlock | undefined): SequenceState {
  if (block === undefined || block.left === 0 || block.end !== stored.last) return stored;
  if (block.left === block.count) return { ...block.before, nodes: stored.nodes };
  return { ...stored, last: block.next - block.increment };
}
