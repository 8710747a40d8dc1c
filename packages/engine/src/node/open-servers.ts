import { JoinRefused } from "#cluster/join.ts";
import type { NodeAddresses } from "#cluster/node-record.ts";
import { PasswordAuthenticator } from "#pgwire/authentication.ts";
import { PgServer } from "#pgwire/server.ts";
import { adminHandlers, adminService } from "@holo-fusion/admin-api/server";
import { GrpcNetwork } from "#rpc/grpc-network.ts";
import { joinHandler } from "#rpc/join-rpc.ts";
import { RpcServer } from "#rpc/rpc-server.ts";
import { ConfigError, type NodeConfig } from "./config.ts";
import { GatedSessions } from "./gated-sessions.ts";
import { HealthServer } from "./health-server.ts";
import { showAddress } from "#base/knob.ts";
import { knobs } from "#base/knobs.ts";
import type { StartContext } from "./start-context.ts";

export interface OpenServers {
  readonly network: GrpcNetwork;
  readonly pg: PgServer;
  readonly sessions: GatedSessions;
  /** As other nodes reach them. */
  readonly addresses: NodeAddresses;
  /** Since when peers can reach this node, by the monotonic clock. */
  readonly listeningSinceMs: number;
}

/** Binds every port; what comes in is turned away until the parts behind are there. */
export async function openServers(context: StartContext): Promise<OpenServers> {
  const { config, world, closeStack, late } = context;
  const { values } = config;
  const network = new GrpcNetwork(world.runtime, {
    self: values.nodeId,
    clusterId: () => late.cluster?.clusterId,
    tls: world.tls,
  });
  closeStack.add("network", () => {
    network.close();
  });
  const healthPort = await openHealthServer(context);
  const sessions = new GatedSessions();
  const pg = await openPgServer(sessions, context);
  const grpcPort = await openRpcServer(network, context);
  const addresses = reachableAddresses(config, {
    sql: pg.address?.port ?? values.pgPort,
    grpc: grpcPort,
    health: healthPort,
  });
  const listeningSinceMs = world.runtime.clock.monotonicMs();
  return { network, pg, sessions, addresses, listeningSinceMs };
}

async function openHealthServer({
  config,
  world,
  closeStack,
  health,
  late,
}: StartContext): Promise<number> {
  const { metrics } = world.runtime;
  const server = new HealthServer(health, metrics, world.release, () =>
    late.cluster?.clusterId === undefined ? undefined : late.cluster.version.current,
  );
  const port = await server.listen(world.sockets, config.values.healthAddress);
  closeStack.add("health server", () => server.close());
  return port;
}

async function openPgServer(
  sessions: GatedSessions,
  { config, world, closeStack }: StartContext,
): Promise<PgServer> {
  const { values } = config;
  const { runtime, tls } = world;
  const pg = new PgServer(runtime, sessions, {
    host: values.pgHost,
    port: values.pgPort,
    authenticator: new PasswordAuthenticator(runtime.random, {
      passwords: world.passwords,
      trustLoopback: values.pgUsersFile === "",
    }),
    // The object itself: its certificate may be another one by the time a client comes.
    tls,
    offersChannelBinding: values.pgChannelBinding,
    connectionsMax: () => Math.min(values.pgConnectionsMax, world.sessionsMax ?? Infinity),
    startupTimeoutMs: values.pgStartupTimeoutMs,
    messageBytesMax: values.pgMessageBytesMax,
    nodeId: values.nodeId,
  });
  await pg.listen(world.sockets);
  closeStack.add("SQL server", () => pg.close(0));
  return pg;
}

async function openRpcServer(
  network: GrpcNetwork,
  { config, world, closeStack, late }: StartContext,
): Promise<number> {
  const { runtime, tls } = world;
  const server = new RpcServer();
  server.addPeerService({
    exchange: (stream) => {
      network.accept(stream);
    },
    join: joinHandler(runtime, {
      handleJoin(request) {
        const { cluster } = late;
        if (cluster !== undefined) return cluster.handleJoin(request);
        return Promise.reject(new JoinRefused("unavailable", "the member is still starting"));
      },
    }),
  });
  server.addService(
    adminService,
    adminHandlers(runtime.log, () => late.admin),
  );
  const port = await server.listen(config.values.grpcAddress, tls);
  closeStack.add("gRPC server", () => {
    server.close();
  });
  return port;
}

/** Where others find this node. A wildcard address is none that they could use. */
function reachableAddresses(
  config: NodeConfig,
  ports: { readonly sql: number; readonly grpc: number; readonly health: number },
): NodeAddresses {
  const { values } = config;
  const reach = (variable: string, host: string, port: number): string => {
    const isWildcard = host === "0.0.0.0" || host === "::";
    if (isWildcard && values.advertiseHost === "") {
      throw new ConfigError(
        `${variable} listens on every address, so ${knobs.advertiseHost.variable} must say which one others use`,
      );
    }
    const advertised = values.advertiseHost === "" ? host : values.advertiseHost;
    return showAddress({ host: advertised, port });
  };
  return {
    sql: reach(knobs.pgHost.variable, values.pgHost, ports.sql),
    grpc: reach(knobs.grpcAddress.variable, values.grpcAddress.host, ports.grpc),
    health: reach(knobs.healthAddress.variable, values.healthAddress.host, ports.health),
  };
}
