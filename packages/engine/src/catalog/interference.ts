import { userTypeOf } from "#sql/types/user-type.ts";
import { firstUserOid } from "./builtin-objects.ts";
import { indexesOf, isNamedIndex, type TableDescriptor } from "./descriptor.ts";
import type { ObjectChange } from "./object-change.ts";
import type { CatalogSnapshot } from "./snapshot.ts";

/**
 * Of two sets of changes that were each made on `base` without knowing the other, one of `theirs` that keeps them from both
 * taking place. Undefined: they give the same catalog in either order, and each would have passed its checks after the other.
 *
 * It errs on one side only: it may name a change that would have done no harm.
 */
export function findInterference(
  base: CatalogSnapshot,
  ours: readonly ObjectChange[],
  theirs: readonly ObjectChange[],
): ObjectChange | undefined {
  if (ours.length === 0) return undefined;
  if (ours.some((change) => concernsAll(change, base))) return theirs[0];
  const changed = new Set(ours.map(({ id }) => id));
  const needed = new Set(ours.flatMap((change) => idsNeededBy(change, base)));
  const names = new Set(ours.flatMap(namesTakenBy));
  const others = theirs.filter((change) => changed.has(change.id) || !isRestart(change));
  return others.find(
    (change) =>
      concernsAll(change, base) ||
      needed.has(change.id) ||
      idsNeededBy(change, base).some((id) => changed.has(id)) ||
      namesTakenBy(change).some((name) => names.has(name)),
  );
}

/** setval does that in a transaction of its own, also for a block that has just changed the sequence's table. */
function isRestart({ kind, before, after }: ObjectChange): boolean {
  if (kind !== "sequence" || before === undefined || after === undefined) return false;
  return JSON.stringify({ ...before, restarts: after.restarts }) === JSON.stringify(after);
}

/** Nothing names the database that it is in, and expressions call the functions of extensions by name. */
function concernsAll({ kind, id, before, after }: ObjectChange, base: CatalogSnapshot): boolean {
  if (kind === "database") return id === base.database.id && after === undefined;
  if (kind !== "schema" || before?.extensions === undefined) return false;
  const kept = after?.extensions ?? [];
  return before.extensions.some(({ oid }) => kept.every((one) => one.oid !== oid));
}

/**
 * The object itself, and what it refers to before or after the change. Descriptors refer by oids, in fields and in the texts of
 * expressions alike, so each number in them counts: a field that is added later cannot be forgotten here.
 *
 * A value holds those of all the types inside its own, so types are followed to the end.
 */
function idsNeededBy({ id, before, after }: ObjectChange, base: CatalogSnapshot): number[] {
  const ids = new Set([id]);
  const holders = new Set<object>();
  for (const descriptor of [before, after]) {
    if (descriptor === undefined) continue;
    // The schemas called public have ids below those of users.
    if ("schemaId" in descriptor) ids.add(descriptor.schemaId);
    holders.add(descriptor);
  }
  for (const holder of holders) {
    for (const oid of oidsIn(holder)) {
      const typeId = userTypeOf(oid)?.id;
      ids.add(typeId ?? oid);
      if (typeId === undefined) continue;
      const type = base.findTypeById(typeId) ?? base.findRelationById(typeId);
      if (type !== undefined) holders.add(type);
    }
  }
  return [...ids];
}

/** Kept, because each change of a table that uses a type asks for those of the type again. Descriptors never change. */
const knownOids = new WeakMap<object, readonly number[]>();

function oidsIn(descriptor: object): readonly number[] {
  let oids = knownOids.get(descriptor);
  if (oids === undefined) {
    const numbers = JSON.stringify(descriptor).match(/\b\d{5,10}\b/g) ?? [];
    oids = numbers.map(Number).filter((oid) => oid >= firstUserOid);
    knownOids.set(descriptor, oids);
  }
  return oids;
}

/** Each with its name space. Relations have types of their names, so the two share one. */
function namesTakenBy({ kind, after }: ObjectChange): readonly string[] {
  if (after === undefined) return [];
  if (kind === "database") return [`database ${after.name}`];
  if (kind === "schema") {
    const extensions = (after.extensions ?? []).map(({ name }) => `extension ${name}`);
    return [`schema ${after.name}`, ...extensions];
  }
  const named = kind === "table" ? namedPartsOf(after) : [after];
  return named.map(({ name }) => `${after.schemaId} ${name}`);
}

function namedPartsOf(table: TableDescriptor): readonly { readonly name: string }[] {
  return [table, ...indexesOf(table).filter((index) => isNamedIndex(table, index))];
}
