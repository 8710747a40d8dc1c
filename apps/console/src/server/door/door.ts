import "server-only";
import { createServer as createHttpServer, type IncomingMessage, type Server } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { lookup } from "node:dns/promises";
import { Server as NetServer } from "node:net";
import type { Configuration } from "../configuration.ts";
import { followKeyPair, type KeyPairFiles } from "../tls-files.ts";
import { isLoopbackAddress, markVisitor, visitorOf } from "./visitor.ts";

/** What the console listens on by itself when nobody says otherwise. */
const hostDefault = "127.0.0.1";

export type DoorOptions = Pick<Configuration, "host" | "url" | "https" | "isEncrypted">;

/**
 * Lets visitors in where the configuration says, and only there. Next has opened its own port by now, on every
 * address unless it was started with `-H`; no request is answered before this is through.
 *
 * Every request passes here first and gets the address of its socket, so that what a client claims to be stays
 * outside. Resolves to whether only this machine reaches the console. Throws one line when others would reach it
 * without encryption.
 */
export async function openDoor(
  next: Server | undefined,
  options: DoorOptions,
  isHostGiven: boolean,
): Promise<{ readonly isLocal: boolean }> {
  const found = next?.address() ?? null;
  if (next === undefined || found === null || typeof found === "string") {
    throw new Error(
      "The console cannot start: it does not find its own port, so it cannot tell who reaches it",
    );
  }
  const host = options.host ?? (isHostGiven ? found.address : hostDefault);
  const { address } = await lookup(host);
  const listensOnLoopback = isLoopbackAddress(address);
  if (!listensOnLoopback && !options.isEncrypted) {
    throw new Error(
      `The console cannot start: other machines reach it at ${host}, and nothing encrypts what they send. ` +
        "Set HOLO_CONSOLE_URL=https://… when a proxy in front does, or HOLO_CONSOLE_HTTPS_CERT and _KEY",
    );
  }

  next.prependListener("request", ({ headers, socket }: IncomingMessage) => {
    const visitor = visitorOf({
      headers,
      remoteAddress: socket.remoteAddress,
      listensOnLoopback,
      isBehindProxy: options.url !== undefined,
    });
    markVisitor(headers, visitor);
  });
  if (address !== found.address || options.https !== undefined) {
    // Only the port is closed: Next's own server goes on and answers what the other one hands to it.
    NetServer.prototype.close.call(next);
    await listen(next, { address, port: found.port, https: options.https });
  }
  // Requests that came before have not passed this door; browsers and supervisors ask again.
  next.closeAllConnections();
  return { isLocal: listensOnLoopback && options.url === undefined };
}

async function listen(
  next: Server,
  { address, port, https }: { address: string; port: number; https: DoorOptions["https"] },
): Promise<void> {
  const server = https === undefined ? createHttpServer() : httpsServer(https);
  server.keepAliveTimeout = next.keepAliveTimeout;
  for (const event of ["request", "upgrade"] as const) {
    server.on(event, (...given: unknown[]) => next.emit(event, ...given));
  }
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(port, address, resolve);
  });
}

/** Each connection meets the certificate that is in the files then. */
function httpsServer(files: KeyPairFiles): Server {
  const current = followKeyPair(files);
  let served = current();
  const pems = () => ({ cert: served.certificatePem, key: served.keyPem });
  const server = createHttpsServer(pems());
  return server.prependListener("connection", () => {
    const next = current();
    if (next === served) return;
    served = next;
    server.setSecureContext(pems());
  });
}

/** The server that Next made in this process and gives to nobody. */
export function findNextServer(): Server | undefined {
  const handles: unknown = Reflect.get(process, "_getActiveHandles")?.call(process);
  if (!Array.isArray(handles)) return undefined;
  return handles.find((handle): handle is Server => {
    if (!(handle instanceof NetServer) || !("closeAllConnections" in handle)) return false;
    const address = handle.address();
    return typeof address === "object" && String(address?.port) === process.env["PORT"];
  });
}
