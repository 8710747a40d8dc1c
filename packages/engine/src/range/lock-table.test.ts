import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { wholeSpan } from "#base/keys.ts";
import { allSteps } from "#base/steps.ts";
import type { LockOwner, LockStrength } from "./lock-owner.ts";
import { LockTable, type ListedLocks } from "./lock-table.ts";
import type { LockPlace } from "./locked-key.ts";

const key = (name: string) => Buffer.from(name);
const owner = (number: number): LockOwner => ({
  transactionId: Buffer.alloc(16, number),
  nodeId: 1,
  processId: number,
  label: "",
});
const place = (
  number: number,
  name: string,
  strength: LockStrength,
  savepoints = 0,
): LockPlace => ({ key: key(name), owner: owner(number), strength, savepoints });
const processes = (owners: readonly LockOwner[]) => owners.map(({ processId }) => processId);

function listing(table: LockTable, spans = [wholeSpan], keysMax = Infinity): ListedLocks {
  return allSteps(table.records(spans, keysMax));
}

/**
 * What PostgreSQL's documentation says in table 13.3, row by row: X where two modes conflict. The locks on a table
 * come last: all exclude each other, but for shared ones.
 */
const table133: Readonly<Record<LockStrength, string>> = {
  keyShare: "...XXX",
  share: "..XXXX",
  noKeyUpdate: ".XXXXX",
  update: "XXXXXX",
  tableShare: "XXXX.X",
  table: "XXXXXX",
};
const strengths = ["keyShare", "share", "noKeyUpdate", "update"] as const;
const allStrengths = [...strengths, "tableShare", "table"] as const;
const conflict = (a: LockStrength, b: LockStrength) => table133[a][allStrengths.indexOf(b)] === "X";

