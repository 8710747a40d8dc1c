import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { NodeId } from "#base/ids.ts";
import { KeyReader, KeyWriter } from "#base/key-encoding.ts";
import { prefixSpan } from "#base/keys.ts";
import { ownVersions, type ServedVersions } from "#base/cluster-version.ts";
import { DataFolderError, ReleaseMismatch } from "./data-folder-error.ts";
import type { OrderedStore } from "./ordered-store.ts";
import { encodeTimestamp, readTimestamp } from "./version-codec.ts";

/** Identifies the owner of this data folder. */
export interface StoreIdentity {
  readonly clusterId: string;
  readonly nodeId: NodeId;
}

const identityKey = Buffer.from("identity");
const servedKey = Buffer.from("served");
/** An earlier release reads these to say why it refuses the folder, so they keep their form. */
export const keysOfAllReleases: readonly Uint8Array[] = [identityKey, servedKey];
const incarnationKey = Buffer.from("incarnation");
const clockKey = Buffer.from("clock upper bound");
const peerPrefix = Buffer.from("peer incarnation ");

/**
 * Facts that a node remembers about itself: its identity, the cluster's version, how far its clock may have gone, and the
 * incarnation of each peer that it supported. Each change is durable when its promise resolves.
 *
 * The cluster's version is here twice, as a node promises to read a new format before any node writes it:
 *
 * - `versionNeeded`: programs that cannot serve it refuse the folder. It is where the format of the identity was, so releases
 *   from before there were cluster versions refuse it too.
 * - `clusterVersion`, which is never higher: what this node writes.
 */
export class NodeState {
  readonly #backend: OrderedStore;
  readonly #program: ServedVersions;
  #identity: StoreIdentity | undefined;
  #versionNeeded = 1;
  #clusterVersion = 1;
  /** The last release that served the folder; empty when that is not known. */
  #release = "";
  #serving: Promise<void> = Promise.resolve();
  #incarnation = 0;
  #clockUpperBound: Timestamp = zeroTimestamp;
  readonly #peerIncarnations = new Map<NodeId, number>();

  private constructor(backend: OrderedStore, program: ServedVersions) {
    this.#backend = backend;
    this.#program = program;
  }

  /** Throws ReleaseMismatch, before anything is written, when the folder needs another release. */
  static open(backend: OrderedStore, program: ServedVersions = ownVersions): NodeState {
    const state = new NodeState(backend, program);
    const identity = backend.get("node", identityKey);
    if (identity !== undefined) {
      const reader = new ByteReader(identity);
      state.#versionNeeded = reader.varint();
      // The bytes are good until the next read.
      const owner = { clusterId: reader.string(), nodeId: reader.varint() };
      state.#clusterVersion = state.#versionNeeded;
      const served = backend.get("node", servedKey);
      if (served !== undefined) {
        const fields = new ByteReader(served);
        state.#clusterVersion = Math.min(fields.varint(), state.#versionNeeded);
        state.#release = fields.string();
      }
      state.#refuseMismatch();
      state.#identity = owner;
    }
    const incarnation = backend.get("node", incarnationKey);
    if (incarnation !== undefined) state.#incarnation = new ByteReader(incarnation).varint();
    const clock = backend.get("node", clockKey);
    if (clock !== undefined) state.#clockUpperBound = readTimestamp(clock);
    backend.scan("node", prefixSpan(peerPrefix), (key, value) => {
      const peer = new KeyReader(key, peerPrefix.length).id();
      state.#peerIncarnations.set(peer, new ByteReader(value).varint());
      return true;
    });
    return state;
  }

  /** Undefined for a folder that was never used. */
  get identity(): StoreIdentity | undefined {
    return this.#identity;
  }

  /** Throws DataFolderError, naming both, when the folder already belongs to someone else. */
  async claim(identity: StoreIdentity): Promise<void> {
    const owner = this.#identity;
    if (owner !== undefined) {
      if (owner.clusterId === identity.clusterId && owner.nodeId === identity.nodeId) return;
      throw new DataFolderError(
        `the data folder belongs to node ${owner.nodeId} of cluster ${owner.clusterId}, not to node ${identity.nodeId} of cluster ${identity.clusterId}`,
      );
    }
    await this.#serve({}, identity);
  }

