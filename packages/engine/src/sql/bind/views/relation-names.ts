import { fittedName } from "#sql/bind/constraint-name.ts";

/**
 * Names of the relations in sight: no query within another has a name of the outer one, so that columns of both can be
 * told apart. The outer query chooses first.
 */
export class RelationNames {
  readonly #outer: RelationNames | undefined;
  readonly #names = new Map<string, string>();
  readonly #taken: Set<string>;

  constructor(outer?: RelationNames, taken: readonly string[] = []) {
    this.#outer = outer;
    this.#taken = new Set(taken);
  }

  /** Gives the relation behind the alias of the notes this name, or one that is like it. */
  give(alias: string, wanted: string): string {
    let name = wanted;
    for (let number = 1; this.#isTaken(name); number++)
      name = fittedName([wanted, "", String(number)]);
    this.#names.set(alias, name);
    this.#taken.add(name);
    return name;
  }

  of(alias: string): string {
    return this.#names.get(alias) ?? this.#outer?.of(alias) ?? alias;
  }

  #isTaken(name: string): boolean {
    if (this.#taken.has(name)) return true;
    return this.#outer !== undefined && this.#outer.#isTaken(name);
  }
}
