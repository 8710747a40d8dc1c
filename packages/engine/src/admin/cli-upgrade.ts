import type { AgentApi } from "@holo-fusion/admin-api/agent";
import { AgentCallFailed } from "@holo-fusion/admin-api/agent-client";
import type { AdminApi } from "@holo-fusion/admin-api/api";
import { featuresBetween } from "@holo-fusion/admin-api/cluster-features";
import type { Topology } from "@holo-fusion/admin-api/topology";
import { AgentExecutor } from "@holo-fusion/agent/executor";
import { measuredByNodes } from "@holo-fusion/agent/measures";
import { planRequest, schemaFreeze, usualPolicy } from "@holo-fusion/agent/plan-request";
import { gatesFor } from "@holo-fusion/rollout/gate-definitions";
import type { NodeObservation } from "@holo-fusion/rollout/observation";
import type { Plan, Policy } from "@holo-fusion/rollout/plan";
import { planRollout } from "@holo-fusion/rollout/planner";
import { wordsOfRefusal } from "@holo-fusion/rollout/refusal-words";
import type { Run } from "@holo-fusion/rollout/run";
import { wordsOfRun } from "@holo-fusion/rollout/words";
import { ownEntry } from "#base/own-entry.ts";
import type { GivenFlags } from "./cli-arguments.ts";
import type { Answer, ListCommand } from "./cli-command.ts";
import { jsonOf } from "./cli-plan.ts";
import { directRun, openControls, startRun, type Cluster } from "./cli-upgrade-run.ts";
import { UsageError, type Doors } from "./cli-world.ts";
import { renderTable } from "./topology-table.ts";

/** An agent listens so much above its node's gRPC port, unless it was told another address. */
const agentPortOffset = 100;
const rangesMax = 10_000;

/** Those on figures that nodes and agents give. */
const gatesMeasured = gatesFor(measuredByNodes).filter(({ cohorts }) => cohorts === undefined);

type Asked = (question: Question) => Promise<Answer>;

interface Question {
  readonly flags: GivenFlags;
  readonly doors: Doors;
  readonly topology: Topology;
  readonly api: Pick<AdminApi, "knobs">;
  /** Of every member, by its number. */
  readonly agents: ReadonlyMap<number, AgentApi>;
}

const answers: Readonly<Record<string, Asked>> = {
  status,
  plan,
  start,
  pause,
  resume: (question) => directRun(clusterOf(question), "resume"),
  abort: (question) => directRun(clusterOf(question), "abort"),
  rollback: (question) => directRun(clusterOf(question), "rollBack"),
  finalise: (question) => directRun(clusterOf(question), "finalise"),
  install,
  hold,
  release,
  forget,
};

export const upgradeCommand: ListCommand = {
  name: "upgrade",
  summary: "releases on the nodes, and rolling upgrades",
  usage: [
    "status",
    "install --file <archive>",
    "plan --to <version> [--soak <seconds>]",
    "start --to <version> [--soak <seconds>] --yes",
    "pause [--reason <text>]",
    "resume | abort | rollback | finalise",
    "hold --reason <text>",
    "release",
    "forget --to <version>",
  ],
  operands: ["subcommand"],
  flags: {
    agent: "many",
    file: "one",
    to: "one",
    soak: "one",
    yes: "none",
    reason: "one",
    actor: "one",
  },
  help: `Asks the agents of all nodes. Each listens ${agentPortOffset} above its node's gRPC port; --agent <node>=<host:port>
names another address, and may be repeated.
install  sends a release to every agent, which checks and keeps it. Nothing restarts.
plan     the order of the nodes and how long it takes, or all that stands in the way. Changes nothing.
start    upgrades one node after another and tells each step, until all run the release or something needs you.
         Without --yes it prints the plan. --soak: how long each node, and then the cluster, is watched
         (default: the first node 300, others 60, the cluster 1800).
pause    stops it from any terminal, as hold does. resume goes on, also when the terminal that drove it is gone.
abort    leaves every node on the release that it has. rollback brings all back to the old one.
finalise ends it; from then on there is no way back.
hold     stops a running upgrade: no agent begins a step, and each brings its own node back. release ends that.
forget   removes a release that no node runs.`,
  isAction: false,
  async answer(api, flags, doors) {
    const what = flags.requireText("subcommand");
    const answer = ownEntry(answers, what);
    if (answer === undefined) {
      const known = Object.keys(answers).join(", ");
      throw new UsageError(`upgrade ${what} is not known; expected ${known}`);
    }
    const given = readAgents(flags);
    const topology = await api.topology({ rangesMax });
    const agents = new Map(
      topology.nodes
        .filter(({ membership }) => membership !== "removed")
        .map(({ nodeId, grpcAddress }) => [
          nodeId,
          doors.agent(given.get(nodeId) ?? agentAddress(grpcAddress)),
        ]),
    );
    try {
      return await answer({ flags, doors, topology, api, agents });
    } finally {
      for (const agent of agents.values()) agent.close();
    }
  },
};

