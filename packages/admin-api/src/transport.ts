import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import { ChannelCredentials, Client, type ChannelOptions } from "@grpc/grpc-js";
import { namedTarget } from "./name-resolver.ts";

/** What a client shows and checks, all PEM; the key pair may be absent where the server asks for none. */
export interface ClientTls {
  readonly caPem: string;
  readonly certificatePem?: string | undefined;
  readonly keyPem?: string | undefined;
}

export function isSameTls(one: ClientTls, other: ClientTls): boolean {
  return (
    one.caPem === other.caPem &&
    one.certificatePem === other.certificatePem &&
    one.keyPem === other.keyPem
  );
}

/** A function is asked before each new connection, and gives the same object until a certificate is renewed. */
export type TlsSource = ClientTls | (() => ClientTls);

/**
 * grpc-js sends the target's host as the server name of TLS, where an IP address is not allowed: Node.js refuses to
 * connect. Such targets are sent this name, which our servers do not look at.
 */
const nameForAddresses = "holo-fusion.invalid";

/** Nodes, agents and their operators talk directly. A machine's `https_proxy` is its way to the internet, and grpc-js would use it. */
const direct: ChannelOptions = { "grpc.enable_http_proxy": 0 };

/** The host of `name:port`. Undefined for an IP address, and for the other forms that grpc-js knows. */
export function nameIn(target: string): string | undefined {
  const host = /^([^:/[\]]+):\d+$/.exec(target)?.[1];
  return host !== undefined && isIP(host) === 0 ? host : undefined;
}

/**
 * Under TLS, the server's certificate has to be for the host in `target`, a name or an address. `ipAddress` chooses among those of a name.
 */
export function newClient(
  target: string,
  tls: ClientTls | undefined,
  given: ChannelOptions = {},
  ipAddress?: string,
): Client {
  const options = { ...direct, ...given };
  const dialled = nameIn(target) === undefined ? target : namedTarget(target, ipAddress);
  if (tls === undefined) return new Client(dialled, ChannelCredentials.createInsecure(), options);
  const pems = [
    Buffer.from(tls.caPem),
    tls.keyPem === undefined ? null : Buffer.from(tls.keyPem),
    tls.certificatePem === undefined ? null : Buffer.from(tls.certificatePem),
  ] as const;
  const host = target.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
  if (isIP(host) === 0) return new Client(dialled, ChannelCredentials.createSsl(...pems), options);
  const credentials = ChannelCredentials.createSsl(...pems, {
    checkServerIdentity: (_sent, certificate) => checkServerIdentity(host, certificate),
  });
  return new Client(dialled, credentials, {
    ...options,
    "grpc.ssl_target_name_override": nameForAddresses,
  });
}
