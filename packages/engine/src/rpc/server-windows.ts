import { streamWindowBytes } from "./transport-security.ts";

/** All three streams of a peer fill their windows without waiting for each other. */
const sessionWindowBytes = 3 * streamWindowBytes;

/** What is used of node:http2's server and its sessions. */
export interface Http2Server {
  on(event: "session", listener: (session: Http2Session) => void): void;
}

interface Http2Session {
  settings(settings: { readonly initialWindowSize: number }): void;
  setLocalWindowSize(bytes: number): void;
}

/**
 * Lets peers send to this server as far ahead as servers may send to their clients. grpc-js 1.14 applies
 * `grpc-node.flow_control_window` to clients only, and has no option for servers.
 */
export function widenWindows(http2Server: Http2Server): void {
  http2Server.on("session", (session) => {
    session.settings({ initialWindowSize: streamWindowBytes });
    session.setLocalWindowSize(sessionWindowBytes);
  });
}
