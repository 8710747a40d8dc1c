import "server-only";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import type { ClientTls } from "@holo-fusion/admin-api/transport";
import { logLine } from "./log.ts";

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
  return follow(files, () => readKeyPair(files), requireKeyPair);
}

/** What it shows to nodes and agents, and the authority that it trusts there. */
export function followTlsFiles(files: TlsFiles): () => ClientTls {
  return follow(
    files,
    () => ({ caPem: readFileSync(files.ca, "utf8"), ...readKeyPair(files) }),
    (tls) => {
      requireKeyPair(tls);
      if (!tls.caPem.includes("-----END CERTIFICATE-----"))
        throw new Error(`${files.ca} has no certificate`);
    },
  );
}

/** Gives what the files hold when it is asked, or their last usable content: the same object until that changes. Throws if they cannot be read at first. */
function follow<Content>(
  { cert }: KeyPairFiles,
  read: () => Content,
  requireUsable: (content: Content) => void,
): () => Content {
  let current = read();
  let toldReason: string | undefined;
  return () => {
    try {
      const next = read();
      if (!isDeepStrictEqual(next, current)) {
        requireUsable(next);
        current = next;
      }
      toldReason = undefined;
    } catch (error) {
      // A renewal may be halfway through the files. One that has failed would otherwise show only when the certificate expires.
      const reason = error instanceof Error ? error.message : String(error);
      if (reason !== toldReason)
        logLine(`The former certificate of ${cert} stays in use: ${reason}`);
      toldReason = reason;
    }
    return current;
  };
}

function readKeyPair({ cert, key }: KeyPairFiles): KeyPair {
  return { certificatePem: readFileSync(cert, "utf8"), keyPem: readFileSync(key, "utf8") };
}

function requireKeyPair({ certificatePem, keyPem }: KeyPair): void {
  const isPair = new X509Certificate(certificatePem).checkPrivateKey(createPrivateKey(keyPem));
  if (!isPair) throw new Error("the key belongs to another certificate");
  // It throws for a chain that is cut short, or a key that is too weak.
  createSecureContext({ cert: certificatePem, key: keyPem });
}
