import "server-only";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import type { ClientTls } from "@holo-fusion/admin-api/transport";

export interface KeyPairFiles {
  readonly cert: string;
  readonly key: string;
}

export interface TlsFiles extends KeyPairFiles {
  readonly ca: string;
}

interface KeyPair {
  readonly certificatePem: string;
  readonly keyPem: string;
}

/** The certificate that the console shows to browsers. */
export function followKeyPair(files: KeyPairFiles): () => KeyPair {
  return follow(() => readKeyPair(files), isKeyPair);
}

/** What it shows to nodes and agents, and the authority that it trusts there. */
export function followTlsFiles(files: TlsFiles): () => ClientTls {
  return follow(
    () => ({ caPem: readFileSync(files.ca, "utf8"), ...readKeyPair(files) }),
    (tls) => isKeyPair(tls) && tls.caPem.includes("-----END CERTIFICATE-----"),
  );
}

/** Gives what the files hold when it is asked, or their last usable content: the same object until that changes. Throws if they cannot be read at first. */
function follow<Content>(
  read: () => Content,
  isUsable: (content: Content) => boolean,
): () => Content {
  let current = read();
  return () => {
    try {
      const next = read();
      if (!isDeepStrictEqual(next, current) && isUsable(next)) current = next;
    } catch {
      // A renewal may be halfway through the files.
    }
    return current;
  };
}

function readKeyPair({ cert, key }: KeyPairFiles): KeyPair {
  return { certificatePem: readFileSync(cert, "utf8"), keyPem: readFileSync(key, "utf8") };
}

function isKeyPair({ certificatePem, keyPem }: KeyPair): boolean {
  const isPair = new X509Certificate(certificatePem).checkPrivateKey(createPrivateKey(keyPem));
  // It throws for a chain that is cut short, or a key that is too weak.
  createSecureContext({ cert: certificatePem, key: keyPem });
  return isPair;
}
