import type { Portal } from "./portal.ts";

/** The portals of a session's transaction. Nearly every statement opens the unnamed one, and a map would get a new table for each. */
export class OpenPortals {
  #unnamed: Portal | undefined;
  readonly #named = new Map<string, Portal>();

  get size(): number {
    return this.#named.size + (this.#unnamed === undefined ? 0 : 1);
  }

  get(name: string): Portal | undefined {
    return name === "" ? this.#unnamed : this.#named.get(name);
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  /** Takes the place of one with the same name. */
  add(portal: Portal): void {
    if (portal.name === "") this.#unnamed = portal;
    else this.#named.set(portal.name, portal);
  }

  delete(name: string): void {
    if (name === "") this.#unnamed = undefined;
    else this.#named.delete(name);
  }

  clear(): void {
    this.#unnamed = undefined;
    if (this.#named.size > 0) this.#named.clear();
  }

  /** A copy, with the unnamed one last. */
  values(): readonly Portal[] {
    const unnamed = this.#unnamed === undefined ? [] : [this.#unnamed];
    return this.#named.size === 0 ? unnamed : [...this.#named.values(), ...unnamed];
  }
}
