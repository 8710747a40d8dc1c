import { expect, test } from "vitest";
import { RaftGroup } from "#testing/raft-group.ts";

const command = (text: string) => new TextEncoder().encode(text);

function threeVoters() {
  const group = new RaftGroup({ randomInteger: () => 0 });
  for (const peer of [1, 2, 3]) group.add(peer, [1, 2, 3]);
  return group;
}

test("a group elects who campaigns, and every member applies what the leader accepts", () => {
  const group = threeVoters();
  group.member(1).node.campaign();
  group.settle();
  expect(group.leaders.map((member) => member.peer)).toEqual([1]);
  const leader = group.member(1).node;
  expect(leader.propose(command("a"))).toEqual({ kind: "accepted", index: 2, term: 1 });
  expect(leader.propose(command("b"))).toEqual({ kind: "accepted", index: 3, term: 1 });
  group.settle();
  leader.tick();
  group.settle();
  for (const member of group.members.values()) {
    const applied = member.machine.commands.map(({ command }) => new TextDecoder().decode(command));
    expect(applied).toEqual(["", "a", "b"]);
  }
});

test("a follower that lacks what it has acknowledged stops, and names the likely causes", () => {
  const { node } = threeVoters().member(2);
  expect(() => {
    node.step({ kind: "heartbeat", from: 1, to: 2, term: 1, commit: 129, quiesce: false });
  }).toThrow("the data folder is an older copy, or its disk has lost writes");
});

test("proposals of one turn travel in one message per follower", () => {
  const group = threeVoters();
  group.member(1).node.campaign();
  group.settle();
  for (let index = 0; index < 100; index++) group.member(1).node.propose(command("x"));
  const { messages, append } = group.member(1).takeReady();
  expect(messages.map(({ kind, to }) => `${kind} ${to}`)).toEqual(["append 2", "append 3"]);
  expect(append?.entries).toHaveLength(100);
});

test("who is freed of a promise stays in its term, whatever term the answer gives back", () => {
  const { node } = threeVoters().member(1);
  node.step({ kind: "relinquish", from: 3, to: 1, term: node.term + 1 });
  expect(node.term).toBe(0);
  node.step({
    kind: "vote",
    from: 2,
    to: 1,
    term: 1,
    lastIndex: 0,
    lastTerm: 0,
    isTransfer: false,
  });
  expect(node.term).toBe(1);
});

/** Seed 50000322: a crash took the beginning of a log that its leader had been told of. */
test("nobody is told of a log whose beginning is still being written", () => {
  const group = threeVoters();
  group.member(1).node.campaign();
  group.settle();
  const { node } = group.member(2);
  const { lastIndex, term } = node.status();
  const told = () =>
    group
      .member(2)
      .takeReady()
      .messages.map(({ kind }) => kind);
  const release = node.holdVotesAndAcks();
  node.step({
    kind: "append",
    from: 1,
    to: 2,
    term,
    previousIndex: lastIndex,
    previousTerm: term,
    entries: [],
    commit: lastIndex,
  });
  expect(told()).toEqual([]);
  release();
  expect(told()).toEqual(["appendResponse"]);
});

test("a replica that should not take over stays a follower when the leader asks it to", () => {
  const support = {
    givenTo: () => 1,
    receivedFrom: () => 1,
    mayVote: () => true,
    mayTakeOver: () => false,
  };
  const group = new RaftGroup({ randomInteger: () => 0, supportOf: () => support });
  for (const peer of [1, 2, 3]) group.add(peer, [1, 2, 3]);
  const { node } = group.member(1);
  node.campaign();
  group.settle();
  expect(node.isSupportedBy(3)).toBe(true);
  expect(node.transferLeadership(2)).toBe(true);
  group.settle();
  expect([node.role, group.member(2).node.role, node.term]).toEqual(["leader", "follower", 1]);
  // What was promised to it is void all the same: it cannot know that nobody took over.
  expect(node.isSupportedBy(3)).toBe(false);
  for (let ticks = 0; ticks < 10; ticks++) node.tick();
  expect(node.role).toBe("follower");
});
