import type { Steps } from "#base/steps.ts";
import { descriptorOf, oidOf, type StoredRelation } from "#catalog/relations.ts";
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
  /** By the id of the needed descriptor: all that is needed of it. */
  readonly #all = new Map<number, readonly Dependency[]>();
  /** The same for what types need of others. */
  readonly #ofTypes = new Map<number, Dependency[]>();

  constructor(snapshot: CatalogSnapshot) {
    this.#snapshot = snapshot;
    for (const dependency of snapshot.types.flatMap(outwardDependencies)) {
      const known = this.#ofTypes.get(dependency.needed.ownerId);
      if (known === undefined) this.#ofTypes.set(dependency.needed.ownerId, [dependency]);
      else known.push(dependency);
    }
  }

  /** Does ahead what the first `on` would do in one go: after a start, that is to look at every relation. */
  *prepare(): Steps<void> {
    for (const relation of this.#snapshot.relationsNewTo(neededIds)) {
      outwardOfRelation(relation);
      yield;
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
      ...(this.#ofTypes.get(id) ?? []),
      ...inOrderOfKinds(this.#snapshot.relationsBy(neededIds, id))
        .flatMap(outwardOfRelation)
        .filter(({ needed }) => needed.ownerId === id),
    ];
    this.#all.set(id, found);
    return found;
  }

  #onSchema(needed: SchemaObject): readonly Dependency[] {
    const { types } = this.#snapshot;
    const isInside = ({ schemaId }: { readonly schemaId: number }) => schemaId === needed.id;
    const relations = inOrderOfKinds(this.#snapshot.relationsBy(schemaUnlessOwned, needed.id));
    const { extensions = [] } = this.#snapshot.findSchemaById(needed.id) ?? {};
    return [
      ...extensions.map(({ name }) => extensionObject(name)),
      ...types.filter(isInside).map(typeObject),
      ...relations.map((relation) => relationObject(oidOf(relation))),
    ].flatMap((dependent) => needing(dependent, [{ needed }]));
  }
}

function outwardOfRelation(relation: StoredRelation): readonly Dependency[] {
  if (relation.kind === "sequence") return [];
  return outwardDependencies(relation.kind === "table" ? relation.table : relation.view);
}

function neededIds(relation: StoredRelation): readonly number[] {
  return outwardOfRelation(relation).map(({ needed }) => needed.ownerId);
}

/** A sequence that a column owns goes with that. */
function schemaUnlessOwned(relation: StoredRelation): readonly number[] {
  const isOwned = relation.kind === "sequence" && relation.sequence.ownedBy !== undefined;
  return isOwned ? [] : [descriptorOf(relation).schemaId];
}

function inOrderOfKinds(relations: readonly StoredRelation[]): readonly StoredRelation[] {
  return ["table", "view", "sequence"].flatMap((kind) =>
    relations.filter((relation) => relation.kind === kind),
  );
}
