import { oids } from "./builtin-types.ts";
import { postgresFunctionOid } from "./postgres-functions.ts";
import { supportFunctions } from "./support-functions.ts";
import { builtinTypes, getType } from "./type.ts";
import type { SqlType } from "./type.ts";

/** A function of pg_proc as regproc and regprocedure know it. */
export interface NamedFunction {
  readonly oid: number;
  readonly name: string;
  readonly argTypes: readonly number[];
}

export interface IoFunction extends NamedFunction {
  readonly returnType: number;
}

/** Where the oids of those begin that PostgreSQL does not have. */
const firstIoFunctionOid = 40_000_000;

export const ioKinds = ["in", "out", "recv", "send"] as const;
export type IoKind = (typeof ioKinds)[number];

function ioFunctionName(type: SqlType, kind: IoKind): string {
  return `${type.ioPrefix}${kind}`;
}

function typesOf(name: string, type: SqlType, kind: IoKind): Omit<IoFunction, "oid" | "name"> {
  const own = type.kind === "range" ? oids.anyrange : type.oid;
  const value = name.startsWith("array_") ? oids.anyarray : own;
  if (kind === "out") return { argTypes: [value], returnType: oids.cstring };
  if (kind === "send") return { argTypes: [value], returnType: oids.bytea };
  const source = kind === "in" ? oids.cstring : oids.internal;
  // Some take the element type and the modifier beside the text.
  const takesModifier =
    type.modifier !== undefined ||
    own === oids.record ||
    own === oids.anyrange ||
    name.startsWith("array_");
  const argTypes = takesModifier
    ? [source, oids.oid, oids.int4]
    : name.startsWith("enum_")
      ? [source, oids.oid]
      : [source];
  return { argTypes, returnType: value };
}

/** What pg_type.typinput and its neighbours name. Tools compare and show them. */
export const ioFunctions: ReadonlyMap<string, IoFunction> = (() => {
  const byName = new Map<string, IoFunction>();
  // All enums share theirs.
  for (const type of [...builtinTypes, { ...getType(oids.anyenum), ioPrefix: "enum_" }]) {
    for (const kind of ioKinds) {
      const name = ioFunctionName(type, kind);
      if (byName.has(name)) continue;
      const types = typesOf(name, type, kind);
      const oid = postgresFunctionOid({ name, ...types });
      // Most pseudo-types, and aclitem, have no binary form.
      if (oid === undefined && type.extension === undefined) continue;
      byName.set(name, {
        oid: oid ?? firstIoFunctionOid + byName.size,
        name,
        ...types,
      });
    }
  }
  return byName;
})();

/** Whether the type's functions for input, output and sending are its own, and need no catalog. */
export function hasCallableIo({ oid, kind, category, extension, binary, text }: SqlType): boolean {
  const isPlain = text.dependsOn === "nothing" || text.dependsOn === "settings";
  // Queries for the bloat of indexes take `indkey` apart by `int2vectorout`.
  const isVector = oid === oids.int2vector || oid === oids.oidvector;
  const isSingle = kind === "base" && (category !== "A" || isVector) && category !== "Z";
  return isPlain && isSingle && extension === undefined && binary !== undefined;
}

const callableNames: ReadonlySet<string> = new Set(
  builtinTypes
    .filter(hasCallableIo)
    .flatMap((type) => (["in", "out", "send"] as const).map((kind) => ioFunctionName(type, kind))),
);

/** All functions that pg_proc shows and the registry does not have. */
export const shownFunctions: readonly IoFunction[] = [
  ...ioFunctions.values(),
  ...supportFunctions,
].filter(({ name }) => !callableNames.has(name));

const byOid: ReadonlyMap<number, IoFunction> = new Map(shownFunctions.map((one) => [one.oid, one]));

export function shownFunctionByOid(oid: number): IoFunction | undefined {
  return byOid.get(oid);
}

export function ioFunctionOid(type: SqlType, kind: IoKind): number {
  return ioFunctions.get(ioFunctionName(type, kind))?.oid ?? 0;
}
