import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { secureContextOf, whyPeersRefuse, whyUnusable } from "./certificates.ts";

const folder = mkdtempSync(join(tmpdir(), "holo-certificates-test-"));
const read = (name: string): string => readFileSync(join(folder, name), "utf8");
const openssl = (...words: readonly string[]) => spawnSync("openssl", words, { cwd: folder });

function issue(name: string, signer: string | undefined, ...extensions: readonly string[]): void {
  const { status, stderr } = openssl(
    ...["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"],
    ...["-subj", `/CN=${name}`, "-keyout", `${name}.key`, "-out", `${name}.pem`],
    ...(signer === undefined ? [] : ["-CA", `${signer}.pem`, "-CAkey", `${signer}.key`]),
    ...extensions.flatMap((extension) => ["-addext", extension]),
  );
  if (status !== 0) throw new Error(String(stderr));
}

afterAll(() => {
  rmSync(folder, { recursive: true });
});

describe.runIf(openssl("version").status === 0)("(needs openssl)", () => {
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
    const first = secureContextOf(tls);
    expect(secureContextOf(tls)).toBe(first);
    Object.assign(tls, { certificatePem: read("server.pem"), keyPem: read("server.key") });
    expect(secureContextOf(tls)).not.toBe(first);
  });

  test("a key with a passphrase is said to have one", () => {
    openssl("pkey", "-in", "right.key", "-aes256", "-passout", "pass:x", "-out", "locked.key");
    const tls = { certificatePem: read("right.pem"), keyPem: read("locked.key") };
    expect(whyUnusable(tls)).toContain("passphrase");
  });
});
