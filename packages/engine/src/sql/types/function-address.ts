import { builtinFunctionRegistry } from "./builtin-functions.ts";
import { bindCast } from "./cast.ts";
import { extensions } from "./extensions.ts";
import type { CallTypes, SqlFunction } from "./function.ts";
import { originOf } from "./specialise.ts";

/** How another thread of the same release finds a function. */
export type FunctionAddress =
  | { readonly kind: "cast"; readonly sourceOid: number; readonly targetOid: number }
  | {
      readonly kind: "fit";
      readonly oid: number;
      readonly typmod: number;
      readonly isExplicit: boolean;
    }
  | { readonly kind: "named"; readonly signature: string; readonly call: CallTypes | undefined };

let bySignature: ReadonlyMap<string, SqlFunction> | undefined;

function signatureOf({ name, argTypes }: SqlFunction): string {
  return `${name}(${argTypes.join()})`;
}

function named(signature: string): SqlFunction | undefined {
  if (bySignature === undefined) {
    const registry = builtinFunctionRegistry();
    const added = extensions.flatMap(({ functions, operators = [] }) => [
      ...functions,
      ...operators,
    ]);
    const all = [...added, ...registry.all(), ...registry.allOperators()];
    bySignature = new Map(all.map((fn) => [signatureOf(fn), fn]));
  }
  return bySignature.get(signature);
}

/** Undefined for a function that is not of this folder, or that the binder has made for one call. */
export function addressOf(fn: SqlFunction): FunctionAddress | undefined {
  if (fn.kind === "scalar" && fn.isPlainCast === true) {
    return { kind: "cast", sourceOid: fn.argTypes[0] ?? 0, targetOid: fn.returnType };
  }
  if (fn.kind === "scalar" && fn.fitsItems !== undefined)
    return { kind: "fit", oid: fn.returnType, ...fn.fitsItems };
  const { open = fn, call } = originOf(fn) ?? {};
  const signature = signatureOf(open);
  return named(signature) === open ? { kind: "named", signature, call } : undefined;
}

export function functionAt(address: FunctionAddress): SqlFunction | undefined {
  if (address.kind === "cast") {
    const cast = bindCast(address.sourceOid, { oid: address.targetOid, typmod: -1 }, "explicit");
    return cast === "same" ? undefined : cast;
  }
  if (address.kind === "fit") {
    const cast = bindCast(address.oid, address, address.isExplicit ? "explicit" : "assignment");
    return cast === "same" ? undefined : cast;
  }
  const open = named(address.signature);
  return address.call === undefined ? open : open?.specialise?.(address.call);
}
