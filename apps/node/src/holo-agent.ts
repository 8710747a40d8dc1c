import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { agentHandlers, agentService } from "@holo-fusion/admin-api/agent-server";
import { agentMain } from "@holo-fusion/agent/main";
import { UsageError } from "@holo-fusion/agent/options";
import { refusalOf } from "@holo-fusion/agent/refusals";
import { listenAsAgent, readAgentNode } from "@holo-fusion/engine/node/agent-port";
import { ConfigError } from "@holo-fusion/engine/node/config";
import { lockFolder } from "@holo-fusion/engine/runtime/real/folder-lock";
import { manifestName } from "@holo-fusion/release/manifest";
import { ownRelease } from "./own-release.ts";

process.umask(0o077);

// A log on a full disk must not end the agent.
process.stderr.on("error", () => {});

/** This is built to dist/, beside the programs of the release. */
const above = (path: string): string => fileURLToPath(new URL(`../${path}`, import.meta.url));

await agentMain({
  arguments: process.argv.slice(2),
  environment: process.env,
  ownRelease: {
    version: ownRelease().version,
    ...(existsSync(above(manifestName)) ? { folder: above("") } : {}),
  },
  nodeProgram: above("bin/holo-fusion.mjs"),
  async readNode({ nodeArguments, listen }) {
    try {
      const node = await readAgentNode(nodeArguments, process.env, listen);
      return {
        ...node,
        serve: (agent) => listenAsAgent(node, agentService, agentHandlers(agent, refusalOf)),
      };
    } catch (error) {
      throw error instanceof ConfigError ? new UsageError(error.message) : error;
    }
  },
  lockFolder(folder) {
    lockFolder(folder, (problem) => {
      process.stderr.write(`holo-agent: ${problem}\n`);
    });
  },
  writeOut: (text) => process.stdout.write(text),
  writeError: (text) => process.stderr.write(text),
  onSignal(handler) {
    process.on("SIGTERM", handler);
    process.on("SIGINT", handler);
  },
  onReload(handler) {
    process.on("SIGHUP", handler);
  },
  exit: (code) => process.exit(code),
});
