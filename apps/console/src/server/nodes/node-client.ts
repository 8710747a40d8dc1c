import "server-only";
import { AdminCallFailed, AdminClient } from "@holo-fusion/admin-api/client";
import { followTlsFiles, type TlsFiles } from "../tls-files.ts";

/** Who asks for more time, or less, says so with `within`. */
const timeoutMs = 5_000;

export function connectNode(target: string, tls: TlsFiles | undefined): AdminClient {
  return new AdminClient({ target, timeoutMs, tls: tls && followTlsFiles(tls) });
}

/** A failure that the console itself finds, told like those of nodes. */
export function callFailed(status: string, details: string): AdminCallFailed {
  return new AdminCallFailed(details, { status, details });
}

/** By name: each route is bundled by itself and has a class of its own, and they share one watcher. */
export function isCallFailed(error: unknown): error is AdminCallFailed {
  return error instanceof Error && error.name === "AdminCallFailed";
}

const silent = ["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"];

/** Nobody answered, so another node may, or the same one later. */
export function isSilence(error: unknown): boolean {
  return isCallFailed(error) && silent.includes(error.status);
}
