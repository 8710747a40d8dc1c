import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { AddressInUse } from "#runtime/address-in-use.ts";
import type { Clock, NetworkChannel } from "#runtime/ports.ts";
import { PromMetrics } from "#runtime/real/prom-metrics.ts";
import { realRuntime } from "#runtime/real/real-runtime.ts";
import { SimLog, type LogLine } from "#runtime/sim/sim-log.ts";
import { GrpcNetwork } from "./grpc-network.ts";
import { RpcServer } from "./rpc-server.ts";

interface Peer {
  readonly network: GrpcNetwork;
  readonly clock: Clock;
  readonly server: RpcServer;
  readonly port: number;
  readonly received: { from: number; channel: NetworkChannel; bytes: Buffer }[];
  readonly states: string[];
  readonly logged: LogLine[];
  close(): void;
}

const open: Peer[] = [];

afterEach(() => {
  for (const peer of open.splice(0)) peer.close();
});

async function startPeer(
  self: number,
  options: { port?: number; clusterId?: string | undefined } = {},
) {
  const logged: LogLine[] = [];
  const log = new SimLog((line) => logged.push(line));
  const runtime = realRuntime({ log, metrics: new PromMetrics() });
  const network = new GrpcNetwork(runtime, {
    self,
    clusterId: () => ("clusterId" in options ? options.clusterId : "c1"),
    tls: undefined,
  });
  const server = new RpcServer();
  server.addPeerService({
    exchange: (stream) => {
      network.accept(stream);
    },
    join: (_call: unknown, callback: (error: Error) => void) => {
      callback(new Error("nobody joins here"));
    },
  });
  const port = await server.listen({ host: "127.0.0.1", port: options.port ?? 0 }, undefined);
  const received: Peer["received"] = [];
  const states: string[] = [];
  for (const channel of ["raft", "bulk", "call", "liveness"] as const) {
    network.receive(channel, (from, frame) => {
      received.push({ from, channel, bytes: Buffer.from(frame) });
    });
  }
  network.onPeerState((node, state) => states.push(`${node} ${state}`));
  const peer: Peer = {
    network,
    clock: runtime.clock,
    server,
    port,
    received,
    states,
    logged,
    close() {
      network.close();
      server.close();
    },
  };
  open.push(peer);
  return peer;
}

function introduce(a: Peer, b: Peer): void {
  a.network.setAddress(b.network.self, `127.0.0.1:${b.port}`);
  b.network.setAddress(a.network.self, `127.0.0.1:${a.port}`);
}

test("frames of every channel and size arrive in both directions, in order within a channel", async () => {
  const [a, b] = [await startPeer(1), await startPeer(2)];
  introduce(a, b);
  for (let index = 0; index < 200; index++) a.network.send(2, "raft", Buffer.from([index]));
  a.network.send(2, "bulk", Buffer.alloc(3_000_000, 7));
  a.network.send(2, "call", new Uint8Array(0));
  a.network.send(2, "call", Buffer.alloc(5_000_000, 8));
  b.network.send(1, "liveness", Buffer.from("beat"));
  // Eight megabytes take more than the second that is usual on a busy machine.
  await expect
    .poll(() => [b.received.length, a.received.length], { timeout: 20_000 })
    .toEqual([203, 1]);
  const raft = b.received.filter((frame) => frame.channel === "raft");
  expect(raft.map((frame) => frame.bytes[0])).toEqual(Array.from({ length: 200 }, (_, i) => i));
  expect(b.received.find((frame) => frame.channel === "bulk")?.bytes.length).toBe(3_000_000);
  const calls = b.received.filter((frame) => frame.channel === "call");
  expect(new Set(calls.map((frame) => frame.bytes.length))).toEqual(new Set([0, 5_000_000]));
  expect(a.received[0]).toMatchObject({ from: 2, channel: "liveness" });
  expect(a.states).toEqual(["2 connected"]);
});

test("a heartbeat and a short call arrive before the rows that were sent ahead of them", async () => {
  const [a, b] = [await startPeer(1), await startPeer(2)];
  introduce(a, b);
  await expect.poll(() => a.states).toEqual(["2 connected"]);
  for (let row = 0; row < 100; row++) a.network.send(2, "raft", Buffer.alloc(100_000, row));
  a.network.send(2, "call", Buffer.from("read"));
  a.network.send(2, "liveness", Buffer.from("beat"));
  await expect.poll(() => b.received.length, { timeout: 20_000 }).toBe(102);
  const places = ["call", "liveness"].map((channel) =>
    b.received.findIndex((frame) => frame.channel === channel),
  );
  expect(Math.max(...places)).toBeLessThan(50);
});

