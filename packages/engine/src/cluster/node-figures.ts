import type { ByteReader } from "#base/byte-reader.ts";
import { MalformedBytes } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";

export type HealthState = "bootstrapping" | "ready" | "degraded" | "notReady";

const healthStates: readonly HealthState[] = ["bootstrapping", "ready", "degraded", "notReady"];

/** What a node reports about itself in every heartbeat, so that any node can show the whole cluster. */
export interface NodeFigures {
  readonly health: HealthState;
  /** One sentence; empty if there is nothing to report. */
  readonly healthDetail: string;
  readonly startedAtMs: number;
  readonly residentBytes: number;
  /** Share of one core, over about the last second. */
  readonly cpuFraction: number;
  readonly sqlConnections: number;
  readonly statementsPerSecond: number;
  /** From 0 to 1. 0 if it is not measured; exactly 1 if the node refuses writes for lack of space. */
  readonly diskUsedFraction: number;
}

/** A node's figures, plus what the cluster layer adds. */
export interface NodeReport extends NodeFigures {
  readonly leaseCount: number;
  readonly replicaCount: number;
  /** Served as a leaseholder, over the last few seconds. */
  readonly requestsPerSecond: number;
  /** See Store. It and what follows end the heartbeat, so earlier releases, which do not send them, ignore them. */
  readonly overdueBytes?: number;
  /** The way from the node to one of its peers is congested. */
  readonly isCongested?: true;
}

export function writeNodeReport(writer: ByteWriter, report: NodeReport): void {
  writer
    .u8(healthStates.indexOf(report.health))
    .string(report.healthDetail)
    .varint(Math.round(report.startedAtMs))
    .varint(Math.round(report.residentBytes))
    .f64(report.cpuFraction)
    .varint(report.sqlConnections)
    .f64(report.statementsPerSecond)
    .varint(report.leaseCount)
    .varint(report.replicaCount)
    .f64(report.diskUsedFraction)
    .f64(report.requestsPerSecond);
  if (report.overdueBytes === undefined && report.isCongested === undefined) return;
  writer.varint(Math.round(report.overdueBytes ?? 0));
  if (report.isCongested) writer.boolean(true);
}

export function readNodeReport(reader: ByteReader): NodeReport {
  const health = healthStates[reader.u8()];
  if (health === undefined) throw new MalformedBytes("health state");
  return {
    health,
    healthDetail: reader.string(),
    startedAtMs: reader.varint(),
    residentBytes: reader.varint(),
    cpuFraction: reader.f64(),
    sqlConnections: reader.varint(),
    statementsPerSecond: reader.f64(),
    leaseCount: reader.varint(),
    replicaCount: reader.varint(),
    diskUsedFraction: reader.f64(),
    requestsPerSecond: reader.f64(),
    ...(reader.remaining > 0 && { overdueBytes: reader.varint() }),
    ...(reader.remaining > 0 && reader.boolean() && { isCongested: true }),
  };
}
