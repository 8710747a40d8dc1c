import type { NodeId } from "#base/ids.ts";
import type { Configuration } from "#raft/configuration.ts";
import type { Message, PeerId } from "#raft/message.ts";
import type { Clock } from "#runtime/ports.ts";
import type { MemberNodes } from "./member-nodes.ts";

/** Fewer entries of a range than this wait at a time, so a follower that keeps up is never far behind. */
export const waitingEntriesMax = 64;

/** After so long, both followers get an entry at once again. So the choice follows the network, and seldom writes are never delayed. */
const choiceMs = 100;

/** Which of two nodes is served first. */
interface Choice {
  node: NodeId | undefined;
  untilMs: number;
}

/**
 * The ranges that a node leads share frames and their followers' writes to disk. So all with the same two followers make one choice:
 * otherwise some range would be in a hurry for each follower in each round.
 */
export class FollowerChoices {
  readonly clock: Clock;
  readonly #byPair = new Map<string, Choice>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  between(nodes: readonly NodeId[]): Choice {
    const pair = nodes.toSorted((a, b) => a - b).join();
    const choice = this.#byPair.get(pair) ?? { node: undefined, untilMs: 0 };
    this.#byPair.set(pair, choice);
    return choice;
  }
}

/**
 * Of three voters, a commit needs the leader and one follower. A round of consensus costs a node much more than an entry in it, so
 * only the follower that commits have been waiting for gets each entry at once. The others get theirs a few rounds at a time.
 *
 * - This only delays messages, so Raft's safety does not depend on it.
 * - A quick follower that stalls costs one such delay: then the other one's answer commits, and they change places.
 */
export class QuickFollower {
  readonly #choices: FollowerChoices;
  readonly #members: MemberNodes;
  /** In these, a follower has last answered. Under others nothing waits. */
  #term = 0;
  #configuration: Configuration | undefined;
  /** Undefined unless that configuration has the leader and two more voters. */
  #choice: Choice | undefined;

  constructor(choices: FollowerChoices, members: MemberNodes) {
    this.#choices = choices;
    this.#members = members;
  }

  /** Call it before Raft sees the message. */
  observe(
    message: Message,
    raft: { readonly commitIndex: number; readonly configuration: Configuration },
  ): void {
    if (message.kind !== "appendResponse" || message.rejected) return;
    const { commitIndex, configuration } = raft;
    if (message.index <= commitIndex || !configuration.voters.includes(message.from)) return;
    if (configuration !== this.#configuration)
      this.#choice = this.#choiceIn(configuration, message.to);
    this.#configuration = configuration;
    this.#term = message.term;
    const choice = this.#choice;
    if (choice === undefined) return;
    if (choice.node === undefined) choice.untilMs = this.#choices.clock.monotonicMs() + choiceMs;
    choice.node = this.#members.find(message.from);
  }

  /** Whether no commit is expected to wait for this message. */
  mayWait(message: Message, to: NodeId, configuration: Configuration): boolean {
    const choice = this.#choice;
    if (message.kind !== "append" || choice?.node === undefined || choice.node === to) return false;
    const { term, previousIndex, entries } = message;
    if (term !== this.#term || configuration !== this.#configuration) return false;
    if (this.#choices.clock.monotonicMs() > choice.untilMs) {
      choice.node = undefined;
      return false;
    }
    return (previousIndex % waitingEntriesMax) + entries.length < waitingEntriesMax;
  }

  #choiceIn({ voters, votersOutgoing }: Configuration, leader: PeerId): Choice | undefined {
    const nodes = voters.flatMap((peer) =>
      peer === leader ? [] : (this.#members.find(peer) ?? []),
    );
    const isPlain = voters.length === 3 && votersOutgoing.length === 0 && nodes.length === 2;
    return isPlain ? this.#choices.between(nodes) : undefined;
  }
}
