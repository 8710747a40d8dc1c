import { describe, expect, test, vi } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { Isolation } from "./api.ts";
import type { LockOptions } from "./lock-options.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
const forUpdate: LockOptions = { strength: "update", conflict: "wait", timeoutMs: 0 };
const forReference = { strength: "keyShare", onlyExistence: true } as const;

/** A transaction on node 2. Node 1 has the lease of the keys a and b, which are "1". */
async function open(isolation: Isolation) {
  const cluster = new SimCluster(1);
  const { time } = cluster;
  await cluster.bootstrap(3);
  const write = (name: string, value: string | undefined) => {
    const other = cluster.kv(1).begin();
    if (value === undefined) other.remove(key(name));
    else other.put(key(name), Buffer.from(value));
    return time.run(other.commit());
  };
  for (const name of "ab") await write(name, "1");
  const transaction = cluster.kv(2).begin({ isolation });
  const lock = (name: string, options: Partial<LockOptions> = {}) =>
    time.run(transaction.lock([key(name)], { ...forUpdate, ...options }));
  /** As the next UPDATE would. Undefined: it would ask the leaseholder. */
  const lockAgain = (name: string, options: Partial<LockOptions> = {}) => {
    transaction.beginStatement();
    const locked = transaction.lockNow(key(name), { ...forUpdate, takesPending: true, ...options });
    return locked?.values.map((value) => value && Buffer.from(value).toString());
  };
  const loseLocks = async () => {
    const transactionId = Buffer.from(transaction.id, "hex");
    const spans = [{ start: key("a"), end: key("z") }];
    const request = { kind: "unlock", transactionId, spans, savepoints: 0 } as const;
    await cluster.node(1).running.stores.execute(1, request);
  };
  const requests = vi.spyOn(cluster.node(1).running.stores, "execute");
  const lockCount = () => requests.mock.calls.filter(([, { kind }]) => kind === "lock").length;
  return { time, transaction, write, lock, lockAgain, loseLocks, lockCount };
}

describe.for<Isolation>(["serializable", "repeatableRead", "readCommitted"])(
  "under %s, a lock from another node",
  (isolation) => {
    test("is not asked for again, unless it is too weak or too old", async () => {
      const { time, transaction, lock, lockAgain } = await open(isolation);
      await lock("a", { strength: "noKeyUpdate" });
      expect(lockAgain("a", { strength: "noKeyUpdate" })).toEqual(["1"]);
      expect(lockAgain("a")).toBeUndefined();
      expect(lockAgain("b")).toBeUndefined();
      transaction.put(key("a"), Buffer.from("2"));
      expect(lockAgain("a", { strength: "share" })).toEqual(["2"]);
      await time.runFor(1_100);
      expect(lockAgain("a", { strength: "share" })).toBeUndefined();
    });

    test("keeps its value also where the client that asked for it had no use for that", async () => {
      const { time, transaction, lock, lockAgain } = await open(isolation);
      await time.run(transaction.get(key("a")));
      await lock("a", { isWithoutValues: true, mustLast: true });
      expect(lockAgain("a")).toEqual(["1"]);
    });

    test("for a reference tells only that its key is still there", async () => {
      const { lock, lockAgain } = await open(isolation);
      for (const name of "ax") await lock(name, forReference);
      expect(lockAgain("a", forReference)).toHaveLength(1);
      expect(lockAgain("a", { strength: "keyShare" })).toBeUndefined();
      expect(lockAgain("x", forReference)).toBeUndefined();
    });

    test("goes with its savepoint", async () => {
      const { transaction, lock, lockAgain } = await open(isolation);
      const savepoint = transaction.savepoint();
      await lock("a");
      transaction.rollbackTo(savepoint);
      expect(lockAgain("a")).toBeUndefined();
    });

    test.for(["a lock", "a look"])(
      "from %s of keys that were read is not asked for again, and loses no update if it is lost",
      async (how) => {
        const { time, transaction, write, loseLocks, lockCount } = await open(isolation);
        const keys = [key("a"), key("b")];
        const known = { ...forUpdate, isWithoutValues: true };
        await time.run(transaction.getMany(keys));
        if (how === "a look") {
          await time.run(
            transaction.findHeld(keys, { ...forUpdate, skipsChanged: true, count: 2 }),
          );
        }
        await time.run(transaction.lock(keys, { ...known, mustLast: how === "a lock" }));
        // There a look passes no changed key, so it does not tell that there is none.
        const isAskedAgain = how === "a look" && isolation === "repeatableRead";
        expect(lockCount()).toBe(isAskedAgain ? 2 : 1);
        await loseLocks();
        await write("b", "9");
        await time.runFor(5);
        if (isAskedAgain) return;
        transaction.beginStatement();
        await time.run(transaction.getMany(keys));
        await time.run(transaction.lock(keys, known));
        expect(lockCount()).toBe(1);
        transaction.put(key("b"), Buffer.from("2"));
        await expect(time.run(transaction.commit())).rejects.toMatchObject({ code: "40001" });
      },
    );

    test.for([
      { what: "an update", value: "9", options: {}, written: "a" },
      { what: "a parent", value: undefined, options: forReference, written: "b" },
    ])("that is lost does not lose $what", async ({ value, options, written }) => {
      const { time, transaction, write, lock, lockAgain, loseLocks } = await open(isolation);
      await lock("a");
      await loseLocks();
      await write("a", value);
      await time.runFor(5);
      expect(lockAgain("a", options)).toEqual(["1"]);
      transaction.put(key(written), Buffer.from("2"));
      await expect(time.run(transaction.commit())).rejects.toMatchObject({ code: "40001" });
    });
  },
);

test("a later snapshot asks again for a value that its client would see", async () => {
  const { lock, lockAgain } = await open("readCommitted");
  for (const name of "ax") await lock(name);
  expect(lockAgain("a", { takesPending: false })).toBeUndefined();
  expect(lockAgain("x")).toBeUndefined();
});
