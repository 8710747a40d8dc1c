import { Metadata, status, type handleUnaryCall, type ServiceError } from "@grpc/grpc-js";
import {
  PeerServiceService,
  type JoinRequest as JoinRequestMessage,
  type JoinResponse as JoinResponseMessage,
} from "@holo-fusion/proto/peer";
import {
  JoinRefused,
  type JoinClient,
  type JoinRefusalReason,
  type JoinRequest,
  type JoinResponse,
  type JoinServer,
} from "#cluster/join.ts";
import type { Clock, Runtime } from "#runtime/ports.ts";
import { whyNotConnected } from "@holo-fusion/admin-api/connection-failure";
import { addressesOf } from "@holo-fusion/admin-api/host-addresses";
import { nameIn, newClient, type ClientTls } from "@holo-fusion/admin-api/transport";
import { channelOptions } from "./transport-security.ts";

/** Trailer that carries a refusal's reason; the status code alone is too coarse. */
const reasonKey = "holo-join-refusal";

const reasons: readonly JoinRefusalReason[] = [
  "nodeIdInUse",
  "otherCluster",
  "clockOffset",
  "removed",
  "release",
  "noCluster",
  "unavailable",
];

/** Asks a member over a connection of its own. */
export class GrpcJoinClient implements JoinClient {
  readonly #clock: Clock;
  readonly #tls: ClientTls | undefined;
  readonly #timeoutMs: number;

  constructor(
    clock: Clock,
    options: { readonly tls: ClientTls | undefined; readonly timeoutMs: number },
  ) {
    this.#clock = clock;
    this.#tls = options.tls;
    this.#timeoutMs = options.timeoutMs;
  }

  /**
   * A name may stand for several members, this node among them, so each of its IP addresses is asked until one lets this node in or refuses for good.
   * There is no cluster only if all addresses of one family say so: a node need not listen on both IPv4 and IPv6.
   */
  async join(address: string, request: JoinRequest): Promise<JoinResponse> {
    const name = nameIn(address);
    if (name === undefined) return await this.#ask(address, request);
    const startedAtMs = this.#clock.monotonicMs();
    const failures: { readonly isIpv6: boolean; readonly error: unknown }[] = [];
    for (const ipAddress of await this.#addressesOf(name)) {
      // The member compares this time with its own.
      const wallMs = request.wallMs + (this.#clock.monotonicMs() - startedAtMs);
      try {
        return await this.#ask(address, { ...request, wallMs }, ipAddress);
      } catch (error) {
        if (error instanceof JoinRefused && !error.mayChange) throw error;
        failures.push({ isIpv6: ipAddress.includes(":"), error });
      }
    }
    const unsure = failures.filter(
      ({ error }) => !(error instanceof JoinRefused && error.reason === "noCluster"),
    );
    const sure = failures.find(({ isIpv6 }) => unsure.every((other) => other.isIpv6 !== isIpv6));
    throw (sure ?? unsure[0])?.error;
  }

  async #addressesOf(name: string): Promise<readonly string[]> {
    const late = Promise.withResolvers<never>();
    const cancel = this.#clock.after(this.#timeoutMs, () => {
      late.reject(new Error(`the name service gave no answer for ${name} in time`));
    });
    return await Promise.race([addressesOf(name), late.promise]).finally(cancel);
  }

  async #ask(address: string, request: JoinRequest, ipAddress?: string): Promise<JoinResponse> {
    const client = newClient(address, this.#tls, channelOptions, ipAddress);
    try {
      const response = await new Promise<JoinResponseMessage>((resolve, reject) => {
        client.makeUnaryRequest(
          PeerServiceService.join.path,
          PeerServiceService.join.requestSerialize,
          PeerServiceService.join.responseDeserialize,
          {
            nodeId: request.nodeId,
            grpcAddress: request.addresses.grpc,
            sqlAddress: request.addresses.sql,
            healthAddress: request.addresses.health,
            locality: Object.fromEntries(request.locality),
            version: request.version,
            clusterVersionMin: request.clusterVersionMin,
            clusterVersionMax: request.clusterVersionMax,
            clusterId: request.clusterId ?? "",
            wallMs: BigInt(Math.round(request.wallMs)),
          },
          new Metadata(),
          { deadline: this.#clock.wallMs() + this.#timeoutMs },
          (error, answer) => {
            if (answer !== undefined) resolve(answer);
            else reject(error === null ? new Error("the member gave no answer") : failureOf(error));
          },
        );
      });
      return {
        clusterId: response.clusterId,
        peers: response.peers,
        wallMs: Number(response.wallMs),
        clusterVersion: response.clusterVersion,
      };
    } finally {
      client.close();
    }
  }
}

/** A refusal, or why the member was not reached. */
function failureOf(error: ServiceError): Error {
  const name = error.metadata.get(reasonKey)[0];
  const reason = reasons.find((known) => known === name);
  if (reason !== undefined) return new JoinRefused(reason, error.details);
  return new Error(whyNotConnected(error.message), { cause: error });
}

/** Answers the same on the member's side. */
export function joinHandler(
  runtime: Runtime,
  server: JoinServer,
): handleUnaryCall<JoinRequestMessage, JoinResponseMessage> {
  return (call, callback) => {
    const { request } = call;
    const asked: JoinRequest = {
      nodeId: request.nodeId,
      addresses: {
        grpc: request.grpcAddress,
        sql: request.sqlAddress,
        health: request.healthAddress,
      },
      locality: new Map(Object.entries(request.locality)),
      version: request.version,
      clusterVersionMin: request.clusterVersionMin,
      clusterVersionMax: request.clusterVersionMax,
      clusterId: request.clusterId === "" ? undefined : request.clusterId,
      wallMs: Number(request.wallMs),
    };
    server.handleJoin(asked).then(
      (response) => {
        callback(null, {
          clusterId: response.clusterId,
          peers: response.peers.map((peer) => ({ ...peer })),
          wallMs: BigInt(Math.round(response.wallMs)),
          clusterVersion: response.clusterVersion,
        });
      },
      (error: unknown) => {
        if (error instanceof JoinRefused) {
          const metadata = new Metadata();
          metadata.set(reasonKey, error.reason);
          const code = error.mayChange ? status.UNAVAILABLE : status.FAILED_PRECONDITION;
          callback({ code, details: error.message, metadata });
          return;
        }
        runtime.log.error("a join request failed", { error });
        callback({
          code: status.INTERNAL,
          details: error instanceof Error ? error.message : String(error),
        });
      },
    );
  };
}
