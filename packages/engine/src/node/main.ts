import { isSqlError } from "#base/errors.ts";
import { unreleased, type Release } from "#base/version.ts";
import { JoinRefused } from "#cluster/join.ts";
import { ClockError } from "#range/hlc-clock.ts";
import { AddressInUse } from "#runtime/address-in-use.ts";
import { FileDisk } from "#runtime/real/file-disk.ts";
import { FolderInUse, lockFolder } from "#runtime/real/folder-lock.ts";
import { trimWhenIdle, trimWhenTight } from "#runtime/real/freed-memory.ts";
import { NodeSockets } from "#runtime/real/node-sockets.ts";
import { pathOfStandardError } from "#runtime/real/log-path.ts";
import { sessionsMax } from "#runtime/real/open-files.ts";
import { PinoLog } from "#runtime/real/pino-log.ts";
import { closeToOthers, isExposed } from "#runtime/real/permissions.ts";
import { systemBytes } from "#runtime/real/v8-heap.ts";
import { cpuMicros, ProcessMeter } from "#runtime/real/process-meter.ts";
import { PromMetrics } from "#runtime/real/prom-metrics.ts";
import { fatalExitCode, realRuntime } from "#runtime/real/real-runtime.ts";
import { DataFolderError, ReleaseMismatch } from "#storage/data-folder-error.ts";
import {
  ConfigError,
  describeKnobs,
  readConfig,
  type Environment,
  type NodeConfig,
} from "./config.ts";
import { knobs } from "#base/knobs.ts";
import type { Log } from "#runtime/ports.ts";
import { takeRenewals } from "./certificate-renewal.ts";
import { JoinTimeout } from "./enter-cluster.ts";
import { startNode, type Node } from "./node.ts";
import type { NodeWorld } from "./start-context.ts";
import { SecretFiles } from "./secret-files.ts";

/** The process that a node runs in. */
export interface Program {
  readonly arguments: readonly string[];
  readonly environment: Environment;
  /** What it was built from. */
  readonly release?: Release;
  /** The module that calls `threadMain`. Absent: all work is done on the event loop. */
  readonly threadProgram?: URL;
  writeOut(text: string): void;
  writeError(text: string): void;
  /** Called for each SIGTERM and SIGINT. */
  onSignal(handler: (signal: string) => void): void;
  /** Called for each SIGHUP. */
  onReload?(handler: () => void): void;
  /** Called for an error that nobody caught. */
  onCrash(handler: (error: unknown) => void): void;
  exit(code: number): never;
}

/** What a wrong setting or the wrong release ends with: to start the same again would not help. Other reasons why a node cannot start end with 1. */
const usageExitCode = 2;

const usage = `Usage: holo-fusion [flags]

Runs one HoloFusion node until SIGTERM or SIGINT. A flag wins over its variable.

${describeKnobs()}

  --help, --version

Exit codes: 0 stopped, 1 could not start, 2 wrong setting or release, ${fatalExitCode} stopped to protect its data.
`;

/** A machine of 1 GiB has a little more than this left beside its kernel. */
const smallSystemBytes = 900 * 2 ** 20;

/** A terminal and a wrapper both pass one Ctrl-C on: what comes this soon is the same request. */
const sameSignalMs = 500;

/** Runs a node. Every way out goes through `program.exit`. */
export async function main(program: Program): Promise<void> {
  if (program.arguments.includes("--help")) {
    program.writeOut(usage);
    program.exit(0);
  }
  if (program.arguments.includes("--version")) {
    const { version, commit } = program.release ?? unreleased;
    program.writeOut(`holo-fusion ${version}\n`);
    // Apart, since scripts take what is on standard output for the version.
    if (commit !== undefined) program.writeError(`commit ${commit}\n`);
    program.exit(0);
  }
  try {
    const config = readConfig(program.arguments, program.environment);
    await run(program, config);
  } catch (error) {
    program.writeError(`holo-fusion: ${oneLine(error)}\n`);
    program.exit(isHopeless(error) ? usageExitCode : 1);
  }
}

