import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { keyString } from "#base/bytes.ts";
import { isSqlError } from "#base/errors.ts";
import type { NodeId } from "#base/ids.ts";
import {
  readOwner,
  readOwners,
  readStrength,
  writeOwner,
  writeOwners,
  writeStrength,
} from "#range/lock-owner.ts";
import { CallFailed, type Calls } from "#runtime/calls.ts";
import type { Clock } from "#runtime/ports.ts";
import type { LockReader, LockRecord, LockWait } from "./lock-reader.ts";

/** Row locks on all nodes that answered. */
export interface SeenLocks {
  /** Keys with waiting transactions come first. */
  readonly locks: readonly LockRecord[];
  /** Number of keys with locks, including those not listed. */
  readonly total: number;
  readonly waits: readonly LockWait[];
  readonly silentNodes: readonly NodeId[];
}

export interface ClusterLocksOptions {
  readonly calls: Calls;
  readonly clock: Clock;
  readonly locks: LockReader;
  readonly nodeId: NodeId;
  /** All nodes that may serve ranges or clients. */
  readonly nodes: () => Iterable<NodeId>;
}

const locksMethod = "locks.list";
const askTimeoutMs = 1_000;
const waitsPauseMs = 250;
export const locksShownMax = 10_000;

type NodeLocks = Omit<SeenLocks, "silentNodes">;

/** Collects row locks and waits from the whole cluster on request. */
export class ClusterLocks {
  readonly #options: ClusterLocksOptions;
  #nextWaits: Promise<readonly LockWait[]> | undefined;
  #waitsReadAtMs = -Infinity;

  constructor(options: ClusterLocksOptions) {
    this.#options = options;
    options.calls.handle(locksMethod, async (_from, payload) => {
      const locksMax = Math.min(new ByteReader(payload).varint(), locksShownMax);
      return encodeLocks(await this.#here(locksMax));
    });
  }

  waitsHere(): readonly LockWait[] {
    return this.#options.locks.waitsHere();
  }

  /**
   * The waits of all nodes that answer, as they are after this call. Hundreds of sessions may ask each second, so those that do
   * within a short time get one answer.
   */
  readWaits(): Promise<readonly LockWait[]> {
    const { clock } = this.#options;
    const pauseMs = Math.max(0, this.#waitsReadAtMs + waitsPauseMs - clock.monotonicMs());
    return (this.#nextWaits ??= clock.sleep(pauseMs).then(async () => {
      this.#nextWaits = undefined;
      this.#waitsReadAtMs = clock.monotonicMs();
      return (await this.read(0)).waits;
    }));
  }

  /** Lists the nodes that do not answer within a second. */
  async read(locksMax = locksShownMax): Promise<SeenLocks> {
    const { nodeId: self, nodes } = this.#options;
    const answers: NodeLocks[] = [await this.#here(locksMax)];
    const silentNodes: NodeId[] = [];
    const ask = async (node: NodeId): Promise<void> => {
      const answer = await this.#ask(node, locksMax);
      if (answer === undefined) silentNodes.push(node);
      else answers.push(answer);
    };
    await Promise.all([...nodes()].filter((node) => node !== self).map(ask));
    const locks = answers.flatMap((answer) => answer.locks);
    const waitedFor = new Set(locks.filter((lock) => !lock.isGranted).map(nameOf));
    const isCalm = (lock: LockRecord): number => (waitedFor.has(nameOf(lock)) ? 0 : 1);
    return {
      locks: locks.sort((a, b) => isCalm(a) - isCalm(b)).slice(0, locksMax),
      total: answers.reduce((sum, answer) => sum + answer.total, 0),
      waits: answers.flatMap((answer) => answer.waits),
      silentNodes: silentNodes.sort((a, b) => a - b),
    };
  }

  async #here(locksMax: number): Promise<NodeLocks> {
    const { locks } = this.#options;
    return { ...(await locks.locksHere(locksMax)), waits: locks.waitsHere() };
  }

  async #ask(node: NodeId, locksMax: number): Promise<NodeLocks | undefined> {
    const request = new ByteWriter(8).varint(locksMax).finish();
    try {
      const options = { timeoutMs: askTimeoutMs };
      return decodeLocks(await this.#options.calls.call(node, locksMethod, request, options));
    } catch (error) {
      if (!(error instanceof CallFailed) && !isSqlError(error)) throw error;
      return undefined;
    }
  }
}

function nameOf({ key }: LockRecord): string {
  return keyString(key);
}

function encodeLocks({ locks, total, waits }: NodeLocks): Uint8Array {
  const writer = new ByteWriter(1_024).varint(total).varint(locks.length);
  for (const { rangeId, key, strength, owner, isGranted, sinceMs, queuePlace } of locks) {
    writer.varint(rangeId).bytes(key);
    writeStrength(writer, strength);
    writeOwner(writer, owner);
    writer
      .u8(isGranted ? 1 : 0)
      .varint(sinceMs)
      .varint(queuePlace);
  }
  writer.varint(waits.length);
  for (const { waiter, key, strength, sinceMs, blockers } of waits) {
    writeOwner(writer, waiter);
    writer.bytes(key).u8(strength === undefined ? 0 : 1);
    if (strength !== undefined) writeStrength(writer, strength);
    writer.varint(sinceMs);
    writeOwners(writer, blockers);
  }
  return writer.finish();
}

function decodeLocks(payload: Uint8Array): NodeLocks {
  const reader = new ByteReader(payload);
  const total = reader.varint();
  const locks: LockRecord[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    locks.push({
      rangeId: reader.varint(),
      key: reader.bytes(),
      strength: readStrength(reader),
      owner: readOwner(reader),
      isGranted: reader.u8() === 1,
      sinceMs: reader.varint(),
      queuePlace: reader.varint(),
    });
  }
  const waits: LockWait[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    waits.push({
      waiter: readOwner(reader),
      key: reader.bytes(),
      strength: reader.u8() === 0 ? undefined : readStrength(reader),
      sinceMs: reader.varint(),
      blockers: readOwners(reader),
    });
  }
  reader.expectEnd();
  return { locks, total, waits };
}