test("a heartbeat and a short call do not wait for the socket that carries the rows", async () => {
  const [a, b] = [await startPeer(1), await startPeer(2)];
  const callers: Socket[] = [];
  const proxy = createServer((caller) => {
    const callee = connect(b.port, "127.0.0.1");
    for (const socket of [caller, callee]) socket.on("error", () => socket.destroy());
    callers.push(caller.pipe(callee).pipe(caller));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => {
    proxy.close();
    for (const caller of callers) caller.destroy();
  });
  await once(proxy, "listening");
  a.network.setAddress(2, `127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  await expect.poll(() => callers.length, { timeout: 20_000 }).toBe(2);
  callers[0]?.unpipe();
  a.network.send(2, "raft", Buffer.alloc(100_000));
  const arrived = () => {
    // Until the stream for short frames is answered, they go with the rows.
    for (const channel of ["call", "liveness"] as const) a.network.send(2, channel, Buffer.of(1));
    return new Set(b.received.map(({ channel }) => channel));
  };
  await expect.poll(arrived, { timeout: 20_000 }).toEqual(new Set(["call", "liveness"]));
});

test("a peer that restarts is connected again and hears both new and old peers", async () => {
  const [a, b] = [await startPeer(1), await startPeer(2)];
  introduce(a, b);
  await expect.poll(() => a.states).toEqual(["2 connected"]);
  b.close();
  await expect.poll(() => a.states).toEqual(["2 connected", "2 disconnected"]);
  a.network.send(2, "raft", Buffer.from("lost"));

  const again = await startPeer(2, { port: b.port });
  again.network.setAddress(1, `127.0.0.1:${a.port}`);
  await expect
    .poll(() => a.states, { timeout: 3_000 })
    .toEqual(["2 connected", "2 disconnected", "2 connected"]);
  a.network.send(2, "raft", Buffer.from("heard"));
  await expect.poll(() => again.received.map((frame) => frame.bytes.toString())).toEqual(["heard"]);
});

test("a peer that cannot be dialled is there for as long as its own streams bring something", async () => {
  const [a, b, gone] = [await startPeer(1), await startPeer(2), await startPeer(3)];
  gone.close();
  a.network.setAddress(2, `127.0.0.1:${gone.port}`);
  b.network.setAddress(1, `127.0.0.1:${a.port}`);
  const state = () => expect.poll(() => a.states.at(-1), { timeout: 20_000 });
  await state().toBe("2 connected");
  let aheadMs = 0;
  const silence = setInterval(() => (aheadMs += 6_000), 100);
  vi.spyOn(a.clock, "monotonicMs").mockImplementation(() => performance.now() + aheadMs);
  await state().toBe("2 disconnected");
  clearInterval(silence);
  b.network.send(1, "liveness", Buffer.from("beat"));
  await state().toBe("2 connected");
  a.network.send(2, "raft", Buffer.from("heard"));
  await expect.poll(() => b.received.map((frame) => frame.bytes.toString())).toEqual(["heard"]);
});

test("a peer that was never there is said to be away, so that nobody waits for its answer", async () => {
  const a = await startPeer(1);
  const b = await startPeer(2);
  b.close();
  a.network.setAddress(2, `127.0.0.1:${b.port}`);
  await expect.poll(() => a.states).toEqual(["2 disconnected"]);
  const again = await startPeer(2, { port: b.port });
  again.network.setAddress(1, `127.0.0.1:${a.port}`);
  await expect.poll(() => a.states, { timeout: 3_000 }).toEqual(["2 disconnected", "2 connected"]);
});

test("a node of another cluster is not listened to", async () => {
  const [a, stranger] = [await startPeer(1), await startPeer(2, { clusterId: "other" })];
  introduce(a, stranger);
  const friend = await startPeer(3);
  introduce(a, friend);
  stranger.network.send(1, "raft", Buffer.from("x"));
  friend.network.send(1, "raft", Buffer.from("y"));
  await expect.poll(() => a.received.map((frame) => frame.from)).toEqual([3]);
  await expect.poll(() => a.states.toSorted()).toEqual(["2 disconnected", "3 connected"]);
  await expect.poll(() => stranger.states).toEqual(["1 disconnected"]);
});

test("the refusal of an attempt from before a node had joined is not told of", async () => {
  const member = await startPeer(1);
  const options = { clusterId: undefined as string | undefined };
  const joining = await startPeer(2, options);
  joining.network.setAddress(1, `127.0.0.1:${member.port}`);
  options.clusterId = "c1";
  await expect.poll(() => joining.states.at(-1), { timeout: 20_000 }).toBe("1 connected");
  const refusals = joining.logged.filter(({ fields }) =>
    String(fields["reason"]).includes("belongs to cluster c1"),
  );
  expect(refusals).toMatchObject([{ level: "debug" }]);
});

test("a node that answers at a peer's address under another number is not taken for the peer", async () => {
  const [a, b] = [await startPeer(1), await startPeer(2)];
  a.network.setAddress(9, `127.0.0.1:${b.port}`);
  a.network.setAddress(2, `127.0.0.1:${b.port}`);
  await expect.poll(() => a.states).toContain("2 connected");
  a.network.send(9, "raft", Buffer.from("for nine"));
  a.network.send(2, "raft", Buffer.from("for two"));
  await expect.poll(() => b.received.map((frame) => frame.bytes.toString())).toEqual(["for two"]);
  expect(a.states).not.toContain("9 connected");
});

test("another node at a peer's address is told of once, though the address is dialled again", async () => {
  const [a, b] = [await startPeer(1), await startPeer(2)];
  const attempts = () =>
    a.logged.filter(({ fields }) => fields["reason"] === "another node answers there").length;
  a.network.setAddress(9, `127.0.0.1:${b.port}`);
  // Such an address is dialled once in five to ten seconds.
  await expect.poll(attempts, { timeout: 30_000 }).toBeGreaterThan(1);
  expect(a.logged.filter(({ level }) => level === "warn")).toMatchObject([
    { message: "another node answers at a peer's address", fields: { peer: 9, found: "2" } },
  ]);
});

test("a port in use is said to be so", async () => {
  const a = await startPeer(1);
  await expect(startPeer(2, { port: a.port })).rejects.toBeInstanceOf(AddressInUse);
});