describe("a lock table", () => {
  test("lets two transactions hold a key exactly when PostgreSQL does", () => {
    for (const a of allStrengths) {
      for (const b of allStrengths) {
        const table = new LockTable();
        expect(table.acquire(place(1, "k", a), 0)).toBe(true);
        expect(table.acquire(place(2, "k", b), 0)).toBe(!conflict(a, b));
      }
    }
  });

  test("passes a pending commit's key on only to a next in line that takes pending values", () => {
    const tag = owner(1).transactionId.subarray(0, 8);
    const taker = { ...place(2, "k", "noKeyUpdate"), takesPending: true };
    const other = place(3, "k", "noKeyUpdate");
    const holderAfter = (queue: readonly LockPlace[], newcomer?: LockPlace) => {
      const table = new LockTable();
      for (const name of ["k", "l"]) table.acquire(place(1, name, "noKeyUpdate"), 0);
      for (const waiter of queue) table.wait(waiter, 0, () => undefined);
      table.passOn(tag, key("k"), 0, newcomer);
      expect(processes(table.blockersOf(place(4, "l", "update")))).toEqual([1]);
      return listing(table).records.find((each) => each.isGranted && String(each.key) === "k")
        ?.owner.processId;
    };
    expect(holderAfter([taker, other])).toBe(2);
    expect(holderAfter([other, taker])).toBe(1);
    expect(holderAfter([other], taker)).toBe(1);
    expect(holderAfter([])).toBe(1);
    expect(holderAfter([], taker)).toBeUndefined();
  });

  test("lets a transaction with nearly all keys go, and keeps what others hold or wait for", () => {
    const table = new LockTable();
    const log: string[] = [];
    for (let at = 0; at < 2_000; at++) table.acquire(place(1, `k${at}`, "share"), 0);
    table.acquire(place(1, "table", "table"), 0);
    table.acquire(place(2, "k5", "share"), 0);
    table.acquire(place(2, "other", "update"), 0);
    table.wait(place(1, "other", "update"), 0, (outcome) => log.push(`1 other ${outcome}`));
    table.wait(place(3, "k7", "update"), 0, (outcome) => log.push(`3 k7 ${outcome}`));
    table.wait(place(4, "k5", "update"), 0, (outcome) => log.push(`4 k5 ${outcome}`));
    table.release(owner(1).transactionId, 0);
    expect(log.sort()).toEqual(["1 other gone", "3 k7 granted"]);
    expect(table.hasTableLocks).toBe(false);
    const { records } = listing(table);
    expect(
      records.map((each) => `${String(each.key)} ${each.owner.processId} ${each.isGranted}`),
    ).toEqual(["k5 2 true", "k5 4 false", "k7 3 true", "other 2 true"]);
    for (const number of [2, 3, 4]) table.release(owner(number).transactionId, 0);
    expect([log.at(-1), table.count]).toEqual(["4 k5 granted", 0]);
  });

  test.each([
    ["", "9"],
    ["", "2800"],
    ["0100", "9"],
    ["1000", "1500"],
  ])("lets many keys go range by range, first from %j to %j", (from, to) => {
    const table = new LockTable();
    const granted: string[] = [];
    const names = Array.from({ length: 3_000 }, (_, at) => `${(at * 7) % 3_000}`.padStart(4, "0"));
    for (const name of names) table.acquire(place(1, name, "share"), 0);
    const awaited = ["0050", "1200", "2900"];
    for (const name of awaited) table.wait(place(2, name, "update"), 0, () => granted.push(name));
    table.acquire(place(3, "1300", "share"), 0);
    table.acquire(place(3, "1300 alone", "update"), 0);
    const keysOf = (number: number) =>
      listing(table)
        .records.filter((each) => each.owner.processId === number && each.isGranted)
        .map((each) => String(each.key))
        .sort();
    let left = names.toSorted();
    for (const [start, end] of [
      [from, to],
      [to, "9"],
      ["", from],
    ] as const) {
      table.release(owner(1).transactionId, 0, { start: key(start), end: key(end) });
      left = left.filter((name) => name < start || name >= end);
      expect(keysOf(1)).toEqual(left);
      expect(granted.toSorted()).toEqual(awaited.filter((name) => !left.includes(name)));
      expect(keysOf(3)).toEqual(["1300", "1300 alone"]);
    }
    for (const number of [2, 3]) table.release(owner(number).transactionId, 0);
    expect([table.count, table.mayBlock(owner(4).transactionId)]).toEqual([0, false]);
  });

  test("lists many keys in steps, and comes to an end while others lock and release", () => {
    const table = new LockTable();
    for (let at = 0; at < 30_000; at++) table.acquire(place(1, `k${at}`, "update"), 0);
    table.acquire(place(2, "a", "update"), 0);
    const steps = table.records([wholeSpan], 3);
    let stepCount = 0;
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) {
      table.release(owner(1).transactionId, 0, { start: key("k0"), end: key("k1") });
      table.acquire(place(1, "k0", "update"), 0);
      for (let at = 0; at < 10_000; at++)
        table.acquire(place(3, `l${stepCount} ${at}`, "share"), 0);
      stepCount++;
    }
    expect(stepCount).toBe(3);
    expect(step.value.records.map((each) => String(each.key))).toEqual(["a", "k0", "k1"]);
  });

  test("lists the first keys, those that are waited for before all others, and counts the rest", () => {
    const table = new LockTable();
    const names = Array.from({ length: 200 }, (_, at) => `k${100 + ((at * 73) % 200)}`);
    for (const name of ["a", ...names, "unwanted"]) table.acquire(place(1, name, "update"), 0);
    for (const name of ["k290", "k250"]) table.wait(place(2, name, "update"), 0, () => undefined);
    const wanted = [
      { start: key("k100"), end: key("k200") },
      { start: key("k200"), end: key("unwanted") },
    ];
    const listed = (keysMax: number) => {
      const { records, total } = listing(table, wanted, keysMax);
      return `${records.map((each) => String(each.key)).join()} of ${total}`;
    };
    expect(listed(5)).toBe("k250,k250,k290,k290,k100,k101,k102 of 202");
    expect(listed(1)).toBe("k250,k250 of 202");
    expect(listed(0)).toBe(" of 202");
    expect(table.grants(wanted, 3).map((each) => String(each.key))).toEqual([
      "k250",
      "k290",
      "k100",
    ]);
  });

  test("keeps the place of who comes back, and lets nobody past it", () => {
    const table = new LockTable();
    const log: string[] = [];
    const second = place(2, "k", "update");
    const third = place(3, "k", "update");
    table.acquire(place(1, "k", "update"), 0);
    table.wait(second, 0, (outcome) => log.push(`2 ${outcome}`));
    table.pause(second);
    table.wait(third, 0, (outcome) => log.push(`3 ${outcome}`));
    expect(processes(table.blockersOf(third))).toEqual([1]);
    table.release(owner(1).transactionId, 0);
    expect(log).toEqual([]);
    expect(table.acquire(third, 0)).toBe(false);
    expect(table.acquire(second, 0)).toBe(true);
    table.release(owner(2).transactionId, 0);
    expect(log).toEqual(["3 granted"]);
  });

  test("passes over a place that is given up", () => {
    const table = new LockTable();
    const log: string[] = [];
    const second = place(2, "k", "update");
    table.acquire(place(1, "k", "update"), 0);
    table.wait(second, 0, () => log.push("2"));
    table.wait(place(3, "k", "update"), 0, (outcome) => log.push(`3 ${outcome}`));
    const leaveEarly = table.pause(second);
    table.wait(second, 0, () => log.push("2"));
    leaveEarly(0);
    expect(listing(table).records.map((each) => each.owner.processId)).toEqual([1, 2, 3]);
    table.pause(second)(0);
    table.release(owner(1).transactionId, 0);
    expect(log).toEqual(["3 granted"]);
  });

  test("lets a holder who wants more go before those who wait for it", () => {
    const table = new LockTable();
    table.acquire(place(1, "k", "share"), 0);
    table.wait(place(2, "k", "update"), 0, () => undefined);
    expect(table.acquire(place(1, "k", "update"), 0)).toBe(true);
  });

  test("gives up what came after a savepoint: places, locks, and what made them stronger", () => {
    const table = new LockTable();
    const log: string[] = [];
    table.acquire(place(1, "a", "keyShare"), 0);
    table.acquire(place(1, "a", "share", 1), 0);
    table.acquire(place(1, "a", "update", 2), 0);
    table.acquire(place(1, "b", "update", 2), 0);
    table.acquire(place(2, "c", "update"), 0);
    table.wait(place(1, "c", "update", 2), 0, (outcome) => log.push(`1 c ${outcome}`));
    table.wait(place(2, "a", "share"), 0, (outcome) => log.push(`2 a ${outcome}`));
    table.wait(place(3, "b", "update"), 0, (outcome) => log.push(`3 b ${outcome}`));
    const elsewhere = new LockTable();
    for (const grant of table.grants([wholeSpan])) elsewhere.acquire(grant, 0);

    for (const each of [table, elsewhere]) {
      each.release(owner(1).transactionId, 0, undefined, 2);
      expect(each.acquire(place(4, "a", "noKeyUpdate"), 0)).toBe(false);
      each.release(owner(2).transactionId, 0);
      each.release(owner(1).transactionId, 0, undefined, 1);
      expect(each.acquire(place(4, "a", "noKeyUpdate"), 0)).toBe(true);
      expect(each.acquire(place(4, "a", "update"), 0)).toBe(false);
      each.release(owner(1).transactionId, 0);
      expect(each.acquire(place(4, "a", "update"), 0)).toBe(true);
    }
    expect(log.toSorted()).toEqual(["1 c gone", "2 a granted", "3 b granted"]);
  });

  test("tells commits which keys they may not write, few among many and many among few", () => {
    const value = Buffer.alloc(0);
    for (const others of [0, 50]) {
      const table = new LockTable();
      for (let other = 0; other < others; other++) {
        table.acquire(place(9, `other${other}`, "update"), 0);
      }
      table.acquire(place(1, "a", "keyShare"), 0);
      table.acquire(place(1, "b", "keyShare"), 0);
      table.acquire(place(1, "c", "share"), 0);
      const writes = [..."abcdefgh"].map((name) => {
        return { key: key(name), value: name === "b" ? undefined : value };
      });
      const blocked = (id: number) =>
        table.blockedWrites(Buffer.alloc(8, id), writes).map((each) => each.toString());
      expect(blocked(2)).toEqual(["b", "c"]);
      expect(blocked(1)).toEqual([]);
    }
  });

  test("changes one of the keys that were locked together, and leaves the others as they are", () => {
    const table = new LockTable();
    const together = place(1, "", "share");
    for (const name of "abcde") table.acquire({ ...together, key: key(name) }, 0);
    table.acquire({ ...together, key: key("f"), savepoints: 1 }, 0);
    table.acquire({ ...together, key: key("g"), savepoints: 1, strength: "keyShare" }, 0);
    table.acquire({ ...together, key: key("a"), strength: "update", savepoints: 1 }, 0);
    table.acquire(place(2, "b", "share"), 0);
    table.wait(place(3, "c", "update"), 0, () => undefined);
    table.release(together.owner.transactionId, 0, { start: key("d"), end: key("e") });
    const listed = () =>
      listing(table).records.map((each) => `${each.key} ${each.owner.processId} ${each.strength}`);
    const staying = ["b 1 share", "b 2 share", "e 1 share"];
    const awaited = ["c 1 share", "c 3 update"];
    expect(listed()).toEqual([...awaited, "a 1 update", ...staying, "f 1 share", "g 1 keyShare"]);
    table.release(together.owner.transactionId, 0, undefined, 1);
    expect(listed()).toEqual([...awaited, "a 1 share", ...staying]);
  });

  test("is granted and not kept when there are too many", () => {
    const table = new LockTable(1);
    expect(table.acquire(place(1, "a", "update"), 0)).toBe(true);
    expect(table.acquire(place(1, "b", "update"), 0)).toBe(true);
    expect(table.acquire(place(2, "b", "update"), 0)).toBe(true);
    expect(table.acquire(place(2, "a", "update"), 0)).toBe(false);
  });

  test("forgets a span with all who wait there", () => {
    const table = new LockTable();
    const log: string[] = [];
    for (const name of ["a", "b"]) {
      table.acquire(place(1, name, "update"), 0);
      table.wait(place(2, name, "update"), 0, (outcome) => log.push(`${name} ${outcome}`));
    }
    table.forget({ start: key("b"), end: undefined });
    expect(log).toEqual(["b gone"]);
    table.release(owner(1).transactionId, 0);
    table.release(owner(2).transactionId, 0);
    expect(log).toEqual(["b gone", "a granted"]);
    expect(table.count).toBe(0);
  });
});

