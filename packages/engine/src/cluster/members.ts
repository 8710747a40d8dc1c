import type { NodeId } from "#base/ids.ts";
import { nodeKey, nodeSpan } from "#base/keys.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Cancel, Disk, Network, Runtime } from "#runtime/ports.ts";
import type { LivenessTable } from "./liveness-table.ts";
import { decodeNodeRecord, encodeNodeRecord, type NodeRecord } from "./node-record.ts";
import type { SystemRecords } from "./system-records.ts";

const peersFile = "peers";
const refreshMs = 2_000;
/** Answered with what the file holds. */
const addressesMethod = "members.addresses";
const askTimeoutMs = 1_000;

export interface PeerAddress {
  readonly nodeId: NodeId;
  readonly grpcAddress: string;
}

export interface MembersOptions {
  readonly runtime: Runtime;
  readonly self: NodeRecord;
  readonly disk: Disk;
  readonly network: Network;
  readonly calls: Calls;
  readonly liveness: LivenessTable;
}

/**
 * The members of the cluster: a cached copy of the node records in the system keyspace. It is read again
 * periodically, and whenever an unknown node is heard. The addresses are also kept in a file, so that a
 * restarted node can find the others before it can read any range. Nodes that joined in the meantime are not
 * in the file, and one of them may serve the records; so the others are asked for its address.
 */
export class Members {
  readonly #options: MembersOptions;
  readonly #records = new Map<NodeId, NodeRecord>();
  /** The same members in the order of their numbers; rebuilt after a change. */
  #sorted: readonly NodeRecord[] | undefined;
  /** Other nodes with a known address. Some are here before their record is. */
  readonly #reachable = new Map<NodeId, string>();
  /**
   * Addresses in the folder of nodes whose present address an operator gave. These addresses must not be
   * used.
   */
  readonly #outdated = new Map<NodeId, string>();
  readonly #knownAddresses: string[] = [];
  readonly #handlers = new Set<() => void>();
  readonly #stops: Cancel[] = [];
  readonly #abort = new AbortController();
  #system: SystemRecords | undefined;
  #refreshing: Promise<void> | undefined;
  #isAsking = false;
  #readCount = 0;
  #peersWritten = "";

