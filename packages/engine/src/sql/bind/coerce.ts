import { SqlError, notSupported } from "#base/errors.ts";
import type { SqlErrorFields } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { bindCast, findCast } from "#sql/types/cast.ts";
import type { CastContext } from "#sql/types/cast.ts";
import { typmodCoercion } from "#sql/types/typmod.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import type { Datum } from "#sql/types/datum.ts";
import { longInputMin, mayBeLongInput, parseTextInSteps } from "#sql/types/long-input.ts";
import { ifQuick } from "#sql/types/patience.ts";
import { parseText } from "#sql/types/text-format.ts";
import { formatType, getType, hasLabels, isArrayType, isCatalogName } from "#sql/types/type.ts";
import { isComposite, typeReference } from "#sql/types/user-type.ts";
import type { Environment } from "./environment.ts";
import type { Expression, Parameter, RowConstructor, TypeRef } from "./expression.ts";
import { attributesOf } from "./row-attributes.ts";
import { sameDeclaredType, sameType, textType, typeRef } from "./type-ref.ts";
import { startOf } from "./start-of.ts";

/**
 * The expression as a value of another type, by the casts that the context allows; undefined
 * when there is no way. Literals of unknown type are read, parameters of unknown type decided.
 * The modifier (length, precision) is applied too: cut when explicit, checked otherwise.
 */
export function coerce(
  environment: Environment,
  expression: Expression,
  target: TypeRef,
  context: CastContext,
): Expression | undefined {
  const value = coerceType(environment, expression, target, context);
  if (value === undefined) return undefined;
  const isHalfOfCast = value !== expression && value.kind === "call";
  const half = isHalfOfCast ? { ...value, isHalfOfCast } : value;
  const modified = applyModifier(environment, half, target, context);
  const fitted = modified === half ? value : modified;
  const { domain } = target;
  return domain === undefined || fitted.result.domain === domain
    ? fitted
    : asDomain(fitted, domain);
}

/** The value, if it keeps the domain's rules. They are looked up when it runs: ALTER DOMAIN may change them. */
function asDomain(value: Expression, domain: number): Expression {
  const { type, typmod } = value.result;
  const fn: ScalarFunction = {
    ...relabelFunction(type.oid, type.oid),
    name: typeReference(domain),
    strict: false,
    volatility: "stable",
  };
  const result = { type, typmod, domain };
  return { kind: "call", fn, args: [value], syntax: "domain", result, position: value.position };
}

/** A domain's value as one of the type below it. */
function ofTypeBelow(value: Expression): Expression {
  const { oid } = value.result.type;
  const fn = relabelFunction(oid, oid);
  const { position } = value;
  return { kind: "call", fn, args: [value], syntax: "relabel", result: typeRef(oid), position };
}

/** As `coerce`, without the modifier, unless the value depends on it. */
export function coerceType(
  environment: Environment,
  expression: Expression,
  target: TypeRef,
  context: CastContext,
): Expression | undefined {
  const sourceOid = expression.result.type.oid;
  const targetOid = target.type.oid;
  if (sourceOid === targetOid) {
    return expression.result.domain === undefined || sameDeclaredType(expression.result, target)
      ? expression
      : ofTypeBelow(expression);
  }
  if (acceptsAnything(targetOid)) return expression;
  if (isCatalogName(targetOid) || isCatalogName(sourceOid)) environment.readsNames = true;
  if (hasLabels(targetOid) || hasLabels(sourceOid)) environment.readsLabels = true;
  if (sourceOid === oids.unknown) {
    if (expression.kind === "constant") return readLiteral(environment, expression, target);
    if (expression.kind === "parameter") {
      environment.parameters.decide(expression.index, targetOid, expression.position);
      return typedParameter(expression, targetOid);
    }
  }
  if (expression.kind === "parameter") {
    // Bound as unknown at an earlier mention, decided since.
    const decided = environment.parameters.typeOf(expression.index, expression.position);
    if (decided === targetOid) return typedParameter(expression, targetOid);
  }
  if (expression.kind === "row" && sourceOid === oids.record && isComposite(targetOid)) {
    return coerceRow(environment, expression, targetOid, context);
  }
  if (expression.kind === "array" && isArrayType(targetOid) && expression.items.length === 0) {
    return { ...expression, result: typeRef(targetOid) };
  }
  const takesModifier = findCast(sourceOid, targetOid, context)?.takesModifier === true;
  const typmod = takesModifier ? target.typmod : -1;
  const fn = bindCast(sourceOid, { oid: targetOid, typmod }, context);
  if (fn === undefined) return undefined;
  return {
    kind: "call",
    fn: fn === "same" ? relabelFunction(sourceOid, targetOid) : fn,
    args: [expression],
    syntax: fn === "same" ? "relabel" : "cast",
    result: typeRef(targetOid, typmod),
    position: expression.position,
  };
}

