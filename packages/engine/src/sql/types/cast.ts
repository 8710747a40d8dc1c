import { stepLength } from "#base/steps.ts";
import { oids } from "./builtin-types.ts";
import { castRows as commonCasts } from "./cast-table.ts";
import type { CastContext, CastFunction, CastRow } from "./cast-table.ts";
import { SqlArray } from "./datum.ts";
import type { Datum } from "./datum.ts";
import type { EvalContext, ScalarFunction } from "./function.ts";
import { truncateIdentifier } from "./object-names.ts";
import { parseText, formatText } from "./text-format.ts";
import { builtinTypes, findType, formatType, getType, isTrueArrayType } from "./type.ts";
import type { SqlType } from "./type.ts";
import { typmodCoercion } from "./typmod.ts";
import { largeTextSteps } from "./large-text.ts";
import { parseTextInSteps } from "./long-input.ts";
import { decodeInSteps } from "./undecoded.ts";

export type { CastContext } from "./cast-table.ts";

/**
 * A way from one type to another. `convert` gets a value that is not null; it is undefined when
 * the datum is the same in both types ("binary coercible").
 */
export interface Cast {
  readonly sourceOid: number;
  readonly targetOid: number;
  /** The weakest context that allows it. */
  readonly context: CastContext;
  readonly convert: CastFunction | undefined;
  /** `convert` needs the target's modifier, to which any other value is fitted afterwards. */
  readonly takesModifier?: boolean;
}

const contextRank: Readonly<Record<CastContext, number>> = {
  implicit: 0,
  assignment: 1,
  explicit: 2,
};

/** Every cast between built-in types that is not through text or by array elements. */
export const castRows: readonly CastRow[] = [
  ...commonCasts,
  ...builtinTypes.flatMap((type) => type.casts),
];

const bySource: ReadonlyMap<number, ReadonlyMap<number, CastRow>> = (() => {
  const map = new Map<number, Map<number, CastRow>>();
  for (const row of castRows) {
    const targets = map.get(row.sourceOid) ?? new Map<number, CastRow>();
    targets.set(row.targetOid, row);
    map.set(row.sourceOid, targets);
  }
  return map;
})();

/**
 * The cast that this context allows, or undefined. Beyond the table: a type to itself, unknown to
 * anything, arrays by their elements, and text to and from every type.
 */
export function findCast(
  sourceOid: number,
  targetOid: number,
  context: CastContext,
): Cast | undefined {
  const cast = findAnyCast(sourceOid, targetOid);
  if (cast === undefined || contextRank[cast.context] > contextRank[context]) return undefined;
  return cast;
}

function findAnyCast(sourceOid: number, targetOid: number): Cast | undefined {
  if (sourceOid === targetOid) {
    return { sourceOid, targetOid, context: "implicit", convert: undefined };
  }
  const row = bySource.get(sourceOid)?.get(targetOid);
  if (row !== undefined) return row;
  if (sourceOid === oids.unknown || sourceOid === oids.cstring) {
    return {
      sourceOid,
      targetOid,
      context: "implicit",
      convert: (datum, evalContext) => parseText(targetOid, -1, String(datum), evalContext),
    };
  }
  const source = findType(sourceOid);
  const target = findType(targetOid);
  if (targetOid === oids.cstring && source?.category === "S") {
    return { sourceOid, targetOid, context: "explicit", convert: undefined };
  }
  if (target === undefined || target.kind === "pseudo") {
    const item = targetOid === oids.recordArray ? findType(source?.elementOid ?? 0) : source;
    const isRow = targetOid === oids.record || targetOid === oids.recordArray;
    if (!isRow || item?.kind !== "composite") return undefined;
    return { sourceOid, targetOid, context: "implicit", convert: undefined };
  }
  const isVector = sourceOid === oids.oidvector || sourceOid === oids.int2vector;
  if ((isVector || isTrueArrayType(sourceOid)) && isTrueArrayType(targetOid)) {
    return findArrayCast(sourceOid, targetOid);
  }
  if (target.category === "S") {
    return {
      sourceOid,
      targetOid,
      context: "assignment",
      convert: (datum, evalContext) => {
        const text = formatText(sourceOid, datum, evalContext);
        return targetOid === oids.name ? truncateIdentifier(text) : text;
      },
    };
  }
  if (source?.category === "S") {
    return {
      sourceOid,
      targetOid,
      context: "explicit",
      convert: (datum, evalContext) => parseText(targetOid, -1, String(datum), evalContext),
    };
  }
  return undefined;
}

function findArrayCast(sourceOid: number, targetOid: number): Cast | undefined {
  const elementOid = getType(targetOid).elementOid;
  const element = findAnyCast(getType(sourceOid).elementOid, elementOid);
  if (element === undefined) return undefined;
  const convertItem = element.convert;
  return {
    sourceOid,
    targetOid,
    context: element.context,
    takesModifier: element.takesModifier === true,
    convert: (datum, evalContext, typmod) => {
      if (!(datum instanceof SqlArray)) return datum;
      const items =
        convertItem === undefined
          ? datum.items
          : datum.items.map((item) =>
              item === null ? null : convertItem(item, evalContext, typmod),
            );
      return new SqlArray(elementOid, items, datum.dimensions);
    },
  };
}

