import { oids } from "./builtin-types.ts";

/*
 * What PostgreSQL 15 has for types that are here, under names that are here for other types. These take part in the resolution of a
 * call, and one that wins gets 0A000. Without them, a call would be told to add casts, or go to the wrong overload: `words || 'cat'`
 * would join two texts.
 */

export interface AbsentOverload {
  readonly isAbsent: true;
  readonly argTypes: readonly number[];
}

type Signatures = readonly (readonly [names: string, ...argTypes: number[]])[];

const operators = byName([
  ["=", oids.cid, oids.cid],
  ["<< >> <> + - * / ?|", oids.point, oids.point],
  ["+ - @>", oids.aclitemArray, oids.aclitem],
  ["< <= >= > ||", oids.tsvector, oids.tsvector],
  ["< <= >= > && || <-> @> <@", oids.tsquery, oids.tsquery],
  ["@@", oids.text, oids.text],
  ["@@", oids.text, oids.tsquery],
]);

const functions = byName([
  ["length", oids.bytea, oids.name],
  ["like notlike", oids.bytea, oids.bytea],
  ["pg_tablespace_size", oids.name],
  ["unnest", oids.tsvector],
]);

/** The overloads that are here, and behind them those that are not. */
export function withAbsent<Overload>(
  kind: "function" | "operator",
  name: string,
  argCount: number,
  present: readonly Overload[],
): readonly (Overload | AbsentOverload)[] {
  const absent = (kind === "function" ? functions : operators).get(name);
  if (absent === undefined) return present;
  return [...present, ...absent.filter(({ argTypes }) => argTypes.length === argCount)];
}

function byName(signatures: Signatures): ReadonlyMap<string, readonly AbsentOverload[]> {
  const found = new Map<string, AbsentOverload[]>();
  for (const [names, ...argTypes] of signatures) {
    for (const name of names.split(" "))
      found.set(name, [...(found.get(name) ?? []), { isAbsent: true, argTypes }]);
  }
  return found;
}
