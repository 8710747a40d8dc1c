import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { logLine } from "./log.ts";
import { followTlsFiles } from "./tls-files.ts";

vi.mock("server-only", () => ({}));
vi.mock("./log.ts", () => ({ logLine: vi.fn() }));

test.runIf(spawnSync("openssl", ["version"]).status === 0)(
  "(needs openssl) renewed files are taken once all of them are there",
  () => {
    const folder = mkdtempSync(join(tmpdir(), "holo-console-tls-test-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = (name: string) => join(folder, name);
    for (const name of ["live", "next"]) {
      const words = `req -x509 -newkey ed25519 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.pem`;
      execFileSync("openssl", words.split(" "), { cwd: folder, stdio: "ignore" });
    }
    copyFileSync(path("live.pem"), path("ca.pem"));
    const current = followTlsFiles({
      ca: path("ca.pem"),
      cert: path("live.pem"),
      key: path("live.key"),
    });
    const first = current();

    for (const step of [
      () => {},
      () => rmSync(path("live.pem")),
      () => writeFileSync(path("live.pem"), ""),
      () => copyFileSync(path("next.pem"), path("live.pem")),
      () => writeFileSync(path("ca.pem"), ""),
      () => copyFileSync(path("next.key"), path("live.key")),
    ]) {
      step();
      expect(current()).toBe(first);
    }
    // Each reason is told once.
    expect(vi.mocked(logLine).mock.calls.flat()).toEqual([
      expect.stringContaining("ENOENT"),
      expect.stringContaining("PEM"),
      `The former certificate of ${path("live.pem")} stays in use: the key belongs to another certificate`,
      expect.stringContaining("ca.pem has no certificate"),
    ]);
    copyFileSync(path("next.pem"), path("ca.pem"));
    expect(current().certificatePem).toBe(readFileSync(path("next.pem"), "utf8"));
  },
);
