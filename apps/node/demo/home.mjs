// Where the programs are, and how operators call them: in a checkout, or in an installed release.
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";

const above = resolve(import.meta.dirname, "..");
const isRelease = existsSync(join(above, "release.json"));

/** Undefined in a release. */
export const checkout = isRelease ? undefined : resolve(above, "../..");

/** CLUSTER_DIR starts here. */
export const base = checkout ?? process.cwd();

export const program = (name) => join(above, "bin", `${name}.mjs`);

/** What starts and stops the nodes in the background. */
export const startCommand = isRelease ? "npx holo-fusion demo start" : "scripts/start_cluster.sh";
export const stopCommand = isRelease ? "npx holo-fusion demo stop" : "scripts/stop_cluster.sh";

/** What says where the nodes are and what runs them. No other variable: the console shows the command, and they may be secrets. */
const placing =
  /^(?:CLUSTER_DIR|NODE[123]_(?:ID|[A-Z]+_PORT)|HOLO_FUSION_(?:(?:PG|HEALTH|HOLOSTORE_GRPC|HOLOSTORE_REDIS)_HOST|BIN|AGENTS))$/;

const quoted = (word) => (/^[\w./:-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** Starts the nodes that are down from any shell, at the addresses that they had in this environment. */
export function resumeCommand(env) {
  const variables = Object.keys(env)
    .filter((name) => placing.test(name))
    .toSorted()
    .map((name) => `${name}=${quoted(env[name])} `);
  return `cd ${quoted(base)} && ${variables.join("")}${startCommand} --resume`;
}
