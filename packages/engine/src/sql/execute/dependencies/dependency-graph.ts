import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { dependenciesOf, goesWith, needing } from "./dependency.ts";
import type { Definition, Dependency } from "./dependency.ts";
import { columnObject, extensionObject, relationObject, typeObject } from "./schema-object.ts";
import type { SchemaObject } from "./schema-object.ts";

/** Snapshots share most of their descriptors. */
const outward = new WeakMap<Definition, readonly Dependency[]>();

/** What the objects of a descriptor need of other descriptors. */
export function outwardDependencies(definition: Definition): readonly Dependency[] {
  let found = outward.get(definition);
  if (found === undefined) {
    found = dependenciesOf(definition).filter(({ needed }) => needed.ownerId !== definition.id);
    outward.set(definition, found);
  }
  return found;
}

export function definitionsIn({ types, tables, views }: CatalogSnapshot): readonly Definition[] {
  return [...types, ...tables, ...views];
}

export function findDefinition(snapshot: CatalogSnapshot, id: number): Definition | undefined {
  return snapshot.findTableById(id) ?? snapshot.findViewById(id) ?? snapshot.findTypeById(id);
}

/** The dependencies in one catalog, by what is needed. */
export class DependencyGraph {
  readonly #snapshot: CatalogSnapshot;
  /** By the id of the needed descriptor: what other descriptors need of it, and all that is needed of it. */
  readonly #inward = new Map<number, Dependency[]>();
  readonly #all = new Map<number, readonly Dependency[]>();

  constructor(snapshot: CatalogSnapshot) {
    this.#snapshot = snapshot;
    for (const definition of definitionsIn(snapshot)) {
      for (const dependency of outwardDependencies(definition)) {
        const known = this.#inward.get(dependency.needed.ownerId);
        if (known === undefined) this.#inward.set(dependency.needed.ownerId, [dependency]);
        else known.push(dependency);
      }
    }
  }

  /** What needs the object itself. What needs a column needs its relation, too. */
  on(object: SchemaObject): readonly Dependency[] {
    const { kind, ownerId, id } = object;
    if (kind === "schema") return this.#onSchema(object);
    return this.#onDescriptor(ownerId).filter(
      ({ needed }) =>
        (needed.kind === kind && needed.id === id) ||
        (needed.kind === "column" && kind === "relation"),
    );
  }

  #onDescriptor(id: number): readonly Dependency[] {
    let found = this.#all.get(id);
    if (found !== undefined) return found;
    const definition = findDefinition(this.#snapshot, id);
    const own = definition === undefined ? [] : dependenciesOf(definition);
    found = [
      ...own.filter(({ needed }) => needed.ownerId === id),
      ...this.#snapshot
        .sequencesOf(id)
        .map((one) =>
          goesWith(relationObject(one.id), columnObject(id, one.ownedBy?.columnId ?? 0)),
        ),
      ...(this.#inward.get(id) ?? []),
    ];
    this.#all.set(id, found);
    return found;
  }

  #onSchema(needed: SchemaObject): readonly Dependency[] {
    const { tables, views, sequences, types } = this.#snapshot;
    const isInside = ({ schemaId }: { readonly schemaId: number }) => schemaId === needed.id;
    const free = sequences.filter(({ ownedBy }) => ownedBy === undefined);
    const { extensions = [] } = this.#snapshot.findSchemaById(needed.id) ?? {};
    return [
      ...extensions.map(({ name }) => extensionObject(name)),
      ...types.filter(isInside).map(typeObject),
      ...[...tables, ...views, ...free].filter(isInside).map(({ id }) => relationObject(id)),
    ].flatMap((dependent) => needing(dependent, [{ needed }]));
  }
}
