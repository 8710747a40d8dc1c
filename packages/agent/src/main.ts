import type { KeyObject } from "node:crypto";
import { mkdir, readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { AgentApi, NodeAddresses } from "@holo-fusion/admin-api/agent";
import { readIfThere } from "@holo-fusion/release/files";
import { readPublicKey } from "@holo-fusion/release/signature";
import { systemClock as clock } from "@holo-fusion/rollout/system-clock";
import { Agent } from "./agent.ts";
import type { Journal } from "./journal.ts";
import { JsonFile } from "./json-file.ts";
import { readOptions, usage, UsageError, type AgentOptions } from "./options.ts";
import type { SupervisorState } from "./ports.ts";
import { nodeEnvironment, nodeJsArguments } from "./process-settings.ts";
import { Releases, type OwnRelease } from "./releases.ts";
import { ShellLauncher } from "./shell-launcher.ts";
import { Supervisor } from "./supervisor.ts";

/** What the node's configuration says that its agent has to know. */
export interface NodeFacts {
  readonly nodeId: number;
  readonly dataFolder: string;
  readonly shutdownGraceMs: number;
  readonly addresses: NodeAddresses;
  /** Answers for the agent on its port. Resolves to where that is. */
  serve(agent: AgentApi): Promise<string>;
  /** Lets that port take renewed certificates. Returns what reads them at once. */
  followTlsFiles(say: (line: string) => void): () => void;
}

/** The process that the agent runs in. */
export interface AgentProgram {
  readonly arguments: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly ownRelease: OwnRelease;
  /** The node's program that came with the agent. */
  readonly nodeProgram: string;
  /** Rejects with UsageError for a wrong setting of the node, or of the agent's port. */
  readNode(options: AgentOptions): Promise<NodeFacts>;
  /** Throws when another agent uses the folder. */
  lockFolder(folder: string): void;
  writeOut(text: string): void;
  writeError(text: string): void;
  onSignal(handler: () => void): void;
  onReload(handler: () => void): void;
  exit(code: number): never;
}

/** Runs an agent. Every way out goes through `program.exit`. */
export async function agentMain(program: AgentProgram): Promise<void> {
  try {
    const options = readOptions(program.arguments, program.environment);
    if (options.isHelp) {
      program.writeOut(usage);
      program.exit(0);
    }
    await run(program, options);
  } catch (error) {
    program.writeError(`holo-agent: ${error instanceof Error ? error.message : String(error)}\n`);
    program.exit(error instanceof UsageError ? 2 : 1);
  }
}

async function run(program: AgentProgram, options: AgentOptions): Promise<void> {
  const { nodeArguments } = options;
  const node = await program.readNode(options);
  const trustedKeys = await Promise.all(options.trustedKeys.map(readTrustedKey));
  const folder = resolve(options.folder ?? `${resolve(node.dataFolder)}-agent`);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  program.lockFolder(folder);
  const say = (line: string) => {
    program.writeError(`holo-agent: ${line}\n`);
  };

  const releases = new Releases(folder, { own: program.ownRelease, trustedKeys });
  await releases.open();
  const nodeProgram = async () => {
    const release = await releases.currentFolder();
    const file =
      release === undefined ? program.nodeProgram : join(release, "bin", "holo-fusion.mjs");
    return {
      file: process.execPath,
      arguments: [...nodeJsArguments, file, ...nodeArguments],
      environment: nodeEnvironment(program.environment, releases.codeCacheFolder),
    };
  };
  const launcher = new ShellLauncher(folder, nodeProgram, options.pidFile);
  const store = new JsonFile<SupervisorState>(join(folder, "state.json"));
  const { leavesCrashed } = options;
  const supervisor = new Supervisor({ clock, launcher, store, say, leavesCrashed });
  const agent = new Agent({
    node: node.nodeId,
    addresses: node.addresses,
    clock,
    supervisor,
    releases,
    journal: new JsonFile<Journal>(join(folder, "journal.json")),
    readHoldFile: async () => (await readIfThere(join(folder, "hold")))?.toString(),
    say,
  });

  let isClosing = false;
  const reloadTls = node.followTlsFiles(say);
  program.onReload(() => {
    reloadTls();
    supervisor.signal("SIGHUP");
  });
  program.onSignal(() => {
    // The node takes a second signal for a wish to end at once.
    if (isClosing) supervisor.signal("SIGTERM");
    else {
      void supervisor
        .close(node.shutdownGraceMs)
        .catch((error: unknown) => {
          say(`what became of the node could not be written down: ${String(error)}`);
        })
        .then(() => program.exit(0));
    }
    isClosing = true;
  });
  say(`the node's log is ${join(folder, "node.log")}`);
  const address = await node.serve(agent);
  await agent.open();
  say(`takes upgrades on ${address}`);
  await releases.checkAll();
}

async function readTrustedKey(path: string): Promise<KeyObject> {
  try {
    return readPublicKey(await readFile(path, "utf8"), path);
  } catch (error) {
    throw new UsageError(
      `--trusted-key: ${error instanceof Error ? error.message : String(error)}`,
    );
  }
}
