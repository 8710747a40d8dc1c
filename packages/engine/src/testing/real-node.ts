import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { holoctl } from "#node/holoctl.ts";
import { main } from "#node/main.ts";
import { freePort } from "./free-port.ts";

interface NodePorts {
  readonly sql: number;
  readonly health: number;
  readonly grpc: number;
}

/** One node in this process, on free ports and with a folder of its own. The owner calls stop(). */
export class RealNode {
  readonly folder: string;
  readonly #ports: NodePorts;
  readonly #exited = Promise.withResolvers<void>();
  #onSignal: (name: string) => void = () => {};

  private constructor(folder: string, ports: NodePorts) {
    this.folder = folder;
    this.#ports = ports;
  }

  /** On a folder that is there already, or a new one. */
  static async start(
    flags: readonly string[] = [],
    folder = mkdtempSync(join(tmpdir(), "holo-node-test-")),
  ): Promise<RealNode> {
    const ports = { sql: await freePort(), health: await freePort(), grpc: await freePort() };
    const node = new RealNode(folder, ports);
    await main({
      arguments: [
        "--log-level=silent",
        `--health-addr=127.0.0.1:${ports.health}`,
        `--grpc-addr=127.0.0.1:${ports.grpc}`,
        `--pg-port=${ports.sql}`,
        `--data-dir=${folder}`,
        ...flags,
      ],
      environment: {},
      writeOut: () => {},
      writeError: () => {},
      onSignal: (handler) => (node.#onSignal = handler),
      onCrash: () => {},
      exit(): never {
        node.#exited.resolve();
        return undefined as never;
      },
    });
    return node;
  }

  get grpcAddress(): string {
    return `127.0.0.1:${this.#ports.grpc}`;
  }

  async connect(options: pg.ClientConfig = {}): Promise<pg.Client> {
    const client = new pg.Client({
      host: "127.0.0.1",
      port: this.#ports.sql,
      user: "datafusion",
      database: "datafusion",
      ...options,
    });
    await client.connect();
    return client;
  }

  /** The text of /metrics. */
  async metrics(): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.#ports.health}/metrics`)).text();
  }

  async holoctl(words: readonly string[]): Promise<{ code: number; out: string }> {
    let out = "";
    const code = await holoctl({
      arguments: [...words, "--target", this.grpcAddress],
      environment: { USER: "tester" },
      isTerminal: false,
      writeOut: (text) => (out += text),
      writeError: (text) => (out += text),
    });
    return { code, out };
  }

  /** For another start on the folder. */
  async shutDown(): Promise<void> {
    this.#onSignal("SIGTERM");
    await this.#exited.promise;
  }

  async stop(): Promise<void> {
    await this.shutDown();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
