import { expect, test, vi } from "vitest";
import { tablePrefix } from "#base/keys.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { GroupCommit, type Proposing } from "./group-commit.ts";

function leader({ entries = 1, underWay = 4, bytes = 100 } = {}): Proposing {
  return {
    raft: { newProposalCount: entries, uncommittedBytes: bytes },
    proposals: { count: underWay },
  };
}

/** A node that has had these rounds and reads in its last period. All times are simulated. */
function nodeAfter(rounds: readonly Proposing[], reads = 0) {
  const node = { nowMs: 0, reads: 0, conflicts: 0 };
  const group = new GroupCommit({ monotonicMs: () => node.nowMs }, node);
  for (const round of rounds) expect(group.waits([round])).toBe(false);
  node.nowMs = 100;
  node.reads = reads;
  const turnsWaited = (turnMs: number, leaders = [leader()]): number => {
    let turns = 0;
    for (; turns < 1_000 && group.waits(leaders); turns++) node.nowMs += turnMs;
    return turns;
  };
  return { node, group, turnsWaited };
}

test("a round waits while the node has work, for 3 ms at most", () => {
  const { turnsWaited } = nodeAfter([leader()]);
  expect([0.25, 0.01, 0.25, 20].map((turnMs) => turnsWaited(turnMs))).toEqual([12, 2, 12, 1]);
});

test("a round with many entries or bytes begins at once", () => {
  const { turnsWaited } = nodeAfter([leader()]);
  expect(turnsWaited(1, [leader({ entries: 20 }), leader({ entries: 20 })])).toBe(0);
  expect(turnsWaited(1, [leader({ bytes: 100_000 })])).toBe(0);
});

test("a writer that is alone does not wait, but two in different ranges do", () => {
  const [one, other] = [leader({ underWay: 1 }), leader({ underWay: 1 })];
  expect(nodeAfter([one, one]).turnsWaited(1, [one])).toBe(0);
  expect(nodeAfter([one, other]).turnsWaited(1, [one])).toBe(3);
});

test("writers do not wait beside readers, of this node or of others", () => {
  expect(nodeAfter([leader()], 100).turnsWaited(1)).toBe(0);
  const { group, turnsWaited } = nodeAfter([leader()]);
  group.wasMostlyWriting = () => false;
  expect(turnsWaited(1)).toBe(0);
});

test("after conflicts, rounds do not wait for two seconds", () => {
  const { node, turnsWaited } = nodeAfter([leader()]);
  node.conflicts = 1;
  const turns = [100, 1_100, 2_100].map((nowMs) => {
    node.nowMs = nowMs;
    return turnsWaited(1);
  });
  expect(turns).toEqual([0, 0, 3]);
});

test("while a round waits, earlier commits are answered, and later ones join it", async () => {
  const cluster = new SimCluster(2_511);
  await cluster.bootstrap(3);
  const nodeId = cluster.leaseholder(1) ?? 0;
  const { stores, log } = cluster.node(nodeId).running;
  const commit = (key: number) => {
    const transaction = cluster.kv(nodeId).begin();
    transaction.put(Buffer.concat([tablePrefix(100), Buffer.of(key)]), Buffer.of(1));
    return transaction.commit();
  };
  const append = vi.spyOn(log, "append");
  const replica = stores.replica(1);
  if (replica === undefined) throw new Error("the leaseholder has no replica");
  await cluster.time.run(commit(0));
  append.mockClear();
  const { commitIndex } = replica.raft;
  const later: Promise<unknown>[] = [];
  // The second commit comes just when Raft finds the first one committed.
  const take = (): void => {
    if (later.length === 0 && replica.raft.commitIndex > commitIndex) later.push(commit(2));
  };
  for (const method of ["step", "storageAppended"] as const) {
    const original = replica.raft[method].bind(replica.raft) as (input: unknown) => void;
    vi.spyOn(replica.raft, method).mockImplementation((input: unknown) => {
      original(input);
      take();
    });
  }
  let turns = 0;
  vi.spyOn(stores.groupCommit, "waits").mockImplementation(() => later.length > 0 && ++turns < 5);
  await cluster.time.run(commit(1).then(() => Promise.all([...later, commit(3), commit(4)])));
  expect(append.mock.calls.map(([{ entries }]) => entries.length)).toEqual([1, 3]);
});
