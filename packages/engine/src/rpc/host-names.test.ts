import dns from "node:dns";
import { once } from "node:events";
import { connect, createServer, isIP, type AddressInfo, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { AdminClient } from "@holo-fusion/admin-api/client";
import { adminHandlers, adminService } from "@holo-fusion/admin-api/server";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { JoinRefused, type JoinRefusalReason, type JoinRequest } from "#cluster/join.ts";
import { PromMetrics } from "#runtime/real/prom-metrics.ts";
import { realRuntime } from "#runtime/real/real-runtime.ts";
import { SimLog, type LogLine } from "#runtime/sim/sim-log.ts";
import { adminApi } from "#testing/admin-fixtures.ts";
import { GrpcNetwork } from "./grpc-network.ts";
import { GrpcJoinClient, joinHandler } from "./join-rpc.ts";
import { RpcServer } from "./rpc-server.ts";

/** What the name service says. The process remembers names, so each test has its own. */
const zone = new Map<
  string,
  { readonly addresses: readonly string[]; readonly delayMs?: number }
>();

beforeEach(() => {
  const lookup = async (name: string) => {
    const { addresses, delayMs } = zone.get(name) ?? {};
    if (delayMs !== undefined) await sleep(delayMs);
    if (addresses === undefined) throw Object.assign(new Error(name), { code: "ENOTFOUND" });
    return addresses.map((address) => ({ address, family: isIP(address) }));
  };
  vi.spyOn(dns.promises, "lookup").mockImplementation(lookup as never);
  vi.spyOn(dns.promises, "resolveTxt").mockResolvedValue([]);
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

const patiently = { timeout: 25_000 };

interface Place {
  readonly host?: string;
  readonly port?: number;
  /** Without one, it lets everybody join. */
  readonly refusal?: JoinRefusalReason;
}

async function startNode(self: number, { host = "127.0.0.1", port = 0, refusal }: Place = {}) {
  const logged: LogLine[] = [];
  const log = new SimLog((line) => logged.push(line));
  const runtime = realRuntime({ log, metrics: new PromMetrics() });
  const network = new GrpcNetwork(runtime, { self, clusterId: () => "c1", tls: undefined });
  const states: string[] = [];
  network.onPeerState((_node, state) => states.push(state));
  const server = new RpcServer();
  server.addPeerService({
    exchange: (stream) => network.accept(stream),
    join: joinHandler(runtime, {
      handleJoin: ({ wallMs }) =>
        refusal === undefined
          ? Promise.resolve({ clusterId: `of ${self}`, peers: [], clusterVersion: 1, wallMs })
          : Promise.reject(new JoinRefused(refusal, `node ${self} says no`)),
    }),
  });
  server.addService(
    adminService,
    adminHandlers(log, () => adminApi({ probe: () => Promise.resolve([]) })),
  );
  const close = () => {
    network.close();
    server.close();
  };
  onTestFinished(close);
  const bound = await server.listen({ host, port }, undefined);
  return { network, clock: runtime.clock, states, logged, close, port: bound };
}

describe("a peer", () => {
  test("is reached although each lookup takes longer than an attempt", async () => {
    const [a, b] = [await startNode(1), await startNode(2)];
    zone.set("slow.test", { addresses: ["127.0.0.1"], delayMs: 3_500 });
    a.network.setAddress(2, `slow.test:${b.port}`);
    await expect.poll(() => a.states.at(-1), patiently).toBe("connected");
  });

  test("is reached again after its restart, though its name is gone", async () => {
    const [a, b] = [await startNode(1), await startNode(2)];
    zone.set("gone.test", { addresses: ["127.0.0.1"] });
    a.network.setAddress(2, `gone.test:${b.port}`);
    await expect.poll(() => a.states, patiently).toEqual(["connected"]);
    zone.delete("gone.test");
    b.close();
    await vi.waitUntil(() => vi.mocked(dns.promises.lookup).mock.calls.length > 1, patiently);
    await startNode(2, { port: b.port });
    await expect
      .poll(() => a.states, patiently)
      .toEqual(["connected", "disconnected", "connected"]);
    expect(dns.promises.resolveTxt).not.toHaveBeenCalled();
  });

  test("whose name is not known is told of once", async () => {
    const a = await startNode(1);
    a.network.setAddress(2, "unknown.test:1");
    await vi.waitUntil(() => a.logged.length > 2, patiently);
    expect(a.logged.filter(({ level }) => level !== "debug")).toMatchObject([
      {
        fields: { peer: 2, reason: expect.stringContaining("the name unknown.test is not known") },
      },
    ]);
  });
});

describe("a name to join that stands for several nodes", () => {
  const request: JoinRequest = {
    nodeId: 9,
    addresses: { grpc: "a:1", sql: "b:2", health: "c:3" },
    locality: new Map(),
    version: "0.1.0",
    clusterVersionMin: 1,
    clusterVersionMax: 1,
    clusterId: undefined,
    wallMs: 1,
  };

  async function join(name: string, first: Place, second: Place | string): Promise<string> {
    const { port, clock } = await startNode(1, first);
    if (typeof second !== "string") await startNode(2, { ...second, host: "127.0.0.2", port });
    zone.set(name, { addresses: ["127.0.0.1", typeof second === "string" ? second : "127.0.0.2"] });
    const client = new GrpcJoinClient(clock, { tls: undefined, timeoutMs: 10_000 });
    return await client.join(`${name}:${port}`, request).then(
      ({ clusterId }) => `cluster ${clusterId}`,
      (error: unknown) => (error instanceof JoinRefused ? error.reason : "not reached"),
    );
  }

  test("gets the time at which it is asked, and not that from before its lookup", async () => {
    const { port, clock } = await startNode(1);
    zone.set("late.test", { addresses: ["127.0.0.1"], delayMs: 300 });
    const client = new GrpcJoinClient(clock, { tls: undefined, timeoutMs: 10_000 });
    const { wallMs } = await client.join(`late.test:${port}`, request);
    expect(wallMs).toBeGreaterThan(request.wallMs + 250);
  });

  test("is given up when its lookup does not end", async () => {
    const { port, clock } = await startNode(1);
    vi.mocked(dns.promises.lookup).mockReturnValue(new Promise<never>(() => {}));
    const client = new GrpcJoinClient(clock, { tls: undefined, timeoutMs: 100 });
    await expect(client.join(`endless.test:${port}`, request)).rejects.toThrow(
      "the name service gave no answer for endless.test in time",
    );
  });

  const none = { refusal: "noCluster" } as const;

  test.each([
    ["finds the member behind one that has no cluster", none, {}, "cluster of 2"],
    ["stops at a refusal for good", { refusal: "removed" }, {}, "removed"],
    ["has no cluster if all say so", none, none, "noCluster"],
    ["waits for one that is starting", none, { refusal: "unavailable" }, "unavailable"],
    ["waits for one that is down", none, "127.0.0.2", "not reached"],
    ["does not wait for the other family of addresses", none, "::1", "noCluster"],
  ] as const)("%s", async (title, first, second, outcome) => {
    expect(await join(`${title.replaceAll(" ", "-")}.test`, first, second)).toBe(outcome);
  });
});

describe("an operator's client", () => {
  function operator(target: string): () => Promise<string> {
    const channel = { "grpc.keepalive_time_ms": 200, "grpc.keepalive_timeout_ms": 1_000 };
    const client = new AdminClient({ target, timeoutMs: 1_000, tls: undefined, channel });
    onTestFinished(() => client.close());
    return () => client.probe().then(() => "answered", String);
  }

  test("goes through no proxy for the web", async () => {
    const [node, gone] = [await startNode(1), await startNode(2)];
    gone.close();
    vi.stubEnv("https_proxy", `http://127.0.0.1:${gone.port}`);
    vi.stubEnv("no_proxy", "");
    await expect.poll(operator(`127.0.0.1:${node.port}`), patiently).toBe("answered");
  });

  test("finds a node that was down under its new address", async () => {
    const node = await startNode(1, { host: "127.0.0.2" });
    zone.set("down.test", { addresses: ["127.0.0.1"] });
    const ask = operator(`down.test:${node.port}`);
    expect(await ask()).toContain("ECONNREFUSED");
    zone.set("down.test", { addresses: ["127.0.0.2"] });
    await expect.poll(ask, patiently).toBe("answered");
  });

  test("finds a node whose machine has fallen silent, when it returns as another", async () => {
    const node = await startNode(1, { host: "127.0.0.2" });
    const sockets: Socket[] = [];
    let isOn = true;
    const machine = createServer((socket) => {
      sockets.push(socket.on("error", () => {}));
      if (!isOn) return;
      const inner = connect(node.port, "127.0.0.2").on("error", () => {});
      sockets.push(inner);
      socket.pipe(inner).pipe(socket);
    });
    onTestFinished(() => {
      machine.close();
      for (const socket of sockets) socket.destroy();
    });
    await once(machine.listen(0, "127.0.0.1"), "listening");
    const { port } = machine.address() as AddressInfo;
    zone.set("silent.test", { addresses: ["127.0.0.1"] });
    const ask = operator(`silent.test:${port}`);
    await expect.poll(ask, patiently).toBe("answered");

    isOn = false;
    for (const socket of sockets) socket.unpipe();
    const countBefore = sockets.length;
    // It gives the connection up, and its next attempt gets no answer either.
    await vi.waitUntil(() => ask().then(() => sockets.length > countBefore), patiently);
    await startNode(1, { host: "127.0.0.3", port });
    zone.set("silent.test", { addresses: ["127.0.0.3"] });
    await expect.poll(ask, patiently).toBe("answered");
  });
});
