import { isSqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { oids } from "./builtin-types.ts";
import { evaluateOnThread } from "./call-job.ts";
import { Jsonb, SqlArray, type Datum, type Row } from "./datum.ts";
import type { EvalContext, ScalarFunction, SetReturningFunction } from "./function.ts";
import { itemSetSteps, knownItemSet } from "./item-set.ts";
import { oneGoPartsMax, partsOf } from "./nested-steps.ts";
import { coefficientBytes, Numeric } from "./numeric.ts";
import { ifQuick } from "./patience.ts";
import { isLargeDocument } from "./stored-jsonb.ts";
import { longValueMin } from "./text-steps.ts";
import { findType, hasFields } from "./type.ts";
import { decodeInSteps, isLongToDecode } from "./undecoded.ts";

/* Which calls take too long for the event loop, and how they are made instead. */

/** The sizes of a function's arguments together, in characters or bytes. */
export interface CallSizes {
  /** A call on less is quick, whatever the values are. */
  readonly quickMax: number;
  /** A call on so much is not tried in one go. In between, it is tried with patience. */
  readonly longMin: number;
  /**
   * Whether arrays and documents count, too, or also all that lies in them and in rows. Most functions take less time for one than
   * it takes to pack it. "used": the function spends patience on those that it comes to. "digits": the bytes of numerics count.
   */
  readonly countsParts: "none" | "used" | "outer" | "all" | "digits";
}

const names = (list: string): ReadonlySet<string> => new Set(list.split(/\s+/));

/** These take no longer than the copy for a thread would. */
const copying =
  names(`= <> < <= > >= || ^@ length char_length character_length octet_length bit_length left right substr
  starts_with concat concat_ws repeat lpad rpad ascii get_byte get_bit set_byte set_bit pg_typeof pg_column_size num_nulls
  num_nonnulls jsonb_build_object jsonb_build_array array_fill`);

/** These take up to some 10 ns for a character, and others ten times as long. */
const searching =
  names(`~~ !~~ ~~* !~~* like notlike strpos position split_part btrim ltrim rtrim overlay encode digest hmac
  convert_to convert_from`);

const matching = /^(!?~\*?|regexp_\w+|substring)$/;

/** On numerics, the work of these grows with the square or the cube of the digits. */
const iterating = names("sqrt exp ln log log10 power pow ^ gcd lcm");

/** These do more for each item of an array, or each part of a document, than it takes to pack it. */
const writingParts = names(`to_json to_jsonb jsonb_pretty jsonb_strip_nulls hstore_to_json
  hstore_to_json_loose hstore_to_jsonb_loose`);

/** These look values up in an array, whose set is kept for the next row; see item-set.ts. */
const lookingUp = names("@> <@ && ?| - jsonb_delete jsonb_exists_any exists_any delete slice");

export function looksUpItems({ name }: ScalarFunction): boolean {
  return lookingUp.has(name);
}

/** These may do as much for a few parts of an array or a document, or for all. */
const usingParts = new Set([
  ...lookingUp,
  ...names(`?& #- @? @@ %% %# jsonb_concat jsonb_contains jsonb_contained jsonb_exists_all jsonb_delete_path jsonb_set
  jsonb_set_lax jsonb_insert json_object jsonb_object hstore hs_concat hs_contains hs_contained exists_all slice_array
  hstore_to_array hstore_to_matrix`),
]);

function usesParts({
  name,
  argTypes: [first = 0, second],
}: ScalarFunction | SetReturningFunction): boolean {
  if (!hasParts(first)) return false;
  if (name === "||") return isDocument(first);
  if (name === "->") return second === oids.textArray;
  return usingParts.has(name) || name.startsWith("jsonb_path_");
}

/** These find their way in the bytes of a stored document, or do not look at it. */
const seeking =
  names(`-> ->> #> #>> jsonb_extract_path jsonb_extract_path_text jsonb_typeof jsonb_array_length
  fetchval exist defined pg_typeof num_nulls num_nonnulls`);

/** These give the text of what they find in a document, which may be most of it. */
const writingMember = names("->> #>> jsonb_extract_path_text");

/** These look only at the dimensions of an array, or not at all. */
const measuring =
  names(`cardinality array_length array_ndims array_lower array_upper array_dims pg_typeof
  num_nulls num_nonnulls`);

export function needsItems({ name }: ScalarFunction): boolean {
  return !measuring.has(name);
}

/** No function of texts has a lower `quickMax`, unless it gives rows. */
export const quickSizeMin = 1_024;

const quickSizeMax = 16_384;

const ordinary: CallSizes = { quickMax: quickSizeMax, longMin: longValueMin, countsParts: "none" };
const ofSearch: CallSizes = { ...ordinary, longMin: 8 * longValueMin };
const ofMatch: CallSizes = { ...ofSearch, quickMax: quickSizeMin };
/** Only a walk through a document tells its size, so none passes for quick. */
const ofParts: CallSizes = { ...ordinary, quickMax: quickSizeMin, countsParts: "outer" };
const ofUsedParts: CallSizes = { ...ofParts, countsParts: "used" };
/** They are too common to try each call with patience: only those on a long stored document are. */
const ofMemberText: CallSizes = { ...ordinary, countsParts: "used" };
const ofConversion: CallSizes = { ...ofParts, countsParts: "all" };
/** The domain of a field can make a long value of a short one. */
const ofRows: CallSizes = { ...ordinary, quickMax: 0 };
/** From some 1,200 digits on. With fewer, they lose patience if their result needs many. */
const ofDigits: CallSizes = { quickMax: 0, longMin: 1_024, countsParts: "digits" };

/** Undefined: its calls are always made in one go. */
export function callSizesOf(fn: ScalarFunction | SetReturningFunction): CallSizes | undefined {
  const { name, argTypes } = fn;
  if (writingMember.has(name) && argTypes[0] === oids.jsonb) return ofMemberText;
  if (convertsContainers(fn)) return ofConversion;
  if (usesParts(fn)) return ofUsedParts;
  if (copying.has(name) || fn.volatility === "volatile" || fn.readsCatalog === true)
    return undefined;
  if (readsRows(fn)) return ofRows;
  if (iterating.has(name) && argTypes[0] === oids.numeric) return ofDigits;
  if (hasParts(argTypes[0] ?? 0)) {
    if (fn.kind === "scalar" && fn.fitsItems !== undefined) return ofParts;
    const isCast = fn.kind === "scalar" && fn.isPlainCast === true && mayBeLong(fn.returnType);
    return isCast || writingParts.has(name) ? ofParts : undefined;
  }
  if (!argTypes.some(mayBeLong)) return undefined;
  if (searching.has(name)) return ofSearch;
  if (!matching.test(name)) return ordinary;
  // The others of these names turn bits over, or take a part by its place.
  if (argTypes.length === 1) return ofSearch;
  return argTypes[1] === oids.int4 ? undefined : ofMatch;
}

/** Of which stored documents a function needs all at this place of its arguments. Those with other sizes than `ofUsedParts` see to that themselves. */
export function documentsDecodedBy(
  fn: ScalarFunction,
  place: number,
): "none" | "all" | "allButObjects" {
  const { name } = fn;
  if (seeking.has(name) || (callSizesOf(fn) ?? ofUsedParts) !== ofUsedParts) return "none";
  const isSearched = name === "<@" ? place === 1 : (name === "@>" || name === "?") && place === 0;
  return isSearched ? "allButObjects" : "all";
}

/** Whether it has steps for an array, a row or a document among its arguments; see nested-steps.ts. */
function convertsContainers(fn: ScalarFunction | SetReturningFunction): boolean {
  if (fn.kind !== "scalar" || fn.steps === undefined) return false;
  const isLarge = (oid: number): boolean =>
    oid === oids.anyarray || findType(oid)?.text.mayBeLarge === true;
  return fn.argTypes.some(
    (oid) => isLarge(oid) || (oid === oids.json && fn.returnType === oids.jsonb),
  );
}

/** A cast from a text to a composite type. */
function readsRows(fn: ScalarFunction | SetReturningFunction): boolean {
  return (
    fn.kind === "scalar" &&
    hasFields(fn.returnType) &&
    findType(fn.argTypes[0] ?? 0)?.category === "S"
  );
}

function mayBeLong(typeOid: number): boolean {
  return typeOid !== oids.numeric && (findType(typeOid)?.length ?? 0) < 0;
}

export function isDocument(typeOid: number): boolean {
  return typeOid === oids.jsonb || findType(typeOid)?.name === "hstore";
}

function hasParts(typeOid: number): boolean {
  const isOpenArray = typeOid === oids.anyarray || typeOid === oids.anycompatiblearray;
  return isOpenArray || findType(typeOid)?.category === "A" || isDocument(typeOid);
}

/** Undefined: this call is made in one go. */
export function callSizesFor(fn: ScalarFunction, args: Row): CallSizes | undefined {
  return args.every(isShort) && !readsRows(fn) ? undefined : callSizesOf(fn);
}

/** No call on such values alone is long, unless it reads rows. */
export function isShort(value: Datum): boolean {
  if (typeof value === "string") return value.length < quickSizeMin;
  return typeof value !== "object" || value === null;
}

/** An item of an array counts as so many characters. */
const itemSize = 4;

/** How much of the time that one go may take a call is expected to need. From 1 on, it is long. */
export function shareOf(args: Row, { longMin, countsParts }: CallSizes): number {
  // With no share at all, it would be made without patience.
  let size = countsParts === "used" || countsParts === "digits" ? 1 : 0;
  for (const value of args) {
    if (typeof value === "string" || value instanceof Uint8Array) size += value.length;
    else if (countsParts === "none" || countsParts === "used") continue;
    else if (countsParts === "digits")
      size += value instanceof Numeric ? coefficientBytes(value) : 0;
    else if (countsParts === "all")
      size += (partsOf(value, oneGoPartsMax) * longMin) / oneGoPartsMax;
    else if (value instanceof SqlArray) size += itemSize * value.itemCount;
    else if (value instanceof Jsonb && isLargeDocument(value, oneGoPartsMax)) return 1;
  }
  return size / longMin;
}

/** The result of a call that has this share, or undefined if it is long. */
export function evaluateIfQuick(
  fn: ScalarFunction,
  args: Row,
  share: number,
  context: EvalContext,
): Datum | undefined {
  return share < 1 ? ifQuick(() => fn.evaluate(args, context)) : undefined;
}

/** A long call: in the function's own steps if it has some for these values, otherwise on a thread. */
export function* evaluateLong(fn: ScalarFunction, args: Row, context: EvalContext): Steps<Datum> {
  let result: Datum | undefined;
  if (fn.steps !== undefined) result = yield* fn.steps(args, context);
  else if (usesParts(fn)) result = yield* evaluatePrepared(fn, args, context);
  return result === undefined ? yield* evaluateOnThread(fn, args, context) : result;
}

/**
 * Decodes the call's documents and makes the set of its array in steps, and tries it again. Those are then there for the next
 * row, where a thread would make them anew. Undefined: the call is long for another reason.
 */
function* evaluatePrepared(
  fn: ScalarFunction,
  args: Row,
  context: EvalContext,
): Steps<Datum | undefined> {
  const array = lookedUpArray(fn, args);
  const lacksSet = array !== undefined && knownItemSet(array) === undefined;
  if (!lacksSet && !args.some(isLongToDecode)) return undefined;
  yield* decodeInSteps(args);
  if (lacksSet) yield* itemSetSteps(array);
  return ifQuick(() => fn.evaluate(args, context));
}

function lookedUpArray(fn: ScalarFunction, args: Row): SqlArray | undefined {
  if (!looksUpItems(fn)) return undefined;
  const [left, right = left] = args.filter((value) => value instanceof SqlArray);
  if (left === undefined || right === undefined) return undefined;
  if (fn.name === "&&") return left.itemCount > right.itemCount ? left : right;
  return fn.name === "<@" ? right : left;
}

/** For plans, which are worth no long call: undefined for one. The same if it fails, since that is for the run to say. */
export function quickValue(fn: ScalarFunction, args: Row, context: EvalContext): Datum | undefined {
  if (fn.strict && args.includes(null)) return null;
  try {
    const sizes = callSizesFor(fn, args);
    return sizes === undefined
      ? fn.evaluate(args, context)
      : evaluateIfQuick(fn, args, shareOf(args, sizes), context);
  } catch (error) {
    if (isSqlError(error)) return undefined;
    throw error;
  }
}
