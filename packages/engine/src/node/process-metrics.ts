import type { MetadataView } from "@holo-fusion/admin-api/metadata";
import type { Release } from "#base/version.ts";
import type { ClusterVersion } from "#cluster/version/cluster-version.ts";
import type { Metrics } from "#runtime/ports.ts";
import type { HealthMonitor } from "./health-monitor.ts";
import type { SpaceWatch } from "./space-watch.ts";
import type { Meter } from "./start-context.ts";

const refusedNumbers = { all: 0, removals: 1, system: 2 } as const;
const stateNumbers = { Bootstrapping: 0, Ready: 1, Degraded: 2, NotReady: 3 } as const;

/** The node as a process, for whoever scrapes /metrics. */
export function observeProcess(
  metrics: Metrics,
  sources: {
    readonly health: HealthMonitor;
    readonly meter: Meter;
    readonly space: SpaceWatch;
    readonly release: Release;
    readonly version: ClusterVersion;
    readonly metadata: () => MetadataView;
    /** Memory of the columns that whole-table scans have left. */
    readonly keptColumnBytes: () => number;
  },
): void {
  const { health, meter, space, release, version, metadata, keptColumnBytes } = sources;
  metrics
    .gauge("build_info", "Always 1; its labels tell what the node runs", ["version", "commit"])
    .set(1, { version: release.version, commit: release.commit ?? "" });
  metrics.observeGauge("cluster_version", "What the node writes, on disk and to others", () => {
    return version.current;
  });
  metrics.observeGauge("cluster_version_max", "The highest that its release can serve", () => {
    return version.served.max;
  });
  metrics.observeGauge("metadata_version", "Version of the descriptions of tables", () => {
    return metadata().version;
  });
  metrics.observeGauge("metadata_pending_steps", "Steps of migrations that are left to do", () => {
    return metadata().pendingSteps.length;
  });
  metrics.observeGauge(
    "health_state",
    "0 Bootstrapping, 1 Ready, 2 Degraded, 3 NotReady",
    () => stateNumbers[health.state],
  );
  metrics.observeGauge("process_start_time_seconds", "Start, Unix seconds", () => {
    return meter.startedAtMs / 1_000;
  });
  metrics.observeGauge("process_resident_memory_bytes", "Resident memory", () => {
    return meter.read().residentBytes;
  });
  metrics.observeGauge(
    "process_own_memory_percent",
    "Memory that the system cannot take back, of what the machine or container has",
    () => 100 * meter.ownMemory.fraction,
  );
  metrics.observeCounter("process_cpu_seconds_total", "CPU time, user and system", () => {
    return meter.read().cpuSeconds;
  });
  metrics.observeGauge("event_loop_delay_p99_ms", "How late the event loop is", () => {
    return meter.read().eventLoopDelayP99Ms;
  });
  metrics.observeGauge("disk_free_bytes", "Free space where the data folder is", () => {
    return space.latest?.freeBytes ?? 0;
  });
  metrics.observeGauge("store_file_bytes", "Size of the store's file", () => {
    return space.room.storeFileBytes;
  });
  metrics.observeGauge(
    "kept_column_bytes",
    "Memory of columns that scans have left for the next ones",
    keptColumnBytes,
  );
  metrics.observeGauge("store_free_bytes", "Of the store's file, what later writes can use", () => {
    return space.room.storeFreeBytes;
  });
  metrics.observeGauge(
    "disk_writes_refused",
    "0 none, 1 all but those that remove rows, 2 all: the disk is below its reserve",
    () => refusedNumbers[space.room.writes],
  );
}
