import { isSameTls } from "@holo-fusion/admin-api/transport";
import { knobs } from "#base/knobs.ts";
import type { PeerTls } from "#rpc/transport-security.ts";
import { whyPeersRefuse, whyUnusable } from "#runtime/real/certificates.ts";
import { readTextFile } from "#runtime/real/text-file.ts";
import { ConfigError, type NodeConfig } from "./config.ts";

/**
 * What the files hold that the configuration names: certificates and users. Who makes or accepts connections keeps these
 * objects and reads them for each one, so that `reload` and `renew` take effect for the next.
 */
export class SecretFiles {
  readonly tls: PeerTls | undefined;
  readonly passwords: ReadonlyMap<string, string>;
  readonly #config: NodeConfig;
  readonly #passwords: Map<string, string>;

  private constructor(
    config: NodeConfig,
    content: { readonly tls: PeerTls | undefined; readonly passwords: Map<string, string> },
  ) {
    this.#config = config;
    this.tls = content.tls;
    this.#passwords = content.passwords;
    this.passwords = content.passwords;
  }

  /** Throws ConfigError for a file that cannot be read or says nothing that makes sense. */
  static async read(config: NodeConfig): Promise<SecretFiles> {
    return new SecretFiles(config, {
      tls: usable(await readTls(config)),
      passwords: await readPasswords(config),
    });
  }

  /** One line for the log, if the certificate will not do between nodes. It may still do for SQL clients. */
  async certificateWarning(): Promise<string | undefined> {
    const problem = this.tls && (await this.#whyPeersRefuse(this.tls));
    if (problem === undefined) return undefined;
    return `peers and operators who trust ${knobs.tlsCaFile.variable} will refuse ${knobs.tlsCertificateFile.variable}: ${problem}`;
  }

  /** Reads them again; throws as `read` does, and then everything stays as it was. */
  async reload(): Promise<void> {
    const tls = usable(await readTls(this.#config));
    const passwords = await readPasswords(this.#config);
    if (this.tls !== undefined && tls !== undefined) Object.assign(this.tls, tls);
    this.#passwords.clear();
    for (const [user, password] of passwords) this.#passwords.set(user, password);
  }

  /**
   * Takes the certificate and the authority from their files if those have changed, and resolves to whether they have. Nobody has asked for
   * it, so it throws ConfigError for what peers would refuse, whether they have their new files already or not.
   */
  async renew(): Promise<boolean> {
    const { tls } = this;
    const before = tls && { ...tls };
    const next = await readTls(this.#config);
    if (!tls || !before || !next || isSameTls(before, next)) return false;
    usable(next);
    const problem = await this.#whyPeersRefuse(next);
    if (problem !== undefined)
      throw new ConfigError(`peers would refuse the certificate: ${problem}`);
    if ((await this.#whyPeersRefuse({ ...next, caPem: before.caPem })) !== undefined) {
      throw new ConfigError(
        "peers who still trust only the former authority would refuse the certificate; SIGHUP takes it all the same",
      );
    }
    // A reload in the meantime has read the files later.
    if (!isSameTls(before, tls)) return false;
    Object.assign(tls, next);
    return true;
  }

  #whyPeersRefuse(tls: PeerTls): Promise<string | undefined> {
    const { advertiseHost, grpcAddress } = this.#config.values;
    return whyPeersRefuse(tls, advertiseHost || grpcAddress.host);
  }
}

async function readTls(config: NodeConfig): Promise<PeerTls | undefined> {
  const { tlsCertificateFile, tlsKeyFile, tlsCaFile } = config.values;
  if (tlsCertificateFile === "") return undefined;
  return {
    certificatePem: await readNamedFile(knobs.tlsCertificateFile.variable, tlsCertificateFile),
    keyPem: await readNamedFile(knobs.tlsKeyFile.variable, tlsKeyFile),
    caPem: await readNamedFile(knobs.tlsCaFile.variable, tlsCaFile),
  };
}

function usable(tls: PeerTls | undefined): PeerTls | undefined {
  const problem = tls && whyUnusable(tls);
  if (problem === undefined) return tls;
  throw new ConfigError(
    `${knobs.tlsCertificateFile.variable} and ${knobs.tlsKeyFile.variable} cannot be used: ${problem}`,
  );
}

async function readPasswords(config: NodeConfig): Promise<Map<string, string>> {
  const path = config.values.pgUsersFile;
  const passwords = new Map<string, string>();
  if (path === "") return passwords;
  const { variable } = knobs.pgUsersFile;
  const lines = (await readNamedFile(variable, path)).split(/\r?\n/);
  lines.forEach((line, index) => {
    if (line.trim() === "" || line.startsWith("#")) return;
    const colon = line.indexOf(":");
    if (colon < 1 || colon === line.length - 1) {
      throw new ConfigError(`${variable}: line ${index + 1} of ${path} is not user:password`);
    }
    passwords.set(line.slice(0, colon), line.slice(colon + 1));
  });
  return passwords;
}

async function readNamedFile(variable: string, path: string): Promise<string> {
  try {
    return await readTextFile(path);
  } catch (error) {
    throw new ConfigError(`${variable} is ${JSON.stringify(path)}, which cannot be read`, {
      cause: error,
    });
  }
}
