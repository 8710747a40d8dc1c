import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const hasOpenssl = spawnSync("openssl", ["version"]).status === 0;

export interface CertificateOrder {
  /** Absent: it signs itself. */
  readonly signer?: string | undefined;
  readonly extensions?: readonly string[];
  /** Options of `openssl req`; by default those for a key on the curve P-256. */
  readonly keyOptions?: readonly string[];
  readonly days?: number;
}

const curveKey = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"];

/** A temporary folder, in which the program `openssl` makes certificates. */
export class CertificateFolder {
  readonly #root = mkdtempSync(join(tmpdir(), "holo-certificates-test-"));

  /** Makes `name.pem` and `name.key`. */
  issue(name: string, order: CertificateOrder = {}): void {
    const { signer, extensions = [], keyOptions = curveKey, days = 2 } = order;
    const words = [
      ...["req", "-x509", ...keyOptions, "-nodes", "-days", String(days), "-subj", `/CN=${name}`],
      ...["-keyout", `${name}.key`, "-out", `${name}.pem`],
      ...(signer === undefined ? [] : ["-CA", `${signer}.pem`, "-CAkey", `${signer}.key`]),
      ...extensions.flatMap((extension) => ["-addext", extension]),
    ];
    const { status, stderr } = spawnSync("openssl", words, { cwd: this.#root });
    if (status !== 0) throw new Error(String(stderr));
  }

  path(file: string): string {
    return join(this.#root, file);
  }

  read(file: string): string {
    return readFileSync(this.path(file), "utf8");
  }

  /** Writes the sources into the file, one after the other. */
  fill(file: string, ...sources: readonly string[]): void {
    writeFileSync(this.path(file), sources.map((source) => this.read(source)).join(""));
  }

  remove(): void {
    rmSync(this.#root, { recursive: true, force: true });
  }
}
