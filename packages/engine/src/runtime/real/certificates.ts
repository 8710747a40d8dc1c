import { constants, createHash, createPrivateKey, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { duplexPair } from "node:stream";
import {
  connect,
  createSecureContext,
  createServer,
  type SecureContext,
  type TLSSocket,
} from "node:tls";
import type { TlsServerOptions } from "#runtime/ports.ts";

/** Why no connection could be made with these; undefined if one can. */
export function whyUnusable({ certificatePem, keyPem }: TlsServerOptions): string | undefined {
  // OpenSSL would say "interrupted or cancelled".
  if (keyPem.includes("ENCRYPTED")) return "the key has a passphrase; store it without one";
  try {
    // OpenSSL takes an empty text for none, and a key of another kind for that of a second certificate.
    const isPair = new X509Certificate(certificatePem).checkPrivateKey(createPrivateKey(keyPem));
    createSecureContext({ cert: certificatePem, key: keyPem });
    return isPair ? undefined : "the key is not that of the certificate";
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

export interface ServerContext {
  readonly secureContext: SecureContext;
  readonly certificateHash: Uint8Array | undefined;
}

const contexts = new WeakMap<
  TlsServerOptions,
  TlsServerOptions & { readonly context: ServerContext }
>();

/** To make one takes milliseconds of the event loop, so connections share it for as long as the options hold the same. */
export function serverContextOf(options: TlsServerOptions): ServerContext {
  const { certificatePem, keyPem, clientCaPem } = options;
  const known = contexts.get(options);
  if (
    known?.certificatePem === certificatePem &&
    known.keyPem === keyPem &&
    known.clientCaPem === clientCaPem
  ) {
    return known.context;
  }
  const secureContext = createSecureContext({
    cert: certificatePem,
    key: keyPem,
    ca: clientCaPem,
    minVersion: "TLSv1.2",
    // As in PostgreSQL, no session is resumed.
    secureOptions: constants.SSL_OP_NO_TICKET,
  });
  const context = { secureContext, certificateHash: endPointHash(certificatePem) };
  contexts.set(options, { certificatePem, keyPem, clientCaPem, context });
  return context;
}

/**
 * RFC 5929, section 4.1: the hash function is that of the certificate's signature, and at least SHA-256.
 * The signatures Ed25519, Ed448 and RSA-PSS name none.
 */
function endPointHash(certificatePem: string): Uint8Array | undefined {
  const { raw, signatureAlgorithm } = new X509Certificate(certificatePem);
  const named = /^(?:ecdsa-with-)?(md5|sha1|sha224|sha256|sha384|sha512)(?:WithRSAEncryption)?$/i
    .exec(signatureAlgorithm ?? "")?.[1]
    ?.toLowerCase();
  if (named === undefined) return undefined;
  return createHash(named === "md5" || named === "sha1" ? "sha256" : named)
    .update(raw)
    .digest();
}

/** The usual mistakes, by OpenSSL's name for them. */
const refusals: Readonly<Record<string, string>> = {
  INVALID_PURPOSE: "it is not valid for both serverAuth and clientAuth",
  DEPTH_ZERO_SELF_SIGNED_CERT: "it is signed by itself, and not by the authority",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    "the authority has not signed it, or its file lacks the intermediate certificates",
  UNABLE_TO_GET_ISSUER_CERT: "the file of the authority lacks its root certificate",
  CERT_HAS_EXPIRED: "it or its authority has expired",
  CERT_NOT_YET_VALID: "it or its authority is not valid yet",
};

/**
 * Why those who trust the same authority would refuse a node with this certificate, which they reach as `host`; undefined if they would not.
 * TLS does not tell the refused side why, so this makes a handshake with itself, in memory.
 */
export async function whyPeersRefuse(
  { certificatePem, keyPem, caPem }: TlsServerOptions & { readonly caPem: string },
  host: string,
): Promise<string | undefined> {
  // An empty text would stand for the system's authorities.
  const options = {
    cert: certificatePem,
    key: keyPem,
    ca: Buffer.from(caPem),
    rejectUnauthorized: false,
  };
  const [near, far] = duplexPair();
  try {
    const server = createServer({ ...options, requestCert: true });
    const accepted = once(server, "secureConnection") as Promise<[TLSSocket]>;
    server.on("tlsClientError", (error) => server.emit("error", error));
    server.emit("connection", far);
    const client = connect({ ...options, socket: near, host });
    const [[served]] = await Promise.all([accepted, once(client, "secureConnect")]);
    const refuser = [client, served].find(({ authorized }) => !authorized);
    if (refuser === undefined) return undefined;
    const code = String(refuser.authorizationError);
    if (code === "ERR_TLS_CERT_ALTNAME_INVALID") return `it is not for ${host}`;
    return refusals[code] ?? code;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  } finally {
    near.destroy();
    far.destroy();
  }
}

/** Of the first certificate in the text. */
export function expiryMsOf(certificatePem: string): number {
  return Date.parse(new X509Certificate(certificatePem).validTo);
}
