import { createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import type { TlsServerOptions } from "#runtime/ports.ts";

/** Why no connection could be made with these; undefined if one can. */
export function whyUnusable({ certificatePem, keyPem }: TlsServerOptions): string | undefined {
  try {
    // OpenSSL takes an empty text for none, and a key of another kind for that of a second certificate.
    const isPair = new X509Certificate(certificatePem).checkPrivateKey(createPrivateKey(keyPem));
    createSecureContext({ cert: certificatePem, key: keyPem });
    return isPair ? undefined : "the key is not that of the certificate";
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/** Of the first certificate in the text. */
export function expiryMsOf(certificatePem: string): number {
  return Date.parse(new X509Certificate(certificatePem).validTo);
}
