import { spawnSync } from "node:child_process";
import { mkdirSync, rmSync, statfsSync } from "node:fs";
import { join } from "node:path";

/** A small tmpfs at a folder, which can be filled to the last byte. */
export class SmallDisk {
  readonly #folder: string;
  readonly #bytes: number;

  constructor(folder: string, bytes: number) {
    this.#folder = folder;
    this.#bytes = bytes;
  }

  /** Returns false where nothing may be mounted. */
  mount(): boolean {
    mkdirSync(this.#folder, { recursive: true });
    const options = `size=${this.#bytes}`;
    return spawnSync("mount", ["-t", "tmpfs", "-o", options, "tmpfs", this.#folder]).status === 0;
  }

  unmount(): void {
    // A node that was killed a moment ago may still have files open.
    spawnSync("umount", ["--lazy", this.#folder]);
  }

  /** Leaves this much free, and returns how much really is. */
  fill(leftBytes: number): number {
    const fillBytes = this.#freeBytes() - leftBytes;
    if (fillBytes > 0) spawnSync("fallocate", ["-l", String(fillBytes), this.#ballast]);
    return this.#freeBytes();
  }

  makeRoom(): void {
    rmSync(this.#ballast, { force: true });
  }

  get #ballast(): string {
    return join(this.#folder, "ballast");
  }

  #freeBytes(): number {
    const { bavail, blocks, bsize } = statfsSync(this.#folder);
    // Without the mount the folder is on the machine's own disk, which others need.
    if (blocks * bsize > this.#bytes)
      throw new Error(`no small disk is mounted at ${this.#folder}`);
    return bavail * bsize;
  }
}
