import type { ActionOf, PlanTarget } from "@holo-fusion/admin-api/action";
import type { BreakerControl, BreakerView } from "@holo-fusion/admin-api/breaker";
import { refusedDraft, type ActionHandler, type Requirement } from "#admin/plan-draft.ts";
import { calmBlast } from "./blast.ts";
import { unknownNode } from "./requirements.ts";
import { countWords, leasesOf } from "./wording.ts";

interface ControlWords {
  readonly title: string;
  readonly after: string;
  readonly effects: readonly string[];
  readonly flag: string;
  readonly done: string;
}

/** Tries, opens or releases the breaker on the way from one node to another. */
export const breakerControlAction: ActionHandler<ActionOf<"breakerControl">> = {
  async plan(action, { snapshot, operations }) {
    const { callerNode, targetNode, rangeId, control } = action;
    const words = wordsOf(control, callerNode, targetNode);
    const title = `${words.title} from node ${callerNode} to node ${targetNode}`;
    for (const node of [callerNode, targetNode]) {
      if (snapshot.node(node) === undefined) {
        return refusedDraft(action, title, unknownNode(snapshot, node));
      }
    }
    if (rangeId !== undefined || callerNode === targetNode) {
      return refusedDraft(action, title, {
        reason: "A replica's breaker is opened and closed by what becomes of its range alone.",
        remedy:
          "It closes at once when the range gets something done: bring the nodes of its replicas back.",
      });
    }
    const breaker = await operations.breakers.find(action).catch(() => undefined);
    if (breaker === undefined) {
      return refusedDraft(action, title, {
        reason: `Node ${callerNode} does not tell how its breaker stands.`,
        remedy: "Ask again when it answers; a node that is away sends no requests either.",
      });
    }
    const isOpening = control === "forceOpen";
    const leases = leasesOf(snapshot, targetNode);
    return {
      action,
      title,
      targets: [targetOf(breaker, words.after)],
      effects: words.effects,
      blastRadius: {
        ...calmBlast(snapshot),
        clientsSee:
          isOpening && leases.length > 0
            ? `Clients of node ${callerNode} get 57P03 for ${countWords(leases.length, "shard")} that node ${targetNode} serves.`
            : isOpening
              ? `No error: node ${targetNode} serves no shard now.`
              : "No error: statements wait a moment where they need the other node.",
      },
      requirements: [fits(breaker, control)],
      inverse: isOpening ? { ...action, control: "release" } : undefined,
      inverseSentence: isOpening
        ? "Releasing it lets requests through again, as soon as a probe is answered."
        : "There is nothing to undo: what the breaker sees decides.",
      command: `holoctl breaker --caller-node ${callerNode} --target-node ${targetNode} --${words.flag}`,
      sql: "",
      tier: isOpening ? 3 : 1,
      confirmation: `${callerNode}-${targetNode}`,
      // While its node hangs, a breaker goes from open to half open and back every few seconds. That is one outage.
      observed: [breaker.state === "closed" ? "closed" : "open", breaker.isForced],
    };
  },

  async apply({ action }, { operations }) {
    await operations.breakers.control(action, action.control);
    return {
      kind: "done",
      detail: wordsOf(action.control, action.callerNode, action.targetNode).done,
    };
  },
};

function targetOf(breaker: BreakerView, after: string): PlanTarget {
  const { callerNode, targetNode, targetAddress } = breaker;
  return {
    kind: "node",
    id: targetNode,
    label: `node ${targetNode} (${targetAddress}) as node ${callerNode} sees it`,
    before: stateWords(breaker),
    after,
  };
}

function stateWords({ state, isForced }: BreakerView): string {
  if (state === "halfOpen") return "half open";
  return isForced ? "held open" : state;
}

function fits(breaker: BreakerView, control: BreakerControl): Requirement {
  const { state, isForced } = breaker;
  const found = `The breaker is ${stateWords(breaker)}.`;
  const name = "it makes a difference";
  switch (control) {
    case "probe":
      return {
        name,
        passed: state !== "closed" && !isForced,
        detail: found,
        remedy: isForced
          ? "Release it: that begins with a probe."
          : "There is nothing to try: requests go through.",
      };
    case "forceOpen":
      return { name, passed: !isForced, detail: found, remedy: "There is nothing to do." };
    case "forceHalfOpen":
      // A probe that is under way already serves as the operator's.
      return { name, passed: true, detail: found, remedy: "" };
    case "release":
      return {
        name,
        passed: isForced,
        detail: found,
        remedy: "There is nothing to release: no operator holds it.",
      };
  }
}

function wordsOf(control: BreakerControl, caller: number, target: number): ControlWords {
  const decides = `When node ${target} answers within a second the breaker closes, else it stays open and tries again by itself.`;
  switch (control) {
    case "probe":
      return {
        title: "Probe the breaker",
        after: "closed, if it answers",
        effects: [`Node ${caller} asks node ${target} now instead of at the next turn.`, decides],
        flag: "probe",
        done: `Node ${caller} is asking node ${target}.`,
      };
    case "forceOpen":
      return {
        title: "Hold the breaker open",
        after: "held open",
        effects: [
          `Node ${caller} sends node ${target} no more requests to shards until the breaker is released.`,
          "Reads under way to it end and are asked elsewhere; writes under way are waited for.",
          "Replication between the two goes on.",
        ],
        flag: "open",
        done: `Node ${caller} sends node ${target} no more requests.`,
      };
    case "forceHalfOpen":
      return {
        title: "Test the breaker",
        after: "half open, then as the answer decides",
        effects: [
          `Node ${caller} holds its requests to node ${target} back and sends one probe.`,
          decides,
        ],
        flag: "half-open",
        done: `Node ${caller} is asking node ${target}.`,
      };
    case "release":
      return {
        title: "Release the breaker",
        after: "automatic",
        effects: [`Node ${caller} decides by itself again, beginning with a probe.`, decides],
        flag: "release",
        done: `Node ${caller} decides by itself again.`,
      };
  }
}