/** ROW(1, 'x')::orders: each field as a value of the attribute's type, by the casts that the context allows. */
function coerceRow(
  environment: Environment,
  row: RowConstructor,
  targetOid: number,
  context: CastContext,
): Expression {
  const attributes = attributesOf(environment.catalog.snapshot, targetOid);
  if (attributes === undefined) throw notSupported("a row of a composite type in this place");
  const refuse = (detail: string): Error => cannotCast(row, targetOid, { detail });
  const fields = attributes.map(({ typeOid, typmod, domain }, index) => {
    const field = row.fields[index];
    if (field === undefined && environment.literals.isStored === true) {
      // The type had no such attribute when this was written.
      return { kind: "constant", value: null, result: typeRef(typeOid, typmod) } as const;
    }
    if (field === undefined) throw refuse("Input has too few columns.");
    const cast = coerce(environment, field, { ...typeRef(typeOid, typmod), domain }, context);
    if (cast !== undefined) return cast;
    const types = `${formatType(field.result.type.oid)} to ${formatType(typeOid)}`;
    throw refuse(`Cannot cast type ${types} in column ${index + 1}.`);
  });
  if (row.fields.length > attributes.length) throw refuse("Input has too many columns.");
  environment.readsLabels = true;
  const isCast = context === "explicit";
  return { ...row, fields, result: typeRef(targetOid), ...(isCast && { isCast }) };
}

/** Types that share their datums need no conversion; the call only says so. */
export function relabelFunction(sourceOid: number, targetOid: number): ScalarFunction {
  return {
    kind: "scalar",
    name: getType(targetOid).name,
    argTypes: [sourceOid],
    variadic: false,
    defaults: [],
    returnType: targetOid,
    strict: true,
    volatility: "immutable",
    evaluate: (args) => args[0] ?? null,
    unary: (datum) => datum,
    binary: undefined,
    specialise: undefined,
  };
}

/** Pseudo-types of function parameters that take a value as it is. */
function acceptsAnything(oid: number): boolean {
  switch (oid) {
    case oids.any:
    case oids.anyelement:
    case oids.anyarray:
    case oids.anynonarray:
    case oids.anyenum:
    case oids.anyrange:
    case oids.anycompatible:
    case oids.anycompatiblearray:
    case oids.anycompatiblenonarray:
      return true;
    default:
      return false;
  }
}

/** Reads a quoted literal (or NULL) as a value of a type. */
function readLiteral(
  environment: Environment,
  expression: Expression & { readonly kind: "constant" },
  target: TypeRef,
): Expression {
  const result = typeRef(target.type.oid);
  const { value, position } = expression;
  if (value === null) return { kind: "constant", value, result, position };
  if (typeof value !== "string") throw new TypeError("a literal of unknown type is a string");
  if (target.type.text.isTimeDependent?.(value) === true)
    environment.hasTimeDependentLiteral = true;
  try {
    // Only interval reads its modifier here (INTERVAL '1' HOUR); others are applied afterwards.
    const typmod = target.type.oid === oids.interval ? target.typmod : -1;
    const { oid } = target.type;
    // The name of an object is short, and may be that of one which this statement makes.
    const isName = target.type.byValue && target.type.text.dependsOn === "schema";
    const datum =
      position !== undefined && !isName && mayBeLongInput(oid, value.length)
        ? readLongLiteral(environment, oid, value, position)
        : parseText(oid, typmod, value, environment.literals);
    return { kind: "constant", value: datum, result, position };
  } catch (error) {
    throw error instanceof SqlError ? error.with({ position }) : error;
  }
}

