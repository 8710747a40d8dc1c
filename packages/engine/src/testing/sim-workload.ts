import { isSqlError } from "#base/errors.ts";
import { addMs, showTimestamp } from "#base/hlc.ts";
import { wholeSpan } from "#base/keys.ts";
import type { KvTransaction, ScanChunk } from "#kv/api.ts";
import type { LockedKeys, LockOptions } from "#kv/lock-options.ts";
import type { SimRandom } from "#runtime/sim/sim-random.ts";
import type { KeyName, OutcomeRecord, TransactionRecord, Value } from "./kv-history.ts";
import type { SimCluster, SimNode } from "./sim-cluster.ts";
import { Recorder } from "./sim-recorder.ts";
import { openSimSpill, type SimSpill } from "./sim-spill.ts";
import { decodeKey, encodeKey, workloadTable } from "./sim-store-history.ts";
import type { SimTrace } from "./sim-trace.ts";
import { rowsOf, wholeRows } from "./text-extractor.ts";

export interface WorkloadOptions {
  readonly clients: number;
  readonly keys: number;
  /** Mean pause of a client between two transactions. */
  readonly pauseMs: number;
  /** Transactions of all isolation levels that lock keys; else serializable ones without locks. */
  readonly locks: boolean;
  /** How many transactions write ahead of their end, as a fraction; those take longer. */
  readonly aheadShare: number;
  /** How often a client sends several updates of the hottest keys at once, as a fraction. It takes `locks`. */
  readonly burstShare?: number;
  /** How many transactions move their writes to files, and so commit as very large ones do, as a fraction. */
  readonly spillShare?: number;
  /** How many transactions begin by reading several keys and changing most of them, as a fraction. */
  readonly wideShare?: number;
  /** How many transactions begin with a guess, where their node has one, as a fraction. */
  readonly guessShare?: number;
}

/** A node that took this long over one step, with nothing wrong with it, has hung. */
const stepMsMax = 60_000;

const isolations = ["serializable", "repeatableRead", "readCommitted"] as const;
/** Of the steps of a transaction: those before it read. */
const firstWriteKind = 5;
const strengths = ["keyShare", "share", "noKeyUpdate", "update"] as const;
const asUpdate = { strength: "noKeyUpdate", conflict: "wait", timeoutMs: 2_000 } as const;

/** Thrown to a client whose node died: it never hears of its request again. */
class NodeDied extends Error {
  override readonly name = "NodeDied";
}

/** Thrown to a client that waited too long. */
class Hung extends Error {
  override readonly name = "Hung";
}

/**
 * Clients that run random transactions on random nodes and write down what they see. Few keys, so that they
 * meet; every value is written once.
 */
export class SimWorkload {
  readonly transactions: TransactionRecord[] = [];
  /** What a client saw that no database should do, beside what the history will tell. */
  readonly complaints: string[] = [];
  readonly #cluster: SimCluster;
  readonly #random: SimRandom;
  readonly #trace: SimTrace;
  readonly #options: WorkloadOptions;
  readonly #waiting = new Map<number, Set<(error: Error) => void>>();
  #spill: Promise<SimSpill> | undefined;
  #lastNumber = 0;
  #isStopping = false;
  #isHurrying = false;
  #running = 0;

  constructor(cluster: SimCluster, random: SimRandom, trace: SimTrace, options: WorkloadOptions) {
    this.#cluster = cluster;
    this.#random = random;
    this.#trace = trace;
    this.#options = options;
  }

