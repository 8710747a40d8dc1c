import type { AdminApi } from "@holo-fusion/admin-api/api";
import type { RestartAdvice } from "@holo-fusion/admin-api/topology";
import type { ClusterNode } from "#cluster/cluster-node.ts";
import type { PeerTls } from "#rpc/transport-security.ts";
import type { Disk, Runtime, Sockets } from "#runtime/ports.ts";
import type { SqlSessionFactory } from "#sql/session/session-factory.ts";
import type { NodeConfig } from "./config.ts";
import type { Release } from "#base/version.ts";
import type { SpaceWatch } from "./space-watch.ts";
import type { Heap } from "#runtime/heap-watch.ts";
import type { HealthMonitor } from "./health-monitor.ts";
import type { CloseStack } from "./close-stack.ts";

/** The process's own figures; runtime/real has the meter. */
export interface Meter {
  readonly startedAtMs: number;
  readonly heap: Heap;
  /** All memory of the process, of what its machine or container has. */
  readonly ownMemory: Heap;
  read(): {
    readonly residentBytes: number;
    readonly cpuSeconds: number;
    readonly cpuFraction: number;
    readonly eventLoopDelayP99Ms: number;
  };
}

/** The outside of a node, opened by main. */
export interface NodeWorld {
  readonly release: Release;
  readonly runtime: Runtime;
  readonly disk: Disk;
  readonly sockets: Sockets;
  /** As many SQL sessions as the limit of open files allows; absent where there is none. */
  readonly sessionsMax?: number;
  readonly meter: Meter;
  /** Refuses with an error when another process has the folder. Returns what gives it back. */
  lockDataFolder(): () => void;
  /** For whoever finds the node dead; absent where there is no process of its own. */
  logEnd?(): Pick<RestartAdvice, "logPath" | "recentLog">;
  /** What the files that the configuration names hold. */
  readonly tls: PeerTls | undefined;
  readonly passwords: ReadonlyMap<string, string>;
}

/** What every step of a start works with. */
export interface StartContext {
  readonly config: NodeConfig;
  readonly world: NodeWorld;
  readonly closeStack: CloseStack;
  readonly health: HealthMonitor;
  /** Parts that come last and that servers, which listen from the first, already ask for. */
  readonly late: {
    space: SpaceWatch | undefined;
    cluster: ClusterNode | undefined;
    sql: SqlSessionFactory | undefined;
    admin: AdminApi | undefined;
  };
}
