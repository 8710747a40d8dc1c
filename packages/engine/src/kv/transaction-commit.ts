import type { CommitWrite } from "#range/range-requests.ts";
import type { BeginOptions } from "./api.ts";
import { commitWrittenAhead } from "./commit-across-ranges.ts";
import { checkedSince, commitBasis, isCheckedAsWrite, type Seen } from "./commit-basis.ts";
import type { CommitDependencies } from "./commit-dependencies.ts";
import { commitBytesMax, tooLarge } from "./commit-errors.ts";
import type { CommitBasis, CommitPlan, CommitResult, TransactionNode } from "./commit-plan.ts";
import { commitDependent, commitTransaction } from "./commit.ts";
import { CommitLocks } from "./ordered-locks.ts";
import { firstOf } from "./over-ranges.ts";
import { commitStreamed } from "./spill/streamed-commit.ts";
import type { WriteStack } from "./spill/write-stack.ts";
import type { TransactionLocks } from "./transaction-locks.ts";
import type { WriteAhead, WriteAheadOptions } from "./write-ahead.ts";
import { writeOverheadBytes } from "./write-buffer.ts";

/** What a transaction hands to its commit. */
export interface CommitParts {
  readonly node: TransactionNode;
  readonly options: Pick<BeginOptions, "writeMemoryBytesMax" | "giveWay">;
  readonly writer: WriteAheadOptions;
  readonly seen: Seen;
  readonly buffer: WriteStack;
  readonly ahead: WriteAhead | undefined;
  readonly dependencies: CommitDependencies | undefined;
  readonly fence: CommitPlan["fence"];
  /** Most commits need none. */
  readonly locks: () => TransactionLocks;
}

/** Makes the plan of one transaction's commit, and chooses its way by the size of the writes and by what they rest on. */
export class TransactionCommit {
  readonly #parts: CommitParts;
  /** Those that went in one plan. Their ranges release the transaction's locks by themselves. */
  planned: readonly CommitWrite[] = [];
  #locks: CommitLocks | undefined;
  readonly #lock: CommitPlan["lock"] = (keys, strength) =>
    (this.#locks ??= new CommitLocks(this.#parts.locks())).lock(keys, strength);

  constructor(parts: CommitParts) {
    this.#parts = parts;
  }

  run(): Promise<CommitResult> {
    const { seen, buffer } = this.#parts;
    if (buffer.hasLayers || buffer.bytes > commitBytesMax) return this.#commitLarge();
    const isWritten = (key: Uint8Array): boolean => isCheckedAsWrite(seen, buffer, key);
    const preparing = seen.locks?.prepareExpectations(isWritten);
    return preparing?.then(() => this.#commitWhole(isWritten)) ?? this.#commitWhole(isWritten);
  }

  #commitWhole(isWritten: (key: Uint8Array) => boolean): Promise<CommitResult> {
    const { node, seen, buffer, ahead } = this.#parts;
    const writes = (this.planned = buffer.forCommit(buffer.sorted()));
    const firstKey = ahead?.anchor.anchorKey ?? firstOf(writes).key;
    const plan = this.#plan(writes, () => commitBasis(seen, firstKey, isWritten));
    if (ahead !== undefined) return this.#commitAhead(plan, ahead);
    const unsettled = this.#unsettled;
    return unsettled === undefined
      ? commitTransaction(node, plan)
      : commitDependent(node, plan, unsettled);
  }

  async #commitLarge(): Promise<CommitResult> {
    const { node, options, writer, seen, buffer: writes, ahead } = this.#parts;
    if (ahead !== undefined || !(writes.hasLayers || node.knobs.bulkIngestEnabled)) {
      node.tooLarge();
      ahead?.abandon();
      throw tooLarge(writes.bytes);
    }
    await this.#unsettled?.settle();
    const readTimestamp = checkedSince(seen);
    return commitStreamed(node, {
      ...writer,
      writes,
      keptCountMax: (options.writeMemoryBytesMax ?? Infinity) / writeOverheadBytes,
      giveWay: () => options.giveWay?.() ?? "no",
      readTimestamp,
      sent: (sent) => seen.locks?.forgetExpected(sent, readTimestamp),
      plan: async (last, firstKey) => {
        // The keys that are checked as writes were forgotten when those were sent.
        await seen.locks?.prepareExpectations(() => false);
        return this.#plan(last, () => commitBasis(seen, firstKey, () => false));
      },
      lock: this.#lock,
    });
  }

  async #commitAhead(plan: CommitPlan, ahead: WriteAhead): Promise<CommitResult> {
    await this.#unsettled?.settle()?.catch((error: unknown) => {
      ahead.abandon();
      throw error;
    });
    return commitWrittenAhead(this.#parts.node, plan, ahead).finally(() => {
      ahead.finish();
    });
  }

  get #unsettled(): CommitDependencies | undefined {
    const { dependencies } = this.#parts;
    return dependencies?.isSettled === false ? dependencies : undefined;
  }

  #plan(writes: readonly CommitWrite[], basis: () => CommitBasis): CommitPlan {
    const { node, writer, seen, fence } = this.#parts;
    const { id, firstTimestamp, label, signal, trace } = writer;
    const { readTimestamp, readSpans, expected, guard } = basis();
    const explicit = seen.locks?.explicit;
    const held = explicit?.held;
    return {
      id,
      startTimestamp: node.hlc.now(),
      firstTimestamp,
      readTimestamp,
      readSpans,
      expected,
      guard,
      held: held?.length === 0 ? undefined : held,
      requireHeld: (some) => explicit?.require(some, signal),
      restsOnGuess: seen.snapshot.guessed && true,
      fence,
      renewBasis: async () => {
        if (fence !== undefined) await fence.extend(signal);
        await seen.snapshot.renewPromise();
        return basis();
      },
      writes,
      label,
      signal,
      trace,
      lock: this.#lock,
    };
  }
}
