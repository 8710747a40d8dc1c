import type { CallTypes, SqlFunction } from "./function.ts";

interface Origin {
  readonly open: SqlFunction;
  readonly call: CallTypes;
}

/** Not a field of the function: a copy of it with another body would have that, too. */
const origins = new WeakMap<SqlFunction, Origin>();

/** The function for the types of one call. */
export function specialise(open: SqlFunction, call: CallTypes): SqlFunction {
  const special = open.specialise?.(call);
  if (special === undefined) return open;
  origins.set(special, { open, call });
  return special;
}

/** What `specialise` has made it from. */
export function originOf(fn: SqlFunction): Origin | undefined {
  return origins.get(fn);
}