  constructor(options: MembersOptions) {
    this.#options = options;
    this.#records.set(options.self.nodeId, options.self);
    options.calls.handle(addressesMethod, () =>
      Promise.resolve(Buffer.from(encodePeers([...this.#others, ...this.#unrecorded]))),
    );
  }

  /** In the order of their numbers; always with this node. */
  get all(): readonly NodeRecord[] {
    this.#sorted ??= [...this.#records.values()].sort((a, b) => a.nodeId - b.nodeId);
    return this.#sorted;
  }

  /** False until the records have been read once. Until then the state of this node itself is unknown. */
  get isRead(): boolean {
    return this.#readCount > 0;
  }

  find(nodeId: NodeId): NodeRecord | undefined {
    return this.#records.get(nodeId);
  }

  /** The other nodes, most recently heard ones first. */
  get peers(): readonly NodeId[] {
    const { liveness } = this.#options;
    return [...this.#reachable.keys()].sort(
      (a, b) => Number(liveness.isLive(b)) - Number(liveness.isLive(a)) || a - b,
    );
  }

  onChange(handler: () => void): Cancel {
    this.#handlers.add(handler);
    return () => {
      this.#handlers.delete(handler);
    };
  }

  start(system: SystemRecords): void {
    const { runtime, liveness } = this.#options;
    this.#system = system;
    this.#stops.push(
      runtime.clock.every(refreshMs, () => {
        void this.refresh();
      }),
      liveness.onHeard((node) => {
        if (!this.#records.has(node)) void this.refresh();
        if (!this.#reachable.has(node)) void this.#askForAddresses();
      }),
    );
    void this.#announceSelf().then(() => this.refresh());
  }

  close(): void {
    this.#abort.abort(new Error("the node stops"));
    for (const stop of this.#stops) stop();
  }

  /** An address is known before the record is: from the join, or from the file. */
  learnAddress(nodeId: NodeId, grpcAddress: string): void {
    if (nodeId === this.#options.self.nodeId) return;
    if (this.#outdated.get(nodeId) === grpcAddress) return;
    this.#reachable.set(nodeId, grpcAddress);
    this.#options.network.setAddress(nodeId, grpcAddress);
    this.#options.liveness.addRecipient(nodeId);
  }

  /**
   * Loads addresses from the file, unless the operator gives a node's present address. The file's address of
   * such a node is then ignored: it may belong to the node that this folder was copied from, which must not
   * hear from a copy.
   */
  async loadPeers(given: readonly PeerAddress[]): Promise<void> {
    const addresses = new Map(given.map((peer) => [peer.nodeId, peer.grpcAddress]));
    for (const { nodeId, grpcAddress } of await readPeers(this.#options.disk)) {
      const now = addresses.get(nodeId);
      if (now === undefined) addresses.set(nodeId, grpcAddress);
      else if (now !== grpcAddress) this.#outdated.set(nodeId, grpcAddress);
    }
    for (const [nodeId, grpcAddress] of addresses) {
      this.learnAddress(nodeId, grpcAddress);
      this.#knownAddresses.push(grpcAddress);
    }
  }

  /** Addresses of the other nodes when this node started. */
  get knownAddresses(): readonly string[] {
    return this.#knownAddresses;
  }

  async savePeers(peers: readonly PeerAddress[]): Promise<void> {
    const text = encodePeers(peers);
    if (text === this.#peersWritten) return;
    await this.#options.disk.replaceFile(peersFile, Buffer.from(text));
    this.#peersWritten = text;
  }

  /** Only one refresh runs at a time; other callers wait for it. Never rejects. */
  refresh(): Promise<void> {
    this.#refreshing ??= this.#refresh()
      .catch((error: unknown) => {
        if (this.#abort.signal.aborted) return;
        this.#options.runtime.log.debug("node records not read", { error });
      })
      .finally(() => {
        this.#refreshing = undefined;
      });
    return this.#refreshing;
  }

  /** Like `refresh`, by a read that begins after this call. False if that has failed. */
  async readAnew(): Promise<boolean> {
    await this.#refreshing;
    const before = this.#readCount;
    await this.refresh();
    return this.#readCount > before;
  }

  get #others(): readonly PeerAddress[] {
    const { nodeId: self } = this.#options.self;
    return this.all
      .filter(({ nodeId }) => nodeId !== self)
      .map(({ nodeId, addresses }) => ({ nodeId, grpcAddress: addresses.grpc }));
  }

  /** The records may be out of reach just because the node that asks for these cannot answer them. */
  get #unrecorded(): readonly PeerAddress[] {
    return [...this.#reachable]
      .filter(([nodeId]) => !this.#records.has(nodeId))
      .map(([nodeId, grpcAddress]) => ({ nodeId, grpcAddress }));
  }

  /** Asks other nodes for the addresses of nodes that we hear but cannot answer. */
  async #askForAddresses(): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    const { calls } = this.#options;
    const options = { timeoutMs: askTimeoutMs, signal: this.#abort.signal };
    await Promise.all(
      this.peers.map(async (peer) => {
        try {
          const answer = await calls.call(peer, addressesMethod, new Uint8Array(0), options);
          for (const { nodeId, grpcAddress } of decodePeers(answer)) {
            if (!this.#records.has(nodeId) && !this.#reachable.has(nodeId)) {
              this.learnAddress(nodeId, grpcAddress);
            }
          }
        } catch {
          // Another one may know, or this one when the node is heard again.
        }
      }),
    );
    this.#isAsking = false;
  }

  async #refresh(): Promise<void> {
    if (this.#system === undefined) return;
    const records = await this.#system.readAll(nodeSpan, this.#abort.signal);
    let hasChanged = false;
    for (const { value } of records) {
      const record = decodeNodeRecord(value);
      const known = this.#records.get(record.nodeId);
      if (known !== undefined && isSameRecord(known, record)) continue;
      hasChanged = true;
      this.#records.set(record.nodeId, record);
      this.#sorted = undefined;
      this.learnAddress(record.nodeId, record.addresses.grpc);
    }
    this.#readCount++;
    await this.savePeers(this.#others);
    if (hasChanged) for (const handler of this.#handlers) handler();
  }

  /** Writes this node's own record when it is not what the cluster knows: until that has worked. */
  async #announceSelf(): Promise<void> {
    const { runtime, self } = this.#options;
    const { signal } = this.#abort;
    while (!signal.aborted) {
      try {
        await this.#system?.update(
          nodeKey(self.nodeId),
          (value) => {
            const known = value === undefined ? undefined : decodeNodeRecord(value);
            const record = {
              ...self,
              membership: known?.membership ?? self.membership,
              isDraining: known?.isDraining ?? self.isDraining,
            };
            if (known !== undefined && isSameRecord(known, record)) return undefined;
            return encodeNodeRecord(record);
          },
          signal,
        );
        return;
      } catch (error) {
        if (signal.aborted) return;
        runtime.log.debug("own node record not written yet", { error });
      }
      await runtime.clock.sleep(refreshMs, signal).catch(() => {});
    }
  }
}

function isSameRecord(a: NodeRecord, b: NodeRecord): boolean {
  return Buffer.compare(encodeNodeRecord(a), encodeNodeRecord(b)) === 0;
}

/** A line for each. */
function encodePeers(peers: readonly PeerAddress[]): string {
  return peers.map(({ nodeId, grpcAddress }) => `${nodeId} ${grpcAddress}\n`).join("");
}

function decodePeers(content: Uint8Array): readonly PeerAddress[] {
  return Buffer.from(content)
    .toString("utf8")
    .split("\n")
    .flatMap((line) => {
      const [nodeId, grpcAddress] = line.split(" ");
      return nodeId === undefined || grpcAddress === undefined
        ? []
        : [{ nodeId: Number(nodeId), grpcAddress }];
    });
}

/** The other members, as the data folder last knew them. */
export async function readPeers(disk: Disk): Promise<readonly PeerAddress[]> {
  const content = await disk.readFile(peersFile);
  return content === undefined ? [] : decodePeers(content);
}
