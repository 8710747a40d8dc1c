import type { Cancel, Clock, Disk } from "#runtime/ports.ts";
import type { LiveCheck } from "./health-monitor.ts";

const periodMs = 5_000;

/**
 * Notices files that somebody has removed from the data folder. Writes to them go on without an error, and are lost with the process.
 * The node does not stop, because it may have the only copy of its data.
 */
export class FolderWatch implements LiveCheck {
  readonly name = "data folder";
  readonly failureMeans = "Degraded";
  readonly #clock: Clock;
  readonly #disk: Pick<Disk, "list">;
  readonly #neededPaths: () => readonly string[];
  #unlisted: readonly string[] = [];
  #missing: readonly string[] = [];

  constructor(clock: Clock, disk: Pick<Disk, "list">, neededPaths: () => readonly string[]) {
    this.#clock = clock;
    this.#disk = disk;
    this.#neededPaths = neededPaths;
  }

  start(): Cancel {
    let looking: Promise<unknown> | undefined;
    return this.#clock.every(periodMs, () => {
      // A disk that fails shows in other checks.
      looking ??= this.#list()
        .catch(() => {})
        .finally(() => (looking = undefined));
    });
  }

  look(): ReturnType<LiveCheck["look"]> {
    const [first] = this.#missing;
    return first === undefined
      ? { passed: true, detail: "has all its files" }
      : {
          passed: false,
          detail: `${first} was removed; this node's data will not survive a restart`,
        };
  }

  async #list(): Promise<void> {
    const needed = this.#neededPaths();
    const unlisted = new Set(needed);
    for (const prefix of new Set(needed.map((path) => path.slice(0, path.lastIndexOf("/") + 1)))) {
      for (const name of await this.#disk.list(prefix.slice(0, -1))) unlisted.delete(prefix + name);
    }
    // One list may miss a file that the node is just replacing or removing itself.
    this.#missing = this.#unlisted.filter((path) => unlisted.has(path));
    this.#unlisted = [...unlisted];
  }
}
