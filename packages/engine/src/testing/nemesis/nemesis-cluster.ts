import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Topology } from "@holo-fusion/admin-api/topology";
import { holoctl, readTopology, type HoloctlAnswer } from "./admin-calls.ts";
import { LinkProxies } from "./link-proxy.ts";
import { NodeProcess, ownProgram, type Ending } from "./node-process.ts";
import { SmallDisk } from "./small-disk.ts";
import type { LinkShape } from "./wire.ts";

export const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => {
    setTimeout(resolve, ms);
  });

/** Far more than a start takes; other work on the machine may come first. */
const startMsMax = 180_000;

export interface NemesisClusterOptions {
  readonly nodes: number;
  readonly basePort: number;
  readonly links?: LinkShape;
  /** Gives one node a disk of its own of this size, which can be filled; needs the right to mount. */
  readonly smallDiskBytes?: number;
  readonly environment?: Readonly<Record<string, string>>;
  /** The program `holo-fusion` of the release that all nodes run at first; ours when absent. */
  readonly firstRelease?: string | undefined;
}

/**
 * Nodes as processes on this machine that the nemesis can hurt: each has its own loopback address, its
 * data in one folder of this run, and peers that reach it only through a proxy.
 */
export class NemesisCluster {
  readonly folder: string;
  /** One for each machine, in their order. */
  readonly nodes: readonly NodeProcess[];
  readonly proxies: LinkProxies;
  /** The node whose disk can be filled, and that disk. */
  readonly small: { readonly node: NodeProcess; readonly disk: SmallDisk } | undefined;
  readonly #options: NemesisClusterOptions;
  #isStopped = false;
  #lastNodeId: number;

  constructor(options: NemesisClusterOptions) {
    this.#options = options;
    this.folder = mkdtempSync(join(tmpdir(), "holo-nemesis-"));
    this.#lastNodeId = options.nodes;
    this.proxies = new LinkProxies((machine) => this.node(machine).pid, options.links);
    const machines = Array.from({ length: options.nodes }, (_, at) => at + 1);
    this.nodes = machines.map(
      (machine) =>
        new NodeProcess({
          machine,
          dataFolder: join(this.folder, `node${machine}`),
          logFile: join(this.folder, `node${machine}.log`),
          environment: this.#environmentOf(machine),
          program: options.firstRelease ?? ownProgram,
        }),
    );
    this.small = this.#mountSmallDisk();
  }

  /** Starts all nodes and waits until each range has its replicas. */
  async start(): Promise<void> {
    for (const { machine } of this.nodes) {
      const port = this.#grpcPort(machine);
      await this.proxies.open(
        machine,
        { host: `127.0.2.${machine}`, port },
        { host: `127.0.1.${machine}`, port },
      );
    }
    for (const node of this.nodes) node.start();
    await this.ready(startMsMax, { mayRestart: false });
    await this.replicated(startMsMax);
  }

  /** From then on no node starts again. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.proxies.heal();
    await Promise.all(this.nodes.map((node) => node.stop(15_000)));
    this.proxies.close();
  }

  /** Nodes that still run are killed. It waits for nothing, so it may be called as this process exits. */
  deleteFolder(): void {
    for (const node of this.nodes) void node.kill();
    this.small?.disk.unmount();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }

  node(machine: number): NodeProcess {
    const node = this.nodes[machine - 1];
    if (node === undefined) throw new RangeError(`there is no machine ${machine}`);
    return node;
  }

  pgPort(machine: number): number {
    return this.#options.basePort + machine;
  }

  onUnexpectedEnd(handler: (node: NodeProcess, ending: Ending) => void): void {
    for (const node of this.nodes) {
      node.onUnexpectedEnd = (ending) => {
        handler(node, ending);
      };
    }
  }

  /** The machine, with a folder that is empty now, is a new member when it starts next. No number is used twice. */
  renumber(node: NodeProcess): void {
    const others = this.nodes.filter((other) => other !== node);
    node.becomeNode(
      ++this.#lastNodeId,
      others.map(({ machine }) => this.#target(machine)),
    );
  }

  /** Waits until every node says that it is ready. `mayRestart`: somebody starts those again that end. */
  async ready(withinMs: number, { mayRestart = true } = {}): Promise<void> {
    const deadline = performance.now() + withinMs;
    for (const node of this.nodes) {
      while (!(await this.isReady(node))) {
        const ended = mayRestart ? undefined : this.nodes.find(({ isRunning }) => !isRunning);
        if (ended !== undefined) {
          throw new Error(`node ${ended.nodeId} has ended: ${ended.lastLogLine}`);
        }
        if (performance.now() > deadline) {
          const said = await this.#askHealth(node, "state").then(
            (response) => response.text(),
            () => "no answer",
          );
          throw new Error(`node ${node.nodeId} is not ready after ${withinMs} ms: ${said.trim()}`);
        }
        await sleep(50);
      }
    }
  }

