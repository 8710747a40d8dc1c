import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { once } from "node:events";
import {
  createServer,
  get as getHttp,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type Server,
} from "node:http";
import { get as getHttps } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, test, vi } from "vitest";

vi.mock("server-only", () => ({}));
const { findNextServer, openDoor } = await import("./door.ts");
const { markedVisitor } = await import("./visitor.ts");

const plain = { host: undefined, url: undefined, https: undefined, isEncrypted: false };

describe("the door", () => {
  let next: Server;
  let folder: string | undefined;

  /** Stands for Next's server: it tells what it was told about the visitor. */
  async function startNext(host: string): Promise<number> {
    next = createServer((request, response) => {
      const { ipAddress, isLocal } = markedVisitor(headersOf(request.headers));
      response.end(JSON.stringify([ipAddress, isLocal ? "yes" : "no"]));
    });
    await new Promise<void>((resolve) => {
      next.listen(0, host, resolve);
    });
    const address = next.address();
    if (address === null || typeof address === "string") throw new Error("no port");
    return address.port;
  }

  afterEach(() => {
    next.close();
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
    folder = undefined;
  });

  test("leads to this machine alone when nobody says otherwise", async () => {
    const port = await startNext("0.0.0.0");
    expect(await answerOf(`http://127.0.0.2:${port}`)).toBe('[null,"no"]');

    const { isLocal } = await openDoor(next, plain, false);
    expect(isLocal).toBe(true);
    expect(await answerOf(`http://127.0.0.1:${port}`)).toBe('["127.0.0.1","yes"]');
    // Any address but the one of the door stands for the machine's others.
    await expect(answerOf(`http://127.0.0.2:${port}`)).rejects.toThrow("ECONNREFUSED");
  });

  test("tells the address of the socket, whatever a client claims", async () => {
    const port = await startNext("127.0.0.1");
    await openDoor(next, { ...plain, host: "127.0.0.1" }, true);
    const headers = { "x-forwarded-for": "203.0.113.9", "x-holo-fusion-door": "yes local" };
    expect(await answerOf(`http://127.0.0.1:${port}`, { headers })).toBe('["127.0.0.1","no"]');
  });

  test("knows nothing of who came before it was there, whatever he says", async () => {
    const port = await startNext("127.0.0.1");
    const [headers] = await Promise.all([
      once(next, "request").then(([request]) => (request as IncomingMessage).headers),
      answerOf(`http://127.0.0.1:${port}`, {
        headers: { "x-forwarded-for": "127.0.0.1", "x-holo-fusion-door": "yes local" },
      }),
    ]);
    expect(markedVisitor(headersOf(headers))).toEqual({ ipAddress: undefined, isLocal: false });
  });

  test("stays shut to other machines without encryption, and says what to set", async () => {
    await startNext("0.0.0.0");
    const byVariable = openDoor(next, { ...plain, host: "0.0.0.0" }, false);
    await expect(byVariable).rejects.toThrow("HOLO_CONSOLE_URL=https://");
    await expect(openDoor(next, plain, true)).rejects.toThrow("0.0.0.0");
  });

  test("opens to others behind a proxy, who see nobody as local", async () => {
    const port = await startNext("127.0.0.1");
    const behindProxy = {
      ...plain,
      host: "0.0.0.0",
      url: "https://holo.example",
      isEncrypted: true,
    };
    expect(await openDoor(next, behindProxy, true)).toEqual({ isLocal: false });
    const headers = { "x-forwarded-for": "203.0.113.9, 192.0.2.7" };
    expect(await answerOf(`http://127.0.0.2:${port}`, { headers })).toBe('["192.0.2.7","no"]');
  });

  test("speaks HTTPS by itself when it has a certificate, and takes a renewed one", async () => {
    const port = await startNext("127.0.0.1");
    folder = mkdtempSync(join(tmpdir(), "holo-door-"));
    const https = { cert: join(folder, "cert.pem"), key: join(folder, "key.pem") };
    const words =
      "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=localhost";
    const issue = () => {
      const files = ["-keyout", https.key, "-out", https.cert];
      const names = ["-addext", "subjectAltName=IP:127.0.0.1"];
      execFileSync("openssl", [...words.split(" "), ...names, ...files], { stdio: "ignore" });
      return readFileSync(https.cert);
    };
    const ca = issue();
    await openDoor(next, { ...plain, https, isEncrypted: true }, true);
    expect(await answerOf(`https://127.0.0.1:${port}`, { ca })).toBe('["127.0.0.1","yes"]');
    await expect(answerOf(`http://127.0.0.1:${port}`)).rejects.toThrow();
    expect(await answerOf(`https://127.0.0.1:${port}`, { ca: issue() })).toBe(
      '["127.0.0.1","yes"]',
    );
  });

  test("finds the server by its port", async () => {
    const port = await startNext("127.0.0.1");
    vi.stubEnv("PORT", String(port));
    expect(findNextServer()).toBe(next);
    vi.stubEnv("PORT", "1");
    expect(findNextServer()).toBeUndefined();
    vi.unstubAllEnvs();
  });
});

/** As Next gives them to a page. */
function headersOf(headers: IncomingHttpHeaders): Headers {
  return new Headers(Object.entries(headers).map(([name, value]) => [name, String(value)]));
}

function answerOf(url: string, options: { headers?: Record<string, string>; ca?: Buffer } = {}) {
  return new Promise<string>((resolve, reject) => {
    const read = (response: IncomingMessage) => {
      let text = "";
      response.on("data", (chunk: Buffer) => {
        text += chunk.toString();
      });
      response.on("end", () => resolve(text));
    };
    const ask = url.startsWith("https:") ? getHttps : getHttp;
    ask(url, { agent: false, ...options }, read).on("error", reject);
  });
}