function readAgents(flags: GivenFlags): ReadonlyMap<number, string> {
  return new Map(
    flags.texts("agent").map((text) => {
      const [, node, address] = /^(\d+)=(\S+:\d+)$/.exec(text) ?? [];
      if (address === undefined) {
        throw new UsageError(`--agent is ${JSON.stringify(text)}; expected <node>=<host:port>`);
      }
      return [Number(node), address];
    }),
  );
}

function agentAddress(grpcAddress: string): string {
  const colon = grpcAddress.lastIndexOf(":");
  return `${grpcAddress.slice(0, colon)}:${Number(grpcAddress.slice(colon + 1)) + agentPortOffset}`;
}

async function status(question: Question): Promise<Answer> {
  const { flags, topology, agents } = question;
  const controls = openControls(question);
  const executor = new AgentExecutor(controls);
  try {
    const [seen, runs] = await Promise.all([
      askEach(agents, (_agent, node) => executor.observe(node)),
      runsOf(agents),
    ]);
    if (flags.has("json")) {
      return answerOf(
        seen.problems,
        jsonOf({ nodes: seen.answers, runs, problems: seen.problems }),
      );
    }
    const table = renderTable(
      ["NODE", "PROCESS", "SERVES", "CRASHES", "RELEASE", "INSTALLED", "HELD BY"],
      seen.answers.map(statusRow),
    );
    const told = runs.map((run) => {
      const { title, detail } = wordsOfRun(run, topology.answeredAtMs);
      return `${run.id}: ${title} ${detail}\n`;
    });
    return answerOf(seen.problems, `${table}\n${told.join("")}`);
  } finally {
    for (const { admin } of controls.values()) admin.close();
  }
}

function statusRow(seen: NodeObservation): readonly string[] {
  const { service } = seen;
  return [
    String(seen.node),
    seen.process === "crashLooping" ? "crash loop" : seen.process,
    service === undefined ? "no" : service.isDraining ? "drained" : service.isReady ? "yes" : "no",
    String(seen.crashes),
    seen.current.version,
    seen.installed
      .map(({ version, files }) => (files === "changed" ? `${version} (changed)` : version))
      .join(" "),
    seen.hold === undefined ? "" : `${seen.hold.by}: ${seen.hold.reason}`,
  ];
}

interface Planned {
  /** Absent when something stands in the way. */
  readonly plan?: Plan | undefined;
  readonly answer: Answer;
}

async function plan(question: Question): Promise<Answer> {
  return (await planned(question)).answer;
}

async function start(question: Question): Promise<Answer> {
  const { plan: agreed, answer } = await planned(question);
  if (agreed === undefined) return answer;
  if (question.flags.has("yes")) return startRun(clusterOf(question), agreed);
  if (question.flags.has("json")) return answer;
  return { ...answer, text: `${answer.text}Nothing was changed. With --yes it starts.\n` };
}

