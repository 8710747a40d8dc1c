import { setTimeout as sleep } from "node:timers/promises";
import { experimental, Metadata, status } from "@grpc/grpc-js";
import { addressesOf } from "./host-addresses.ts";

const scheme = "holo-name";
/** A channel that reaches none of its addresses asks again as soon as it has an answer. Without a pause, it would never let the event loop turn. */
const pauseMs = 250;

/**
 * Gives a channel the addresses of its host. The resolver of grpc-js begins anew for each channel, keeps an address for 30 s whatever has
 * become of it, and takes settings from the name's TXT records.
 */
class NameResolver implements experimental.Resolver {
  readonly #target: experimental.GrpcUri;
  readonly #listener: experimental.ResolverListener;
  /** Stands for the resolution under way. A channel that has been idle uses its resolver again after `destroy`. */
  #pending: object | undefined;
  #hasAnswered = false;

  constructor(target: experimental.GrpcUri, listener: experimental.ResolverListener) {
    this.#target = target;
    this.#listener = listener;
  }

  static getDefaultAuthority(target: experimental.GrpcUri): string {
    return target.path;
  }

  updateResolution(): void {
    if (this.#pending !== undefined) return;
    const pending = (this.#pending = {});
    void this.#resolve().then((endpoints) => {
      if (this.#pending !== pending) return;
      this.#pending = undefined;
      this.#hasAnswered = true;
      this.#listener(endpoints, {}, null, "");
    });
  }

  destroy(): void {
    this.#pending = undefined;
    this.#hasAnswered = false;
  }

  async #resolve(): Promise<Parameters<experimental.ResolverListener>[0]> {
    if (this.#hasAnswered) await sleep(pauseMs, undefined, { ref: false });
    const { path, authority: chosen = "" } = this.#target;
    const { host = "", port = 0 } = experimental.splitHostPort(path) ?? {};
    try {
      const addresses = chosen === "" ? await addressesOf(host) : [chosen];
      return { ok: true, value: addresses.map((each) => ({ addresses: [{ host: each, port }] })) };
    } catch (error) {
      const details = error instanceof Error ? error.message : String(error);
      return { ok: false, error: { code: status.UNAVAILABLE, details, metadata: new Metadata() } };
    }
  }
}

experimental.registerResolver(scheme, NameResolver);

/** What grpc-js is to dial for `name:port`: the given one of the name's IP addresses, or else the first that answers. */
export function namedTarget(target: string, ipAddress = ""): string {
  return `${scheme}://${ipAddress}/${target}`;
}
