import type { NodeId } from "#base/ids.ts";
import type { NodeAddresses } from "./node-record.ts";

/** A node's request to a member: to join the cluster, or to record its new addresses. */
export interface JoinRequest {
  readonly nodeId: NodeId;
  readonly addresses: NodeAddresses;
  readonly locality: ReadonlyMap<string, string>;
  readonly version: string;
  /** Cluster versions that the node's program can serve. 0 and 0: a release from before there were any, which serves 1. */
  readonly clusterVersionMin: number;
  readonly clusterVersionMax: number;
  /** Set when the node's store already belongs to a cluster. */
  readonly clusterId: string | undefined;
  readonly wallMs: number;
}

export interface JoinPeer {
  readonly nodeId: NodeId;
  readonly grpcAddress: string;
}

export interface JoinResponse {
  readonly clusterId: string;
  /** All other members. */
  readonly peers: readonly JoinPeer[];
  /** What the cluster writes. 0: of a release from before there were cluster versions, which writes 1. */
  readonly clusterVersion: number;
  readonly wallMs: number;
}

/** Sends requests to a member whose number is not known yet; `rpc` implements it over gRPC. */
export interface JoinClient {
  /** Throws JoinRefused when the member said no; anything else means it was not reached. */
  join(address: string, request: JoinRequest): Promise<JoinResponse>;
}

/** Answers JoinClient. Throws JoinRefused. */
export interface JoinServer {
  handleJoin(request: JoinRequest): Promise<JoinResponse>;
}

export type JoinRefusalReason =
  | "nodeIdInUse"
  | "otherCluster"
  | "clockOffset"
  | "removed"
  /** The cluster's version is one that the node's release cannot serve. */
  | "release"
  /** The node that was asked belongs to no cluster either. */
  | "noCluster"
  /** The member cannot write the record now; ask again. */
  | "unavailable";

/** The message is one line for the operator of the node that wants in. */
export class JoinRefused extends Error {
  override readonly name = "JoinRefused";
  readonly reason: JoinRefusalReason;

  constructor(reason: JoinRefusalReason, message: string) {
    super(message);
    this.reason = reason;
  }

  /** The same member may say something else later. */
  get mayChange(): boolean {
    return this.reason === "unavailable" || this.reason === "noCluster";
  }
}