/** One list of requests in the order of arrival; what is granted follows from it by looking at all of them. */
class NaiveLocks {
  readonly requests: { id: number; name: string; strength: LockStrength; isHeld: boolean }[] = [];

  settle(): void {
    for (const [at, request] of this.requests.entries()) {
      if (request.isHeld) continue;
      const isHolder = this.requests.some(
        ({ id, name, isHeld }) => isHeld && id === request.id && name === request.name,
      );
      request.isHeld = !this.requests.some(
        (other, place) =>
          other.id !== request.id &&
          other.name === request.name &&
          conflict(other.strength, request.strength) &&
          (other.isHeld || (place < at && !isHolder)),
      );
    }
  }
}

test("grants what a naive twin grants, in the same order, and everybody in the end", async () => {
  const id = fc.integer({ min: 1, max: 5 });
  const step = fc.oneof(
    {
      weight: 3,
      arbitrary: fc.tuple(id, fc.constantFrom("a", "b"), fc.constantFrom(...strengths)),
    },
    { weight: 1, arbitrary: fc.tuple(id) },
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const table = new LockTable();
      const twin = new NaiveLocks();
      const held = new Set<string>();
      const waiting = new Set<number>();
      const end = (transaction: number) => {
        table.release(owner(transaction).transactionId, 0);
        waiting.delete(transaction);
        for (const name of [...held]) if (name.startsWith(`${transaction} `)) held.delete(name);
        twin.requests.splice(
          0,
          twin.requests.length,
          ...twin.requests.filter((request) => request.id !== transaction),
        );
        twin.settle();
      };
      const compare = () => {
        const expected = twin.requests.filter(({ isHeld }) => isHeld);
        expect(held).toEqual(
          new Set(expected.map((each) => `${each.id} ${each.name} ${each.strength}`)),
        );
        for (const a of expected) {
          for (const b of expected) {
            const isConflict =
              a.id !== b.id && a.name === b.name && conflict(a.strength, b.strength);
            expect(isConflict).toBe(false);
          }
        }
      };
      for (const [transaction, name, strength] of steps) {
        // A transaction waits for one thing at a time.
        if (name === undefined || strength === undefined) end(transaction);
        else if (!waiting.has(transaction)) {
          const wanted = `${transaction} ${name} ${strength}`;
          twin.requests.push({ id: transaction, name, strength, isHeld: false });
          twin.settle();
          if (table.acquire(place(transaction, name, strength), 0)) held.add(wanted);
          else {
            waiting.add(transaction);
            table.wait(place(transaction, name, strength), 0, (outcome) => {
              if (outcome === "gone") return;
              waiting.delete(transaction);
              held.add(wanted);
            });
          }
        }
        compare();
      }
      // Whoever is in the way of a waiter is alive; when all who hold something are over, all were served.
      for (let round = 0; round < 6 && waiting.size > 0; round++) {
        const holder = [1, 2, 3, 4, 5].find((each) => !waiting.has(each) && held.size > 0);
        end(holder ?? [...waiting][0] ?? 1);
        compare();
      }
      for (let transaction = 1; transaction <= 5; transaction++) end(transaction);
      expect(table.count).toBe(0);
      expect(listing(table)).toEqual({ records: [], total: 0 });
    }),
    { numRuns: 200 },
  );
});