async function run(program: Program, config: NodeConfig): Promise<void> {
  const { values } = config;
  const log = PinoLog.open({ knobs: values, fields: { node: values.nodeId } });
  const { threadProgram } = program;
  const runtime = realRuntime({ log, metrics: new PromMetrics(), threadProgram });
  program.onCrash((error) => runtime.fatal("an error nobody caught", error));
  for (const warning of config.warnings) runtime.log.warn("settings", { warning });
  if (sessionsMax < values.pgConnectionsMax) {
    const warning = `the limit of open files (ulimit -n) leaves room for only ${sessionsMax} SQL sessions`;
    runtime.log.warn("settings", { warning });
  }
  if (systemBytes() < smallSystemBytes) {
    const warning = `the machine or container has ${Math.round(systemBytes() / 2 ** 20)} MiB of memory; with less than 1 GiB, the system may end the node during a large load`;
    runtime.log.warn("settings", { warning });
  }

  const starting = new AbortController();
  let node: Node | undefined;
  let isStopping = false;
  let firstSignalAtMs = 0;
  program.onSignal((signal) => {
    const nowMs = runtime.clock.monotonicMs();
    if (isStopping) {
      if (nowMs - firstSignalAtMs < sameSignalMs) return;
      runtime.log.warn("second signal: the node ends at once", { signal });
      program.exit(1);
    }
    isStopping = true;
    firstSignalAtMs = nowMs;
    runtime.log.info("signal received", { signal });
    if (node === undefined) starting.abort(new Stopped(signal));
    else void stop(node, program);
  });

  const secrets = await SecretFiles.read(config);
  for (const problem of exposures(config)) runtime.log.warn("settings", { warning: problem });
  await warnOfCertificate(secrets, runtime.log);
  program.onReload?.(() => {
    void reload(secrets, runtime.log);
  });
  takeRenewals(runtime.clock, secrets, runtime.log);
  const meter = new ProcessMeter();
  const world = openWorld(config, runtime, secrets, {
    meter,
    logPath: await pathOfStandardError(),
    log,
    release: program.release ?? unreleased,
  });
  try {
    node = await startNode(config, world, starting.signal);
  } catch (error) {
    if (error instanceof Stopped) program.exit(0);
    if (!isKnown(error)) runtime.log.error("the node cannot start", { error });
    throw error;
  }
  if (isStopping) await stop(node, program);
  const { allocator, ownMemory } = meter;
  if (allocator === undefined) return;
  trimWhenIdle(runtime.clock, allocator, () => cpuMicros() / 1_000);
  trimWhenTight(runtime.clock, allocator, () => ownMemory.fraction);
}

/** A signal came while the node was starting. */
class Stopped extends Error {
  override readonly name = "Stopped";

  constructor(signal: string) {
    super(`stopped by ${signal}`);
  }
}

async function stop(node: Node, program: Program): Promise<never> {
  await node.stop();
  return program.exit(0);
}

/** As PostgreSQL takes SIGHUP: whoever connects from now on meets what the files hold now. */
async function reload(secrets: SecretFiles, log: Log): Promise<void> {
  try {
    await secrets.reload();
  } catch (error) {
    log.error("SIGHUP: the files were not read again, and what they held stays in force", {
      error,
    });
    return;
  }
  log.info("SIGHUP: users and certificates are read again; new connections use them");
  await warnOfCertificate(secrets, log);
}

async function warnOfCertificate(secrets: SecretFiles, log: Log): Promise<void> {
  const warning = await secrets.certificateWarning();
  if (warning !== undefined) log.warn("settings", { warning });
}

/** Secrets that others on this machine can read. */
function exposures({ values }: NodeConfig): readonly string[] {
  return [
    [knobs.pgUsersFile.variable, values.pgUsersFile] as const,
    [knobs.tlsKeyFile.variable, values.tlsKeyFile] as const,
  ].flatMap(([variable, path]) =>
    path !== "" && isExposed(path)
      ? [`${variable}: other users of this machine can read ${path}; chmod 600 it`]
      : [],
  );
}

function openWorld(
  config: NodeConfig,
  runtime: NodeWorld["runtime"],
  secrets: SecretFiles,
  own: Pick<NodeWorld, "meter" | "release"> & { readonly logPath: string; readonly log: PinoLog },
): NodeWorld {
  const disk = new FileDisk(config.dataFolder);
  return {
    release: own.release,
    runtime,
    disk,
    sockets: new NodeSockets(),
    sessionsMax,
    meter: own.meter,
    lockDataFolder() {
      const release = lockFolder(disk.root, (problem) => {
        runtime.log.warn(problem);
      });
      if (closeToOthers(disk.root)) {
        runtime.log.warn(
          "other users of this machine could read the data folder; now they cannot",
          {
            folder: disk.root,
          },
        );
      }
      return release;
    },
    tls: secrets.tls,
    passwords: secrets.passwords,
    logEnd: () => ({ logPath: own.logPath, recentLog: own.log.recent }),
  };
}

function isHopeless(error: unknown): boolean {
  return (
    error instanceof ConfigError ||
    error instanceof ReleaseMismatch ||
    (error instanceof JoinRefused && error.reason === "release")
  );
}

/** Reasons whose message is one line for the operator. */
function isKnown(error: unknown): boolean {
  return (
    error instanceof ConfigError ||
    error instanceof AddressInUse ||
    error instanceof DataFolderError ||
    error instanceof FolderInUse ||
    error instanceof ClockError ||
    error instanceof JoinRefused ||
    error instanceof JoinTimeout ||
    isSqlError(error)
  );
}

function oneLine(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  const text = isKnown(error) ? message : `cannot start: ${message}`;
  return text.replaceAll(/\s*\n\s*/g, " ");
}
