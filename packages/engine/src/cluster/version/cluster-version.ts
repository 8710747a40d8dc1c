import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { keyAfter } from "#base/bytes.ts";
import { type ServedVersions } from "#base/cluster-version.ts";
import { SqlError } from "#base/errors.ts";
import type { NodeId } from "#base/ids.ts";
import { nodeSpan, settingKey } from "#base/keys.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import { CallFailed, type Calls } from "#runtime/calls.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import { decodeNodeRecord } from "#cluster/node-record.ts";
import { decodeSetting, encodeSetting, type ClusterSettings } from "#cluster/settings.ts";
import type { SystemRecord, SystemRecords, SystemTransaction } from "#cluster/system-records.ts";

/** Keeps the version in the data folder; implemented by storage's NodeState. */
export interface VersionStore {
  readonly clusterVersion: number;
  needVersion(version: number): Promise<void>;
  reachVersion(version: number): Promise<void>;
  noteRelease(): Promise<void>;
}

export interface ClusterVersionOptions {
  readonly runtime: Runtime;
  readonly folder: VersionStore;
  /** What this node's program can serve. */
  readonly served: ServedVersions;
  readonly settings: ClusterSettings;
  readonly stores: Pick<NodeReplicas, "care">;
  readonly calls: Calls;
}

const setting = "cluster_version";
export const clusterVersionKey: Uint8Array = settingKey(setting);
/** Answered with the lowest and the highest version that the node's program can serve. */
const servedMethod = "version.served";
/** Answered when the node's folder refuses programs that cannot serve the version. */
const needMethod = "version.need";
const lookMs = 1_000;
const answerMs = 2_000;
const attemptsMax = 10;

/**
 * The version of the cluster, as this node knows it: what it may write.
 *
 *   every member can serve N+1 ─→ every member's folder refuses programs that cannot
 *                              ─→ one transaction writes N+1, unless a member is missing among these
 *                              ─→ each node reads it within a second, writes it down, and writes the new formats
 *
 * - While the record says N, no member runs a program that cannot read what N writes, and none can be started: its folder
 *   refuses. Who joins is let in by a transaction that reads the record (JoinService).
 * - A node that has not read the record yet writes the formats before, which all can read too.
 * - If a raise ends halfway, nothing is written in a new form. Members that were asked refuse older programs already; the
 *   next attempt goes on from there.
 */
export class ClusterVersion {
  readonly #options: ClusterVersionOptions;
  readonly #handlers = new Set<() => void>();
  readonly #abort = new AbortController();
  #system: SystemRecords | undefined;
  #reaching: Promise<void> = Promise.resolve();
  readonly #stops: Cancel[] = [];

  constructor(options: ClusterVersionOptions) {
    this.#options = options;
    const { calls, folder, served } = options;
    calls.handle(servedMethod, () =>
      Promise.resolve(new ByteWriter().varint(served.min).varint(served.max).finish()),
    );
    calls.handle(needMethod, async (_from, payload) => {
      const version = new ByteReader(payload).varint();
      if (version > served.max) throw cannotServe(served, version);
      await folder.needVersion(version);
      return new Uint8Array(0);
    });
  }

  /** What this node writes. It never goes down. */
  get current(): number {
    return this.#options.folder.clusterVersion;
  }

  get served(): ServedVersions {
    return this.#options.served;
  }

  /** The version has grown on this node. */
  onChange(handler: () => void): Cancel {
    this.#handlers.add(handler);
    return () => {
      this.#handlers.delete(handler);
    };
  }

  /** For a new cluster, before its first record is written: the highest that this program serves. Gives that record. */
  async begin(): Promise<SystemRecord> {
    const { max } = this.#options.served;
    await this.adopt(max);
    return recordOf(1, max);
  }

  /** For a node that was let into a cluster of this version, before it claims its folder. */
  async adopt(version: number): Promise<void> {
    await this.#options.folder.reachVersion(version);
    this.#writeAs(this.current);
  }

  start(system: SystemRecords): void {
    const { folder, runtime, settings } = this.#options;
    this.#system = system;
    this.#writeAs(this.current);
    const follow = () => {
      this.#follow();
    };
    // The timer is for a version that could not be written down at first.
    this.#stops.push(settings.onChange(follow), runtime.clock.every(lookMs, follow));
    folder.noteRelease().catch((error: unknown) => {
      runtime.log.warn("the data folder does not name this release", { error });
    });
  }

