import { ServerCredentials, type ChannelOptions } from "@grpc/grpc-js";
import { isSameTls } from "@holo-fusion/admin-api/transport";

/** Certificates for traffic between nodes and for the admin service. All PEM. A renewal changes them in place, so each connection reads them anew. */
export interface PeerTls {
  readonly certificatePem: string;
  readonly keyPem: string;
  /** The authority whose certificates peers must show: TLS here is always mutual. */
  readonly caPem: string;
}

export function serverCredentials(tls: PeerTls | undefined): ServerCredentials {
  if (tls === undefined) return ServerCredentials.createInsecure();
  return ServerCredentials.createSsl(
    Buffer.from(tls.caPem),
    [{ cert_chain: Buffer.from(tls.certificatePem), private_key: Buffer.from(tls.keyPem) }],
    true,
  );
}

/** What is used of node:http2's server under TLS. */
export interface TlsServer {
  prependListener(event: "connection", listener: () => void): void;
  setSecureContext(pems: {
    readonly cert: string;
    readonly key: string;
    readonly ca: Buffer;
  }): void;
}

/** Lets each connection to the server meet what `tls` holds then. The server was made with `first`. */
export function followRenewals(server: TlsServer, tls: PeerTls, first: PeerTls): void {
  let served = first;
  server.prependListener("connection", () => {
    if (isSameTls(tls, served)) return;
    served = { ...tls };
    // Node.js takes an empty text for no choice of authority, and trusts all of the system's. An empty buffer trusts none.
    const ca = Buffer.from(tls.caPem);
    server.setSecureContext({ cert: tls.certificatePem, key: tls.keyPem, ca });
  });
}

const messageBytesMax = 64 * 1024 * 1024;

/**
 * The default HTTP/2 window of 64 KB would halve the throughput of one stream at 1 ms distance. Beside a peer that
 * gets the processor ten times a second, it would leave less than a megabyte a second, and heartbeats behind that.
 */
export const streamWindowBytes = 4 * 1024 * 1024;

export const channelOptions: ChannelOptions = {
  "grpc.max_receive_message_length": messageBytesMax,
  "grpc.max_send_message_length": messageBytesMax,
  "grpc-node.flow_control_window": streamWindowBytes,
  "grpc-node.max_session_memory": 64,
  "grpc.keepalive_time_ms": 5_000,
  "grpc.keepalive_timeout_ms": 3_000,
  "grpc.enable_channelz": 0,
  // Each attempt has its own connection: how long to wait before the next one is our decision.
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_retries": 0,
};

/** A ping waits behind all that the windows have let into the sockets. At 10 Mbit/s, those of two streams take almost 7 s. */
export const rowChannelOptions: ChannelOptions = {
  ...channelOptions,
  "grpc.keepalive_timeout_ms": 10_000,
};

/** With its bookkeeping for channelz off, grpc-js 1.14 does not know its sessions and cannot close them. */
export const serverOptions: ChannelOptions = { ...rowChannelOptions, "grpc.enable_channelz": 1 };