function readLongLiteral(
  environment: Environment,
  oid: number,
  text: string,
  position: number,
): Datum {
  const { literals } = environment;
  const isShort = text.length < longInputMin;
  const datum = isShort ? ifQuick(() => parseText(oid, -1, text, literals)) : undefined;
  if (datum !== undefined) return datum;
  const name = `${position} as ${oid}: ${isShort ? text : text.length}`;
  return environment.longResult(name, () =>
    failingAt(position, parseTextInSteps(oid, text, literals)),
  );
}

/** The steps are taken outside the binder, where nobody knows the place of their error. */
function* failingAt(position: number, steps: Steps<Datum>): Steps<Datum> {
  try {
    return yield* steps;
  } catch (error) {
    throw error instanceof SqlError ? error.with({ position }) : error;
  }
}

function applyModifier(
  environment: Environment,
  expression: Expression,
  target: TypeRef,
  context: CastContext,
): Expression {
  if (target.typmod === -1 || sameType(expression.result, target)) return expression;
  const isExplicit = context === "explicit";
  const oid = target.type.oid;
  const convert = typmodCoercion(oid, target.typmod, isExplicit);
  const result = typeRef(oid, target.typmod);
  if (convert === undefined) return { ...expression, result };
  if (expression.kind === "constant" && isExplicit) {
    if (expression.value === null) return { ...expression, result };
    const value = convert(expression.value);
    // An interval has been read with its modifier.
    const written = oid === oids.interval ? undefined : { written: expression.value };
    return { ...expression, value, ...written, result };
  }
  const fn: ScalarFunction = {
    kind: "scalar",
    name: getType(oid).name,
    argTypes: [oid],
    variadic: false,
    defaults: [],
    returnType: oid,
    strict: true,
    volatility: "immutable",
    evaluate: (args) => convert(args[0] ?? null),
    unary: convert,
    fitsItems: isArrayType(oid) ? { typmod: target.typmod, isExplicit } : undefined,
    binary: undefined,
    specialise: undefined,
  };
  return {
    kind: "call",
    fn,
    args: [expression],
    syntax: "cast",
    result,
    position: expression.position,
  };
}

/** For SELECT targets and the like: what is still unknown is text. */
export function resolveUnknown(environment: Environment, expression: Expression): Expression {
  if (expression.result.type.oid !== oids.unknown) return expression;
  return coerceType(environment, expression, textType, "implicit") ?? expression;
}

/** A spread would give each of a long list a hidden class of its own (docs/performance.md). */
function typedParameter({ index, position }: Parameter, oid: number): Parameter {
  return { kind: "parameter", index, result: typeRef(oid), position };
}

/** Where any type will do: literals are text by then, but parameters wait for another mention to decide. */
export function ofAnyType(environment: Environment, expression: Expression): Expression {
  if (expression.kind !== "parameter") {
    const value = resolveUnknown(environment, expression);
    const isUntyped = value.kind === "constant" && value !== expression;
    return isUntyped ? { ...value, isUntyped } : value;
  }
  if (expression.result.type.oid === oids.unknown) {
    environment.parameters.leaveOpen(expression.index, expression.position);
  }
  return expression;
}

/** Implicit coercion that the caller knows to exist: to a function's argument, to a common type. */
export function coerceArgument(
  environment: Environment,
  expression: Expression,
  oid: number,
): Expression {
  const result = coerceType(environment, expression, typeRef(oid), "implicit");
  if (result !== undefined) return result;
  throw cannotCast(expression, oid, {});
}

export function cannotCast(
  expression: Expression,
  targetOid: number,
  fields: SqlErrorFields,
): SqlError {
  return new SqlError(
    "cannot_coerce",
    `cannot cast type ${formatType(expression.result.type.oid)} to ${formatType(targetOid)}`,
    { position: startOf(expression), ...fields },
  );
}

/** For WHERE, HAVING, ON, AND …: 42804 unless boolean. */
export function coerceToBoolean(
  environment: Environment,
  expression: Expression,
  construct: string,
): Expression {
  const result = coerceType(environment, expression, typeRef(oids.bool), "assignment");
  if (result !== undefined) return result;
  throw new SqlError(
    "datatype_mismatch",
    `argument of ${construct} must be type boolean, not type ${formatType(expression.result.type.oid)}`,
    { position: startOf(expression) },
  );
}
