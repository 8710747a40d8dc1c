import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import { ChannelCredentials, Client, type ChannelOptions } from "@grpc/grpc-js";

/** What a client shows and checks, all PEM; the key pair may be absent where the server asks for none. */
export interface ClientTls {
  readonly caPem: string;
  readonly certificatePem?: string | undefined;
  readonly keyPem?: string | undefined;
}

/**
 * grpc-js sends the target's host as the server name of TLS, where an IP address is not allowed: Node.js refuses to
 * connect. Such targets are sent this name, which our servers do not look at.
 */
const nameForAddresses = "holo-fusion.invalid";

/** Under TLS, the server's certificate has to be for the host in `target`, a name or an address. */
export function newClient(
  target: string,
  tls: ClientTls | undefined,
  options: ChannelOptions = {},
): Client {
  if (tls === undefined) return new Client(target, ChannelCredentials.createInsecure(), options);
  const pems = [
    Buffer.from(tls.caPem),
    tls.keyPem === undefined ? null : Buffer.from(tls.keyPem),
    tls.certificatePem === undefined ? null : Buffer.from(tls.certificatePem),
  ] as const;
  const host = target.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
  if (isIP(host) === 0) return new Client(target, ChannelCredentials.createSsl(...pems), options);
  const credentials = ChannelCredentials.createSsl(...pems, {
    checkServerIdentity: (_sent, certificate) => checkServerIdentity(host, certificate),
  });
  return new Client(target, credentials, {
    ...options,
    "grpc.ssl_target_name_override": nameForAddresses,
  });
}
