/** Shares out the files that this process may have open. Without one for the next segment of its log, a node stops. */
import { readFileSync } from "node:fs";
import type { Socket } from "node:net";

/** For the store, the log, temporary files, threads and connections to peers. */
const ownFiles = 128;
/** Beside SQL sessions: peers, probes, and clients that are about to be refused. */
const otherSockets = 64;

const socketsMax = Math.max(readLimit() - ownFiles, 2 * otherSockets);
let socketCount = 0;

export const sessionsMax = socketsMax - otherSockets;

export interface SocketServer {
  maxConnections: number;
  on(event: "connection", listener: (socket: Socket) => void): void;
}

/** For the server of a library, which has no bound of its own. It leaves half to the others. */
export function boundConnections(server: SocketServer): void {
  server.maxConnections = Math.ceil(socketsMax / 2);
  server.on("connection", admitSocket);
}

/** Counts an accepted socket until it closes. If it is one too many, closes it and returns false. */
export function admitSocket(socket: Socket): boolean {
  if (socketCount >= socketsMax) {
    socket.destroy();
    return false;
  }
  socketCount++;
  socket.once("close", () => socketCount--);
  return true;
}

/** Node.js raises the soft limit to the hard one when it starts. Infinity where the system does not say. */
function readLimit(): number {
  try {
    const limits = readFileSync("/proc/self/limits", "utf8");
    return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}