  isReady(node: NodeProcess): Promise<boolean> {
    return this.#askHealth(node, "ready").then(
      ({ ok }) => ok,
      () => false,
    );
  }

  #askHealth({ machine }: NodeProcess, page: "ready" | "state"): Promise<Response> {
    const url = `http://127.0.0.1:${this.#options.basePort + 100 + machine}/${page}`;
    return fetch(url, { signal: AbortSignal.timeout(2_000) });
  }

  async replicated(withinMs: number): Promise<void> {
    const wanted = Math.min(3, this.nodes.length);
    await this.#until(withinMs, "the ranges are not replicated", ({ ranges }) =>
      ranges.filter(
        ({ replicas }) => replicas.length < wanted || replicas.some(({ reported }) => !reported),
      ),
    );
  }

  /** Waits until all replicas of each range hold the same number of records at the same applied index. */
  async converged(withinMs: number): Promise<void> {
    await this.#until(withinMs, "replicas differ", ({ ranges }) =>
      ranges.filter(
        ({ replicas }) =>
          replicas.some(({ reported }) => !reported) ||
          new Set(replicas.map(({ recordCount }) => String(recordCount))).size > 1 ||
          new Set(replicas.map(({ appliedIndex }) => String(appliedIndex))).size > 1,
      ),
    );
  }

  topology(machine: number): Promise<Topology> {
    return readTopology(this.#target(machine), 10_000);
  }

  /** Asks the node on one machine, and gives up after a while. */
  holoctl(machine: number, words: readonly string[], timeoutMs = 10_000): Promise<HoloctlAnswer> {
    return holoctl(this.#target(machine), words, timeoutMs);
  }

  async #until(
    withinMs: number,
    complaint: string,
    wrong: (topology: Topology) => readonly unknown[],
  ): Promise<void> {
    const deadline = performance.now() + withinMs;
    let last = "no answer";
    for (;;) {
      try {
        const ranges = wrong(await this.topology(1));
        if (ranges.length === 0) return;
        last = JSON.stringify(ranges.slice(0, 3));
      } catch (error) {
        last = error instanceof Error ? error.message : String(error);
      }
      if (performance.now() > deadline) throw new Error(`${complaint}: ${last}`);
      await sleep(300);
    }
  }

  /** Where the node itself listens, with no proxy in between. */
  #target(machine: number): string {
    return `127.0.1.${machine}:${this.#grpcPort(machine)}`;
  }

  #grpcPort(machine: number): number {
    return this.#options.basePort + 200 + machine;
  }

  #environmentOf(machine: number): Readonly<Record<string, string>> {
    const { basePort, environment } = this.#options;
    return {
      HOLO_FUSION_PG_HOST: "127.0.0.1",
      HOLO_FUSION_PG_PORT: String(this.pgPort(machine)),
      HOLO_FUSION_HEALTH_ADDR: `127.0.0.1:${basePort + 100 + machine}`,
      HOLO_FUSION_HOLOSTORE_GRPC_ADDR: `127.0.1.${machine}:${this.#grpcPort(machine)}`,
      HOLO_FUSION_ADVERTISE_HOST: `127.0.2.${machine}`,
      HOLO_FUSION_DISK_RESERVE_BYTES: String(32 * 2 ** 20),
      HOLO_FUSION_SHUTDOWN_GRACE_MS: "2000",
      ...(machine === 1
        ? { HOLO_FUSION_BOOTSTRAP: "true" }
        : {
            HOLO_FUSION_BOOTSTRAP: "false",
            HOLO_FUSION_JOIN_ADDR: this.#target(1),
          }),
      ...environment,
    };
  }

  #mountSmallDisk(): NemesisCluster["small"] {
    const { smallDiskBytes } = this.#options;
    const node = this.nodes.at(-1);
    if (smallDiskBytes === undefined || node === undefined) return undefined;
    const disk = new SmallDisk(node.dataFolder, smallDiskBytes);
    return disk.mount() ? { node, disk } : undefined;
  }
}
