import "server-only";
import { createHash } from "node:crypto";
import { hostname } from "node:os";
import { AgentClient } from "@holo-fusion/admin-api/agent-client";
import { AssistedAgent } from "@holo-fusion/agent/assisted-agent";
import { AgentExecutor } from "@holo-fusion/agent/executor";
import { SimulatedCluster } from "@holo-fusion/rollout/simulator";
import { systemClock } from "@holo-fusion/rollout/system-clock";
import { wantedVersion } from "@holo-fusion/rollout/walk";
import { figuresOf } from "../../cluster/upgrade-figures.ts";
import type { Configuration } from "../configuration.ts";
import { logLine } from "../log.ts";
import type { MetricsRecorder } from "../metrics/metrics-recorder.ts";
import { connectNode } from "../nodes/node-client.ts";
import { followTlsFiles } from "../tls-files.ts";
import type { ClusterReader } from "../reader/cluster-reader.ts";
import type { AuditLog } from "../store/audit-log.ts";
import { readOrCreateSecret } from "../store/secret.ts";
import type { Database } from "../store/store.ts";
import type { ClusterWatcher } from "../watcher/cluster-watcher.ts";
import { ClusterLinks, type Member } from "./cluster-links.ts";
import { LiveMeasures } from "./live-measures.ts";
import { OrderRequests } from "./order-requests.ts";
import { processNames } from "./process-name.ts";
import { Releases } from "./releases.ts";
import { RunTable } from "./run-table.ts";
import { Upgrades } from "./upgrades.ts";

const agentTimeoutMs = 3_000;
/** All of them, for whether each can do without a node. */
const rangesMax = 10_000;

/** The releases and upgrades of a running console: its store, its connections, and what it measures anyway. */
export function openUpgrades(parts: {
  readonly configuration: Configuration;
  readonly database: Database;
  readonly auditLog: AuditLog;
  readonly watcher: ClusterWatcher;
  readonly reader: ClusterReader;
  readonly metrics: MetricsRecorder;
}): { readonly upgrades: Upgrades; readonly releases: Releases } {
  const { configuration, database, auditLog, watcher, reader, metrics } = parts;
  const { tls, dataFolder, clusterName, environment, agents } = configuration;
  const table = new RunTable(database);
  const agentTls = tls && followTlsFiles(tls);
  const links = new ClusterLinks(
    (address, agentAddress) => ({
      admin: connectNode(address, tls),
      agent: new AgentClient({ target: agentAddress, timeoutMs: agentTimeoutMs, tls: agentTls }),
    }),
    agents,
  );
  const members = () =>
    watcher
      .current()
      .nodes.filter(({ nodeId, membership }) => nodeId > 0 && membership !== "removed")
      .map(({ nodeId, address }) => ({ node: nodeId, address }));
  const upgrades = new Upgrades({
    table,
    requests: new OrderRequests(database),
    auditLog,
    links,
    members,
    topology: () => watcher.ask((node) => node.topology({ rangesMax })),
    knobs: async () => (await reader.knobs()).knobs.map(({ name }) => name),
    figuresSince: (fromMs) => figuresOf(metrics.readingsSince(fromMs), fromMs),
    open: (run, isShadow) => {
      const planned = new Set(run.plan.nodes.map(({ node }) => node));
      const own = members().filter(({ node }) => planned.has(node));
      // Else one agent could be taken for a majority. Nodes that a topology lacks have left the cluster.
      if (own.length < planned.size && watcher.current().topology === undefined) {
        throw new Error("the console does not know yet where all nodes are");
      }
      const now = () => upgrades.ledRun(run.id) ?? run;
      const personAt = (member: Member) =>
        new AssistedAgent({
          node: member.node,
          clock: systemClock,
          look: () => links.of(member).admin.node(),
          wish: () => ({
            version: wantedVersion(now()),
            isMoving: now().state === "running" || now().state === "rollingBack",
          }),
          versions: [run.plan.from.version, run.plan.to.version],
          command: configuration.upgradeCommand,
        });
      const { byHand = [] } = run.plan.policy;
      const people = new Map(
        own
          .filter(({ node }) => byHand.includes(node))
          .map((member) => [member.node, personAt(member)]),
      );
      const nodes = new Map(
        own.map((member) => {
          const { agent, admin } = links.of(member);
          return [member.node, { admin, agent: people.get(member.node) ?? agent }];
        }),
      );
      const agents = own.flatMap((member) =>
        people.has(member.node) ? [] : [links.of(member).agent],
      );
      return {
        executor: isShadow ? new SimulatedCluster(run.plan, systemClock) : new AgentExecutor(nodes),
        // What stands in for an agent keeps nothing over a restart of the console; its store does.
        agents: agents.length > 0 ? agents : [...people.values()],
        instruction: () => [...people.values()].flatMap((one) => one.instruction ?? [])[0],
        measures: new LiveMeasures({
          plan: run.plan,
          nodes,
          clock: systemClock,
          isBeforeStart: () => now().startedAtMs === undefined,
          sources: {
            view: () => watcher.current(),
            metricsSince: (fromMs) => metrics.readingsSince(fromMs),
            breakers: () => reader.breakers(),
            operations: () => reader.operations(),
            agents: () => upgrades.agents().filter(({ node }) => !people.has(node)),
            storeFailures: () => table.failures,
          },
        }),
      };
    },
    cluster: { name: clusterName, isProduction: environment === "production" },
    clock: systemClock,
    console: `${hostname()}/${nameOf(dataFolder)}`,
    processes: processNames(),
    log: logLine,
    onChange: () => watcher.refresh(),
  });
  const releases = new Releases({
    links,
    members,
    agents: () => upgrades.agents(),
    neededBy: (version) => {
      const sign = upgrades.sign();
      return sign?.from === version || sign?.to === version ? sign.run : undefined;
    },
    auditLog,
    clock: systemClock,
    log: logLine,
    onChange: () => void upgrades.look(),
  });
  return { upgrades, releases };
}

/** The same for as long as the data folder is, and another one for each. */
function nameOf(dataFolder: string): string {
  const secret = readOrCreateSecret(dataFolder, "session-secret");
  return createHash("sha256").update(secret).digest("hex").slice(0, 6);
}
