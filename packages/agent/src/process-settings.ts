import { availableParallelism } from "node:os";

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * How many threads help the node's own with garbage and compiling: as many as there are other processors. Node starts
 * four everywhere, which on a small machine hold up the event loops that they should relieve.
 */
const helperThreads = Math.min(4, Math.max(1, availableParallelism() - 1));

/** What Node.js itself is told when it runs a node. */
export const nodeJsArguments: readonly string[] = [`--v8-pool-size=${helperThreads}`];

/**
 * A row of many megabytes passes through several new buffers, and the first touch of their memory can hold the event
 * loop for longer than all that is done with the bytes. So glibc asks the system for pages of 2 MB instead of 4 kB, and
 * keeps up to 64 MB of what was freed for the next such row.
 */
const memoryTunables = [
  "glibc.malloc.hugetlb=1",
  `glibc.malloc.mmap_threshold=${32 * 2 ** 20}`,
  `glibc.malloc.trim_threshold=${64 * 2 ** 20}`,
].join(":");

/**
 * The node's environment: the agent's, with glibc's settings and a folder for compiled code unless it has its own. Other C libraries
 * do not read those settings.
 */
export function nodeEnvironment(environment: Environment, codeCacheFolder: string): Environment {
  return { GLIBC_TUNABLES: memoryTunables, NODE_COMPILE_CACHE: codeCacheFolder, ...environment };
}
