import { unreleased, type Release } from "#base/version.ts";
import type { Connection, Listener, Metrics, Sockets } from "#runtime/ports.ts";
import type { HealthMonitor } from "./health-monitor.ts";

/** A request line and headers longer than this are not from a probe. */
const requestBytesMax = 8_192;
/** A probe is over within moments. Beyond so many, the oldest connection makes way. */
const connectionsMax = 256;

interface Answer {
  readonly status: string;
  readonly body: string;
}

/**
 * `/live`, `/ready`, `/state` and `/metrics` over HTTP/1.1, one request per connection: what probes
 * and scrapers need and nothing else. It runs on the event loop of the node, so that no answer
 * means that the loop does not turn.
 */
export class HealthServer {
  readonly #health: HealthMonitor;
  readonly #metrics: Metrics;
  readonly #release: Release;
  readonly #clusterVersion: () => number | undefined;
  readonly #connections = new Set<Connection>();
  #listener: Listener | undefined;

  constructor(
    health: HealthMonitor,
    metrics: Metrics,
    release: Release = unreleased,
    clusterVersion: () => number | undefined = () => undefined,
  ) {
    this.#health = health;
    this.#metrics = metrics;
    this.#release = release;
    this.#clusterVersion = clusterVersion;
  }

  /** Resolves to the port. Rejects with AddressInUse. */
  async listen(
    sockets: Sockets,
    address: { readonly host: string; readonly port: number },
  ): Promise<number> {
    this.#listener = await sockets.listen(address, (connection) => {
      this.accept(connection);
    });
    return this.#listener.port;
  }

  accept(connection: Connection): void {
    const [oldest] = this.#connections;
    if (oldest !== undefined && this.#connections.size >= connectionsMax) {
      this.#connections.delete(oldest);
      oldest.destroy();
    }
    this.#connections.add(connection);
    let request = "";
    let isAnswered = false;
    let wake: () => void = () => {};
    connection.setHandler({
      onData: (bytes) => {
        if (isAnswered) return;
        request += Buffer.from(bytes).toString("latin1");
        if (!request.includes("\r\n\r\n") && !request.includes("\n\n")) {
          if (request.length > requestBytesMax) connection.destroy();
          return;
        }
        isAnswered = true;
        const [method = "", target = ""] = (request.split("\n", 1)[0] ?? "").split(" ");
        const path = target.split("?", 1)[0] ?? "";
        if (path !== "/metrics" || method !== "GET") {
          connection.write(encodeAnswer(this.#answer(method, path), method === "HEAD"));
          connection.end();
          return;
        }
        this.#sendMetrics(connection, () => new Promise((resolve) => (wake = resolve))).catch(
          () => {
            connection.destroy();
          },
        );
      },
      onDrain: () => {
        wake();
      },
      onClose: () => {
        this.#connections.delete(connection);
        wake();
      },
    });
  }

  /** As long as it takes: the end of the connection is the end of the text. */
  async #sendMetrics(connection: Connection, drained: () => Promise<void>): Promise<void> {
    connection.write(
      Buffer.from(headOf("200 OK", ["Content-Type: text/plain; version=0.0.4; charset=utf-8"])),
    );
    await this.#metrics.render((piece) =>
      connection.write(Buffer.from(piece)) ? undefined : drained(),
    );
    connection.end();
  }

  async close(): Promise<void> {
    await this.#listener?.close();
  }

  /** At the end of the detail: whoever reads the first line, the last or both finds there what always was there. */
  #build(): string {
    const { version, commit } = this.#release;
    const clusterVersion = this.#clusterVersion();
    const parts = [
      ...(commit === undefined ? [] : [`version=${version}`, `commit=${commit}`]),
      ...(clusterVersion === undefined ? [] : [`cluster_version=${clusterVersion}`]),
    ];
    return parts.length === 0 ? "" : ` (${parts.join(" ")})`;
  }

  #answer(method: string, path: string): Answer {
    if (method !== "GET" && method !== "HEAD") {
      return { status: "405 Method Not Allowed", body: "method-not-allowed\n" };
    }
    const { state, detail } = this.#health;
    switch (path) {
      case "/live":
        return { status: "200 OK", body: "live\n" };
      case "/ready":
        return state === "Ready"
          ? { status: "200 OK", body: "ready\n" }
          : { status: "503 Service Unavailable", body: `not-ready (${state})\n` };
      case "/":
      case "/state":
        return { status: "200 OK", body: `state=${state}\ndetail=${detail}${this.#build()}\n` };
      case "/metrics":
        return { status: "200 OK", body: "" };
      default:
        return { status: "404 Not Found", body: "not-found\n" };
    }
  }
}

function encodeAnswer({ status, body }: Answer, isHead: boolean): Uint8Array {
  const head = headOf(status, [
    "Content-Type: text/plain; charset=utf-8",
    `Content-Length: ${Buffer.byteLength(body)}`,
  ]);
  return Buffer.from(isHead ? head : head + body);
}

function headOf(status: string, fields: readonly string[]): string {
  const always = ["Cache-Control: no-store", "Connection: close"];
  return `${[`HTTP/1.1 ${status}`, ...fields, ...always].join("\r\n")}\r\n\r\n`;
}