  /** The version of the cluster whose formats this node writes. */
  get clusterVersion(): number {
    return this.#clusterVersion;
  }

  /** Once this resolves, releases that cannot serve the version refuse the folder. It is never lowered. */
  needVersion(version: number): Promise<void> {
    return this.#serve({ needed: version });
  }

  /** Writes down that the cluster has this version. */
  reachVersion(version: number): Promise<void> {
    return this.#serve({ needed: version, current: version });
  }

  /** Writes down which release serves the folder now, for a later refusal to name. */
  async noteRelease(): Promise<void> {
    if (this.#release !== this.#program.release) await this.#serve({});
  }

  /** How often the node was started on this folder; `nextIncarnation` raises it by one. */
  get incarnation(): number {
    return this.#incarnation;
  }

  async nextIncarnation(): Promise<number> {
    const next = this.#incarnation + 1;
    await this.#put(incarnationKey, new ByteWriter().varint(next).finish());
    this.#incarnation = next;
    return next;
  }

  /** No timestamp above this was given out before the last stop. */
  get clockUpperBound(): Timestamp {
    return this.#clockUpperBound;
  }

  async setClockUpperBound(bound: Timestamp): Promise<void> {
    await this.#put(clockKey, encodeTimestamp(bound));
    this.#clockUpperBound = bound;
  }

  /** The incarnation of each peer that this node last supported. */
  peerIncarnations(): ReadonlyMap<NodeId, number> {
    return this.#peerIncarnations;
  }

  async setPeerIncarnation(peer: NodeId, incarnation: number): Promise<void> {
    const key = new KeyWriter().raw(peerPrefix).id(peer).finish();
    await this.#put(key, new ByteWriter().varint(incarnation).finish());
    this.#peerIncarnations.set(peer, incarnation);
  }

  #refuseMismatch(): void {
    const { release, min, max } = this.#program;
    if (this.#versionNeeded > max) {
      const needed = this.#release === "" ? "a later release" : `release ${this.#release}`;
      throw new ReleaseMismatch(
        `the data folder needs ${needed}: it is at cluster version ${this.#versionNeeded}, and release ${release} serves versions up to ${max}. Nothing was changed. Start ${needed}, or one after it; an upgrade that was finalised cannot be taken back`,
      );
    }
    if (this.#clusterVersion < min) {
      const before = this.#release === "" ? "the release before" : `release ${this.#release}`;
      throw new ReleaseMismatch(
        `the data folder needs ${before} first: it is at cluster version ${this.#clusterVersion}, and release ${release} serves versions from ${min} on. Nothing was changed. Start ${before} again, finalise its upgrade (holoctl upgrade finalise), then start this one`,
      );
    }
  }

  /** One change after another, so that none takes back what the one before it has promised. */
  #serve(
    versions: { readonly needed?: number; readonly current?: number },
    claimed?: StoreIdentity,
  ): Promise<void> {
    const done = this.#serving.then(async () => {
      const needed = Math.max(this.#versionNeeded, versions.needed ?? 1);
      const current = Math.max(this.#clusterVersion, versions.current ?? 1);
      const owner = claimed ?? this.#identity;
      // A folder without an owner can be started anew by any release; `claim` writes it all.
      if (owner !== undefined) await this.#putServed(owner, needed, current);
      this.#versionNeeded = needed;
      this.#clusterVersion = current;
      this.#identity = owner;
    });
    this.#serving = done.catch(() => {});
    return done;
  }

  async #putServed(owner: StoreIdentity, needed: number, current: number): Promise<void> {
    const { clusterId, nodeId } = owner;
    const { release } = this.#program;
    const identity = new ByteWriter().varint(needed).string(clusterId).varint(nodeId).finish();
    const served = new ByteWriter().varint(current).string(release).finish();
    await this.#backend.write((batch) => {
      batch.put("node", identityKey, identity);
      batch.put("node", servedKey, served);
    });
    this.#release = release;
  }

  #put(key: Uint8Array, value: Uint8Array): Promise<void> {
    return this.#backend.write((batch) => {
      batch.put("node", key, value);
    });
  }
}
