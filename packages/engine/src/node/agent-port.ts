/** What a node's agent takes from the node's configuration: who the node is, and a port that is secured like its own. */
import type { ServiceDefinition, UntypedServiceImplementation } from "@grpc/grpc-js";
import { parseAddress, showAddress, type Address } from "#base/knob.ts";
import { isLoopback } from "#pgwire/authentication.ts";
import { RpcServer } from "#rpc/rpc-server.ts";
import type { PeerTls } from "#rpc/transport-security.ts";
import { RealClock } from "#runtime/real/real-clock.ts";
import { takeRenewals } from "./certificate-renewal.ts";
import { ConfigError, readConfig, type Environment } from "./config.ts";
import { SecretFiles } from "./secret-files.ts";

export interface AgentNode {
  readonly nodeId: number;
  readonly dataFolder: string;
  readonly shutdownGraceMs: number;
  /** As `host:port`. */
  readonly addresses: { readonly sql: string; readonly health: string; readonly grpc: string };
  readonly agentAddress: Address;
  readonly tls: PeerTls | undefined;
  /** Keeps `tls` what the node has: it takes renewed files, and any usable ones when the returned function is called, for SIGHUP. */
  followTlsFiles(say: (line: string) => void): () => void;
}

/** Unless another address is given, the agent's port is so much above the node's gRPC port. */
const agentPortOffset = 100;

/** Throws ConfigError for what the node would refuse too, and for an open port without certificates. */
export async function readAgentNode(
  flags: readonly string[],
  environment: Environment,
  listen: string | undefined,
): Promise<AgentNode> {
  const config = readConfig(flags, environment);
  const { values, dataFolder } = config;
  const { host, port } = values.grpcAddress;
  const agentAddress =
    listen === undefined
      ? { host, port: port === 0 ? 0 : port + agentPortOffset }
      : parseAddress(listen);
  if (agentAddress === undefined) {
    throw new ConfigError(`--listen is ${JSON.stringify(listen)}; expected host:port`);
  }
  if (agentAddress.port > 65_535) {
    throw new ConfigError(
      `the agent's port would be ${agentAddress.port}, ${agentPortOffset} above the node's gRPC port; set --listen`,
    );
  }
  const secrets = await SecretFiles.read(config);
  const { tls } = secrets;
  if (tls === undefined && !isLoopback(agentAddress.host)) {
    throw new ConfigError(
      `--listen is ${listen}; beyond loopback the node's certificate, key and authority must be set (--tls-cert-file, --tls-key-file, --tls-ca-file)`,
    );
  }
  return {
    nodeId: values.nodeId,
    dataFolder,
    shutdownGraceMs: values.shutdownGraceMs,
    addresses: {
      sql: showAddress({ host: values.pgHost, port: values.pgPort }),
      health: showAddress(values.healthAddress),
      grpc: showAddress(values.grpcAddress),
    },
    agentAddress,
    tls,
    followTlsFiles(say) {
      takeRenewals(new RealClock(), secrets, { info: say, warn: say });
      return () => {
        secrets.reload().catch((error: unknown) => {
          const problem = error instanceof Error ? error.message : String(error);
          say(`SIGHUP: the files were not read again: ${problem}`);
        });
      };
    },
  };
}

/** Mutual TLS if the node has certificates. Resolves to `host:port`; rejects with AddressInUse. */
export async function listenAsAgent(
  { agentAddress, tls }: AgentNode,
  service: ServiceDefinition,
  handlers: UntypedServiceImplementation,
): Promise<string> {
  const server = new RpcServer();
  server.addService(service, handlers);
  const port = await server.listen(agentAddress, tls);
  return showAddress({ host: agentAddress.host, port });
}
