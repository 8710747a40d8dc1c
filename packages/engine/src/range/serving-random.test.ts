import * as fc from "fast-check";
import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { addMs, compareTimestamps, isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { key, nameOf, RangeTransactions } from "#testing/range-transactions.ts";
import { rowsOf, wholeRows } from "#testing/text-extractor.ts";
import { sampledCount } from "#testing/sampled.ts";
import type { TransactionMeta } from "./range-requests.ts";

// Transactions with intents and commits without, against a list of facts: what a range answers must be
// what the list says, and a decision, once told, must stand; also when the node crashes in between and
// forgets all that is not replicated.

interface Version {
  readonly timestamp: Timestamp;
  readonly value: string;
}

interface NaiveTransaction {
  readonly meta: TransactionMeta;
  readonly readTimestamp: Timestamp | undefined;
  /** What was asked for, by key. */
  readonly writes: Record<string, string>;
  /** Keys with an intent now, and since when. */
  readonly laid: Map<string, Timestamp>;
  latest: Timestamp | undefined;
  committedAt: Timestamp | undefined;
  /** The coordinator, or whoever pushed it after its time, has resolved it away. */
  isAborted: boolean;
  /** The range was told what became of it, and has not crashed since. */
  isKnown: boolean;
}

const names = ["a", "b", "c", "d"];

class World {
  readonly range: RangeTransactions;
  readonly random: SimRandom;
  readonly versions = new Map<string, Version[]>();
  readonly transactions: NaiveTransaction[] = [];
  readonly answers = new Map<string, number>();
  #count = 0;

  constructor(range: RangeTransactions, random: SimRandom) {
    this.range = range;
    this.random = random;
  }

  async step(): Promise<void> {
    const { random, transactions } = this;
    const transaction = transactions[random.integer(transactions.length + 1)];
    const pick = random.integer(12);
    if (transaction === undefined) this.#newTransaction();
    else if (pick < 4) await this.#prewrite(transaction);
    else if (pick < 6) await this.#end(transaction);
    else if (pick < 8) await this.#push(transaction);
    else if (pick < 10) await this.#resolve(transaction);
    else await this.#commit();
    await this.#get();
    await this.#scan();
    if (random.chance(0.1)) await this.range.cluster.time.runFor(random.between(100, 700));
    if (random.chance(0.02)) await this.#crash();
  }

  #saw(answer: string): void {
    this.answers.set(answer, (this.answers.get(answer) ?? 0) + 1);
  }

  #someKeys(): readonly string[] {
    return names.filter(() => this.random.chance(0.5));
  }

  #newTransaction(): void {
    const { random, range } = this;
    const wanted = this.#someKeys();
    const meta = range.transaction(500 + random.integer(1_500), wanted[0]);
    const writes = Object.fromEntries(
      (wanted.length === 0 ? ["a"] : wanted).map((name) => [name, `${meta.label} ${name}`]),
    );
    this.transactions.push({
      meta,
      readTimestamp: random.chance(0.5) ? range.now() : undefined,
      writes,
      laid: new Map(),
      latest: undefined,
      committedAt: undefined,
      isAborted: false,
      isKnown: false,
    });
  }

  #holderOf(name: string): NaiveTransaction | undefined {
    return this.transactions.find(({ laid }) => laid.has(name));
  }

  #newest(name: string): Version | undefined {
    return this.versions.get(name)?.at(-1);
  }

  #isExpired({ meta }: NaiveTransaction): boolean {
    return !isBefore(this.range.node.hlc.latest, meta.expiration);
  }

  /** What was changed since the snapshot, by transactions whose versions stand already. */
  #isChanged(name: string, since: Timestamp | undefined): boolean {
    const newest = this.#newest(name);
    return since !== undefined && newest !== undefined && isBefore(since, newest.timestamp);
  }

  async #prewrite(transaction: NaiveTransaction): Promise<void> {
    const { meta, readTimestamp, writes, laid } = transaction;
    // A coordinator that has decided sends no more; requests that were on their way are another test.
    if (transaction.committedAt !== undefined || transaction.isAborted) return;
    const missing = Object.keys(writes).filter((name) => !laid.has(name));
    const isRepeated = laid.size > 0;
    const request = this.range.prewrite(meta, writes, { readTimestamp, isRepeated });
    const before = this.range.now();
    const answer = await this.range.send(request);
    this.#saw(answer.kind);
    if (Object.keys(writes).length === names.length) this.#noteCleared();
    const others = missing.filter((name) => this.#holderOf(name) !== undefined);
    const isChanged = missing.some((name) => this.#isChanged(name, readTimestamp));
    if (isChanged) expect(answer.kind).toBe("conflict");
    else if (others.length > 0) {
      assert(answer.kind === "intents", answer.kind);
      expect(answer.intents.map((intent) => nameOf(intent.key))).toEqual(others);
    } else if (!isBefore(before, meta.expiration)) expect(answer.kind).toBe("finished");
    else {
      assert(answer.kind === "prewritten", answer.kind);
      if (missing.length === 0) expect(answer.timestamp).toEqual(transaction.latest);
      else expect(isBefore(before, answer.timestamp)).toBe(true);
      for (const name of missing) laid.set(name, answer.timestamp);
      transaction.latest = answer.timestamp;
    }
  }

  /** Before a prewrite of many keys, the range may resolve intents whose outcome it knows. */
  #noteCleared(): void {
    for (const name of names) {
      const holder = this.#holderOf(name);
      const label = this.range.node.store.intentAt(key(name))?.transaction.label;
      if (holder?.isKnown === true && label !== holder.meta.label) this.#noteResolved(holder, name);
    }
  }

  #noteResolved({ writes, laid, committedAt: timestamp }: NaiveTransaction, name: string): void {
    const value = writes[name];
    if (!laid.delete(name) || timestamp === undefined || value === undefined) return;
    this.versions.set(name, [...(this.versions.get(name) ?? []), { timestamp, value }]);
  }

  async #end(transaction: NaiveTransaction): Promise<void> {
    const { meta, writes, laid, latest, committedAt } = transaction;
    const isReady = Object.keys(writes).every((name) => laid.has(name)) && latest !== undefined;
    if (transaction.isAborted || (committedAt === undefined && !isReady)) return;
    const timestamp = committedAt ?? addMs(latest ?? this.range.now(), this.random.integer(3));
    const answer = await this.range.send(this.range.end(meta, timestamp));
    this.#saw(answer.kind);
    if (answer.kind === "ended" && committedAt === undefined) transaction.isKnown = true;
    if (committedAt !== undefined) expect(answer).toEqual({ kind: "ended" });
    else if (this.#isExpired(transaction) && answer.kind === "expired") return;
    else {
      expect(answer).toEqual({ kind: "ended" });
      transaction.committedAt = timestamp;
    }
  }

  async #push(transaction: NaiveTransaction): Promise<void> {
    const { meta, committedAt, isAborted } = transaction;
    const answer = await this.range.send({ kind: "push", transaction: meta, waitMs: 0 });
    assert(answer.kind === "pushed", answer.kind);
    this.#saw(answer.state.kind);
    if (committedAt !== undefined) {
      expect(answer.state).toEqual({ kind: "committed", timestamp: committedAt });
    } else if (this.#isExpired(transaction)) {
      expect(answer.state).toEqual({ kind: "aborted" });
    } else if (!isAborted) {
      expect(answer.state).toEqual({ kind: "pending" });
    }
  }

  async #resolve(transaction: NaiveTransaction): Promise<void> {
    const { meta, writes, committedAt } = transaction;
    const isOver = committedAt !== undefined || this.#isExpired(transaction);
    if (!isOver && !this.random.chance(0.3)) return;
    const timestamp = committedAt;
    if (timestamp === undefined) transaction.isAborted = true;
    const isWhole = this.random.chance(0.3);
    const resolved = Object.keys(writes).filter(() => isWhole || this.random.chance(0.7));
    const spans = isWhole
      ? [{ start: key("a"), end: key("z") }]
      : resolved.map((name) => ({ start: key(name), end: key(`${name}\0`) }));
    const answer = await this.range.send({
      kind: "resolve",
      transactionId: meta.id,
      outcome: timestamp === undefined ? { kind: "aborted" } : { kind: "committed", timestamp },
      spans,
    });
    // Without spans the range is only told.
    expect(answer).toEqual(
      spans.length === 0 ? { kind: "finished" } : { kind: "resolved", rest: [] },
    );
    transaction.isKnown = true;
    for (const name of resolved) this.#noteResolved(transaction, name);
  }

  async #commit(): Promise<void> {
    const keys = this.#someKeys();
    if (keys.length === 0) return;
    const value = `commit ${++this.#count}`;
    const readTimestamp = this.random.chance(0.5) ? this.#pastMoment() : undefined;
    const writes = Object.fromEntries(keys.map((name) => [name, value]));
    const answer = await this.range.send(this.range.commit(writes, { readTimestamp }));
    this.#saw(answer.kind);
    const held = keys.filter((name) => this.#holderOf(name) !== undefined);
    if (keys.some((name) => this.#isChanged(name, readTimestamp))) {
      expect(answer.kind).toBe("conflict");
    } else if (held.length > 0) {
      expect(answer.kind).toBe("intents");
    } else {
      assert(answer.kind === "committed", answer.kind);
      const { timestamp } = answer;
      for (const name of keys) {
        const newest = this.#newest(name);
        expect(newest === undefined || isBefore(newest.timestamp, timestamp)).toBe(true);
        this.versions.set(name, [...(this.versions.get(name) ?? []), { timestamp, value }]);
      }
    }
  }

  #pastMoment(): Timestamp {
    const now = this.range.now();
    const all = [...this.versions.values()].flat().map(({ timestamp }) => timestamp);
    for (const { laid } of this.transactions) all.push(...laid.values());
    const picked = all[this.random.integer(all.length + 1)];
    return picked === undefined || isBefore(now, picked) ? now : picked;
  }

  async #get(): Promise<void> {
    const name = names[this.random.integer(names.length)] ?? "a";
    const timestamp = this.#pastMoment();
    const answer = await this.range.send(this.range.get(name, timestamp));
    const seen = this.#seenAt(name, timestamp);
    if (seen === "undecided") {
      assert(answer.kind === "intents", answer.kind);
      expect(answer.intents.map(({ transaction }) => transaction.label)).toEqual([
        this.#holderOf(name)?.meta.label,
      ]);
      return;
    }
    assert(answer.kind === "values", answer.kind);
    const [value] = answer.values;
    expect(value === undefined ? undefined : Buffer.from(value).toString()).toBe(seen?.value);
  }

  /** What the list says that a reader finds; `undecided` when it has to ask for that. */
  #seenAt(name: string, timestamp: Timestamp): Version | "undecided" | undefined {
    const holder = this.#holderOf(name);
    const since = holder?.laid.get(name);
    if (holder !== undefined && since !== undefined && !isBefore(timestamp, since)) {
      if (!holder.isKnown) return "undecided";
      const { committedAt, writes } = holder;
      if (committedAt !== undefined && !isBefore(timestamp, committedAt)) {
        this.#saw("read through an intent");
        return { timestamp: committedAt, value: writes[name] ?? "" };
      }
    }
    return this.versions
      .get(name)
      ?.findLast((each) => compareTimestamps(each.timestamp, timestamp) <= 0);
  }

  /** All rows, in chunks of any size, up to the first that is undecided. */
  async #scan(): Promise<void> {
    const { random } = this;
    const timestamp = this.#pastMoment();
    const reverse = random.chance(0.5);
    const expected: string[] = [];
    const inOrder = reverse ? names.toReversed() : names;
    let isWhole = true;
    for (const name of inOrder) {
      const seen = this.#seenAt(name, timestamp);
      isWhole = seen !== "undecided";
      if (seen === "undecided") break;
      if (seen !== undefined) expected.push(`${name} = ${seen.value}`);
    }
    const found: string[] = [];
    let left: Span | undefined = { start: key("a"), end: key("z") };
    while (left !== undefined) {
      const answer = await this.range.send({
        kind: "scan",
        span: left,
        rowsMax: random.integer(4),
        bytesMax: 1 + random.integer(100),
        reverse,
        timestamp,
        uncertaintyLimit: timestamp,
        extractor: random.chance(0.5) ? wholeRows : undefined,
      });
      if (answer.kind === "intents") {
        expect(isWhole).toBe(false);
        // What lies before it may have been left out of the answer, and comes with the next one.
        expect(expected.slice(0, found.length)).toEqual(found);
        return;
      }
      assert(answer.kind === "rows", answer.kind);
      for (const row of rowsOf(answer)) {
        found.push(`${nameOf(row.key)} = ${Buffer.from(row.value).toString()}`);
      }
      left = answer.rest;
    }
    expect(found).toEqual(expected);
    expect(isWhole).toBe(true);
  }

  async #crash(): Promise<void> {
    const { cluster } = this.range;
    cluster.crash(1);
    await cluster.start(1);
    const isUp = () => cluster.leaseholder(1) === 1;
    expect(await cluster.time.runUntil(isUp, 10_000)).toBe(true);
    for (const transaction of this.transactions) transaction.isKnown = false;
    this.#saw("crash");
  }
}

test("a range answers as a list of facts would, and stands by its decisions", async () => {
  const answers = new Map<string, number>();
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 2 ** 31 }), async (seed) => {
      const world = new World(await RangeTransactions.start(seed), new SimRandom(seed));
      for (let step = 0; step < 100; step++) await world.step();
      for (const [kind, count] of world.answers) {
        answers.set(kind, (answers.get(kind) ?? 0) + count);
      }
    }),
    { numRuns: sampledCount(30) },
  );
  for (const kind of [
    ["prewritten", "conflict", "intents", "finished", "committed", "crash"],
    ["ended", "expired", "pending", "aborted", "read through an intent"],
  ].flat()) {
    expect(answers.get(kind) ?? 0, kind).toBeGreaterThan(0);
  }
}, 60_000);
