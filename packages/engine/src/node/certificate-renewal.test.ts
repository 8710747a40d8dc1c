import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { CertificateFolder, hasOpenssl } from "#testing/certificate-folder.ts";
import { takeRenewals } from "./certificate-renewal.ts";
import { readConfig } from "./config.ts";
import { SecretFiles } from "./secret-files.ts";

const folder = new CertificateFolder();

afterAll(() => {
  folder.remove();
});

function put(name: string, ...authorities: readonly string[]): void {
  folder.fill("live.pem", `${name}.pem`);
  folder.fill("live.key", `${name}.key`);
  folder.fill("live-ca.pem", ...authorities.map((authority) => `${authority}.pem`));
}

function startWith(name: string, ...authorities: readonly string[]): Promise<SecretFiles> {
  put(name, ...authorities);
  const flags = [
    `--tls-cert-file=${folder.path("live.pem")}`,
    `--tls-key-file=${folder.path("live.key")}`,
    `--tls-ca-file=${folder.path("live-ca.pem")}`,
  ];
  return SecretFiles.read(readConfig(flags, {}));
}

describe.runIf(hasOpenssl)("(needs openssl)", () => {
  beforeAll(() => {
    const extensions = ["subjectAltName=IP:127.0.0.1"];
    folder.issue("ca");
    folder.issue("next-ca");
    folder.issue("first", { signer: "ca", extensions });
    folder.issue("second", { signer: "ca", extensions });
    folder.issue("next", { signer: "next-ca", extensions });
    folder.issue("elsewhere", { signer: "ca", extensions: ["subjectAltName=DNS:db9.test"] });
  });

  test.each(["reload", "renew"] as const)(
    "%s takes a certificate only with its key",
    async (way) => {
      const secrets = await startWith("first", "ca");
      const { tls } = secrets;
      folder.fill("live.pem");
      await expect(secrets[way]()).rejects.toThrow("cannot be used");
      folder.fill("live.pem", "second.pem");
      await expect(secrets[way]()).rejects.toThrow("cannot be used");
      expect(tls?.certificatePem).toBe(folder.read("first.pem"));
      folder.fill("live.key", "second.key");
      await secrets[way]();
      expect(tls?.certificatePem).toBe(folder.read("second.pem"));
    },
  );

  test("an authority is replaced without a signal in three steps", async () => {
    const secrets = await startWith("first", "ca");
    for (const [name, ...authorities] of [
      ["first", "ca", "next-ca"],
      ["next", "ca", "next-ca"],
      ["next", "next-ca"],
    ] as const) {
      put(name, ...authorities);
      expect([await secrets.renew(), await secrets.renew()]).toEqual([true, false]);
    }
    expect(secrets.tls?.caPem).toBe(folder.read("next-ca.pem"));
  });

  test.each([
    ["elsewhere", ["ca"], "it is not for 127.0.0.1"],
    ["first", ["next-ca"], "the authority has not signed it"],
    ["first", [], "the authority has not signed it"],
    ["next", ["next-ca"], "trust only the former authority"],
    ["next", ["ca", "next-ca"], "trust only the former authority"],
  ])(
    "the certificate %s with the authorities %j takes a signal",
    async (name, authorities, why) => {
      const secrets = await startWith("first", "ca");
      const before = { ...secrets.tls };
      put(name, ...authorities);
      await expect(secrets.renew()).rejects.toThrow(why);
      expect(secrets.tls).toEqual(before);
      await secrets.reload();
      expect(secrets.tls).not.toEqual(before);
    },
  );

  test("the log tells of a renewal, and once of files that stay unusable", async () => {
    const secrets = await startWith("first", "ca");
    const renew = vi.spyOn(secrets, "renew");
    const lines: string[] = [];
    const say = (line: string) => void lines.push(line);
    let beat = (): void => {};
    const every = (_intervalMs: number, run: () => void) => {
      beat = run;
      return () => {};
    };
    onTestFinished(takeRenewals({ every }, secrets, { info: say, warn: say }));
    const linesOfNextLook = async () => {
      beat();
      await Promise.allSettled([renew.mock.results.at(-1)?.value]);
      return lines.splice(0);
    };
    expect(await linesOfNextLook()).toEqual([]);
    folder.fill("live.pem", "second.pem");
    expect(await linesOfNextLook()).toEqual([]);
    expect(await linesOfNextLook()).toEqual([expect.stringContaining("are not used")]);
    expect(await linesOfNextLook()).toEqual([]);
    folder.fill("live.key", "second.key");
    expect(await linesOfNextLook()).toEqual([expect.stringContaining("new connections use them")]);
  });
});