async function planned({ flags, topology, api, agents }: Question): Promise<Planned> {
  const version = flags.requireOption("to");
  const policy = readPolicy(flags);
  const [views, runs, knobs] = await Promise.all([
    askEach(agents, (agent) => agent.observe()),
    keptRuns(agents),
    api.knobs(),
  ]);
  const facts = { topology, agents: views.answers, runs, knobs: knobs.map(({ name }) => name) };
  const request = planRequest(facts, version, policy);
  if (request === undefined) {
    const text = flags.has("json")
      ? jsonOf({ refusals: [{ kind: "releaseMissing", version, nodes: [...agents.keys()] }] })
      : `No agent that answers has ${version}. Send it first: holoctl upgrade install --file <archive>\n`;
    return { answer: { ...answerOf(views.problems, text), isRefused: true } };
  }
  const result = planRollout({ ...request, gates: gatesMeasured });
  if (flags.has("json")) {
    const isRefused = result.plan === undefined;
    return { plan: result.plan, answer: { text: jsonOf(result), warning: "", isRefused } };
  }
  if (result.plan !== undefined) {
    const text = planText(result.plan) + finaliseText(result.plan, topology.clusterVersion);
    return { plan: result.plan, answer: answerOf(views.problems, text) };
  }
  const reasons = result.refusals.map((refusal) => {
    const { reason, remedy } = wordsOfRefusal(refusal);
    return `  ${reason} ${remedy}\n`;
  });
  const text = `No upgrade to ${version} is possible now:\n${reasons.join("")}`;
  return { answer: { ...answerOf(views.problems, text), isRefused: true } };
}

function readPolicy(flags: GivenFlags): Policy {
  const text = flags.text("soak");
  if (text === undefined) return usualPolicy;
  const seconds = /^\d{1,6}$/.test(text) ? Number(text) : 0;
  if (seconds < 1) {
    throw new UsageError(`--soak is ${JSON.stringify(text)}; expected seconds, from 1 to 999999`);
  }
  const soakMs = seconds * 1000;
  return { ...usualPolicy, nodeSoakMs: soakMs, canarySoakMs: soakMs, clusterSoakMs: soakMs };
}

function clusterOf({ flags, doors, topology, agents }: Question): Cluster {
  const by = flags.text("actor") ?? doors.user;
  return { doors, topology, agents, by, isJson: flags.has("json") };
}

function planText(plan: Plan): string {
  const { from, to, nodes, estimate, rollbackEstimate, hash, heldKnobs } = plan;
  const isFrozen = heldKnobs.some(({ name }) => name === schemaFreeze.name);
  const minutes = (ms: number): string => `${Math.ceil(ms / 60_000)} min`;
  const table = renderTable(
    ["ORDER", "NODE", "DOMAIN", "LEASES", "SESSIONS", "TAKES ABOUT"],
    nodes.map((node, at) => [
      node.isCanary ? `${at + 1} (canary)` : String(at + 1),
      String(node.node),
      node.domain,
      String(node.leases),
      String(node.sessions),
      node.isUpgraded ? "done already" : minutes(node.estimate.typicalMs),
    ]),
  );
  return `From ${from.version} to ${to.version}, plan ${hash}\n${table}\nIn all about ${minutes(estimate.typicalMs)}; the way back takes about ${minutes(rollbackEstimate.typicalMs)}.\n${isFrozen ? "Clients cannot change the schema while nodes are changed.\n" : ""}`;
}

/** What cannot be taken back any more at the end. */
function finaliseText({ finaliseTo }: Plan, clusterVersion: number): string {
  if (finaliseTo === undefined) return "";
  const features = featuresBetween(clusterVersion, finaliseTo).map(
    ({ sentence }) => `  ${sentence}`,
  );
  return `Finalising it raises the cluster to version ${finaliseTo}, for good:\n${features.join("\n")}\n`;
}

async function install(question: Question): Promise<Answer> {
  const { flags, doors } = question;
  const file = flags.requireOption("file");
  await requireReadable(doors, file);
  return haveEach(question, async (agent) => {
    const { version, signature } = await agent.install(doors.openFile(file));
    return { text: `has ${version}, signature ${signature}`, facts: { version, signature } };
  });
}

