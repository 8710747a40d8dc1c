import "server-only";
import { randomUUID } from "node:crypto";
import type { Clock } from "@holo-fusion/rollout/ports";
import {
  archiveBytesMax,
  type DeliveryAnswer,
  type DeliveryRequest,
  type ForgetAnswer,
  type NodeDelivery,
  type NodeRefusal,
  type PartAnswer,
  type ReleaseDelivery,
} from "../../cluster/release-delivery.ts";
import type { Obstacle } from "../../cluster/upgrade.ts";
import { formatBytes, formatNodes } from "../../format/format.ts";
import { failureText } from "../failure-text.ts";
import type { Role } from "../roles.ts";
import type { Caller, Person } from "../sign-in.ts";
import type { AuditEntry, AuditLog } from "../store/audit-log.ts";
import type { HeardAgent } from "./agent-watch.ts";
import type { ClusterLinks, Member } from "./cluster-links.ts";
import { Delivery, obstacleFrom } from "./delivery.ts";
import { roleObstacle } from "./order-rules.ts";
import type { ReleaseService } from "./release-service.ts";

/** What is sent here runs as the database: it is for those who may finalise. */
const releaseRole: Role = "admin";
/** What is unpacked is larger than its archive, and both lie there for a moment. */
const roomFactor = 2;

export interface ReleasesPorts {
  readonly links: ClusterLinks;
  readonly members: () => readonly Member[];
  /** As they were last heard. */
  readonly agents: () => readonly HeardAgent[];
  /** The upgrade under way that needs the release, if there is one. */
  readonly neededBy: (version: string) => string | undefined;
  readonly auditLog: Pick<AuditLog, "record">;
  readonly clock: Clock;
  readonly log: (line: string) => void;
  /** The agents may have another release. */
  readonly onChange: () => void;
}

type Record = (outcome: AuditEntry["outcome"], result?: string) => Promise<void>;

/** One delivery at a time: two would share the agents' disks and networks, and a version names one build. */
export class Releases implements ReleaseService {
  readonly #ports: ReleasesPorts;
  #delivery: Delivery | undefined;

  constructor(ports: ReleasesPorts) {
    this.#ports = ports;
  }

  delivery(): ReleaseDelivery | undefined {
    return this.#delivery?.view();
  }

  async begin(request: DeliveryRequest, person: Person, caller: Caller): Promise<DeliveryAnswer> {
    const { file, bytes } = request;
    const record = this.#recordOf(`Send ${file}`, "send", person, caller);
    const members = this.#ports
      .members()
      .filter(({ node }) => request.nodes === undefined || request.nodes.includes(node));
    const obstacle = roleObstacle(person, releaseRole) ?? this.#obstacleTo(request, members);
    if (obstacle !== undefined) {
      await record("refused", obstacle.reason);
      return { kind: "refused", obstacle };
    }
    const before = this.#delivery?.view();
    const isRetry = request.nodes !== undefined && before?.file === file && before.bytes === bytes;
    // Nothing is awaited between the check above and here: of two who begin at once one is refused.
    const delivery = new Delivery({
      id: randomUUID(),
      file,
      bytes,
      by: person.email,
      receivers: members.map((member) => ({
        node: member.node,
        agent: this.#ports.links.of(member).agent,
      })),
      earlier: isRetry
        ? before.nodes.filter(({ node }) => members.every((member) => member.node !== node))
        : [],
      clock: this.#ports.clock,
      onEnd: (ended) => {
        this.#ports.onChange();
        const isWhole = ended.nodes.every(({ state }) => state === "installed");
        record(isWhole ? "done" : "failed", resultOf(ended.nodes)).catch((error: unknown) =>
          this.#ports.log(failureText(error)),
        );
      },
    });
    this.#delivery = delivery;
    try {
      await record("started");
    } catch (error) {
      delivery.breakOff("The audit log cannot be written.");
      throw error;
    }
    return { kind: "begun", id: delivery.id };
  }

  async take(
    part: { readonly delivery: string; readonly at: number; readonly bytes: Uint8Array },
    person: Person,
  ): Promise<PartAnswer> {
    const found = this.#find(part.delivery, person);
    return found instanceof Delivery ? await found.take(part.at, part.bytes) : found;
  }

  async cancel(id: string, person: Person): Promise<PartAnswer> {
    const found = this.#find(id, person);
    if (!(found instanceof Delivery)) return found;
    found.breakOff(`${person.email} has stopped it.`);
    return { kind: "over" };
  }