  async close(): Promise<void> {
    this.#abort.abort(new Error("the node stops"));
    for (const stop of this.#stops) stop();
    await this.#reaching;
  }

  /** 55000 when a member's program is not known to serve the version. */
  async check(version: number): Promise<void> {
    if (version <= this.current) return;
    await this.#checkMembers(version);
  }

  /**
   * Raises the cluster to the version, one after the other; does nothing when it is there. 55000 when a member cannot serve
   * it or does not answer, and what says that the system range cannot be written.
   */
  async raiseTo(version: number): Promise<void> {
    while (this.current < version) {
      const next = this.current + 1;
      let missing = await this.#checkMembers(next);
      const ready = new Set<NodeId>();
      while (missing.length > 0) {
        await Promise.all(missing.map((node) => this.#prepare(node, next)));
        for (const node of missing) ready.add(node);
        missing = await this.#open(next, ready);
      }
      await this.#reach(next);
    }
  }

  /** Gives them. They are read anew: a node that has just started knows none. */
  async #checkMembers(version: number): Promise<readonly NodeId[]> {
    const { served } = this.#options;
    if (version > served.max) throw cannotServe(served, version);
    const members = membersIn(await this.#records.readAll(nodeSpan, this.#abort.signal));
    await Promise.all(members.map((node) => this.#checkNode(node, version)));
    return members;
  }

  async #checkNode(node: NodeId, version: number): Promise<void> {
    // One of a release without cluster versions does not know the question.
    const answer = await this.#ask(node, servedMethod).catch(() => new Uint8Array(0));
    const reader = new ByteReader(answer);
    const [min, max] = reader.isAtEnd ? [1, 0] : [reader.varint(), reader.varint()];
    if (min <= version && version <= max) return;
    throw notReady(node, `does not say that it can serve cluster version ${version}`);
  }

  async #prepare(node: NodeId, version: number): Promise<void> {
    const payload = new ByteWriter().varint(version).finish();
    try {
      await this.#ask(node, needMethod, payload);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      throw notReady(node, `is not ready for cluster version ${version}: ${reason}`);
    }
  }

  /** Writes the record, unless members are not ready: returns these. */
  async #open(version: number, ready: ReadonlySet<NodeId>): Promise<readonly NodeId[]> {
    let missing: readonly NodeId[] = [];
    await this.#records.transact(async (transaction) => {
      const members = membersIn(await transaction.scan(nodeSpan));
      missing = members.filter((node) => !ready.has(node));
      const known = await readRecord(transaction);
      if (missing.length > 0 || known.clusterVersion >= version) return;
      const { key, value } = recordOf(known.revision + 1, version);
      transaction.put(key, value);
    }, this.#abort.signal);
    return missing;
  }

  /** Takes over the version of the record as this node last read it. */
  #follow(): void {
    const { runtime, served, settings } = this.#options;
    const version = Number(settings.textOf(setting) ?? 1);
    if (version <= this.current) return;
    if (version > served.max) {
      runtime.fatal(
        `the cluster is at version ${version}, and release ${served.release} serves versions up to ${served.max}`,
      );
    }
    this.#reach(version).catch((error: unknown) => {
      runtime.log.warn("the data folder could not be raised to the cluster's version", { error });
    });
  }

  #reach(version: number): Promise<void> {
    const { folder, runtime } = this.#options;
    const done = this.#reaching.then(async () => {
      if (version <= this.current) return;
      await folder.reachVersion(version);
      runtime.log.info("the cluster has a new version", { version });
      this.#writeAs(version);
    });
    this.#reaching = done.catch(() => {});
    return done;
  }

  #writeAs(version: number): void {
    this.#options.stores.care.writeAs(version);
    for (const handler of this.#handlers) handler();
  }

  get #records(): SystemRecords {
    if (this.#system !== undefined) return this.#system;
    throw new SqlError("cannot_connect_now", "the node is still starting");
  }

  /** Again while there is no connection: the node may have just started. */
  async #ask(
    node: NodeId,
    method: string,
    payload: Uint8Array = new Uint8Array(0),
  ): Promise<Uint8Array> {
    const { calls, runtime } = this.#options;
    const options = { timeoutMs: answerMs, signal: this.#abort.signal };
    for (let attempt = 1; ; attempt++) {
      try {
        return await calls.call(node, method, payload, options);
      } catch (error) {
        const isAway = error instanceof CallFailed && error.reason === "disconnected";
        if (!isAway || attempt === attemptsMax) throw error;
      }
      await runtime.clock.sleep(answerMs / attemptsMax, options.signal);
    }
  }
}

/** All that may hold data of the cluster. */
function membersIn(records: readonly SystemRecord[]): readonly NodeId[] {
  return records
    .map(({ value }) => decodeNodeRecord(value))
    .filter(({ membership }) => membership !== "removed")
    .map(({ nodeId }) => nodeId);
}

/** As the transaction sees it. Clusters from before there were versions have no record. */
export async function readClusterVersion(transaction: SystemTransaction): Promise<number> {
  return (await readRecord(transaction)).clusterVersion;
}

async function readRecord(
  transaction: SystemTransaction,
): Promise<{ readonly revision: number; readonly clusterVersion: number }> {
  const span = { start: clusterVersionKey, end: keyAfter(clusterVersionKey) };
  const [record] = await transaction.scan(span);
  if (record === undefined) return { revision: 0, clusterVersion: 1 };
  const { version: revision, text } = decodeSetting(record.value);
  return { revision, clusterVersion: Number(text) };
}

function recordOf(revision: number, clusterVersion: number): SystemRecord {
  const text = String(clusterVersion);
  return { key: clusterVersionKey, value: encodeSetting(setting, { version: revision, text }) };
}

function cannotServe({ release, max }: ServedVersions, version: number): SqlError {
  return new SqlError(
    "object_not_in_prerequisite_state",
    `release ${release} serves cluster versions up to ${max}, not ${version}`,
    { hint: "Upgrade every node first." },
  );
}

function notReady(node: NodeId, what: string): SqlError {
  return new SqlError("object_not_in_prerequisite_state", `node ${node} ${what}`, {
    hint: "Start every node with this release first, or remove those that are gone.",
  });
}
