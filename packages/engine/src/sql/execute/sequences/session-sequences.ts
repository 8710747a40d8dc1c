import { SqlError } from "#base/errors.ts";
import { countsAlike, type SequenceDescriptor } from "#catalog/sequence.ts";
import type { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import type { KvTransaction } from "#kv/api.ts";
import {
  decodeState,
  encodeState,
  stateKey,
  takeBlock,
  type SequenceState,
} from "./sequence-state.ts";
import type { SequenceBlocks } from "./sequence-blocks.ts";

/** Numbers that a statement keeps for another attempt; one that takes more leaves gaps when it is run again. */
const keptCountMax = 1_000;

/** By sequence, how many numbers were given and what currval said; and which one lastval meant. */
export type SequenceMark =
  | {
      readonly given: ReadonlyMap<
        number,
        { readonly at: number; readonly last: bigint | undefined }
      >;
      readonly lastId: number | undefined;
    }
  | undefined;

interface Kept {
  readonly values: bigint[];
  at: number;
  /** What currval said before the statement. */
  readonly lastBefore: bigint | undefined;
}

interface OwnState {
  readonly sequence: SequenceDescriptor;
  readonly bytes: Uint8Array;
}

/** How far a sequence is that only its transaction knows. Another run of the statement gives it another id. */
export interface OwnNumber {
  readonly schemaId: number;
  readonly name: string;
  readonly last: string;
  readonly isCalled: boolean;
}

/** The transaction in which a statement asks for numbers. */
export interface SequenceUser {
  readonly transaction: KvTransaction;
  readonly catalog: TransactionCatalog;
}

/**
 * Sequences as one session sees them: what nextval has given it last, and again when a statement is run again.
 *
 * Numbers are given out for good, whatever becomes of the transaction. Only a sequence that the transaction itself has
 * made, restarted or given other rules goes by the transaction until it commits: nobody else knows it, or its new numbers,
 * before.
 */
export class SessionSequences {
  readonly #blocks: SequenceBlocks;
  readonly #lastValues = new Map<number, bigint | undefined>();
  #lastId: number | undefined;
  /** The same before the present statement. */
  #lastIdBefore: number | undefined;
  /** By sequence, what earlier attempts of the present statement were given, and how much of it this one has had. */
  readonly #kept = new Map<number, Kept>();

  /** How far each transaction has come with sequences of its own, under each of the rules that they have had there. */
  readonly #ownStates = new WeakMap<KvTransaction, OwnState[]>();

  constructor(blocks: SequenceBlocks) {
    this.#blocks = blocks;
  }

  /** Nothing before this is run again. */
  beginStatement(): void {
    this.#lastIdBefore = this.#lastId;
    if (this.#kept.size > 0) this.#kept.clear();
  }

  mark(): SequenceMark {
    if (this.#kept.size === 0) return undefined;
    const given = new Map(
      [...this.#kept].map(([id, { at }]) => [id, { at, last: this.#lastValues.get(id) }]),
    );
    return { given, lastId: this.#lastId };
  }

  /** What came after the mark is run again, and gets the same numbers. */
  rewind(mark: SequenceMark): void {
    for (const [id, kept] of this.#kept) {
      const given = mark?.given.get(id);
      kept.at = given?.at ?? 0;
      this.#lastValues.set(id, given?.last ?? kept.lastBefore);
    }
    this.#lastId = mark?.lastId ?? this.#lastIdBefore;
  }

  next(sequence: SequenceDescriptor, user: SequenceUser): bigint | Promise<bigint> {
    if (user.catalog.hasRenumbered(sequence)) return this.#nextOfOwn(sequence, user);
    const kept = this.#keptOf(sequence);
    const value = kept.values[kept.at] ?? this.#blocks.next(sequence);
    return value === undefined ? this.#nextOfBlock(sequence) : this.#give(sequence, value);
  }

  /** LASTVAL stays as it is, whatever the work takes. */
  async aside<Result>(work: () => Promise<Result>): Promise<Result> {
    const lastId = this.#lastId;
    try {
      return await work();
    } finally {
      this.#lastId = lastId;
    }
  }

  /** What nextval has last given this session. 55000 when it has given nothing. */
  current({ id, name }: SequenceDescriptor): bigint {
    const value = this.#lastValues.get(id);
    if (value !== undefined) return value;
    throw new SqlError(
      "object_not_in_prerequisite_state",
      `currval of sequence "${name}" is not yet defined in this session`,
    );
  }

  /** As `current`, of whichever sequence was used last. */
  last(exists: (sequenceId: number) => boolean): bigint {
    const id = this.#lastId;
    const value = id === undefined || !exists(id) ? undefined : this.#lastValues.get(id);
    if (value !== undefined) return value;
    throw new SqlError(
      "object_not_in_prerequisite_state",
      "lastval is not yet defined in this session",
    );
  }

  async set(
    sequence: SequenceDescriptor,
    value: bigint,
    isCalled: boolean,
    user: SequenceUser,
  ): Promise<void> {
    const { name, min, max } = sequence;
    if (value < BigInt(min) || value > BigInt(max)) {
      throw new SqlError(
        "numeric_value_out_of_range",
        `setval: value ${value} is out of bounds for sequence "${name}" (${min}..${max})`,
      );
    }
    // Outside of the transaction it might have to change the descriptor too, and one of the two changes would fail.
    if (user.catalog.hasChanged(sequence)) {
      await this.takeOver(sequence, user);
      const { nodes } = await readOwn(sequence, user);
      if (nodes.length > 0 || !user.catalog.hasRenumbered(sequence)) {
        // A new name or owner has left the nodes their numbers. Now they must throw these away.
        const current = (await user.catalog.reload()).findSequenceById(sequence.id) ?? sequence;
        user.catalog.putSequence({ ...current, restarts: current.restarts + 1 });
      }
      const present = user.catalog.snapshot.findSequenceById(sequence.id) ?? sequence;
      this.#putOwn(present, { last: value, isCalled, nodes: [] }, user);
    } else {
      await this.#blocks.set(sequence, value, isCalled);
    }
    const kept = this.#keptOf(sequence);
    kept.values.length = kept.at = 0;
    if (isCalled) this.#lastValues.set(sequence.id, value);
  }

  /** How far the sequences are, as users see it. */
  async read(
    sequences: readonly SequenceDescriptor[],
    user: SequenceUser,
  ): Promise<readonly SequenceState[]> {
    const shared = sequences.filter((sequence) => !user.catalog.hasRenumbered(sequence));
    const states = shared.length === 0 ? [] : await this.#blocks.read(shared);
    const known = new Map(shared.map((sequence, at) => [sequence, states[at]]));
    return Promise.all(
      sequences.map(async (sequence) => known.get(sequence) ?? this.settle(sequence, user)),
    );
  }

  /** Before its rules change: how far the sequence is, once this node has given back the numbers that it has left. */
  async settle(sequence: SequenceDescriptor, user: SequenceUser): Promise<SequenceState> {
    if (!user.catalog.hasRenumbered(sequence)) return this.#blocks.giveBack(sequence);
    await this.takeOver(sequence, user);
    return readOwn(sequence, user);
  }

  /**
   * Call it before the transaction reads or writes the sequence's state. This node takes numbers and gives them back outside of it, also for its
   * own statements. If that has happened since its snapshot, it moves that up: its commit would fail otherwise.
   */
  async takeOver(sequence: SequenceDescriptor, { transaction }: SequenceUser): Promise<void> {
    const { readTimestamp } = transaction;
    if (readTimestamp === undefined || !this.#blocks.hasChangedAfter(sequence, readTimestamp))
      return;
    await transaction.catchUp();
  }

  /** DISCARD SEQUENCES. */
  discard(): void {
    this.#lastValues.clear();
    this.#lastId = undefined;
    this.#kept.clear();
  }

  async #nextOfBlock(sequence: SequenceDescriptor): Promise<bigint> {
    let value = this.#blocks.next(sequence);
    while (value === undefined) {
      await this.#blocks.take(sequence);
      value = this.#blocks.next(sequence);
    }
    return this.#give(sequence, value);
  }

  async #nextOfOwn(sequence: SequenceDescriptor, user: SequenceUser): Promise<bigint> {
    await this.takeOver(sequence, user);
    const before = await readOwn(sequence, user);
    const { block, state } = takeBlock(sequence, before, 1, 0);
    this.#putOwn(sequence, { ...state, nodes: before.nodes }, user);
    // Its numbers go back with the transaction, so only what currval said is kept.
    this.#keptOf(sequence);
    this.#remember(sequence, block.first);
    return block.first;
  }

  #putOwn(sequence: SequenceDescriptor, state: SequenceState, { transaction }: SequenceUser): void {
    const own = { sequence, bytes: encodeState(state) };
    transaction.put(stateKey(sequence.id), own.bytes);
    const others = (this.#ownStates.get(transaction) ?? []).filter(
      (other) => other.sequence.id !== sequence.id || !countsAlike(other.sequence, sequence),
    );
    this.#ownStates.set(transaction, [...others, own]);
  }

  /** In the order in which they are to be restored. */
  ownNumbers(transaction: KvTransaction): readonly OwnNumber[] {
    return (this.#ownStates.get(transaction) ?? []).map(({ sequence, bytes }) => {
      const { last, isCalled } = decodeState(bytes, sequence);
      return { schemaId: sequence.schemaId, name: sequence.name, last: String(last), isCalled };
    });
  }

  /** False if the transaction has no such sequences of its own. */
  async restoreOwn(numbers: readonly OwnNumber[], user: SequenceUser): Promise<boolean> {
    for (const { schemaId, name, last, isCalled } of numbers) {
      const sequence = user.catalog.snapshot.sequences.find(
        (one) => one.schemaId === schemaId && one.name === name,
      );
      if (sequence === undefined || !user.catalog.hasRenumbered(sequence)) return false;
      const { nodes } = await readOwn(sequence, user);
      this.#putOwn(sequence, { last: BigInt(last), isCalled, nodes }, user);
    }
    return true;
  }

  /** Call it after a rollback to a savepoint. That takes back restarts and rules, but no numbers. */
  afterRollback({ transaction, catalog }: SequenceUser): void {
    const states = this.#ownStates.get(transaction);
    if (states === undefined) return;
    const left: OwnState[] = [];
    for (const own of states) {
      const present = catalog.snapshot.findSequenceById(own.sequence.id);
      if (present === undefined || present.restarts < own.sequence.restarts) continue;
      left.push(own);
      if (!countsAlike(present, own.sequence) || !catalog.hasRenumbered(present)) continue;
      transaction.put(stateKey(present.id), own.bytes);
    }
    this.#ownStates.set(transaction, left);
  }

  #keptOf({ id }: SequenceDescriptor): Kept {
    let kept = this.#kept.get(id);
    if (kept === undefined) {
      kept = { values: [], at: 0, lastBefore: this.#lastValues.get(id) };
      this.#kept.set(id, kept);
    }
    return kept;
  }

  #give(sequence: SequenceDescriptor, value: bigint): bigint {
    const kept = this.#keptOf(sequence);
    if (kept.at === kept.values.length && kept.at < keptCountMax) kept.values.push(value);
    kept.at++;
    this.#remember(sequence, value);
    return value;
  }

  #remember({ id }: SequenceDescriptor, value: bigint): void {
    this.#lastValues.set(id, value);
    this.#lastId = id;
  }
}

/** Of a sequence that the transaction itself has made or renumbered. */
async function readOwn(
  sequence: SequenceDescriptor,
  { transaction }: SequenceUser,
): Promise<SequenceState> {
  return decodeState(await transaction.get(stateKey(sequence.id)), sequence);
}
