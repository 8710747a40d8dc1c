import { createPrivateKey } from "node:crypto";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { CertificateFolder, hasOpenssl } from "#testing/certificate-folder.ts";
import { serverContextOf, whyPeersRefuse, whyUnusable } from "./certificates.ts";

const folder = new CertificateFolder();
const read = (name: string): string => folder.read(name);

function issue(name: string, signer: string | undefined, ...extensions: readonly string[]): void {
  folder.issue(name, { signer, extensions });
}

afterAll(() => {
  folder.remove();
});

describe.runIf(hasOpenssl)("(needs openssl)", () => {
  beforeAll(() => {
    const names = "subjectAltName=DNS:db1.test,IP:127.0.0.1";
    issue("authority", undefined);
    issue("intermediate", "authority");
    issue("right", "authority", names, "extendedKeyUsage=serverAuth,clientAuth");
    issue("server", "authority", names, "extendedKeyUsage=serverAuth");
    issue("client", "authority", names, "extendedKeyUsage=clientAuth");
    issue("below", "intermediate", names);
    issue("own", undefined, names);
  });

  test.each([
    [["right"], "db1.test", undefined],
    [["right"], "127.0.0.1", undefined],
    [["below", "intermediate"], "db1.test", undefined],
    [["right"], "db2.test", "it is not for db2.test"],
    [["right"], "127.0.0.2", "it is not for 127.0.0.2"],
    [["server"], "db1.test", "it is not valid for both serverAuth and clientAuth"],
    [["client"], "db1.test", "it is not valid for both serverAuth and clientAuth"],
    [["own"], "db1.test", "it is signed by itself, and not by the authority"],
    [["below"], "db1.test", expect.stringContaining("lacks the intermediate certificates")],
  ])("the certificates %j for %s", async (chain, host, problem) => {
    const certificatePem = chain.map((name) => read(`${name}.pem`)).join("");
    const tls = { certificatePem, keyPem: read(`${chain[0]}.key`), caPem: read("authority.pem") };
    expect(await whyPeersRefuse(tls, host)).toEqual(problem);
  });

  test.each(["", "no certificate"])("the authority %j is none", async (caPem) => {
    const tls = { certificatePem: read("right.pem"), keyPem: read("right.key"), caPem };
    expect(await whyPeersRefuse(tls, "db1.test")).toContain("the authority has not signed it");
  });

  test("an intermediate certificate alone is no authority", async () => {
    const caPem = read("intermediate.pem");
    const tls = { certificatePem: read("below.pem"), keyPem: read("below.key"), caPem };
    expect(await whyPeersRefuse(tls, "db1.test")).toContain("lacks its root certificate");
  });

  test("connections share a context until the certificate is renewed", () => {
    const tls = { certificatePem: read("right.pem"), keyPem: read("right.key") };
    const first = serverContextOf(tls);
    expect(serverContextOf(tls)).toBe(first);
    Object.assign(tls, { certificatePem: read("server.pem"), keyPem: read("server.key") });
    expect(serverContextOf(tls)).not.toBe(first);
  });

  test("a key with a passphrase is said to have one", () => {
    const locked = {
      type: "pkcs8",
      format: "pem",
      cipher: "aes-256-cbc",
      passphrase: "x",
    } as const;
    const keyPem = String(createPrivateKey(read("right.key")).export(locked));
    const tls = { certificatePem: read("right.pem"), keyPem };
    expect(whyUnusable(tls)).toContain("passphrase");
  });
});