/** Whether a value of one type is accepted where another is wanted, without a cast in the text. */
export function canCastImplicitly(sourceOid: number, targetOid: number): boolean {
  return sourceOid === targetOid || findCast(sourceOid, targetOid, "implicit") !== undefined;
}

/**
 * The function that casts to a type with a modifier, strict, for use in expressions.
 * "same" when there is nothing to do; undefined when the context does not allow the cast.
 */
export function bindCast(
  sourceOid: number,
  target: { readonly oid: number; readonly typmod: number },
  context: CastContext,
): ScalarFunction | "same" | undefined {
  const cast = findCast(sourceOid, target.oid, context);
  if (cast === undefined) return undefined;
  const { convert } = cast;
  const fit = typmodCoercion(target.oid, target.typmod, context === "explicit");
  let unary: (datum: Datum, evalContext: EvalContext) => Datum;
  if (convert === undefined) {
    if (fit === undefined) return "same";
    unary = (datum) => fit(datum);
  } else if (fit === undefined) {
    unary = convert;
  } else {
    unary = (datum, evalContext) => fit(convert(datum, evalContext, target.typmod));
  }
  return {
    kind: "scalar",
    name: formatType(target.oid, target.typmod),
    argTypes: [sourceOid],
    variadic: false,
    defaults: [],
    returnType: target.oid,
    strict: true,
    volatility: castVolatility(sourceOid, target.oid),
    evaluate: (args, evalContext) => unary(args[0] ?? null, evalContext),
    unary,
    isPlainCast: fit === undefined,
    steps: fit === undefined ? castSteps(sourceOid, target.oid) : undefined,
    binary: undefined,
    specialise: undefined,
  };
}

/** Casts that read the session's settings or the catalog must not be folded across sessions. */
function castVolatility(sourceOid: number, targetOid: number): "immutable" | "stable" {
  const isText = (type: SqlType): boolean => type.category === "S" || type.oid === oids.unknown;
  const itemOf = (oid: number): SqlType => {
    const type = getType(oid);
    return type.category === "A" ? getType(type.elementOid) : type;
  };
  const source = itemOf(sourceOid);
  const target = itemOf(targetOid);
  // Settings say how these are written, but not how they are read.
  if (target.oid === oids.float4 || target.oid === oids.float8 || target.oid === oids.bytea)
    return "immutable";
  if (isText(source) && target.text.dependsOn !== "nothing") return "stable";
  if (isText(target) && source.text.dependsOn !== "nothing") return "stable";
  if (source.oid === oids.time && target.oid === oids.timetz) return "stable";
  const usesZone = source.oid === oids.timestamptz || target.oid === oids.timestamptz;
  return usesZone && source !== target ? "stable" : "immutable";
}

/** Documents are read, and large values are written, in steps here as they are on their way from and to a client. */
function castSteps(sourceOid: number, targetOid: number): ScalarFunction["steps"] {
  const isFromText = sourceOid === oids.text || sourceOid === oids.json;
  if (isFromText && (targetOid === oids.json || targetOid === oids.jsonb)) {
    return ([text], context) => parseTextInSteps(targetOid, String(text), context);
  }
  if (isTrueArrayType(sourceOid) && isTrueArrayType(targetOid)) {
    return nameArraySteps(getType(sourceOid).elementOid, getType(targetOid).elementOid);
  }
  const isToText = targetOid === oids.text || (targetOid === oids.json && sourceOid === oids.jsonb);
  if (!isToText || getType(sourceOid).text.mayBeLarge !== true) return undefined;
  return function* ([datum = null], context) {
    const steps = largeTextSteps(sourceOid, datum, context);
    return steps === undefined ? formatText(sourceOid, datum, context) : yield* steps;
  };
}

/** Labels of enums and names of objects are in the catalog, which a thread does not have. None takes long by itself. */
function nameArraySteps(sourceItemOid: number, targetItemOid: number): ScalarFunction["steps"] {
  const isNamed = (oid: number): boolean => {
    const { category, byValue, text } = getType(oid);
    return category === "E" || (byValue && text.dependsOn === "schema");
  };
  const convert = findAnyCast(sourceItemOid, targetItemOid)?.convert;
  if (convert === undefined || ![sourceItemOid, targetItemOid].some(isNamed)) return undefined;
  return function* ([array = null], context) {
    if (!(array instanceof SqlArray)) return array;
    yield* decodeInSteps([array]);
    const items: Datum[] = [];
    for (const item of array.items) {
      if (items.push(item === null ? null : convert(item, context, -1)) % stepLength === 0) yield;
    }
    return new SqlArray(targetItemOid, items, array.dimensions);
  };
}