  async forget(version: string, person: Person, caller: Caller): Promise<ForgetAnswer> {
    const record = this.#recordOf(`Remove release ${version}`, "forget", person, caller);
    const run = this.#ports.neededBy(version);
    const obstacle =
      roleObstacle(person, releaseRole) ?? (run === undefined ? undefined : needed(version, run));
    if (obstacle !== undefined) {
      await record("refused", obstacle.reason);
      return { kind: "refused", obstacle };
    }
    await record("started");
    const answers = await Promise.all(
      this.#ports.members().map(async (member): Promise<readonly NodeRefusal[]> => {
        try {
          await this.#ports.links.of(member).agent.forget(version);
          return [];
        } catch (error) {
          return [{ node: member.node, obstacle: obstacleFrom(error) }];
        }
      }),
    );
    this.#ports.onChange();
    const nodes = answers.flat();
    const kept = nodes.map((one) => `node ${one.node}: ${one.obstacle.reason}`).join(" ");
    await record(nodes.length === 0 ? "done" : "failed", kept);
    return nodes.length === 0 ? { kind: "forgotten" } : { kind: "kept", nodes };
  }

  #find(id: string, person: Person): Delivery | PartAnswer {
    const obstacle = roleObstacle(person, releaseRole);
    if (obstacle !== undefined) return { kind: "refused", obstacle };
    if (this.#delivery?.id === id) return this.#delivery;
    return {
      kind: "refused",
      obstacle: {
        kind: "deliveryUnknown",
        reason: "The console does not know this delivery: it was restarted, or another one began.",
        remedy: "Send the release again.",
      },
    };
  }

  #obstacleTo({ file, bytes }: DeliveryRequest, members: readonly Member[]): Obstacle | undefined {
    const current = this.#delivery;
    if (current !== undefined && !current.isOver) {
      const { by, file: other } = current.view();
      return {
        kind: "otherDelivery",
        reason: `${by} sends ${other} now.`,
        remedy: "Wait until it has arrived, or stop it.",
      };
    }
    if (bytes === 0) {
      return { kind: "emptyArchive", reason: `${file} is empty.`, remedy: chooseArchive };
    }
    if (bytes > archiveBytesMax) {
      const reason = `${file} has ${formatBytes(bytes)}; a release has ${formatBytes(archiveBytesMax)} at most.`;
      return { kind: "archiveTooLarge", reason, remedy: chooseArchive };
    }
    if (members.length === 0) {
      return {
        kind: "noNodes",
        reason: "The console knows no node to send it to.",
        remedy: "Wait until a node answers.",
      };
    }
    return this.#fullDisk(bytes, members);
  }

  /** Before minutes are spent on sending. What an archive takes for certain is known from the start. */
  #fullDisk(bytes: number, members: readonly Member[]): Obstacle | undefined {
    const neededBytes = bytes * roomFactor;
    const full = this.#ports
      .agents()
      .filter(({ node }) => members.some((member) => member.node === node))
      .filter(({ view }) => view !== undefined && view.diskFreeBytes < neededBytes)
      .map(({ node }) => node);
    if (full.length === 0) return undefined;
    return {
      kind: "diskTooFull",
      reason: `The release needs at least ${formatBytes(neededBytes)} of disk, and ${formatNodes(full)} ${full.length === 1 ? "has" : "have"} less.`,
      remedy: "Free space there, or remove releases that are no longer needed.",
    };
  }

  #recordOf(title: string, kind: string, person: Person, caller: Caller): Record {
    const { ipAddress, userAgent } = caller;
    return (outcome, result = "") =>
      this.#ports.auditLog.record({
        action: "upgrade",
        actor: person.email,
        outcome,
        ipAddress,
        userAgent,
        detail: { kind, title, run: "", reason: "", result },
      });
  }
}

const chooseArchive = "Choose the .tar.gz that npm run release has written.";

function needed(version: string, run: string): Obstacle {
  return {
    kind: "releaseNeeded",
    reason: `Upgrade ${run} is not over and may need ${version} on every node.`,
    remedy: "Finalise it or roll it back first.",
  };
}

function resultOf(nodes: readonly NodeDelivery[]): string {
  const having = nodes.flatMap((one) => (one.state === "installed" ? [one] : []));
  const [first] = having;
  const told =
    first === undefined
      ? []
      : [`${first.release.version} is on ${formatNodes(having.map(({ node }) => node))}.`];
  const failed = nodes.flatMap((one) =>
    one.state === "failed" ? [`Not on n${one.node}: ${one.obstacle.reason}`] : [],
  );
  return [...told, ...failed].join(" ");
}
