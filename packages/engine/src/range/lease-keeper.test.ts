import { describe, expect, test } from "vitest";
import { RaftGroup } from "#testing/raft-group.ts";
import { decodeCommand } from "./command.ts";
import type { Lease } from "./lease.ts";
import { LeaseKeeper } from "./lease-keeper.ts";
import { MemberNodes } from "./member-nodes.ts";

const at = (wallMs: number) => ({ wallMs, logical: 0 });
/** Replica 1 is on node 11, and so on. */
const nodeOf = (replicaId: number) => replicaId + 10;

/** Two voters, of which the first leads. */
function twoVoters() {
  const stores = { supportedUntilMs: 1_000, restarted: new Set<number>() };
  const support = { givenTo: () => 1, receivedFrom: () => 1, mayVote: () => true };
  const group = new RaftGroup({ randomInteger: () => 0, supportOf: () => support });
  for (const peer of [1, 2]) group.add(peer, [1, 2]);
  const raft = group.member(1).node;
  const members = new MemberNodes(1, {
    supportGivenTo: () => 1,
    supportReceivedFrom: () => ({ epoch: 1, until: at(stores.supportedUntilMs) }),
    mayVote: () => !stores.restarted.has(nodeOf(1)),
    mayPeerVote: (node) => !stores.restarted.has(node),
    isLive: () => true,
    sinceCongestionMs: () => Infinity,
  });
  for (const peer of [1, 2]) members.learn(peer, nodeOf(peer));
  const keeper = new LeaseKeeper(raft, members, { nodeId: nodeOf(1), hlc: { now: () => at(500) } });
  const lead = () => {
    raft.campaign();
    group.settle();
    keeper.followTerm();
    group.settle();
  };
  return { stores, group, raft, keeper, lead };
}

const leaseIn = (sequence: number, replicaId = 1): Lease => ({
  sequence,
  replicaId,
  nodeId: nodeOf(replicaId),
  start: at(500),
});

describe("a lease", () => {
  test("is proposed once in each term that the replica leads, and commands are counted from there", () => {
    const { group, raft, keeper, lead } = twoVoters();
    keeper.followTerm();
    expect(raft.lastIndex).toBe(0);
    lead();
    const terms = [raft.term];
    expect([keeper.lastIndex, keeper.nextIndex(), keeper.nextIndex()]).toEqual([0, 1, 2]);
    keeper.followTerm();
    expect(keeper.lastIndex).toBe(2);
    // The other replica leads for one term.
    expect(keeper.transferTo(2)).toBe(true);
    group.settle();
    keeper.followTerm();
    expect(group.member(2).node.transferLeadership(1)).toBe(true);
    group.settle();
    keeper.followTerm();
    group.settle();
    terms.push(raft.term);
    expect(keeper.lastIndex).toBe(0);
    // The entry that begins a term is empty.
    const commands = group.member(1).machine.commands.filter(({ command }) => command.length > 0);
    expect(commands.map(({ command }) => decodeCommand(command))).toEqual(
      terms.map(
        (term) => expect.objectContaining({ kind: "lease", lease: leaseIn(term) }) as unknown,
      ),
    );
  });

  test("is held in its own term, by its own replica, for as long as a quorum supports that", () => {
    const { stores, raft, keeper, lead } = twoVoters();
    expect(keeper.holds(leaseIn(raft.term), at(0))).toBe(false);
    lead();
    const lease = leaseIn(raft.term);
    expect(keeper.holds(lease, at(999))).toBe(true);
    expect(keeper.holds(lease, at(1_000))).toBe(false);
    expect(keeper.holds(undefined, at(999))).toBe(false);
    expect(keeper.holds(leaseIn(raft.term - 1), at(999))).toBe(false);
    expect(keeper.holds(leaseIn(raft.term, 2), at(999))).toBe(false);
    stores.supportedUntilMs = 2_000;
    expect(keeper.holds(lease, at(1_999))).toBe(true);
    // What was promised counts, whatever is promised now.
    stores.supportedUntilMs = 0;
    expect(keeper.holds(lease, at(1_999))).toBe(true);
    expect(keeper.expiration).toEqual(at(0));
  });

  test("needs both sets of voters from when a change is proposed until it is applied", () => {
    const { raft, keeper, lead } = twoVoters();
    lead();
    const lease = leaseIn(raft.term);
    expect(keeper.holds(lease, at(999))).toBe(true);
    // The new voters have not said yet that they support this leader.
    keeper.expectVoters([1, 3, 4]);
    expect(keeper.holds(lease, at(999))).toBe(false);
    keeper.configurationApplied();
    expect(keeper.holds(lease, at(999))).toBe(true);
  });

  test("is not held any more once it is handed over", () => {
    const { raft, keeper, lead } = twoVoters();
    lead();
    expect(keeper.transferTo(2)).toBe(true);
    expect(keeper.holds(leaseIn(raft.term), at(0))).toBe(false);
  });

  test("is not handed to a replica that does not follow the log", () => {
    const { group, raft, keeper, lead } = twoVoters();
    lead();
    raft.reportUnreachable(2);
    expect(keeper.transferTo(2)).toBe(false);
    expect(keeper.holds(leaseIn(raft.term), at(999))).toBe(true);
    raft.propose(new Uint8Array(1));
    group.settle();
    expect(keeper.transferTo(2)).toBe(true);
  });

  test.each([1, 2])("is not handed over while the vote of replica %i is missing", (replicaId) => {
    const { stores, raft, keeper, lead } = twoVoters();
    lead();
    stores.restarted.add(nodeOf(replicaId));
    expect(keeper.transferTo(2)).toBe(false);
    expect(keeper.holds(leaseIn(raft.term), at(999))).toBe(true);
  });
});

test("a member whose node is unknown supports nobody, and is not waited for", () => {
  const members = new MemberNodes(1, {
    supportGivenTo: () => 1,
    supportReceivedFrom: () => ({ epoch: 1, until: at(1) }),
    mayVote: () => true,
    mayPeerVote: () => true,
    isLive: () => false,
    sinceCongestionMs: () => Infinity,
  });
  const ask = () => [
    members.supportGivenTo(2),
    members.supportReceivedFrom(2)?.epoch,
    members.mayVote(2),
    members.isExpected(2),
  ];
  expect(ask()).toEqual([0, undefined, false, false]);
  members.learn(2, 12);
  expect(ask()).toEqual([1, 1, true, true]);
});