/** Before any agent is asked, so that a wrong name is told once. */
async function requireReadable(doors: Doors, file: string): Promise<void> {
  const parts = doors.openFile(file)[Symbol.asyncIterator]();
  try {
    await parts.next();
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new UsageError(`--file ${file} cannot be read: ${reason}`);
  } finally {
    await parts.return?.();
  }
}

async function hold(question: Question): Promise<Answer> {
  return holdFor(question, question.flags.requireOption("reason"));
}

async function pause(question: Question): Promise<Answer> {
  return holdFor(question, question.flags.text("reason") ?? "paused");
}

async function holdFor(question: Question, reason: string): Promise<Answer> {
  const { flags, doors } = question;
  const by = flags.text("actor") ?? doors.user;
  return haveEach(question, async (agent) => {
    await agent.hold({ by, reason });
    return { text: "is held" };
  });
}

async function release(question: Question): Promise<Answer> {
  const { flags, doors } = question;
  const by = flags.text("actor") ?? doors.user;
  return haveEach(question, async (agent) => {
    await agent.release(by);
    return { text: "is not held" };
  });
}

async function forget(question: Question): Promise<Answer> {
  const version = question.flags.requireOption("to");
  return haveEach(question, async (agent) => {
    await agent.forget(version);
    return { text: `is without ${version}` };
  });
}

interface Done {
  /** What is now said of the agent's node. */
  readonly text: string;
  /** The same for programs, beside the node's number. */
  readonly facts?: Readonly<Record<string, string>>;
}

/** Has each agent do something, and tells which did. */
async function haveEach(
  { flags, agents }: Question,
  act: (agent: AgentApi) => Promise<Done>,
): Promise<Answer> {
  const { answers: done, problems } = await askEach(agents, async (agent, node) => ({
    node,
    ...(await act(agent)),
  }));
  const text = flags.has("json")
    ? jsonOf({ nodes: done.map(({ node, facts }) => ({ node, ...facts })), problems })
    : done.map((one) => `node ${one.node} ${one.text}\n`).join("");
  return { ...answerOf(problems, text), isRefused: problems.length > 0 };
}

interface Answers<Result> {
  readonly answers: readonly Result[];
  /** One line for each agent that did not do it. */
  readonly problems: readonly string[];
}

async function askEach<Result>(
  agents: ReadonlyMap<number, AgentApi>,
  ask: (agent: AgentApi, node: number) => Promise<Result>,
): Promise<Answers<Result>> {
  const settled = await Promise.allSettled([...agents].map(([node, agent]) => ask(agent, node)));
  const failures = settled.flatMap((one): readonly unknown[] =>
    one.status === "rejected" ? [one.reason] : [],
  );
  const problems = failures.map((failure) =>
    failure instanceof Error ? failure.message : String(failure),
  );
  const areSilent = failures.every((failure) => failure instanceof AgentCallFailed);
  if (failures.length > 0 && failures.length === settled.length && areSilent) {
    throw new Error(
      `no node has an agent that answers. Agents start nodes and change their release: see docs/operations/agent.md.\n${problems.join("\n")}`,
    );
  }
  return {
    answers: settled.flatMap((one) => (one.status === "fulfilled" ? [one.value] : [])),
    problems,
  };
}

function answerOf(problems: readonly string[], text: string): Answer {
  return { text, warning: problems.join("\n") };
}

/** The newest record of each run that any agent keeps. */
async function keptRuns(agents: ReadonlyMap<number, AgentApi>) {
  const kept = (await askEach(agents, (agent) => agent.listRuns())).answers.flat();
  const newest = kept.sort((a, b) => b.epoch - a.epoch || b.revision - a.revision);
  return newest.filter(({ run }, at) => newest.findIndex((other) => other.run === run) === at);
}

async function runsOf(agents: ReadonlyMap<number, AgentApi>): Promise<readonly Run[]> {
  // Drivers of upgrades write them, with the package that reads them here.
  return (await keptRuns(agents)).map(({ json }) => JSON.parse(json) as Run);
}