  start(): void {
    for (let client = 1; client <= this.#options.clients; client++) {
      const random = this.#random.fork(`client${client}`);
      this.#running++;
      void this.#runClient(random).finally(() => {
        this.#running--;
      });
    }
  }

  /**
   * From now on no transaction keeps others waiting for long: whoever waits does so for the cluster. So clients take
   * no more locks, and write nothing ahead. On a few keys, those who wait for each other's locks and intents can fill
   * seconds, and a write that asks after the cluster would queue behind them.
   */
  hurry(): void {
    this.#isHurrying = true;
  }

  /** Each client finishes what it is at. */
  stop(): void {
    this.#isStopping = true;
  }

  get isIdle(): boolean {
    return this.#running === 0;
  }

  /** Whoever waits for this node waits no longer. */
  nodeDied(nodeId: number): void {
    for (const reject of this.#waiting.get(nodeId) ?? []) reject(new NodeDied());
    this.#waiting.delete(nodeId);
  }

  /** One write on one node; true when it is acknowledged. For asking whether the cluster is back at work. */
  async tryWrite(node: SimNode, key: KeyName): Promise<boolean> {
    const number = ++this.#lastNumber;
    const record = new Recorder(number, node.nodeId, this.#cluster.time.nowMs);
    let transaction: KvTransaction | undefined;
    try {
      transaction = node.running.kv.begin();
      const value = `v${number}.0`;
      transaction.put(encodeKey(key), Buffer.from(value));
      record.writes.set(key, value);
      const outcome = await this.#wait(node, transaction.commit());
      this.#finish(record, transaction, outcomeOf(outcome));
      return true;
    } catch (error) {
      this.#finish(record, transaction, this.#outcomeOfError(error, record, true));
      return false;
    }
  }

  async #runClient(random: SimRandom): Promise<void> {
    const { time } = this.#cluster;
    const pause = () =>
      new Promise<void>((resolve) => {
        time.schedule(random.between(0, 2 * this.#options.pauseMs), resolve);
      });
    for (;;) {
      await pause();
      if (this.#isStopping) return;
      const { upNodes } = this.#cluster;
      if (upNodes.length === 0) continue;
      const node = random.pick(upNodes);
      const { burstShare = 0 } = this.#options;
      if (burstShare > 0 && random.chance(burstShare)) await this.#runBurst(node, random);
      else if (random.chance(0.08)) await this.#readThePast(node, random);
      else await this.#runTransaction(node, random);
    }
  }

  /** Where the node holds the lease, these build on each other's pending commits. */
  async #runBurst(node: SimNode, random: SimRandom): Promise<void> {
    await Promise.all(Array.from({ length: 4 }, () => this.#runTransaction(node, random, true)));
  }

  /** Any replica may answer; what it says must be what the history says. */
  async #readThePast(node: SimNode, random: SimRandom): Promise<void> {
    const record = new Recorder(++this.#lastNumber, node.nodeId, this.#cluster.time.nowMs);
    let transaction: KvTransaction | undefined;
    try {
      const asOf = addMs(node.running.kv.now(), -1 - random.integer(8_000));
      transaction = node.running.kv.begin({ asOf });
      for (let steps = 1 + random.integer(4); steps > 0; steps--) {
        if (random.chance(0.3)) await this.#scan(node, transaction, record, random);
        else {
          const key = this.#pickKey(random);
          const value = textOf(await this.#wait(node, transaction.get(encodeKey(key))));
          record.reads.push({ kind: "get", key, value, own: record.own() });
        }
      }
      this.#finish(record, transaction, outcomeOf(await transaction.commit()), true);
    } catch (error) {
      this.#finish(record, transaction, this.#outcomeOfError(error, record, false), true);
    }
  }

  async #runTransaction(node: SimNode, random: SimRandom, isInBurst = false): Promise<void> {
    const record = new Recorder(++this.#lastNumber, node.nodeId, this.#cluster.time.nowMs);
    let transaction: KvTransaction | undefined;
    let isCommitting = false;
    try {
      const { locks, aheadShare, wideShare = 0, spillShare = 0 } = this.#options;
      const writesAhead = !isInBurst && aheadShare > 0 && random.chance(aheadShare);
      if (locks) record.isolation = random.pick(isolations);
      const { isolation, number } = record;
      const { kv } = node.running;
      const spills = !writesAhead && spillShare > 0 && random.chance(spillShare);
      const files = spills ? (this.#spill ??= openSimSpill(this.#cluster.time)) : undefined;
      const spill = files && {
        spill: (await this.#wait(node, files)).space,
        writeMemoryBytesMax: 1,
      };
      const options = { label: `transaction ${number}`, isolation, ...spill };
      transaction = kv.begin(options);
      const { guessShare = 0 } = this.#options;
      if (guessShare > 0 && random.chance(guessShare))
        record.guess(transaction, this.#pickKey(random), random.chance(0.8));
      const polling = number % 3 === 0 ? transaction.endUncertainty() : undefined;
      if (polling !== undefined) await this.#wait(node, polling);
      const isWide = wideShare > 0 && random.chance(wideShare);
      const firstKeys = new Set<KeyName>(isInBurst ? ["k00"] : []);
      for (let count = isWide ? 3 + random.integer(3) : 0; count > 0; count--)
        firstKeys.add(this.#pickKey(random));
      for (const key of this.#isHurrying ? [] : [...firstKeys].sort()) {
        if (locks)
          await this.#lockKeys(node, transaction, record, {
            names: [key],
            options: asUpdate,
            random,
          });
        else {
          const own = record.own();
          const value = textOf(await this.#wait(node, transaction.get(encodeKey(key))));
          record.reads.push({ kind: "get", key, value, own });
          if (random.chance(0.6)) transaction.put(encodeKey(key), record.nextValue(key));
        }
      }
      const isShort = isInBurst || isWide;
      for (let steps = isShort ? random.integer(2) : 1 + random.integer(4); steps > 0; steps--) {
        if (isolation === "readCommitted" && random.chance(0.7)) {
          record.endStatement(transaction);
          transaction.beginStatement();
        }
        const mayLock = locks && record.ahead.size === 0 && !this.#isHurrying;
        if (mayLock && random.chance(0.02)) {
          const timeoutMs = random.pick([300, 2_000]);
          const hasLocked = await this.#wait(
            node,
            transaction.lockTable(workloadTable, { timeoutMs: timeoutMs }),
          );
          if (!hasLocked) {
            record.endStatement(transaction);
            transaction.beginStatement();
          }
        }
        if (mayLock && random.chance(0.4)) await this.#lock(node, transaction, record, random);
        else await this.#step(node, transaction, record, random);
        const spilling = this.#isHurrying ? undefined : transaction.makeRoom();
        if (spilling !== undefined) await this.#wait(node, spilling);
        if (!writesAhead || this.#isHurrying || !random.chance(0.6)) continue;
        const key = await this.#writeAhead(node, transaction, record, random);
        if (key === undefined) continue;
        record.endStatement(transaction);
        transaction.rollback();
        this.#finish(record, transaction, { kind: "keyExists", key });
        return;
      }
      record.endStatement(transaction);
      if (random.chance(0.05)) {
        transaction.rollback();
        this.#finish(record, transaction, { kind: "notCommitted" });
        return;
      }
      // A commit without writes checks nothing.
      if (transaction.writeCount === 0)
        await this.#wait(node, Promise.resolve(transaction.settle()));
      isCommitting = true;
      // Writes in files that fit into memory after all go as one request.
      if (spills && number % 2 === 0) options.writeMemoryBytesMax = Infinity;
      const outcome = await this.#wait(node, transaction.commit());
      this.#finish(record, transaction, outcomeOf(outcome));
    } catch (error) {
      this.#finish(record, transaction, this.#outcomeOfError(error, record, isCommitting));
      // A node that died has nothing to do with it any more.
      if (!(error instanceof NodeDied)) transaction?.rollback();
    }
  }

  /** Returns the key that was there. Others have time to meet what was written. */
  async #writeAhead(
    node: SimNode,
    transaction: KvTransaction,
    record: Recorder,
    random: SimRandom,
  ): Promise<KeyName | undefined> {
    const written = await this.#wait(node, transaction.writeAhead(wholeSpan));
    if (written.kind === "keyExists") return decodeKey(written.key);
    for (const key of record.writes.keys()) record.ahead.add(key);
    const drawnMs = random.pick([0, 0, 0, 30, 30, 300, 300, 900, 900, 2_500]);
    const pauseMs = this.#isHurrying ? Math.min(drawnMs, 30) : drawnMs;
    const pause = new Promise<void>((resolve) => {
      this.#cluster.time.schedule(pauseMs, resolve);
    });
    await this.#wait(node, pause);
    return undefined;
  }

  async #step(
    node: SimNode,
    transaction: KvTransaction,
    record: Recorder,
    random: SimRandom,
  ): Promise<void> {
    const key = this.#pickKey(random);
    const kind = random.integer(10);
    // What is written ahead is not to be written again.
    if (kind >= firstWriteKind && record.ahead.has(key)) return;
    switch (kind) {
      case 0:
      case 1:
      case 2: {
        const own = record.own();
        const value = await this.#wait(node, transaction.get(encodeKey(key)));
        record.reads.push({ kind: "get", key, value: textOf(value), own });
        break;
      }
      case 3: {
        const own = record.own();
        const names = [...new Set([key, this.#pickKey(random), this.#pickKey(random)])];
        const values = await this.#wait(node, transaction.getMany(names.map(encodeKey)));
        names.forEach((name, at) => {
          record.reads.push({ kind: "get", key: name, value: textOf(values[at]), own });
        });
        break;
      }
      case 4:
        await this.#scan(node, transaction, record, random);
        break;
      case 5:
        transaction.remove(encodeKey(key));
        record.write(key, undefined);
        break;
      case 6:
        if (record.writes.has(key)) break;
        record.inserts.add(key);
        transaction.insert(encodeKey(key), record.nextValue(key));
        break;
      case 7: {
        const savepoint = transaction.savepoint();
        const before = new Map(record.writes);
        const insertsBefore = new Set(record.inserts);
        transaction.put(encodeKey(key), record.nextValue(key));
        if (random.chance(0.5)) {
          transaction.rollbackTo(savepoint);
          record.writes = before;
          record.inserts = insertsBefore;
        }
        break;
      }
      default:
        transaction.put(encodeKey(key), record.nextValue(key));
        break;
    }
  }

  /** Locks some keys, and mostly writes one of them. */
  async #lock(
    node: SimNode,
    transaction: KvTransaction,
    record: Recorder,
    random: SimRandom,
  ): Promise<void> {
    const names = [...new Set([this.#pickKey(random), this.#pickKey(random)])];
    const options: LockOptions = {
      strength: random.pick(strengths),
      conflict: random.pick(["wait", "wait", "wait", "skip", "fail"] as const),
      timeoutMs: random.pick([0, 0, 300, 2_000]),
    };
    await this.#lockKeys(node, transaction, record, { names, options, random });
    if (options.strength !== "update" || options.timeoutMs > 0) return;
    // SELECT … FOR UPDATE, and then the UPDATE.
    record.endStatement(transaction);
    transaction.beginStatement();
    const update = { strength: "noKeyUpdate", conflict: "wait", timeoutMs: 0 } as const;
    await this.#lockKeys(node, transaction, record, {
      names: names.slice(-1),
      options: update,
      random,
    });
  }

  async #lockKeys(
    node: SimNode,
    transaction: KvTransaction,
    record: Recorder,
    {
      names,
      options: wanted,
      random,
    }: {
      readonly names: readonly KeyName[];
      readonly options: LockOptions;
      readonly random: SimRandom;
    },
  ): Promise<void> {
    const { strength, conflict } = wanted;
    // As an UPDATE of one row does.
    const takesPending = names.length === 1 && strength === "noKeyUpdate" && conflict === "wait";
    const isUpdateOfHeld = takesPending && names.some((name) => record.locked.has(name));
    const options = { ...wanted, takesPending };
    const keys = names.map(encodeKey);
    for (let runs = 1; ; runs++) {
      const own = record.own();
      const { values, skipped, isStale } =
        (options.timeoutMs === 0 ? lockEachNow(transaction, keys, options) : undefined) ??
        (await this.#wait(node, transaction.lock(keys, options)));
      if (isStale) {
        if (record.isolation !== "readCommitted") this.complaints.push("a stale snapshot was kept");
        record.endStatement(transaction);
        transaction.beginStatement();
        // Others may go on changing what is not locked yet; once all is, nothing can be stale.
        if (runs > names.length) this.complaints.push(`a statement was stale ${runs} times`);
        continue;
      }
      for (const [at, key] of names.entries()) {
        if (skipped.has(at)) continue;
        const value = textOf(values[at]);
        record.reads.push({ kind: "get", key, value, own, mayBePending: takesPending });
        record.lock(key, strength, transaction);
      }
      const [first] = names.filter((_, at) => !skipped.has(at));
      // What an UPDATE takes from an earlier lock of its own is checked by the commit of its write.
      if (
        first !== undefined &&
        strength !== "keyShare" &&
        (random.chance(0.7) || isUpdateOfHeld)
      ) {
        transaction.put(encodeKey(first), record.nextValue(first));
      }
      return;
    }
  }

  async #scan(
    node: SimNode,
    transaction: KvTransaction,
    record: Recorder,
    random: SimRandom,
  ): Promise<void> {
    const own = record.own();
    const [start = "", end = ""] = [this.#pickKey(random), this.#pickKey(random)].sort();
    if (start === end) return;
    const reverse = random.chance(0.4);
    const span = { start: encodeKey(start), end: encodeKey(end) };
    const rowsMax = random.chance(0.5) ? 1 + random.integer(4) : 0;
    if (rowsMax === 0) await this.#wait(node, Promise.resolve(transaction.expectScans([span])));
    const isLong = random.chance(0.3);
    // The tasks of long scans give up if the first key is there.
    const task = reverse ? undefined : () => (isLong ? span.start.slice(-1) : new Uint8Array(0));
    const options = {
      reverse,
      rowsMax,
      isLong,
      ...(rowsMax === 0 && random.chance(0.5) && { extractor: wholeRows, task }),
    };
    const chunk: ScanChunk = await this.#wait(node, transaction.scan(span, options));
    const rows = rowsOf(chunk);
    const { rest } = chunk;
    if (rowsMax > 0 && rows.length > rowsMax) {
      this.complaints.push(`a scan of at most ${rowsMax} rows gave ${rows.length}`);
    }
    record.reads.push({
      kind: "scan",
      start: reverse && rest !== undefined ? nameOf(rest.end, end) : start,
      end: !reverse && rest !== undefined ? nameOf(rest.start, end) : end,
      reverse,
      rows: rows.map(({ key, value }) => [decodeKey(key), textOf(value) ?? ""] as const),
      own,
    });
  }

  #pickKey(random: SimRandom): KeyName {
    // Some keys are hot.
    const limit = random.chance(0.5) ? Math.min(3, this.#options.keys) : this.#options.keys;
    return `k${String(random.integer(limit)).padStart(2, "0")}`;
  }

  /** The result, or NodeDied when the node is gone first. */
  #wait<Result>(node: SimNode, result: Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      const waiting = this.#waiting.get(node.nodeId) ?? new Set();
      this.#waiting.set(node.nodeId, waiting);
      waiting.add(reject);
      const cancel = this.#cluster.time.schedule(stepMsMax, () => {
        reject(new Hung());
      });
      const done = () => {
        waiting.delete(reject);
        cancel();
      };
      result.then(
        (value) => {
          done();
          resolve(value);
        },
        (error: unknown) => {
          done();
          reject(error instanceof Error ? error : new Error(String(error)));
        },
      );
    });
  }

  #outcomeOfError(error: unknown, record: Recorder, isCommitting: boolean): OutcomeRecord {
    if (error instanceof NodeDied) {
      return isCommitting ? { kind: "unknown" } : { kind: "notCommitted" };
    }
    if (error instanceof Hung) {
      this.complaints.push(`transaction ${record.number} on node ${record.node} hung`);
      return { kind: "unknown" };
    }
    if (!isSqlError(error)) {
      const what = error instanceof Error ? (error.stack ?? error.message) : String(error);
      this.complaints.push(`transaction ${record.number} on node ${record.node}: ${what}`);
      return { kind: "unknown" };
    }
    this.#trace.add(this.#cluster.time.nowMs, `${record.number} ${error.condition}`);
    if (error.condition === "statement_completion_unknown") {
      if (!isCommitting) this.complaints.push(`40003 outside of commit: ${error.message}`);
      return { kind: "unknown" };
    }
    if (error.condition === "internal_error") {
      this.complaints.push(`transaction ${record.number}: ${error.message}`);
    }
    return { kind: "notCommitted" };
  }

  #finish(
    record: Recorder,
    transaction: KvTransaction | undefined,
    outcome: OutcomeRecord,
    isOfThePast = false,
  ): void {
    const { nowMs } = this.#cluster.time;
    const { number, node, startedAtMs, isolation, locked, reads, writes, inserts } = record;
    const what = outcome.kind === "committed" ? showTimestamp(outcome.timestamp) : "";
    this.#trace.add(
      nowMs,
      `${number} on ${node}, ${isolation}: ${reads.length} reads, ${writes.size} writes, ${outcome.kind} ${what}`,
    );
    this.transactions.push({
      number,
      node,
      startedAtMs,
      endedAtMs: outcome.kind === "unknown" ? Infinity : nowMs,
      readTimestamp: transaction?.readTimestamp,
      isOfThePast: isOfThePast || transaction?.hasGuessed === true,
      isolation,
      locked,
      reads:
        outcome.kind === "committed" ? reads : reads.filter((read) => read.mayBePending !== true),
      writes,
      inserts,
      outcome,
    });
  }
}

function outcomeOf(outcome: Awaited<ReturnType<KvTransaction["commit"]>>): OutcomeRecord {
  return outcome.kind === "committed"
    ? { kind: "committed", timestamp: outcome.timestamp }
    : { kind: "keyExists", key: decodeKey(outcome.key) };
}

function textOf(value: Uint8Array | undefined): Value {
  return value === undefined ? undefined : Buffer.from(value).toString();
}

/** A bound of a rest as a name. A key followed by a zero byte sorts right behind its name, as it should. */
function nameOf(key: Uint8Array | undefined, otherwise: KeyName): KeyName {
  return key === undefined ? otherwise : decodeKey(key);
}

/** As statements about single rows lock. Undefined if one of the keys has to be waited for. */
function lockEachNow(
  transaction: KvTransaction,
  keys: readonly Uint8Array[],
  options: LockOptions,
): LockedKeys | undefined {
  const values: (Uint8Array | undefined)[] = [];
  for (const key of keys) {
    const locked = transaction.lockNow(key, options);
    if (locked === undefined) return undefined;
    values.push(...locked.values);
  }
  return { values, skipped: new Set(), isStale: false };
}
