import type { NodeId } from "#base/ids.ts";
import { clockOffsetMsMax } from "#range/hlc-clock.ts";
import type { Runtime } from "#runtime/ports.ts";
import { JoinRefused, type JoinClient, type JoinResponse } from "./join.ts";
import type { NodeAddresses } from "./node-record.ts";
import type { ServedVersions } from "#base/cluster-version.ts";

export interface EntranceOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly addresses: NodeAddresses;
  readonly locality: ReadonlyMap<string, string>;
  readonly served: ServedVersions;
}

interface Question {
  readonly client: JoinClient;
  readonly members: readonly string[];
  /** The cluster that the data folder belongs to. */
  readonly clusterId: string | undefined;
  readonly signal: AbortSignal | undefined;
}

const retryMs = 500;
/** A node that has its data need not hurry. */
const retryMsMax = 10_000;
/** A request may have been this long on its way when its clock is compared with ours. */
const joinDelayMsMax = 5_000;

/**
 * A node's side of coming into a cluster: it asks the members that it knows of, one after another, again and
 * again. What one address says is said of that address only: a foreign cluster there is a warning.
 */
export class Entrance {
  readonly #options: EntranceOptions;
  /** The last answer logged for each address, so that repetitions are not logged. */
  readonly #told = new Map<string, string>();

  constructor(options: EntranceOptions) {
    this.#options = options;
  }

  /** Resolves when one lets this node in. Throws JoinRefused when a member said no for good, and the signal's reason. */
  async ask(question: Question): Promise<JoinResponse> {
    const { clock, random } = this.#options.runtime;
    let pauseMs = retryMs;
    for (;;) {
      for (const address of question.members) {
        const answer = await this.#askOne(question, address);
        if (answer !== undefined && !(answer instanceof JoinRefused)) return answer;
      }
      await clock.sleep(pauseMs * (0.5 + random.float()), question.signal);
      if (question.clusterId !== undefined) pauseMs = Math.min(retryMsMax, pauseMs * 2);
    }
  }

  /**
   * Searches for an existing cluster before this node creates one, because the node may have lost its data
   * and been a member. Resolves to undefined when all addresses have answered that they are in no cluster.
   */
  async findCluster(question: Question): Promise<JoinResponse | undefined> {
    const { clock, random } = this.#options.runtime;
    const unsure = new Set(question.members);
    for (;;) {
      for (const address of unsure) {
        const answer = await this.#askOne(question, address);
        if (answer instanceof JoinRefused) unsure.delete(address);
        else if (answer !== undefined) return answer;
      }
      if (unsure.size === 0) return undefined;
      await clock.sleep(retryMs * (0.5 + random.float()), question.signal);
    }
  }

  /** Asks all at once. Throws JoinRefused if most of those that answer, and two at least, find this node's clock wrong. */
  async compareClocks(question: Question): Promise<void> {
    const answers = await Promise.all(
      question.members.map((address) =>
        this.#askOne(question, address).catch((error: unknown) => error),
      ),
    );
    const heard = answers.filter((answer) => answer !== undefined);
    const refusals = heard
      .filter((answer) => answer instanceof JoinRefused)
      .filter(({ reason }) => reason === "clockOffset");
    const [first] = refusals;
    if (first !== undefined && 2 * refusals.length > heard.length + 1) throw first;
  }

  /** The refusal of one that is in no cluster; undefined when it may say something else later. */
  async #askOne(
    { client, clusterId, signal }: Question,
    address: string,
  ): Promise<JoinResponse | JoinRefused | undefined> {
    const { runtime, nodeId, addresses, locality, served } = this.#options;
    const sentAtMs = runtime.clock.wallMs();
    try {
      const request = {
        nodeId,
        addresses,
        locality,
        version: served.release,
        clusterVersionMin: served.min,
        clusterVersionMax: served.max,
        clusterId,
        wallMs: sentAtMs,
      };
      const response = await client.join(address, request);
      checkClock(response.wallMs, { sentAtMs, receivedAtMs: runtime.clock.wallMs() });
      return response;
    } catch (error) {
      signal?.throwIfAborted();
      const refusal = error instanceof JoinRefused ? error : undefined;
      const isForeign = refusal?.reason === "otherCluster" && clusterId !== undefined;
      if (refusal !== undefined && !refusal.mayChange && !isForeign) throw refusal;
      const reason = error instanceof Error ? error.message : String(error);
      if (this.#told.get(address) !== reason) {
        this.#told.set(address, reason);
        if (isForeign) runtime.log.warn("another cluster answers there", { address, reason });
        else runtime.log.info("no member lets this node in yet", { address, reason });
      }
      return refusal?.reason === "noCluster" ? refusal : undefined;
    }
  }
}

/** The member's clock was read between sending and receiving. */
function checkClock(
  memberMs: number,
  ours: { readonly sentAtMs: number; readonly receivedAtMs: number },
): void {
  const { sentAtMs, receivedAtMs } = ours;
  if (sentAtMs - memberMs > clockOffsetMsMax) throw clockRefusal(sentAtMs - memberMs);
  if (memberMs - receivedAtMs > clockOffsetMsMax) throw clockRefusal(receivedAtMs - memberMs);
}

/** Used by the member. Throws JoinRefused if the clock sent with a request is too far off. */
export function checkRequestClock(aheadMs: number): void {
  if (aheadMs > clockOffsetMsMax || aheadMs < -(clockOffsetMsMax + joinDelayMsMax)) {
    throw clockRefusal(aheadMs);
  }
}

function clockRefusal(aheadMs: number): JoinRefused {
  const direction = aheadMs > 0 ? "ahead of" : "behind";
  return new JoinRefused(
    "clockOffset",
    `this node's clock is ${Math.abs(Math.round(aheadMs))} ms ${direction} the cluster's; at most ${clockOffsetMsMax} ms are allowed`,
  );
}
