import { expect, test } from "vitest";
import { isDiskFull } from "#storage/room.ts";
import { RangeTransactions } from "#testing/range-transactions.ts";

const options = { segmentBytes: 64 * 1024, knobs: { diskReserveBytes: 2 ** 20 } };

function leave(range: RangeTransactions, nodeId: number, freeBytes: number): void {
  const { disk } = range.cluster.node(nodeId);
  disk.setCapacity(disk.usedBytes + freeBytes);
}

test.each([
  { kind: "commit", bytes: 200_000, count: 1 },
  { kind: "commit", bytes: 10_000, count: 30 },
  { kind: "prewrite", bytes: 10_000, count: 30 },
])(
  "$count × $kind of $bytes bytes on a disk that has just filled: refused, and reads go on",
  async ({ kind, bytes, count }) => {
    const range = await RangeTransactions.start(1, options);
    const write = (name: string) => {
      const writes = { [name]: "x".repeat(bytes) };
      return kind === "commit" ? range.commit(writes) : range.prewrite(range.transaction(), writes);
    };
    leave(range, 1, 0);
    const refused: string[] = [];
    const begun = Array.from({ length: count }, (_, at) => {
      const { answer, isDone } = range.begin(write(`k${at}`));
      answer.catch((error: unknown) => isDiskFull(error) && refused.push(`k${at}`));
      return isDone;
    });
    await range.cluster.time.runFor(500);
    expect(begun.every((isDone) => isDone())).toBe(true);
    expect(refused.length).toBeGreaterThan(0);
    for (const name of refused) {
      expect(await range.send(range.get(name, range.now()))).toMatchObject({ values: [undefined] });
    }
    leave(range, 1, 2 ** 30);
    await range.cluster.time.runFor(3_000);
    expect((await range.send(write("later"))).kind).toMatch(/committed|prewritten/);
  },
);

test("rows are refused while no majority has room for them, and can still be deleted", async () => {
  const range = await RangeTransactions.start(2, options, 3);
  const commit = async (value: string | undefined) => {
    await range.cluster.time.runFor(5_000);
    return (await range.send(range.commit({ a: value }))).kind;
  };
  leave(range, 2, 500_000);
  expect(await commit("1")).toBe("committed");
  leave(range, 3, 500_000);
  await expect(commit("2")).rejects.toThrow("the disks of nodes 2 and 3 are full");
  expect(await commit(undefined)).toBe("committed");
  leave(range, 3, 2 ** 30);
  expect(await commit("3")).toBe("committed");
  range.cluster.crash(3);
  await expect(commit("4")).rejects.toThrow("the disk of node 2 is full");
});

test("a load stops before it has used up the logs of followers whose disks have just filled", async () => {
  const range = await RangeTransactions.start(5, options, 3);
  await range.cluster.time.runFor(5_000);
  for (const nodeId of [2, 3]) leave(range, nodeId, 0);
  const load = async () => {
    for (let at = 0; ; at++) {
      const answer = await range.send(range.commit({ [`k${at}`]: "x".repeat(10_000) }));
      expect(answer.kind).toBe("committed");
    }
  };
  await expect(load()).rejects.toThrow("the disks of nodes 2 and 3 are full");
  expect((await range.send(range.commit({ k0: undefined }))).kind).toBe("committed");
});

test("a node without any room hands its leases to one that has some", async () => {
  const range = await RangeTransactions.start(3, options, 3);
  const { cluster } = range;
  for (const nodeId of [2, 3]) leave(range, nodeId, 500_000);
  await cluster.time.runFor(5_000);
  leave(range, 1, 0);
  await cluster.time.runFor(10_000);
  expect(cluster.leaseholder(1)).toBe(1);
  leave(range, 3, 2 ** 30);
  await cluster.time.runFor(10_000);
  expect(cluster.leaseholder(1)).toBe(3);
});

test("a load whose first row is long is not renewed into a full log", async () => {
  const range = await RangeTransactions.start(4, options);
  const transaction = range.transaction();
  await range.send(range.prewrite(transaction, { a: "x".repeat(200_000) }));
  const renew = async () => (await range.send({ kind: "renew", transaction })).kind;
  expect(await renew()).toBe("prewritten");
  leave(range, 1, 0);
  expect(await renew()).toBe("busy");
  await range.cluster.time.runFor(6_000);
  expect(await renew()).toBe("finished");
});