test("names blockers that lead to the same holders as the whole queue does, and never back", async () => {
  const requests = fc.array(fc.constantFrom(...allStrengths), { maxLength: 12 });
  await fc.assert(
    fc.property(requests, (wanted) => {
      const table = new LockTable();
      const places = wanted.map((strength, at) => place(at, "k", strength));
      const held = places.filter((each) => {
        const isGranted = table.acquire(each, 0);
        if (!isGranted) table.wait(each, 0, () => undefined);
        return isGranted;
      });
      const named = (one: LockPlace) =>
        processes(table.blockersOf(one)).flatMap((id) => places[id] ?? []);
      const all = (one: LockPlace) =>
        places.filter(
          (other, at) =>
            (held.includes(other) || at < places.indexOf(one)) &&
            conflict(one.strength, other.strength),
        );
      const holdersBy = (blockers: typeof all, one: LockPlace): readonly LockPlace[] =>
        held.includes(one) ? [one] : blockers(one).flatMap((each) => holdersBy(blockers, each));
      for (const waiter of places.filter((each) => !held.includes(each))) {
        expect(all(waiter)).toEqual(expect.arrayContaining(named(waiter)));
        expect(new Set(holdersBy(named, waiter))).toEqual(new Set(holdersBy(all, waiter)));
      }
    }),
    { numRuns: 500 },
  );
});
