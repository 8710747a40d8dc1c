import { connectivityState, type ChannelOptions, type Client } from "@grpc/grpc-js";
import { newClient, type ClientTls, type TlsSource } from "./transport.ts";

/** The system would try an address that says nothing for two minutes, with pauses of up to one. */
const dialMsMax = 5_000;

const channelOptions: ChannelOptions = {
  // Who comes back is to be seen within a second, so the wait between attempts stays short.
  "grpc.initial_reconnect_backoff_ms": 200,
  "grpc.min_reconnect_backoff_ms": 200,
  "grpc.max_reconnect_backoff_ms": 900,
  // A machine that loses its power closes no connection, and the system would send to it for a quarter of an hour.
  "grpc.keepalive_time_ms": 5_000,
  "grpc.keepalive_timeout_ms": 10_000,
  // A new channel must not inherit the attempt that the old one is stuck in.
  "grpc.use_local_subchannel_pool": 1,
};

/** The way to a node or an agent. It finds them again after their machine has vanished and returned, also under another IP address. */
export class LastingChannel {
  readonly #dial: (tls: ClientTls | undefined) => Client;
  readonly #currentTls: () => ClientTls | undefined;
  #client: Client;
  /** What #client was made with. */
  #tls: ClientTls | undefined;
  /** Since then it has tried to connect, if it is not connected. */
  #dialledAtMs = performance.now();

  constructor(target: string, tls: TlsSource | undefined, options: ChannelOptions) {
    this.#dial = (current) => newClient(target, current, { ...channelOptions, ...options });
    this.#currentTls = typeof tls === "function" ? tls : () => tls;
    this.#tls = this.#currentTls();
    this.#client = this.#dial(this.#tls);
  }

  /**
   * Take it anew for each call. grpc-js has no limit for an attempt to connect, so one that takes too long ends with its client.
   * So does one with a certificate that has been renewed.
   */
  get client(): Client {
    const nowMs = performance.now();
    const state = this.#client.getChannel().getConnectivityState(false);
    const isDialling =
      state === connectivityState.CONNECTING || state === connectivityState.TRANSIENT_FAILURE;
    const tls = isDialling || state === connectivityState.IDLE ? this.#currentTls() : this.#tls;
    if (tls !== this.#tls || (isDialling && nowMs - this.#dialledAtMs >= dialMsMax)) {
      this.#client.close();
      this.#client = this.#dial(tls);
      this.#tls = tls;
    } else if (isDialling) return this.#client;
    this.#dialledAtMs = nowMs;
    return this.#client;
  }

  close(): void {
    this.#client.close();
  }
}
