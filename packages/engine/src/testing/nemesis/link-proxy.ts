import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { connect, createServer, type Server, type Socket } from "node:net";
import type { Readable } from "node:stream";
import { Wire, type LinkShape } from "./wire.ts";

/** Which way of talking is interrupted. Held, as a network would; or reset, as a firewall might. */
export type CutMode = "hold" | "reset";

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

interface Connection {
  readonly from: number;
  readonly to: number;
  readonly caller: Socket;
  readonly callee: Socket;
  /** What each of them has sent, once it has had its time on the way. */
  readonly ofCaller: Readable;
  readonly ofCallee: Readable;
}

/**
 * Every byte between nodes goes through here: one listener for each node, at the address that it
 * advertises, in front of the one where it listens. So each direction of each pair of nodes can be cut
 * without rights over the machine's network. Who calls is read from /proc: Linux only.
 */
export class LinkProxies {
  readonly #pidOf: (node: number) => number | undefined;
  readonly #shape: LinkShape;
  /** By direction. Its connections share it. */
  readonly #wires = new Map<string, Wire>();
  readonly #servers: Server[] = [];
  readonly #nodes: number[] = [];
  readonly #connections = new Set<Connection>();
  /** Callers that nobody answers while the way is cut. */
  readonly #waiting = new Set<Socket>();
  readonly #cuts = new Set<string>();

  constructor(pidOf: (node: number) => number | undefined, shape: LinkShape = {}) {
    this.#pidOf = pidOf;
    this.#shape = shape;
  }

  async open(node: number, advertised: Endpoint, listening: Endpoint): Promise<void> {
    const server = createServer({ pauseOnConnect: true, noDelay: true }, (caller) => {
      caller.on("error", () => caller.destroy());
      const from = this.#callerOf(caller);
      if (from === undefined) caller.destroy();
      else if (this.#isCut(from, node) || this.#isCut(node, from)) this.#waiting.add(caller);
      else this.#join(from, node, caller, listening);
    });
    this.#servers.push(server);
    this.#nodes.push(node);
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(advertised.port, advertised.host, resolve);
    });
  }

  /** Nothing that `from` sends reaches `to` until healed. */
  cut(from: number, to: number, mode: CutMode): void {
    this.#cuts.add(`${from} ${to}`);
    for (const connection of this.#connections) {
      if (mode === "reset" && this.#isAffected(connection)) this.#hangUp(connection);
      else this.#apply(connection);
    }
  }

  heal(): void {
    this.#cuts.clear();
    for (const connection of this.#connections) this.#apply(connection);
    // They waited for longer than callers do; each calls again.
    for (const caller of this.#waiting) caller.destroy();
    this.#waiting.clear();
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const connection of this.#connections) this.#hangUp(connection);
    for (const caller of this.#waiting) caller.destroy();
  }

  #isCut(from: number, to: number): boolean {
    return this.#cuts.has(`${from} ${to}`);
  }

  #isAffected({ from, to }: Connection): boolean {
    return this.#isCut(from, to) || this.#isCut(to, from);
  }

  #join(from: number, to: number, caller: Socket, listening: Endpoint): void {
    const callee = connect({ ...listening, noDelay: true });
    const [ofCaller, ofCallee] = [
      this.#wire(from, to).carry(caller),
      this.#wire(to, from).carry(callee),
    ];
    const connection = { from, to, caller, callee, ofCaller, ofCallee };
    this.#connections.add(connection);
    const hangUp = () => {
      const { delayMs = 0 } = this.#shape;
      if (delayMs === 0) this.#hangUp(connection);
      else setTimeout(() => this.#hangUp(connection), delayMs);
    };
    for (const socket of [caller, callee]) {
      socket.on("error", hangUp);
      socket.on("close", hangUp);
    }
    this.#apply(connection);
  }

  #wire(from: number, to: number): Wire {
    return this.#wires.getOrInsertComputed(`${from} ${to}`, () => new Wire(this.#shape));
  }

  #apply({ from, to, caller, callee, ofCaller, ofCallee }: Connection): void {
    setFlowing(ofCaller, callee, !this.#isCut(from, to));
    setFlowing(ofCallee, caller, !this.#isCut(to, from));
  }

  #hangUp(connection: Connection): void {
    this.#connections.delete(connection);
    connection.caller.destroy();
    connection.callee.destroy();
  }

  #callerOf(caller: Socket): number | undefined {
    const inode = inodeOf(caller.remotePort ?? 0, caller.localPort ?? 0);
    if (inode === undefined) return undefined;
    return this.#nodes.find((node) => {
      const pid = this.#pidOf(node);
      return pid !== undefined && holdsSocket(pid, inode);
    });
  }
}

function setFlowing(source: Readable, target: Socket, flows: boolean): void {
  // Piped twice, everything would arrive twice.
  source.unpipe(target);
  if (flows) source.pipe(target);
  else source.pause();
}

/** The socket whose own port is `local` and whose peer's is `remote`, by its number in /proc/net/tcp. */
function inodeOf(local: number, remote: number): string | undefined {
  const hex = (port: number) => port.toString(16).toUpperCase().padStart(4, "0");
  for (const line of readFileSync("/proc/net/tcp", "utf8").split("\n").slice(1)) {
    const [, localAddress, remoteAddress, , , , , , , inode] = line.trim().split(/\s+/);
    if (localAddress?.endsWith(`:${hex(local)}`) && remoteAddress?.endsWith(`:${hex(remote)}`)) {
      return inode;
    }
  }
  return undefined;
}

function holdsSocket(pid: number, inode: string): boolean {
  const folder = `/proc/${pid}/fd`;
  try {
    return readdirSync(folder).some((descriptor) => {
      try {
        return readlinkSync(`${folder}/${descriptor}`) === `socket:[${inode}]`;
      } catch {
        // Closed since.
        return false;
      }
    });
  } catch {
    // The process is gone.
    return false;
  }
}
